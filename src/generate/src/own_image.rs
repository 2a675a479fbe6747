//! The images of this project's programs, as defaults of a published chart.

/// An image of one of this project's programs that charts name by default.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct OwnImage {
    /// The field whose default it becomes, in charts that have it: [`HOOK_IMAGE`] or [`CONSOLE_IMAGE`].
    pub field: &'static str,
    /// The repository, with its registry: `registry.example/midships/hook`.
    pub repository: String,
    /// The tag, with a digest if wanted: `0.1.0@sha256:…`.
    pub tag: String,
}

/// The field of the hook program's image.
pub const HOOK_IMAGE: &str = "hook.image";
/// The field of the console's image.
pub const CONSOLE_IMAGE: &str = "console.image";
