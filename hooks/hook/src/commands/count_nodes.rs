//! `count-nodes`: checks that there are enough nodes for hard anti-affinity.
//!
//! A release may not list nodes, and only the scheduler knows which are eligible. The Job therefore has one pod per required node, with the
//! same anti-affinity, and each pod runs until all have a node.

use std::collections::BTreeSet;
use std::time::Duration;

use clap::Args;
use midships_client_kubernetes::{Answer, Client, Error, Pod, Query};
use tokio::time::Instant;

use crate::kubernetes::connection::run_command;
use crate::output::exit::Exit;
use crate::output::log;

/// The options of `count-nodes`, which identify the pods that each need a node of their own.
#[derive(Args, Debug)]
pub(crate) struct CountNodesArguments {
    /// Number of nodes required
    #[arg(value_name = "NUMBER")]
    pub wanted: usize,
    /// Values field that sets the anti-affinity
    #[arg(long, value_name = "PATH")]
    pub field: String,
    /// Component label of the pods
    #[arg(long, value_name = "NAME")]
    pub component: String,
    /// Namespace of the release
    #[arg(long, value_name = "NAME")]
    pub namespace: String,
    /// Full name of the release
    #[arg(long, value_name = "NAME")]
    pub cluster: String,
    /// Name of this pod
    #[arg(long, value_name = "POD")]
    pub identity: String,
}

/// How long to wait for nodes. A cluster autoscaler needs minutes, and Helm's default timeout is
/// five.
const PATIENCE: Duration = Duration::from_mins(3);
/// The interval between two polls of the pods.
const LOOK: Duration = Duration::from_secs(1);
/// The label that distinguishes a Job's pods from those of an earlier Job with the same name.
const JOB_LABEL: &str = "batch.kubernetes.io/controller-uid";

/// Waits until there are enough nodes, or refuses.
pub(crate) fn count(arguments: &CountNodesArguments) -> Exit {
    let CountNodesArguments { wanted, field, .. } = arguments;
    run_command(async {
        let nodes = wait_for_nodes(arguments).await?;
        if nodes.len() >= *wanted {
            return Ok(Exit::Done);
        }
        log::complain(&format!(
            ">>> REASON: Refused: {field}: Hard needs {wanted} nodes, but the scheduler found {} within {} s ({})\n>>> FIX: add nodes, relax the node selector or tolerations, run fewer pods, or set {field} to Soft",
            nodes.len(),
            PATIENCE.as_secs(),
            nodes.join(", ")
        ));
        Ok(Exit::Refused)
    })
}

/// Polls until there are enough nodes or the timeout expires, and returns the nodes found.
async fn wait_for_nodes(arguments: &CountNodesArguments) -> Result<Vec<String>, Error> {
    let client = Client::connect(Some(&arguments.namespace)).await?;
    let query = Query::Pods {
        cluster: arguments.cluster.clone(),
    };
    let end = Instant::now() + PATIENCE;
    let mut found = Vec::new();
    loop {
        let before = found.len();
        if let Answer::Pods(pods) = client.ask(&query).await? {
            found = nodes(&pods, &arguments.identity, &arguments.component);
        }
        if found.len() != before {
            log::say(&format!(
                "found {} of {} required nodes",
                found.len(),
                arguments.wanted
            ));
        }
        if found.len() >= arguments.wanted || Instant::now() >= end {
            return Ok(found);
        }
        tokio::time::sleep(LOOK).await;
    }
}

/// The nodes that run a pod of this Job or of `component`. A cordoned or full node counts if it
/// already runs a pod of the component.
fn nodes(pods: &[Pod], identity: &str, component: &str) -> Vec<String> {
    let own = pods.iter().find(|pod| pod.name == identity);
    let job = own.and_then(|pod| pod.labels.get(JOB_LABEL));
    let counted = pods.iter().filter(|pod| {
        let is_of_job = job.is_some() && pod.labels.get(JOB_LABEL) == job;
        is_of_job
            || pod
                .labels
                .get("midships/component")
                .is_some_and(|its| its == component)
    });
    let nodes: BTreeSet<String> = counted.filter_map(|pod| pod.node.clone()).collect();
    nodes.into_iter().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nodes_of_the_job_and_of_the_component_count_once_each() {
        let pods = [
            ("own", JOB_LABEL, "new", Some("a")),
            ("waiting", JOB_LABEL, "new", None),
            ("former", JOB_LABEL, "old", Some("b")),
            ("server-0", "midships/component", "server", Some("a")),
            ("server-1", "midships/component", "server", Some("c")),
            ("sentinel-0", "midships/component", "sentinel", Some("d")),
        ];
        let pods = pods.map(|(name, label, value, node)| Pod {
            name: name.to_owned(),
            labels: [(label.to_owned(), value.to_owned())].into(),
            node: node.map(str::to_owned),
            ..Pod::default()
        });
        assert_eq!(nodes(&pods, "own", "server"), ["a", "c"]);
    }
}
