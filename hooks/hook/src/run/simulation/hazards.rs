//! Shows that every stage of every trigger is needed.
//!
//! A hazard is a test situation that one stage must handle, such as an unusable password. Each
//! hazard is tested with all its triggers, so removing a stage from a list fails a test. Another
//! test omits each stage in turn and expects some hazard to go unhandled, so a new stage needs a
//! new hazard.

use std::rc::Rc;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use midships_client_kubernetes::degradation::RECONCILED;
use midships_client_kubernetes::growth::REPLACE_ANNOTATION;
use midships_client_kubernetes::objects::RESTART_ANNOTATION;
use midships_engine::journal::hash;
use midships_engine::step::Moment;
use midships_operations_members::{Command, ServerInstruction};
use midships_questions_releases::long_stop::{LAST_STOP, LOST_IN_STOP, STOPPED_AT};
use serde_json::json;

use self::ExpectedResult::{Failure, Holds, Refusal, Trace};
#[allow(clippy::enum_glob_use, reason = "the table names nothing else")]
use self::JobScenario::*;
use super::cases::TestCaseRunner;
use super::objects::{CLASS, HelmRevision, parse};
use super::release::{FAMILIES, InitialState, JobOutcome, JobRequest, SimulatedRelease};
use super::servers::PodState;
use crate::engine::succession::{JobTrigger, REPLACED_VALUES};
use crate::input::arguments::{Action, Phase};
use crate::output::log::format_problem;
use crate::run::triggers::{self, Stage, StageSelector};
use crate::run::{consent, settled};

/// The scenarios in which a test starts a Job. There is one for each list of stages.
#[derive(Clone, Copy, Debug, PartialEq)]
enum JobScenario {
    Install,
    PreUpgrade,
    WithoutSecret,
    PostUpgrade,
    Restart,
    Reconcile,
    PreStop,
    WhileStopped,
    PostStop,
    ActionWhileStopped,
    Schedule,
    Switchover,
    Rebalance,
    Rebuild,
    RecoverControllers,
    Transfer,
}

const STARTS: [JobScenario; 16] = [
    Install,
    PreUpgrade,
    WithoutSecret,
    PostUpgrade,
    Restart,
    Reconcile,
    PreStop,
    WhileStopped,
    PostStop,
    ActionWhileStopped,
    Schedule,
    Switchover,
    Rebalance,
    Rebuild,
    RecoverControllers,
    Transfer,
];

enum ExpectedResult {
    /// The Job fails with this text, before the family's operations.
    Refusal(&'static str),
    /// The Job fails with an error that contains this text.
    Failure(&'static str),
    /// The recorded trace of the Job's logs and calls contains this text.
    Trace(&'static str),
    /// The Job succeeds, and this predicate is then true for the release.
    Holds(fn(&SimulatedRelease) -> bool),
}

/// A situation that a stage must handle: the kinds of Job that encounter it, a function that sets
/// it up, and the expected result. The function gets the release and the Job's Helm revision.
type Hazard = (
    &'static [JobScenario],
    fn(&Rc<SimulatedRelease>, &mut HelmRevision),
    ExpectedResult,
);

#[rustfmt::skip]
const HAZARDS: &[Hazard] = &[
    // Values that cannot work.
    (&[PreUpgrade, WithoutSecret, PreStop, WhileStopped], another_chart, Refusal("would start empty")),
    (&[Install, PostUpgrade], foreign_service, Refusal("belongs to another system")),
    (&[Install, PreUpgrade, PostUpgrade, PreStop, Schedule], unusable_password, Refusal("more than one line")),
    (&[Switchover, Rebalance, Rebuild, RecoverControllers], unusable_password, Refusal("more than one line")),
    (&[PreUpgrade], |it, new| { unusable_password(it, new); new.rendering["createsSecrets"] = json!(true); }, Trace("as they are applied")),
    (&[PreUpgrade], replaced_password, Trace("as they are applied")),
    (&[PreUpgrade], |it, new| { replaced_password(it, new); scale(it, new); }, Refusal("servers reject it")),
    (&[PreUpgrade], |it, new| { replaced_password(it, new); new.values["accessControl"] = json!({"secretName": "other"}); }, Trace("operate")),
    (&[PreUpgrade], |it, new| { replaced_password(it, new); new.values["tls"] = json!({"secretName": "other"}); }, Trace("operate")),
    (&[Install, PreUpgrade], missing_user, Refusal("application's user")),
    (&[Install, PreUpgrade, PostUpgrade], |it, _| it.object_to("preflight"), Refusal("preflight")),
    (&[Install], |it, _| it.object_to("check_new"), Refusal("check_new")),
    (&[PreUpgrade], |it, _| it.object_to("check_scale_in"), Refusal("check_scale_in")),
    (&[PreUpgrade], |_, new| new.values["zones"] = json!({"enabled": true}), Refusal("every copy")),
    (&[PostUpgrade], |_, new| new.values["zones"] = json!({"enabled": true}), Failure("every copy")),
    (&[WithoutSecret], scale, Refusal("does not exist yet")),
    (&[PreStop, WhileStopped], scale, Refusal("needs running servers")),
    (&[ActionWhileStopped], nothing, Refusal("the release is stopped")),
    // Servers that would not return, or would return without their data.
    (&[Install, PreUpgrade, PostUpgrade, Restart], denied_pods, Refusal("cannot be admitted")),
    (&[PreUpgrade], denied_claims, Refusal("a PVC of it was denied")),
    (&[PreUpgrade, PreStop], deleted_claim, Refusal("its PVC is being deleted")),
    (&[PostUpgrade], deleted_claim, Failure("its PVC is being deleted")),
    (&[PreStop, Switchover, Rebalance, Restart], |it, _| it.leave_plan_open(), Refusal("it is unfinished")),
    (&[PostUpgrade], unscheduled_server, Trace("need not wait for the new volumes of late-0")),
    (&[PreStop], nothing, Holds(SimulatedRelease::is_fenced)),
    (&[PreStop], |it, _| it.object_to("stop_risk"), Refusal("a stop would lose data")),
    (&[PreStop], |it, new| { it.object_to("stop_risk"); consent_to_stop(it, new); }, Holds(|it| it.has_recorded("loses data in this stop"))),
    (&[PreStop], |it, new| { it.object_to("stop_risk"); consent_to_stop(it, new); it.apply(new); }, Refusal("to false first")),
    (&[PreUpgrade, WithoutSecret], |it, new| { it.object_to("stop_risk"); new.values["tls"] = json!({"secretName": "other"}); }, Refusal("a stop would lose data")),
    (&[PreUpgrade], |it, _| it.object_to("stop_risk"), Trace("operate")),
    (&[PreStop], stale_consent_to_stop, Refusal("only in the upgrade that turns it on")),
    (&[PostUpgrade], |it, _| outdate(it), Trace("save")),
    (&[Schedule], |it, new| { outdate(it); healing_restarts(it, new); }, Trace("save")),
    (&[PreStop], |it, _| it.object_to("save"), Refusal("has not saved a snapshot")),
    (&[PreStop], |it, new| { it.object_to("save"); consent_to_stop(it, new); }, Holds(|it| it.has_recorded("loses data in this stop"))),
    (&[PostUpgrade], |it, _| { it.object_to("save"); outdate(it); }, Refusal("has not saved a snapshot")),
    (&[PreUpgrade, WithoutSecret, PostUpgrade, Restart, Reconcile], |it, new| { changed_by_hand(it, new); outdate(it); }, Refusal("would undo that")),
    (&[PreUpgrade], |it, new| { silent_about_settings(it, new); outdate(it); }, Refusal("did not report its settings")),
    (&[Restart, Reconcile], |it, new| { silent_about_settings(it, new); request_restart(it); }, Refusal("did not report its settings")),
    (&[WithoutSecret], |it, new| { silent_about_settings(it, new); outdate(it); }, Holds(|it| it.has_recorded("did not report its settings"))),
    (&[Reconcile], |it, new| { silent_about_settings(it, new); outdate(it); }, Trace("operate")),
    (&[PostUpgrade], |it, new| { silent_about_settings(it, new); outdate(it); }, Trace("operate")),
    (&[PreUpgrade, Reconcile], silent_about_settings, Trace("operate")),
    (&[Schedule], |it, new| { silent_about_settings(it, new); outdate(it); healing_restarts(it, new); }, Holds(|it| !it.has_recorded("load_certificate"))),
    (&[PreStop], changed_by_hand, Refusal("would undo that")),
    (&[PreUpgrade, Reconcile], changed_by_hand, Trace("operate")),
    (&[PostUpgrade], changed_by_hand, Trace("is left as it is")),
    (&[Schedule], |it, new| { changed_by_hand(it, new); outdate(it); healing_restarts(it, new); }, Holds(|it| !it.has_recorded("load_certificate"))),
    (&[PostUpgrade], |it, new| { changed_by_hand(it, new); it.set_mark(settled::MARK, "[]"); }, Holds(|it| !it.has_recorded("is left") && it.mark(settled::MARK).unwrap() != "[]")),
    (&[PreStop], denied_change, Refusal("cannot be admitted")),
    (&[PreStop], denied_pods, Holds(|it| it.has_recorded("cannot start again yet"))),
    (&[WhileStopped], less_memory, Refusal("needs running servers")),
    (&[WhileStopped], |it, new| { less_memory(it, new); it.set_mark("startObstacle", "true"); }, Holds(|_| true)),
    (&[PreStop], nothing, Holds(|it| it.mark("countsAtStop").is_some_and(|mark| mark.contains(r#""keys":9"#)))),
    (&[PostUpgrade], loss_in_stop, Failure("8 keys, but at least 9")),
    (&[PostUpgrade], |it, new| { loss_in_stop(it, new); it.object_to(""); }, Holds(|it| it.mark(LOST_IN_STOP).is_none())),
    (&[PostUpgrade], |it, new| { loss_in_stop(it, new); it.set_mark(LAST_STOP, ""); }, Holds(|it| it.mark(LOST_IN_STOP).is_none())),
    (&[PostUpgrade], |it, _| it.set_mark(LOST_IN_STOP, "1 key"), Holds(|it| it.has_recorded("1 key") && it.mark(LOST_IN_STOP).is_some())),
    (&[PreUpgrade, PostUpgrade, Schedule], abandoned_fence, Holds(|it| !it.is_fenced())),
    (&[PostUpgrade, PostStop], given_consent, Holds(|it| it.mark(consent::MARK).is_some_and(|mark| mark == "used"))),
    // The guards, which are the operations that protect the release's Kubernetes objects.
    (&[PreUpgrade, WithoutSecret, PostUpgrade, PreStop, WhileStopped, Schedule], shards, Trace("ran protect_members")),
    (&[Install], blank_claim, Holds(|it| it.objects().live.claims.is_empty())),
    (&[PostUpgrade], more_memory, Trace("ran resize_pods")),
    (&[PreUpgrade, WithoutSecret], abandoned_move, Trace("ran keep_pods")),
    (&[PostUpgrade, Schedule], skipped_restart, Trace("ran keep_pods")),
    (&[PreUpgrade, PostUpgrade, Schedule, Rebuild], claim_labels, Trace("ran label_claims")),
    (&[PreUpgrade, PostUpgrade], unfinished_restore, Holds(|it| it.objects().live.jobs.is_empty())),
    // The main work of each kind of Job, such as reconciling, a switchover or a rebuild.
    (&[PreUpgrade, PostUpgrade, Schedule, Rebalance, Transfer], nothing, Trace("operate")),
    (&[PostUpgrade, Transfer], late_secret, Trace("operate")),
    (&[PreUpgrade, PostUpgrade], nothing, Trace("clean_up")),
    (&[PostUpgrade], applied_move, Holds(|it| it.servers().all.iter().all(|server| server.volumes > 0))),
    (&[Switchover], nothing, Holds(|it| !it.servers().get("g0-0").is_master)),
    (&[Rebuild], nothing, Holds(is_rebuilt)),
    (&[Schedule], |it, _| it.servers().get("g0-1").pod = PodState::Stranded, Holds(is_rebuilt)),
    (&[Schedule], healing_restarts, Trace("load_certificate")),
    (&[RecoverControllers], lost_controllers, Holds(|it| it.servers().get("g0-0").is_registered)),
    (&[PostUpgrade], unready_deployment, Failure("Deployment r-proxy")),
    (&[PostStop], |it, _| it.objects().runs_servers = true, Failure("it has not stopped")),
    // Client access. Jobs keep the connection Secret up to date. An upgrade must not lock clients
    // out when it turns on `restore`, and must let them in when it turns off an unfinished restore.
    (&[Install, PreUpgrade, Schedule], connection, Trace("apply Secret r-connection")),
    (&[PostUpgrade], |it, new| { connection(it, new); it.object_to("operate"); }, Trace("apply Secret r-connection")),
    (&[PostUpgrade], stale_connection, Holds(|it| it.objects().find("Secret", "r-connection").unwrap()["data"]["uri"].is_string())),
    (&[PreUpgrade], nothing, Trace("keep_open")),
    (&[PostUpgrade], unfinished_restore, Trace("abandon_restore")),
    // Hook objects that Helm would not delete.
    (&[Install, PreUpgrade, WithoutSecret, PreStop, WhileStopped], hook_objects, Trace("patch RoleBinding r-before")),
    (&[PostUpgrade, PostStop], hook_objects, Trace("patch Job r-after")),
    (&[PreUpgrade, PostUpgrade], |_, new| new.rendering["disabledJobs"] = json!(["r-init-password"]), Trace("delete RoleBinding")),
    // Records and warnings.
    (&[PostUpgrade, Schedule, Rebuild], nothing, Holds(|it| it.mark("inSync").is_some())),
    (&[PostUpgrade, PostStop], |_, new| new.rendering["recordsSuccess"] = json!(true), Trace("patch ConfigMap r-synced")),
    (&[PostUpgrade, PostStop], nothing, Holds(|it| it.mark(RECONCILED).is_some())),
    (&[PostUpgrade], nothing, Trace("WARNING: the family has a warning")),
    (&[PreUpgrade], undone_change, Trace("returns to the values")),
    (&[PreUpgrade, WithoutSecret, WhileStopped], undone_change, Trace("stay on the servers")),
    (&[PreUpgrade], rollback, Holds(|it| it.has_recorded("stay on the servers"))),
    (&[PreUpgrade], |it, new| { rollback(it, new); it.set_mark(RECONCILED, &new.file().digest); }, Refusal("leftovers")),
    (&[WhileStopped], |it, _| it.set_mark(STOPPED_AT, "2020-01-01T00:00:00Z"), Trace("has been stopped for")),
];

fn nothing(_: &Rc<SimulatedRelease>, _: &mut HelmRevision) {}

fn another_chart(it: &Rc<SimulatedRelease>, new: &mut HelmRevision) {
    it.is_offline.set(true);
    new.chart = "redis";
}

fn foreign_service(it: &Rc<SimulatedRelease>, new: &mut HelmRevision) {
    let (labels, mut objects) = (json!({"app.kubernetes.io/name": "redis"}), it.objects());
    objects.remove_servers();
    objects.store("Service", "other", json!({"spec": {"selector": labels}}));
    new.rendering["podLabels"] = json!([labels]);
}

fn unusable_password(it: &Rc<SimulatedRelease>, new: &mut HelmRevision) {
    let mount = it.credentials.get_or_init(|| tempfile::tempdir().unwrap());
    for key in ["password", "accessKey"] {
        std::fs::write(mount.path().join(key), "a\nb").unwrap();
    }
    new.values["authentication"] =
        json!({"source": "Secret", "secretName": "own", "secretKey": "password"});
    new.values["accessControl"] = json!({"secretName": "own"});
    it.objects().store_input(new);
}

fn replaced_password(it: &Rc<SimulatedRelease>, new: &mut HelmRevision) {
    it.object_to("login");
    new.rendering["createsSecrets"] = json!(true);
}

/// Sets up a rollback that would leave settings of the newer revision in effect on the servers.
fn rollback(it: &Rc<SimulatedRelease>, _: &mut HelmRevision) {
    it.object_to("leftovers");
    let key = ("ConfigMap".to_owned(), "r-after".to_owned());
    it.objects().stored.get_mut(&key).unwrap()["data"]["revision"] = json!("2");
}

fn connection(_: &Rc<SimulatedRelease>, new: &mut HelmRevision) {
    new.rendering["connection"] = json!({"secret": "r-connection"});
}

fn stale_connection(it: &Rc<SimulatedRelease>, new: &mut HelmRevision) {
    connection(it, new);
    let secret = json!({"metadata": {"labels": {"midships/cluster": "r"}}});
    it.objects().store("Secret", "r-connection", secret);
}

fn missing_user(it: &Rc<SimulatedRelease>, new: &mut HelmRevision) {
    connection(it, new);
    new.rendering["connection"]["files"] = json!({"password": "/nonexistent/password"});
}

fn scale(_: &Rc<SimulatedRelease>, new: &mut HelmRevision) {
    (
        new.values["servers"]["replicas"],
        new.values["brokers"]["groups"],
    ) = (json!(7), json!(7));
}

/// Edits the metadata of the StatefulSets.
fn edit_sets(it: &SimulatedRelease, edit: impl Fn(&mut ObjectMeta)) {
    it.objects()
        .live
        .sets
        .iter_mut()
        .for_each(|set| edit(&mut set.metadata));
}

fn outdate(it: &SimulatedRelease) {
    for set in &mut it.objects().live.sets {
        set.status = parse(json!({"updateRevision": "two"}));
    }
}

fn request_restart(it: &SimulatedRelease) {
    for pod in &mut it.objects().live.pods {
        let annotations = pod.metadata.annotations.get_or_insert_default();
        annotations.insert(RESTART_ANNOTATION.to_owned(), "now".to_owned());
    }
}

fn denied_pods(it: &Rc<SimulatedRelease>, new: &mut HelmRevision) {
    outdate(it);
    it.is_offline.set(true);
    let message = "maximum memory usage per Container is 200Mi, but limit is 256Mi";
    it.objects().denied.insert("Pod", message);
    new.rendering["pods"] = json!({"server": {}});
}

/// Sets up an admission policy that denies the new revision's pods, but admits the current ones.
fn denied_change(it: &Rc<SimulatedRelease>, new: &mut HelmRevision) {
    denied_pods(it, new);
    it.objects().denied_text = "too-large";
    let pod = json!({"metadata": {"labels": {"size": "too-large"}}});
    new.rendering["pods"] = json!({"server": pod});
}

/// Gives the family a guarded setting, which every server has with another value.
fn changed_by_hand(it: &Rc<SimulatedRelease>, _: &mut HelmRevision) {
    it.set_mark("guardedValue", "1");
}

fn silent_about_settings(it: &Rc<SimulatedRelease>, new: &mut HelmRevision) {
    changed_by_hand(it, new);
    it.set_mark("silent", "true");
}

fn consent_to_stop(_: &Rc<SimulatedRelease>, new: &mut HelmRevision) {
    new.values["allowDataLossOnStop"] = json!(true);
}

fn stale_consent_to_stop(it: &Rc<SimulatedRelease>, new: &mut HelmRevision) {
    consent_to_stop(it, new);
    new.values["brokers"]["storage"] = json!({"mode": "EmptyDir"});
    it.objects().store_input(new);
}

fn less_memory(_: &Rc<SimulatedRelease>, new: &mut HelmRevision) {
    new.values["brokers"]["resources"] = json!({"limits": {"memory": "1000Mi"}});
}

fn loss_in_stop(it: &Rc<SimulatedRelease>, _: &mut HelmRevision) {
    it.set_mark("countsAtStop", r#"{"seconds": 1, "floors": {"keys": 9}}"#);
    it.set_mark(LAST_STOP, "2020-01-01T00:00:00Z");
    it.object_to("counts");
}

fn denied_claims(it: &Rc<SimulatedRelease>, new: &mut HelmRevision) {
    it.objects()
        .denied
        .insert("PersistentVolumeClaim", "exceeded quota");
    *new.values.pointer_mut(CLASS).unwrap() = json!("new");
    new.rendering["pods"] = json!({});
}

fn deleted_claim(it: &Rc<SimulatedRelease>, _: &mut HelmRevision) {
    outdate(it);
    it.servers().get("g0-1").is_claim_deleted = true;
}

fn abandoned_fence(it: &Rc<SimulatedRelease>, _: &mut HelmRevision) {
    it.run(&JobRequest::Action(Action::Switchover));
    let master = it.servers().master(0).unwrap().name.clone();
    let fence = Command::Server(master, ServerInstruction::Fence(Moment::MAX));
    it.servers().perform(&fence).unwrap();
}

fn pre_upgrade(it: &Rc<SimulatedRelease>, new: &HelmRevision) {
    let ending = it.job(
        &JobRequest::Upgrade(None),
        JobTrigger::PreUpgrade,
        new,
        false,
    );
    assert!(matches!(ending, JobOutcome::Done), "{ending:?}");
    it.apply(new);
    it.is_upgrading.set(false);
}

fn given_consent(it: &Rc<SimulatedRelease>, new: &mut HelmRevision) {
    new.values["brokers"]["discardUnreadMessages"] = json!(true);
    pre_upgrade(it, new);
}

fn applied_move(it: &Rc<SimulatedRelease>, new: &mut HelmRevision) {
    *new.values.pointer_mut(CLASS).unwrap() = json!("new");
    pre_upgrade(it, new);
}

fn shards(it: &Rc<SimulatedRelease>, _: &mut HelmRevision) {
    edit_sets(it, |set| set.labels = parse(json!({"midships/shard": "0"})));
}

fn blank_claim(it: &Rc<SimulatedRelease>, new: &mut HelmRevision) {
    let claim = json!({"metadata": {"name": "data-g0-0", "uid": "blank"}, "spec": {}});
    it.objects().live.claims = vec![parse(claim)];
    new.rendering["hasInstallStore"] = json!(true);
}

fn unscheduled_server(it: &Rc<SimulatedRelease>, _: &mut HelmRevision) {
    let mut labels = it.objects().live.pods[0].metadata.labels.clone().unwrap();
    labels.insert("midships/component".to_owned(), "server".to_owned());
    let pod = json!({
        "metadata": {"name": "late-0", "labels": labels},
        "spec": {"containers": [], "volumes": [{"name": "data", "emptyDir": {}}]},
        "status": {"phase": "Pending"},
    });
    it.objects().live.pods.push(parse(pod));
}

fn more_memory(it: &Rc<SimulatedRelease>, new: &mut HelmRevision) {
    outdate(it);
    let pod = |memory| json!({"spec": {"containers": [{"name": "server", "resources": {"limits": {"memory": memory}}}]}});
    it.objects().live.templates = parse(json!({"one": pod("1Gi"), "two": pod("2Gi")}));
    new.rendering["resizesPods"] = json!(true);
}

fn abandoned_move(it: &Rc<SimulatedRelease>, _: &mut HelmRevision) {
    it.objects().live.claims[0].metadata.annotations =
        parse(json!({REPLACE_ANNOTATION: "new/1024Mi"}));
}

fn skipped_restart(it: &Rc<SimulatedRelease>, new: &mut HelmRevision) {
    outdate(it);
    it.objects().live.pods[0].metadata.annotations =
        parse(json!({"midships/skipped-template": "one"}));
    new.rendering["keepsPods"] = json!(true);
}

fn claim_labels(_: &Rc<SimulatedRelease>, new: &mut HelmRevision) {
    new.values["persistence"]["storage"]["labels"] = json!({"backup": "daily"});
}

fn unfinished_restore(it: &Rc<SimulatedRelease>, _: &mut HelmRevision) {
    let job = json!({"metadata": {"name": "r-restore", "uid": "restore"}});
    it.objects().live.jobs = vec![parse(job)];
}

fn late_secret(it: &Rc<SimulatedRelease>, new: &mut HelmRevision) {
    it.secret_created.set(it.clock.get() + 60_000);
    new.rendering["createsSecrets"] = json!(true);
}

fn is_rebuilt(it: &SimulatedRelease) -> bool {
    it.servers().get("g0-1").volumes > 0
        && (it.has_recorded("ran refill_member") || it.has_recorded("has its data again"))
}

fn healing_restarts(it: &Rc<SimulatedRelease>, new: &mut HelmRevision) {
    new.values["selfHealing"]["restarts"] = json!(true);
    it.set_mark(RECONCILED, &new.file().digest);
}

fn lost_controllers(it: &Rc<SimulatedRelease>, _: &mut HelmRevision) {
    it.enter(InitialState::ControllersLost).unwrap();
}

fn unready_deployment(it: &Rc<SimulatedRelease>, new: &mut HelmRevision) {
    let deployment = json!({"metadata": {"labels": {"midships/cluster": "r"}}});
    it.objects().store("Deployment", "r-proxy", deployment);
    new.rendering["hasDeployments"] = json!(true);
}

fn hook_objects(it: &Rc<SimulatedRelease>, new: &mut HelmRevision) {
    it.objects().store("Job", "r-before", json!({}));
    new.rendering["ownsHookObjects"] = json!(true);
}

fn undone_change(it: &Rc<SimulatedRelease>, new: &mut HelmRevision) {
    new.values["label"] = json!("earlier");
    it.set_mark(REPLACED_VALUES, &hash(&new.values.to_string()));
}

/// Returns a healthy release in which a Job runs the stages of the scenario `start`, and the Helm
/// revision of that Job.
fn prepare(start: JobScenario) -> (Rc<SimulatedRelease>, HelmRevision) {
    let name = match start {
        Switchover | Schedule | Rebuild => "Sentinel",
        _ => "RocketMQ with controllers",
    };
    let family = FAMILIES.iter().find(|it| it.name == name).unwrap();
    let release = SimulatedRelease::new(family, InitialState::Healthy, None, false).unwrap();
    let mut new = release.applied.borrow().clone();
    match start {
        Install => {
            release.objects().remove_servers();
            release.objects().stored.clear();
        }
        WithoutSecret => {
            release.secret_created.set(Moment::MAX);
            new.rendering["createsSecrets"] = json!(true);
        }
        WhileStopped | ActionWhileStopped => {
            new.values["stopped"] = json!(true);
            release.apply(&new);
        }
        PostStop => release.objects().remove_servers(),
        Transfer => new.chart = "rocketmq-topic-transfer",
        _ => {}
    }
    (release, new)
}

/// Sets up a hazard, and runs the Job without the stage `omitted`. Returns whether the Job had the
/// expected result, and its list of stages.
fn meet(
    start: JobScenario,
    (_, arrange, expected): &Hazard,
    omitted: Option<Stage>,
) -> (Result<(), String>, Vec<Stage>) {
    let (release, mut new) = prepare(start);
    arrange(&release, &mut new);
    if matches!(start, PreStop | PostStop) {
        new.values["stopped"] = json!(true);
    }
    let (ask, trigger) = match start {
        Install | PreUpgrade | WithoutSecret | PreStop | WhileStopped => {
            (JobRequest::Upgrade(None), JobTrigger::PreUpgrade)
        }
        PostUpgrade | PostStop | Transfer => (JobRequest::Upgrade(None), JobTrigger::PostUpgrade),
        Schedule => (JobRequest::Heal, JobTrigger::Schedule),
        Rebuild => (
            JobRequest::Rebuild("g0-1".to_owned(), false),
            JobTrigger::Manual,
        ),
        Restart => (JobRequest::Action(Action::Restart), JobTrigger::Manual),
        Reconcile => (JobRequest::Action(Action::Reconcile), JobTrigger::Manual),
        Switchover | ActionWhileStopped => {
            (JobRequest::Action(Action::Switchover), JobTrigger::Manual)
        }
        Rebalance => (JobRequest::Action(Action::Rebalance), JobTrigger::Manual),
        RecoverControllers => (
            JobRequest::Action(Action::RecoverControllers),
            JobTrigger::Manual,
        ),
    };
    if trigger != JobTrigger::PreUpgrade {
        release.objects().store_input(&new);
        release.applied.replace(new.clone());
    }
    release.trace.take();
    release.omitted.set(omitted);
    let ending = release.job(&ask, trigger, &new, false);
    let fails_with = |text| matches!(&ending, JobOutcome::Failed(problem) if format_problem(problem).contains(text));
    let is_handled = match *expected {
        Refusal(text) => fails_with(text) && !release.has_recorded("operate"),
        Failure(text) => fails_with(text),
        Trace(text) => release.has_recorded(text),
        Holds(holds) => matches!(ending, JobOutcome::Done) && holds(&release),
    };
    let describe = || format!("{ending:?} after {:?}", release.trace.borrow());
    (
        is_handled.then_some(()).ok_or_else(describe),
        release.stages.take(),
    )
}

fn hazards(start: JobScenario) -> impl Iterator<Item = &'static Hazard> {
    HAZARDS.iter().filter(move |it| it.0.contains(&start))
}

fn stages(start: JobScenario) -> Vec<Stage> {
    meet(start, &(&[], nothing, Trace("")), None).1
}

#[test]
fn every_trigger_handles_its_hazards() {
    let mut cases = TestCaseRunner::default();
    for (index, hazard) in HAZARDS.iter().enumerate() {
        for &start in hazard.0 {
            cases.run(&format!("hazard {index} in {start:?}"), || {
                meet(start, hazard, None).0.unwrap();
            });
        }
    }
    cases.finish(100);
}

#[test]
fn refused_pods_do_not_count_as_reconciled() {
    let (release, mut new) = prepare(PostUpgrade);
    denied_pods(&release, &mut new);
    release.set_mark(RECONCILED, &new.file().digest);
    release.job(
        &JobRequest::Upgrade(None),
        JobTrigger::PostUpgrade,
        &new,
        false,
    );
    assert_ne!(release.mark(RECONCILED), Some(new.file().digest));
}

#[test]
fn only_an_upgrade_that_repeats_reconciled_values_on_ready_pods_has_short_pauses() {
    type Change = fn(&Rc<SimulatedRelease>, &mut HelmRevision);
    let is_short = |trigger, change: Change| {
        let release = SimulatedRelease::new(&FAMILIES[1], InitialState::Healthy, None, false);
        let release = release.unwrap();
        let mut new = release.applied.borrow().clone();
        release.set_mark(RECONCILED, &new.file().digest);
        change(&release, &mut new);
        if trigger != JobTrigger::PreUpgrade {
            release.apply(&new);
        }
        release.job(&JobRequest::Action(Action::Reconcile), trigger, &new, false);
        assert!(release.has_recorded("operate"));
        release.has_recorded("short pauses")
    };
    let changes: [Change; 4] = [
        |_, new| new.values["label"] = json!("new"),
        |it, _| it.set_mark(RECONCILED, ""),
        |it, _| it.enter(InitialState::ReplicaDown).unwrap(),
        |it, _| outdate(it),
    ];
    for trigger in [JobTrigger::PreUpgrade, JobTrigger::PostUpgrade] {
        assert!(is_short(trigger, nothing), "{trigger:?}");
        for (index, change) in changes.into_iter().enumerate() {
            assert!(!is_short(trigger, change), "{trigger:?}, change {index}");
        }
    }
    assert!(!is_short(JobTrigger::Manual, nothing));
    // The upgrade returns to the reconciled values from others, whose post-upgrade Job has failed.
    assert!(!is_short(JobTrigger::PreUpgrade, |it, new| {
        let mut failed = new.clone();
        failed.values["label"] = json!("failed");
        it.apply(&failed);
    }));
}

#[test]
fn no_stage_can_be_left_out_of_any_trigger() {
    // `restart` and `reconcile` have the stages of an upgrade, after their own.
    let shared = stages(PostUpgrade);
    assert!(stages(Restart).ends_with(&shared) && stages(Reconcile).ends_with(&shared));
    let mut cases = TestCaseRunner::default();
    for start in STARTS {
        // `Done` needs no hazard because it only logs, and `AwaitNewPods` because it only saves
        // time.
        let is_exempt = |stage: &Stage| {
            matches!(stage, Stage::Done(_) | Stage::AwaitNewPods)
                || (matches!(start, Restart | Reconcile) && shared.contains(stage))
        };
        for stage in stages(start).into_iter().filter(|it| !is_exempt(it)) {
            cases.run(&format!("{start:?} without {stage:?}"), || {
                assert!(hazards(start).any(|hazard| meet(start, hazard, Some(stage)).0.is_err()));
            });
        }
    }
    cases.finish(90);
}

#[test]
fn every_list_of_stages_has_a_start() {
    use clap::ValueEnum;
    use triggers::ReleaseState::{New, Running, Stopped, WithoutSecret, WithoutServers};

    let known = STARTS.map(stages);
    let actions = Action::value_variants().iter().copied().map(Some);
    for action in actions.chain([None]) {
        for release in [WithoutServers, New, Stopped, WithoutSecret, Running] {
            for (phase, trigger) in [
                (Phase::Before, JobTrigger::PreUpgrade),
                (Phase::After, JobTrigger::Manual),
                (Phase::After, JobTrigger::Schedule),
            ] {
                for stops in [false, true] {
                    let situation = StageSelector {
                        phase,
                        trigger: Some(trigger),
                        action,
                        release,
                        stops,
                    };
                    assert!(known.contains(&situation.stages()), "{situation:?}");
                }
            }
        }
    }
}
