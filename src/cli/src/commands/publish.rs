//! `midships publish`: pushes the charts, and optionally the hook and console images, to an OCI registry.

use std::env;
use std::io::{self, IsTerminal, Read};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use midships_publish::{
    Artifact, CaCertificates, ConnectionSettings, Credentials, CredentialsSource, Destination,
    OverwritePolicy, ProgressBars, ProgressLines, Protocol, PublishedProgram, PushProgressReporter,
    PushResult, Registry, RegistryError, SigningKey, TagState, without_line_end,
};
use snafu::{OptionExt, ResultExt};

use super::{
    AuthoritiesSnafu, CommandOutcome, CredentialsSnafu, Error, InputSnafu, NotTextSnafu,
    OutputSnafu, PushSnafu, RuntimeSnafu, SigningKeySnafu, own_images, package, read,
};
use crate::arguments;
use crate::printer::Printer;

/// Helm's default configuration directory, relative to the home directory.
const HELM_CONFIG: &str = if cfg!(target_os = "macos") {
    "Library/Preferences/helm"
} else {
    ".config/helm"
};

/// Pushes the artifacts, and prints `OUTCOME REFERENCE@DIGEST` for each to standard output.
///
/// Images go first, so that no chart is visible before its default image. Each signature is pushed right after its artifact.
///
/// # Errors
/// When an input is invalid, a tag already has different content (nothing is pushed in that case), or the registry does not respond.
pub(crate) fn run(
    options: &arguments::PublishOptions,
    printer: &mut Printer<'_>,
) -> Result<CommandOutcome, Error> {
    let destination = Destination::parse(&options.destination).context(PushSnafu)?;
    let artifacts = artifacts(options, &destination, printer)?;
    let key = signing_key(options)?;
    let existing = OverwritePolicy::replaced_if(options.force);
    let connection = connection(options.plain_http, options.ca_file.as_deref())?;
    let registry = Registry::new(destination, connection, login(options)?).context(PushSnafu)?;
    for PushResult {
        reference,
        digest,
        outcome,
    } in block_on(push(&registry, &artifacts, existing, key.as_ref()))?.context(PushSnafu)?
    {
        printer
            .data(format_args!("{outcome} {reference}@{digest}"))
            .context(OutputSnafu)?;
    }
    Ok(CommandOutcome::Done)
}

/// Runs registry requests to completion on a single-threaded Tokio runtime.
pub(super) fn block_on<T>(work: impl Future<Output = T>) -> Result<T, Error> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .context(RuntimeSnafu)?;
    Ok(runtime.block_on(work))
}

/// The protocol and trusted CAs for registry connections.
pub(super) fn connection(
    plain_http: bool,
    ca_file: Option<&Path>,
) -> Result<ConnectionSettings, Error> {
    let protocol = if plain_http {
        Protocol::PlainHttp
    } else {
        Protocol::Https
    };
    let authorities = match ca_file {
        Some(path) => CaCertificates::parse(&read(path)?).context(AuthoritiesSnafu { path })?,
        None => CaCertificates::default(),
    };
    Ok(ConnectionSettings::new(protocol, authorities))
}

/// The registry credentials: `--username` with a password from standard input, or else a stored Helm or Docker login.
fn login(options: &arguments::PublishOptions) -> Result<CredentialsSource, Error> {
    let Some(user) = &options.username else {
        return Ok(CredentialsSource::Stored(login_files()));
    };
    let mut password = String::new();
    io::stdin()
        .read_to_string(&mut password)
        .context(InputSnafu)?;
    let credentials = Credentials::basic(user, &password).context(CredentialsSnafu)?;
    Ok(CredentialsSource::Given(credentials))
}

/// The credential files in Helm's lookup order: that of `helm registry login`, then that of `docker login`.
pub(super) fn login_files() -> Vec<PathBuf> {
    let path = |name: &str| {
        let value = env::var_os(name).filter(|value| !value.is_empty());
        value.map(PathBuf::from)
    };
    let below_home = |below: &str| path("HOME").map(|home| home.join(below));
    let helm = path("HELM_REGISTRY_CONFIG").or_else(|| {
        let directory = path("HELM_CONFIG_HOME")
            .or_else(|| path("XDG_CONFIG_HOME").map(|directory| directory.join("helm")))
            .or_else(|| below_home(HELM_CONFIG));
        directory.map(|directory| directory.join("registry/config.json"))
    });
    let docker = path("DOCKER_CONFIG")
        .or_else(|| below_home(".docker"))
        .map(|directory| directory.join("config.json"));
    helm.into_iter().chain(docker).collect()
}

/// Loads the signing key, so that a wrong key or password fails before anything is pushed.
fn signing_key(options: &arguments::PublishOptions) -> Result<Option<SigningKey>, Error> {
    let Some(path) = &options.sign_key else {
        return Ok(None);
    };
    let password = match &options.sign_password_file {
        Some(path) => {
            let text = String::from_utf8(read(path)?)
                .ok()
                .context(NotTextSnafu { path })?;
            Some(without_line_end(&text).to_owned())
        }
        None => env::var("COSIGN_PASSWORD").ok(),
    };
    SigningKey::parse(&read(path)?, password.as_deref())
        .context(SigningKeySnafu { path })
        .map(Some)
}

/// Builds the artifacts in push order: images, then charts.
fn artifacts(
    options: &arguments::PublishOptions,
    destination: &Destination,
    printer: &mut Printer<'_>,
) -> Result<Vec<Artifact>, Error> {
    let created = options.created.timestamp;
    let mut artifacts = Vec::new();
    let mut images = Vec::new();
    for (given, program) in [
        (&options.hook_image, PublishedProgram::Hook),
        (&options.console_image, PublishedProgram::Console),
    ] {
        let paths = match program {
            _ if !options.with_images || !given.is_empty() => given.clone(),
            PublishedProgram::Hook => own_images::find(program)?,
            PublishedProgram::Console => own_images::find(program).unwrap_or_default(),
        };
        let limit = (!options.allow_large_images).then_some(program.largest());
        let built = own_images::build(program, &paths, created, limit)?;
        let pull_registry = options.pull_registry.as_deref();
        let (built, default) = own_images::in_registry(program, built, destination, pull_registry)?;
        artifacts.extend(built);
        images.extend(default);
    }
    let charts = package::selected_charts(&options.charts, &images, printer)?;
    artifacts.extend(package::pack(&charts, created)?.iter().map(Artifact::from));
    Ok(artifacts)
}

/// Pushes and optionally signs the artifacts. With `OverwritePolicy::Keep`, nothing is pushed
/// if any tag already has different content.
pub(super) async fn push(
    registry: &Registry,
    artifacts: &[Artifact],
    existing: OverwritePolicy,
    key: Option<&SigningKey>,
) -> Result<Vec<PushResult>, RegistryError> {
    let progress: &Arc<dyn PushProgressReporter> = &if io::stderr().is_terminal() {
        Arc::new(ProgressBars::default()) as Arc<dyn PushProgressReporter>
    } else {
        Arc::new(ProgressLines::new(io::stderr()))
    };
    if existing == OverwritePolicy::Keep {
        for artifact in artifacts {
            if let TagState::Different { digest } = registry.standing(artifact).await? {
                return Err(RegistryError::taken(
                    registry.destination(),
                    artifact,
                    digest,
                ));
            }
        }
    }
    let mut pushed = Vec::new();
    for artifact in artifacts {
        pushed.push(registry.push(artifact, existing, progress).await?);
        if let Some(key) = key {
            pushed.push(registry.sign(artifact, key, progress).await?);
            registry.verify(artifact).await?;
        }
    }
    Ok(pushed)
}
