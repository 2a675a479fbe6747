//! What a command is given beside the volume.

use std::io;
use std::str::FromStr;

use crate::Volume;

/// What the commands must know about the pod.
#[derive(Clone, Copy, Debug, Default)]
pub struct Pod<'a> {
    /// The broker ID that the pod's name stands for, if it is named by its role.
    pub named_id: Option<i64>,
    /// What the pod's start can do: `scripts`, `aligns` and `converts`.
    pub abilities: &'a [&'a str],
}

impl Pod<'_> {
    pub(super) fn has_fixed_role(self, volume: &Volume) -> bool {
        self.named_id.is_some() && !volume.has("elected")
    }
}

pub(super) fn number<T: FromStr>(word: &str) -> io::Result<T> {
    word.parse()
        .map_err(|_| io::Error::other(format!("{word:?} is not a number")))
}
