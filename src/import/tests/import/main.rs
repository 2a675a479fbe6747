//! Imports of small configurations. Every import is also checked for the guarantees that hold for any input.

#![cfg(test)]

mod behavior;
mod detection;
mod input;
mod namespaces;
mod protection;
mod rabbitmq;
mod redis;
mod rocketmq;
mod safety;
mod samples;
#[path = "../seeded/mod.rs"]
mod seeded;
mod sources;

use std::collections::BTreeSet;

use midships_generate::{read_yaml, rejected_directives, validate};
use midships_import::{Error, KeyImportStatus, Options, Report, import};
use serde_json::Value;

/// Every password in the test inputs contains this.
const PASSWORD: &str = "s3cr3t";

struct Outcome {
    values: Value,
    /// The commented block.
    cutover: Value,
    report: Report,
}

fn yaml(text: &str) -> Value {
    read_yaml(text).unwrap().0.pop().unwrap_or_default()
}

fn try_import(texts: &[&str], configure: impl Fn(&mut Options)) -> Result<Outcome, Error> {
    let files: Vec<_> = texts
        .iter()
        .enumerate()
        .map(|(index, text)| (format!("{index}.yaml"), text.as_bytes().to_vec()))
        .collect();
    import_files(&files, configure)
}

fn import_files(
    files: &[(String, Vec<u8>)],
    configure: impl Fn(&mut Options),
) -> Result<Outcome, Error> {
    let mut options = Options::default();
    configure(&mut options);
    let imported = import(files, &options)
        .inspect_err(|error| assert!(!error.to_string().contains(PASSWORD), "{error}"))?;
    let (text, report) = (imported.values, imported.report);
    assert!(text.starts_with(&format!("# chart: {}\n", report.chart)));
    assert_eq!(validate(report.chart, &text, None).unwrap(), [], "{text}");
    assert_eq!(
        rejected_directives(report.chart, &text).unwrap(),
        [],
        "{text}"
    );
    assert!(
        !format!("{text}{report:?}").contains(PASSWORD),
        "{text}{report}"
    );
    let distinct: BTreeSet<_> = report
        .keys
        .iter()
        .map(|entry| (&entry.file, &entry.key))
        .collect();
    assert_eq!(distinct.len(), report.keys.len(), "{report}");
    let comments = text
        .lines()
        .filter_map(|line| line.strip_prefix("# "))
        .skip(2);
    Ok(Outcome {
        values: yaml(&text),
        cutover: yaml(&comments.collect::<Vec<_>>().join("\n")),
        report,
    })
}

fn imported(text: &str) -> Outcome {
    try_import(&[text], |_| {}).unwrap()
}

impl Outcome {
    /// Compares the values with a YAML mapping from dotted paths to expected values.
    #[track_caller]
    fn has(&self, expected: &str) -> &Self {
        for (path, value) in yaml(expected).as_object().unwrap() {
            let actual = path
                .split('.')
                .fold(&self.values, |value, name| &value[name]);
            assert_eq!(actual, value, "{path}\n{}", self.report);
        }
        self
    }

    #[track_caller]
    fn unsupported(&self, expected: &[&str]) -> &Self {
        let entries = self
            .report
            .keys
            .iter()
            .filter(|entry| entry.status == KeyImportStatus::Unsupported);
        assert_eq!(
            entries.map(|entry| entry.key.as_str()).collect::<Vec<_>>(),
            expected,
            "{}",
            self.report
        );
        self
    }

    #[track_caller]
    fn advises(&self, phrase: &str, expected: bool) -> &Self {
        let is_advised = self.report.steps.iter().any(|step| step.contains(phrase));
        assert_eq!(is_advised, expected, "{phrase}\n{}", self.report);
        self
    }

    #[track_caller]
    fn reports(&self, key: &str, status: KeyImportStatus) -> &Self {
        let entry = self.report.keys.iter().find(|entry| entry.key == key);
        assert_eq!(
            entry.map(|entry| entry.status),
            Some(status),
            "{key}\n{}",
            self.report
        );
        self
    }
}
