//! `midships offering`: generates a standalone chart with a short form, from a file that narrows one of the built-in charts.

use std::io;
use std::path::Path;

use midships_generate::{
    self as generate, ChangePreview, DocsUrl, Finding, HelmRelease, Icon, MidshipsImage, Offering,
    OfferingReadResult, OutputPlan,
};
use snafu::{ResultExt, ensure};

use super::{
    ChangeSnafu, ChartsSnafu, CommandOutcome, Error, ForeignChartSnafu, GenerateSnafu,
    NoTargetSnafu, OfferingSnafu, OutputSnafu, ReadSnafu, RefusedOfferingSnafu, ValidateSnafu,
    counted, is_coloured, output, read_text,
};
use crate::printer::Printer;
use crate::{arguments, input};

/// The chart that values are validated against.
pub(crate) enum TargetChart {
    /// A built-in chart, by name.
    Chart(String),
    /// A chart defined by an offering file.
    Offering(Box<Offering>),
}

impl TargetChart {
    /// Resolves `--chart` or `--offering`.
    ///
    /// # Errors
    /// When neither is given, or the offering file is unreadable or invalid.
    pub(crate) fn of(
        options: &arguments::TargetOptions,
        printer: &mut Printer<'_>,
    ) -> Result<Self, Error> {
        match (&options.offering, &options.chart) {
            (Some(file), _) => Ok(Self::Offering(Box::new(read_valid_offering(
                file,
                &[],
                None,
                printer,
            )?))),
            (None, Some(chart)) => Ok(Self::Chart(chart.clone())),
            (None, None) => NoTargetSnafu.fail(),
        }
    }

    /// The name of the chart.
    #[must_use]
    pub(crate) fn chart(&self) -> &str {
        match self {
            Self::Chart(name) => name,
            Self::Offering(offering) => offering.name(),
        }
    }

    /// Validates a YAML values document, and returns its errors.
    ///
    /// # Errors
    /// When the chart is unknown.
    pub(crate) fn validate(
        &self,
        text: &str,
        release: Option<&HelmRelease>,
    ) -> Result<Vec<Finding>, Error> {
        match self {
            Self::Chart(chart) => generate::validate(chart, text, release),
            Self::Offering(offering) => Ok(offering.validate(text, release)),
        }
        .context(ValidateSnafu)
    }

    /// Returns warnings for the values that are set but have no effect.
    ///
    /// # Errors
    /// When the chart is unknown.
    pub(crate) fn without_effect(&self, text: &str) -> Result<Vec<Finding>, Error> {
        match self {
            Self::Chart(chart) => generate::without_effect(chart, text).context(ValidateSnafu),
            Self::Offering(offering) => Ok(offering.without_effect(text)),
        }
    }

    /// Returns a warning if the values select a server version that gets no more security fixes.
    pub(crate) fn end_of_life(&self, text: &str) -> Result<Vec<Finding>, Error> {
        match self {
            Self::Chart(chart) => generate::end_of_life(chart, text).context(ValidateSnafu),
            Self::Offering(offering) => Ok(offering.end_of_life(text)),
        }
    }

    /// Returns findings for the directives that would prevent a Redis server from starting.
    pub(crate) fn rejected_directives(&self, text: &str) -> Result<Vec<Finding>, Error> {
        match self {
            Self::Chart(chart) => generate::rejected_directives(chart, text).context(ValidateSnafu),
            Self::Offering(offering) => Ok(offering.rejected_directives(text)),
        }
    }

    /// Returns the changes that an upgrade would refuse. Both `old` and `new` must be valid.
    ///
    /// # Errors
    /// When the chart is unknown.
    pub(crate) fn forbidden_changes(&self, old: &str, new: &str) -> Result<Vec<Finding>, Error> {
        match self {
            Self::Chart(chart) => {
                generate::forbidden_changes(chart, old, new).context(ValidateSnafu)
            }
            Self::Offering(offering) => Ok(offering.forbidden_changes(old, new)),
        }
    }

    /// Compares two values documents, and reports the effect of each change.
    ///
    /// # Errors
    /// When the chart is unknown.
    pub(crate) fn change(&self, old: &str, new: &str) -> Result<ChangePreview, Error> {
        match self {
            Self::Chart(chart) => generate::change(chart, old, new),
            Self::Offering(offering) => Ok(offering.change(old, new)),
        }
        .context(ChangeSnafu)
    }
}

/// Updates the output directory, or with `--check` lists its out-of-date files on standard output.
///
/// # Errors
/// When a file cannot be read or written, or the output would replace a chart that was not generated from an offering.
pub(crate) fn run(
    options: &arguments::OfferingOptions,
    printer: &mut Printer<'_>,
) -> Result<CommandOutcome, Error> {
    let Some(offering) = of_options(options, printer)? else {
        return Ok(CommandOutcome::Refused);
    };
    let name = offering.name();
    let wanted = offering.outputs().context(ChartsSnafu)?;
    let (file, out) = (
        output::shell_word(&options.file),
        output::shell_word(&options.out),
    );
    let plan = OutputPlan::for_files(&options.out, name, wanted).context(GenerateSnafu)?;
    if options.check {
        return output::check(
            &plan,
            &format!(
                "midships offering {file} --out {out}{}",
                options.portal.arguments()
            ),
            printer,
        );
    }
    let chart = options.out.join("charts").join(name);
    ensure!(
        options.force || !chart.exists() || chart.join(MARK).exists(),
        ForeignChartSnafu { path: chart }
    );
    output::write(plan, &options.out, options.force, printer)?;
    output::suggest_next(
        &chart,
        &format!(" --offering {file}{}", options.portal.arguments()),
        printer,
    );
    Ok(CommandOutcome::Done)
}

/// Reads the file that `midships offering` names, and prints its warnings. If it has errors, it prints those instead.
///
/// # Errors
/// When the file cannot be read.
pub(crate) fn of_options(
    options: &arguments::OfferingOptions,
    printer: &mut Printer<'_>,
) -> Result<Option<Offering>, Error> {
    let offering = match read(&options.file, &[], None)? {
        Ok(offering) => offering.for_portal(options.portal.form()),
        Err(refusal) => {
            printer.data(&refusal.shown).context(OutputSnafu)?;
            printer.note(format_args!("error: {}", refusal.sum()));
            return Ok(None);
        }
    };
    if let Some(form) = options.portal.form() {
        for path in form.missing_inputs(offering.form()) {
            printer.note(format_args!(
                "warning: the portal cannot draw the required field `{path}`, so users must set it in YAML; add a preset, or make it optional"
            ));
        }
    }
    warn(&offering, &options.file, printer)?;
    Ok(Some(offering))
}

/// Prints the warnings about an offering's file.
///
/// # Errors
/// When the file cannot be read.
pub(crate) fn warn(
    offering: &Offering,
    path: &Path,
    printer: &mut Printer<'_>,
) -> Result<(), Error> {
    if !offering.warnings().is_empty() {
        let (text, file) = (read_text(path)?, path.display().to_string());
        printer.note(generate::render(
            offering.warnings(),
            &text,
            &file,
            is_coloured(),
        ));
    }
    Ok(())
}

/// The file that identifies a chart as generated from an offering.
const MARK: &str = "templates/_offering.tpl";

/// The errors of an invalid offering file.
pub(crate) struct InvalidOffering {
    /// The findings, rendered for the terminal.
    shown: String,
    file: String,
    count: usize,
}

impl InvalidOffering {
    /// A one-line summary with the file name and the number of errors.
    fn sum(&self) -> String {
        let count = counted(self.count, "error");
        format!("{}: {count} in the offering file", self.file)
    }
}

/// Reads an offering file that must be valid. If it is not, prints its findings to standard error.
///
/// # Errors
/// When the file is unreadable or invalid.
pub(crate) fn read_valid_offering(
    path: &Path,
    images: &[MidshipsImage],
    docs: Option<&DocsUrl>,
    printer: &mut Printer<'_>,
) -> Result<Offering, Error> {
    read(path, images, docs)?.or_else(|refusal| {
        printer.note(&refusal.shown);
        let sum = refusal.sum();
        RefusedOfferingSnafu { sum }.fail()
    })
}

/// Reads an offering file and its icon.
fn read(
    path: &Path,
    images: &[MidshipsImage],
    docs: Option<&DocsUrl>,
) -> Result<Result<Offering, InvalidOffering>, Error> {
    let bytes = input::read(path, input::LIMIT_MIB).context(ReadSnafu { path })?;
    let findings = match generate::decode(&bytes) {
        (_, Some(finding)) => vec![finding],
        (ref text, None) => {
            let icon = read_icon(path, text)?;
            match Offering::read_with_docs(text, icon.as_ref(), images, docs)
                .context(OfferingSnafu)?
            {
                OfferingReadResult::Offering(offering) => return Ok(Ok(*offering)),
                OfferingReadResult::Refused(findings) => findings,
            }
        }
    };
    let (text, file) = (String::from_utf8_lossy(&bytes), path.display().to_string());
    let shown = generate::render(&findings, &text, &file, is_coloured());
    Ok(Err(InvalidOffering {
        shown: format!("{shown}\n"),
        file,
        count: findings.len(),
    }))
}

/// Reads the icon next to the offering file. Returns `None` if none is named or its file is missing; validation reports the latter.
fn read_icon(path: &Path, text: &str) -> Result<Option<Icon>, Error> {
    let Some(name) = generate::icon_of(text) else {
        return Ok(None);
    };
    let beside = path.with_file_name(&name);
    match std::fs::read(&beside) {
        Ok(bytes) => Ok(Some(Icon { name, bytes })),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(source) => Err(source).context(ReadSnafu { path: beside }),
    }
}
