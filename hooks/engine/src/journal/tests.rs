//! Tests of the journal as a whole.

use std::collections::{BTreeMap, BTreeSet};

use super::description::instant;
use super::document::{ENTRIES, HISTORY, PLAN, SEAL};
use super::limits::{FINISHED_KEPT, HANDOVERS_KEPT, worst_case};
use super::text::{seal_of, text_of};
use super::transition::fold;
use super::*;
use crate::step::{Direction, Limits, Problem, Progress};
use crate::world::StoredJournal;

const UNDOABLE: [bool; 2] = [true, false];

fn problem() -> Problem {
    Problem {
        object: "broker 1".to_owned(),
        why: "it is gone".to_owned(),
        remedy: "start it".to_owned(),
    }
}

fn plan(undoable: &[bool]) -> Plan {
    let steps = undoable
        .iter()
        .enumerate()
        .map(|(index, undoable)| PlannedStep {
            name: format!("step_{index}"),
            undoable: *undoable,
            limits: Limits::default(),
            step: serde_json::json!({ "index": index, "share": 0.1 }),
            shared: BTreeMap::new(),
        })
        .collect();
    Plan {
        format: FORMAT,
        operation: "change".to_owned(),
        phase: "after".to_owned(),
        fingerprint: "f".to_owned(),
        version: "1".to_owned(),
        epoch: 3,
        made: 1_767_225_600_000,
        steps,
        shared: Vec::new(),
    }
}

fn every_event(steps: usize) -> Vec<Event> {
    let mut events = vec![
        Event::Planned {
            plan: String::new(),
        },
        Event::HandedOver {
            holder: "a".to_owned(),
        },
    ];
    for step in 0..=steps {
        for direction in [Direction::Doing, Direction::Undoing] {
            events.push(Event::intent(direction, step));
            events.push(Event::success(direction, step));
            events.push(Event::failure(direction, step, problem()));
        }
    }
    events
}

fn every_state(steps: usize) -> Vec<PlanState> {
    let mut states = vec![PlanState::Absent, PlanState::Done, PlanState::Unwound];
    for step in 0..steps {
        for started in [false, true] {
            states.extend([
                PlanState::Doing { step, started },
                PlanState::Failed { step, started },
                PlanState::Undoing { step, started },
                PlanState::UndoFailed { step, started },
            ]);
        }
    }
    states
}

/// Every legal pair of a plan of two steps whose second cannot be undone.
const LEGAL: &str = "\
Absent + Planned = Doing (step 1, not started)
Doing (step 1, not started) + Failed (step 1) = Failed (step 1, not started)
Doing (step 1, not started) + HandedOver = Doing (step 1, not started)
Doing (step 1, not started) + Started (step 1) = Doing (step 1, started)
Doing (step 1, started) + Failed (step 1) = Failed (step 1, started)
Doing (step 1, started) + HandedOver = Doing (step 1, started)
Doing (step 1, started) + Succeeded (step 1) = Doing (step 2, not started)
Doing (step 1, started) + UndoFailed (step 1) = UndoFailed (step 1, not started)
Doing (step 1, started) + UndoStarted (step 1) = Undoing (step 1, started)
Doing (step 2, not started) + Failed (step 2) = Failed (step 2, not started)
Doing (step 2, not started) + HandedOver = Doing (step 2, not started)
Doing (step 2, not started) + Started (step 2) = Doing (step 2, started)
Doing (step 2, not started) + UndoFailed (step 1) = UndoFailed (step 1, not started)
Doing (step 2, not started) + UndoStarted (step 1) = Undoing (step 1, started)
Doing (step 2, started) + Failed (step 2) = Failed (step 2, started)
Doing (step 2, started) + HandedOver = Doing (step 2, started)
Doing (step 2, started) + Succeeded (step 2) = Done
Failed (step 1, not started) + HandedOver = Failed (step 1, not started)
Failed (step 1, started) + HandedOver = Failed (step 1, started)
Failed (step 1, started) + UndoFailed (step 1) = UndoFailed (step 1, not started)
Failed (step 1, started) + UndoStarted (step 1) = Undoing (step 1, started)
Failed (step 2, not started) + HandedOver = Failed (step 2, not started)
Failed (step 2, not started) + UndoFailed (step 1) = UndoFailed (step 1, not started)
Failed (step 2, not started) + UndoStarted (step 1) = Undoing (step 1, started)
Failed (step 2, started) + HandedOver = Doing (step 2, started)
UndoFailed (step 1, not started) + HandedOver = Undoing (step 1, not started)
UndoFailed (step 1, started) + HandedOver = Undoing (step 1, started)
Undoing (step 1, not started) + HandedOver = Undoing (step 1, not started)
Undoing (step 1, not started) + UndoFailed (step 1) = UndoFailed (step 1, not started)
Undoing (step 1, not started) + UndoStarted (step 1) = Undoing (step 1, started)
Undoing (step 1, started) + HandedOver = Undoing (step 1, started)
Undoing (step 1, started) + UndoFailed (step 1) = UndoFailed (step 1, started)
Undoing (step 1, started) + UndoFinished (step 1) = Unwound
";

#[test]
fn every_pair_of_state_and_event_is_legal_as_listed_or_an_error() {
    // From the states that can be reached, so that none is listed which never occurs.
    let mut known = vec![PlanState::Absent];
    let mut legal = BTreeSet::new();
    let mut next = 0;
    while let Some(state) = known.get(next).copied() {
        next += 1;
        for event in every_event(UNDOABLE.len()) {
            if let Ok(after) = fold(&UNDOABLE, state, &event) {
                legal.insert(format!("{state} + {} = {after}\n", event.title()));
                if !known.contains(&after) {
                    known.push(after);
                }
            }
        }
    }
    assert_eq!(legal.into_iter().collect::<String>(), LEGAL);
}

#[test]
fn fold_never_leaves_the_plan_and_never_undoes_what_cannot_be() {
    let (mut legal, mut illegal) = (0, 0);
    for bits in 0..8_u8 {
        let undoable: Vec<bool> = (0..3).map(|step| bits & (1 << step) != 0).collect();
        for state in every_state(3) {
            for event in every_event(3) {
                let Ok(after) = fold(&undoable, state, &event) else {
                    illegal += 1;
                    continue;
                };
                legal += 1;
                assert!(after.effective(3) <= 3);
                if let Event::UndoStarted { .. } = event
                    && !matches!(state, PlanState::Undoing { .. })
                {
                    assert!(
                        state.reversible(&undoable),
                        "{state} {event:?} {undoable:?}"
                    );
                }
                // No event makes a step effective without its own intent.
                let grows = after.effective(3) > state.effective(3);
                assert!(
                    !grows || matches!(event, Event::Started { .. }),
                    "{state} {event:?}"
                );
            }
        }
    }
    assert_eq!(legal + illegal, 8 * 27 * 26);
    assert!(
        fold(
            &[],
            PlanState::Absent,
            &Event::Planned {
                plan: String::new()
            }
        )
        .is_err()
    );
    assert!(legal > 0);
}

/// A journal with history, an open plan in its middle, and a note.
fn sample() -> Journal {
    let empty = Journal::verify(&StoredJournal::default()).unwrap();
    let finished = empty
        .with_plan(plan(&[true]))
        .and_then(|journal| {
            let events = [
                Event::Started { step: 0 },
                Event::Failed {
                    step: 0,
                    problem: problem(),
                },
                Event::UndoStarted { step: 0 },
                Event::UndoFinished { step: 0 },
            ];
            journal.with_events(3, 1_767_225_605_000, &events)
        })
        .and_then(|journal| journal.closed(3, 1_767_225_606_000, PlanOutcome::Unwound))
        .unwrap();
    let open = finished
        .with_plan(plan(&[true, true, false]))
        .and_then(|journal| {
            let events = [Event::Started { step: 0 }, Event::Succeeded { step: 0 }];
            journal.with_events(3, 1_767_225_610_000, &events)
        })
        .and_then(|journal| {
            let events = [
                Event::HandedOver {
                    holder: "b".to_owned(),
                },
                Event::Started { step: 1 },
            ];
            journal.with_events(4, 1_767_225_620_000, &events)
        })
        .unwrap();
    open.with_note(&ProgressNote {
        step: "step_1".to_owned(),
        undoing: false,
        why: "brokers register".to_owned(),
        progress: Some(Progress {
            done: 1,
            total: 3,
            unit: "brokers".to_owned(),
        }),
        moment: 1_767_225_621_000,
        epoch: 4,
    })
}

fn means(journal: &Journal) -> (Option<OpenPlan>, Vec<FinishedPlan>) {
    (journal.open().cloned(), journal.history().to_vec())
}

#[test]
fn what_is_written_verifies_to_the_same() {
    let journal = sample();
    let again = Journal::verify(journal.stored()).unwrap();
    assert_eq!(again, journal);
    assert_eq!(
        again.open().unwrap().state,
        PlanState::Doing {
            step: 1,
            started: true
        }
    );
    assert_eq!(again.history().len(), 1);
    assert_eq!(
        again
            .stored()
            .data
            .keys()
            .map(String::as_str)
            .collect::<Vec<_>>(),
        [ENTRIES, HISTORY, PLAN, PROGRESS, SEAL]
    );
}

#[test]
fn a_journal_cut_at_any_byte_of_any_key_means_the_same_or_is_refused() {
    let journal = sample();
    let (mut refused, mut same) = (0, 0);
    for (key, text) in &journal.stored().data {
        for end in (0..text.len()).filter(|end| text.is_char_boundary(*end)) {
            let mut torn = journal.stored().clone();
            torn.data.insert(key.clone(), text[..end].to_owned());
            match Journal::verify(&torn) {
                Ok(read) => {
                    assert_eq!(key, PROGRESS, "only the note may be torn unseen");
                    assert_eq!(means(&read), means(&journal));
                    same += 1;
                }
                Err(error) => {
                    assert!(!error.to_string().is_empty());
                    refused += 1;
                }
            }
        }
    }
    assert!(refused > 1_000 && same > 100, "{refused} {same}");
}

#[test]
fn a_journal_without_one_of_its_keys_is_refused() {
    let journal = sample();
    for key in [PLAN, ENTRIES, HISTORY, SEAL] {
        let mut torn = journal.stored().clone();
        torn.data.remove(key);
        assert!(Journal::verify(&torn).is_err(), "{key}");
    }
    let emptied = StoredJournal {
        version: "9".to_owned(),
        data: BTreeMap::new(),
    };
    assert!(Journal::verify(&emptied).unwrap().open().is_none());
}

/// Puts texts in place and seals them, as an attacker or a bug that knows the seal would.
fn resealed(journal: &Journal, key: &str, text: &str) -> StoredJournal {
    let mut stored = journal.stored().clone();
    stored.data.insert(key.to_owned(), text.to_owned());
    let seal = seal_of(
        &stored.data[PLAN],
        &stored.data[ENTRIES],
        &stored.data[HISTORY],
    );
    stored.data.insert(SEAL.to_owned(), seal);
    stored
}

#[test]
fn a_broken_chain_is_refused_even_under_a_fitting_seal() {
    let journal = sample();
    let text = journal.stored().data[ENTRIES].clone();
    let lines: Vec<&str> = text.lines().collect();
    let joined = |lines: &[&str]| lines.iter().map(|line| (*line).to_owned() + "\n").collect();
    let mut variants: Vec<String> = Vec::new();
    for index in 0..lines.len() {
        let mut without = lines.clone();
        without.remove(index);
        // Without the last entry it is the journal of a moment before, which may be.
        if index + 1 < lines.len() {
            variants.push(joined(&without));
        }
        let mut doubled = lines.clone();
        doubled.insert(index, lines[index]);
        variants.push(joined(&doubled));
        if index + 1 < lines.len() {
            let mut swapped = lines.clone();
            swapped.swap(index, index + 1);
            variants.push(joined(&swapped));
            // The moment is in no other check than the hash of the line.
            let moved = lines[index].replacen("\"moment\":1767225", "\"moment\":1767226", 1);
            assert_ne!(moved, lines[index]);
            let mut changed = lines.clone();
            changed[index] = &moved;
            variants.push(joined(&changed));
        }
    }
    for variant in variants {
        let stored = resealed(&journal, ENTRIES, &variant);
        let error = Journal::verify(&stored).unwrap_err();
        assert!(
            matches!(error, Error::Chain { .. } | Error::Illegal { .. }),
            "{error}\n{variant}"
        );
    }
}

#[test]
fn each_field_is_needed() {
    let journal = sample();
    let mut dropped = 0;
    for key in [PLAN, ENTRIES, HISTORY] {
        let text = journal.stored().data[key].clone();
        for (index, line) in text.lines().enumerate() {
            let value: serde_json::Value = serde_json::from_str(line).unwrap();
            let fields: Vec<String> = value.as_object().unwrap().keys().cloned().collect();
            for field in fields {
                // Nothing but the reason of a finished plan may be absent.
                if field == "problem" {
                    continue;
                }
                let mut value = value.clone();
                value.as_object_mut().unwrap().remove(&field);
                let mut lines: Vec<String> = text.lines().map(str::to_owned).collect();
                lines[index] = value.to_string();
                let mut changed = lines.join("\n");
                if text.ends_with('\n') {
                    changed.push('\n');
                }
                let stored = resealed(&journal, key, &changed);
                let error = Journal::verify(&stored).unwrap_err();
                assert!(
                    matches!(error, Error::Unreadable { .. }),
                    "{key} {field}: {error}"
                );
                dropped += 1;
            }
        }
    }
    assert!(dropped > 30, "{dropped}");
}

#[test]
fn another_plan_or_format_is_refused() {
    let journal = sample();
    let text = journal.stored().data[PLAN].clone();
    let other = text.replacen("\"fingerprint\":\"f\"", "\"fingerprint\":\"g\"", 1);
    assert_ne!(other, text);
    let error = Journal::verify(&resealed(&journal, PLAN, &other)).unwrap_err();
    assert!(matches!(error, Error::PlanHash), "{error}");
    let newer = text.replacen("\"format\":1", "\"format\":2", 1);
    let error = Journal::verify(&resealed(&journal, PLAN, &newer)).unwrap_err();
    assert_eq!(
        error.to_string(),
        "the journal uses format 2; this version supports format 1"
    );
}

#[test]
fn a_journal_never_outgrows_its_worst_case() {
    let plan = plan(&[true; 12]);
    let bound = worst_case(text_of(&plan).len(), plan.steps.len());
    let long = Problem {
        object: "\u{1}".repeat(3_000),
        why: "ä\"\\".repeat(3_000),
        remedy: "x".repeat(3_000),
    };
    let size = |journal: &Journal| -> usize {
        journal
            .stored()
            .data
            .iter()
            .map(|(key, text)| key.len() + text.len())
            .sum()
    };
    let mut journal = Journal::verify(&StoredJournal::default()).unwrap();
    let mut largest = 0;
    let mut moment = 1_767_225_600_000;
    for _ in 0..FINISHED_KEPT + 3 {
        journal = journal.with_plan(plan.clone()).unwrap();
        let mut events: Vec<Event> = Vec::new();
        for step in 0..12 {
            events.push(Event::Started { step });
            events.push(Event::Succeeded { step });
        }
        events.pop();
        events.push(Event::Failed {
            step: 11,
            problem: long.clone(),
        });
        for step in (0..12).rev() {
            for _ in 0..5 {
                events.push(Event::UndoFailed {
                    step,
                    problem: long.clone(),
                });
                events.push(Event::HandedOver {
                    holder: "h".repeat(3_000),
                });
            }
            events.push(Event::UndoStarted { step });
            events.push(Event::UndoFinished { step });
        }
        let note = ProgressNote {
            step: "s".repeat(3_000),
            undoing: true,
            why: "w".repeat(3_000),
            progress: Some(Progress {
                done: 1,
                total: 2,
                unit: "u".repeat(3_000),
            }),
            moment: u64::MAX,
            epoch: u64::MAX,
        };
        for event in events {
            moment += 1;
            journal = journal
                .with_events(u64::MAX, moment, &[event])
                .unwrap()
                .with_note(&note);
            largest = largest.max(size(&journal));
            assert!(size(&journal) <= bound, "{} of {bound}", size(&journal));
        }
        assert_eq!(
            Journal::verify(journal.stored())
                .unwrap()
                .open()
                .unwrap()
                .state,
            PlanState::Unwound
        );
        journal = journal
            .closed(u64::MAX, moment, PlanOutcome::Unwound)
            .unwrap();
    }
    assert_eq!(journal.history().len(), FINISHED_KEPT);
    assert!(
        largest * 4 > bound,
        "a bound of {bound} for {largest} is no bound worth the name"
    );
}

#[test]
fn loops_are_forgotten_and_the_rest_still_verifies() {
    let mut journal = Journal::verify(&StoredJournal::default())
        .unwrap()
        .with_plan(plan(&[true, true]))
        .unwrap();
    journal = journal
        .with_events(3, 1, &[Event::Started { step: 0 }])
        .unwrap();
    for epoch in 4..400 {
        let event = Event::HandedOver {
            holder: format!("runner-{epoch}"),
        };
        journal = journal.with_events(epoch, epoch, &[event]).unwrap();
    }
    let again = Journal::verify(journal.stored()).unwrap();
    let open = again.open().unwrap();
    assert_eq!(
        open.state,
        PlanState::Doing {
            step: 0,
            started: true
        }
    );
    assert!(
        open.entries.len() < HANDOVERS_KEPT + 5,
        "{}",
        open.entries.len()
    );
}

#[test]
fn a_person_reads_it() {
    assert_eq!(
        describe(sample().stored()),
        "\
open plan: change (after) for the desired state f
created 2026-01-01T00:00:00Z by version 1 in epoch 3
state: Doing (step 2, started), can be undone
  1 step_0: done
  2 step_1: in progress
  3 step_2: pending
last update 2026-01-01T00:00:21Z: step_1: brokers register, 1 of 3 brokers
finished plans, newest first:
  2026-01-01T00:00:06Z change (after) Unwound, 1 steps, 6 s: broker 1: it is gone
"
    );
    assert_eq!(describe(&StoredJournal::default()), "no plan is open\n");
    let mut torn = sample().stored().clone();
    torn.data.remove(SEAL);
    assert!(describe(&torn).starts_with("the journal cannot be read: "));
}

#[test]
fn moments_are_told_in_universal_time() {
    assert_eq!(instant(0), "1970-01-01T00:00:00Z");
    assert_eq!(instant(951_782_399_000), "2000-02-28T23:59:59Z");
    assert_eq!(instant(951_782_400_000), "2000-02-29T00:00:00Z");
    assert_eq!(instant(4_107_542_399_000), "2100-02-28T23:59:59Z");
    assert_eq!(instant(4_107_542_400_000), "2100-03-01T00:00:00Z");
}
