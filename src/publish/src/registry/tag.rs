//! The state of a tag before a push, the policy for overwriting it, and the result of the push.

use std::fmt;

/// The policy for a version that is already published with different content.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OverwritePolicy {
    /// Fail, because published versions are immutable.
    Keep,
    /// Overwrite the published version.
    Replace,
}

impl OverwritePolicy {
    /// Returns `Replace` if `force` is set, and `Keep` otherwise.
    #[must_use]
    pub fn replaced_if(force: bool) -> Self {
        if force { Self::Replace } else { Self::Keep }
    }
}

/// The state of an artifact's tag in the registry, compared with the local artifact.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TagState {
    /// The tag does not exist.
    Absent,
    /// The tag points to the same manifest.
    Same,
    /// The tag points to a different manifest.
    Different {
        /// Digest of that manifest, or a placeholder if a registry policy hides it.
        digest: String,
    },
}

/// The effect of a push on its tag.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PushOutcome {
    /// The tag is new.
    Created,
    /// The tag already pointed to the same manifest, so nothing was uploaded.
    Unchanged,
    /// An existing tag was overwritten.
    Replaced,
}

impl fmt::Display for PushOutcome {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::Created => "created",
            Self::Unchanged => "unchanged",
            Self::Replaced => "replaced",
        })
    }
}

/// The result of a successful push.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PushResult {
    /// `HOST/PATH/NAME:TAG`.
    pub reference: String,
    /// Digest of the manifest.
    pub digest: String,
    /// Whether the tag was created, unchanged or replaced.
    pub outcome: PushOutcome,
}
