//! The command line of midships.

use std::path::PathBuf;

use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::{ArgGroup, Args, Parser, Subcommand, ValueEnum};
use midships_generate::{
    CONSOLE_IMAGE, DocsUrl, DocsUrlError, HOOK_IMAGE, InstallPortal, MidshipsImage, PortalForm,
};
use midships_import::SourceFormat;
use midships_publish::Timestamp;

use crate::set_values::ValueSyntax;

/// Install, generate, validate, package and publish Helm charts for middleware.
#[derive(Debug, Parser)]
#[command(name = "midships", version, max_term_width = 100)]
pub(crate) struct Arguments {
    /// The subcommand of `midships`.
    #[command(subcommand)]
    pub command: Command,
}

/// The subcommand of `midships`.
#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Install a chart: publish or load the hook image, then run Helm
    Install(InstallOptions),
    /// Preview a change of a release, then make it with Helm
    Upgrade(UpgradeOptions),
    /// Preview the return to an earlier revision, then make it with Helm
    Rollback(RollbackOptions),
    /// Generate the Helm charts and form schemas
    Generate(GenerateOptions),
    /// Validate values files against a chart, without Helm or a cluster
    Check(CheckOptions),
    /// Preview the effects of a values change on a release
    Change(ChangeOptions),
    /// Translate other charts' values, operator resources or server configuration into midships values
    Import(ImportOptions),
    /// Generate a standalone chart with a reduced form from an offering file
    Offering(OfferingOptions),
    /// Fill in an install form in your browser, without a cluster
    Form(FormOptions),
    /// Package the charts as reproducible Helm archives
    Package(PackageOptions),
    /// Push the charts, and optionally their images, to an OCI registry
    Publish(PublishOptions),
    /// Build the hook or console image as a tar archive, for clusters without a registry
    Image(ImageOptions),
    /// Create or update index.yaml for an HTTP chart repository
    Index(IndexOptions),
    /// Apply a policy to manifests from standard input (Helm post-renderer)
    PostRender(PostRenderOptions),
    /// Print a shell completion script
    Completions(CompletionsOptions),
}

/// Options of `midships install`.
#[derive(Clone, Debug, Args)]
#[command(after_help = "Needs helm and kubectl on PATH.

Examples:
  midships install cache redis    (on a local cluster, such as kind or minikube)
  midships install orders redis-cluster --registry oci://registry.example.org/midships
  midships install cache --offering team-cache.yaml

Exit codes: 0 installed or nothing to change, 1 refused or failed, 2 usage error")]
#[allow(
    clippy::struct_excessive_bools,
    reason = "independent command-line flags"
)]
pub(crate) struct InstallOptions {
    /// Helm release name
    pub release: String,
    /// Built-in chart, such as redis, redis-sentinel, redis-cluster, rabbitmq or rocketmq
    #[arg(
        required_unless_present = "offering",
        default_value = "",
        hide_default_value = true
    )]
    pub chart: String,
    /// Install the chart generated from this offering file, instead of CHART
    #[arg(long, value_name = "FILE", conflicts_with = "chart")]
    pub offering: Option<PathBuf>,
    /// The version of the chart. An offering has its own.
    #[arg(skip = env!("CARGO_PKG_VERSION"))]
    pub chart_version: String,
    /// The cluster and namespace.
    #[command(flatten)]
    pub cluster: ClusterOptions,
    /// Create the namespace if it does not exist
    #[arg(long)]
    pub create_namespace: bool,
    /// Values file, as in Helm (repeatable)
    #[arg(short = 'f', long, value_name = "FILE", value_delimiter = ',')]
    pub values: Vec<PathBuf>,
    /// Values from flags.
    #[command(flatten)]
    pub flags: SetFlags,
    /// Validate the values and print what would be done, without changing anything
    #[arg(long)]
    pub dry_run: bool,
    /// How long Helm waits for each hook Job
    #[arg(long, value_name = "DURATION", default_value = "15m")]
    pub timeout: String,
    /// Install from `oci://HOST[:PORT][/PATH]`, and first publish what is missing there
    #[arg(long, value_name = "URL", help_heading = IMAGE)]
    pub registry: Option<String>,
    /// Connect to the registry over HTTP instead of HTTPS
    #[arg(long, requires = "registry", help_heading = IMAGE)]
    pub plain_http: bool,
    /// CA bundle (PEM) of the registry
    #[arg(long, value_name = "FILE", requires = "registry", conflicts_with = "plain_http", help_heading = IMAGE)]
    pub ca_file: Option<PathBuf>,
    /// Registry host that nodes pull images from, if it differs from --registry
    #[arg(long, value_name = "HOST[:PORT]", requires = "registry", help_heading = IMAGE)]
    pub pull_registry: Option<String>,
    /// Shell command that imports the image archive on its standard input into the node $NODE [default: detected for local clusters]
    #[arg(long, value_name = "COMMAND", conflicts_with = "registry", help_heading = IMAGE)]
    pub load_command: Option<String>,
    /// Linux midships-hook binary, with midships-pod beside it, or image archive; repeat for each architecture [default: the one installed with midships]
    #[arg(long, value_name = "FILE", help_heading = IMAGE)]
    pub hook_image: Vec<PathBuf>,
}

const IMAGE: &str = "How the hook image reaches the nodes";

/// The options that `midships upgrade` and `midships rollback` share.
#[derive(Debug, Args)]
#[allow(
    clippy::struct_excessive_bools,
    reason = "independent command-line flags"
)]
pub(crate) struct ApplyOptions {
    /// Helm release name
    pub release: String,
    /// Do not ask. Without a terminal, a change with downtime or data loss needs this
    #[arg(short, long, overrides_with = "yes")]
    pub yes: bool,
    /// Stop after the preview
    #[arg(long)]
    pub dry_run: bool,
    /// With --dry-run: the output format
    #[arg(
        short,
        long,
        visible_alias = "format",
        value_enum,
        default_value = "text",
        requires = "dry_run"
    )]
    pub output: Format,
    /// With --dry-run: exit with 4 if there are changes
    #[arg(long, requires = "dry_run")]
    pub detailed_exitcode: bool,
    /// Also show how the Kubernetes objects change, with secrets masked
    #[arg(long)]
    pub diff: bool,
    /// Refuse a change that can lose data
    #[arg(long)]
    pub fail_on_data_loss: bool,
    /// Do not plan the pre-upgrade Job, and continue if a refusal is predicted. The Job still makes its own checks
    #[arg(long)]
    pub skip_plan: bool,
    /// Take back fields that were changed outside Helm. Only server-side apply needs this
    #[arg(long)]
    pub force_conflicts: bool,
    /// How long Helm waits for each hook Job [default: as long as the Job may run]
    #[arg(long, value_name = "DURATION")]
    pub timeout: Option<String>,
    /// The cluster and namespace.
    #[command(flatten)]
    pub cluster: ClusterOptions,
}

/// Options of `midships rollback`.
#[derive(Debug, Args)]
#[command(after_help = "Needs helm and kubectl on PATH.

Examples:
  midships rollback orders
  midships rollback orders 3 --dry-run --diff

Exit codes: 0 rolled back or accepted by --dry-run, 1 refused or failed, 2 usage error, 4 changes with --detailed-exitcode, 130 interrupted")]
pub(crate) struct RollbackOptions {
    /// The release, and how to change it.
    #[command(flatten)]
    pub apply: ApplyOptions,
    /// Helm revision [default: after a failure, the last one that worked; otherwise the one before the last change]
    pub revision: Option<u64>,
    /// Only apply the objects of the current revision again, without its Jobs
    #[arg(long, requires = "revision")]
    pub no_hooks: bool,
}

/// Options of `midships upgrade`.
#[derive(Debug, Args)]
#[command(
    after_help = "Needs helm and kubectl on PATH. Values that you do not set are kept, unless you pass --reset-values.

Examples:
  midships upgrade orders --set shards.count=4
  midships upgrade orders -f values.yaml --reset-values --dry-run --detailed-exitcode
  midships upgrade orders --version 0.8.0 --registry oci://registry.example.org/midships

Exit codes: 0 upgraded or accepted by --dry-run, 1 refused or failed, 2 usage error, 3 only previewed, because Argo CD, Flux or a parent \
chart has the values, 4 changes with --detailed-exitcode, 130 interrupted"
)]
#[command(group = ArgGroup::new("source").args(["chart", "registry"]))]
pub(crate) struct UpgradeOptions {
    /// Values file, as in Helm (repeatable)
    #[arg(short = 'f', long, value_name = "FILE", value_delimiter = ',')]
    pub values: Vec<PathBuf>,
    /// Values from flags.
    #[command(flatten)]
    pub flags: SetFlags,
    /// Drop the stored values, so that the release has only those of this command
    #[arg(long)]
    pub reset_values: bool,
    /// The release, and how to change it.
    #[command(flatten)]
    pub apply: ApplyOptions,
    /// Move to this chart: a directory, an archive or a Helm chart reference [default: the chart stored with the release]
    #[arg(long, value_name = "REFERENCE", help_heading = OTHER_CHART)]
    pub chart: Option<String>,
    /// Move to the release's chart in `oci://HOST[:PORT][/PATH]`
    #[arg(long, value_name = "URL", requires = "version", help_heading = OTHER_CHART)]
    pub registry: Option<String>,
    /// Chart version, with --registry or --chart
    #[arg(long, value_name = "VERSION", requires = "source", help_heading = OTHER_CHART)]
    pub version: Option<String>,
    /// Connect to the registry over HTTP instead of HTTPS
    #[arg(long, requires = "source", help_heading = OTHER_CHART)]
    pub plain_http: bool,
    /// CA bundle (PEM) of the registry
    #[arg(long, value_name = "FILE", requires = "source", conflicts_with = "plain_http", help_heading = OTHER_CHART)]
    pub ca_file: Option<PathBuf>,
    /// Post-renderer, as in Helm
    #[arg(long, value_name = "PROGRAM", help_heading = POST_RENDERER)]
    pub post_renderer: Option<String>,
    /// Argument of the post-renderer, as in Helm (repeatable)
    #[arg(long, value_name = "ARGUMENT", requires = "post_renderer", allow_hyphen_values = true, help_heading = POST_RENDERER)]
    pub post_renderer_args: Vec<String>,
    /// Upgrade without a post-renderer, although the release seems to have used one
    #[arg(long, conflicts_with = "post_renderer", help_heading = POST_RENDERER)]
    pub no_post_renderer: bool,
}

const OTHER_CHART: &str = "Another chart version";
const POST_RENDERER: &str = "Post-renderer";

/// The options that select a cluster and a namespace.
#[derive(Clone, Debug, Args)]
pub(crate) struct ClusterOptions {
    /// Release namespace [default: from the kubeconfig context]
    #[arg(short, long, env = "HELM_NAMESPACE", value_name = "NAME")]
    pub namespace: Option<String>,
    /// Kubeconfig context to use [default: the current context]
    #[arg(
        long,
        visible_alias = "context",
        env = "HELM_KUBECONTEXT",
        value_name = "NAME"
    )]
    pub kube_context: Option<String>,
    /// Kubeconfig file to use
    #[arg(long, value_name = "FILE")]
    pub kubeconfig: Option<PathBuf>,
}

/// Helm's flags that set values.
#[derive(Clone, Debug, Default, Args)]
pub(crate) struct SetFlags {
    /// Set a value after the files, as in Helm (repeatable)
    #[arg(long, value_name = "KEY=VALUE")]
    pub set: Vec<String>,
    /// Set a string value, as in Helm (repeatable)
    #[arg(long, value_name = "KEY=VALUE")]
    pub set_string: Vec<String>,
    /// Set a JSON value, as in Helm (repeatable)
    #[arg(long, value_name = "KEY=JSON")]
    pub set_json: Vec<String>,
    /// Set a value to the content of a file, as in Helm (repeatable)
    #[arg(long, value_name = "KEY=FILE")]
    pub set_file: Vec<String>,
    /// Set a string value without escapes, as in Helm (repeatable)
    #[arg(long, value_name = "KEY=VALUE")]
    pub set_literal: Vec<String>,
}

impl SetFlags {
    /// Each flag with its arguments and their syntax, in the order in which Helm applies them.
    pub(crate) fn in_order(&self) -> [(&'static str, &[String], ValueSyntax); 5] {
        [
            ("--set-json", &self.set_json, ValueSyntax::Json),
            ("--set", &self.set, ValueSyntax::Typed),
            ("--set-string", &self.set_string, ValueSyntax::Text),
            ("--set-file", &self.set_file, ValueSyntax::File),
            ("--set-literal", &self.set_literal, ValueSyntax::Literal),
        ]
    }
}

/// Options of `midships completions`.
#[derive(Debug, Args)]
#[command(after_help = "Example: source <(midships completions bash)")]
pub(crate) struct CompletionsOptions {
    /// Shell to generate the script for
    pub shell: clap_complete::Shell,
}

/// Options of `midships generate`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  midships generate --chart redis --out generated")]
#[command(group = ArgGroup::new("adapted").arg("portal").requires("out"))]
pub(crate) struct GenerateOptions {
    /// Write nothing; list out-of-date files and exit with code 1 if there are any
    #[arg(long)]
    pub check: bool,
    /// Generate only this chart and its schemas
    #[arg(long, value_name = "NAME")]
    pub chart: Option<String>,
    /// Output directory for charts/ and schemas/ [default: the enclosing Cargo workspace, or else the current directory]
    #[arg(long, visible_alias = "root", value_name = "DIRECTORY")]
    pub out: Option<PathBuf>,
    /// Overwrite conflicting files that midships did not generate
    #[arg(long, conflicts_with = "check")]
    pub force: bool,
    /// The options that adapt the charts to a portal.
    #[command(flatten)]
    pub portal: PortalOptions,
}

/// Options that adapt charts to a portal's form renderer.
#[derive(Debug, Args)]
pub(crate) struct PortalOptions {
    /// Put the form that this portal can draw into each chart
    #[arg(long, value_enum, ignore_case = true, help_heading = PORTAL)]
    portal: Option<PortalName>,
    /// Language of that form
    #[arg(long, requires = "portal", ignore_case = true, value_parser = ["en", "zh-CN"], default_value = "en", help_heading = PORTAL)]
    language: String,
    /// Which form; an offering always shows its exposed fields
    #[arg(long, requires = "portal", value_parser = ["short", "full"], default_value = "short", help_heading = PORTAL)]
    form: String,
}

const PORTAL: &str = "Charts for a portal";

#[derive(Clone, Copy, Debug, ValueEnum)]
#[value(rename_all = "lower")]
enum PortalName {
    OpenShift,
    KubeSphere,
    KubeGems,
    Rancher,
}

impl PortalOptions {
    /// The selected form, if a portal is named.
    pub(crate) fn form(&self) -> Option<PortalForm> {
        let mut form = PortalForm::new(match self.portal? {
            PortalName::OpenShift => InstallPortal::OpenShift,
            PortalName::KubeSphere => InstallPortal::KubeSphere,
            PortalName::KubeGems => InstallPortal::KubeGems,
            PortalName::Rancher => InstallPortal::Rancher,
        });
        form.is_chinese = !self.language.eq_ignore_ascii_case("en");
        form.is_full = self.form == "full";
        Some(form)
    }

    /// Formats these options as command-line arguments, each preceded by a space.
    pub(crate) fn arguments(&self) -> String {
        let name = self.portal.and_then(|portal| portal.to_possible_value());
        name.map(|name| {
            format!(
                " --portal {} --language {} --form {}",
                name.get_name(),
                self.language,
                self.form
            )
        })
        .unwrap_or_default()
    }
}

/// Options of `midships form`.
#[derive(Debug, Args)]
#[command(after_help = "Needs midships-console, next to this binary or on PATH.

Examples:
  midships form redis")]
pub(crate) struct FormOptions {
    /// Built-in chart to open; omit it to choose in the browser
    #[arg(value_name = "CHART", group = "target")]
    pub name: Option<String>,
    /// Same as CHART
    #[arg(long, value_name = "NAME", group = "target")]
    pub chart: Option<String>,
    /// Offering file to open
    #[arg(long, value_name = "FILE", group = "target")]
    pub offering: Option<PathBuf>,
    /// Port to listen on at 127.0.0.1; 0 selects a free port
    #[arg(long, default_value_t = 0)]
    pub port: u16,
}

/// Options of `midships offering`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  midships offering team-cache.yaml --out out
  midships offering team-cache.yaml --previous published/team-cache.yaml --values orders.yaml

Exit codes: 0 success, 1 invalid offering file, drift found by --check or an upgrade that --previous finds refused, 2 a file could not be read or written")]
pub(crate) struct OfferingOptions {
    /// Offering file; its icon must be in the same directory
    pub file: PathBuf,
    /// Output directory for charts/NAME and schemas/NAME.*
    #[arg(long, value_name = "DIRECTORY", default_value = "offerings")]
    pub out: PathBuf,
    /// Overwrite conflicting files that midships did not generate
    #[arg(long, conflicts_with = "check")]
    pub force: bool,
    /// Write nothing; list out-of-date files and exit with code 1 if there are any
    #[arg(long)]
    pub check: bool,
    /// Write nothing; show what this version does to the releases of a previous offering file
    #[arg(long, value_name = "FILE", conflicts_with_all = ["check", "force", "out"])]
    pub previous: Option<PathBuf>,
    /// With --previous: the values of existing releases, one file for each
    #[arg(short = 'f', long, value_name = "FILE", requires = "previous", num_args = 1..)]
    pub values: Vec<PathBuf>,
    /// With --previous: also exit with code 1 if an upgrade can lose data
    #[arg(long, requires = "previous")]
    pub fail_on_data_loss: bool,
    /// With --previous: the output format
    #[arg(
        short,
        long,
        visible_alias = "format",
        value_enum,
        default_value = "text",
        requires = "previous"
    )]
    pub output: Format,
    /// The portal that the chart is for.
    #[command(flatten)]
    pub portal: PortalOptions,
}

/// The options that select the chart or the offering that the values belong to.
#[derive(Debug, Args)]
#[group(required = true, multiple = false)]
pub(crate) struct TargetOptions {
    /// Built-in chart to validate against
    #[arg(long, value_name = "NAME")]
    pub chart: Option<String>,
    /// Offering file to validate against
    #[arg(long, value_name = "FILE")]
    pub offering: Option<PathBuf>,
}

/// The options that select the charts to package.
#[derive(Debug, Args)]
pub(crate) struct ChartSelection {
    /// Include this chart (repeatable) [default: all charts, unless --offering is set]
    #[arg(long = "chart", value_name = "NAME")]
    pub names: Vec<String>,
    /// Include the chart generated from this offering file (repeatable)
    #[arg(long = "offering", value_name = "FILE")]
    pub offerings: Vec<PathBuf>,
    /// URL at which you host the midships docs/ directory; chart READMEs and alerts link to it
    #[arg(long, value_name = "URL", value_parser = DocsUrl::parse)]
    pub docs_url: Option<DocsUrl>,
    /// URL of your midships repository, recorded as `home` and `sources` in the built-in charts
    #[arg(long, value_name = "URL", value_parser = web_address)]
    pub source_url: Option<String>,
    /// The options that adapt the charts to a portal.
    #[command(flatten)]
    pub portal: PortalOptions,
}

fn web_address(text: &str) -> Result<String, DocsUrlError> {
    DocsUrl::parse(text).map(|_| text.to_owned())
}

/// The output format of a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Format {
    /// Text for people
    Text,
    /// One JSON document
    Json,
}

/// Options of `midships check`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  midships check values.yaml --chart redis --release cache
  midships check --chart redis-cluster --set shards.count=4 -o json

Exit codes: 0 valid, 1 invalid values, 2 the check could not run")]
pub(crate) struct CheckOptions {
    /// Values files, merged in order as Helm does; `-` reads standard input
    #[arg(required_unless_present_any = ["values_flags", "set", "set_string", "set_json", "set_file", "set_literal"])]
    pub values: Vec<PathBuf>,
    /// Values file, as in Helm (repeatable); an alternative to the positional arguments
    #[arg(
        short = 'f',
        long = "values",
        value_name = "FILE",
        value_delimiter = ',',
        conflicts_with = "values"
    )]
    pub values_flags: Vec<PathBuf>,
    /// The chart or the offering that the values belong to.
    #[command(flatten)]
    pub target: TargetOptions,
    /// Release name, to also validate the object names derived from it
    #[arg(long, value_name = "NAME")]
    pub release: Option<String>,
    /// Release namespace
    #[arg(
        short,
        long,
        value_name = "NAME",
        requires = "release",
        default_value = "default"
    )]
    pub namespace: String,
    /// Current values of the release, to also report changes that an upgrade would reject
    #[arg(long, value_name = "FILE")]
    pub before: Option<PathBuf>,
    /// The values are those of an umbrella chart; check the subchart with this name or alias
    #[arg(long, value_name = "KEY")]
    pub subchart: Option<String>,
    /// Values from flags.
    #[command(flatten)]
    pub flags: SetFlags,
    /// Output format
    #[arg(short = 'o', long = "output", visible_alias = "format", value_enum, default_value_t = Format::Text)]
    pub format: Format,
}

/// Options of `midships change`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  midships change current.yaml values.yaml --chart redis
  midships change current.yaml --chart redis-cluster --set shards.count=4")]
pub(crate) struct ChangeOptions {
    /// Current values, such as the output of `helm get values`; `-` reads standard input
    pub old: PathBuf,
    /// New values [default: the current values, with the --set flags applied]
    #[arg(required_unless_present_any = ["set", "set_string", "set_json", "set_file", "set_literal"])]
    pub new: Option<PathBuf>,
    /// Values from flags, which apply to the new values.
    #[command(flatten)]
    pub flags: SetFlags,
    /// The chart or the offering that the values belong to.
    #[command(flatten)]
    pub target: TargetOptions,
    /// Output format
    #[arg(short = 'o', long = "output", visible_alias = "format", value_enum, default_value_t = Format::Text)]
    pub format: Format,
    /// Same as --output json
    #[arg(long, conflicts_with = "format")]
    pub json: bool,
}

/// Options of `midships import`.
#[derive(Debug, Args)]
#[command(after_help = "Sources:\n  \
Helm values  Bitnami and CloudPirates (Redis, Valkey, RabbitMQ), the Valkey project's chart, redis-ha\n  \
Resources    RabbitMQ Cluster and Messaging Topology Operators, RocketMQ Operator, OT-CONTAINER-KIT and Spotahome Redis operators\n  \
Files        redis.conf or valkey.conf with their includes, sentinel.conf, RabbitMQ definitions\n\n\
Examples:\n  midships import old-values.yaml --release cache\n\n\
Values go to standard output and the report to standard error.\n\
Exit codes: 0 imported, 1 imported without some unsupported keys, 2 nothing was imported")]
pub(crate) struct ImportOptions {
    /// Values files (merged in order), manifests, RabbitMQ definitions or redis.conf; `-` reads standard input
    #[arg(required = true, value_name = "FILE")]
    pub files: Vec<PathBuf>,
    /// Chart or operator that the files are for [default: detected]
    #[arg(long, value_name = "SOURCE", value_parser = source_parser())]
    pub from: Option<SourceFormat>,
    /// Version of the running server, such as 7.2, or of its chart, such as chart-18.6.2
    #[arg(long, value_name = "VERSION")]
    pub source_version: Option<String>,
    /// Deployment to import if there are several: its path in umbrella values, or KIND/NAME
    #[arg(long, value_name = "PATH")]
    pub key: Option<String>,
    /// Helm release name of the source, from which its Secret and Service names are derived
    #[arg(long, value_name = "NAME")]
    pub release: Option<String>,
    /// Keep replicas that have no Sentinel, by adding Sentinel and HAProxy
    #[arg(long)]
    pub sentinel: bool,
    /// Format of the report
    #[arg(short = 'o', long = "output", visible_alias = "format", value_enum, default_value_t = Format::Text)]
    pub format: Format,
}

fn source_parser() -> impl TypedValueParser<Value = SourceFormat> {
    PossibleValuesParser::new(SourceFormat::ALL.iter().map(|source| source.name()))
        .try_map(|name| SourceFormat::named(&name).ok_or("unknown source"))
}

/// The options that set the timestamp in archives, so that they are reproducible.
#[derive(Debug, Args)]
pub(crate) struct TimestampOptions {
    /// Unix timestamp recorded in archives, images and index entries
    #[arg(
        long = "source-date-epoch",
        env = "SOURCE_DATE_EPOCH",
        value_name = "SECONDS",
        value_parser = Timestamp::parse,
        default_value_t = Timestamp::DEFAULT
    )]
    pub timestamp: Timestamp,
}

/// Options of `midships package`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  midships package --out site
  midships package --out site --portal kubesphere --hook-image-ref registry.example.org/midships/hook:TAG")]
pub(crate) struct PackageOptions {
    /// Output directory, created if needed
    #[arg(long, value_name = "DIRECTORY")]
    pub out: PathBuf,
    /// Overwrite archives of the same name that are not midships charts
    #[arg(long)]
    pub force: bool,
    /// Published hook image to use in the charts [default: a placeholder, which Helm refuses to install]
    #[arg(long, value_name = "REPOSITORY:TAG", value_parser = |text: &str| own_image(HOOK_IMAGE, text))]
    pub hook_image_ref: Option<MidshipsImage>,
    /// Published console image to use in the console chart
    #[arg(long, value_name = "REPOSITORY:TAG", value_parser = |text: &str| own_image(CONSOLE_IMAGE, text))]
    pub console_image_ref: Option<MidshipsImage>,
    /// Which charts.
    #[command(flatten)]
    pub charts: ChartSelection,
    /// The instant that archives carry.
    #[command(flatten)]
    pub created: TimestampOptions,
}

/// Parses `REPOSITORY:TAG`, which a digest may follow.
fn own_image(field: &'static str, text: &str) -> Result<MidshipsImage, &'static str> {
    let name = text.split('@').next().unwrap_or_default();
    let is_plain = text
        .chars()
        .all(|it| it.is_ascii_alphanumeric() || "._-/:@".contains(it));
    let digest = text[name.len()..].strip_prefix("@sha256:");
    let is_digest = |hex: &str| hex.len() == 64 && hex.chars().all(|it| it.is_ascii_hexdigit());
    if name != text && !digest.is_some_and(is_digest) {
        return Err("a digest is @sha256: and 64 hexadecimal digits");
    }
    match name.rsplit_once(':') {
        Some((repository, tag))
            if is_plain && !repository.is_empty() && !tag.is_empty() && !tag.contains('/') =>
        {
            Ok(MidshipsImage {
                field,
                repository: repository.to_owned(),
                tag: text[repository.len() + 1..].to_owned(),
            })
        }
        _ => Err("write REPOSITORY:TAG, such as registry.example.org/midships/hook:1.0.0"),
    }
}

/// Options of `midships publish`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  midships publish oci://registry.example.org/midships --with-images")]
#[command(group = ArgGroup::new("hook").args(["with_images", "hook_image"]).multiple(true))]
#[allow(
    clippy::struct_excessive_bools,
    reason = "independent command-line flags"
)]
pub(crate) struct PublishOptions {
    /// Destination: `oci://HOST[:PORT][/PATH]`; each chart goes to PATH/CHART:VERSION
    pub destination: String,
    /// Which charts.
    #[command(flatten)]
    pub charts: ChartSelection,
    /// Connect to the registry over HTTP instead of HTTPS
    #[arg(long)]
    pub plain_http: bool,
    /// CA bundle (PEM) to trust in addition to the system CAs
    #[arg(long, value_name = "FILE", conflicts_with = "plain_http")]
    pub ca_file: Option<PathBuf>,
    /// Registry username, such as 'robot$team+ci' [default: credentials from `helm registry login` or `docker login`]
    #[arg(long, value_name = "NAME", requires = "password_stdin")]
    pub username: Option<String>,
    /// Read the registry password or token from standard input
    #[arg(long, requires = "username")]
    pub password_stdin: bool,
    /// Sign charts and images with this private key (cosign, or ECDSA P-256 in PKCS#8)
    #[arg(long, value_name = "FILE")]
    pub sign_key: Option<PathBuf>,
    /// File containing the signing key's password [default: the value of `COSIGN_PASSWORD`]
    #[arg(long, value_name = "FILE", requires = "sign_key")]
    pub sign_password_file: Option<PathBuf>,
    /// Also push the hook and console images that were installed with midships, and use them in the charts
    #[arg(long)]
    pub with_images: bool,
    /// Push this static midships-hook binary, with the midships-pod beside it, or this image archive as the image PATH/hook and use it in the charts; repeat for each architecture
    #[arg(long, value_name = "BINARY")]
    pub hook_image: Vec<PathBuf>,
    /// Push this static midships-console binary or image archive as the image PATH/console and use it in the console chart; repeat for each architecture
    #[arg(long, value_name = "BINARY")]
    pub console_image: Vec<PathBuf>,
    /// Registry host that nodes pull images from, if it differs from the destination
    #[arg(long, value_name = "HOST[:PORT]", requires = "hook")]
    pub pull_registry: Option<String>,
    /// Skip the image size limit (hook 55 MB, console 50 MB), for example for development builds
    #[arg(long)]
    pub allow_large_images: bool,
    /// Overwrite versions that already exist in the registry
    #[arg(long)]
    pub force: bool,
    /// The instant that archives carry.
    #[command(flatten)]
    pub created: TimestampOptions,
}

/// Options of `midships post-render`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  midships post-render --policy policy.yaml -n shop")]
pub(crate) struct PostRenderOptions {
    /// Policy file with rewrites and deny rules
    #[arg(long, env = "MIDSHIPS_POLICY", value_name = "FILE")]
    pub policy: PathBuf,
    /// Lock file that maps images to digests
    #[arg(long, env = "MIDSHIPS_LOCK", value_name = "FILE")]
    pub lock: Option<PathBuf>,
    /// Namespace to assume when matching objects that have none
    #[arg(short, long, env = "HELM_NAMESPACE", value_name = "NAME")]
    pub namespace: Option<String>,
    /// Reject input larger than this many MiB
    #[arg(long, env = "MIDSHIPS_MAX_INPUT_MIB", value_name = "MIB", default_value_t = crate::input::LIMIT_MIB, value_parser = clap::value_parser!(u64).range(1..))]
    pub max_input_mib: u64,
}

/// A midships program for which a container image can be built.
#[derive(Clone, Copy, Debug, ValueEnum)]
pub(crate) enum Program {
    /// midships-hook, which the charts' Jobs run
    Hook,
    /// midships-console, the web console
    Console,
}

/// Options of `midships image`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  midships image --binary midships-hook --out hook.tar")]
pub(crate) struct ImageOptions {
    /// Statically linked binary to put in the image; the hook image also gets the midships-pod beside it
    #[arg(long, value_name = "FILE")]
    pub binary: PathBuf,
    /// Image to build
    #[arg(long, value_enum, default_value_t = Program::Hook)]
    pub program: Program,
    /// Output file: an OCI archive for `ctr images import`, `podman load` or `docker load`
    #[arg(long, value_name = "TAR")]
    pub out: PathBuf,
    /// Image name and tag; with --program console, the default repository is midships/console
    #[arg(
        long,
        value_name = "REFERENCE",
        default_value_if("program", "console", concat!("docker.io/midships/console:", env!("CARGO_PKG_VERSION"))),
        default_value = concat!("docker.io/midships/hook:", env!("CARGO_PKG_VERSION"))
    )]
    pub name: String,
    /// Skip the image size limit (hook 55 MB, console 50 MB), for example for development builds
    #[arg(long)]
    pub allow_large_images: bool,
    /// The instant that archives carry.
    #[command(flatten)]
    pub created: TimestampOptions,
}

/// Options of `midships index`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  midships index site --url https://charts.example.org/stable")]
pub(crate) struct IndexOptions {
    /// Directory of chart archives (*.tgz), which may be one directory down; existing entries in its index.yaml are kept
    pub directory: PathBuf,
    /// URL at which the directory is served: `https://HOST[:PORT][/PATH]`
    #[arg(long, value_name = "BASE")]
    pub url: String,
    /// Merge the entries of another index file
    #[arg(long, value_name = "FILE")]
    pub merge: Option<PathBuf>,
    /// Replace existing entries whose digest has changed
    #[arg(long)]
    pub force: bool,
    /// The instant that new entries carry.
    #[command(flatten)]
    pub created: TimestampOptions,
}
