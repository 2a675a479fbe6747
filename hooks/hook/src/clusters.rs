//! Finds the clusters of a Helm release by the journal that the chart gives to each.

use midships_client_kubernetes::{Client, Error};
use midships_questions_releases::details::TRANSFER;

/// What the name of a journal's `ConfigMap` ends with, after the cluster's full name.
const JOURNAL: &str = "-journal";

/// A client for a namespace, or for the one that the kubeconfig names, and the clusters of a release there.
///
/// # Errors
/// When there is no way to the API server, or it does not answer.
pub async fn find(namespace: Option<&str>, release: &str) -> Result<(Client, Vec<String>), Error> {
    let client = Client::connect(namespace).await?;
    let found = of_release(&client, release).await?;
    Ok((client, found))
}

/// The full names of a release's clusters, sorted. A release of this project's charts has one once
/// Helm has applied it, any other has none. `RELEASE/FULLNAME` selects one subchart of an umbrella release.
/// A full name alone also works if no release has that name.
///
/// # Errors
/// When the API server does not answer.
pub async fn of_release(client: &Client, release: &str) -> Result<Vec<String>, Error> {
    let (release, selected) = release.split_once('/').unwrap_or((release, ""));
    let mut maps = client.config_maps_of_release(release).await?;
    if maps.is_empty() {
        maps = client.config_maps_of_cluster(release).await?;
    }
    Ok(maps
        .iter()
        .filter_map(|map| map.name.strip_suffix(JOURNAL))
        .filter(|name| selected.is_empty() || *name == selected)
        .map(str::to_owned)
        .collect())
}

/// The clusters among them, without what a person asks for beside them: that has a journal of its own and goes on whatever Helm does.
#[must_use]
pub fn without_asked_for(found: &[String]) -> Vec<String> {
    let is_asked_for = |name: &String| {
        let cluster = name.strip_suffix(TRANSFER);
        cluster.is_some_and(|cluster| found.iter().any(|other| other == cluster))
    };
    let clusters = found.iter().filter(|name| !is_asked_for(name));
    clusters.cloned().collect()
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
        assert_eq!(without_asked_for(&found), ["old-rocketmq"]);
        let alone = names(&["my-transfer"]);
        assert_eq!(without_asked_for(&alone), alone);
    }
}
