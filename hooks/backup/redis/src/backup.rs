//! Streams a snapshot of every shard into a backup, and verifies stored snapshots.

use std::io::{self, Read};
use std::time::{Duration, Instant};

use midships_backup::Result;
use midships_backup::codec::damaged;
use midships_backup::draft::{BackupDestination, BackupWriter, ObjectWriter};
use midships_backup::manifest::{BackupContents, BackupFile, Manifest};
use midships_client_redis::size::DataSetSize;
use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;
use midships_rdb::{Error, FileMetadata, RdbVersion, Reader};

use crate::connection::unavailable;
use crate::snapshot::{Snapshot, SnapshotRequest};
use crate::threads::{self, STREAMS};
use crate::topology::{ServerEndpoints, Shard};
use crate::{pause, scan};

/// How long a replica may take to receive the writes that preceded the backup.
const CATCH_UP: Duration = Duration::from_secs(10);
const ATTEMPTS: u32 = 3;

/// Creates a backup. A `write_pause` above zero captures all shards at the same instant.
///
/// # Errors
/// When the servers are not ready, or repeated attempts fail.
pub fn create(
    control: &TaskHandle,
    servers: &ServerEndpoints,
    destination: &BackupDestination,
    write_pause: Duration,
) -> Result<Manifest> {
    let mut attempt = 1;
    loop {
        let created = if let Some(standby) = servers.disconnected_standby() {
            destination.create(control, &|draft| {
                scan::capture(control, servers, &standby, draft)
            })
        } else {
            let shards = servers.shards(control)?;
            destination.create(control, &|draft| {
                capture(
                    control,
                    servers,
                    &shards,
                    draft,
                    (write_pause, STREAMS),
                    &|shard| request(control, servers, shard),
                )
            })
        };
        match created {
            Err(Problem { object, why, .. }) if attempt < ATTEMPTS => {
                control.pause(Duration::from_secs(2))?;
                control.log(&format!(
                    "attempt {attempt} of {ATTEMPTS} failed: {object}: {why}"
                ));
                attempt += 1;
            }
            result => return result,
        }
    }
}

/// Stores one snapshot per shard in the unfinished backup. Without a write pause, `streams` shards
/// are read at a time.
pub(crate) fn capture(
    control: &TaskHandle,
    servers: &ServerEndpoints,
    shards: &[Shard],
    draft: &BackupWriter,
    (write_pause, streams): (Duration, usize),
    request: &(dyn Fn(&Shard) -> Result<SnapshotRequest> + Sync),
) -> Result<BackupContents> {
    control.begin("streaming snapshots", 0);
    let store = |index: usize, snapshot| store(control, draft, index, &shards[index], snapshot);
    let (objects, consistent) = if write_pause.is_zero() || shards.len() == 1 {
        let objects = threads::map(shards, streams, |index, shard| {
            store(index, request(shard)?.start(control)?)
        })?;
        (objects, shards.len() == 1)
    } else {
        let requests = shards.iter().map(request).collect::<Result<_>>()?;
        let (snapshots, consistent) =
            pause::start_together(control, servers, shards, requests, write_pause)?;
        // Read all snapshots in parallel. They have all started, and a server disconnects a reader
        // that stalls.
        (threads::map(snapshots, shards.len(), store)?, consistent)
    };
    let layout = |shards: &[Shard]| {
        shards
            .iter()
            .map(|shard| shard.slots.clone())
            .collect::<Vec<_>>()
    };
    if shards[0].slots.is_some() && layout(&servers.shards(control)?) != layout(shards) {
        return Err(unavailable("the cluster", "slots moved during the backup"));
    }
    let (product, version) = shards[0].head.product();
    Ok(BackupContents {
        product: product.to_owned(),
        version: version.to_owned(),
        consistent,
        objects,
    })
}

/// Chooses a replica that has every write from before the backup, or else the master.
pub(crate) fn request(
    control: &TaskHandle,
    servers: &ServerEndpoints,
    shard: &Shard,
) -> Result<SnapshotRequest> {
    control.permit()?;
    for replica in &shard.replicas {
        if let Ok(mut request) = SnapshotRequest::prepare(servers, replica)
            && threads::poll(control, Instant::now() + CATCH_UP, &mut || {
                request.has_reached(shard.head.offset())
            }) == Ok(true)
        {
            return Ok(request);
        }
    }
    control.permit()?;
    SnapshotRequest::prepare(servers, &shard.head)
}

/// Uploads the bytes of a snapshot while the RDB reader consumes them.
struct UploadingReader<'a> {
    control: &'a TaskHandle,
    snapshot: Snapshot,
    writer: ObjectWriter<'a>,
    failure: Option<Problem>,
}

/// The manifest detail with the number of keys that had no expiry just before the snapshot.
pub(crate) const PERMANENT_KEYS: &str = "permanentKeys";

impl Read for UploadingReader<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let copied = self.snapshot.read(self.control, buffer).and_then(|count| {
            self.writer.append(&buffer[..count])?;
            self.control.advance(count as u64).map(|()| count)
        });
        copied.map_err(|problem| io::Error::other(self.failure.insert(problem).why.clone()))
    }
}

pub(crate) fn store(
    control: &TaskHandle,
    draft: &BackupWriter,
    index: usize,
    shard: &Shard,
    snapshot: Snapshot,
) -> Result<BackupFile> {
    let name = format!("shard-{index}.rdb");
    let server = snapshot.server.clone();
    let role = if server.is_master() {
        "master"
    } else {
        "replica"
    };
    control.log(&format!("{name}: reading from {role} {}", server.address));
    let writer = draft.object(&name, server.number("used_memory"))?;
    let mut tee = UploadingReader {
        control,
        snapshot,
        writer,
        failure: None,
    };
    let (format, origin, items) = inspect(control, &name, &mut tee).map_err(|error| {
        tee.failure
            .take()
            .unwrap_or_else(|| unavailable(&server.address, error))
    })?;
    // Read the transfer's end marker. Closing the connection before it would make the server log a
    // failed transfer.
    let _ = tee.snapshot.read(control, &mut [0; 128]);
    let details = [
        ("rdbVersion", Some(format.0.to_string())),
        ("slots", shard.slots.as_ref().map(ToString::to_string)),
        (
            "databases",
            tee.snapshot.databases.map(|count| count.to_string()),
        ),
        ("replicationOffset", Some(tee.snapshot.offset.to_string())),
        ("replicationId", Some(tee.snapshot.id.clone())),
        (
            "streamDatabase",
            origin.stream_database.map(|number| number.to_string()),
        ),
        ("usedMemory", Some(server.text("used_memory").to_owned())),
        (
            PERMANENT_KEYS,
            DataSetSize::of(&server.info)
                .permanent
                .map(|keys| keys.to_string()),
        ),
        ("role", Some(role.to_owned())),
    ];
    let usage = tee.snapshot.usage;
    drop(tee.snapshot);
    let details = details
        .into_iter()
        .chain(usage.details())
        .filter_map(|(key, value)| Some((key.to_owned(), value?)))
        .collect();
    Ok(BackupFile {
        items,
        details,
        ..tee.writer.finish()?
    })
}

/// Verifies the checksum and counts the keys. A file from a newer server is still stored, but without a count.
fn inspect(
    control: &TaskHandle,
    name: &str,
    content: &mut dyn Read,
) -> std::result::Result<(RdbVersion, FileMetadata, Option<u64>), Error> {
    let mut reader = Reader::new(content)?;
    match reader.count_keys() {
        Err(error @ Error::Unsupported { .. }) => {
            reader.skip_rest()?;
            control.log(&format!("WARNING: {name}: {error}; a server can load this file, but this version cannot restore it"));
            Ok((reader.format(), reader.origin(), None))
        }
        keys => Ok((reader.format(), reader.origin(), Some(keys?))),
    }
}

/// Parses the decoded content of a stored object, and compares its key count with the manifest.
///
/// # Errors
/// When the content is damaged or unsupported, or the key count differs.
pub fn verify(object: &BackupFile, content: &mut dyn Read) -> Result<()> {
    let keys = Reader::new(content).and_then(|mut reader| reader.count_keys());
    check_count(object, keys.map_err(|error| unreadable(object, &error))?)
}

pub(crate) fn check_count(object: &BackupFile, keys: u64) -> Result<()> {
    match object.items {
        Some(items) if items != keys => Err(damaged(
            &object.file,
            format!("{keys} keys, but the manifest records {items}"),
        )),
        _ => Ok(()),
    }
}

pub(crate) fn unreadable(object: &BackupFile, error: &Error) -> Problem {
    match error {
        Error::Unsupported { .. } => Problem::new(
            &object.file,
            error,
            "use a newer midships, or load the file into the kind of server that wrote it",
        ),
        _ => damaged(&object.file, error),
    }
}
