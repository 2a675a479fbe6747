//! What a volume remembers of its past.

use midships_pod_store::markers::{ABORT, CHECKPOINT, LOCK, VERSION, now};

use super::disk::Disk;
use super::{LOG, TOPICS};
use crate::outcome::Incompatible;
use crate::rocketmq::store::records::{
    continuity, pause_retention, record_stop, require_compatible,
};

#[test]
fn a_broker_starts_only_on_data_that_its_version_supports() {
    for (file, version, starts) in [
        ((LOCK, ""), [4, 5, 0], true),
        (("store/timerwheel", ""), [4, 9, 7], false),
        (("store/timerwheel", ""), [5, 1, 4], true),
        ((VERSION, "5.4.0\n"), [5, 3, 2], false),
        ((VERSION, "5.4.1\n"), [5, 4, 0], true),
        ((VERSION, "4.5.0\n"), [5, 4, 0], false),
        ((VERSION, "4.9.7\n"), [5, 4, 0], true),
    ] {
        let refusal = require_compatible(&Disk::with(&[file]), Some(version)).err();
        let is_explained = refusal
            .map(|it| it.is::<Incompatible>() && it.to_string().contains("brokers.image.tag"));
        assert_eq!(
            is_explained,
            (!starts).then_some(true),
            "{file:?} {version:?}"
        );
    }
}

#[test]
fn a_long_stop_does_not_count_toward_retention() {
    for (file_hours, stop_hours, expected) in [(130, 120, 10), (100, 120, 0), (80, 0, 80)] {
        let files = [(LOG, file_hours), (TOPICS, stop_hours), (CHECKPOINT, 500)];
        let disk = Disk::with(&files.map(|(name, _)| (name, "")));
        for (name, hours) in files {
            disk.age(name, hours * 3600);
        }
        for _ in 0..2 {
            pause_retention(&disk).unwrap();
            let age = now().saturating_sub(disk.modified(LOG).unwrap());
            assert_eq!((age.as_secs() + 60) / 3600, expected);
        }
    }
}

#[test]
fn a_master_stays_intact_only_across_a_clean_stop() {
    for (is_recorded, later, is_intact) in [
        (true, "other", true),
        (false, "other", false),
        (true, ABORT, false),
        (true, LOCK, false),
    ] {
        let disk = Disk::with(&[(LOCK, "lock"), ("intact-since", "7 first\n")]);
        disk.age(LOCK, 900);
        if is_recorded {
            record_stop(&disk, 100);
            disk.age("last-stop", 10);
        }
        disk.put(later, "");
        let expected = is_intact.then(|| (100, "7 first".to_owned()));
        assert_eq!(continuity(&disk), expected, "{later}");
    }
}
