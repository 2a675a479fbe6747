//! A newer run takes over from an older one that is only waiting. All times are simulated.

use std::sync::Arc;

use midships_engine::report::{Outcome, ProgressMessage};
use midships_engine::runner::run;
use midships_engine::simulation::{
    BEGINNING, Fault, SharedStateHandle, SimulatedWorld, ThreadScheduler, locked,
};
use midships_engine::step::{Moment, RequestFailure};
use midships_engine::world::{
    CommandFault, CommandPermit, Interrupted, LeasePriority, LeaseRecord, RunnerIo, StoreFault,
    StoredJournal,
};

use crate::rollout::{Correction, MAINTENANCE, Rollout, ground, journal};
use crate::toy::{Answer, ChangeSetting, Command, Product, Query};

/// When the newer run starts.
const ARRIVAL: Moment = BEGINNING + 20_000;

/// A simulated world with a rank among other runs.
struct Ranked<'a> {
    world: SimulatedWorld<'a, Product>,
    priority: LeasePriority,
    successor_from: Moment,
    /// Stands in for a holder that renews the lease for as long as it is named in it.
    renewing: Option<SharedStateHandle<Product>>,
}

impl Ranked<'_> {
    fn new(ground: &SharedStateHandle<Product>, priority: LeasePriority) -> Self {
        Self {
            world: SimulatedWorld::new(ground, "ranked"),
            priority,
            successor_from: Moment::MAX,
            renewing: None,
        }
    }
}

impl RunnerIo for Ranked<'_> {
    type Query = Query;
    type Answer = Answer;
    type Command = Command;

    fn now(&mut self) -> Moment {
        self.world.now()
    }

    fn pause(&mut self, milliseconds: u64) -> Result<(), Interrupted> {
        if let Some(ground) = &self.renewing {
            let mut ground = locked(ground);
            if ground.lease.holder.as_deref() == Some("old") {
                ground.lease.renewal.push('x');
            }
        }
        self.world.pause(milliseconds)
    }

    fn ask(
        &mut self,
        queries: &[Query],
    ) -> Result<Vec<Result<Answer, RequestFailure>>, Interrupted> {
        self.world.ask(queries)
    }

    fn perform(&mut self, command: &Command, permit: &CommandPermit) -> Result<(), CommandFault> {
        self.world.perform(command, permit)
    }

    fn read_journal(&mut self) -> Result<StoredJournal, StoreFault> {
        self.world.read_journal()
    }

    fn write_journal(&mut self, journal: &StoredJournal) -> Result<String, StoreFault> {
        self.world.write_journal(journal)
    }

    fn read_lease(&mut self) -> Result<LeaseRecord, StoreFault> {
        self.world.read_lease()
    }

    fn write_lease(&mut self, lease: &LeaseRecord) -> Result<LeaseRecord, StoreFault> {
        self.world.write_lease(lease)
    }

    fn priority(&mut self, _: &LeaseRecord) -> LeasePriority {
        self.priority
    }

    fn has_successor(&mut self) -> bool {
        self.now() >= self.successor_from
    }

    fn report(&mut self, report: &ProgressMessage) {
        self.world.report(report);
    }
}

fn assert_corrected(
    ground: &SharedStateHandle<Product>,
    world: &mut Ranked<'_>,
    operation: &'static str,
) {
    let outcome = run(world, &Correction(operation), "new");
    assert!(matches!(outcome, Ok(Outcome::Done { .. })), "{outcome:?}");
    assert!(journal(ground).open().is_none());
    assert!(locked(ground).simulation.keys.is_empty());
}

#[test]
fn a_waiting_run_cleans_up_and_releases_the_lease_for_its_successor() {
    for rollout in [Rollout::Planning, Rollout::Abandonable, Rollout::Binding] {
        let ground = ground();
        let mut old = Ranked::new(&ground, LeasePriority::Queue);
        old.successor_from = ARRIVAL;
        assert_eq!(run(&mut old, &rollout, "old"), Ok(Outcome::Superseded));
        assert_eq!(
            journal(&ground).open().is_some(),
            rollout == Rollout::Binding
        );
        let ground = locked(&ground);
        assert!(
            (ARRIVAL..ARRIVAL + 5_000).contains(&ground.clock),
            "{rollout:?}"
        );
        assert_eq!((&ground.lease.holder, &ground.violation), (&None, &None));
        assert!(ground.simulation.keys.is_empty(), "{rollout:?}");
    }
}

#[test]
fn a_run_that_makes_progress_finishes_first() {
    let mut old = Ranked::new(&ground(), LeasePriority::Queue);
    old.successor_from = BEGINNING;
    let restarts = ChangeSetting {
        retire: false,
        ..ChangeSetting::to(2)
    };
    assert_eq!(
        run(&mut old, &restarts, "old"),
        Ok(Outcome::Done { changed: true })
    );
}

#[test]
fn a_retry_of_a_superseded_run_writes_nothing() {
    let mut retry = Ranked::new(&ground(), LeasePriority::Yield);
    assert_eq!(
        run(&mut retry, &ChangeSetting::to(2), "retry"),
        Ok(Outcome::Superseded)
    );
    assert!(retry.world.trace.iter().all(|it| !it.touch.is_write()));
}

#[test]
fn a_holder_that_never_yields_is_replaced_after_its_permits_expire_and_within_30_seconds() {
    let ground = ground();
    let mut old = SimulatedWorld::new(&ground, "old").with_fault(40, Fault::CrashBefore);
    assert!(run(&mut old, &Rollout::Abandonable, "old").is_err());
    assert_eq!(locked(&ground).simulation.keys, [MAINTENANCE]);
    let mut new = Ranked::new(&ground, LeasePriority::Preempt);
    new.renewing = Some(Arc::clone(&ground));
    let arrival = new.now();
    assert_corrected(&ground, &mut new, "roll_out");
    let closed = journal(&ground).history()[0].ended - arrival;
    assert!((25_000..30_000).contains(&closed), "{closed}");
}

#[test]
fn revoking_keeps_the_fence_when_runs_interleave_and_freeze() {
    let mut superseded = 0;
    for seed in 0..40 {
        let ground = ground();
        let turnstile = Arc::new(ThreadScheduler::new(seed, 2));
        let world =
            |name, place| SimulatedWorld::new(&ground, name).with_turnstile(&turnstile, place);
        let (old, new) = std::thread::scope(|scope| {
            let old = scope.spawn(|| {
                let outcome = run(&mut world("old", 0), &Rollout::Abandonable, "old");
                turnstile.leave(0, &ground);
                outcome
            });
            let mut new = Ranked {
                world: world("new", 1),
                ..Ranked::new(&ground, LeasePriority::Preempt)
            };
            new.pause(seed * 500).unwrap();
            let outcome = run(&mut new, &Correction("roll_out"), "new");
            turnstile.leave(1, &ground);
            (old.join().unwrap(), outcome)
        });
        assert_eq!(locked(&ground).violation, None, "seed {seed}");
        superseded +=
            usize::from(old == Ok(Outcome::Superseded) && matches!(new, Ok(Outcome::Done { .. })));
    }
    assert!(superseded >= 30, "{superseded}");
}

#[test]
fn a_stuck_plan_that_is_safe_to_abandon_does_not_block_new_values() {
    for (rollout, operation) in [
        (Rollout::StuckUndo, "roll_out"),
        (Rollout::Abandonable, "another_operation"),
    ] {
        let ground = ground();
        let mut world = Ranked::new(&ground, LeasePriority::Queue);
        assert!(matches!(
            run(&mut world, &rollout, "old"),
            Ok(Outcome::Stuck(_))
        ));
        assert_corrected(&ground, &mut world, operation);
    }
}

#[test]
fn an_undo_that_gets_stuck_during_the_takeover_is_abandoned() {
    let ground = ground();
    let mut old = Ranked::new(&ground, LeasePriority::Queue);
    old.successor_from = ARRIVAL;
    assert_eq!(
        run(&mut old, &Rollout::StuckUndo, "old"),
        Ok(Outcome::Superseded)
    );
    assert_corrected(
        &ground,
        &mut Ranked::new(&ground, LeasePriority::Queue),
        "roll_out",
    );
}
