//! What a recorder sends to a bucket, and what readers find there.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use midships_backup::Result;
use midships_backup::codec::{DecryptionKeys, Encoding};
use midships_backup::continuous::recorder::{
    FullCopyBackoff, LogChainWriter, RecorderHost, RecorderLimits, RecordingStatus, StatusReporter,
};
use midships_backup::continuous::{
    BaseBackup, LogChain, RecordingDirectory, RecordingMetadata, StreamPosition, now,
};
use midships_backup::draft::BackupDestination;
use midships_backup::store::Store;
use midships_engine::task::TaskHandle;
use midships_model::redis::other_site::SiteStatus;

use super::bucket::Bucket;
use super::{in_task, write};

struct Process {
    settings: RecorderLimits,
    store: Store,
    is_stopping: Arc<AtomicBool>,
}

impl RecorderHost for Process {
    fn settings(&self) -> &RecorderLimits {
        &self.settings
    }

    fn destination(&self) -> Result<BackupDestination> {
        Ok(BackupDestination {
            store: self.store.clone(),
            encoding: Encoding::default(),
            installation: "a".to_owned(),
            trigger: "continuous",
        })
    }

    fn is_stopping(&self) -> bool {
        self.is_stopping.load(Ordering::Relaxed)
    }

    fn report(&self, _: &RecordingStatus) {}
}

/// Runs a recorder of one shard while `work` runs.
fn record(store: &Store, is_write_once: bool, work: impl Fn(&TaskHandle, &LogChainWriter) + Sync) {
    let mut settings = RecorderLimits::new(std::env::temp_dir(), |_| ());
    settings.tick = Duration::from_millis(50);
    settings.is_write_once = is_write_once;
    let is_stopping = Arc::<AtomicBool>::default();
    let reporter = StatusReporter::new(Process {
        settings,
        store: store.clone(),
        is_stopping: is_stopping.clone(),
    });
    let resumed =
        LogChainWriter::resume(&reporter, &mut FullCopyBackoff::new(Duration::ZERO)).unwrap();
    let writer = resumed.unwrap_or_else(|| {
        let mut head = RecordingMetadata::default();
        (head.installation, head.cursors) = ("a".to_owned(), vec![StreamPosition::default()]);
        LogChainWriter::begin(&reporter, head).unwrap()
    });
    let confirm = || {
        let (head, time) = (&mut writer.queue.state().head, now());
        head.until = time;
        head.confirm(time, 1, 0);
        Ok(true)
    };
    in_task(|control| {
        std::thread::scope(|scope| {
            scope.spawn(|| writer.upload(control));
            let worker = scope.spawn(|| work(control, &writer));
            scope.spawn(|| {
                let outcome = worker.join();
                is_stopping.store(true, Ordering::Relaxed);
                outcome.unwrap();
            });
            writer.run(control, &mut &confirm);
        });
    });
}

fn until(condition: impl Fn() -> bool) {
    let began = Instant::now();
    while !condition() {
        assert!(began.elapsed() < Duration::from_mins(1));
        std::thread::sleep(Duration::from_millis(10));
    }
}

fn chains(store: &Store) -> Vec<LogChain> {
    let timeline = RecordingDirectory::beside(store)
        .unwrap()
        .timeline()
        .unwrap();
    assert_eq!(timeline.problems, []);
    timeline.chains
}

fn add_base(control: &TaskHandle, writer: &LogChainWriter, ready: i64) {
    let created = writer.create_base(control, &|draft| {
        let mut contents = write(draft, b"x")?;
        BaseBackup::mark(&mut contents, ready, 0);
        Ok(contents)
    });
    created.unwrap();
}

/// Appends each byte in a segment of its own.
fn send(writer: &LogChainWriter, bytes: &[u8]) {
    for byte in bytes {
        writer.queue.append(0, &[*byte]);
        let next = writer.queue.state().head.segments + 1;
        until(|| writer.queue.state().head.segments >= next);
    }
}

fn log(chain: &LogChain) -> Vec<u8> {
    in_task(|control| {
        let (keys, mut bytes) = (DecryptionKeys::default(), Vec::new());
        let read = chain.read_log(control, &keys, &chain.bases[0], i64::MAX, &mut |frame| {
            bytes.extend(frame.bytes);
            Ok(())
        });
        read.map(|()| bytes).unwrap()
    })
}

/// `docs/disaster-recovery.md#requests-per-day` states these numbers.
#[test]
fn an_upload_takes_three_requests() {
    for (is_write_once, expected) in [
        (false, ["GET", "PUT", "PUT"]),
        (true, ["GET", "GET", "PUT"]),
    ] {
        let (bucket, store) = Bucket::start(false);
        record(&store, is_write_once, |_, writer| send(writer, b"a"));
        let before = chains(&store)[0].head.segments;
        record(&store, is_write_once, |_, writer| {
            until(|| writer.queue.state().is_store_up);
            send(writer, b"bcde");
        });
        let requests = std::mem::take(&mut bucket.lock().unwrap().requests);
        let uploads = usize::try_from(chains(&store)[0].head.segments - before).unwrap();
        let last = &requests[requests.len() - 3 * uploads..];
        assert_eq!(last, expected.repeat(uploads));
    }
}

/// Version 0.5.0 knows only `head.json`, after a rollback and as a standby.
#[test]
fn head_json_never_lags_by_more_than_the_upload_in_progress() {
    let (bucket, store) = Bucket::start(false);
    record(&store, false, |_, writer| {
        for pause in [0, 0, 700, 0, 100] {
            std::thread::sleep(Duration::from_millis(pause));
            send(writer, b"a");
            until(|| writer.queue.state().is_store_up);
            let objects = bucket.lock().unwrap().objects.clone();
            let (name, head) = objects.first_key_value().unwrap();
            let head: serde_json::Value = serde_json::from_slice(head).unwrap();
            assert!(name.ends_with("/head.json") && head["format"] == 1);
            assert!(head["segments"].as_u64().unwrap() + 2 >= objects.len() as u64);
        }
    });
}

#[test]
fn a_write_once_chain_survives_a_lost_response_and_a_restart_in_a_locked_bucket() {
    let (bucket, store) = Bucket::start(true);
    bucket.lock().unwrap().loses_response = Some("log-0/2");
    record(&store, true, |control, writer| {
        add_base(control, writer, 1);
        send(writer, b"abcde");
    });
    let known = chains(&store).remove(0);
    record(&store, true, |_, writer| send(writer, b"fgh"));
    let [chain] = &chains(&store)[..] else {
        panic!("the chain was not continued");
    };
    assert_eq!(log(chain), b"abcdefgh");
    let followed = known.read_head().unwrap().unwrap();
    assert_eq!(followed.segments, chain.head.segments);
    assert!(chain.write_head(&chain.head).is_err());
    let bucket = bucket.lock().unwrap();
    assert_eq!((bucket.overwrites, bucket.loses_response), (0, None));
    assert_eq!(bucket.count("DELETE"), 0);
}

#[test]
fn a_write_once_chain_continues_in_a_bucket_that_ignores_a_range_beyond_the_object() {
    let (bucket, store) = Bucket::start(true);
    bucket.lock().unwrap().ignores_long_ranges = true;
    record(&store, true, |control, writer| {
        add_base(control, writer, 1);
        send(writer, b"abc");
    });
    record(&store, true, |_, writer| send(writer, b"de"));
    let logs: Vec<_> = chains(&store).iter().map(log).collect();
    assert_eq!(logs, [b"abcde"]);
}

#[test]
fn a_locked_base_beyond_the_log_and_a_change_of_the_format_start_new_chains() {
    let (bucket, store) = Bucket::start(false);
    let start = |control: &TaskHandle, writer: &LogChainWriter| {
        add_base(control, writer, 1);
        send(writer, b"ab");
    };
    record(&store, false, start);
    bucket.lock().unwrap().is_locked = true;
    record(&store, true, |control, writer| {
        start(control, writer);
        add_base(control, writer, i64::MAX);
    });
    record(&store, true, start);
    let logs: Vec<_> = chains(&store).iter().map(log).collect();
    assert_eq!(logs, [b"ab"; 3]);
}

#[test]
fn a_recorder_stops_when_another_has_continued_its_chain() {
    for is_write_once in [false, true] {
        let (bucket, store) = Bucket::start(false);
        record(&store, is_write_once, |control, first| {
            add_base(control, first, 1);
            send(first, b"a");
            until(|| {
                chains(&store)
                    .first()
                    .is_some_and(|it| it.head.cursors[0].offset == 1)
            });
            // While its state is locked, the first recorder is as frozen as on a node that is cut off.
            let frozen = first.queue.state();
            until(|| {
                let requests = || bucket.lock().unwrap().requests.len();
                let before = requests();
                std::thread::sleep(Duration::from_millis(500));
                before == requests()
            });
            record(&store, is_write_once, |_, second| send(second, b"bc"));
            drop(frozen);
            first.queue.append(0, b"x");
            until(|| first.queue.state().head.ended.contains("took over"));
        });
        assert_eq!(log(&chains(&store)[0]), b"abc");
    }
}

#[test]
fn a_time_in_an_idle_period_is_awaited_and_no_keepalive_is_lost() {
    for is_write_once in [false, true] {
        let (_, store) = Bucket::start(false);
        record(&store, is_write_once, |control, writer| {
            add_base(control, writer, 1);
            until(|| writer.queue.state().is_store_up);
            let (began, before) = (Instant::now(), writer.queue.state().head.segments);
            for _ in 0..40 {
                writer.queue.append_keepalive(0, b".");
                std::thread::sleep(Duration::from_millis(25));
            }
            let uploads = writer.queue.state().head.segments - before;
            assert!(u128::from(uploads) <= 2 + began.elapsed().as_millis() / 475);

            let read = || {
                RecordingDirectory::beside(&store)
                    .unwrap()
                    .timeline()
                    .unwrap()
            };
            let time = now();
            read().await_writes(control, time).unwrap();
            assert_eq!(read().within_window(&store, time), Ok(time));
            assert_eq!(log(&read().chains[0]), [b'.'; 40]);
        });
    }
}

#[test]
fn a_chain_is_stale_only_after_the_pause_that_its_head_announces() {
    let mut chain = RecordingDirectory::beside(&Bucket::start(false).1)
        .unwrap()
        .chain("id");
    for (pause, age, expected) in [(0, 13, true), (27, 30, false), (27, 40, true)] {
        let head = serde_json::json!({"until": now() - age * 1_000_000, "pauseMilliseconds": pause * 1_000});
        chain.head = serde_json::from_value(head).unwrap();
        assert_eq!(chain.is_stale(), expected, "{pause} {age}");
    }
}

#[test]
fn a_write_once_presence_supersedes_the_single_file_and_expires() {
    for is_locked in [false, true] {
        let (bucket, store) = Bucket::start(is_locked);
        let (archive, mut presence) = (
            RecordingDirectory::beside(&store).unwrap(),
            SiteStatus::default(),
        );
        presence.updated = 1;
        archive.write_presence(&presence).unwrap();
        for time in 2..15 {
            (presence.updated, presence.is_promoted) = (time, time % 2 == 0);
            let retention = Duration::from_secs(30);
            archive.append_presence(&presence, retention).unwrap();
            assert_eq!(archive.presence().unwrap().as_ref(), Some(&presence));
        }
        let objects = &bucket.lock().unwrap().objects;
        assert_eq!(objects.len(), if is_locked { 14 } else { 4 });
        let single = &objects["release.continuous/presence.json"];
        let single: SiteStatus = serde_json::from_slice(single).unwrap();
        assert_eq!(single.is_promoted, !is_locked);
    }
}
