//! A streaming upload with bounded memory, which is aborted unless it is completed.

use std::io::{self, Write};
use std::time::Duration;

use midships_engine::journal::hexadecimal;
use object_store::path::Path;
use object_store::{MultipartUpload, ObjectStoreExt};
use ring::digest::{Context, SHA256};
use tokio::task::JoinSet;

use crate::store::Store;

/// S3 requires parts of at least 5 MiB, and at most 10,000 of them.
const MIN_PART: usize = 5 << 20;
const PLANNED_PARTS: u64 = 9_000;
const ABORT_TIMEOUT: Duration = Duration::from_secs(5);

pub(crate) struct Upload {
    store: Store,
    path: Path,
    part_size: usize,
    buffer: Vec<u8>,
    multipart: Option<Box<dyn MultipartUpload>>,
    parts: JoinSet<object_store::Result<()>>,
    size: u64,
    digest: Context,
}

impl Upload {
    pub fn new(store: &Store, file: &str, expected_bytes: u64) -> Self {
        Self {
            store: store.clone(),
            path: store.path(file),
            part_size: usize::try_from(expected_bytes / PLANNED_PARTS)
                .unwrap_or(0)
                .max(MIN_PART),
            buffer: Vec::new(),
            multipart: None,
            parts: JoinSet::new(),
            size: 0,
            digest: Context::new(&SHA256),
        }
    }

    async fn send_part(&mut self) -> io::Result<()> {
        let multipart = match &mut self.multipart {
            Some(multipart) => multipart,
            none => none.insert(self.store.backend.put_multipart(&self.path).await?),
        };
        let slot = self.store.upload_slots.clone().acquire_owned().await;
        while let Some(sent) = self.parts.try_join_next() {
            sent??;
        }
        let part = multipart.put_part(std::mem::take(&mut self.buffer).into());
        self.parts.spawn(async move {
            let _slot = slot;
            part.await
        });
        Ok(())
    }

    /// Makes the object visible, and returns its size and SHA-256.
    pub fn complete(mut self) -> io::Result<(u64, String)> {
        self.store.runtime.clone().block_on(self.send_rest())?;
        Ok((
            self.size,
            hexadecimal(self.digest.clone().finish().as_ref()),
        ))
    }

    async fn send_rest(&mut self) -> io::Result<()> {
        if self.multipart.is_some() {
            self.send_part().await?;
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
            self.store.runtime.clone().block_on(self.send_part())?;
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
            // Best effort: the store may be the reason for the failure.
            let _ = self
                .store
                .runtime
                .block_on(async { tokio::time::timeout(ABORT_TIMEOUT, multipart.abort()).await });
        }
    }
}
