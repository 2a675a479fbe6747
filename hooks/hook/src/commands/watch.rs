//! `watch`: follows the progress of a release's operations until they finish.

use std::collections::BTreeMap;
use std::io::IsTerminal;
use std::time::Duration;

use clap::Args;
use indicatif::{ProgressBar, ProgressStyle};
use midships_engine::journal::{FinishedPlan, Journal, OpenPlan, PlanOutcome, ProgressNote};
use midships_engine::step::{Moment, Problem, Progress};
use tokio::time::{Instant, sleep};

use crate::kubernetes::connection::run_command;
use crate::kubernetes::lookup::{self, absent, read};
use crate::output::exit::Exit;
use crate::output::log;

/// The options of `watch`, which select the release whose operations are followed.
#[derive(Args, Debug)]
pub(crate) struct WatchArguments {
    /// Helm release name
    #[arg(value_name = "RELEASE")]
    pub release: String,
    /// Namespace of the release [default: from the current kubeconfig context]
    #[arg(long, short, value_name = "NAMESPACE")]
    pub namespace: Option<String>,
    /// Exit after no operation has run for this many seconds
    #[arg(long, value_name = "SECONDS", default_value_t = 30)]
    pub wait_seconds: u64,
}

/// The interval between two polls of the journal.
const PAUSE: Duration = Duration::from_secs(1);
/// The minimum interval between two log lines that differ only in their progress count.
const SPACING_MILLISECONDS: Moment = 10_000;

/// Follows the operations of a release.
pub(crate) fn watch(arguments: &WatchArguments) -> Exit {
    run_command(follow(arguments))
}

async fn follow(arguments: &WatchArguments) -> Result<Exit, Box<dyn std::error::Error>> {
    let (client, found) = lookup::find(arguments.namespace.as_deref(), &arguments.release).await?;
    if found.is_empty() {
        log::complain(&absent(&arguments.release));
        return Ok(Exit::Refused);
    }
    let patience = Duration::from_secs(arguments.wait_seconds);
    let mut screen = ProgressDisplay::new();
    let mut plans: BTreeMap<String, WatchedJournal> = BTreeMap::new();
    let mut rests_since = Instant::now();
    let mut exit = Exit::Done;
    while rests_since.elapsed() < patience {
        for full_name in &found {
            let (stored, lease) = read(&client, full_name).await?;
            if lease.holder.is_some() {
                rests_since = Instant::now();
            }
            let journal = Journal::verify(&stored)?;
            let plan = plans.entry(full_name.clone()).or_default();
            for finished in plan.newly_finished(&journal) {
                screen.say(finished.line().trim());
                exit = exit_for(finished.ending);
            }
            if let Some(open) = journal.open() {
                screen.show(open, journal.note());
            }
            plan.problem = journal
                .open()
                .map(|open| (open.plan.operation.clone(), open.failure().cloned()));
        }
        sleep(PAUSE).await;
    }
    screen.clear();
    for (operation, problem) in plans.into_values().filter_map(|plan| plan.problem) {
        let why = problem
            .map(|problem| format!(": {}", log::format_problem(&problem)))
            .unwrap_or_default();
        log::complain(&format!(
            "{operation} is unfinished and no Job is running it{why}"
        ));
        exit = Exit::Stuck;
    }
    Ok(exit)
}

fn exit_for(ending: PlanOutcome) -> Exit {
    match ending {
        PlanOutcome::Done => Exit::Done,
        PlanOutcome::Unwound => Exit::Unwound,
        PlanOutcome::Superseded => Exit::Superseded,
    }
}

/// The state of one cluster's journal at the last poll.
#[derive(Debug, Default)]
struct WatchedJournal {
    /// The end time of the last plan that was printed, or that finished before the watch began.
    told: Option<Moment>,
    /// The operation that is open, and why it failed if it did.
    problem: Option<(String, Option<Problem>)>,
}

impl WatchedJournal {
    /// Returns the plans that have finished since the last poll. The first call returns none.
    fn newly_finished<'a>(
        &mut self,
        journal: &'a Journal,
    ) -> impl Iterator<Item = &'a FinishedPlan> {
        let last = journal.history().last().map_or(0, |last| last.ended);
        let told = self.told.replace(last).unwrap_or(last);
        let history = journal.history().iter();
        history.filter(move |finished| finished.ended > told)
    }
}

/// Shows progress as a bar on a terminal, and as log lines otherwise.
struct ProgressDisplay {
    bar: Option<ProgressBar>,
    /// The last text that was printed, and its time.
    last: (String, Moment),
}

impl ProgressDisplay {
    fn new() -> Self {
        let bar = std::io::stderr().is_terminal().then(|| {
            let bar = ProgressBar::new(0);
            // If this constant template were invalid, the bar would use the default style.
            if let Ok(style) = ProgressStyle::with_template("{bar:30} {pos}/{len} {msg} {eta}") {
                bar.set_style(style);
            }
            bar
        });
        Self {
            bar,
            last: Default::default(),
        }
    }

    fn say(&self, text: &str) {
        match &self.bar {
            Some(bar) => bar.suspend(|| log::say(text)),
            None => log::say(text),
        }
    }

    fn show(&mut self, open: &OpenPlan, note: Option<ProgressNote>) {
        let (text, progress, moment) = describe_progress(open, note);
        let is_new = text != self.last.0;
        if let Some(bar) = &self.bar {
            if is_new {
                // Restart the time estimate for each new counter.
                bar.reset();
                bar.set_message(format!("{}: {text}", progress.unit));
            }
            bar.set_length(progress.total);
            bar.set_position(progress.done);
        } else if is_new || moment >= self.last.1 + SPACING_MILLISECONDS {
            let Progress { done, total, unit } = progress;
            log::line(moment, &format!("{text}: {done} of {total} {unit}"));
        } else {
            return;
        }
        self.last = (text, moment);
    }

    fn clear(&self) {
        if let Some(bar) = &self.bar {
            bar.finish_and_clear();
        }
    }
}

/// Returns the current activity, its progress and the time of that report. If the runner reports no
/// progress, the finished steps are counted.
fn describe_progress(open: &OpenPlan, note: Option<ProgressNote>) -> (String, Progress, Moment) {
    let total = open.plan.steps.len();
    let steps = Progress {
        done: (0..total)
            .filter(|step| open.state_of(*step) == "holds")
            .count() as u64,
        total: total as u64,
        unit: "steps".to_owned(),
    };
    let operation = &open.plan.operation;
    match note {
        Some(note) => {
            let doing = if note.undoing { "undoing " } else { "" };
            let text = format!("{operation}: {doing}{}: {}", note.step, note.why);
            (text, note.progress.unwrap_or(steps), note.moment)
        }
        None => (operation.clone(), steps, open.plan.made),
    }
}
