//! The format number and the size limits of a journal.

/// The format of plans that this program writes and understands.
pub const FORMAT: u64 = 1;

/// The maximum size of the journal in bytes: half of the 1 MiB limit of a ConfigMap.
pub const CAPACITY: usize = 512 * 1024;

/// How many finished plans are kept, one line each.
pub(crate) const FINISHED_KEPT: usize = 20;

/// How many times a new runner may take over a plan before the journal is compacted. Compaction
/// drops the events that only returned the plan to an earlier state.
pub(crate) const HANDOVERS_KEPT: usize = 50;

/// The maximum length of a problem text, name or reason in the journal, in bytes of JSON.
pub(super) const TEXT_BYTES: usize = 400;
/// An upper bound on the size in bytes of a journal entry, not counting the `Problem` that a
/// failure event contains.
const ENTRY_BYTES: usize = 320;
/// An upper bound on the size in bytes of a serialized `Problem`: its three texts and their field
/// names.
const PROBLEM_BYTES: usize = 3 * TEXT_BYTES + 60;
/// An upper bound on the size of the progress note.
const PROGRESS_BYTES: usize = 3 * TEXT_BYTES + 400;
/// An upper bound on the size of one line of the history.
const FINISHED_BYTES: usize = 4 * TEXT_BYTES + PROBLEM_BYTES + 300;

/// An upper bound on the journal's size in bytes, for any sequence of events of this plan.
#[must_use]
pub(crate) fn worst_case(plan_bytes: usize, steps: usize) -> usize {
    let entries = (1 + 4 * steps) * ENTRY_BYTES;
    // Each run of the plan may end with one failure, and the next begins with a `HandedOver` event.
    let runs = (HANDOVERS_KEPT + 2) * (2 * ENTRY_BYTES + TEXT_BYTES + PROBLEM_BYTES);
    plan_bytes + entries + runs + PROGRESS_BYTES + FINISHED_KEPT * FINISHED_BYTES + 128
}
