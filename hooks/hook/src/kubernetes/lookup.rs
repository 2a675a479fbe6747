//! Finds the clusters of a Helm release by their journals, and connects queries to them.

use std::collections::BTreeSet;

use futures::future::BoxFuture;
use k8s_openapi::api::core::v1 as core;
use midships_client_kubernetes::Transport;
use midships_client_kubernetes::objects::ConfigMap;
use midships_client_kubernetes::place::{OF_HOOKS, input_of, is_applied};
use midships_client_kubernetes::{Client, ContextSelection, Error, JournalAndLeaseStore};
use midships_engine::remedy::Remedy::Reapply;
use midships_engine::world::{LeaseRecord, StoreFault, StoredJournal};
use midships_questions_releases::access::ReleaseConnectionInfo;
use midships_questions_releases::details::TRANSFER;
use midships_questions_releases::{Api, ReleaseRef, UserFacingError, families};

use super::connection::run_command;
use crate::output::exit::Exit;
use crate::output::log;

/// The prefix of the journal keys for the guards, which are the operations that protect a release's
/// Kubernetes objects while Helm applies a revision.
pub(crate) const GUARD_JOURNAL: &str = "guards.";
/// The prefix of the journal keys for the restore of RocketMQ masters.
pub(crate) const RESTORE_JOURNAL: &str = "restore.";
/// The prefix of the journal keys for seeding RocketMQ replicas and recovering controllers.
pub(crate) const COPIES_JOURNAL: &str = "copies.";
/// The suffix of a journal ConfigMap's name, after the cluster's full name.
const JOURNAL: &str = "-journal";

/// Connects to a namespace, by default that of the kubeconfig, and finds the clusters of a release
/// in it.
///
/// # Errors
///
/// Fails if the API server is not configured or does not respond.
pub(crate) async fn find(
    namespace: Option<&str>,
    release: &str,
) -> Result<(Client, Vec<String>), Error> {
    let client = Client::connect(namespace).await?;
    let found = of_release(&client, release).await?;
    Ok((client, found))
}

/// Returns the sorted full names of a release's clusters. A release of a midships chart has one
/// once Helm has applied it, and other releases have none. `RELEASE/FULLNAME` selects one subchart
/// of an umbrella release. A full name alone also works if no release has that name.
///
/// # Errors
///
/// Fails if the API server does not respond.
pub(crate) async fn of_release(client: &Client, release: &str) -> Result<Vec<String>, Error> {
    let (release, selected) = release.split_once('/').unwrap_or((release, ""));
    let mut maps = client.config_maps_of_release(release).await?;
    // A label match is no reason to skip these: it may be another Application of Argo CD with this name.
    maps.extend(by_recorded_name(client, release, &maps).await?);
    if maps.is_empty() {
        maps = client.config_maps_of_cluster(release).await?;
    }
    // A release whose journal was deleted is found by its lease, so that `doctor` can say so.
    let names: BTreeSet<_> = maps
        .iter()
        .filter_map(|map| {
            map.name
                .strip_suffix(JOURNAL)
                .or(map.name.strip_suffix("-operations"))
        })
        .filter(|name| selected.is_empty() || *name == selected)
        .collect();
    Ok(names.into_iter().map(str::to_owned).collect())
}

/// The ConfigMaps of the clusters that were rendered with this release name. Argo CD's label tracking
/// replaces that name in their labels, but every message prints it. Clusters that are among `known` are skipped.
async fn by_recorded_name(
    client: &Client,
    release: &str,
    known: &[ConfigMap],
) -> Result<Vec<ConfigMap>, Error> {
    let all = client.resources::<core::ConfigMap>().list(OF_HOOKS).await?;
    // A refused upgrade leaves the pre-upgrade Job's input, which may name another release.
    let inputs = all
        .iter()
        .filter(|map| map.metadata.name.as_deref().is_some_and(is_applied))
        .filter_map(|map| input_of(map).ok());
    let clusters: BTreeSet<_> = inputs
        .filter(|input| input.desired.release == release)
        .map(|input| input.desired.full_name)
        .filter(|name| (known.iter()).all(|map| map.name.strip_suffix(JOURNAL) != Some(name)))
        .collect();
    let mut maps = Vec::new();
    for full_name in clusters {
        maps.extend(client.config_maps_of_cluster(&full_name).await?);
    }
    Ok(maps)
}

/// Removes the names of manually started topic transfers from a list of clusters. Such a transfer
/// has its own journal, and runs independently of Helm.
#[must_use]
pub(crate) fn without_manual_transfers(found: &[String]) -> Vec<String> {
    let is_asked_for = |name: &String| {
        let cluster = name.strip_suffix(TRANSFER);
        cluster.is_some_and(|cluster| found.iter().any(|other| other == cluster))
    };
    let clusters = found.iter().filter(|name| !is_asked_for(name));
    clusters.cloned().collect()
}

/// Reads the journal and the lease of a cluster.
///
/// # Errors
///
/// The error names the object that cannot be read, and the cause.
pub(crate) async fn read(
    client: &Client,
    full_name: &str,
) -> Result<(StoredJournal, LeaseRecord), String> {
    let mut store = JournalAndLeaseStore::new(client.clone(), full_name);
    let journal = store.read_journal().await;
    let journal = journal.map_err(|fault| unread("journal", &fault))?;
    let lease = store.read_lease().await;
    let lease = lease.map_err(|fault| unread("lease", &fault))?;
    Ok((journal, lease))
}

/// The error message for a release that was not found.
pub(crate) fn absent(release: &str) -> String {
    format!(
        "release {release}: no journal found; check the release name and --namespace with `helm list --all-namespaces --deployed --failed --pending`. If its install was refused, read the log of its failed Job. If it is pending and no Helm command is running, run `unlock`"
    )
}

/// The error message for a failed request for the journal or the lease, which `what` names.
pub(crate) fn unread(what: &str, fault: &StoreFault) -> String {
    match fault {
        StoreFault::Conflict => format!("{what}: conflict with a concurrent update"),
        StoreFault::Forbidden { why } | StoreFault::Unanswered { why } => format!("{what}: {why}"),
        StoreFault::Missing { object } => {
            format!("{what}: {object} does not exist; to recreate it, {Reapply}")
        }
        StoreFault::Interrupted(interrupted) => format!("{what}: {}", interrupted.why),
    }
}

/// Access to the API of one Kubernetes cluster, with the permissions of the user who runs the
/// command.
pub(crate) struct UserKubernetesClient {
    pub client: Client,
    /// The kubeconfig context, if the command queries several clusters.
    context: Option<String>,
}

impl UserKubernetesClient {
    /// Wraps the client of a command that uses only one cluster.
    pub(crate) fn of(client: Client) -> Self {
        Self {
            client,
            context: None,
        }
    }

    /// Connects to the current cluster, or to one of several contexts.
    pub(crate) async fn connect(
        context: Option<&str>,
        namespace: Option<&str>,
    ) -> Result<Self, String> {
        let mut selection = ContextSelection::current();
        selection.context = context.map(str::to_owned);
        let client = match context {
            Some(_) => Client::from_selection(&selection, namespace).await,
            None => Client::connect(namespace).await,
        };
        Ok(Self {
            client: client.map_err(|error| error.to_string())?,
            context: selection.context,
        })
    }
}

impl Transport<UserFacingError> for UserKubernetesClient {
    fn send<'a>(
        &'a self,
        object: &'a str,
        request: http::Request<Vec<u8>>,
    ) -> BoxFuture<'a, Result<Vec<u8>, UserFacingError>> {
        Box::pin(async move { Ok(Transport::send(&self.client, object, request).await?) })
    }
}

impl Api for UserKubernetesClient {
    fn client(&self, namespace: &str) -> Option<Client> {
        Some(self.client.in_namespace(namespace))
    }

    fn is_in_cluster(&self) -> bool {
        Client::is_in_cluster()
    }

    fn trusts_pod_ips(&self) -> bool {
        ContextSelection::current().trusts_pod_ips
    }

    fn is_remote(&self) -> bool {
        self.context.is_some()
    }

    fn context(&self) -> Option<&str> {
        self.context.as_deref()
    }
}

/// Finds the one cluster of a release and runs a command for it.
pub(crate) fn with_release(
    namespace: Option<&str>,
    release: &str,
    run: impl AsyncFnOnce(&UserKubernetesClient, &ReleaseRef) -> Result<Exit, UserFacingError>,
) -> Exit {
    run_command(async {
        let (client, found) = find(namespace, release).await?;
        let mut found = without_manual_transfers(&found);
        if found.len() > 1 {
            let names: Vec<_> = found
                .iter()
                .map(|name| format!("{release}/{name}"))
                .collect();
            log::complain(&format!(
                "release {release} has several clusters; use one of: {}",
                names.join(", ")
            ));
            return Ok(Exit::Usage);
        }
        let Some(full_name) = found.pop() else {
            log::complain(&absent(release));
            return Ok(Exit::Refused);
        };
        let place = ReleaseRef {
            namespace: client.namespace().to_owned(),
            full_name,
        };
        Ok(run(&UserKubernetesClient::of(client), &place)
            .await
            .map_err(|refusal| refusal.detail)?)
    })
}

/// Finds a release of the family that has `chart`, and runs a query against its servers.
pub(crate) fn query_family(
    chart: &str,
    namespace: Option<&str>,
    release: &str,
    run: impl AsyncFnOnce(&ReleaseConnectionInfo) -> Result<Exit, UserFacingError>,
) -> Exit {
    with_family(chart, namespace, release, async |_, _, access| {
        run(access).await
    })
}

/// Like [`query_family`], for a command that also needs Kubernetes.
pub(crate) fn with_family(
    chart: &str,
    namespace: Option<&str>,
    release: &str,
    run: impl AsyncFnOnce(
        &UserKubernetesClient,
        &ReleaseRef,
        &ReleaseConnectionInfo,
    ) -> Result<Exit, UserFacingError>,
) -> Exit {
    with_release(namespace, release, async |person, place| {
        let (family, access) = families::access(person, place).await?;
        if family.charts.contains(&chart) {
            return run(person, place, &access).await;
        }
        let wanted = families::of_chart(chart).map_or(chart, |family| family.name);
        log::complain(&format!(
            "release {release} runs {}, not {wanted}",
            family.name
        ));
        Ok(Exit::Usage)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_a_person_asks_for_is_no_cluster_of_its_own() {
        let names = |names: &[&str]| {
            names
                .iter()
                .map(|name| (*name).to_owned())
                .collect::<Vec<_>>()
        };
        let found = names(&["old-rocketmq", "old-rocketmq-transfer"]);
        assert_eq!(without_manual_transfers(&found), ["old-rocketmq"]);
        let alone = names(&["my-transfer"]);
        assert_eq!(without_manual_transfers(&alone), alone);
    }
}
