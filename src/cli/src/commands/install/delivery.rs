//! Makes the chart and its image available to the cluster: through a registry, or by loading the image into the nodes.

use std::collections::BTreeSet;
use std::env;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;

use midships_generate::{Chart, MidshipsImage, OutputPlan, published_charts};
use midships_publish::{
    Artifact, CredentialsSource, Destination, Image, OverwritePolicy, PublishedProgram, Registry,
    TagState, Timestamp,
};
use snafu::ResultExt;

use super::loader::ImageLoader;
use super::nodes::ClusterNodes;
use crate::arguments::InstallOptions;
use crate::commands::helm::progress::LOADED_PREFIX;
use crate::commands::helm::tools::{ClusterCommandBuilder, problem, registry_flags, try_output};
use crate::commands::offering::read_valid_offering;
use crate::commands::output::shell_word;
use crate::commands::{
    ChartsSnafu, Error, GenerateSnafu, ImageSnafu, PushSnafu, own_images, package, publish, write,
};
use crate::printer::Printer;

const CONSOLE_CHART: &str = "midships-console";

/// The location from which Helm reads the charts, and the push or image load that must precede the install. Preparing it changes nothing.
pub(crate) struct ChartDelivery {
    /// The registry path or local directory that contains the charts. A chart is at `CHARTS/NAME`.
    pub charts: String,
    /// The flags that Helm needs to read a chart from the location in `charts`.
    pub flags: Vec<OsString>,
    /// The charts generated for this install. Empty if the registry already has the requested
    /// chart.
    pub generated: Vec<Chart>,
    work: DeliveryAction,
}

enum DeliveryAction {
    None,
    Publish {
        registry: Box<Registry>,
        images: Vec<Artifact>,
    },
    Load {
        nodes: ClusterNodes,
        loader: ImageLoader,
        /// The images to load, each with the reference under which the nodes will know it.
        images: Vec<(String, Image)>,
        directory: PathBuf,
    },
}

impl ChartDelivery {
    pub(crate) fn prepare(
        tools: &ClusterCommandBuilder,
        options: &InstallOptions,
        printer: &mut Printer<'_>,
    ) -> Result<Self, Error> {
        match &options.registry {
            Some(address) => Self::through_registry(address, tools, options, printer),
            None => Self::into_nodes(tools, options, printer),
        }
    }

    fn through_registry(
        address: &str,
        tools: &ClusterCommandBuilder,
        options: &InstallOptions,
        printer: &mut Printer<'_>,
    ) -> Result<Self, Error> {
        let destination = Destination::parse(address).context(PushSnafu)?;
        let connection = publish::connection(options.plain_http, options.ca_file.as_deref())?;
        let version = options.chart_version.as_str();
        let mut delivery = Self {
            charts: address.trim_end_matches('/').to_owned(),
            flags: registry_flags(
                Some(version),
                options.plain_http,
                options.ca_file.as_deref(),
            ),
            generated: Vec::new(),
            work: DeliveryAction::None,
        };
        // Query through Helm, so that a pull-only registry account can install a published chart.
        let chart = delivery.chart(options);
        match try_output(
            Command::new("helm")
                .args(["show", "chart", &chart])
                .args(&delivery.flags),
        )? {
            Ok(_) => {
                printer.note(format_args!("Using the published chart {chart}:{version}"));
                if options.offering.is_some() {
                    printer
                        .note("Edits to the offering file apply only after you raise its version.");
                }
                return Ok(delivery);
            }
            Err(why) if why.contains("not found") => {}
            Err(why) => printer.note(format_args!("Helm cannot read {chart}: {why}")),
        }
        // Ignore a failure: listing nodes needs cluster-wide access, and an install must work
        // without it.
        let nodes = ClusterNodes::read(tools).ok();
        let wanted = nodes
            .as_ref()
            .map(ClusterNodes::architectures)
            .unwrap_or_default();
        let (mut images, mut defaults) = (Vec::new(), Vec::new());
        for program in programs(options) {
            let built = build(program, &wanted, options, printer)?;
            let pull_registry = options.pull_registry.as_deref();
            let (built, default) =
                own_images::in_registry(program, built, &destination, pull_registry)?;
            images.extend(built);
            defaults.extend(default);
        }
        let login = CredentialsSource::Stored(publish::login_files());
        let registry = Box::new(Registry::new(destination, connection, login).context(PushSnafu)?);
        delivery.generated = generate(&defaults, options, printer)?;
        delivery.work = DeliveryAction::Publish { registry, images };
        Ok(delivery)
    }

    fn into_nodes(
        tools: &ClusterCommandBuilder,
        options: &InstallOptions,
        printer: &mut Printer<'_>,
    ) -> Result<Self, Error> {
        const USE_REGISTRY: &str =
            "pass --registry oci://HOST/PATH with a registry that the nodes can pull from";
        let nodes = ClusterNodes::read(tools).map_err(|error| {
            problem(format!(
                "{error}\nIf you may not list nodes, {USE_REGISTRY}"
            ))
        })?;
        let loader = options.load_command.clone().map(ImageLoader::Shell);
        let context = tools.context.as_deref().unwrap_or_default();
        let loader = loader.or_else(|| nodes.loader(context)).ok_or_else(|| {
            let command = nodes.suggested_command(context);
            let command = command.map(|it| format!(" {}", shell_word(it)));
            problem(format!(
                "the nodes need the hook image, and midships cannot load it into this cluster by itself; {USE_REGISTRY}, or --load-command{}",
                command.unwrap_or_default()
            ))
        })?;
        let wanted = nodes.architectures();
        if wanted.len() > 1 {
            return Err(problem(format!(
                "the nodes have several CPU architectures; {USE_REGISTRY}"
            )));
        }
        let (mut images, mut defaults) = (Vec::new(), Vec::new());
        for program in programs(options) {
            let built = build(program, &wanted, options, printer)?.into_iter();
            for image in built
                .filter(|it| wanted.contains(it.architecture().name()))
                .take(1)
            {
                // Name the image `localhost/...`, so that it is never pulled from a public registry
                // and `imageRegistry` is not prepended. The digest in the tag distinguishes builds
                // of one version.
                let digest = image
                    .artifact()
                    .manifest()
                    .digest()
                    .trim_start_matches("sha256:");
                let default = MidshipsImage {
                    field: own_images::field(program),
                    repository: format!("{LOADED_PREFIX}{}", program.repository()),
                    tag: format!("{}-{digest:.12}", image.artifact().tag()),
                };
                images.push((format!("{}:{}", default.repository, default.tag), image));
                defaults.push(default);
            }
        }
        let directory = data_directory()?.join(&defaults[0].tag);
        Ok(Self {
            charts: directory.join("charts").display().to_string(),
            flags: Vec::new(),
            generated: generate(&defaults, options, printer)?,
            work: DeliveryAction::Load {
                nodes,
                loader,
                images,
                directory,
            },
        })
    }

    /// The chart reference to pass to Helm after [`Self::deliver`].
    pub(crate) fn chart(&self, options: &InstallOptions) -> String {
        format!("{}/{}", self.charts, options.chart)
    }

    /// Describes the push or image load that [`Self::deliver`] would perform, if any.
    pub(crate) fn summary(&self) -> Option<String> {
        match &self.work {
            DeliveryAction::None => None,
            DeliveryAction::Publish { .. } => Some(format!(
                "publish the missing images and charts to {}",
                self.charts
            )),
            DeliveryAction::Load { images, .. } => {
                let names: Vec<&str> = images.iter().map(|(name, _)| name.as_str()).collect();
                let (names, charts) = (names.join(" and "), &self.charts);
                Some(format!(
                    "load {names} into the nodes, and write the charts to {charts}"
                ))
            }
        }
    }

    /// Publishes or loads what is missing. `scratch` is a directory for temporary files.
    pub(crate) fn deliver(&self, scratch: &Path, printer: &mut Printer<'_>) -> Result<(), Error> {
        match &self.work {
            DeliveryAction::None => Ok(()),
            DeliveryAction::Publish { registry, images } => {
                printer.note(format_args!("Publishing to {}", self.charts));
                let charts = package::pack(&self.generated, Timestamp::DEFAULT)?;
                let charts = charts.iter().map(Artifact::from).collect();
                publish::block_on(push_missing(registry, images, charts))?
            }
            DeliveryAction::Load {
                nodes,
                loader,
                images,
                directory,
            } => {
                for (name, image) in images {
                    let lacking = nodes.without_image(name);
                    if !lacking.is_empty() {
                        printer.note(format_args!("Loading {name} into the nodes"));
                        let archive = scratch.join("image.tar");
                        write(
                            &archive,
                            &image
                                .archive(name, Timestamp::DEFAULT)
                                .context(ImageSnafu)?,
                        )?;
                        loader.load(name, &archive, &lacking, printer)?;
                    }
                }
                self.generated
                    .iter()
                    .try_for_each(|chart| save(chart, directory))
            }
        }
    }
}

/// Pushes the images, and the charts that the registry lacks. Fails if an image tag already holds
/// another build, because the new charts must refer to this build.
async fn push_missing(
    registry: &Registry,
    images: &[Artifact],
    charts: Vec<Artifact>,
) -> Result<(), Error> {
    for image in images {
        if let TagState::Different { .. } = registry.standing(image).await.context(PushSnafu)? {
            return Err(problem(format!(
                "{} is from another build, and the chart is not published with it; pass another path to --registry, or replace the version with `midships publish --with-images --force`",
                registry.destination().reference(image)
            )));
        }
    }
    let mut missing = images.to_vec();
    for chart in charts {
        if registry.standing(&chart).await.context(PushSnafu)? == TagState::Absent {
            missing.push(chart);
        }
    }
    let pushed = publish::push(registry, &missing, OverwritePolicy::Keep, None).await;
    pushed.map(drop).context(PushSnafu)
}

/// The programs whose images are delivered, starting with the hook.
fn programs(options: &InstallOptions) -> impl Iterator<Item = PublishedProgram> {
    let console = (options.chart == CONSOLE_CHART).then_some(PublishedProgram::Console);
    [PublishedProgram::Hook].into_iter().chain(console)
}

/// Builds the images of the hook or the console. If the node architectures (`wanted`) are known, at
/// least one image must match them.
fn build(
    program: PublishedProgram,
    wanted: &BTreeSet<&str>,
    options: &InstallOptions,
    printer: &mut Printer<'_>,
) -> Result<Vec<Image>, Error> {
    let name = program.repository();
    let paths = match program {
        PublishedProgram::Hook if !options.hook_image.is_empty() => options.hook_image.clone(),
        _ => own_images::find(program)?,
    };
    printer.note(format_args!("Preparing the {name} image"));
    let images = own_images::build(program, &paths, Timestamp::DEFAULT, None)?;
    let built: BTreeSet<&str> = images.iter().map(|it| it.architecture().name()).collect();
    let missing: Vec<&str> = wanted.difference(&built).copied().collect();
    if !missing.is_empty() {
        let gap = format!(
            "there is no {name} image for the {} nodes",
            missing.join(" and ")
        );
        if wanted.is_disjoint(&built) {
            return Err(problem(format!(
                "{gap}; use the archive of a release, which has amd64 and arm64 images, or build midships on such a machine"
            )));
        }
        printer.note(format_args!(
            "warning: {gap}; keep the release off them with its nodeSelector values"
        ));
    }
    Ok(images)
}

/// Generates the offering's chart if one is given. Otherwise generates all built-in charts that can
/// use these images, so that later `helm install` commands find them too.
fn generate(
    defaults: &[MidshipsImage],
    options: &InstallOptions,
    printer: &mut Printer<'_>,
) -> Result<Vec<Chart>, Error> {
    if let Some(file) = &options.offering {
        let offering = read_valid_offering(file, defaults, None, printer)?;
        return Ok(vec![offering.chart().context(ChartsSnafu)?]);
    }
    let mut charts = published_charts(defaults, None).context(ChartsSnafu)?;
    charts.retain(|chart| chart.name != CONSOLE_CHART || options.chart == CONSOLE_CHART);
    Ok(charts)
}

fn data_directory() -> Result<PathBuf, Error> {
    let path = |name| {
        env::var_os(name)
            .map(PathBuf::from)
            .filter(|it| it.is_absolute())
    };
    let data = path("XDG_DATA_HOME").or_else(|| Some(path("HOME")?.join(".local/share")));
    let data = data.ok_or_else(|| {
        problem("there is no directory to keep the charts in; set HOME or XDG_DATA_HOME")
    })?;
    Ok(data.join("midships"))
}

/// Writes a chart to `directory/charts/NAME`.
fn save(chart: &Chart, directory: &Path) -> Result<(), Error> {
    let name = &chart.name;
    let files = chart.files.iter();
    let files = files.map(|(path, bytes)| (format!("charts/{name}/{path}"), bytes.clone()));
    let mut plan =
        OutputPlan::for_files(directory, name, files.collect()).context(GenerateSnafu)?;
    plan.allow_overwrite();
    plan.apply().context(GenerateSnafu)
}
