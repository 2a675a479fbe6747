//! Restarts the RocketMQ servers that do not reload a renewed certificate: controllers, and proxies before 5.4.0.

use std::path::Path;

use futures::future::join_all;
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::apps::v1::{Deployment, StatefulSet};
use midships_actions::successors::check_eviction;
use midships_client_kubernetes::Client;
use midships_client_rocketmq::{self as rocketmq, CallError, Timeouts};
use midships_client_tls::Validity;
use midships_engine::journal::hash;
use midships_model::fields::certificates::CERTIFICATE_KEY;
use midships_model::rocketmq::PROXY_REMOTING_PORT;
use midships_operations_rocketmq::DesiredRelease;
use serde_json::json;

use super::tls;
use crate::input::certificates::{ServerCertificate, certificates};
use crate::output::failure::Failure;
use crate::output::log;

/// Names the certificate for which the pods were restarted, so that a later run does not restart them again.
const ANNOTATION: &str = "midships/certificate";
/// How long a proxy that supports reloading may take to load a renewed certificate.
const RELOAD: SignedDuration = SignedDuration::from_mins(5);

/// Starts a rolling update of each workload whose servers present another certificate than `directory` has.
pub(crate) async fn restart_stale(
    client: &Client,
    desired: &DesiredRelease,
    has_proxy: bool,
    directory: &Path,
) -> Result<(), Failure> {
    let (current, chain) = (
        ServerCertificate::read(directory)?,
        certificates(directory, CERTIFICATE_KEY)?,
    );
    let servers = rocketmq::Client::new(Timeouts::default())
        .encrypting_with(tls::encryption(Some(directory), true)?);
    // Servers count as stale only if all of them respond and one has an old certificate. While a
    // server is down, restarting another could cost the quorum.
    let are_stale = async |addresses: &[String]| {
        let states =
            join_all(addresses.iter().map(
                async |address| match servers.certificate(address).await {
                    Ok(presented) => Some(!current.is(&presented)),
                    Err(error @ CallError::Untrusted { .. })
                        if error.to_string().contains("expired") =>
                    {
                        Some(true)
                    }
                    Err(_) => None,
                },
            ));
        let states: Option<Vec<_>> = states.await.into_iter().collect();
        states.is_some_and(|states| states.contains(&true))
    };
    let patch = json!({"spec": {"template": {"metadata": {"annotations": {ANNOTATION: hash(&format!("{chain:?}"))}}}}});
    if are_stale(&desired.controllers).await {
        let name = desired.controller_set();
        // Check now that a replacement pod would be admitted. Kubernetes restarts these pods by
        // itself, so the hook's usual check before an eviction never runs.
        if let Some(denial) =
            check_eviction(client, &desired.full_name, &format!("{name}-0")).await?
        {
            return Err(denial.into());
        }
        log::note(&format!(
            "restarting StatefulSet {name} to load the renewed certificate"
        ));
        client
            .resources::<StatefulSet>()
            .patch(&name, patch.clone())
            .await?;
    }
    let name = format!("{}-proxy", desired.full_name);
    let issued = chain
        .first()
        .and_then(Validity::of)
        .map(|validity| validity.start);
    if has_proxy
        && issued.is_some_and(|issued| Timestamp::now().duration_since(issued) > RELOAD)
        && are_stale(&[format!("{name}.{}:{PROXY_REMOTING_PORT}", desired.dns_zone)]).await
    {
        log::note(&format!(
            "restarting Deployment {name} to load the renewed certificate"
        ));
        client.resources::<Deployment>().patch(&name, patch).await?;
    }
    Ok(())
}
