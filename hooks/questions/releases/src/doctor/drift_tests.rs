//! Judges constructed drift and message flows. The scenarios `drift-*` cover real changes.

use midships_client_redis::{CallError, ErrorReply, InfoFields};
use midships_questions_redis::Topology;
use serde_json::{Value, json};

use super::catalog::Severity;
use super::finding::Diagnosis;
use super::fixtures::{healthy, ids, sentinel, typed};
use super::observation::{HelmHistory, ReleaseSnapshot};
use super::redis_inspection::{ServerInspection, WriteOutcome};
use super::rendered::RenderedObject;
use super::{drift, mounts, rabbitmq_drift, rabbitmq_flow, redis, redis_drift, rollout, secrets};

fn judged(examine: impl FnOnce(&mut Diagnosis)) -> Diagnosis {
    let mut found = Diagnosis::default();
    examine(&mut found);
    found.ranked()
}

/// A release of Helm 4 whose only Service has this selector, and endpoints if that is the rendered one.
fn with_service(selector: &Value) -> ReleaseSnapshot {
    let (mut seen, rendered) = (sentinel(), json!({"app": "a"}));
    let managers =
        json!([{"manager": "kubectl-patch", "fieldsV1": {"f:spec": {"f:selector": {}}}}]);
    let metadata =
        json!({"labels": {"midships/cluster": "r-redis-sentinel"}, "managedFields": managers});
    let endpoints = if *selector == rendered {
        json!([{"addresses": []}])
    } else {
        json!([])
    };
    seen.endpoints = typed(
        json!([{"metadata": {"labels": {"kubernetes.io/service-name": "r"}}, "endpoints": endpoints}]),
    );
    seen.objects.push(RenderedObject {
        kind: "Service".to_owned(),
        name: "r".to_owned(),
        wanted: json!({"spec": {"selector": rendered}}),
        live: json!({"metadata": metadata, "spec": {"selector": selector}}),
    });
    (seen.helm.applied, seen.helm.is_server_side) = (Some((2, String::new())), true);
    seen
}

#[test]
fn a_changed_service_is_named_before_its_outage_with_a_command_for_each_tool() {
    assert!(
        judged(|found| drift::examine(&with_service(&json!({"app": "a"})), found))
            .findings
            .is_empty()
    );
    let mut seen = with_service(&json!({"app": "b"}));
    let found = judged(|found| drift::examine(&seen, found));
    assert_eq!(ids(&found), ["object-changed", "service-unreachable"]);
    assert_eq!(found.findings[0].severity, Severity::Critical);
    assert!(
        found.findings[0]
            .command
            .starts_with("midships rollback r 2 --no-hooks --force-conflicts -n shop && ")
    );
    seen.helm = HelmHistory::default();
    let command = judged(|found| drift::examine(&seen, found))
        .findings
        .remove(0)
        .command;
    assert!(command.contains(r#"patch service r --type json -p '[{"op":"replace","path":"/spec/selector/app","value":"a"}]'"#), "{command}");
}

#[test]
fn helm_commands_take_back_a_field_that_was_changed_by_hand() {
    for (app, is_server_side, forces) in [
        ("b", true, [true, true]),
        ("a", true, [true, false]),
        ("b", false, [false, false]),
    ] {
        let mut seen = with_service(&json!({"app": app}));
        seen.helm.is_server_side = is_server_side;
        seen.helm.chart.clone_from(&seen.desired.chart);
        let commands = [
            format!("{:?}", seen.roll_back("", Some(1))),
            seen.upgrade("").unwrap(),
        ];
        assert_eq!(
            commands.map(|it| it.contains(" --force-conflicts ")),
            forces
        );
    }
}

#[test]
fn a_deleted_object_leads_to_a_sync_under_argo_cd() {
    let mut seen = with_service(&Value::Null);
    (seen.helm, seen.objects[0].live) = (HelmHistory::default(), Value::Null);
    seen.maps[0].metadata.annotations =
        typed(json!({"argocd.argoproj.io/tracking-id": "shop:/ConfigMap:shop/r"}));
    let found = judged(|found| drift::examine(&seen, found));
    assert_eq!(ids(&found), ["object-missing", "service-unreachable"]);
    assert_eq!(found.findings[0].command, "argocd app sync shop");
}

#[test]
fn a_deleted_secret_is_copied_back_from_a_pod() {
    let mut seen = sentinel();
    let source = |optional, key| json!({"secret": {"name": "s", "optional": optional, "items": [{"key": key, "path": "file"}]}});
    seen.pods[0].spec = typed(json!({
        "containers": [{"name": "server", "volumeMounts": [{"name": "v", "mountPath": "/config"}]}],
        "volumes": [{"name": "v", "projected": {"sources": [source(false, "password"), source(true, "previous")]}}]
    }));
    seen.mounts = mounts::of(&seen.pods[0]);
    seen.secrets
        .insert("s".to_owned(), typed(json!({"data": {"password": "eA=="}})));
    assert!(
        judged(|found| secrets::examine(&seen, found))
            .findings
            .is_empty()
    );
    seen.secrets.insert("s".to_owned(), None);
    let finding = judged(|found| secrets::examine(&seen, found))
        .findings
        .remove(0);
    assert!(
        finding
            .command
            .contains(r#"-c server -- cat /config/file >"$keys"/password && "#),
        "{finding:?}"
    );
}

#[test]
fn an_install_that_cannot_run_a_job_names_that_job() {
    let mut seen = sentinel();
    let (secret, job) = (seen.object("password"), seen.object("init-password"));
    seen.pods[0].spec = typed(
        json!({"containers": [], "volumes": [{"name": "v", "secret": {"secretName": secret}}]}),
    );
    seen.mounts = mounts::of(&seen.pods[0]);
    for pod in &mut seen.pods {
        pod.status = typed(json!({"phase": "Pending"}));
    }
    seen.maps.clear();
    seen.secrets.insert(secret, None);
    let started = seen.now - jiff::SignedDuration::from_secs(20);
    for (active, is_blocked) in [(1, false), (0, true)] {
        seen.jobs = vec![typed(
            json!({"metadata": {"name": job}, "status": {"startTime": started.to_string(), "active": active}}),
        )];
        let found = judged(|found| {
            rollout::examine(&seen, found);
        });
        assert_eq!(ids(&found).contains(&"pod-not-starting"), is_blocked);
    }
    let found = judged(|found| secrets::examine(&seen, found));
    assert!(
        found.findings[0]
            .command
            .contains(&format!("logs job/{job}")),
        "{found:?}"
    );
}

fn with_server(inspection: Result<ServerInspection, CallError>) -> Diagnosis {
    let seen = healthy(
        "redis",
        json!(midships_model::redis::Values::default()),
        &[("server", "server", 1)],
    );
    let reports = redis::ServerReports {
        topology: Topology {
            kind: None,
            servers: Vec::new(),
            sentinels: Vec::new(),
            slots_served: None,
            problems: Vec::new(),
        },
        servers: [("r-redis-server-0".to_owned(), inspection)].into(),
        without_quorum: None,
    };
    judged(|found| {
        redis::examine(&seen, &reports, found);
        redis_drift::examine(
            &seen,
            &redis_drift::WantedSettings::of(&seen).unwrap(),
            &reports,
            found,
        );
    })
}

#[test]
fn redis_settings_and_refused_writes_have_their_own_commands() {
    let refusal = |code: &str| ErrorReply {
        code: code.to_owned(),
        text: String::new(),
    };
    for (name, value, write, expected, command) in [
        (
            "appendonly",
            "no",
            WriteOutcome::Fine,
            &["server-drift"][..],
            "reconcile r",
        ),
        (
            "hz",
            "10",
            WriteOutcome::Paused,
            &["writes-paused"],
            "redis unpause",
        ),
        (
            "min-replicas-to-write",
            "1",
            WriteOutcome::Refused(refusal("NOREPLICAS")),
            &["server-drift", "writes-rejected"],
            "CONFIG SET min-replicas-to-write 0",
        ),
        (
            "min-replicas-to-write",
            "900002",
            WriteOutcome::Refused(refusal("NOREPLICAS")),
            &["server-drift", "writes-rejected"],
            "CONFIG SET min-replicas-to-write 2",
        ),
    ] {
        let found = with_server(Ok(ServerInspection {
            information: InfoFields::of("role:master"),
            settings: [(name.to_owned(), value.to_owned())].into(),
            users: None,
            write,
        }));
        assert_eq!(ids(&found), expected);
        assert!(found.findings[0].command.contains(command), "{found:?}");
    }
    let busy = with_server(Err(CallError::Refused {
        address: String::new(),
        refusal: refusal("BUSY"),
    }));
    assert_eq!(ids(&busy), ["script-busy"]);
}

fn rabbitmq() -> ReleaseSnapshot {
    let mut values = json!(midships_model::rabbitmq::Values::default());
    values["replicas"] = json!(1);
    healthy("rabbitmq", values, &[("server", "server", 1)])
}

#[test]
fn a_rabbitmq_definition_is_compared_without_showing_its_uri() {
    use midships_client_rabbitmq::definitions::DefinitionId;
    let id = DefinitionId::Shovel("/".to_owned(), "courier".to_owned());
    let told = |live: Option<Value>| {
        let survey = rabbitmq_drift::DefinitionsSnapshot {
            declared: [(
                id.clone(),
                json!({"value": {"src-queue": "a"}, "matches_secret": true}),
            )]
            .into(),
            live: live.map(|live| (id.clone(), live)).into_iter().collect(),
            ..<_>::default()
        };
        let found = judged(|found| rabbitmq_drift::examine(&rabbitmq(), &survey, found));
        found
            .findings
            .iter()
            .flat_map(|it| it.evidence.clone())
            .collect::<String>()
    };
    let live =
        |queue| Some(json!({"value": {"src-queue": queue, "dest-uri": "amqp://u:s3cret@h"}}));
    assert_eq!(told(live("a")), "");
    assert!(told(None).ends_with("is missing"));
    assert!(told(live("b")).contains("src-queue") && !told(live("b")).contains("s3cret"));
}

#[test]
fn queues_are_judged_by_what_they_are_for() {
    let rates = |event: &str, rate| json!({format!("{event}_details"): {"rate": rate}});
    let limited = |overflow| json!({"x-max-length": 5, "x-overflow": overflow});
    let source = json!({"vhost": "/", "name": "jobs", "arguments": {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "failed"}});
    for (name, consumers, arguments, statistics, expected) in [
        (
            "orders",
            0,
            json!({}),
            json!({}),
            Some(("consumers-missing", Severity::Warning)),
        ),
        (
            "failed",
            0,
            json!({}),
            json!({}),
            Some(("dead-letters", Severity::Notice)),
        ),
        (
            "delay",
            0,
            json!({"x-message-ttl": 9, "x-dead-letter-exchange": ""}),
            json!({}),
            None,
        ),
        ("orders", 1, json!({}), rates("ack", 50), None),
        (
            "orders",
            1,
            json!({}),
            rates("redeliver", 50),
            Some(("redelivery-loop", Severity::Warning)),
        ),
        (
            "orders",
            1,
            limited("reject-publish"),
            json!({}),
            Some(("queue-full", Severity::Warning)),
        ),
        (
            "orders",
            1,
            limited("drop-head"),
            rates("publish", 1),
            Some(("queue-full", Severity::Warning)),
        ),
        (
            "orders",
            1,
            limited("drop-head"),
            json!({}),
            Some(("queue-full", Severity::Notice)),
        ),
    ] {
        let queue = json!({"vhost": "/", "name": name, "consumers": consumers, "messages_ready": 5, "arguments": arguments, "message_stats": statistics});
        let flow = rabbitmq_flow::MessageFlowStatistics {
            queues: vec![source.clone(), queue.clone()],
            ..<_>::default()
        };
        let found = judged(|found| rabbitmq_flow::examine(&rabbitmq(), &flow, found));
        let found: Vec<_> = found
            .findings
            .iter()
            .map(|it| (it.id, it.severity))
            .collect();
        assert_eq!(found, Vec::from_iter(expected), "{queue}");
    }
}

#[test]
fn only_the_default_delivery_limit_without_a_dead_letter_target_is_reported() {
    for (policy, is_reported) in [
        (json!({}), true),
        (json!({"delivery-limit": -1}), false),
        (json!({"dead-letter-exchange": "failed"}), false),
        (Value::Null, false),
    ] {
        let flow = rabbitmq_flow::MessageFlowStatistics {
            queues: vec![
                json!({"name": "jobs", "type": "quorum", "effective_policy_definition": policy}),
            ],
            ..<_>::default()
        };
        let found = judged(|found| rabbitmq_flow::examine(&rabbitmq(), &flow, found));
        let ids: Vec<_> = found.findings.iter().map(|it| it.id).collect();
        assert_eq!(
            ids,
            Vec::from_iter(is_reported.then_some("delivery-limit")),
            "{policy}"
        );
    }
}
