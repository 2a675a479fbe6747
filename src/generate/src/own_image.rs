//! The images of this project's programs, as defaults of a published chart.

/// A midships container image that published charts use by default.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct MidshipsImage {
    /// The field whose default this image becomes, in charts that have the field: [`HOOK_IMAGE`] or
    /// [`CONSOLE_IMAGE`].
    pub field: &'static str,
    /// The repository, with its registry: `registry.example/midships/hook`.
    pub repository: String,
    /// The tag, with a digest if wanted: `0.1.0@sha256:…`.
    pub tag: String,
}

/// The path of the chart value that holds the image of `midships-hook`.
pub const HOOK_IMAGE: &str = "hook.image";
/// The path of the chart value that holds the image of `midships-console`.
pub const CONSOLE_IMAGE: &str = "console.image";
