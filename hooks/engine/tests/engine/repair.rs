//! Self-healing writes only when a repair is needed, and never continues or blocks Helm's work.

use midships_engine::journal::PlanOutcome;
use midships_engine::repair::{HealingOutcome, heal};
use midships_engine::report::Outcome;
use midships_engine::runner::run;
use midships_engine::simulation::{Fault, SimulatedWorld, locked};

use crate::rollout::{Correction, Rollout, ground, journal};
use crate::toy::{ChangeSetting, Product};

fn has_written(world: &SimulatedWorld<'_, Product>) -> bool {
    world.trace.iter().any(|it| it.touch.is_write())
}

#[test]
fn nothing_is_written_when_no_repair_is_needed_or_possible() {
    let mut world = SimulatedWorld::new(&ground(), "cron");
    assert_eq!(
        heal(&mut world, &[&Correction("repair")], "cron"),
        Ok(HealingOutcome::Healthy)
    );
    assert_eq!(
        heal(&mut world, &[&Rollout::Planning], "cron"),
        Ok(HealingOutcome::Skipped("the pod is Pending".to_owned()))
    );
    assert!(!has_written(&world));
}

#[test]
fn a_refused_repair_does_not_block_the_next_one() {
    let ground = ground();
    let mut world = SimulatedWorld::new(&ground, "cron");
    let healing = heal(
        &mut world,
        &[&ChangeSetting::to(101), &ChangeSetting::to(2)],
        "cron",
    );
    assert_eq!(
        healing,
        Ok(HealingOutcome::Ran(Outcome::Done { changed: true }))
    );
    assert_eq!(journal(&ground).history()[0].phase, "repair");
    assert_eq!(locked(&ground).simulation.servers[0].loaded, 2);
}

#[test]
fn a_plan_left_by_helm_is_abandoned_if_that_is_safe_and_otherwise_left_alone() {
    for (rollout, is_safe) in [
        (Rollout::Abandonable, true),
        (Rollout::Binding, false),
        (Rollout::StuckUndo, false),
    ] {
        let ground = ground();
        run(&mut SimulatedWorld::new(&ground, "helm"), &rollout, "helm").unwrap();
        let mut world = SimulatedWorld::new(&ground, "cron");
        heal(&mut world, &[&rollout], "cron").unwrap();
        assert_eq!(has_written(&world), is_safe, "{rollout:?}");
        let ending = journal(&ground).history().first().map(|plan| plan.ending);
        assert_eq!(ending, is_safe.then_some(PlanOutcome::Superseded));
    }
}

#[test]
fn a_repair_killed_at_any_point_does_not_block_helm() {
    let repair = ChangeSetting {
        name: "unknown_to_helm",
        ..ChangeSetting::to(2)
    };
    let mut undisturbed = SimulatedWorld::new(&ground(), "cron");
    heal(&mut undisturbed, &[&repair], "cron").unwrap();
    for at in 0..undisturbed.trace.len() {
        let ground = ground();
        let mut world = SimulatedWorld::new(&ground, "cron").with_fault(at, Fault::CrashBefore);
        let _ = heal(&mut world, &[&repair], "cron");
        let outcome = run(
            &mut SimulatedWorld::new(&ground, "helm"),
            &ChangeSetting::to(3),
            "helm",
        );
        assert_eq!(outcome, Ok(Outcome::Done { changed: true }), "{at}");
        assert_eq!(locked(&ground).violation, None, "{at}");
    }
}
