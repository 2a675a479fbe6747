//! Notices about what a release lacks for production. They change neither its health nor the exit code.

use midships_client_rabbitmq::QueueType;
use midships_questions_rabbitmq::Queues;

use super::catalog::Kind;
use super::cluster_standby;
use super::finding::{Diagnosis, Remedy};
use super::observation::Observation;

fn remedy(seen: &Observation, command: &str) -> Remedy {
    let advice =
        "If the release is used in production, see \"From defaults to production\" in the manual.";
    Remedy::inspect(advice, seen.cli(command, ""))
}

pub(super) fn examine(seen: &Observation, found: &mut Diagnosis) {
    let (Some(family), values) = (seen.family(), &seen.desired.values) else {
        return;
    };
    if let Some(why) = (family.lacks_failover)(&seen.desired.chart, values) {
        found.add(Kind::NoFailover, why, remedy(seen, "topology"));
    }
    let has_data = values["brokers"]["enabled"] != false && !cluster_standby::is_standby(seen);
    if has_data && values["backup"]["enabled"] != true {
        found.add(
            Kind::NoBackup,
            "backup.enabled is false",
            remedy(seen, "topology"),
        );
    }
}

/// Reports the durable classic queues of a multi-node cluster, which are not replicated.
pub(super) fn examine_queues(seen: &Observation, queues: &Queues, found: &mut Diagnosis) {
    if seen.number("/replicas") < Some(2) {
        return;
    }
    for queue in queues
        .queues
        .iter()
        .filter(|it| it.kind == QueueType::Classic && it.durable)
    {
        let evidence = format!(
            "queue {} in virtual host {} is a classic queue",
            queue.name, queue.vhost
        );
        found.add(
            Kind::QueuesUnreplicated,
            evidence,
            remedy(seen, "rabbitmq queues"),
        );
    }
}
