//! A finding, the list that collects them, and its ranking.

use std::collections::BTreeSet;
use std::fmt::{Display, Write};

use midships_answers::{Problem, QueryResult};
use schemars::JsonSchema;
use serde::Serialize;

use super::catalog::{FindingKind, FindingRelation, Severity};
use crate::api::Result;
use crate::partial::{UnreadablePart, value_or_record};

/// The most pieces of evidence in one finding. A large release often has the same fault on every server.
const MAX_EVIDENCE: usize = 5;

/// Something that is wrong with a release, and what to do about it.
#[derive(Clone, Debug, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Finding {
    /// Stable identifier, such as `disk-full`.
    pub id: &'static str,
    /// Urgency.
    pub severity: Severity,
    /// Short description.
    pub title: &'static str,
    /// The title in Chinese.
    pub title_zh: &'static str,
    /// What was observed.
    pub evidence: Vec<String>,
    /// The release's pods that the evidence is about.
    pub pods: Vec<String>,
    /// What to do.
    pub advice: String,
    /// A shell command to paste. Empty if no command helps.
    pub command: String,
    /// Whether the command fixes the fault. Otherwise it only shows more.
    pub is_fix: bool,
    #[serde(skip)]
    pub(super) kind: FindingKind,
}

impl Finding {
    /// Returns the kind and severity, which determine the finding's effect on release health.
    pub(crate) fn classified(&self) -> (FindingKind, Severity) {
        (self.kind, self.severity)
    }

    /// Whether the finding concerns the servers' roles or availability, which `topology` shows.
    pub(crate) fn is_about_servers(&self) -> bool {
        self.severity == Severity::Critical
            || self.kind.definition().nature == FindingRelation::Cause
            || matches!(
                self.kind,
                FindingKind::TopologyProblem
                    | FindingKind::MemoryHigh
                    | FindingKind::PersistenceFailing
                    | FindingKind::ReplicaDiverged
                    | FindingKind::CredentialsRejected
            )
    }

    /// Whether the finding describes the release's role as one of two sites.
    #[must_use]
    pub fn is_about_site(&self) -> bool {
        self.kind == FindingKind::SiteRole
    }

    /// Whether the finding describes pending work, such as a restart.
    #[must_use]
    pub fn is_pending(&self) -> bool {
        self.kind.definition().nature == FindingRelation::Pending
    }
}

impl Display for Finding {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let severity = format!("{:?}", self.severity).to_uppercase();
        writeln!(formatter, "{severity}: {} ({})", self.title, self.id)?;
        for evidence in &self.evidence {
            writeln!(formatter, "  - {evidence}")?;
        }
        writeln!(formatter, "  {}", self.advice)?;
        if !self.command.is_empty() {
            writeln!(formatter, "    {}", self.command)?;
        }
        Ok(())
    }
}

/// A suggested fix for a problem: advice for the user, and a shell command to run.
#[derive(Clone, Debug)]
pub(super) struct Remedy {
    advice: String,
    command: String,
    is_fix: bool,
}

impl Remedy {
    /// Prepends `command` to the suggested shell command, so that it runs first.
    pub(crate) fn after(mut self, command: &str) -> Self {
        self.command = format!("{command} && {}", self.command);
        self
    }

    /// Advice that no command helps to follow.
    pub(crate) fn advise(advice: impl Into<String>) -> Self {
        Self::inspect(advice, String::new())
    }

    /// Drops the command unless it fixes the fault.
    pub(crate) fn only_fix(self) -> Self {
        if self.is_fix {
            self
        } else {
            Self::advise(self.advice)
        }
    }

    /// A command that fixes the fault.
    pub(crate) fn fix(advice: impl Into<String>, command: String) -> Self {
        Self {
            advice: advice.into(),
            command,
            is_fix: true,
        }
    }

    /// A command that only shows more information, or that is not safe to run automatically.
    pub(crate) fn inspect(advice: impl Into<String>, command: String) -> Self {
        Self {
            advice: advice.into(),
            command,
            is_fix: false,
        }
    }
}

/// The result of examining a release.
#[derive(Clone, Debug, Default, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Diagnosis {
    /// Release namespace.
    pub namespace: String,
    /// The release, as commands accept it.
    pub release: String,
    /// Whether the servers were queried. If not, the findings come from Kubernetes objects alone.
    pub has_queried_servers: bool,
    /// The findings, worst first.
    pub findings: Vec<Finding>,
    /// The checks that could not be made.
    pub unknown: Vec<UnreadablePart>,
    #[serde(skip)]
    problems: Vec<Problem>,
}

impl Diagnosis {
    /// Adds evidence to the finding of this kind, creating the finding if needed. An existing
    /// finding keeps its advice and command.
    pub(super) fn add(
        &mut self,
        kind: FindingKind,
        evidence: impl Display,
        remedy: Remedy,
    ) -> &mut Finding {
        let index = self
            .findings
            .iter()
            .position(|finding| finding.kind == kind)
            .unwrap_or_else(|| {
                let definition = kind.definition();
                self.findings.push(Finding {
                    id: definition.id,
                    severity: definition.severity,
                    title: definition.title,
                    title_zh: definition.title_zh,
                    evidence: Vec::new(),
                    pods: Vec::new(),
                    advice: remedy.advice,
                    command: remedy.command,
                    is_fix: remedy.is_fix,
                    kind,
                });
                self.findings.len() - 1
            });
        // Clients choose the names of queues and groups, so remove control characters that a
        // terminal would interpret.
        let evidence = evidence.to_string().replace(char::is_control, " ");
        let finding = &mut self.findings[index];
        if !finding.evidence.contains(&evidence) {
            finding.evidence.push(evidence);
        }
        finding
    }

    /// Adds evidence that has a fix of its own, such as a command in one pod. The finding's command then runs each fix.
    pub(super) fn add_fix(&mut self, kind: FindingKind, evidence: impl Display, remedy: Remedy) {
        let (command, is_fix) = (remedy.command.clone(), remedy.is_fix);
        let finding = self.add(kind, evidence, remedy);
        if is_fix
            && finding.is_fix
            && finding.evidence.len() <= MAX_EVIDENCE + 1
            && !finding.command.contains(&command)
        {
            let _ = write!(finding.command, " && {command}");
        }
    }

    /// Adds evidence with a severity of its own. A finding has the severity, advice and command of
    /// its most severe evidence.
    pub(super) fn add_as(
        &mut self,
        (kind, severity): (FindingKind, Severity),
        evidence: impl Display,
        remedy: Remedy,
    ) {
        let mut findings = self.findings.iter();
        let known = findings.find(|it| it.kind == kind).map(|it| it.severity);
        if known.is_some_and(|known| known < severity) {
            return;
        }
        if known != Some(severity) {
            self.remove(kind);
        }
        self.add_fix(kind, evidence, remedy);
        self.set_severity(kind, severity);
    }

    /// Overrides the severity that the catalog gives a finding.
    pub(super) fn set_severity(&mut self, kind: FindingKind, severity: Severity) {
        let own = self.findings.iter_mut().filter(|it| it.kind == kind);
        own.for_each(|finding| finding.severity = severity);
    }

    /// Drops a finding that another one explains better.
    pub(super) fn remove(&mut self, kind: FindingKind) {
        self.findings.retain(|finding| finding.kind != kind);
    }

    /// Returns the successful result, or records that the check `part` could not be made.
    pub(super) fn value_or_record<T>(&mut self, part: &str, answer: Result<T>) -> Option<T> {
        value_or_record(part, answer, &mut self.unknown)
    }

    /// Whether there is a finding of this kind.
    pub(super) fn has(&self, kind: FindingKind) -> bool {
        self.findings.iter().any(|finding| finding.kind == kind)
    }

    /// Whether a finding shows a missing or impaired server, which would explain the symptoms that
    /// other servers report.
    pub(super) fn has_cause(&self) -> bool {
        self.findings.iter().any(|finding| {
            finding.severity == Severity::Critical
                || finding.kind.definition().nature == FindingRelation::Cause
        })
    }

    /// Gives each finding the pods that its evidence is about. That is the first pod in a piece of
    /// evidence: a later one, such as a replica's master, is not at fault.
    pub(super) fn name_pods(&mut self, pods: &[String]) {
        let subject = |evidence: &String| {
            let mut words = evidence.split(|it: char| !it.is_ascii_alphanumeric() && it != '-');
            words.find_map(|word| pods.iter().find(|pod| *pod == word).cloned())
        };
        for finding in &mut self.findings {
            let subjects: BTreeSet<_> = finding.evidence.iter().filter_map(subject).collect();
            finding.pods = subjects.into_iter().collect();
        }
    }

    /// Ranks the findings, worst first.
    pub(super) fn ranked(mut self) -> Self {
        let has_outage = self
            .findings
            .iter()
            .any(|finding| finding.kind.definition().nature == FindingRelation::Outage);
        let mut severities = self.findings.iter().map(|finding| finding.severity);
        let has_critical = severities.any(|severity| severity == Severity::Critical);
        for finding in &mut self.findings {
            let nature = finding.kind.definition().nature;
            if (has_outage && nature == FindingRelation::Cause)
                || (has_critical && nature == FindingRelation::Drift)
            {
                finding.severity = Severity::Critical;
            }
            if let Some(more @ 2..) = finding.evidence.len().checked_sub(MAX_EVIDENCE) {
                finding.evidence.truncate(MAX_EVIDENCE);
                finding.evidence.push(format!("and {more} more"));
            }
        }
        self.findings
            .sort_by_key(|finding| (finding.severity, finding.kind));
        let problems = self
            .findings
            .iter()
            .filter(|finding| finding.severity != Severity::Notice);
        self.problems = problems
            .map(|finding| Problem::new(finding.id, finding.title))
            .collect();
        if !self.has_queried_servers && self.problems.is_empty() {
            let servers = self
                .unknown
                .iter()
                .filter(|unknown| unknown.part == SERVERS);
            self.problems
                .extend(servers.map(|unknown| Problem::new(SERVERS, &unknown.why)));
        }
        self
    }
}

/// The advice shown when a live object or setting differs from the Helm values.
pub(super) const UNDO: &str = "Undo the change. To keep it, put it in the values.";

/// The advice for a change by hand that the Jobs leave.
pub(super) const KEPT: &str = "Put the change into the values. The Jobs leave it, because undoing it can delete data. To accept that, run:";

/// The name of the check that queries the servers. If it could not run, the release is not reported
/// as healthy.
pub(super) const SERVERS: &str = "servers";

impl QueryResult for Diagnosis {
    fn text(&self) -> String {
        let verdict = match self
            .findings
            .iter()
            .filter(|finding| finding.severity != Severity::Notice)
            .count()
        {
            0 if !self.problems.is_empty() => {
                "no problem in the Kubernetes objects, but the servers were not checked".to_owned()
            }
            0 => "no problem found".to_owned(),
            1 => "1 problem".to_owned(),
            count => format!("{count} problems"),
        };
        let mut text = format!(
            "release {} in namespace {}: {verdict}\n",
            self.release, self.namespace
        );
        for finding in &self.findings {
            let _ = write!(text, "\n{finding}");
        }
        for UnreadablePart { part, why } in &self.unknown {
            let _ = write!(text, "\nnot checked: {part}: {why}");
        }
        text
    }

    fn problems(&self) -> &[Problem] {
        &self.problems
    }
}
