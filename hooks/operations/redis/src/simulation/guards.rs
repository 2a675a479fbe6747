//! Tests of safety checks that depend on details which the simulator does not model. Each test
//! edits the simulator's responses.

use midships_client_kubernetes::{self as kubernetes, DataVolume, Pod, StatefulSet};
use midships_client_redis::Request;
use midships_engine::simulation::{BEGINNING, Simulation};
use midships_engine::step::{Memory, Operation, PlanningOutcome, RequestFailure, Verdict};
use midships_model::fields::{AccessMode, Storage, StorageMode};

use super::platform::{SimulatedKubernetes, Topology, Values};
use crate::check_access::CHECK_ACCESS;
use crate::check_data::CHECK_DATA;
use crate::query::Observation;
use crate::steps::RedisStep;
use crate::steps::condition::StepBehavior;
use crate::steps::dead_pods::ReleasePods;
use crate::survey::OperationTrigger;
use crate::vocabulary::{Answer, Query};

type Response = Result<Answer, RequestFailure>;

fn observe(
    mut platform: SimulatedKubernetes,
    queries: impl Fn(&Observation) -> Vec<Query>,
    edit: impl Fn(&Query, &mut Response),
) -> Observation {
    platform.advance(BEGINNING + 10_000);
    let mut seen = Observation::new(BEGINNING, Memory::new());
    while let Some(query) = seen.unasked(queries(&seen)).pop() {
        let mut response = platform.ask(BEGINNING, &query);
        edit(&query, &mut response);
        seen.answers.insert(query, response);
    }
    seen
}

fn refused_field(
    mode: Topology,
    operation: &impl Operation<Step = RedisStep>,
    edit: impl Fn(&Query, &mut Response),
) -> Option<String> {
    let platform = SimulatedKubernetes::running(Values::of(mode));
    match operation.plan(&observe(platform, |seen| operation.observe(seen), edit)) {
        PlanningOutcome::Refused(problem) => Some(problem.object),
        _ => None,
    }
}

fn pods(response: &mut Response) -> &mut [Pod] {
    match response {
        Ok(Answer::Kubernetes(kubernetes::Answer::Pods(pods))) => pods,
        _ => &mut [],
    }
}

fn sets(response: &mut Response) -> &mut [StatefulSet] {
    match response {
        Ok(Answer::Kubernetes(kubernetes::Answer::StatefulSets(sets))) => sets,
        _ => &mut [],
    }
}

#[test]
fn a_new_master_name_is_refused() {
    let operation = CHECK_ACCESS.bind(
        Values::of(Topology::Sentinel).desired(),
        OperationTrigger::Before,
    );
    let field = refused_field(Topology::Sentinel, &operation, |_, response| {
        for pod in pods(response) {
            pod.environment
                .insert("MIDSHIPS_MASTER_NAME".to_owned(), "former".to_owned());
        }
    });
    assert_eq!(field.as_deref(), Some("masterName"));
}

#[test]
fn a_tls_change_that_cuts_off_the_running_servers_is_refused() {
    let operation = CHECK_ACCESS.bind(
        Values::of(Topology::Cluster).desired(),
        OperationTrigger::Before,
    );
    for (applied, expected) in [("certificates", Some("tls.secretName")), ("", None)] {
        let field = refused_field(
            Topology::Cluster,
            &operation,
            |query, response| match query {
                Query::Redis { address, .. } => {
                    *response = Err(RequestFailure {
                        object: address.clone(),
                        why: "connection refused".to_owned(),
                    });
                }
                _ => {
                    if let Ok(Answer::Kubernetes(kubernetes::Answer::ConfigMap(Some(map)))) =
                        response
                    {
                        let file = serde_json::json!({"values": {"tls": {"secretName": applied}}});
                        map.data.insert("desired.json".to_owned(), file.to_string());
                    }
                }
            },
        );
        assert_eq!(field.as_deref(), expected);
    }
}

#[test]
fn tls_that_is_not_enforced_is_not_turned_off_in_a_rolling_restart() {
    for (mode, setting, expected) in [
        (Topology::Cluster, "yes", Some("tls.secretName")),
        (Topology::Sentinel, "yes", Some("tls.secretName")),
        (Topology::Sentinel, "no", None),
        (Topology::Standalone, "yes", None),
    ] {
        let operation = CHECK_ACCESS.bind(Values::of(mode).desired(), OperationTrigger::Before);
        let field = refused_field(mode, &operation, |_, response| {
            if let Ok(Answer::Redis(midships_client_redis::Answer::Configuration(settings))) =
                response
            {
                settings.insert("tls-replication".to_owned(), setting.to_owned());
            }
        });
        assert_eq!(field.as_deref(), expected);
    }
}

#[test]
fn a_server_that_does_not_report_its_tls_setting_is_no_proof_of_plaintext() {
    let operation = CHECK_ACCESS.bind(
        Values::of(Topology::Cluster).desired(),
        OperationTrigger::Before,
    );
    for (silent, applied, expected) in [
        ("-0.", "", Some("tls.secretName")),
        ("", "certificates", Some("tls.secretName")),
        ("", "", None),
    ] {
        let field = refused_field(Topology::Cluster, &operation, |query, response| {
            match (query, &mut *response) {
                (
                    Query::Redis { address, .. },
                    Ok(Answer::Redis(midships_client_redis::Answer::Configuration(settings))),
                ) => {
                    settings.insert("tls-replication".to_owned(), "yes".to_owned());
                    if address.contains(silent) {
                        *response = Err(RequestFailure {
                            object: address.clone(),
                            why: "timed out".to_owned(),
                        });
                    }
                }
                (_, Ok(Answer::Kubernetes(kubernetes::Answer::ConfigMap(Some(map))))) => {
                    let file = serde_json::json!({"values": {"tls": {"secretName": applied}}});
                    map.data.insert("desired.json".to_owned(), file.to_string());
                }
                _ => {}
            }
        });
        assert_eq!(field.as_deref(), expected, "{silent:?} {applied:?}");
    }
}

#[test]
fn the_only_copy_keeps_its_host_path() {
    for (path, expected) in [("/new", Some("persistence.storage")), ("/old", None)] {
        let mut desired = Values::of(Topology::Standalone).desired();
        let storage = desired.requirements.storage.as_mut().unwrap();
        (storage.mode, storage.host_path) = (StorageMode::HostPath, path.to_owned());
        let operation = CHECK_DATA.bind(desired, OperationTrigger::Before);
        let field = refused_field(Topology::Standalone, &operation, |_, response| {
            for set in sets(response) {
                set.data = DataVolume::HostPath {
                    path: "/old".to_owned(),
                };
            }
        });
        assert_eq!(field.as_deref(), expected);
    }
}

#[test]
fn a_change_of_a_pvc_template_is_refused_before_the_apply() {
    type Change = fn(&mut Storage);
    let changes: [(Option<&str>, Change); 3] = [
        (Some("accessMode"), |storage| {
            storage.access_mode = AccessMode::ReadWriteOncePod;
        }),
        (Some("mode"), |storage| storage.mode = StorageMode::EmptyDir),
        (None, |storage| {
            (storage.access_mode, storage.class_name) =
                (AccessMode::ReadWriteOncePod, "fast".to_owned());
        }),
    ];
    for (mode, section) in [
        (Topology::Standalone, "persistence"),
        (Topology::Cluster, "persistence"),
        (Topology::Sentinel, "persistence"),
        (Topology::Sentinel, "sentinels"),
    ] {
        for ((field, change), ready) in changes.into_iter().flat_map(|it| [(it, 0), (it, 1)]) {
            let mut desired = Values::of(mode).desired();
            desired.requirements.sentinel_storage = desired.requirements.storage.clone();
            let storage = match section {
                "sentinels" => &mut desired.requirements.sentinel_storage,
                _ => &mut desired.requirements.storage,
            };
            let storage = storage.as_mut().unwrap();
            let data = DataVolume::Claim {
                size: storage.size.0.clone(),
                class: None,
                access_modes: vec!["ReadWriteOnce".to_owned()],
            };
            change(storage);
            let operation = CHECK_DATA.bind(desired, OperationTrigger::Before);
            let refused = refused_field(mode, &operation, |_, response| {
                for set in sets(response) {
                    (set.ready_replicas, set.data) = (ready, data.clone());
                }
            });
            let expected = field
                .filter(|_| ready > 0)
                .map(|it| format!("{section}.storage.{it}"));
            assert_eq!(refused, expected);
        }
    }
}

#[test]
fn a_server_that_loads_from_an_empty_dir_is_not_evicted() {
    let values = Values::of(Topology::Cluster);
    let fleet = ReleasePods::of(&values.desired(), false);
    for is_empty_dir in [false, true] {
        let edit = |query: &Query, response: &mut Response| {
            for pod in pods(response) {
                (pod.ready, pod.has_run, pod.restarts) = (false, true, 1);
            }
            for set in sets(response) {
                set.revision = Some("newer".to_owned());
                if is_empty_dir {
                    set.data = DataVolume::EmptyDir;
                }
            }
            if let Query::Redis {
                request: Request::Information(_),
                ..
            } = query
            {
                let loading = midships_client_redis::InfoFields::of("loading:1");
                *response = Ok(Answer::Redis(midships_client_redis::Answer::Information(
                    loading,
                )));
            }
        };
        let seen = observe(
            SimulatedKubernetes::running(values),
            |seen| fleet.queries(seen),
            edit,
        );
        let verdict = fleet.assess(&seen).unwrap();
        assert_eq!(
            matches!(verdict, Verdict::Act { .. }),
            !is_empty_dir,
            "{verdict:?}"
        );
    }
}
