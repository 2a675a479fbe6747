//! The `midships` subcommands, one module each, and their shared error type.

pub(crate) mod change;
pub(crate) mod check;
pub(crate) mod compare;
pub(crate) mod completions;
pub(crate) mod form;
pub(crate) mod generate;
mod helm;
pub(crate) mod image;
pub(crate) mod import;
pub(crate) mod index;
pub(crate) mod install;
pub(crate) mod offering;
mod output;
mod own_images;
pub(crate) mod package;
pub(crate) mod post_render;
pub(crate) mod publish;
mod set_flags;
pub(crate) mod sibling;
pub(crate) mod upgrade;

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use anstream::{AutoStream, ColorChoice};
use snafu::{ResultExt, Snafu};

use crate::input;

/// The outcome of a command that ran to completion. It determines the exit code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CommandOutcome {
    /// The command succeeded.
    Done,
    /// The command found differences or refused its input, and has already reported them.
    Refused,
    /// The command has previewed a change that another tool must make.
    OnlyPreviewed,
    /// A dry run has found changes, and was asked to tell that by its exit code.
    HasChanges,
}

/// An error that prevented a command from completing.
#[derive(Debug, Snafu)]
#[snafu(visibility(pub(self)))]
pub(crate) enum Error {
    /// The current directory cannot be determined.
    #[snafu(display("unable to find the current directory: {source}; pass --out"))]
    Directory {
        /// The operating system's error.
        source: io::Error,
    },
    /// Another program of midships cannot be started.
    #[snafu(display("unable to run {program}: {source}; install it next to midships or on PATH"))]
    Sibling {
        /// The program's name.
        program: &'static str,
        /// The error from starting the process.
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
    /// Writing a chart archive would overwrite a file of the same name that midships did not
    /// package.
    #[snafu(display("`{}` already exists and is not a midships chart; move it, choose another directory with --out, or pass --force to overwrite it", path.display()))]
    ForeignArchive {
        /// The archive path that would be overwritten.
        path: PathBuf,
    },
    /// A file cannot be read.
    #[snafu(display("unable to read `{}`: {source}", path.display()))]
    Read {
        /// The path that was read, or `-` for standard input.
        path: PathBuf,
        /// The I/O error, or the reason why the content was rejected.
        source: io::Error,
    },
    /// A file cannot be written.
    #[snafu(display("unable to write `{}`: {source}", path.display()))]
    Write {
        /// The file or directory that was being written.
        path: PathBuf,
        /// The operating system's error.
        source: io::Error,
    },
    /// Standard output is closed or full.
    #[snafu(display("unable to write to standard output: {source}"))]
    Output {
        /// The error from the failed write.
        source: io::Error,
    },
    /// The generated files cannot be compared with the output directory or written to it.
    #[snafu(display("{source}"))]
    Generate {
        /// The generator's file system error.
        source: midships_generate::DiskError,
    },
    /// The charts cannot be generated.
    #[snafu(display("failed to generate the charts: {source}"))]
    Charts {
        /// The generator's error.
        source: midships_generate::Error,
    },
    /// Values cannot be checked.
    #[snafu(display("{source}"))]
    Validate {
        /// The error that prevented validation.
        source: midships_generate::ValidateError,
    },
    /// An offering file is invalid. Its findings have already been printed.
    #[snafu(display("{sum}"))]
    RefusedOffering {
        /// A one-line summary with the file name and the number of errors.
        sum: String,
    },
    /// An offering's output directory already contains a chart that was not generated from an offering.
    #[snafu(display(
        "`{}` already exists and was not generated from an offering; move it, choose another directory with --out, or pass --force to write into it",
        path.display()
    ))]
    ForeignChart {
        /// The directory of the existing chart.
        path: PathBuf,
    },
    /// Two selected charts have the same name, so their archives would collide.
    #[snafu(display("two charts are named `{name}`; pass each chart or offering only once"))]
    SameChart {
        /// The duplicate chart name.
        name: String,
    },
    /// There is no chart of that name.
    #[snafu(display("unknown chart `{name}`; available charts: {known}"))]
    NoChart {
        /// The requested chart name.
        name: String,
        /// The available chart names, separated by commas.
        known: String,
    },
    /// Neither a chart nor an offering is named.
    #[snafu(display("no chart selected; pass --chart NAME or --offering FILE"))]
    NoTarget,
    /// The current values (`--before`) are invalid. Their findings have already been printed.
    #[snafu(display(
        "`{}`: the current values (--before) are invalid, so the change cannot be checked; fix the errors above",
        path.display()
    ))]
    RefusedBefore {
        /// The file passed to `--before`.
        path: PathBuf,
    },
    /// The argument of a `--set` flag is malformed.
    #[snafu(display("{flag}: {problem}"))]
    Set {
        /// The flag's name, such as `--set-json`.
        flag: &'static str,
        /// A description of the problem and its remedy.
        problem: String,
    },
    /// More than one file argument is `-` (standard input).
    #[snafu(display("standard input (`-`) can be used for only one file"))]
    BothInput,
    /// An offering cannot be read.
    #[snafu(display("{source}"))]
    Offering {
        /// The error from loading the offering.
        source: midships_generate::OfferingError,
    },
    /// Two sets of values cannot be compared.
    #[snafu(display("{source}"))]
    Change {
        /// The error that prevented the comparison.
        source: midships_generate::ChangeError,
    },
    /// A configuration cannot be imported.
    #[snafu(display("{source}"))]
    Import {
        /// The importer's error.
        source: midships_import::Error,
    },
    /// The output cannot be serialized as JSON.
    #[snafu(display("failed to write JSON: {source}"))]
    Json {
        /// The serialization error.
        source: serde_json::Error,
    },
    /// A chart cannot be packed.
    #[snafu(display("chart {chart}: {source}"))]
    Package {
        /// Name of the chart.
        chart: String,
        /// The error from building the archive.
        source: midships_publish::PackageError,
    },
    /// The hook or console image cannot be built.
    #[snafu(display("{source}"))]
    Image {
        /// The image builder's error.
        source: midships_publish::ImageError,
    },
    /// A registry address is invalid, or a registry request has failed.
    #[snafu(display("{source}"))]
    Push {
        /// The registry client's error.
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
    /// The hook image's second binary is missing.
    #[snafu(display(
        "the hook image also needs midships-pod, which is not in the directory of `{}`; copy it there from the Linux release archive or from the same build, or install the package midships-hook again, which has both",
        hook.display()
    ))]
    NoPodProgram {
        /// The hook's binary.
        hook: PathBuf,
    },
    /// The user has interrupted the command.
    #[snafu(display("Interrupted. {state}"))]
    Interrupted {
        /// What was changed, and what keeps running.
        state: String,
    },
    /// `midships install` or `midships upgrade` rejected the request, or a program that it runs has failed.
    #[snafu(display("{problem}"))]
    Release {
        /// A description of the problem and its remedy.
        problem: String,
    },
    /// The binaries do not form a multi-architecture image.
    #[snafu(display("{source}"))]
    Architecture {
        /// The architecture that more than one binary has.
        source: midships_publish::DuplicateArchitecture,
    },
    /// The registry credentials are invalid.
    #[snafu(display("{source}"))]
    Credentials {
        /// The reason why the user name or password was rejected.
        source: midships_publish::CredentialsError,
    },
    /// The registry password cannot be read from standard input.
    #[snafu(display("unable to read the password from standard input: {source}"))]
    Input {
        /// The error from the failed read.
        source: io::Error,
    },
    /// The CA bundle is invalid.
    #[snafu(display("--ca-file `{}`: {source}", path.display()))]
    Authorities {
        /// The file passed to `--ca-file`.
        path: PathBuf,
        /// The error from parsing the certificates.
        source: midships_publish::AuthoritiesError,
    },
    /// The signing key cannot be loaded.
    #[snafu(display("--sign-key `{}`: {source}", path.display()))]
    SigningKey {
        /// The file passed to `--sign-key`.
        path: PathBuf,
        /// The error from parsing or decrypting the key.
        source: midships_publish::SignatureError,
    },
    /// The directory has neither chart archives nor an existing index.
    #[snafu(display(
        "`{}`: no chart archives (*.tgz) or index.yaml found; run `midships package --out DIRECTORY` first", path.display()
    ))]
    Empty {
        /// The directory that was to be indexed.
        path: PathBuf,
    },
    /// A file's content or name is not valid UTF-8.
    #[snafu(display("`{}`: not valid UTF-8", path.display()))]
    NotText {
        /// The path of the offending file.
        path: PathBuf,
    },
    /// The repository index cannot be built.
    #[snafu(display("{source}"))]
    Index {
        /// The problem with the URL or an archive.
        source: midships_publish::IndexError,
    },
    /// An existing index that must be merged is invalid.
    #[snafu(display("`{}`: {source}", path.display()))]
    EarlierIndex {
        /// The existing `index.yaml`, or the file passed to `--merge`.
        path: PathBuf,
        /// The error from parsing the index.
        source: midships_publish::IndexError,
    },
    /// The post-render policy is invalid.
    #[snafu(display("{}: {source}", path.display()))]
    Policy {
        /// The path of the policy file.
        path: PathBuf,
        /// The error from parsing the policy.
        source: midships_post_render::PolicyError,
    },
    /// The post-render lock file is invalid.
    #[snafu(display("{}: {source}", path.display()))]
    Lock {
        /// The path of the lock file.
        path: PathBuf,
        /// The error from parsing the lock file.
        source: midships_post_render::LockError,
    },
    /// Deny rules of the policy cannot match what they are meant to forbid.
    #[snafu(display("{}", errors.join("\n")))]
    BrokenDenyRules {
        /// Each mistake, with its fix.
        errors: Vec<String>,
    },
    /// The manifests are not valid YAML, or they violate the policy.
    #[snafu(display("{source}"))]
    PostRender {
        /// The syntax error or the policy violations.
        source: midships_post_render::StreamRejection,
    },
    /// The async runtime for registry requests cannot be started.
    #[snafu(display("unable to initialize networking: {source}"))]
    Runtime {
        /// The error from building the Tokio runtime.
        source: io::Error,
    },
}

fn read(path: &Path) -> Result<Vec<u8>, Error> {
    fs::read(path).context(ReadSnafu { path })
}

/// Whether to use colors on standard output, given the terminal and the environment.
fn is_coloured() -> bool {
    AutoStream::choice(&io::stdout()) != ColorChoice::Never
}

/// Formats a count with its noun, such as `1 finding` or `2 findings`.
fn counted(count: usize, what: &str) -> String {
    match count {
        1 => format!("1 {what}"),
        count => format!("{count} {what}s"),
    }
}

/// Reads a text file; `-` is standard input.
fn read_text(path: &Path) -> Result<String, Error> {
    let bytes = input::read(path, input::LIMIT_MIB).context(ReadSnafu { path })?;
    let (mut text, invalid) = midships_generate::decode(&bytes);
    if let Some(place) = invalid.and_then(|finding| finding.place) {
        let why = format!(
            "invalid UTF-8 in line {}; save the file as UTF-8",
            place.line
        );
        return Err(io::Error::new(io::ErrorKind::InvalidData, why)).context(ReadSnafu { path });
    }
    input::hide_helm_heading(&mut text);
    Ok(text)
}

/// Writes a file, creating its parent directories.
fn write(path: &Path, bytes: &[u8]) -> Result<(), Error> {
    if let Some(directory) = path.parent() {
        fs::create_dir_all(directory).context(WriteSnafu { path: directory })?;
    }
    fs::write(path, bytes).context(WriteSnafu { path })
}
