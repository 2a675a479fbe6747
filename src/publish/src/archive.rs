//! Reproducible tar and gzip: the output depends only on the entries and one timestamp.

use std::io::{self, Write};

use flate2::{Compression, GzBuilder};
use tar::{Builder, EntryType, Header};

use crate::Timestamp;

/// An archive entry. Its UID and GID are 0, and it has no user or group name.
pub(crate) struct Entry<'a> {
    /// Relative, slash-separated path.
    pub path: &'a str,
    /// The file type and data.
    pub content: EntryContent<'a>,
}

/// The file type of an entry, which determines its mode, and its data.
pub(crate) enum EntryContent<'a> {
    /// A directory, mode 0755.
    Directory,
    /// A regular file, mode 0644.
    File(&'a [u8]),
    /// An executable file, mode 0755.
    Executable(&'a [u8]),
}

/// Writes the entries in the given order as a POSIX tar archive.
///
/// # Errors
/// When a path does not fit into a tar header: it exceeds 255 bytes, or its file name exceeds 100.
pub(crate) fn tar(entries: &[Entry<'_>], modified: Timestamp) -> io::Result<Vec<u8>> {
    let mut archive = Builder::new(Vec::new());
    for entry in entries {
        let (kind, mode, bytes) = match entry.content {
            EntryContent::Directory => (EntryType::Directory, 0o755, &[][..]),
            EntryContent::File(bytes) => (EntryType::Regular, 0o644, bytes),
            EntryContent::Executable(bytes) => (EntryType::Regular, 0o755, bytes),
        };
        let mut header = Header::new_ustar();
        header.set_path(entry.path)?;
        header.set_entry_type(kind);
        header.set_mode(mode);
        header.set_uid(0);
        header.set_gid(0);
        header.set_mtime(modified.seconds());
        header.set_size(bytes.len() as u64);
        header.set_cksum();
        archive.append(&header, bytes)?;
    }
    archive.into_inner()
}

/// Compresses at the best level. The header has no timestamp, file name or operating system.
///
/// # Errors
/// Never in practice: the `Result` comes from the encoder, which writes to memory.
pub(crate) fn gzip(bytes: &[u8]) -> io::Result<Vec<u8>> {
    gzip_at(bytes, Compression::best())
}

/// Like [`gzip`], at the given level.
pub(crate) fn gzip_at(bytes: &[u8], level: Compression) -> io::Result<Vec<u8>> {
    // 255 means "unknown" in RFC 1952. The output must not depend on the build platform.
    let mut encoder = GzBuilder::new()
        .mtime(0)
        .operating_system(255)
        .write(Vec::new(), level);
    encoder.write_all(bytes)?;
    encoder.finish()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entries_carry_nothing_of_the_machine() {
        let entries = [
            Entry {
                path: "etc",
                content: EntryContent::Directory,
            },
            Entry {
                path: "etc/a",
                content: EntryContent::File(b"one"),
            },
            Entry {
                path: "b",
                content: EntryContent::Executable(b"two"),
            },
        ];
        let bytes = tar(&entries, Timestamp::DEFAULT).unwrap();
        assert_eq!(bytes, tar(&entries, Timestamp::DEFAULT).unwrap());
        let mut read = tar::Archive::new(bytes.as_slice());
        let mut seen = Vec::new();
        for entry in read.entries().unwrap() {
            let entry = entry.unwrap();
            let header = entry.header();
            assert_eq!(header.mtime().unwrap(), Timestamp::DEFAULT.seconds());
            assert_eq!((header.uid().unwrap(), header.gid().unwrap()), (0, 0));
            assert_eq!(header.username().unwrap(), Some(""));
            assert_eq!(header.groupname().unwrap(), Some(""));
            seen.push((
                entry.path().unwrap().to_string_lossy().into_owned(),
                header.mode().unwrap(),
            ));
        }
        assert_eq!(
            seen,
            [
                ("etc".into(), 0o755),
                ("etc/a".into(), 0o644),
                ("b".into(), 0o755)
            ]
        );
    }

    #[test]
    fn gzip_header_is_fixed() {
        let bytes = gzip(b"content").unwrap();
        // Magic, deflate, no flags, no time, strongest level, unknown system (RFC 1952 section 2.3).
        assert_eq!(bytes[..10], [0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 2, 255]);
    }

    #[test]
    fn refuses_a_path_that_does_not_fit() {
        let path = "a".repeat(101);
        let entry = Entry {
            path: &path,
            content: EntryContent::File(b""),
        };
        assert!(tar(&[entry], Timestamp::DEFAULT).is_err());
    }
}
