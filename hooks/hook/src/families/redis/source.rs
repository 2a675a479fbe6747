//! Connects to the source of a Redis migration, which has its own password.

use std::path::Path;

use midships_client_redis::Client;
use midships_engine::step::Problem;
use midships_model::redis::takeover::SourceAuthentication;
use midships_operations_redis::DesiredRelease;

use super::{credentials, tls};
use crate::input::late_secrets;

// The paths at which the chart template `shared/macros` mounts the source's Secrets.
const CREDENTIALS: &str = "/etc/midships-source/credentials";
const TLS: &str = "/etc/midships-source/tls";

/// Describes the first Secret for the source that the Job mounts but that does not exist.
pub(crate) fn missing_secret() -> Option<String> {
    [(CREDENTIALS, "password"), (TLS, "CA")]
        .into_iter()
        .find(|(mount, _)| late_secrets::is_empty(Path::new(mount)))
        .map(|(_, content)| format!("the Secret with the source's {content}"))
}

/// A client with the mounted Secrets of the source that `group` in the values describes.
pub(crate) fn client(group: &str, login: &SourceAuthentication) -> Result<Client, Problem> {
    let mount = (!login.secret_name.is_empty()).then_some(Path::new(CREDENTIALS));
    let mut credentials = credentials::read(mount).map_err(|_| {
        Problem::new(
            format!("{group}.authentication"),
            format!(
                "Secret {} does not exist or lacks the key {}",
                login.secret_name, login.secret_key
            ),
            "copy the source's Secret into this namespace, or correct secretName and secretKey",
        )
    })?;
    if let Some(credentials) = &mut credentials {
        credentials.user = Some(login.username.clone()).filter(|name| !name.is_empty());
    }
    Ok(Client {
        credentials,
        encryption: tls::encryption(Some(Path::new(TLS)).filter(|mount| mount.exists()))?,
        ..Client::default()
    })
}

/// The client for the external Redis that the release replicates from in order to replace it, if
/// there is one.
pub(crate) fn of_takeover(desired: &DesiredRelease) -> Option<Result<Client, Problem>> {
    Some(client(
        "takeover",
        &desired.requirements.takeover.as_ref()?.authentication,
    ))
}
