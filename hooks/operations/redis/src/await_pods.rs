//! `await_pods`: Helm reports success only when every server and Sentinel is ready, including those that were replaced or rejoined.

use midships_engine::step::{Limits, Operation, Planning};

use crate::desired::Desired;
use crate::steps::{Observation, RedisStep, told};
use crate::survey::{Run, absent, nothing};
use crate::view::{View, ask_pods};
use crate::vocabulary::Query;

/// The operation, for one release.
#[derive(Clone, Debug)]
pub(crate) struct AwaitPods {
    desired: Desired,
    run: Run,
}

impl AwaitPods {
    pub(crate) fn new(desired: Desired, run: Run) -> Self {
        Self { desired, run }
    }
}

impl Operation for AwaitPods {
    type Step = RedisStep;

    fn name(&self) -> &'static str {
        "await_pods"
    }

    fn phase(&self) -> &'static str {
        self.run.phase().as_str()
    }

    fn fingerprint(&self) -> String {
        self.desired.digest.clone()
    }

    fn limits(&self) -> Limits {
        Limits {
            seconds: self.desired.patience_seconds,
            ..Limits::default()
        }
    }

    fn observe(&self, seen: &Observation) -> Vec<Query> {
        seen.unasked([ask_pods(&self.desired.full_name)])
    }

    fn plan(&self, seen: &Observation) -> Planning<RedisStep> {
        let pods = match View::new(seen).pods(&self.desired.full_name) {
            Ok(pods) => pods,
            Err(unanswered) => return absent(&told(&[unanswered])),
        };
        let sentinels = self
            .desired
            .watch()
            .into_iter()
            .flat_map(|watch| &watch.sentinels);
        let unready: Vec<String> = self
            .desired
            .servers()
            .chain(sentinels)
            .filter_map(
                |server| match pods.iter().find(|pod| pod.name == server.pod) {
                    Some(pod) => (!pod.ready || pod.terminating).then(|| pod.described()),
                    None => Some(format!("pod {} does not exist", server.pod)),
                },
            )
            .collect();
        if unready.is_empty() {
            nothing("all pods are ready")
        } else {
            absent(&unready.join("; "))
        }
    }
}
