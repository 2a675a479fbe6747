//! The report of an import, as text and as JSON. It names input keys but never quotes their values.

use std::fmt;

use serde::Serialize;
use serde_json::Value;

/// The outcome of importing one input key.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum KeyImportStatus {
    /// The generated values have the same setting as the input key.
    Mapped,
    /// The generated values achieve the input key's purpose with another value or in another way.
    Changed,
    /// The key has no effect in the imported deployment, or the midships chart handles it
    /// automatically.
    NotNeeded,
    /// The setting could not be imported.
    Unsupported,
}

/// The report entry for one input key: whether it was imported, and to which field.
#[derive(Clone, Debug, Serialize)]
pub struct KeyReportEntry {
    /// The file name, followed by the document number if the file has several documents.
    pub file: String,
    /// The path in the document. List indexes and the directives of configuration text are in brackets.
    pub key: String,
    /// Whether and how the key was imported.
    pub status: KeyImportStatus,
    /// The field of the chart that the key was mapped to. Empty if there is none.
    pub field: String,
    /// The explanation of the status. May be empty.
    pub note: String,
}

/// A generated value that does not come from an input key. It is usually a default of the imported
/// chart or operator.
#[derive(Clone, Debug, Serialize)]
pub struct AssumedValueEntry {
    /// The path of the field in the chart's values.
    pub field: String,
    /// The value that the import assigned.
    pub value: Value,
    /// Why the value was assigned. Empty if it is a default of the imported chart or operator.
    pub note: String,
}

/// The status of every input key, the assumptions made, and the next steps for the user.
#[derive(Clone, Debug, Serialize)]
pub struct Report {
    /// The name of the chart, operator or file format that was imported.
    pub source: &'static str,
    /// The chart that the values are for.
    pub chart: &'static str,
    /// Every input key, in input order.
    pub keys: Vec<KeyReportEntry>,
    /// The defaults that were carried over from the source, and other assumed values.
    pub defaults: Vec<AssumedValueEntry>,
    /// The next steps: actions and checks that are left to the user.
    pub steps: Vec<String>,
}

impl Report {
    /// Whether no key is unsupported.
    #[must_use]
    pub fn is_complete(&self) -> bool {
        self.keys
            .iter()
            .all(|entry| entry.status != KeyImportStatus::Unsupported)
    }
}

/// The sections in print order. The most important is last, so that it stays visible in a terminal.
const SECTIONS: [(KeyImportStatus, &str); 4] = [
    (KeyImportStatus::NotNeeded, "not needed"),
    (KeyImportStatus::Mapped, "mapped"),
    (KeyImportStatus::Changed, "changed"),
    (KeyImportStatus::Unsupported, "unsupported"),
];

impl fmt::Display for Report {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let prefixed = |prefix: &str, text: &str| {
            if text.is_empty() {
                String::new()
            } else {
                format!("{prefix}{text}")
            }
        };
        let has_several = self
            .keys
            .windows(2)
            .any(|pair| pair[0].file != pair[1].file && !pair[1].key.ends_with(" (default)"));
        let mut counts = Vec::new();
        for (status, title) in SECTIONS {
            let entries: Vec<_> = self
                .keys
                .iter()
                .filter(|entry| entry.status == status)
                .collect();
            if entries.is_empty() {
                continue;
            }
            counts.push(format!("{} {title}", entries.len()));
            for group in entries.chunk_by(|a, b| a.file == b.file) {
                if has_several {
                    writeln!(out, "{}:", group[0].file)?;
                }
                for entry in group {
                    writeln!(
                        out,
                        "{title:<12}{}{}{}",
                        entry.key,
                        prefixed(" -> ", &entry.field),
                        prefixed(": ", &entry.note)
                    )?;
                }
            }
            writeln!(out)?;
        }
        if !self.defaults.is_empty() {
            writeln!(out, "Defaults of the source, and assumptions:")?;
            for entry in &self.defaults {
                writeln!(
                    out,
                    "  {} = {}{}",
                    entry.field,
                    entry.value,
                    prefixed(": ", &entry.note)
                )?;
            }
            writeln!(out)?;
        }
        writeln!(out, "Next steps:")?;
        for (index, step) in self.steps.iter().enumerate() {
            writeln!(out, "  {}. {}", index + 1, step.replace('\n', "\n       "))?;
        }
        write!(
            out,
            "\n{} -> chart {}{}",
            self.source,
            self.chart,
            prefixed(": ", &counts.join(", "))
        )
    }
}
