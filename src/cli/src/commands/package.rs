//! `midships package`: the charts as Helm archives.

use std::fs::File;
use std::path::Path;

use flate2::read::GzDecoder;
use midships_generate::{Chart, MidshipsImage, portal_charts};
use midships_publish::{Package, Timestamp};
use snafu::{OptionExt, ResultExt, ensure};

use super::offering::{read_valid_offering, warn};
use super::{
    ChartsSnafu, CommandOutcome, Error, ForeignArchiveSnafu, NoChartSnafu, OutputSnafu,
    PackageSnafu, SameChartSnafu, write,
};
use crate::arguments;
use crate::printer::Printer;

/// Writes each chart archive to the output directory, and prints its `DIGEST PATH` to standard
/// output.
///
/// # Errors
/// When a chart cannot be packed or a file cannot be written.
pub(crate) fn run(
    options: &arguments::PackageOptions,
    printer: &mut Printer<'_>,
) -> Result<CommandOutcome, Error> {
    let images = options
        .hook_image_ref
        .iter()
        .chain(&options.console_image_ref);
    let images: Vec<MidshipsImage> = images.cloned().collect();
    let charts = selected_charts(&options.charts, &images, printer)?;
    let packages = pack(&charts, options.created.timestamp)?;
    for package in &packages {
        let path = options.out.join(package.file_name());
        ensure!(
            options.force || !path.exists() || is_midships_chart(&path),
            ForeignArchiveSnafu { path }
        );
    }
    for package in packages {
        let path = options.out.join(package.file_name());
        write(&path, package.archive().bytes())?;
        printer
            .data(format_args!(
                "{} {}",
                package.archive().digest(),
                path.display()
            ))
            .context(OutputSnafu)?;
    }
    Ok(CommandOutcome::Done)
}

/// Whether an archive holds a chart from any midships version. It checks for marker files that every generated chart
/// has.
fn is_midships_chart(path: &Path) -> bool {
    const MARKERS: [&str; 3] = [
        "questions.yaml",
        "values.schema.json",
        "templates/_rules.tpl",
    ];
    let Ok(file) = File::open(path) else {
        return false;
    };
    let mut archive = tar::Archive::new(GzDecoder::new(file));
    let entries = archive
        .entries()
        .into_iter()
        .flatten()
        .map_while(Result::ok);
    let markers = entries.filter(|entry| {
        String::from_utf8_lossy(&entry.path_bytes())
            .split_once('/')
            .is_some_and(|(_, path)| MARKERS.contains(&path))
    });
    markers.count() == MARKERS.len()
}

/// Generates the charts and offerings that the options select.
///
/// # Errors
/// When a chart name is unknown, an offering file is unreadable or invalid, or a chart cannot be generated.
pub(crate) fn selected_charts(
    options: &arguments::ChartSelection,
    images: &[MidshipsImage],
    printer: &mut Printer<'_>,
) -> Result<Vec<Chart>, Error> {
    let (docs, portal) = (options.docs_url.as_ref(), options.portal.form());
    let mut chosen: Vec<Chart> = Vec::new();
    if options.offerings.is_empty() || !options.names.is_empty() {
        chosen = portal_charts(images, docs, portal).context(ChartsSnafu)?;
    }
    for name in &options.names {
        named(&chosen, name)?;
    }
    if let Some(url) = &options.source_url {
        let files = chosen.iter_mut().map(|chart| &mut chart.files);
        for metadata in files.filter_map(|files| files.get_mut("Chart.yaml")) {
            metadata.extend(format!("home: \"{url}\"\nsources:\n  - \"{url}\"\n").bytes());
        }
    }
    if !options.names.is_empty() {
        chosen.retain(|chart| options.names.contains(&chart.name));
    }
    for file in &options.offerings {
        let offering = read_valid_offering(file, images, docs, printer)?;
        warn(&offering, file, printer)?;
        let chart = offering.for_portal(portal).chart().context(ChartsSnafu)?;
        ensure!(
            chosen.iter().all(|known| known.name != chart.name),
            SameChartSnafu { name: chart.name }
        );
        chosen.push(chart);
    }
    if portal.is_some() {
        warn_of_placeholders(&chosen, printer);
    }
    Ok(chosen)
}

/// Warns about charts that still have the placeholder hook or console image. Installing such a
/// chart fails, and a portal's form has no field to replace the image.
fn warn_of_placeholders(charts: &[Chart], printer: &mut Printer<'_>) {
    for program in ["hook", "console"] {
        let placeholders =
            ["", "docker.io/"].map(|host| format!("image: {host}midships/{program}:"));
        let affected = charts.iter().filter(|chart| {
            let metadata = chart
                .files
                .get("Chart.yaml")
                .map(|bytes| String::from_utf8_lossy(bytes));
            metadata.is_some_and(|text| placeholders.iter().any(|it| text.contains(it.as_str())))
        });
        let names: Vec<&str> = affected.map(|chart| chart.name.as_str()).collect();
        if !names.is_empty() {
            printer.note(format_args!(
                "warning: {program}.image is a placeholder in {}, so an install from the portal's form fails; use `package --{program}-image-ref REPOSITORY:TAG` or `publish --with-images`",
                names.join(", ")
            ));
        }
    }
}

/// The chart with this name.
pub(crate) fn named<'a>(charts: &'a [Chart], name: &str) -> Result<&'a Chart, Error> {
    let found = charts.iter().find(|chart| chart.name == name);
    found.with_context(|| {
        let known: Vec<&str> = charts.iter().map(|chart| chart.name.as_str()).collect();
        let known = known.join(", ");
        NoChartSnafu { name, known }
    })
}

/// Packages generated charts as Helm archives, in memory.
pub(crate) fn pack(charts: &[Chart], created: Timestamp) -> Result<Vec<Package>, Error> {
    charts
        .iter()
        .map(|chart| {
            Package::new(&chart.files, created).context(PackageSnafu { chart: &chart.name })
        })
        .collect()
}
