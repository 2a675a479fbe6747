//! Notices about what a release lacks for production. They change neither its health nor the exit code.

use midships_client_rabbitmq::QueueType;
use midships_model::redis_cluster;
use midships_operations_redis::DesiredRelease;
use midships_questions_rabbitmq::Queues;

use super::catalog::FindingKind;
use super::cluster_standby;
use super::finding::{Diagnosis, Remedy};
use super::observation::ReleaseSnapshot;

const ADVICE: &str =
    "If the release is used in production, see \"From defaults to production\" in the manual.";

pub(super) fn examine(seen: &ReleaseSnapshot, found: &mut Diagnosis) {
    let (Some(family), values) = (seen.family(), seen.values()) else {
        return;
    };
    if let Some(why) = (family.lacks_failover)(&seen.desired.chart, values) {
        found.add(FindingKind::NoFailover, why, Remedy::advise(ADVICE));
    }
    let has_data = values.brokers().enabled() != Some(false) && !cluster_standby::is_standby(seen);
    if has_data && !values.backup().enabled() {
        found.add(
            FindingKind::NoBackup,
            "backup.enabled is false",
            Remedy::advise(ADVICE),
        );
    }
    if redirects_to_pod_ips(seen) {
        let advice = "If all clients resolve cluster DNS names, announce names. No pod restarts.";
        found.add(
            FindingKind::PodIpRedirects,
            "pod IPs change at each restart, after which a client that does not refresh its topology, such as Lettuce 6.5, cannot connect",
            seen.set_value(advice, "shards.announceHostnames", "true").only_fix(),
        );
    }
}

fn redirects_to_pod_ips(seen: &ReleaseSnapshot) -> bool {
    seen.desired.chart == redis_cluster::CHART
        && seen.typed().is_ok_and(|file| {
            let desired = DesiredRelease::of(&file, None);
            desired.redirects_to_pod_ips()
        })
}

/// Reports the durable classic queues of a multi-node cluster, which are not replicated.
pub(super) fn examine_queues(seen: &ReleaseSnapshot, queues: &Queues, found: &mut Diagnosis) {
    if seen.values().replicas() < Some(2) {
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
            FindingKind::QueuesUnreplicated,
            evidence,
            Remedy::inspect(ADVICE, seen.cli("rabbitmq queues", "")),
        );
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::doctor::fixtures::{healthy, ids};

    #[test]
    fn a_notice_has_a_command_only_if_it_helps() {
        let mut values = json!(redis_cluster::Values::default());
        values["shards"]["announceHostnames"] = json!(false);
        let mut seen = healthy(redis_cluster::CHART, values, &[]);
        let notice = |seen: &ReleaseSnapshot, id: &str| {
            let mut found = Diagnosis::default();
            examine(seen, &mut found);
            found.findings.into_iter().find(|it| it.id == id).unwrap()
        };
        let backup = notice(&seen, "no-backup");
        assert!(backup.to_string().ends_with("in the manual.\n"), "{backup}");
        assert_eq!(json!(backup)["command"], "");
        seen.helm.revisions.clear();
        let redirects = notice(&seen, "pod-ip-redirects");
        assert!(redirects.advice.contains("Set shards.announceHostnames"));
        assert_eq!(redirects.command, "");
    }

    #[test]
    fn names_are_advised_only_where_the_value_would_replace_pod_ips() {
        for (pointer, value, is_set, is_advised) in [
            ("/version", json!("Redis 7.0"), false, true),
            ("/version", json!("Redis 7.0"), true, false),
            ("/version", json!("Redis 6.2"), false, false),
            ("/tls/secretName", json!("tls"), false, false),
            ("/outside/nodePorts", json!(true), false, false),
            ("/outside/loadBalancers", json!(true), false, false),
        ] {
            let mut values = json!(redis_cluster::Values::default());
            *values.pointer_mut(pointer).unwrap() = value;
            let mut seen = healthy(redis_cluster::CHART, values, &[]);
            seen.desired.values["shards"]["announceHostnames"] = is_set.into();
            let mut found = Diagnosis::default();
            examine(&seen, &mut found);
            let is_found = ids(&found).contains(&"pod-ip-redirects");
            assert_eq!(is_found, is_advised, "{pointer}");
        }
    }
}
