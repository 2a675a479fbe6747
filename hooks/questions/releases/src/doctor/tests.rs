//! Judges constructed observations. The scenario `on-call` covers real faults.

use midships_answers::QueryResult;
use midships_client_kubernetes::diagnosis;
use midships_client_redis::InfoFields;
use midships_questions_rabbitmq::Status;
use midships_questions_rabbitmq::status::ClusterMember;
use midships_questions_redis::Topology;
use midships_questions_redis::topology::Server;
use midships_questions_rocketmq::clusters::BrokerState;
use midships_questions_rocketmq::{Clusters, NameServer};
use serde_json::json;

use super::catalog::FindingKind;
use super::fixtures::{healthy, ids, sentinel, typed};
use super::observation::{HelmHistory, ReleaseSnapshot};
use super::redis_inspection::ServerInspection;
use super::start_failure::StartFailureCause;
use super::unready::UnreadyReasons;
use super::*;
use crate::api::UserFacingError;

fn judged(seen: &ReleaseSnapshot, servers: impl FnOnce(&mut Diagnosis)) -> Diagnosis {
    let mut found = Diagnosis::default();
    examine_objects(seen, &mut found);
    servers(&mut found);
    found.ranked()
}

fn set_conditions(seen: &mut ReleaseSnapshot, pod: usize, containers: &str) {
    let conditions = json!([{"type": "Ready", "status": "False"}, {"type": "ContainersReady", "status": containers}]);
    seen.pods[pod].status = typed(json!({"conditions": conditions}));
}

fn with_master(seen: &ReleaseSnapshot, information: &str) -> Diagnosis {
    with_servers(seen, information, Vec::new())
}

fn with_servers(seen: &ReleaseSnapshot, information: &str, servers: Vec<Server>) -> Diagnosis {
    let reports = redis::ServerReports {
        topology: Topology {
            kind: None,
            servers,
            sentinels: Vec::new(),
            slots_served: None,
            problems: Vec::new(),
        },
        servers: [(
            "server-0".to_owned(),
            Ok(ServerInspection {
                information: InfoFields::of(
                    &format!("role:master {information}").replace(' ', "\r\n"),
                ),
                ..ServerInspection::default()
            }),
        )]
        .into(),
        without_quorum: None,
    };
    judged(seen, |found| redis::examine(seen, &reports, found))
}

#[test]
fn only_different_patches_of_one_version_get_a_notice() {
    for (versions, expected) in [
        (
            [Some("8.8.0"), Some("8.8.1")],
            &["mixed-patch-versions"][..],
        ),
        ([Some("8.8.1"), Some("8.8.1")], &[]),
        ([Some("8.8.1"), None], &[]),
        ([Some("8.8.1"), Some("8.10.0")], &[]),
    ] {
        let servers = versions.map(|version| Server {
            version: version.map(str::to_owned),
            ..Server::default()
        });
        let found = with_servers(&sentinel(), "", servers.into());
        assert_eq!(ids(&found), expected, "{versions:?}");
        assert!(found.problems().is_empty());
    }
}

#[test]
fn a_healthy_release_has_no_problem_even_with_a_notice() {
    let mut seen = sentinel();
    assert!(
        with_master(
            &seen,
            "maxmemory:100 used_memory:50 min_slaves_good_slaves:1"
        )
        .findings
        .is_empty()
    );
    seen.desired.values["version"] = json!("Redis 7.0");
    let found = judged(&seen, |_| ());
    assert_eq!(ids(&found), ["version-unmaintained"]);
    assert!(found.problems().is_empty() && found.text().contains("no problem found"));
}

#[test]
fn a_release_whose_servers_were_not_reached_is_not_called_healthy() {
    let found = judged(&sentinel(), |found| {
        found.value_or_record::<()>(SERVERS, Err(UserFacingError::unusable("forbidden")));
    });
    assert_eq!(found.problems().len(), 1);
    assert!(found.text().contains("the servers were not checked"));
}

#[test]
fn a_dead_node_ranks_above_the_outage_that_it_causes() {
    let mut seen = sentinel();
    set_conditions(&mut seen, 1, "True");
    assert_eq!(
        judged(&seen, |_| ()).findings[0].severity,
        Severity::Warning
    );
    let found = with_master(&seen, "min_slaves_good_slaves:0");
    assert_eq!(ids(&found), ["node-down", "writes-rejected"]);
    assert_eq!(
        (found.findings[0].severity, &*found.findings[0].command),
        (
            Severity::Critical,
            "kubectl -n shop taint node node1 node.kubernetes.io/out-of-service=nodeshutdown:NoExecute"
        )
    );
}

#[test]
fn full_memory_counts_only_where_nothing_can_be_evicted() {
    for (rest, expected) in [
        ("maxmemory_policy:noeviction", &["memory-full"][..]),
        (
            "maxmemory_policy:volatile-lru db0:keys=9,expires=0,avg_ttl=0",
            &["memory-full"],
        ),
        (
            "maxmemory_policy:volatile-lru db0:keys=9,expires=5,avg_ttl=9",
            &["memory-high"],
        ),
        (
            "maxmemory_policy:noeviction mem_not_counted_for_evict:500",
            &[],
        ),
        ("maxmemory_policy:allkeys-lru", &[]),
    ] {
        assert_eq!(
            ids(&with_master(
                &sentinel(),
                &format!("maxmemory:1000 used_memory:995 {rest}")
            )),
            expected,
            "{rest}"
        );
    }
}

#[test]
fn a_helm_upgrade_is_suggested_only_for_a_release_of_the_chart_itself() {
    let (mut seen, full) = (
        sentinel(),
        "maxmemory:1 used_memory:1 maxmemory_policy:noeviction",
    );
    let command = with_master(&seen, full).findings.remove(0).command;
    assert!(
        command.starts_with("midships upgrade r --set ") && command.contains("limits.memory=1Gi"),
        "{command}"
    );
    for helm in [
        HelmHistory::default(),
        HelmHistory {
            chart: "shop".to_owned(),
            ..sentinel().helm
        },
    ] {
        seen.helm = helm;
        let finding = with_master(&seen, full).findings.remove(0);
        assert!(
            !finding.is_fix
                && finding
                    .advice
                    .contains("server.resources.limits.memory to 1Gi"),
            "{finding:?}"
        );
    }
}

#[test]
fn a_pending_revision_is_no_problem_while_helm_works() {
    let mut seen = sentinel();
    seen.helm.revisions.push((3, "pending-upgrade".to_owned()));
    let (old, recent) = ("2030-01-09T23:50:00Z", "2030-01-09T23:59:55Z");
    for (created, written, expected) in [
        (recent, old, Severity::Notice),
        (old, recent, Severity::Notice),
        (old, old, Severity::Warning),
    ] {
        seen.helm.created = created.parse().ok();
        seen.maps[0].metadata.managed_fields = typed(json!([{"time": written}]));
        let found = judged(&seen, |_| ());
        assert_eq!(ids(&found), ["helm-pending"]);
        assert_eq!(found.findings[0].severity, expected);
    }
}

#[test]
fn only_missing_servers_are_to_be_restored() {
    for (servers, expected) in [(1, "All servers respond"), (2, "Restore the missing")] {
        let sets = [("server", "server", servers), ("sentinel", "sentinel", 3)];
        let seen = healthy("redis-sentinel", json!({"version": "Redis 8.8"}), &sets);
        let found = with_master(&seen, "role:slave");
        let finding = found.findings.iter().find(|it| it.id == "no-master");
        assert!(finding.unwrap().advice.starts_with(expected));
    }
}

#[test]
fn a_broken_link_is_a_finding_about_the_replica() {
    let replica = Server {
        address: "server-1".to_owned(),
        part: midships_questions_redis::topology::ReplicationRole::Replica,
        master: Some("server-0".to_owned()),
        is_linked: Some(false),
        ..Server::default()
    };
    let mut found = with_servers(&sentinel(), "", vec![replica]);
    found.name_pods(&["server", "server-0", "server-1", "server-10"].map(str::to_owned));
    assert_eq!(ids(&found), ["replication-broken"]);
    assert_eq!(found.findings[0].pods, ["server-1"]);
}

#[test]
fn a_failed_revision_is_kept_if_only_helm_timed_out() {
    let mut seen = sentinel();
    seen.helm.revisions = vec![(1, "deployed".to_owned()), (2, "failed".to_owned())];
    assert!(
        judged(&seen, |_| ()).findings[0]
            .command
            .starts_with("midships rollback r 2 ")
    );
    seen.digest = "newer".to_owned();
    set_conditions(&mut seen, 1, "False");
    let (object, reason) = (
        "Pod r-redis-sentinel-server-1".to_owned(),
        "ErrImagePull".to_owned(),
    );
    seen.blockers.push(diagnosis::PodStartProblem {
        object,
        reason,
        message: String::new(),
    });
    let found = judged(&seen, |_| ());
    assert_eq!(ids(&found), ["pod-not-starting", "helm-failed"]);
    assert!(
        found
            .findings
            .iter()
            .all(|finding| finding.command.starts_with("midships rollback r 1 ")),
        "{found:?}"
    );
}

#[test]
fn pending_work_is_reported_unless_a_job_is_doing_it() {
    let mut seen = sentinel();
    seen.digest = "newer".to_owned();
    seen.pods[0]
        .metadata
        .labels
        .as_mut()
        .unwrap()
        .insert("controller-revision-hash".to_owned(), "old".to_owned());
    let found = judged(&seen, |_| ());
    assert_eq!(ids(&found), ["hooks-skipped", "restart-pending"]);
    assert!(found.findings.iter().all(Finding::is_pending));
    seen.desired.values["hook"] = json!({"image": {"tag": "0.2.0"}});
    assert_eq!(ids(&judged(&seen, |_| ())), ["restart-pending"]);
    set_conditions(&mut seen, 0, "False");
    seen.jobs.push(typed(
        json!({"metadata": {"name": "r-redis-sentinel-after"}}),
    ));
    assert_eq!(ids(&judged(&seen, |_| ())), ["operation-running"]);
}

#[test]
fn an_older_agent_image_is_reported_only_where_a_restart_was_skipped() {
    let mut seen = sentinel();
    let spec =
        |image| json!({"nodeName": "node0", "containers": [{"name": "agent", "image": image}]});
    seen.sets.as_mut().unwrap()[0].spec =
        typed(json!({"replicas": 2, "template": {"spec": spec("hook:2")}}));
    seen.pods[0].spec = typed(spec("hook:1"));
    assert!(judged(&seen, |_| ()).findings.is_empty());
    seen.pods[0].metadata.annotations = typed(json!({"midships/skipped-template": "old"}));
    assert_eq!(ids(&judged(&seen, |_| ())), ["agent-outdated"]);
}

#[test]
fn a_backup_is_judged_by_its_newest_result() {
    let mut seen = sentinel();
    let cron_job = |time| {
        typed(
            json!({"metadata": {"name": "r-redis-sentinel-backup"}, "status": {"lastSuccessfulTime": time}}),
        )
    };
    seen.jobs.push(typed(json!({
        "metadata": {"name": "r-redis-sentinel-backup-now", "creationTimestamp": "2030-01-09T00:00:00Z"},
        "status": {"conditions": [{"type": "Failed", "status": "True"}]}
    })));
    seen.cron_jobs = vec![cron_job("2030-01-08T00:00:00Z")];
    assert_eq!(ids(&judged(&seen, |_| ())), ["backup-failed", "backup-old"]);
    seen.cron_jobs = vec![cron_job("2030-01-09T12:00:00Z")];
    assert!(judged(&seen, |_| ()).findings.is_empty());
}

#[test]
fn a_recorder_is_judged_by_the_age_of_its_status() {
    let mut observed = sentinel();
    let ago = |seconds| (observed.now - jiff::SignedDuration::from_secs(seconds)).to_string();
    for (data, expected) in [
        (json!({"recoverable": ago(40)}), &[][..]),
        (json!({"recoverable": ago(200)}), &["recording-behind"]),
        (
            json!({"recoverable": ago(9), "gap-from": ago(90), "gap-to": ago(60), "gap-cause": "slots moved"}),
            &["recording-gap"],
        ),
        (
            json!({"recoverable": ago(9), "gap-from": ago(99_000), "gap-to": ago(90_000), "gap-cause": "slots moved"}),
            &[],
        ),
    ] {
        observed
            .maps
            .retain(|map| map.metadata.name.as_deref() != Some("r-redis-sentinel-recorder"));
        observed.maps.push(typed(
            json!({"metadata": {"name": "r-redis-sentinel-recorder"}, "data": data}),
        ));
        assert_eq!(ids(&judged(&observed, |_| ())), expected);
    }
}

#[test]
fn certificates_are_reported_before_and_after_they_expire() {
    for (day, expected) in [
        (9, &["certificate-invalid"][..]),
        (12, &["certificate-expiring"]),
        (20, &[]),
    ] {
        let mut parameters = rcgen::CertificateParams::new(Vec::new()).unwrap();
        parameters.not_after = rcgen::date_time_ymd(2030, 1, day);
        let pem = parameters
            .self_signed(&rcgen::KeyPair::generate().unwrap())
            .unwrap()
            .pem();
        let mut seen = sentinel();
        seen.tls.insert(<_>::default()).data = Some(
            [(
                "tls.crt".to_owned(),
                k8s_openapi::ByteString(pem.into_bytes()),
            )]
            .into(),
        );
        assert_eq!(ids(&judged(&seen, |_| ())), expected);
    }
}

#[test]
fn copies_on_one_node_and_a_declined_standby_are_reported() {
    let mut seen = sentinel();
    seen.pods[1].spec = seen.pods[0].spec.clone();
    seen.maps.push(typed(json!({"metadata": {"annotations": {"midships/degraded": "the primary\u{1b}[2J is empty"}}})));
    let found = judged(&seen, |_| ());
    assert_eq!(ids(&found), ["standby-disconnected", "single-node"]);
    assert!(!found.text().contains('\u{1b}'));
}

#[test]
fn rocketmq_brokers_are_judged_by_disk_permission_and_lag() {
    let values = json!({"brokers": {"groups": 1, "replicasPerGroup": 1, "replication": "Synchronous", "image": {"tag": "5.4.0"}}});
    let seen = healthy(
        "rocketmq",
        values,
        &[("master", "broker", 1), ("replica", "broker", 1)],
    );
    let master = BrokerState {
        address: "r-rocketmq-master-0".to_owned(),
        permission: Some("rw".to_owned()),
        ..BrokerState::default()
    };
    let replica = |behind_bytes| BrokerState {
        id: 1,
        address: "r-rocketmq-replica-0".to_owned(),
        behind_bytes,
        ..master.clone()
    };
    for (brokers, expected) in [
        (vec![master.clone(), replica(Some(4096))], &[][..]),
        (
            vec![master.clone(), replica(Some(1 << 30))],
            &["replication-lag"],
        ),
        (
            vec![
                BrokerState {
                    disk_used: Some(0.91),
                    ..master.clone()
                },
                replica(None),
            ],
            &["disk-full"],
        ),
        (
            vec![
                BrokerState {
                    disk_used: Some(0.9),
                    ..master.clone()
                },
                replica(None),
            ],
            &["disk-filling"],
        ),
        (
            vec![
                BrokerState {
                    permission: Some("r".to_owned()),
                    ..master.clone()
                },
                replica(None),
            ],
            &["broker-read-only", "writes-rejected"],
        ),
        (
            vec![
                BrokerState {
                    permission: Some("r".to_owned()),
                    awaits_replica: true,
                    ..master.clone()
                },
                replica(None),
            ],
            &["writes-rejected"],
        ),
        (
            vec![
                BrokerState {
                    role: Some("ASYNC_MASTER".to_owned()),
                    replicas_in_sync: Some(0),
                    ..master.clone()
                },
                replica(None),
            ],
            &["replication-lag"],
        ),
        (vec![replica(None)], &["server-unresponsive", "no-master"]),
    ] {
        let name_servers = vec![NameServer {
            address: String::new(),
            version: Some(String::new()),
        }];
        let clusters = Clusters {
            name_servers,
            brokers,
            problems: Vec::new(),
        };
        assert_eq!(
            ids(&judged(&seen, |found| rocketmq::examine(
                &seen, &clusters, found
            ))),
            expected
        );
    }
}

#[test]
fn a_rabbitmq_alarm_is_critical_although_every_pod_is_ready() {
    let seen = healthy(
        "rabbitmq",
        json!({"version": "4.3", "replicas": 1}),
        &[("server", "server", 1)],
    );
    let node = ClusterMember {
        name: "rabbit@r-rabbitmq-server-0.nodes".to_owned(),
        state: "running",
        version: None,
        alarms: vec!["disk"],
        used_memory_bytes: Some(95 << 20),
        memory_limit_bytes: Some(100 << 20),
        free_disk_bytes: None,
        uptime_seconds: None,
        members: Vec::new(),
        running_members: Vec::new(),
        partitions: Vec::new(),
    };
    let status = Status {
        cluster_name: None,
        nodes: vec![node],
        problems: Vec::new(),
    };
    let found = judged(&seen, |found| rabbitmq::examine(&seen, &status, found));
    assert_eq!(ids(&found), ["disk-full", "memory-high"]);
    assert_eq!(found.findings[0].severity, Severity::Critical);
}

#[test]
fn the_manual_lists_every_finding() {
    let manual = include_str!("../../../../../docs/diagnose.md");
    for kind in FindingKind::ALL {
        assert!(
            manual.contains(&format!("`{}`", kind.definition().id)),
            "{kind:?}"
        );
    }
}

#[test]
fn a_lost_node_leads_to_the_taint_and_then_to_one_rebuild_for_all_its_pods() {
    let mut seen = sentinel();
    set_conditions(&mut seen, 0, "True");
    let found = judged(&seen, |_| {});
    assert!(
        found.findings[0]
            .command
            .contains("taint node node0 node.kubernetes.io/out-of-service"),
        "{found:?}"
    );

    for pod in [0, 3] {
        seen.pods[pod].spec = None;
        seen.pods[pod].status =
            typed(json!({"conditions": [{"type": "PodScheduled", "status": "False"}]}));
        let name = format!("data-{}", seen.pods[pod].metadata.name.as_ref().unwrap());
        let metadata = json!({"name": name, "uid": "old", "annotations": {"volume.kubernetes.io/selected-node": "node0"}});
        seen.claims.push(typed(
            json!({"metadata": metadata, "spec": {"volumeName": "local"}}),
        ));
    }
    let mut judged_with = |message: &str| {
        seen.blockers = vec![diagnosis::PodStartProblem {
            object: "Pod r-redis-sentinel-server-0".to_owned(),
            reason: "Unschedulable".to_owned(),
            message: message.to_owned(),
        }];
        seen.stranded = seen.stranded_by_scheduler();
        judged(&seen, |_| {})
    };
    let found = judged_with(
        "0/2 nodes are available: 2 node(s) didn't match PersistentVolume's node affinity",
    );
    assert_eq!(ids(&found), ["volume-stranded"]);
    assert!(
        found.findings[0]
            .command
            .contains("rebuild r r-redis-sentinel-server-0 r-redis-sentinel-sentinel-1 "),
        "{found:?}"
    );
    for other_cause in ["1 Insufficient cpu", "1 node(s) were unschedulable"] {
        let found = judged_with(&format!(
            "{other_cause}, 2 node(s) had volume node affinity conflict"
        ));
        assert_eq!(ids(&found), ["pod-not-starting"]);
    }
}

#[test]
fn a_terminating_pvc_under_a_serving_pod_leads_to_its_rebuild() {
    let mut seen = sentinel();
    let metadata = json!({"name": "data-r-redis-sentinel-server-1", "deletionTimestamp": "2030-01-09T00:00:00Z"});
    seen.claims.push(typed(json!({"metadata": metadata})));
    let found = judged(&seen, |_| {});
    assert_eq!(ids(&found), ["volume-terminating"]);
    assert!(
        found.findings[0]
            .command
            .contains("rebuild r r-redis-sentinel-server-1 ")
    );
}

/// A Secret with a certificate and a CA that are valid between these days of January 2030.
fn with_certificates(own: (u8, u8), authority: (u8, u8)) -> Diagnosis {
    let pem = |(start, end)| {
        let mut parameters = rcgen::CertificateParams::new(Vec::new()).unwrap();
        parameters.not_before = rcgen::date_time_ymd(2030, 1, start);
        parameters.not_after = rcgen::date_time_ymd(2030, 1, end);
        let certificate = parameters.self_signed(&rcgen::KeyPair::generate().unwrap());
        k8s_openapi::ByteString(certificate.unwrap().pem().into_bytes())
    };
    let mut seen = sentinel();
    seen.tls.insert(<_>::default()).data = Some(
        [
            ("tls.crt".to_owned(), pem(own)),
            ("ca.crt".to_owned(), pem(authority)),
        ]
        .into(),
    );
    judged(&seen, |_| ())
}

#[test]
fn a_certificate_is_judged_by_its_lifetime_and_its_ca() {
    assert!(with_certificates((10, 11), (1, 31)).findings.is_empty());
    assert!(with_certificates((10, 31), (1, 25)).findings.is_empty());
    assert_eq!(
        ids(&with_certificates((10, 31), (1, 23))),
        ["ca-expires-first"]
    );
}

#[test]
fn a_crash_remains_a_finding_for_an_hour() {
    for (time, code, expected) in [
        ("23:01", 137, &["pod-crashed"][..]),
        ("22:59", 137, &[]),
        ("23:30", 0, &[]),
    ] {
        let mut seen = sentinel();
        let end = json!({"exitCode": code, "reason": "OOMKilled", "finishedAt": format!("2030-01-09T{time}:00Z")});
        seen.pods[0].status.as_mut().unwrap().container_statuses =
            typed(json!([{"name": "server", "lastState": {"terminated": end}}]));
        assert_eq!(ids(&judged(&seen, |_| ())), expected);
    }
}

#[test]
fn damaged_data_leads_to_a_rebuild_or_to_the_repair_of_the_only_copy() {
    let damaged = |mut seen: ReleaseSnapshot, file: &str| {
        set_conditions(&mut seen, 0, "False");
        let unready = UnreadyReasons {
            failure: Some((
                StartFailureCause::Data,
                format!("[aof-corrupt {file}] in any words"),
            )),
            ..UnreadyReasons::default()
        };
        seen.unready
            .insert(seen.pods[0].metadata.name.clone().unwrap(), unready);
        let finding = judged(&seen, |_| ()).findings.remove(0);
        assert_eq!(finding.id, "data-damaged");
        finding.command
    };
    let single = || healthy("redis", json!({}), &[("server", "server", 1)]);
    assert!(damaged(sentinel(), "/data/a.aof").contains("rebuild r r-redis-sentinel-server-0"));
    assert!(damaged(single(), "/data/a.aof").contains("--fix /data/a.aof"));
    let mut current = single();
    current.pods[0].spec.as_mut().unwrap().containers = typed(
        json!([{"name": "server", "command": ["/scripts/midships-pod", "run", "standalone"]}]),
    );
    assert!(
        damaged(current, "/data/a.aof")
            .ends_with(" -c server -- /scripts/midships-pod truncate-aof /data/a.aof")
    );
    assert!(damaged(single(), "/data/';reboot;'").contains(" logs "));
}

#[test]
fn only_damaged_data_leads_to_giving_up_anything_of_the_only_copy() {
    for (cause, id) in [
        (StartFailureCause::Full, "disk-full"),
        (StartFailureCause::ReadOnly, "volume-read-only"),
        (StartFailureCause::Permissions, "volume-permissions"),
        (StartFailureCause::Metadata, "metadata-damaged"),
    ] {
        let storage = json!({"persistence": {"storage": {"mode": "StorageClass", "size": "1Gi"}}});
        let mut seen = healthy("redis", storage, &[("server", "server", 1)]);
        set_conditions(&mut seen, 0, "False");
        let pod = seen.pods[0].metadata.name.clone().unwrap();
        let request = json!({"resources": {"requests": {"storage": "3Gi"}}});
        seen.claims.push(typed(
            json!({"metadata": {"name": format!("data-{pod}")}, "spec": request}),
        ));
        let failure = Some((cause, "/data/a.aof".to_owned()));
        seen.unready.insert(
            pod,
            UnreadyReasons {
                failure,
                ..UnreadyReasons::default()
            },
        );
        let finding = judged(&seen, |_| ()).findings.remove(0);
        assert_eq!(finding.id, id);
        let text = finding.to_string().to_lowercase();
        assert!(
            !text.contains("rebuild") && !text.contains("discard"),
            "{text}"
        );
        assert_eq!(
            text.contains("storage.size=6gi"),
            cause == StartFailureCause::Full
        );
    }
}

#[test]
fn the_gap_of_a_stop_is_a_notice() {
    let mut seen = sentinel();
    let data = json!({"recoverable": "2030-01-09T23:59:55Z", "gap-from": "2030-01-09T10:00:00Z", "gap-to": "2030-01-09T20:00:00Z", "gap-cause": "x"});
    seen.maps.push(typed(
        json!({"metadata": {"name": "r-redis-sentinel-recorder"}, "data": data}),
    ));
    for (stop, severity) in [
        ("10:01", Severity::Notice),
        ("15:00", Severity::Warning),
        ("09:55", Severity::Notice),
    ] {
        let lease = seen.maps[0].data.as_mut().unwrap();
        lease.insert("lastStop".to_owned(), format!("2030-01-09T{stop}:00Z"));
        assert_eq!(
            judged(&seen, |_| ()).findings[0].severity,
            severity,
            "{stop}"
        );
    }
}

#[test]
fn the_health_follows_from_the_findings() {
    use crate::health::Health;
    let health = |found: Diagnosis| Health::of(found.findings.iter().map(Finding::classified));
    let mut seen = sentinel();
    assert_eq!(
        health(with_master(&seen, "maxmemory:100 used_memory:95")),
        Health::Serving
    );
    assert_eq!(
        health(with_master(&seen, "min_slaves_good_slaves:0")),
        Health::Degraded
    );
    seen.pods.pop();
    assert_eq!(health(judged(&seen, |_| ())), Health::Degraded);
    seen.jobs.push(typed(
        json!({"metadata": {"name": "r-redis-sentinel-after"}}),
    ));
    assert_eq!(health(judged(&seen, |_| ())), Health::Operating);
}
