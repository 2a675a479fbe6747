//! Store files that were cut off or deleted.

use midships_pod_store::markers::{EPOCHS, LOCK};

use super::disk::{Disk, interrupt};
use super::{LOG, NEXT_LOG};
use crate::rocketmq::store::damage::{commit_log_fault, queue_fault, set_queues_aside};

#[test]
fn a_commit_log_file_that_is_cut_off_is_a_fault_but_not_an_empty_last_one() {
    for (first, last) in (0..=4).flat_map(|first| (0..=4).map(move |last| (first, last))) {
        let disk = Disk::with(&[(LOG, &"full"[..first]), (NEXT_LOG, &"full"[..last])]);
        let mut files = [(LOG, first), (NEXT_LOG, last)].into_iter();
        let cut = files.find(|it| it.1 < 4 && *it != (NEXT_LOG, 0) && first + last > 0);
        let expected = cut.map(|(file, size)| {
            format!("[commit-log-truncated /data/{file} 4] /data/{file} is truncated to {size} of 4 bytes")
        });
        assert_eq!(commit_log_fault(&disk, Some(4)), expected, "{first} {last}");
    }
}

#[test]
fn a_single_commit_log_file_is_cut_off_unless_its_size_could_have_been_configured() {
    for (size, is_cut) in [(100, true), (1 << 20, false), (2 << 20, false)] {
        let disk = Disk::with(&[(LOG, "message")]);
        disk.resize(LOG, size).unwrap();
        assert_eq!(
            commit_log_fault(&disk, Some(2 << 20)).is_some(),
            is_cut,
            "{size}"
        );
    }
}

#[test]
fn a_log_that_begins_with_an_unused_file_has_lost_the_one_before() {
    for (file, text, has_gap) in [
        (NEXT_LOG, "\0\0", true),
        (NEXT_LOG, "ab", false),
        (LOG, "\0\0", false),
    ] {
        let fault = commit_log_fault(&Disk::with(&[(file, text)]), None);
        assert_eq!(
            fault.map(|it| it.starts_with("[commit-log-gap ")),
            has_gap.then_some(true)
        );
    }
}

#[test]
fn a_consume_queue_is_repaired_only_if_it_has_lost_no_entry() {
    let [damaged, healthy] = [0, 1].map(|id| format!("store/consumequeue/orders/{id}/{:020}", 0));
    let whole = "e".repeat(40) + &"\0".repeat(60);
    for length in 0..=whole.len() {
        let disk = Disk::with(&[
            (&damaged, &whole[..length]),
            (&healthy, &whole),
            ("store/consumequeue/000004.log", &"x".repeat(999)),
            (LOCK, ""),
        ]);
        disk.age(LOCK, 900);
        let is_sound = queue_fault(&disk).is_none();
        assert_eq!(is_sound, length >= 80, "{length}");
        assert_eq!(
            disk.read(&damaged),
            whole[..if is_sound { 100 } else { length }]
        );
        assert_eq!(disk.read(&healthy), whole);
    }
}

#[test]
fn an_emptied_queue_is_a_fault_unless_the_broker_has_emptied_it() {
    for (later, is_fault) in [
        ("other", true),
        (LOCK, false),
        (EPOCHS, false),
        ("queues-checked", false),
        ("reindex", false),
    ] {
        let disk = Disk::with(&[("store/consumequeue/orders/0/", ""), (LOCK, "")]);
        disk.age(LOCK, 900);
        disk.put(later, "");
        assert_eq!(queue_fault(&disk).is_some(), is_fault, "{later}");
    }
}

#[test]
fn no_start_goes_on_from_half_a_salvage() {
    let [cut, whole] = [0, 1].map(|id| format!("store/consumequeue/orders/{id}/{:020}", 0));
    let make = || {
        let disk = Disk::with(&[(&cut, "message"), (&whole, &"x".repeat(60)), (LOCK, "")]);
        disk.age(LOCK, 900);
        disk
    };
    let disk = interrupt(make, |volume| {
        let outcome = set_queues_aside(volume, 7);
        assert!(queue_fault(volume).is_some() || (volume.has("reindex") && !volume.has(&cut)));
        outcome
    });
    assert_eq!(disk.names(""), ["before-7", "reindex", "store"]);
    assert!(disk.has(&whole) && queue_fault(&disk).is_none());
}
