//! Tests every action in every state of every family, on simulated servers.
//!
//! The write load, the failure of a second server and the killing of a Job are chosen
//! pseudo-randomly. The seed is `MIDSHIPS_SAMPLE`, or else the commit.

use std::rc::Rc;

use midships_engine::harness::seed;
use midships_engine::journal::hash;
use midships_engine::step::Problem;
use midships_engine::world::LeasePriority;
use midships_operations_members::GroupKind;
use serde_json::json;

use super::cases::TestCaseRunner;
use super::objects::CLASS;
use super::release::{
    FAMILIES, FamilyLayout, InitialState, JobInterruption, JobOutcome, JobRequest, STATES,
    SimulatedRelease,
};
use super::servers;
use crate::engine::succession::{JobRank, JobTrigger, UpgradeStateInLease};
use crate::input::arguments::Action;
use crate::run::consent;

/// Makes pseudo-random choices for one test case, determined by the seed and the case's name.
struct SeededRandom(String);

impl SeededRandom {
    fn new(case: &str) -> Self {
        Self(format!("{} {case}", seed()))
    }

    fn below(&mut self, limit: usize) -> usize {
        self.0 = hash(&self.0);
        usize::from_str_radix(&self.0[..7], 16).unwrap() % limit
    }
}

fn asks(family: &FamilyLayout) -> Vec<JobRequest> {
    let rebuilds = (0..family.size).map(|index| JobRequest::Rebuild(format!("g0-{index}"), false));
    let plain = [
        Action::Reconcile,
        Action::Restart,
        Action::Switchover,
        Action::Rebalance,
    ]
    .map(JobRequest::Action);
    plain
        .into_iter()
        .chain(rebuilds)
        .chain(
            (family.kind == GroupKind::Elected)
                .then_some(JobRequest::Action(Action::RecoverControllers)),
        )
        .chain([
            JobRequest::Heal,
            JobRequest::Stop,
            JobRequest::Upgrade(None),
            replacement(),
        ])
        .collect()
}

fn replacement() -> JobRequest {
    JobRequest::Upgrade(Some((CLASS.to_owned(), json!("new"))))
}

/// Follows the advice in a refusal, as a user would, and returns the request to make next, if any.
fn take_way_out(
    release: &Rc<SimulatedRelease>,
    ask: &JobRequest,
    problem: &Problem,
) -> Option<JobRequest> {
    // If a replacement of all volumes was refused, extract the refusal for the single pod that its
    // message quotes.
    let problem = &problem
        .why
        .split_once(" cannot get a new volume: ")
        .map_or_else(
            || problem.clone(),
            |(pod, why)| Problem::new(pod, why, &problem.remedy),
        );
    let says = |phrases: &[&str]| phrases.iter().any(|phrase| problem.remedy.contains(phrase));
    let rebuild = |pod: String| {
        insist(release, JobRequest::Rebuild(pod, false));
    };
    let field = consent::fields(release.family.chart).find(|field| says(&[field.path]));
    if says(&["`reconcile` first"]) {
        insist(release, JobRequest::Action(Action::Reconcile));
    } else if says(&["kubectl taint node"]) {
        release.servers().fence_nodes();
    } else if says(&["use `restart` for others"]) {
        return Some(JobRequest::Action(Action::Restart));
    } else if says(&["run `rebuild` for it"]) {
        rebuild(problem.object.trim_start_matches("pod ").to_owned());
    } else if says(&["back it up"]) {
        release
            .servers()
            .back_up_and_delete(problem.object.trim_start_matches("pod "));
        return None;
    } else if says(&["rebuild a replica first"]) {
        let replica = problem.why.split(' ').nth(4).unwrap();
        rebuild(replica.to_owned());
    } else if says(&["consume and delete its classic queues"]) && !says(&["--accept-data-loss"]) {
        release.servers().acknowledged.clear();
        release
            .servers()
            .all
            .iter_mut()
            .for_each(|server| server.log.clear());
    } else if says(&["keep this volume"]) && !says(&["--accept-data-loss"]) {
        return None;
    } else if says(&["rebuild the master instead"]) {
        rebuild("g0-0".to_owned());
    } else if says(&[
        "PodDisruptionBudget",
        " pods ready first",
        "pod running",
        "repair one first",
        "repair or rebuild the master",
        "fix that replica",
        "rebuild that replica",
        "rebuild those pods",
        "`reconcile` finishes the rebuild",
        "fix the cause and retry",
        "see why with `kubectl describe pod",
    ]) && !(says(&["--accept-data-loss"])
        && matches!(ask, JobRequest::Rebuild(..) | JobRequest::Upgrade(_))
        && release
            .servers()
            .is_stranded(problem.object.trim_start_matches("pod ")))
    {
        let broken = release.servers().recover();
        if release.servers().all.iter().any(|it| !it.is_registered) {
            release.run(&JobRequest::Action(Action::RecoverControllers));
        }
        broken.into_iter().for_each(rebuild);
        release.run(&JobRequest::Action(Action::Reconcile));
    } else if let (true, JobRequest::Rebuild(pod, false)) = (says(&["--accept-data-loss"]), ask) {
        return Some(JobRequest::Rebuild(pod.clone(), true));
    } else if says(&["`rebuild` for that pod with --accept-data-loss"]) {
        let pod = problem.object.trim_start_matches("pod ").to_owned();
        insist(release, JobRequest::Rebuild(pod, true));
    } else if let Some(field) = field {
        release.run(&JobRequest::Upgrade(Some((field.pointer(), json!(false)))));
        release.run(&JobRequest::Upgrade(Some((field.pointer(), json!(true)))));
    } else {
        panic!("{ask:?} has no way out of {problem:?}");
    }
    Some(ask.clone())
}

/// Repeats a request until it succeeds, following the advice of each refusal. Returns the number of
/// refusals.
fn insist(release: &Rc<SimulatedRelease>, mut ask: JobRequest) -> usize {
    let mut problems = Vec::new();
    while let JobOutcome::Failed(problem) = release.run(&ask) {
        problems.push(problem.clone());
        assert!(
            problems.len() < 6 && release.go_deeper(),
            "{ask:?} is a dead end: {problems:#?}"
        );
        match take_way_out(release, &ask, &problem) {
            // These servers do not support a switchover, so treat the advised restart as a separate
            // request.
            Some(next @ JobRequest::Action(Action::Restart))
                if matches!(ask, JobRequest::Action(Action::Switchover)) =>
            {
                return problems.len() + insist(release, next);
            }
            Some(next) => ask = next,
            None => break,
        }
    }
    problems.len()
}

#[test]
fn no_action_in_any_state_loses_a_write_without_consent_or_leaves_a_fence_or_a_dead_end() {
    let (mut cases, mut refusals) = (TestCaseRunner::default(), 0);
    for family in &FAMILIES {
        let leftovers = consent::fields(family.chart)
            .map(|field| Some(field.pointer()))
            .chain([None]);
        for (leftover, state) in
            leftovers.flat_map(|leftover| STATES.map(|state| (leftover.clone(), state)))
        {
            for ask in asks(family) {
                let name = format!("{} {state:?} {leftover:?} {ask:?}", family.name);
                let mut dice = SeededRandom::new(&name);
                let Some(release) =
                    SimulatedRelease::new(family, state, leftover.as_deref(), dice.below(2) == 0)
                else {
                    continue;
                };
                let victim = dice.below(family.size);
                match dice.below(4) {
                    0 => release.kill_after(dice.below(60)),
                    1 => release.terminate_after(dice.below(60)),
                    2 => release.fail_after(dice.below(60), victim),
                    _ => {}
                }
                refusals += cases.run(&name, || insist(&release, ask));
            }
        }
    }
    cases.finish(1000);
    assert!(refusals > 200, "only {refusals} refusals");
}

/// Starts `second` when `first` reaches the stage with the index `stage`. Returns false if `first`
/// ends before that stage.
fn meet(
    family: &'static FamilyLayout,
    first: &JobRequest,
    stage: usize,
    second: &JobRequest,
) -> bool {
    let release = SimulatedRelease::new(family, InitialState::Healthy, None, true).unwrap();
    release.start_at(stage, second.clone());
    let ending = release.run(first);
    let Some(other) = release.finish_other() else {
        return false;
    };
    let upgrade = if matches!(first, JobRequest::Upgrade(_)) {
        ending
    } else {
        other
    };
    assert!(
        matches!(upgrade, JobOutcome::Done),
        "the upgrade ended as {upgrade:?}"
    );
    true
}

#[test]
fn an_action_and_an_upgrade_never_interleave_whichever_stage_the_other_has_reached() {
    let (mut cases, upgrade) = (TestCaseRunner::default(), JobRequest::Upgrade(None));
    for family in &FAMILIES {
        for ask in asks(family)
            .into_iter()
            .filter(|ask| !matches!(ask, JobRequest::Stop | JobRequest::Upgrade(_)))
        {
            for (first, second) in [(&upgrade, &ask), (&ask, &upgrade)] {
                let mut stage = 0;
                while cases.run(
                    &format!("{}: {second:?} at stage {stage} of {first:?}", family.name),
                    || meet(family, first, stage, second),
                ) {
                    stage += 1;
                }
            }
        }
    }
    cases.finish(2000);
}

/// Starts `second` after `first` has made `requests` simulated calls, and returns whether `first`
/// has given up the lease to it.
fn interrupt(
    release: &Rc<SimulatedRelease>,
    first: &JobRequest,
    requests: usize,
    second: &JobRequest,
) -> bool {
    let created = release.clock.get();
    (release.accident).replace(Some((requests, JobInterruption::Start(second.clone()))));
    let has_yielded = matches!(release.run(first), JobOutcome::Abandoned);
    release.accident.take();
    let is_held = |server: &servers::SimulatedServer| server.volume.held.is_some();
    assert!(
        !release.servers().all.iter().any(is_held),
        "it has left a broker stopped"
    );
    release.object_to("preflight");
    let is_refused = matches!(release.finish_other(), Some(JobOutcome::Failed(_)));
    if has_yielded && is_refused && matches!(second, JobRequest::Upgrade(_)) {
        let marks = UpgradeStateInLease::read(|key| Some(&*release.mark(key)?.leak()));
        let job = JobRank::new(JobTrigger::PostUpgrade, "r", created);
        assert!(job.refusal_since_start(&marks).is_some());
        let rank = job.rank(&marks, &release.lease.borrow(), release.clock.get());
        assert_eq!(
            rank,
            LeasePriority::Queue,
            "it cannot continue after the refusal"
        );
    }
    has_yielded
}

#[test]
fn no_trigger_in_the_middle_of_an_operation_leaves_a_server_stopped_or_a_job_displaced() {
    let (mut cases, mut yields) = (TestCaseRunner::default(), 0);
    for family in &FAMILIES {
        for first in asks(family) {
            let state = match first {
                JobRequest::Action(Action::RecoverControllers) => InitialState::ControllersLost,
                JobRequest::Action(Action::Reconcile) | JobRequest::Heal if family.restores => {
                    InitialState::MasterEmpty
                }
                _ => InitialState::Healthy,
            };
            for second in asks(family) {
                let name = format!("{}: {second:?} in {first:?}", family.name);
                let is_helm = matches!(second, JobRequest::Upgrade(None));
                let (step, offset) = if is_helm { (7, 0) } else { (60, 60) };
                let start = SeededRandom::new(&name).below(step);
                for requests in (start..120 - offset).step_by(step) {
                    yields += usize::from(cases.run(&format!("{name} after {requests}"), || {
                        let release = SimulatedRelease::new(family, state, None, true).unwrap();
                        interrupt(&release, &first, requests, &second)
                    }));
                }
            }
        }
    }
    cases.finish(1500);
    assert!(yields > 50, "only {yields} Jobs have yielded");
}

#[test]
fn a_replacement_of_all_volumes_resumes_wherever_its_job_is_killed() {
    let mut cases = TestCaseRunner::default();
    for family in FAMILIES.iter().filter(|family| family.size > 1) {
        for requests in (0..600).step_by(7) {
            cases.run(&format!("{} {requests}", family.name), || {
                let release =
                    SimulatedRelease::new(family, InitialState::Healthy, None, true).unwrap();
                let claims = || {
                    release
                        .servers()
                        .all
                        .iter()
                        .map(servers::SimulatedServer::claim)
                        .collect::<Vec<_>>()
                };
                let old = claims();
                release.kill_after(requests);
                insist(&release, replacement());
                assert!(claims().iter().zip(&old).all(|(new, old)| new != old));
                assert!(release.servers().is_serving());
            });
        }
    }
    cases.finish(300);
}

#[test]
fn the_upgrade_that_sets_a_field_may_give_up_a_lost_group_also_in_a_retry() {
    for family in FAMILIES
        .iter()
        .filter(|family| family.kind == GroupKind::Coordinated || family.restores)
    {
        let pointer = consent::fields(family.chart).next().unwrap().pointer();
        let release =
            SimulatedRelease::new(family, InitialState::MasterEmpty, None, false).unwrap();
        release.servers().stop("g0-1");
        assert!(
            matches!(
                release.run(&JobRequest::Upgrade(None)),
                JobOutcome::Failed(_)
            ),
            "{}",
            family.name
        );
        release.skip_next_post_upgrade();
        release.run(&JobRequest::Upgrade(Some((pointer.clone(), json!(true)))));
        assert!(
            matches!(
                release.run(&JobRequest::Upgrade(Some((pointer, json!(true))))),
                JobOutcome::Done
            ),
            "{}",
            family.name
        );
        assert!(release.servers().is_serving());
    }
}

/// Tests two broker groups whose masters lose their volumes. The second loss happens before or
/// after the user accepts the first, and with that group's replica up or down.
#[test]
fn giving_up_one_rocketmq_group_never_erases_another_nor_delays_its_restore() {
    let family = FAMILIES.iter().find(|family| family.restores).unwrap();
    let pointer = consent::fields(family.chart).next().unwrap().pointer();
    let give_up = JobRequest::Upgrade(Some((pointer, json!(true))));
    let mut cases = TestCaseRunner::default();
    for (lost, other) in [(0, 1), (1, 0)] {
        for (is_later, is_replica_down) in
            [(false, false), (false, true), (true, false), (true, true)]
        {
            cases.run(&format!("g{lost} {is_later} {is_replica_down}"), || {
                let release =
                    SimulatedRelease::new(family, InitialState::Healthy, None, false).unwrap();
                let lose = |group: usize, is_replica_down| {
                    release.servers().get(&format!("g{group}-0")).lose_volume();
                    if is_replica_down {
                        release.servers().stop(&format!("g{group}-1"));
                    }
                };
                lose(lost, true);
                if is_later {
                    // Skip the post-upgrade Job, so that the consent to data loss is not recorded
                    // as used.
                    release.skip_next_post_upgrade();
                    release.run(&give_up);
                }
                lose(other, is_replica_down);
                if !is_later && !is_replica_down {
                    assert!(matches!(
                        release.run(&JobRequest::Action(Action::Reconcile)),
                        JobOutcome::Failed(_)
                    ));
                    assert!(!release.servers().get(&format!("g{other}-0")).is_blank);
                    lose(other, false);
                }
                let ending = release.run(&give_up);
                assert_eq!(
                    matches!(ending, JobOutcome::Done),
                    !is_replica_down,
                    "{ending:?}"
                );
                let master = release.servers().get(&format!("g{other}-0")).clone();
                assert!(
                    master.is_blank == is_replica_down && master.log.is_empty() == is_replica_down
                );
            });
        }
    }
    cases.finish(8);
}

#[test]
fn no_volume_is_discarded_while_the_new_pod_or_pvc_would_be_denied() {
    for family in FAMILIES.iter().filter(|family| family.size > 1) {
        for kind in ["Pod", "PersistentVolumeClaim"] {
            let release =
                SimulatedRelease::new(family, InitialState::Healthy, None, false).unwrap();
            let rebuild = JobRequest::Rebuild("g0-1".to_owned(), true);
            release.objects().denied.insert(kind, "a policy denies it");
            let ending = release.run(&rebuild);
            assert!(
                matches!(&ending, JobOutcome::Failed(it) if it.why.contains("a policy denies it")),
                "{}: {ending:?}",
                family.name
            );
            let server = release.servers().get("g0-1").clone();
            assert!(server.responds() && !server.is_claim_deleted && server.volumes == 0);
            release.objects().denied.clear();
            assert!(
                matches!(release.run(&rebuild), JobOutcome::Done),
                "{}",
                family.name
            );
        }
    }
}

#[test]
fn a_denial_in_the_middle_of_a_step_ends_the_job_and_reopens_the_master() {
    let family = FAMILIES
        .iter()
        .find(|it| it.kind == GroupKind::Elected)
        .unwrap();
    let release = SimulatedRelease::new(family, InitialState::Healthy, None, true).unwrap();
    let denial = Problem::new("pod", "it is denied", "change the policy");
    release.veto.replace(Some(denial.clone()));
    let ending = release.run(&JobRequest::Action(Action::Switchover));
    assert!(
        matches!(&ending, JobOutcome::Failed(it) if it.why.contains(&denial.why)),
        "{ending:?}"
    );
    assert!(!release.is_fenced() && release.servers().get("g0-0").is_master);
}
