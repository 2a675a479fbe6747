//! Blocking access to a directory in a bucket or on a volume.

use std::collections::BTreeMap;
use std::error::Error;
use std::fmt;
use std::io::{self, Read};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::SystemTime;

use bytes::{Buf, Bytes};
use futures::stream::BoxStream;
use futures::{StreamExt, TryStreamExt};
use midships_engine::step::Problem;
use object_store::local::LocalFileSystem;
use object_store::path::Path;
use object_store::{GetResult, GetResultPayload, ObjectMeta, ObjectStore, ObjectStoreExt};
use tokio::runtime::Runtime;
use tokio::sync::Semaphore;

use crate::Result;
use crate::s3::Bucket;
use crate::spool::Spool;

/// The default limit on concurrent upload parts, across all objects.
const PARTS_IN_FLIGHT: usize = 4;
const READ_AHEAD: usize = 12;

/// A file or subdirectory in a listing.
#[derive(Clone, Debug)]
pub struct DirectoryEntry {
    /// Its name, without the path.
    pub name: String,
    /// A file's size and modification time; `None` for a directory.
    pub file: Option<(u64, SystemTime)>,
}

/// A directory of a storage backend.
#[derive(Clone, Debug)]
pub struct Store {
    pub(crate) runtime: Arc<Runtime>,
    pub(crate) backend: Arc<dyn ObjectStore>,
    pub(crate) upload_slots: Arc<Semaphore>,
    pub(crate) spool: Option<Arc<Spool>>,
    root: Path,
    name: String,
    volume: Option<PathBuf>,
}

impl fmt::Display for Store {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}/{}", self.name, self.root)
    }
}

impl Store {
    /// Opens an existing directory.
    ///
    /// # Errors
    /// When it does not exist.
    pub fn directory(path: &std::path::Path) -> Result<Self> {
        let name = path.display().to_string();
        let backend = LocalFileSystem::new_with_prefix(path)
            .map_err(|error| Problem::new(&name, error, "name an existing directory"))?;
        Self::new(
            Arc::new(backend.with_fsync(true)),
            name,
            Some(path.to_owned()),
        )
    }

    /// Prepares access to a bucket, without sending a request.
    ///
    /// # Errors
    /// When a setting is invalid.
    pub fn s3(bucket: &Bucket) -> Result<Self> {
        Self::s3_with_checksums(bucket, bucket.is_amazon())
    }

    /// Like [`Store::s3`], but chooses whether uploads have a SHA-256 header. Object Lock requires it, and some services reject it.
    ///
    /// # Errors
    /// When a setting is invalid.
    pub fn s3_with_checksums(bucket: &Bucket, checksums: bool) -> Result<Self> {
        let name = format!("s3://{}", bucket.name);
        let backend = bucket
            .connect(checksums)
            .map_err(|error| Problem::new(&name, describe(&*error), "correct the S3 settings"))?;
        Self::new(Arc::new(backend), name, None)
    }

    /// Limits the upload parts in flight, over all objects of the returned store. Each holds 5 MiB or more.
    #[must_use]
    pub(crate) fn uploading_at_most(self, parts: usize) -> Self {
        Self {
            upload_slots: Arc::new(Semaphore::new(parts.max(1))),
            ..self
        }
    }

    fn new(backend: Arc<dyn ObjectStore>, name: String, volume: Option<PathBuf>) -> Result<Self> {
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(2)
            .enable_all()
            .build();
        Ok(Self {
            runtime: Arc::new(runtime.map_err(|error| Problem::new(&name, error, "retry"))?),
            backend,
            upload_slots: Arc::new(Semaphore::new(PARTS_IN_FLIGHT)),
            spool: None,
            root: Path::default(),
            name,
            volume,
        })
    }

    /// Allows up to `limit` bytes in a local directory, for uploads while the store is slower than the writer, and for
    /// [copies](crate::source::RestoreSource::keeping_copies).
    #[must_use]
    pub fn spooling(self, directory: PathBuf, limit: u64) -> Self {
        Self {
            spool: Some(Arc::new(Spool::new(directory, limit))),
            ..self
        }
    }

    /// A handle for the subdirectory with this name, which need not exist yet.
    #[must_use]
    pub fn child(&self, path: &str) -> Self {
        Self {
            root: self.path(path),
            ..self.clone()
        }
    }

    /// The sibling directory whose name is this one's plus `suffix`.
    pub(crate) fn sibling(&self, suffix: &str) -> Result<Self> {
        let volume = self
            .volume
            .as_ref()
            .filter(|_| self.root.as_ref().is_empty());
        let volume = volume.and_then(|volume| volume.canonicalize().ok());
        if let Some((parent, name)) = volume
            .as_ref()
            .and_then(|it| it.parent().zip(it.file_name()))
        {
            return Ok(Self::directory(parent)?.child(&format!("{}{suffix}", name.display())));
        }
        let top = Self {
            root: Path::default(),
            ..self.clone()
        };
        Ok(top.child(&format!("{}{suffix}", self.root)))
    }

    /// Whether this is a directory on a volume that does not exist. In a bucket, such a directory is merely empty.
    pub(crate) fn is_absent(&self) -> bool {
        self.volume
            .as_ref()
            .is_some_and(|volume| matches!(volume.join(self.root.as_ref()).try_exists(), Ok(false)))
    }

    /// Segments such as `..` are escaped, so no path leaves the root.
    pub(crate) fn path(&self, relative: &str) -> Path {
        let path = format!("{}/{relative}", self.root);
        Path::parse(&path).unwrap_or_else(|_| Path::from(path))
    }

    pub(crate) fn problem(&self, file: &str, error: &dyn Error) -> Problem {
        let remedy = match self.volume {
            Some(_) => "check the path, and the volume's permissions and free space, then retry",
            None => "check the endpoint, the bucket, the path and the credentials, then retry",
        };
        Problem::new(self.child(file), describe(error), remedy)
    }

    /// The names of the subdirectories.
    pub(crate) fn directories(&self) -> Result<Vec<String>> {
        let entries = self.entries()?.into_iter();
        Ok(entries
            .filter(|it| it.file.is_none())
            .map(|it| it.name)
            .collect())
    }

    /// Lists the files and subdirectories directly in this directory.
    pub(crate) fn entries(&self) -> Result<Vec<DirectoryEntry>> {
        if let Some(volume) = &self.volume {
            // Read the directory through the file system. The `object_store` backend would also
            // open subdirectories, and `lost+found` is not readable.
            let entry = |found: io::Result<std::fs::DirEntry>| {
                let found = found?;
                let metadata = found.metadata()?;
                Ok(DirectoryEntry {
                    name: found.file_name().to_string_lossy().into_owned(),
                    file: (!metadata.is_dir()).then_some((metadata.len(), metadata.modified()?)),
                })
            };
            return std::fs::read_dir(volume.join(self.root.as_ref()))
                .and_then(|listed| listed.map(entry).collect())
                .map_err(|error| self.problem("", &error));
        }
        let listed = self
            .runtime
            .block_on(self.backend.list_with_delimiter(Some(&self.root)));
        let listed = listed.map_err(|error| self.problem("", &error))?;
        let entry = |path: &Path, file| DirectoryEntry {
            name: path.filename().unwrap_or_default().to_owned(),
            file,
        };
        let files = listed
            .objects
            .iter()
            .map(|it| entry(&it.location, Some((it.size, it.last_modified.into()))));
        Ok(files
            .chain(listed.common_prefixes.iter().map(|path| entry(path, None)))
            .collect())
    }

    /// The sizes of all files at any depth, by relative path.
    pub(crate) fn files(&self) -> Result<BTreeMap<String, u64>> {
        let listed = self
            .runtime
            .block_on(async { self.backend.list(Some(&self.root)).try_collect().await });
        let files: Vec<ObjectMeta> = listed.map_err(|error| self.problem("", &error))?;
        let relative = |file: &ObjectMeta| {
            let path: Path = file.location.prefix_match(&self.root)?.collect();
            Some((path.to_string(), file.size))
        };
        Ok(files.iter().filter_map(relative).collect())
    }

    pub(crate) fn size(&self, file: &str) -> Result<u64> {
        let found = self.runtime.block_on(self.backend.head(&self.path(file)));
        Ok(found.map_err(|error| self.problem(file, &error))?.size)
    }

    pub(crate) fn open(&self, file: &str) -> Result<Box<dyn Read + '_>> {
        self.reader(
            file,
            self.runtime.block_on(self.backend.get(&self.path(file))),
        )
    }

    pub(crate) fn open_optional(&self, file: &str) -> Result<Option<Box<dyn Read + '_>>> {
        match self.runtime.block_on(self.backend.get(&self.path(file))) {
            Err(object_store::Error::NotFound { .. }) => Ok(None),
            found => self.reader(file, found).map(Some),
        }
    }

    /// Reads at most the first `length` bytes of a file, if it exists.
    pub(crate) fn read_start(&self, file: &str, length: u64) -> Result<Option<Bytes>> {
        let path = self.path(file);
        match self
            .runtime
            .block_on(self.backend.get_range(&path, 0..length))
        {
            Ok(start) => Ok(Some(start)),
            Err(object_store::Error::NotFound { .. }) => Ok(None),
            // Fall back to an ordinary download, because Alibaba Cloud OSS ignores a range that
            // ends beyond the object. The error is matched by its text, because its type is
            // private.
            Err(error) if error.to_string().contains("non-partial response") => {
                let mut start = Vec::new();
                let read = self.open(file)?.take(length).read_to_end(&mut start);
                read.map_err(|error| self.problem(file, &error))?;
                Ok(Some(start.into()))
            }
            Err(error) => Err(self.problem(file, &error)),
        }
    }

    /// Opens files in order, and requests the next ones meanwhile, because the time for a small file is mostly latency.
    pub(crate) fn open_each(
        &self,
        files: impl Iterator<Item = String>,
    ) -> impl Iterator<Item = Result<Box<dyn Read + '_>>> {
        let request =
            move |file: String| async move { (self.backend.get(&self.path(&file)).await, file) };
        let mut responses = Box::pin(
            futures::stream::iter(files)
                .map(request)
                .buffered(READ_AHEAD),
        );
        std::iter::from_fn(move || self.runtime.block_on(responses.next()))
            .map(|(found, file)| self.reader(&file, found))
    }

    fn reader(
        &self,
        file: &str,
        found: object_store::Result<GetResult>,
    ) -> Result<Box<dyn Read + '_>> {
        Ok(
            match found.map_err(|error| self.problem(file, &error))?.payload {
                GetResultPayload::File(file, _) => Box::new(file),
                GetResultPayload::Stream(stream) => Box::new(Download {
                    runtime: &self.runtime,
                    stream: stream.fuse().boxed(),
                    chunk: Bytes::new(),
                }),
            },
        )
    }

    /// Writes a file atomically.
    pub(crate) fn put(&self, file: &str, content: Vec<u8>) -> Result<()> {
        let written = self
            .runtime
            .block_on(self.backend.put(&self.path(file), content.into()));
        written
            .map(drop)
            .map_err(|error| self.problem(file, &error))
    }

    pub(crate) fn delete(&self, file: &str) -> Result<()> {
        match self.runtime.block_on(self.backend.delete(&self.path(file))) {
            Ok(()) | Err(object_store::Error::NotFound { .. }) => Ok(()),
            Err(error) => Err(self.problem(file, &error)),
        }
    }

    /// Writes, lists, reads and deletes a small file, as backups do. A locked bucket refuses the deletion, so that failure is only
    /// returned as a warning.
    ///
    /// # Errors
    /// When a backup could not be stored or read.
    pub fn probe(&self) -> Result<Option<Problem>> {
        let name = format!("probe-{}", jiff::Timestamp::now().as_millisecond());
        self.put(&name, name.clone().into_bytes())?;
        let read = self.entries().and_then(|_| {
            let mut content = String::new();
            let read = self.open(&name)?.read_to_string(&mut content);
            read.map_err(|error| self.problem(&name, &error))
        });
        let deleted = self.delete(&name);
        read.map(|_| deleted.err())
    }

    /// Deletes this directory with its content.
    pub(crate) fn delete_all(&self) -> Result<()> {
        match &self.volume {
            // Use the file system directly, because the backend's listings hide the staging files
            // of interrupted uploads.
            Some(volume) => std::fs::remove_dir_all(volume.join(self.root.as_ref()))
                .map_err(|error| self.problem("", &error)),
            None => self.files()?.keys().try_for_each(|file| self.delete(file)),
        }
    }
}

/// An error on one line, with its root cause, such as a refused connection or an untrusted certificate.
fn describe(error: &dyn Error) -> String {
    let mut text = error.to_string();
    let cause = std::iter::successors(error.source(), |&cause| cause.source())
        .last()
        .map(ToString::to_string);
    if let Some(cause) = cause.filter(|cause| !text.contains(cause)) {
        text = format!("{text}: {cause}");
    }
    // After its message, an S3 error can quote the signed request, which includes the session token.
    let text = text.split("</Message>").next().unwrap_or_default();
    let text = match (text.split_once('<'), text.split_once("<Code>")) {
        (Some((request, _)), Some((_, reason))) => format!(
            "{request}{}",
            reason.replace("</Code>", ": ").replace("<Message>", "")
        ),
        _ => text.to_owned(),
    };
    text.split_whitespace()
        .take(100)
        .collect::<Vec<_>>()
        .join(" ")
}

struct Download<'a> {
    runtime: &'a Runtime,
    stream: BoxStream<'static, object_store::Result<Bytes>>,
    chunk: Bytes,
}

impl Read for Download<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.chunk.is_empty() {
            match self.runtime.block_on(self.stream.try_next())? {
                Some(chunk) => self.chunk = chunk,
                None => return Ok(0),
            }
        }
        (&mut self.chunk).reader().read(buffer)
    }
}
