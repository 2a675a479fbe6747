//! Connects as a kubeconfig's user, and connects again when the credentials expire.

use std::sync::Arc;
use std::time::Duration;

use jiff::{SignedDuration, Timestamp};
use tokio::sync::Mutex;
use tower::BoxError;

use crate::error::{Error, Result};
use crate::kubeconfig::{self, ContextSelection};
use crate::{credentials, transport};

/// How long before their expiry credentials are renewed. kubectl has the same margin for OIDC, and would not refresh earlier.
const MARGIN: SignedDuration = SignedDuration::from_secs(10);

struct AuthenticatedClient {
    api: kube::Client,
    expiry: Option<Timestamp>,
}

/// A client for the selected context.
pub(crate) async fn connect(
    selection: &ContextSelection,
    timeout: Duration,
) -> Result<kube::Client> {
    let selection = selection.pinned();
    let login = Box::pin(log_in(&selection, timeout)).await?;
    if login.expiry.is_none() {
        return Ok(login.api);
    }
    let namespace = login.api.default_namespace().to_owned();
    let current = Arc::new(Mutex::new(login));
    let service = tower::service_fn(move |request| {
        let (current, selection) = (Arc::clone(&current), selection.clone());
        async move {
            // Run in a separate task. Renewing the credentials may prompt the user, and must not be
            // canceled when the request that triggered it times out.
            let api = tokio::spawn(async move {
                let mut login = current.lock().await;
                if is_due(login.expiry) {
                    *login = log_in(&selection, timeout).await?;
                }
                Ok::<_, Error>(login.api.clone())
            });
            Ok::<_, BoxError>(api.await??.send(request).await?)
        }
    });
    Ok(kube::Client::new(service, namespace))
}

async fn log_in(selection: &ContextSelection, timeout: Duration) -> Result<AuthenticatedClient> {
    let load = || async {
        let loaded = kubeconfig::load(selection).await;
        loaded.map_err(|why| Error::NoConfiguration {
            why: format!("kubeconfig: {why}"),
        })
    };
    let unusable = |why| Error::Unusable { why };
    let mut configuration = load().await?;
    if is_due(credentials::oidc_expiry(&configuration.auth_info)) {
        credentials::refresh_oidc(selection)
            .await
            .map_err(unusable)?;
        configuration = load().await?;
    }
    let user = &mut configuration.auth_info;
    let expiry = credentials::run_plugin(user).await.map_err(unusable)?;
    let expiry = expiry.or_else(|| credentials::oidc_expiry(user));
    let api = transport::open(configuration, timeout)?;
    Ok(AuthenticatedClient { api, expiry })
}

fn is_due(expiry: Option<Timestamp>) -> bool {
    expiry.is_some_and(|expiry| Timestamp::now() + MARGIN >= expiry)
}
