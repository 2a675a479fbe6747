//! Constructors for a step's `Verdict`, which tells the engine to wait, run commands or finish the
//! step.

use midships_engine::step::{Memory, Verdict};

/// Returns a verdict to wait, without passing any state to the step's next evaluation.
#[must_use]
pub fn wait<C>(why: impl Into<String>) -> Verdict<C> {
    wait_with(why, Memory::new())
}

/// Returns a verdict to wait, and passes `value` under `key` to the step's next evaluation.
#[must_use]
pub fn remembering<C>(why: impl Into<String>, key: &str, value: i64) -> Verdict<C> {
    wait_with(why, Memory::from([(key.to_owned(), value)]))
}

/// Waits, and passes the values in `memory` to the step's next evaluation.
#[must_use]
pub fn wait_with<C>(why: impl Into<String>, memory: Memory) -> Verdict<C> {
    Verdict::Wait {
        why: why.into(),
        progress: None,
        memory,
    }
}

/// Performs the commands, or is done if there are none.
#[must_use]
pub fn act<C>(commands: impl IntoIterator<Item = C>, why: impl Into<String>) -> Verdict<C> {
    let commands: Vec<C> = commands.into_iter().collect();
    if commands.is_empty() {
        Verdict::Done
    } else {
        Verdict::Act {
            commands,
            why: why.into(),
        }
    }
}

/// Converts the commands of a verdict to a product's own command type.
#[must_use]
pub fn map<A, B>(verdict: Verdict<A>, convert: impl FnMut(A) -> B) -> Verdict<B> {
    match verdict {
        Verdict::Act { commands, why } => act(commands.into_iter().map(convert), why),
        Verdict::Wait {
            why,
            progress,
            memory,
        } => Verdict::Wait {
            why,
            progress,
            memory,
        },
        Verdict::Fail(problem) => Verdict::Fail(problem),
        Verdict::Done => Verdict::Done,
    }
}
