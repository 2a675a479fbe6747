//! `midships check`: validates values as Helm and the chart would, without running Helm.

use std::path::Path;
use std::slice;

use midships_generate::{
    CheckReport, Finding, HelmRelease, Severity, ValuesFiles, decode, mask_findings, read_yaml,
    render,
};
use serde_json::Value;
use snafu::{ResultExt, ensure};

use super::offering::TargetChart;
use super::output::shell_word;
use super::{
    BothInputSnafu, CommandOutcome, Error, JsonSnafu, OutputSnafu, ReadSnafu, RefusedBeforeSnafu,
    counted, is_coloured, read_text, set_flags,
};
use crate::arguments::{self, Format};
use crate::input;
use crate::printer::Printer;

/// The name under which the values of the `--set` flags are reported.
const FLAGS: &str = "--set";

/// A values file and the findings located in it.
struct CheckedFile {
    name: String,
    text: String,
    /// Why the file is not text.
    invalid: Option<Finding>,
    findings: Vec<Finding>,
}

impl CheckedFile {
    /// Reads a file. The heading of `helm get values` is ignored with a warning, because Helm refuses it.
    fn read(path: &Path) -> Result<Self, Error> {
        let bytes = input::read(path, input::LIMIT_MIB).context(ReadSnafu { path })?;
        let (mut text, invalid) = decode(&bytes);
        let warning = input::hide_helm_heading(&mut text).map(|heading| Finding {
            rule: "yaml-document".to_owned(),
            found: format!("the heading `{heading}`, which Helm refuses in a values file"),
            allowed: "a mapping of fields".to_owned(),
            hint: "remove the first line, or save the values with `helm get values -o yaml`"
                .to_owned(),
            severity: Severity::Warning,
            ..Finding::default()
        });
        Ok(Self {
            name: path.display().to_string(),
            text,
            invalid,
            findings: Vec::from_iter(warning),
        })
    }
}

/// Writes all findings to standard output, sorted by their position in the file.
///
/// # Errors
/// When a file cannot be read or the chart is unknown.
pub(crate) fn run(
    options: &arguments::CheckOptions,
    printer: &mut Printer<'_>,
) -> Result<CommandOutcome, Error> {
    let paths = options.values.iter().chain(&options.values_flags);
    let from_stdin = paths
        .clone()
        .chain(&options.before)
        .filter(|path| *path == Path::new("-"));
    ensure!(from_stdin.count() <= 1, BothInputSnafu);
    let mut files = Vec::new();
    for path in paths {
        files.push(CheckedFile::read(path)?);
    }
    files.extend(from_flags(options, &files)?);
    let release = options.release.as_ref().map(|name| HelmRelease {
        name: name.clone(),
        namespace: options.namespace.clone(),
    });
    let target = TargetChart::of(&options.target, printer)?;
    let chart = target.chart();
    let subchart = options.subchart.as_deref();
    let before = match &options.before {
        Some(before) => Some(read_valid_values(&target, before, subchart, printer)?),
        None => None,
    };
    for (index, mut finding) in validate_files(&files, subchart, |text| {
        collect_findings(&target, text, before.as_deref(), release.as_ref())
    })? {
        let file = &mut files[index];
        mask_findings(slice::from_mut(&mut finding), &file.text);
        file.findings.push(if file.name == FLAGS {
            with_flag_hint(finding)
        } else {
            finding
        });
    }
    for file in files.iter_mut().filter(|_| subchart.is_none()) {
        point_to_subchart(file, &target);
    }
    let advice: Vec<String> = files.iter_mut().filter_map(point_to_import).collect();
    match options.format {
        Format::Json => printer
            .data(format_args!("{:#}", report(&files, chart)?))
            .context(OutputSnafu)?,
        Format::Text => {
            for file in files.iter().filter(|file| !file.findings.is_empty()) {
                let shown = render(&file.findings, &file.text, &file.name, is_coloured());
                printer
                    .data(format_args!("{shown}\n"))
                    .context(OutputSnafu)?;
            }
        }
    }
    let names = files
        .iter()
        .map(|file| file.name.as_str())
        .collect::<Vec<_>>()
        .join(", ");
    let count = |severity| {
        files
            .iter()
            .flat_map(|file| &file.findings)
            .filter(|finding| finding.severity == severity)
            .count()
    };
    let (warnings, errors) = (count(Severity::Warning), count(Severity::Error));
    if warnings > 0 {
        printer.note(format_args!(
            "{names}: {} for chart {chart}",
            counted(warnings, "warning")
        ));
    }
    if errors > 0 {
        printer.note(format_args!(
            "error: {names}: {} for chart {chart}",
            counted(errors, "error")
        ));
        for line in advice {
            printer.note(line);
        }
        return Ok(CommandOutcome::Refused);
    }
    printer.note(format_args!("{names}: valid for chart {chart}"));
    if release.is_none() {
        printer.note("object names were not checked; pass --release NAME to check them");
    }
    Ok(CommandOutcome::Done)
}

/// The values of the `--set` flags as one more file, so that findings can point into them.
fn from_flags(
    options: &arguments::CheckOptions,
    files: &[CheckedFile],
) -> Result<Option<CheckedFile>, Error> {
    let settings = set_flags::settings(&options.flags)?;
    if settings.is_empty() && !files.is_empty() {
        return Ok(None);
    }
    let texts: Vec<&str> = files.iter().map(|file| &*file.text).collect();
    Ok(Some(CheckedFile {
        name: FLAGS.to_owned(),
        text: set_flags::file(&settings, &texts),
        invalid: None,
        findings: Vec::new(),
    }))
}

/// Rewrites a suggested value as a `--set` or `--set-string` hint, because YAML quotes have no effect in a flag.
fn with_flag_hint(mut finding: Finding) -> Finding {
    let suggestion = finding
        .suggestion
        .as_ref()
        .filter(|_| finding.rule != "unknown-field");
    if let Some(text) = suggestion.map(|suggestion| suggestion.text.as_str()) {
        let flag = if text.starts_with('"') {
            "--set-string"
        } else {
            "--set"
        };
        let setting = format!("{}={}", finding.path, text.trim_matches('"'));
        finding.hint = format!("pass {flag} {}", shell_word(setting));
    }
    finding
}

/// Adds a hint to pass `--subchart` if an unknown key contains values of this chart. In an umbrella chart, a subchart's
/// name or alias is such a key.
fn point_to_subchart(file: &mut CheckedFile, target: &TargetChart) {
    let Ok((documents, _)) = read_yaml(&file.text) else {
        return;
    };
    let is_unknown = |finding: &Finding| finding.rule == "unknown-field";
    for finding in file
        .findings
        .iter_mut()
        .filter(|finding| is_unknown(finding) && finding.suggestion.is_none())
    {
        let values = documents
            .first()
            .and_then(|values| values[&finding.path].as_object());
        let has_field = values.is_some_and(|values| {
            let inner = target
                .validate(&Value::Object(values.clone()).to_string(), None)
                .unwrap_or_default();
            let mut keys = values.keys().filter(|key| *key != "enabled");
            keys.any(|key| {
                !inner
                    .iter()
                    .any(|other| is_unknown(other) && other.path == *key)
            })
        });
        if has_field {
            finding.hint = format!(
                "{}; for a subchart of an umbrella chart, pass --subchart {}",
                finding.hint,
                shell_word(&finding.path)
            );
        }
    }
}

/// Suggests `midships import` if the file is for another chart or an operator, because its unknown fields should then
/// be translated instead of removed.
fn point_to_import(file: &mut CheckedFile) -> Option<String> {
    let is_foreign =
        |finding: &Finding| ["unknown-field", "yaml-documents"].contains(&finding.rule.as_str());
    if !file.findings.iter().any(is_foreign) {
        return None;
    }
    let source = midships_import::recognize(file.text.as_bytes())?.name();
    let advice = format!(
        "this looks like {source} configuration; translate it with `midships import {}`",
        file.name
    );
    for finding in &mut file.findings {
        if is_foreign(finding) && finding.suggestion.is_none() {
            finding.hint.clone_from(&advice);
        }
    }
    Some(format!("help: {advice}"))
}

/// Validates the merged files. Returns each finding with the index of its file.
fn validate_files(
    files: &[CheckedFile],
    subchart: Option<&str>,
    validate: impl Fn(&str) -> Result<Vec<Finding>, Error>,
) -> Result<Vec<(usize, Finding)>, Error> {
    let mut texts = Vec::new();
    for (index, file) in files.iter().enumerate() {
        if let Some(finding) = &file.invalid {
            return Ok(vec![(index, finding.clone())]);
        }
        texts.push(&*file.text);
    }
    if let ([only], None) = (&texts[..], subchart) {
        return Ok(validate(only)?
            .into_iter()
            .map(|finding| (0, finding))
            .collect());
    }
    let mut findings = match ValuesFiles::merge_subchart(&texts, subchart) {
        Ok(merged) => validate(merged.text())?
            .into_iter()
            .map(|mut finding| {
                if let Some(key) = subchart
                    .filter(|_| finding.place.is_some() && !finding.path.starts_with("global"))
                {
                    let path = format!("{key}.{}", finding.path);
                    path.trim_end_matches('.').clone_into(&mut finding.path);
                }
                merged.locate(finding)
            })
            .collect(),
        Err(findings) => findings,
    };
    findings.sort_by_key(|(_, finding)| (finding.place.is_none(), finding.place));
    Ok(findings)
}

/// Combines the findings of all files into one JSON report. With several files, the report names the last file, and
/// each finding names the file that it is in.
fn report(files: &[CheckedFile], chart: &str) -> Result<Value, Error> {
    let mut combined = Value::Null;
    for file in files {
        let mut report = serde_json::to_value(CheckReport::new(&file.name, chart, &file.findings))
            .context(JsonSnafu)?;
        for key in ["findings", "warnings"] {
            if files.len() > 1
                && let Some(findings) = report[key].as_array_mut()
            {
                for finding in findings.iter_mut() {
                    finding["file"] = file.name.as_str().into();
                }
                findings.splice(..0, combined[key].as_array().into_iter().flatten().cloned());
            }
        }
        combined = report;
    }
    Ok(combined)
}

/// Reads the release's current values (`--before`). They must be valid, because a change from invalid values cannot be assessed.
fn read_valid_values(
    target: &TargetChart,
    path: &Path,
    subchart: Option<&str>,
    printer: &mut Printer<'_>,
) -> Result<String, Error> {
    let text = read_text(path)?;
    let file = CheckedFile {
        name: String::new(),
        text: text.clone(),
        invalid: None,
        findings: Vec::new(),
    };
    let findings = validate_files(&[file], subchart, |text| target.validate(text, None))?;
    if findings.is_empty() {
        let selected = subchart.and_then(|_| ValuesFiles::merge_subchart(&[&text], subchart).ok());
        return Ok(selected.map_or(text, |selected| selected.text().to_owned()));
    }
    let findings: Vec<Finding> = findings.into_iter().map(|(_, finding)| finding).collect();
    let file = path.display().to_string();
    printer.note(format_args!(
        "{}\n",
        render(&findings, &text, &file, is_coloured())
    ));
    RefusedBeforeSnafu { path }.fail()
}

/// Collects the validation errors or, if there are none, the forbidden changes from `before`. Then adds rejected Redis directives, and
/// warnings about ineffective values and end-of-life versions.
fn collect_findings(
    target: &TargetChart,
    text: &str,
    before: Option<&str>,
    release: Option<&HelmRelease>,
) -> Result<Vec<Finding>, Error> {
    let mut findings = target.validate(text, release)?;
    if let Some(before) = before.filter(|_| findings.is_empty()) {
        findings = target.forbidden_changes(before, text)?;
    }
    let mut rejected = target.rejected_directives(text)?;
    rejected.retain(|one| findings.iter().all(|error| error.path != one.path));
    findings.extend(rejected);
    let mut warnings = target.without_effect(text)?;
    warnings.extend(target.end_of_life(text)?);
    warnings.retain(|warning| {
        !findings
            .iter()
            .any(|error| error.rule == warning.rule && error.path == warning.path)
    });
    findings.extend(warnings);
    Ok(findings)
}
