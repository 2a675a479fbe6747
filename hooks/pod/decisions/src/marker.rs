//! The one way to write a marker file.

use std::io;

/// The operations on the directory of a marker. The simulator can lose power between any two.
pub trait Disk {
    /// What a file holds.
    type Content: ?Sized;

    /// Creates or replaces a file, in the page cache.
    ///
    /// # Errors
    /// When the volume is full or fails, as for the other operations.
    fn write(&mut self, name: &str, content: &Self::Content) -> io::Result<()>;

    /// Makes a file's content durable or, for `.`, the directory's entries.
    ///
    /// # Errors
    /// As [`Self::write`].
    fn sync(&mut self, name: &str) -> io::Result<()>;

    /// Replaces a file atomically.
    ///
    /// # Errors
    /// As [`Self::write`].
    fn rename(&mut self, from: &str, to: &str) -> io::Result<()>;
}

/// Replaces a marker, so that a power loss leaves the old content or the new one.
///
/// # Errors
/// When an operation fails. The old content is then still there.
pub fn write<D: Disk>(disk: &mut D, name: &str, content: &D::Content) -> io::Result<()> {
    let part = [name, ".part"].concat();
    disk.write(&part, content)?;
    // XFS commits a rename without the file's content.
    disk.sync(&part)?;
    disk.rename(&part, name)?;
    disk.sync(".")
}
