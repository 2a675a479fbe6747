//! Starts a proxy once the brokers can serve it.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use midships_client_rocketmq::{CallError, ClusterInfo};
use serde_json::{Map, Value};
use tokio::time::sleep;

use super::access::Keys;
use super::calls;
use crate::environment::{declared_file, runtime_file, variable};
use crate::log::Complaint;
use crate::outcome::Result;
use crate::{files, pins, status};

/// How long a restarted name server may take to list all brokers. They register every 10 s.
const REGISTRATION: Duration = Duration::from_secs(25);

/// The IDs and addresses of this cluster's brokers.
fn brokers(listing: ClusterInfo) -> impl Iterator<Item = (i64, String)> {
    let (groups, cluster) = (listing.brokers.into_values(), variable("CLUSTER"));
    groups
        .filter(move |group| group.cluster == cluster)
        .flat_map(|group| group.addresses)
}

async fn all_brokers() -> BTreeSet<(i64, String)> {
    calls::listings()
        .await
        .into_iter()
        .flatten()
        .flat_map(brokers)
        .collect()
}

/// A proxy creates a topic when it starts, and exits if it cannot. One that asks a new name server tells clients that there is no topic.
async fn await_master(patience: Duration) {
    let (began, mut notice) = (Instant::now(), Complaint::default());
    loop {
        let has_master = |listing: Option<ClusterInfo>| {
            listing.is_some_and(|it| brokers(it).any(|(id, _)| id == 0))
        };
        let found: Vec<_> = calls::listings()
            .await
            .into_iter()
            .map(has_master)
            .collect();
        // A name server may be away for long.
        let needs_all = began.elapsed() < patience;
        if found.contains(&true) && !(needs_all && found.contains(&false)) {
            return status::set_unready(Some(status::NOT_STARTED));
        }
        let reason = format!(
            "waiting until {} of the name servers lists a master of {}",
            if needs_all { "each" } else { "any" },
            variable("CLUSTER")
        );
        status::set_unready(Some(&reason));
        notice.note(Err(reason.into()));
        sleep(Duration::from_secs(1)).await;
    }
}

/// A proxy has no volume that shows what its clients are used to, so it follows the brokers.
async fn changed_default() -> Option<String> {
    let pins = Some(pins::read()).filter(|pins| !pins.is_compared)?;
    let mut masters = Vec::new();
    for (_, address) in all_brokers().await.into_iter().filter(|(id, _)| *id == 0) {
        masters.extend(calls::settings(&address).await);
    }
    let signs = [
        ("accessControl.enforced", "authenticationEnabled", "true"),
        ("networkPolicy.namespaces", "midshipsPins", "checked"),
    ];
    let (field, ..) = signs.into_iter().find(|(field, setting, value)| {
        pins.defaulted
            .lines()
            .any(|line| line.split('=').next() == Some(field))
            && masters.iter().all(|it| it.text(setting) != *value)
    })?;
    Some(format!(
        "[default-changed] not starting: no master runs with the default of {field}. State its value, and delete this pod."
    ))
}

/// While TLS is being turned on, the brokers restart one after the other, and the former proxies go on in plaintext.
async fn await_certificates(patience: Duration) -> Result {
    let (began, mut known, mut since, mut notice) = (
        Instant::now(),
        BTreeSet::new(),
        Instant::now(),
        Complaint::default(),
    );
    while since.elapsed() < REGISTRATION {
        if began.elapsed() > patience {
            return Err("timed out waiting for all brokers to present trusted certificates".into());
        }
        // A name server lists no broker for a while after its restart.
        known.extend(all_brokers().await);
        let mut lacking = known.is_empty().then(|| "no broker is listed".to_owned());
        for (_, address) in &known {
            if let Err(error @ CallError::Untrusted { .. }) =
                calls::client()?.certificate(address).await
            {
                lacking = Some(error.to_string());
            }
        }
        if let Some(why) = lacking {
            since = Instant::now();
            notice.note(Err(format!(
                "waiting for all brokers to present trusted certificates: {why}"
            )
            .into()));
        }
        sleep(Duration::from_secs(2)).await;
    }
    Ok(())
}

pub(super) async fn prepare() -> Result<Vec<String>> {
    let (keys, tls) = (Keys::read()?, variable("TLS"));
    let patience = Duration::from_secs(variable("PATIENCE_SECONDS").parse().unwrap_or(60));
    await_master(patience).await;
    status::await_no_fault(changed_default).await;
    if tls == "permissive" {
        await_certificates(patience).await?;
    }
    let mut settings: Map<String, Value> =
        serde_json::from_str(&files::read(&declared_file("rmq-proxy.json")))?;
    settings.extend(keys.map(|keys| {
        (
            "innerClientAuthenticationCredentials".to_owned(),
            keys.json().into(),
        )
    }));
    if !tls.is_empty() {
        settings.insert("tlsTestModeEnable".to_owned(), false.into());
        for (name, file) in [
            ("tlsCertPath", "/config/tls/tls.crt"),
            ("tlsKeyPath", "/config/tls/tls.key"),
        ] {
            settings.insert(name.to_owned(), files::spelled(file).into());
        }
    }
    let file = runtime_file("rmq-proxy.json");
    files::write_private(&file, &serde_json::to_string_pretty(&settings)?)?;
    Ok(vec!["-pc".to_owned(), files::spelled(&file)])
}
