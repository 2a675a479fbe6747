//! `status`: the journal of a release's cluster for a person, and who holds its lease.

use midships_client_kubernetes::{Client, Store, degradation};
use midships_engine::journal;
use midships_engine::world::{LeaseRecord, StoreFault, Stored};

use crate::arguments;
use crate::clusters;
use crate::exit::Exit;
use crate::log;
use crate::operate::runtime;

/// Prints the journal of a release's cluster.
pub fn status(arguments: &arguments::Status) -> Exit {
    let runtime = match runtime() {
        Ok(runtime) => runtime,
        Err(why) => {
            log::complain(&why);
            return Exit::Crash;
        }
    };
    match runtime.block_on(told(arguments)) {
        Ok(Some(text)) => {
            log::say(&text);
            Exit::Done
        }
        Ok(None) => {
            log::complain(&absent(&arguments.release));
            Exit::Refused
        }
        Err(why) => {
            log::complain(&why);
            Exit::Crash
        }
    }
}

async fn told(arguments: &arguments::Status) -> Result<Option<String>, String> {
    let found = clusters::find(arguments.namespace.as_deref(), &arguments.release).await;
    let (client, found) = found.map_err(|error| error.to_string())?;
    let mut parts = Vec::new();
    for full_name in &found {
        let (stored, lease) = read(&client, full_name).await?;
        parts.push(format!(
            "cluster {full_name}, namespace {}\n{}\n{}",
            client.namespace(),
            held(&lease),
            journal::describe(&stored).trim_end()
        ));
        let maps = client
            .config_maps_of_cluster(full_name)
            .await
            .map_err(|error| error.to_string())?;
        parts.extend(
            maps.iter()
                .filter_map(|map| Some(format!("DEGRADED: {}", map.data.get(degradation::KEY)?))),
        );
        let losses = maps
            .iter()
            .flat_map(|map| &map.data)
            .filter(|(key, _)| key.starts_with(degradation::LOSS_PREFIX));
        parts.extend(losses.map(|(_, text)| format!("DATA LOSS: {text}")));
    }
    Ok((!parts.is_empty()).then(|| parts.join("\n\n")))
}

/// The journal of a cluster and its lease.
///
/// # Errors
/// Says which of them cannot be read, and why.
pub async fn read(client: &Client, full_name: &str) -> Result<(Stored, LeaseRecord), String> {
    let mut store = Store::new(client.clone(), full_name);
    let journal = store.read_journal().await;
    let journal = journal.map_err(|fault| unread("journal", &fault))?;
    let lease = store.read_lease().await;
    let lease = lease.map_err(|fault| unread("lease", &fault))?;
    Ok((journal, lease))
}

/// That there is no such release, in words.
pub fn absent(release: &str) -> String {
    format!(
        "release {release}: no journal found; check the release name and --namespace with `helm list --all-namespaces`"
    )
}

/// Who holds a lease, in words.
fn held(lease: &LeaseRecord) -> String {
    let LeaseRecord {
        holder,
        epoch,
        renewal,
        ..
    } = lease;
    match holder {
        Some(holder) => format!("lease: held by {holder}, epoch {epoch}, last renewed {renewal}"),
        None => format!("lease: free, epoch {epoch}"),
    }
}

/// Why journal or lease could not be used, in words.
pub fn unread(what: &str, fault: &StoreFault) -> String {
    match fault {
        StoreFault::Conflict => format!("{what}: conflict with a concurrent update"),
        StoreFault::Forbidden { why } | StoreFault::Unanswered { why } => format!("{what}: {why}"),
        StoreFault::Missing { object } => {
            format!(
                "{what}: {object} does not exist; recreate it with `helm upgrade --reuse-values`"
            )
        }
        StoreFault::Interrupted(interrupted) => format!("{what}: {}", interrupted.why),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lease_is_told_with_its_holder() {
        let mut lease = LeaseRecord {
            version: "1".to_owned(),
            holder: None,
            epoch: 3,
            duration: 15_000,
            renewal: "2026-01-31T12:00:00Z".to_owned(),
        };
        assert_eq!(held(&lease), "lease: free, epoch 3");
        lease.holder = Some("a-pod".to_owned());
        assert_eq!(
            held(&lease),
            "lease: held by a-pod, epoch 3, last renewed 2026-01-31T12:00:00Z"
        );
    }
}
