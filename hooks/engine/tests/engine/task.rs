//! Long tasks: checkpoints, fencing, and coexistence with plans.

use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use midships_engine::journal::{TaskRecord, describe};
use midships_engine::report::Outcome;
use midships_engine::runner::run;
use midships_engine::simulation::{Fault, SimulatedWorld, locked};
use midships_engine::step::Problem;
use midships_engine::task::{TaskHandle, TaskOptions};

use crate::rollout::ground;
use crate::toy::ChangeSetting;

const COPY: TaskOptions = TaskOptions {
    name: "copy",
    yields: false,
    log: |_| (),
};
const DONE: Outcome = Outcome::Done { changed: true };

#[test]
fn a_task_resumes_from_its_checkpoint_after_a_fault_at_any_point() {
    for fault in [
        Fault::CrashBefore,
        Fault::CrashAfter,
        Fault::AnswerLost,
        Fault::RequestLost,
    ] {
        for at in 0..20 {
            let (ground, copied) = (ground(), Mutex::new(Vec::new()));
            let work = |control: &TaskHandle| {
                for part in control.checkpoint().unwrap_or(0_u8)..4 {
                    control.permit()?;
                    locked(&copied).push(part);
                    control.save(&(part + 1))?;
                }
                Ok("copied".to_owned())
            };
            let _ = COPY.run(
                &mut SimulatedWorld::new(&ground, "a").with_fault(at, fault),
                "a",
                &work,
            );
            assert_eq!(
                COPY.run(&mut SimulatedWorld::new(&ground, "b"), "b", &work),
                Ok(DONE)
            );
            let mut copied = locked(&copied);
            assert!(copied.len() <= 5, "{fault:?} at {at}: {copied:?}");
            copied.dedup();
            assert_eq!(*copied, [0, 1, 2, 3]);
            assert!(describe(&locked(&ground).journal).contains("copy: Done: copied"));
        }
    }
}

#[test]
fn a_task_that_lost_the_lease_gets_no_permit_and_saves_nothing() {
    let ground = ground();
    let outcome = COPY.run(
        &mut SimulatedWorld::new(&ground, "old"),
        "old",
        &|control| {
            let taken = run(
                &mut SimulatedWorld::new(&ground, "new"),
                &ChangeSetting::to(2),
                "new",
            );
            assert_eq!(taken, Ok(DONE));
            assert!(control.save(&1).is_err());
            Err(control.permit().unwrap_err())
        },
    );
    assert_eq!(outcome, Ok(Outcome::Superseded));
    assert_eq!(
        TaskRecord::checkpoint::<u8>(&locked(&ground).journal, "copy"),
        None
    );
}

#[test]
fn a_failed_task_does_not_block_an_upgrade_and_keeps_its_checkpoint() {
    let ground = ground();
    let mut world = SimulatedWorld::new(&ground, "a");
    let problem = Problem::new("store", "down", "retry");
    let refused = COPY.run(&mut world, "a", &|_| Err(problem.clone()));
    assert_eq!(refused, Ok(Outcome::Refused(problem.clone())));
    let stuck = COPY.run(&mut world, "b", &|control| {
        control.save(&7).and(Err(problem.clone()))
    });
    assert_eq!(stuck, Ok(Outcome::Stuck(problem)));
    assert_eq!(run(&mut world, &ChangeSetting::to(2), "c"), Ok(DONE));
    assert_eq!(
        TaskRecord::checkpoint(&locked(&ground).journal, "copy"),
        Some(7)
    );
}

#[test]
fn a_task_without_progress_is_abandoned_and_gets_no_more_permits() {
    static IS_ABANDONED: AtomicBool = AtomicBool::new(false);
    let ground = ground();
    let outcome = COPY.run(&mut SimulatedWorld::new(&ground, "a"), "a", &|control| {
        control.expect_progress(Duration::from_millis(500), |_| {
            IS_ABANDONED.store(true, Ordering::Relaxed);
        });
        // A wait that reports itself is no stall.
        (0..12).try_for_each(|_| control.pause(Duration::from_millis(100)))?;
        control.save(&1)?;
        for _ in (0..1_000).take_while(|_| !IS_ABANDONED.load(Ordering::Relaxed)) {
            std::thread::sleep(Duration::from_millis(10));
        }
        control.permit().map(|()| "wrote".to_owned())
    });
    assert!(matches!(outcome, Ok(Outcome::Stuck(problem)) if problem.why.contains("no progress")));
    assert!(IS_ABANDONED.load(Ordering::Relaxed));
}
