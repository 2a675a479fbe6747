//! `latest` and the retention after one broker group or shard has lost its data. The heads have the keys of version 0.5.0, except `shards`.

use midships_backup::continuous::{BaseBackup, RecordingDirectory, RecordingMetadata};
use midships_backup::draft::BackupDestination;
use midships_backup::metadata::{self, MetadataExport, MetadataFile};
use serde_json::{Value, json};
use tempfile::TempDir;

use super::{destination, in_task};

struct Release {
    directory: TempDir,
    ids: Vec<String>,
}

impl Release {
    fn new() -> Self {
        let directory = tempfile::tempdir().unwrap();
        std::fs::create_dir(directory.path().join("release")).unwrap();
        let ids = Vec::new();
        Self { directory, ids }
    }

    fn destination(&self) -> BackupDestination {
        destination(&self.directory.path().join("release"))
    }

    fn archive(&self) -> RecordingDirectory {
        RecordingDirectory::beside(&self.destination().store).unwrap()
    }

    /// Adds a window with one base, whose objects have these items.
    fn window(mut self, mut head: Value, base: &[u64]) -> Self {
        let number = i64::try_from(self.ids.len()).unwrap();
        self.ids.push(format!("20260131T0{number}0000Z-000000"));
        let chain = self.archive().chain(self.ids.last().unwrap());
        (head["installation"], head["through"]) = ("a".into(), (10 * number + 5).into());
        let head: RecordingMetadata = serde_json::from_value(head).unwrap();
        chain.write_head(&head).unwrap();
        let document = |(index, items): (usize, &u64)| MetadataFile {
            name: format!("part-{index}"),
            content: vec![0],
            items: *items,
        };
        let export = MetadataExport {
            product: "test".to_owned(),
            version: "1".to_owned(),
            documents: base.iter().enumerate().map(document).collect(),
        };
        let bases = BackupDestination {
            store: chain.base_store(),
            ..self.destination()
        };
        in_task(|control| {
            bases.create(control, &|draft| {
                let mut contents = metadata::write(draft, export.clone())?;
                BaseBackup::mark(&mut contents, 10 * number, 0);
                Ok(contents)
            })
        })
        .unwrap();
        self
    }

    /// Adds a RocketMQ window. Its base has the first `in_base` groups, and it ends with the first `live`.
    fn scaled(self, ends: &[u64], in_base: u64, live: usize) -> Self {
        let cursors = ends.iter().map(|end| json!({"id": "", "offset": end}));
        let logs = (0..ends.len()).map(|group| json!({"isRemoved": group >= live}));
        let (cursors, logs): (Value, Value) = (cursors.collect(), logs.collect());
        let head = json!({"keys": ends.iter().sum::<u64>(), "cursors": cursors, "logs": logs});
        self.window(head, &[in_base])
    }

    fn groups(self, ends: &[u64]) -> Self {
        self.scaled(ends, ends.len() as u64, ends.len())
    }

    /// Adds a Redis Cluster window. Its slots depend on the number of shards.
    fn shards(self, base: &[u64], end: &[u64], is_released: bool) -> Self {
        let cursor =
            |shard| json!({"slots": format!("{shard}/{}", end.len()), "id": "", "offset": 0});
        let cursors: Value = (0..end.len()).map(cursor).collect();
        let mut head: RecordingMetadata =
            serde_json::from_value(json!({"cursors": cursors})).unwrap();
        if is_released {
            head.confirm(1, end.iter().sum(), 0);
        } else {
            head.confirm_shards(1, end, 0);
        }
        self.window(json!(head), base)
    }

    /// Why `latest` is refused, and the windows that remain once all have expired. The retention must not change the refusal.
    fn verdict(&self) -> (String, Vec<usize>) {
        let timeline = || self.archive().timeline().unwrap();
        let refusal = || timeline().latest(&self.destination().store).err();
        let before = refusal();
        let newest = self.ids.last().unwrap();
        self.archive().trim(newest, i64::MAX).unwrap();
        assert_eq!(refusal(), before);
        let is_kept = |index: &usize| timeline().chains.iter().any(|it| it.id == self.ids[*index]);
        let kept = (0..self.ids.len()).filter(is_kept).collect();
        (before.map(|it| it.why).unwrap_or_default(), kept)
    }

    #[track_caller]
    fn assert_refused(&self, part: &str, kept: &[usize]) {
        let (why, found) = self.verdict();
        assert!(why.contains(part), "{why}");
        assert_eq!(found, kept);
    }

    #[track_caller]
    fn assert_accepted(&self) {
        assert_eq!(self.verdict(), (String::new(), vec![self.ids.len() - 1]));
    }
}

#[test]
fn the_loss_of_any_group_is_noticed_whatever_its_share() {
    for (lost, size) in [(0, 1), (1, 200), (2, 299)] {
        let mut ends = [300; 3];
        ends[lost] = size;
        let release = Release::new().groups(&ends).groups(&ends);
        ends = ends.map(|end| end * 9);
        ends[lost] = 0;
        let release = release.groups(&ends).groups(&ends);
        release.assert_refused(&format!("broker group {lost} ends at 0"), &[1, 3]);
    }
}

#[test]
fn each_group_keeps_its_own_last_good_window() {
    let release = Release::new()
        .groups(&[900, 100, 100])
        .groups(&[900, 0, 100]);
    let release = release.groups(&[900, 0, 0]);
    release.assert_refused("broker group 2", &[0, 1, 2]);
    let release = Release::new().groups(&[900, 100]).groups(&[900, 10]);
    let release = release.groups(&[900, 0]);
    release.assert_refused("broker group 1", &[0, 1, 2]);
}

#[test]
fn a_reinstall_with_fewer_groups_does_not_hide_a_lost_one() {
    let release = Release::new().groups(&[900, 200]).groups(&[900]);
    let (refusal, _) = release.groups(&[900, 0]).verdict();
    assert!(refusal.contains("group 1"), "{refusal}");
}

#[test]
fn a_scale_in_does_not_hide_that_the_group_was_lost_before() {
    let release = Release::new().groups(&[900, 200]);
    let (refusal, _) = release.scaled(&[900, 0], 2, 1).verdict();
    assert!(refusal.contains("group 1"), "{refusal}");
}

#[test]
fn scaling_and_a_failover_are_no_loss() {
    let start = || Release::new().groups(&[100, 900]);
    start().groups(&[99, 890]).assert_accepted();
    start().groups(&[100, 900, 0]).assert_accepted();
    let scaled_in = || start().scaled(&[100, 900], 2, 1);
    scaled_in().assert_accepted();
    scaled_in().groups(&[100]).assert_accepted();
    scaled_in().groups(&[100, 0]).assert_accepted();
    start().scaled(&[100, 0], 1, 2).assert_accepted();
    // Nothing shows that this group was drained.
    start()
        .groups(&[100])
        .assert_refused("the commit logs", &[0, 1]);
}

#[test]
fn the_loss_of_a_shard_is_noticed_with_and_without_its_count_in_the_head() {
    let (full, lost) = ([100; 3], [100, 0, 100]);
    for is_released in [true, false] {
        for (base, end) in [(full, lost), ([0; 3], lost), (full, [140, 20, 140])] {
            let release = Release::new().shards(&base, &full, is_released);
            let release = release.shards(&lost, &end, is_released);
            release.assert_refused("in the shard with the slots 1/3", &[0, 1]);
        }
    }
    let flushed = Release::new().shards(&full, &lost, false);
    flushed.assert_refused("only 0 of the 100 keys", &[0]);
}

#[test]
fn resharding_hash_tags_and_tiny_shards_are_no_loss() {
    for is_released in [true, false] {
        for (base, end, next) in [
            ([150, 150, 150], [150, 150, 150], &[225, 225, 0, 0][..]),
            ([150, 150, 150], [150, 150, 150], &[450]),
            ([0, 0, 0], [300, 0, 0], &[290, 0, 0]),
            ([100, 100, 3], [100, 100, 3], &[100, 100, 0]),
        ] {
            let release = Release::new().shards(&base, &end, is_released);
            release.shards(next, next, is_released).assert_accepted();
        }
    }
}
