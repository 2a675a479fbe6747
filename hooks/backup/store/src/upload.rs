//! A streaming upload with bounded memory, which is aborted unless it is completed.

use std::io::{self, Write};
use std::time::{Duration, Instant};

use midships_engine::task::TaskHandle;
use object_store::path::Path;
use object_store::{MultipartUpload, ObjectStoreExt};
use ring::digest::{Context, SHA256};
use tokio::sync::OwnedSemaphorePermit;
use tokio::task::JoinSet;

use crate::spool::SpooledParts;
use crate::store::Store;

/// S3 requires parts of at least 5 MiB, and at most 10,000 of them.
const MIN_PART: usize = 5 << 20;
const PLANNED_PARTS: u64 = 9_000;
const ABORT_TIMEOUT: Duration = Duration::from_secs(5);
/// How long a part waits for the store before it is spooled.
const PATIENCE: Duration = Duration::from_millis(50);
const TICK: Duration = Duration::from_secs(1);
const PROGRESS_INTERVAL: Duration = Duration::from_secs(5);

pub(crate) struct Upload {
    store: Store,
    path: Path,
    part_size: usize,
    buffer: Vec<u8>,
    /// The complete upload parts that wait on local disk. They precede the bytes in `buffer`.
    backlog: SpooledParts,
    multipart: Option<Box<dyn MultipartUpload>>,
    parts: JoinSet<object_store::Result<()>>,
    size: u64,
    digest: Context,
}

impl Upload {
    pub(crate) fn new(store: &Store, file: &str, expected_bytes: u64) -> Self {
        Self {
            store: store.clone(),
            path: store.path(file),
            part_size: usize::try_from(expected_bytes / PLANNED_PARTS)
                .unwrap_or(0)
                .max(MIN_PART),
            buffer: Vec::new(),
            backlog: SpooledParts::new(store.spool.clone()),
            multipart: None,
            parts: JoinSet::new(),
            size: 0,
            digest: Context::new(&SHA256),
        }
    }

    async fn slot(&self, patience: Duration) -> Option<OwnedSemaphorePermit> {
        let slot = self.store.upload_slots.clone().acquire_owned();
        tokio::time::timeout(patience, slot).await.ok()?.ok()
    }

    /// Empties the buffer into the store, or into the spool if the store is busy.
    async fn drain_buffer(&mut self) -> io::Result<()> {
        let mut patience = if self.backlog.bytes() == 0 {
            PATIENCE
        } else {
            Duration::ZERO
        };
        while !self.buffer.is_empty() {
            match self.slot(patience).await {
                Some(slot) => self.send_part(slot).await?,
                None if self.backlog.push(&self.buffer) => self.buffer.clear(),
                None => patience = TICK,
            }
        }
        Ok(())
    }

    /// Starts uploading the oldest part.
    async fn send_part(&mut self, slot: OwnedSemaphorePermit) -> io::Result<()> {
        let multipart = match &mut self.multipart {
            Some(multipart) => multipart,
            none => none.insert(self.store.backend.put_multipart(&self.path).await?),
        };
        while let Some(sent) = self.parts.try_join_next() {
            sent??;
        }
        let bytes = self
            .backlog
            .pop()?
            .unwrap_or_else(|| std::mem::take(&mut self.buffer));
        let part = multipart.put_part(bytes.into());
        self.parts.spawn(async move {
            let _slot = slot;
            part.await
        });
        Ok(())
    }

    /// Makes the object visible, and returns its size and SHA-256.
    pub(crate) fn complete(mut self, control: &TaskHandle) -> io::Result<(u64, String)> {
        self.store
            .runtime
            .clone()
            .block_on(self.send_rest(control))?;
        Ok((
            self.size,
            hex::encode(self.digest.clone().finish().as_ref()),
        ))
    }

    async fn send_rest(&mut self, control: &TaskHandle) -> io::Result<()> {
        let mut reported = Instant::now();
        while self.size > self.part_size as u64 && !self.buffer.is_empty() {
            control
                .advance(0)
                .map_err(|problem| io::Error::other(problem.why))?;
            if reported.elapsed() > PROGRESS_INTERVAL {
                reported = Instant::now();
                let left = (self.backlog.bytes() + self.buffer.len() as u64) >> 20;
                control.log(&format!("{}: {left} MiB left to upload", self.path));
            }
            if let Some(slot) = self.slot(TICK).await {
                self.send_part(slot).await?;
            }
        }
        while let Some(sent) = self.parts.join_next().await {
            sent??;
        }
        match &mut self.multipart {
            Some(multipart) => multipart.complete().await?,
            None => {
                self.store
                    .backend
                    .put(&self.path, std::mem::take(&mut self.buffer).into())
                    .await?
            }
        };
        self.multipart = None;
        Ok(())
    }
}

impl Write for Upload {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.buffer.len() == self.part_size && !bytes.is_empty() {
            self.store.runtime.clone().block_on(self.drain_buffer())?;
        }
        let room = self.part_size - self.buffer.len();
        let taken = &bytes[..bytes.len().min(room)];
        self.buffer.reserve_exact(room);
        self.buffer.extend_from_slice(taken);
        self.digest.update(taken);
        self.size += taken.len() as u64;
        Ok(taken.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Drop for Upload {
    fn drop(&mut self) {
        self.parts.abort_all();
        if let Some(mut multipart) = self.multipart.take() {
            // Abort the multipart upload, and ignore errors, because the store may be the reason
            // why the upload failed.
            let _ = self
                .store
                .runtime
                .block_on(async { tokio::time::timeout(ABORT_TIMEOUT, multipart.abort()).await });
        }
    }
}
