//! Backups in a temporary directory: formats, damage and retention.

#![allow(clippy::unwrap_used, reason = "a test that cannot continue fails")]

mod bucket;
mod losses;
mod recorder;
mod s3;
mod uploads;

use std::fs;
use std::path::Path;
use std::sync::OnceLock;

use age::secrecy::ExposeSecret;
use midships_backup::Result;
use midships_backup::catalog::BackupCatalog;
use midships_backup::codec::{Compression, DecryptionKeys, Encoding};
use midships_backup::draft::{BackupDestination, BackupWriter};
use midships_backup::manifest::{BackupContents, Manifest};
use midships_backup::metadata::{self, MetadataExport, MetadataFile};
use midships_backup::retention::Retention;
use midships_backup::source::RestoreSource;
use midships_backup::store::Store;
use midships_engine::step::Problem;
use midships_engine::task::{TaskHandle, TaskOptions};

const FIXTURE: &str = include_str!("../format-1/20260131T020000Z-0013fa/manifest.json");

fn in_task<T: Send + Sync>(work: impl Fn(&TaskHandle) -> T + Sync) -> T {
    let result = OnceLock::new();
    let _ = TaskOptions {
        name: "test",
        yields: false,
        log: |_| (),
    }
    .run_detached(&|control| {
        result.get_or_init(|| work(control));
        Ok(String::new())
    });
    result.into_inner().unwrap()
}

fn destination(path: &Path) -> BackupDestination {
    BackupDestination {
        store: Store::directory(path).unwrap(),
        encoding: Encoding::default(),
        installation: "a".to_owned(),
        trigger: "schedule",
    }
}

fn write(draft: &BackupWriter, content: &[u8]) -> Result<BackupContents> {
    let documents = vec![MetadataFile {
        name: "data".to_owned(),
        content: content.to_vec(),
        items: content.len() as u64,
    }];
    metadata::write(
        draft,
        MetadataExport {
            product: "test".to_owned(),
            version: "1".to_owned(),
            documents,
        },
    )
}

fn create(destination: &BackupDestination, content: &[u8]) -> Manifest {
    in_task(|control| destination.create(control, &|draft| write(draft, content))).unwrap()
}

fn read(store: &Store, identities: DecryptionKeys) -> Result<Vec<u8>> {
    let source = RestoreSource::backup(store, "latest", identities)?;
    Ok(in_task(|control| metadata::read(control, &source))?
        .remove(0)
        .content)
}

#[allow(deprecated, reason = "the product uses X25519 keys")]
fn key_pair() -> (String, DecryptionKeys) {
    let key = age::x25519::Identity::generate();
    let file = format!("# comment\n{}\n", key.to_string().expose_secret());
    (
        key.to_public().to_string(),
        DecryptionKeys::parse(&file, "key").unwrap(),
    )
}

/// Never regenerate the fixture. Add one for each new format.
#[test]
fn format_1_is_read_and_written_unchanged() {
    let store = Store::directory(Path::new("tests/format-1")).unwrap();
    assert!(
        read(&store, DecryptionKeys::default())
            .unwrap()
            .starts_with(b"REDIS0010")
    );
    let manifest = BackupCatalog::read(&store).unwrap().find("latest").unwrap();
    assert_eq!(
        serde_json::to_string_pretty(&manifest).unwrap(),
        FIXTURE.trim_end()
    );
}

#[test]
fn new_fields_are_ignored_but_newer_formats_and_paths_are_refused() {
    let parse = |old, new| Manifest::parse(FIXTURE.replace(old, new).as_bytes(), "manifest");
    assert!(parse("\"format\": 1", "\"format\": 1, \"later\": []").is_ok());
    assert!(
        parse("\"format\": 1", "\"format\": 2")
            .unwrap_err()
            .why
            .contains("format 2 is newer")
    );
    assert!(parse("shard-0", "../shard-0").is_err());
}

#[test]
fn every_encoding_is_read_back_and_its_damage_is_named() {
    let (recipient, identities) = key_pair();
    for compression in [Compression::Zstd, Compression::Gzip, Compression::None] {
        for recipients in [vec![], vec![recipient.clone()]] {
            let directory = tempfile::tempdir().unwrap();
            let to = BackupDestination {
                encoding: Encoding::new(compression, &recipients).unwrap(),
                ..destination(directory.path())
            };
            let manifest = create(&to, b"some content");
            assert_eq!(
                read(&to.store, identities.clone()).unwrap(),
                b"some content"
            );
            let refusal = |identities| read(&to.store, identities).unwrap_err().why;
            if manifest.encrypted {
                assert!(refusal(key_pair().1).contains("a different key"));
                assert!(refusal(DecryptionKeys::default()).contains("no private key"));
            }
            let path = directory
                .path()
                .join(&manifest.id)
                .join(&manifest.contents.objects[0].file);
            let mut bytes = fs::read(&path).unwrap();
            bytes[10] ^= 1;
            fs::write(&path, &bytes).unwrap();
            assert!(refusal(identities.clone()).contains("SHA-256"));
            fs::write(&path, &bytes[..10]).unwrap();
            assert!(refusal(identities.clone()).contains("truncated"));
            fs::remove_file(&path).unwrap();
            assert!(refusal(identities.clone()).contains("missing"));
        }
    }
}

#[test]
fn objects_around_the_part_size_are_complete() {
    for size in [5 << 20, (5 << 20) + 1, 10 << 20] {
        let directory = tempfile::tempdir().unwrap();
        let to = BackupDestination {
            encoding: Encoding::new(Compression::None, &[]).unwrap(),
            ..destination(directory.path())
        };
        let content = &b"0123456".repeat(size / 7 + 1)[..size];
        create(&to, content);
        assert!(read(&to.store, DecryptionKeys::default()).is_ok_and(|found| found == content));
    }
}

#[test]
fn a_partial_backup_is_never_listed_and_is_removed() {
    let directory = tempfile::tempdir().unwrap();
    let to = destination(directory.path());
    let failing = |draft: &BackupWriter| {
        write(draft, b"x")?;
        assert_eq!(BackupCatalog::read(&to.store)?.ids().count(), 0);
        Err(Problem::new("server", "down", "retry"))
    };
    assert_eq!(
        in_task(|control| to.create(control, &failing))
            .unwrap_err()
            .why,
        "down"
    );
    assert_eq!(fs::read_dir(directory.path()).unwrap().count(), 0);
}

#[test]
fn retention_deletes_only_what_newer_good_backups_replace() {
    let directory = tempfile::tempdir().unwrap();
    let own = destination(directory.path());
    let id = |day: u8| format!("202001{day:02}T000000Z-000000");
    let path = |day| directory.path().join(id(day));
    let dated = |day, to: &BackupDestination, content| {
        fs::rename(directory.path().join(create(to, content).id), path(day)).unwrap();
    };
    dated(
        1,
        &BackupDestination {
            installation: "earlier".to_owned(),
            ..own.clone()
        },
        &b"x"[..],
    );
    dated(
        2,
        &BackupDestination {
            trigger: "upgrade",
            ..own.clone()
        },
        b"x",
    );
    for day in 3..=13 {
        dated(day, &own, if day <= 6 { b"x" } else { b"" });
    }
    // 5 was abandoned, 11 is damaged, and 12 may still be running.
    for (day, file) in [
        (5, "manifest.json"),
        (11, "data.zst"),
        (12, "manifest.json"),
    ] {
        fs::remove_file(path(day).join(file)).unwrap();
    }
    fs::create_dir(directory.path().join("unrelated")).unwrap();
    let newest = BackupCatalog::read(&own.store)
        .unwrap()
        .find("latest")
        .unwrap();
    let refusal = BackupCatalog::read(&own.store).unwrap().check_latest();
    assert!(refusal.unwrap_err().why.contains(&id(6)));
    let remaining = |keep_last, keep_days| {
        let retention = Retention {
            keep_last,
            keep_days,
            pinned: vec![id(3)],
        };
        in_task(|control| retention.apply(control, &own.store, &newest)).unwrap();
        (1..=13)
            .filter(|day| path(*day).exists())
            .collect::<Vec<_>>()
    };
    assert_eq!(remaining(1, 5), [1, 2, 3, 6, 9, 10, 11, 12, 13]);
    assert_eq!(remaining(2, 0), [1, 2, 3, 6, 10, 11, 12, 13]);
    assert_eq!(remaining(0, 0), [1, 2, 3, 6, 11, 12, 13]);
    assert!(directory.path().join("unrelated").exists());
}

#[test]
fn backups_of_damaged_data_do_not_replace_the_last_good_one() {
    for (trigger, content) in [("manual", &b"x"[..]), ("during-restore", b"xxxx")] {
        let directory = tempfile::tempdir().unwrap();
        let own = destination(directory.path());
        let good = directory.path().join("20200101T000000Z-000000");
        fs::rename(directory.path().join(create(&own, b"xxxxx").id), &good).unwrap();
        let newest = create(
            &BackupDestination {
                trigger,
                ..own.clone()
            },
            content,
        );
        let retention = Retention {
            keep_last: 1,
            keep_days: 0,
            pinned: Vec::new(),
        };
        in_task(|control| retention.apply(control, &own.store, &newest)).unwrap();
        assert!(good.exists(), "{trigger}");
        let latest = BackupCatalog::read(&own.store).unwrap().check_latest();
        assert!(latest.unwrap_err().remedy.contains("instead of latest"));
    }
}

/// Creates one backup per day, with these triggers and item counts.
fn series(path: &Path, backups: &[(&'static str, Option<u64>)]) -> Vec<Manifest> {
    let dated = |(&(trigger, items), day): (_, u8)| {
        let to = BackupDestination {
            trigger,
            ..destination(path)
        };
        let produce = |draft: &BackupWriter| {
            let mut contents = write(draft, b"x")?;
            contents.objects[0].items = items;
            Ok(contents)
        };
        let created = in_task(|control| to.create(control, &produce)).unwrap();
        let id = format!("202001{day}T000000Z-000000");
        fs::rename(path.join(&created.id), path.join(&id)).unwrap();
        Manifest { id, ..created }
    };
    backups.iter().zip(10..).map(dated).collect()
}

#[test]
fn latest_asks_for_an_id_after_a_collapse() {
    for (items, is_accepted) in [(1, false), (4_999, false), (5_000, true)] {
        let directory = tempfile::tempdir().unwrap();
        let backups = series(
            directory.path(),
            &[10_000, items, items].map(|count| ("schedule", Some(count))),
        );
        let checked = BackupCatalog::read(&destination(directory.path()).store)
            .unwrap()
            .check_latest();
        assert_eq!(checked.is_ok(), is_accepted, "{items}");
        assert!(
            checked
                .err()
                .is_none_or(|it| it.why.contains(&backups[0].id))
        );
    }
}

#[test]
fn latest_skips_the_backup_before_an_overwrite() {
    let directory = tempfile::tempdir().unwrap();
    let backups = series(
        directory.path(),
        &[("manual", Some(5)), ("before-restore", Some(50))],
    );
    let store = destination(directory.path()).store;
    let catalog = BackupCatalog::read(&store).unwrap();
    catalog.check_latest().unwrap();
    assert_eq!(catalog.find("latest").unwrap(), backups[0]);
    assert_eq!(catalog.find(&backups[1].id).unwrap(), backups[1]);
}

#[test]
fn unreadable_backups_never_displace_readable_ones() {
    let directory = tempfile::tempdir().unwrap();
    let backups = series(
        directory.path(),
        &[Some(5), Some(5), None, None, None].map(|items| ("schedule", items)),
    );
    let retention = Retention {
        keep_last: 2,
        keep_days: 0,
        pinned: Vec::new(),
    };
    in_task(|control| retention.apply(control, &destination(directory.path()).store, &backups[4]))
        .unwrap();
    let kept: Vec<_> = backups
        .iter()
        .map(|it| directory.path().join(&it.id).exists())
        .collect();
    assert_eq!(kept, [true, true, false, true, true]);
}

#[test]
fn latest_is_never_the_data_that_a_restore_replaced() {
    let directory = tempfile::tempdir().unwrap();
    let backups = series(directory.path(), &[("before-restore", Some(3))]);
    let store = destination(directory.path()).store;
    let refusal = BackupCatalog::read(&store)
        .unwrap()
        .check_latest()
        .unwrap_err();
    assert!(refusal.why.contains(&backups[0].id) && refusal.why.contains("a restore replaced"));
}

#[test]
fn a_source_is_read_from_the_store_once_if_it_was_intact_and_there_is_room() {
    let content = b"0123456".repeat(1 << 20);
    let (recipient, key) = key_pair();
    for (is_encrypted, room, is_kept) in [
        (false, 8, true),
        (false, 4, false),
        (true, 4, true),
        (true, 0, false),
    ] {
        let directory = tempfile::tempdir().unwrap();
        let mut to = destination(directory.path());
        let recipients = Vec::from_iter(is_encrypted.then(|| recipient.clone()));
        to.encoding = Encoding::new(Compression::Zstd, &recipients).unwrap();
        let manifest = create(&to, &content);
        let file = directory
            .path()
            .join(&manifest.id)
            .join(&manifest.contents.objects[0].file);
        // Unlike a workstation's disk, this file system is nearly always empty.
        let store = to.store.clone().spooling("/dev/shm".into(), room << 20);
        let source = RestoreSource::backup(&store, "latest", key.clone())
            .unwrap()
            .keeping_copies();
        let read = || {
            in_task(|control| metadata::read(control, &source)).map(|mut it| it.remove(0).content)
        };

        let intact = fs::read(&file).unwrap();
        fs::write(&file, [&intact[..], &intact[..]].concat()).unwrap();
        assert!(read().is_err(), "damage is neither accepted nor kept");
        fs::write(&file, intact).unwrap();
        assert!(read().unwrap() == content);
        fs::remove_file(&file).unwrap();
        assert_eq!(
            read().is_ok_and(|again| again == content),
            is_kept,
            "{is_encrypted} {room}"
        );
    }
}
