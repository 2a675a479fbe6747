//! What the commands of midships do, one module each.

pub mod change;
pub mod check;
pub mod compare;
pub mod completions;
pub mod form;
pub mod generate;
pub mod image;
pub mod import;
pub mod index;
pub mod install;
pub mod offering;
mod output;
mod own_images;
pub mod package;
pub mod post_render;
pub mod publish;
mod set_flags;

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use anstream::{AutoStream, ColorChoice};
use snafu::{ResultExt, Snafu};

use crate::input;

/// How a command ended that could be carried out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// It did what was asked.
    Done,
    /// It found differences or refused its input, and has said so.
    Refused,
}

/// Why a command could not be carried out.
#[derive(Debug, Snafu)]
#[snafu(visibility(pub(self)))]
pub enum Error {
    /// The current directory is not known.
    #[snafu(display("unable to find the current directory: {source}; pass --out"))]
    Directory {
        /// Why.
        source: io::Error,
    },
    /// The console binary cannot be started.
    #[snafu(display(
        "unable to run midships-console, which serves the form: {source}; install it next to midships or on PATH"
    ))]
    Console {
        /// Why.
        source: io::Error,
    },
    /// The manifests exceed the input limit.
    #[snafu(display(
        "the manifests exceed the input limit of {limit} MiB; raise it with --max-input-mib or MIDSHIPS_MAX_INPUT_MIB"
    ))]
    TooLarge {
        /// The limit in MiB.
        limit: u64,
    },
    /// A file that midships did not package has the name of an archive.
    #[snafu(display("`{}` already exists and is not a midships chart; move it, choose another directory with --out, or pass --force to overwrite it", path.display()))]
    ForeignArchive {
        /// The file.
        path: PathBuf,
    },
    /// A file cannot be read.
    #[snafu(display("unable to read `{}`: {source}", path.display()))]
    Read {
        /// The file.
        path: PathBuf,
        /// Why.
        source: io::Error,
    },
    /// A file cannot be written.
    #[snafu(display("unable to write `{}`: {source}", path.display()))]
    Write {
        /// The file.
        path: PathBuf,
        /// Why.
        source: io::Error,
    },
    /// Standard output is closed or full.
    #[snafu(display("unable to write to standard output: {source}"))]
    Output {
        /// Why.
        source: io::Error,
    },
    /// The files of a checkout cannot be compared or written.
    #[snafu(display("{source}"))]
    Generate {
        /// Why.
        source: midships_generate::DiskError,
    },
    /// The charts cannot be made.
    #[snafu(display("failed to generate the charts: {source}"))]
    Charts {
        /// Why.
        source: midships_generate::Error,
    },
    /// Values cannot be checked.
    #[snafu(display("{source}"))]
    Validate {
        /// Why.
        source: midships_generate::ValidateError,
    },
    /// The file of an offering makes no sense; the notes before say why.
    #[snafu(display("{sum}"))]
    RefusedOffering {
        /// The file, and how much is wrong with it.
        sum: String,
    },
    /// A chart stands where that of an offering would be written.
    #[snafu(display(
        "`{}` already exists and was not generated from an offering; move it, choose another directory with --out, or pass --force to write into it",
        path.display()
    ))]
    ForeignChart {
        /// The directory.
        path: PathBuf,
    },
    /// Two charts would make the same archive.
    #[snafu(display("two charts are named `{name}`; pass each chart or offering only once"))]
    SameChart {
        /// The name.
        name: String,
    },
    /// There is no chart of that name.
    #[snafu(display("unknown chart `{name}`; available charts: {known}"))]
    NoChart {
        /// The name that was asked for.
        name: String,
        /// The names that there are.
        known: String,
    },
    /// Neither a chart nor an offering is named.
    #[snafu(display("no chart selected; pass --chart NAME or --offering FILE"))]
    NoTarget,
    /// The values that a release has are refused; the notes before say why.
    #[snafu(display(
        "`{}`: the current values (--before) are invalid, so the change cannot be checked; fix the errors above",
        path.display()
    ))]
    RefusedBefore {
        /// The file.
        path: PathBuf,
    },
    /// The argument of a `--set` flag is malformed.
    #[snafu(display("{flag}: {problem}"))]
    Set {
        /// The flag.
        flag: &'static str,
        /// What is wrong, and what to do.
        problem: String,
    },
    /// Two files would both be standard input.
    #[snafu(display("standard input (`-`) can be used for only one file"))]
    BothInput,
    /// An offering cannot be read.
    #[snafu(display("{source}"))]
    Offering {
        /// Why.
        source: midships_generate::OfferingError,
    },
    /// A change of values cannot be told.
    #[snafu(display("{source}"))]
    Change {
        /// Why.
        source: midships_generate::ChangeError,
    },
    /// A configuration cannot be imported.
    #[snafu(display("{source}"))]
    Import {
        /// Why.
        source: midships_import::Error,
    },
    /// What is to be written does not become JSON.
    #[snafu(display("failed to write JSON: {source}"))]
    Json {
        /// Why.
        source: serde_json::Error,
    },
    /// A chart cannot be packed.
    #[snafu(display("chart {chart}: {source}"))]
    Package {
        /// Name of the chart.
        chart: String,
        /// Why.
        source: midships_publish::PackageError,
    },
    /// The hook program cannot be packed.
    #[snafu(display("{source}"))]
    Image {
        /// Why.
        source: midships_publish::ImageError,
    },
    /// Something cannot be pushed.
    #[snafu(display("{source}"))]
    Push {
        /// Why.
        source: midships_publish::RegistryError,
    },
    /// No Linux build of a program was installed with midships.
    #[snafu(display(
        "no Linux build of midships-{program} was found with midships; use the release archive, which has the images, or on Linux install midships-{program} in the same directory"
    ))]
    NoImage {
        /// `hook` or `console`.
        program: &'static str,
    },
    /// `install` refuses, or a program that it runs has failed.
    #[snafu(display("{problem}"))]
    Install {
        /// What is wrong, and what to do.
        problem: String,
    },
    /// The binaries do not form a multi-architecture image.
    #[snafu(display("{source}"))]
    Architecture {
        /// Why.
        source: midships_publish::DuplicateArchitecture,
    },
    /// Who pushes is not usable.
    #[snafu(display("{source}"))]
    Credentials {
        /// Why.
        source: midships_publish::CredentialsError,
    },
    /// Standard input cannot be read.
    #[snafu(display("unable to read the password from standard input: {source}"))]
    Input {
        /// Why.
        source: io::Error,
    },
    /// A file of certificate authorities is refused.
    #[snafu(display("--ca-file `{}`: {source}", path.display()))]
    Authorities {
        /// The file.
        path: PathBuf,
        /// Why.
        source: midships_publish::AuthoritiesError,
    },
    /// A key does not sign.
    #[snafu(display("--sign-key `{}`: {source}", path.display()))]
    SigningKey {
        /// The file.
        path: PathBuf,
        /// Why.
        source: midships_publish::SignatureError,
    },
    /// There is nothing to list.
    #[snafu(display(
        "`{}`: no chart archives (*.tgz) or index.yaml found; run `midships package --out DIRECTORY` first", path.display()
    ))]
    Empty {
        /// The directory.
        path: PathBuf,
    },
    /// A file or its name is not text.
    #[snafu(display("`{}`: not valid UTF-8", path.display()))]
    NotText {
        /// The file.
        path: PathBuf,
    },
    /// There is no index.
    #[snafu(display("{source}"))]
    Index {
        /// Why.
        source: midships_publish::IndexError,
    },
    /// A file is no index that is kept.
    #[snafu(display("`{}`: {source}", path.display()))]
    EarlierIndex {
        /// The file.
        path: PathBuf,
        /// Why.
        source: midships_publish::IndexError,
    },
    /// A policy has a mistake.
    #[snafu(display("{}: {source}", path.display()))]
    Policy {
        /// The file.
        path: PathBuf,
        /// What is wrong.
        source: midships_post_render::PolicyError,
    },
    /// A lock file has a mistake.
    #[snafu(display("{}: {source}", path.display()))]
    Lock {
        /// The file.
        path: PathBuf,
        /// What is wrong.
        source: midships_post_render::LockError,
    },
    /// Manifests are no YAML, or the policy refuses them.
    #[snafu(display("{source}"))]
    PostRender {
        /// Why.
        source: midships_post_render::Refusal,
    },
    /// The machine has no means for connections.
    #[snafu(display("unable to initialize networking: {source}"))]
    Runtime {
        /// Why.
        source: io::Error,
    },
}

/// Reads a file.
fn read(path: &Path) -> Result<Vec<u8>, Error> {
    fs::read(path).context(ReadSnafu { path })
}

/// Whether standard output shows colours, and is allowed to.
fn is_coloured() -> bool {
    AutoStream::choice(&io::stdout()) != ColorChoice::Never
}

/// Reads a file; `-` is standard input.
fn read_given(path: &Path) -> Result<Vec<u8>, Error> {
    input::read(path, input::LIMIT_MIB)
        .map(input::without_helm_heading)
        .context(ReadSnafu { path })
}

/// A number of things, such as `1 finding` and `2 findings`.
fn counted(count: usize, what: &str) -> String {
    match count {
        1 => format!("1 {what}"),
        count => format!("{count} {what}s"),
    }
}

/// Reads a file of text; `-` is standard input.
fn read_text(path: &Path) -> Result<String, Error> {
    String::from_utf8(read_given(path)?)
        .map_err(|error| {
            io::Error::new(
                io::ErrorKind::InvalidData,
                format!(
                    "invalid UTF-8 at byte {}; save the file as UTF-8",
                    error.utf8_error().valid_up_to()
                ),
            )
        })
        .context(ReadSnafu { path })
}

/// Writes a file, with the directories above it.
fn write(path: &Path, bytes: &[u8]) -> Result<(), Error> {
    if let Some(directory) = path.parent() {
        fs::create_dir_all(directory).context(WriteSnafu { path: directory })?;
    }
    fs::write(path, bytes).context(WriteSnafu { path })
}
