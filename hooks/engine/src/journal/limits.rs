//! The format number and the size limits of a journal.

/// The format of plans that this program writes and understands.
pub const FORMAT: u64 = 1;

/// The most bytes that the journal may hold: half of what an object of Kubernetes may.
pub const CAPACITY: usize = 512 * 1024;

/// How many finished plans are kept, one line each.
pub const FINISHED_KEPT: usize = 20;

/// How many times a plan may be handed over before events that came to nothing are forgotten.
pub const HANDOVERS_KEPT: usize = 50;

/// The longest text of a problem, a name or a reason in the journal, in bytes of JSON.
pub(super) const TEXT_BYTES: usize = 400;
/// More than an entry without a problem can take.
const ENTRY_BYTES: usize = 320;
/// More than a problem can take: three texts with their names.
const PROBLEM_BYTES: usize = 3 * TEXT_BYTES + 60;
/// More than the note of progress can take.
const PROGRESS_BYTES: usize = 3 * TEXT_BYTES + 400;
/// More than a line of the history can take.
const FINISHED_BYTES: usize = 4 * TEXT_BYTES + PROBLEM_BYTES + 300;

/// The most bytes that the journal of a plan can come to need, whatever happens to it.
#[must_use]
pub fn worst_case(plan_bytes: usize, steps: usize) -> usize {
    let entries = (1 + 4 * steps) * ENTRY_BYTES;
    // Each run of the plan may end with one failure, and the next begins with a handover.
    let runs = (HANDOVERS_KEPT + 2) * (2 * ENTRY_BYTES + TEXT_BYTES + PROBLEM_BYTES);
    plan_bytes + entries + runs + PROGRESS_BYTES + FINISHED_KEPT * FINISHED_BYTES + 128
}
