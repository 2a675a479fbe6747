//! A directory with one marker, on a file system that keeps only what was synced.

use std::io;

use fastrand::Rng;
use midships_pod_decisions::marker::Disk;

#[derive(Clone, Copy, Debug)]
struct File<T> {
    content: T,
    is_synced: bool,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct MarkerDisk<T> {
    part: Option<File<T>>,
    marker: Option<File<T>>,
    /// The marker as of the last sync of the directory.
    committed: Option<File<T>>,
    /// How many operations succeed before the power fails.
    pub fuse: Option<u8>,
}

impl<T> Default for MarkerDisk<T> {
    fn default() -> Self {
        Self {
            part: None,
            marker: None,
            committed: None,
            fuse: None,
        }
    }
}

impl<T: Copy> MarkerDisk<T> {
    pub(crate) fn read(&self) -> Option<T> {
        self.marker.map(|file| file.content)
    }

    /// A rename may survive without a sync. Content that was not synced is empty afterwards, as on XFS.
    pub(crate) fn lose_power(&mut self, random: &mut Rng) {
        let kept = if random.bool() {
            self.marker
        } else {
            self.committed
        }
        .filter(|file| file.is_synced);
        *self = Self {
            marker: kept,
            committed: kept,
            ..Self::default()
        };
    }

    fn burn(&mut self) -> io::Result<()> {
        if let Some(fuse) = &mut self.fuse {
            *fuse = fuse.checked_sub(1).ok_or(io::ErrorKind::Other)?;
        }
        Ok(())
    }
}

impl<T: Copy> Disk for MarkerDisk<T> {
    type Content = T;

    fn write(&mut self, _: &str, content: &T) -> io::Result<()> {
        self.burn()?;
        self.part = Some(File {
            content: *content,
            is_synced: false,
        });
        Ok(())
    }

    fn sync(&mut self, name: &str) -> io::Result<()> {
        self.burn()?;
        match &mut self.part {
            _ if name == "." => self.committed = self.marker,
            Some(file) => file.is_synced = true,
            None => panic!("{name} does not exist"),
        }
        Ok(())
    }

    fn rename(&mut self, _: &str, _: &str) -> io::Result<()> {
        self.burn()?;
        self.marker = self.part.take();
        Ok(())
    }
}
