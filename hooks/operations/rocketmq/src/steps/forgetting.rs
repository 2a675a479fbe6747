//! Removes brokers whose volumes are gone from the controllers' records. Controllers elect no
//! master while they wait for a former in-sync broker.

use std::collections::{BTreeMap, BTreeSet};

use midships_client_rocketmq::Request;
use midships_engine::step::{Problem, RequestFailure, Verdict};
use serde::{Deserialize, Serialize};

use super::condition::{Assessment, StepBehavior};
use super::verdicts::acting;
use crate::query::Observation;
use crate::view::{ObservationReader, ask_elections};
use crate::vocabulary::{Command, Query};

/// Deleted brokers that are still registered with the controllers.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct DeletedBrokers {
    /// The addresses of the controllers.
    pub controllers: Vec<String>,
    /// The cluster that the brokers were registered in.
    pub cluster: String,
    /// The IDs that the controllers had assigned to them, by group name.
    pub groups: BTreeMap<String, BTreeSet<i64>>,
}

impl StepBehavior for DeletedBrokers {
    fn queries(&self, _: bool, _: ObservationReader<'_>) -> Vec<Query> {
        let groups = self.groups.keys();
        groups
            .flat_map(|group| ask_elections(&self.controllers, group))
            .collect()
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        let mut commands = Vec::new();
        for (group, ids) in &self.groups {
            match forgetting(self, group, ids, ObservationReader::new(seen))? {
                Ok(command) => commands.extend(command),
                Err(problem) => return Ok(Verdict::Fail(problem)),
            }
        }
        let what = "groups have deleted brokers that are still registered with the controllers";
        Ok(acting(commands, what))
    }
}

/// The command that unregisters these brokers of a group, if any is still registered.
fn forgetting(
    gone: &DeletedBrokers,
    group: &str,
    ids: &BTreeSet<i64>,
    view: ObservationReader<'_>,
) -> Result<Result<Option<Command>, Problem>, RequestFailure> {
    let (leader, election) = view.leader(&gone.controllers, group)?;
    let Some(election) = election else {
        return Ok(Ok(None));
    };
    let brokers = election.brokers();
    let remembered: Vec<_> = brokers.filter(|broker| ids.contains(&broker.id)).collect();
    if let Some(alive) = remembered.iter().find(|broker| broker.alive) {
        return Ok(Err(Problem {
            object: format!("broker {}", alive.address),
            why: format!(
                "it was deleted, but is sending heartbeats to the controllers again as broker {}",
                alive.id
            ),
            remedy: "stop the process at this address, then retry the upgrade".to_owned(),
        }));
    }
    if remembered.is_empty() {
        return Ok(Ok(None));
    }
    let request = Request::ForgetBrokers {
        cluster: gone.cluster.clone(),
        group: group.to_owned(),
        ids: remembered.iter().map(|broker| broker.id).collect(),
    };
    Ok(Ok(Some(Command::rocketmq(leader, request))))
}
