//! Downloads a recording whose segments are damaged before or after they were verified.

use std::fs;
use std::path::{Path, PathBuf};

use midships_backup::codec::{Compression, DecryptionKeys, Encoding};
use midships_backup::continuous::{
    BaseBackup, RecordingDirectory, RecordingMetadata, ReplicationFrame, SegmentBuffer,
};
use midships_backup::draft::BackupDestination;
use midships_backup::metadata::{self, MetadataExport, MetadataFile};
use midships_backup::store::Store;
use midships_backup_brokers::messages::ContinuousBackup;
use midships_backup_redis::continuous::point::RecoveryTarget;
use midships_engine::report::Outcome;
use midships_engine::task::{TaskHandle, TaskOptions};
use serde_json::json;

use super::{download, write};

const RECORD: usize = 64 << 10;
/// The first segment is larger than the restore's buffer, so a part of it is written before its end is read.
const FIRST_SEGMENT: usize = 25 << 20;
const LOG: usize = FIRST_SEGMENT + RECORD;
const TOPIC: &str = "orders";

/// A commit log with one queue, whose bodies repeat `filler`.
fn commit_log(filler: u8) -> Vec<u8> {
    let body = vec![filler; RECORD - 91 - TOPIC.len()];
    let size = |count: usize| u32::try_from(count).unwrap().to_be_bytes();
    let record = |offset: usize| {
        [
            &size(RECORD)[..],
            &0xdaa3_20a7_u32.to_be_bytes(),
            &[0; 12],
            &(offset as u64).to_be_bytes(),
            &((offset * RECORD) as u64).to_be_bytes(),
            &[0; 48],
            &size(body.len()),
            &body,
            &size(TOPIC.len())[3..],
            TOPIC.as_bytes(),
            &[0; 2],
        ]
        .concat()
    };
    (0..LOG / RECORD).map(record).collect::<Vec<_>>().concat()
}

/// Stores a recording of `log` beside `release`, and returns the paths of its two segments.
fn record(control: &TaskHandle, release: &Path, log: &[u8]) -> [PathBuf; 2] {
    fs::create_dir(release).unwrap();
    let (store, id) = (Store::directory(release), RecordingDirectory::new_id());
    let chain = RecordingDirectory::beside(&store.unwrap())
        .unwrap()
        .chain(&id);
    // Without compression, only a checksum can detect a changed body.
    let encoding = Encoding::new(Compression::None, &[]).unwrap();
    for (number, offsets) in (0..).zip([0..FIRST_SEGMENT, FIRST_SEGMENT..LOG]) {
        let mut buffer = SegmentBuffer::new(release).unwrap();
        for offset in offsets.step_by(RECORD) {
            let frame = ReplicationFrame {
                shard: 0,
                time: 1,
                offset: offset as u64,
                bytes: &log[offset..offset + RECORD],
            };
            buffer.push(frame).unwrap();
        }
        chain
            .write_segment(control, &encoding, number, &buffer)
            .unwrap();
    }
    let mut head = RecordingMetadata::default();
    (head.segments, head.through, head.until, head.last_frame) = (2, 1, 1, 1);
    head.keys = LOG as u64;
    chain.write_head(&head).unwrap();
    let topics = json!({"topicConfigTable": {TOPIC: {"readQueueNums": 1}}}).to_string();
    let sample = json!({"fileSize": 32 << 20, "tables": {"topics.json": topics}});
    let destination = BackupDestination {
        store: chain.base_store(),
        encoding,
        installation: String::new(),
        trigger: "continuous",
    };
    let base = destination.create(control, &|draft| {
        let export = MetadataExport {
            product: "rocketmq".to_owned(),
            version: String::new(),
            documents: vec![MetadataFile {
                name: "base.json".to_owned(),
                content: json!({"groups": [{"sample": sample}]}).to_string().into(),
                items: 1,
            }],
        };
        let mut contents = metadata::write(draft, export)?;
        BaseBackup::mark(&mut contents, 1, 0);
        Ok(contents)
    });
    base.unwrap();
    let directory = release.with_extension("continuous").join(id).join("log-0");
    ["0", "1"].map(|name| directory.join(name))
}

fn entries(directory: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(directory).unwrap();
    entries.map(|entry| entry.unwrap().path()).collect()
}

fn check(control: &TaskHandle, home: &Path) {
    let (release, log) = (home.join("release"), commit_log(1));
    let [first, second] = record(control, &release, &log);
    let [foreign, _] = record(control, &home.join("other"), &commit_log(2));
    let source = || {
        (
            Store::directory(&release).unwrap(),
            DecryptionKeys::default(),
        )
    };
    let (store, identities) = source();
    let recording = ContinuousBackup::read(control, store, identities, i64::MIN, "").unwrap();
    let point = recording.end_of(control, None).unwrap();
    let plan = recording.verify(control, point).unwrap();

    let (target, intact) = (home.join("target"), fs::read(&first).unwrap());
    let mut flipped = intact.clone();
    flipped[RECORD / 2] ^= 1;
    let mut damages = vec![
        flipped,
        fs::read(second).unwrap(),
        intact[..intact.len() - 1].to_vec(),
    ];
    for damaged in &damages {
        fs::write(&first, damaged).unwrap();
        let problem = download(control, source(), &RecoveryTarget::Latest, &target).unwrap_err();
        assert!(problem.object.ends_with("log-0/0"), "{problem:?}");
        assert!(!target.exists());
    }

    // This segment has a valid checksum, so only the comparison with the first read refuses it.
    damages.insert(0, fs::read(foreign).unwrap());
    let (group, mut staged) = (target.join("group-0"), PathBuf::new());
    for damaged in &damages {
        fs::write(&first, damaged).unwrap();
        let problem = write(control, (&plan, point), 0..1, &target).unwrap_err();
        assert!(problem.why.contains("has changed"), "{problem:?}");
        assert!(problem.remedy.starts_with("retry"), "{problem:?}");
        // A broker starts on `store` or `replacement`, and a stage without `checkpoint` becomes neither.
        assert_eq!(entries(&group), [group.join("restore")]);
        let stage = entries(&group.join("restore")).remove(0);
        assert!(!stage.join("checkpoint").exists());
        staged = stage.join(format!("commitlog/{:020}", 0));
        assert!(log.starts_with(&fs::read(&staged).unwrap_or_default()));
    }

    // A failed restore leaves what a killed one does, except that a kill can also cut a write short.
    let file = fs::OpenOptions::new().write(true).open(&staged).unwrap();
    file.set_len(file.metadata().unwrap().len() - 1).unwrap();
    fs::write(&first, intact).unwrap();
    let check_retry = || {
        download(control, source(), &RecoveryTarget::Latest, &target).unwrap();
        let restored = fs::read(group.join(format!("store/commitlog/{:020}", 0))).unwrap();
        assert!(restored.starts_with(&log));
    };
    check_retry();

    // Version 0.6.0 staged bytes before it had verified them.
    fs::remove_dir_all(&target).unwrap();
    fs::create_dir_all(staged.parent().unwrap()).unwrap();
    fs::write(&staged, &commit_log(2)[..FIRST_SEGMENT]).unwrap();
    let mark = staged.ancestors().nth(2).unwrap().join("midships-digest");
    fs::write(mark, format!("{}\n", plan.groups[0].digest())).unwrap();
    check_retry();
}

#[test]
fn a_damaged_segment_is_refused_and_none_of_its_bytes_reaches_a_store_after_a_retry() {
    let home = tempfile::tempdir().unwrap();
    let task = TaskOptions {
        name: "test",
        yields: false,
        log: |_| (),
    };
    let outcome = task.run_detached(&|control| {
        check(control, home.path());
        Ok(String::new())
    });
    assert!(matches!(outcome, Outcome::Done { .. }), "{outcome:?}");
}
