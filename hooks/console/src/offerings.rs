//! Loads offerings: the files from which charts with simplified forms are generated.

use std::path::Path;

use midships_generate::{Finding, Icon, Offering, OfferingError, OfferingReadResult, icon_of};
use snafu::{ResultExt, Snafu};

use crate::mounted;

/// Why offerings cannot be used.
#[derive(Debug, Snafu)]
pub enum Error {
    /// The directory or a file in it cannot be read.
    #[snafu(display("--offerings: {source}"))]
    Read {
        /// The I/O error, with its path.
        source: mounted::Error,
    },
    /// An offering is invalid.
    #[snafu(display("--offerings: {name}.yaml: {findings}; run `midships offering` for details"))]
    Refused {
        /// The file name without `.yaml`.
        name: String,
        /// The validation errors, separated by semicolons.
        findings: String,
    },
    /// An internal error occurred while processing an offering.
    #[snafu(display("--offerings: {name}.yaml: {source}"))]
    Bug {
        /// The file name without `.yaml`.
        name: String,
        /// The generator's error.
        source: OfferingError,
    },
}

/// Reads the offerings in a directory: one `NAME.yaml` each, with their icons in the same directory.
///
/// # Errors
/// When an offering is unreadable or invalid.
pub fn read(directory: &Path) -> Result<Vec<Offering>, Error> {
    let texts = mounted::texts(directory).context(ReadSnafu)?;
    let offerings = texts.into_iter().map(|(name, text)| {
        let read = parse(&text, directory);
        match read.context(BugSnafu { name: &name })? {
            OfferingReadResult::Offering(offering) => Ok(*offering),
            OfferingReadResult::Refused(findings) => {
                let told: Vec<String> = findings.iter().map(Finding::to_string).collect();
                let findings = told.join("; ");
                RefusedSnafu { name, findings }.fail()
            }
        }
    });
    offerings.collect()
}

/// Reads one offering file, with its icon in the same directory.
///
/// # Errors
/// If the file is unreadable or invalid. The message shows each error at its line.
pub fn read_file(path: &Path) -> Result<Offering, String> {
    let name = path.display().to_string();
    let text = std::fs::read_to_string(path)
        .map_err(|error| format!("unable to read `{name}`: {error}"))?;
    match parse(&text, path.parent().unwrap_or(path)).map_err(|error| error.to_string())? {
        OfferingReadResult::Offering(offering) => Ok(*offering),
        OfferingReadResult::Refused(findings) => {
            let errors = midships_generate::render(&findings, &text, &name, false);
            Err(format!("invalid offering file\n{errors}"))
        }
    }
}

fn parse(text: &str, directory: &Path) -> Result<OfferingReadResult, OfferingError> {
    let icon = icon_of(text).and_then(|name| {
        let bytes = std::fs::read(directory.join(&name)).ok()?;
        Some(Icon { name, bytes })
    });
    Offering::read(text, icon.as_ref(), &[])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_examples_are_read_with_their_pictures() {
        let examples = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/offerings");
        let names: Vec<String> = read(&examples)
            .unwrap()
            .iter()
            .map(|offering| offering.name().to_owned())
            .collect();
        assert!(names.contains(&"order-queue".to_owned()), "{names:?}");
        let directory = tempfile::tempdir().unwrap();
        std::fs::write(directory.path().join("wrong.yaml"), "chart: rocketmq\n").unwrap();
        let told = read(directory.path()).unwrap_err().to_string();
        assert!(
            told.contains("wrong.yaml") && told.contains("name"),
            "{told}"
        );
    }
}
