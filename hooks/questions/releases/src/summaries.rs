//! The release list with the cause of each state, and with health that the servers have confirmed where time allows.

use std::time::Duration;

use futures::future::LocalBoxFuture;
use futures::{StreamExt, stream};
use schemars::JsonSchema;
use serde::Serialize;

use crate::api::{Api, ReleaseRef};
use crate::doctor::catalog::FindingKind;
use crate::doctor::{Diagnosis, DiagnosisDepth, Finding, diagnose};
use crate::families;
use crate::releases::{Health, PodCounts, Release, Releases, UnreadablePart, pod_finding};

/// The maximum number of releases in a list for which servers are queried by default.
const SHORT_LIST: usize = 16;
/// How long listing releases waits for the servers' responses by default.
const BUDGET: Duration = Duration::from_secs(3);

/// Which releases have their servers queried.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum ServerCheck {
    /// No servers are queried.
    Never,
    /// Servers are queried only if the release list is short, and with a short timeout.
    IfFast,
    /// The servers of every release are queried.
    Always,
}

/// What a release's health is based on.
#[derive(Clone, Copy, Debug, Eq, JsonSchema, PartialEq, Serialize)]
#[schemars(rename = "Source")]
pub enum HealthSource {
    /// Kubernetes objects alone. A ready server may still reject writes.
    Kubernetes,
    /// Kubernetes objects and the servers' responses.
    Servers,
}

/// [`Health`] with the states that it lacks.
#[derive(Clone, Copy, Debug, Eq, JsonSchema, PartialEq, Serialize)]
#[schemars(rename = "State")]
pub enum ReleaseState {
    /// The value `stopped` is true, and no pod is wanted.
    Stopped,
    /// The health of a release that is meant to run.
    #[serde(untagged)]
    Started(Health),
}

impl std::fmt::Display for ReleaseState {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Stopped => formatter.write_str("Stopped"),
            Self::Started(health) => write!(formatter, "{health:?}"),
        }
    }
}

/// A release and its health.
#[derive(Clone, Debug, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
// Generated API clients know it by its released name.
#[schemars(rename = "Release")]
pub struct Summary {
    /// Its namespace.
    pub namespace: String,
    /// The name of the Helm release.
    pub name: String,
    /// The prefix of its objects' names.
    pub full_name: String,
    /// The built-in chart that it is based on.
    pub chart: String,
    /// Its health.
    pub health: ReleaseState,
    /// How many pods are ready; null if the workloads could not be read.
    pub pods: Option<PodCounts>,
    /// What the health is based on.
    pub source: HealthSource,
    /// What is wrong; null if the release is serving.
    pub cause: Option<String>,
    /// The cause in Chinese.
    pub cause_zh: Option<String>,
    /// IDs of the findings about pending work, such as `restart-pending`. Empty if the release was not examined.
    pub pending: Vec<&'static str>,
}

/// The releases that the caller can read.
#[derive(Clone, Debug, JsonSchema, PartialEq, Serialize)]
#[schemars(rename = "Releases")]
pub struct Summaries {
    /// Sorted by namespace and name.
    pub releases: Vec<Summary>,
    /// Resources that could not be read. If there are any, the list may be incomplete.
    pub unknown: Vec<UnreadablePart>,
}

impl Summary {
    fn of(mut release: Release, diagnosis: Option<&Diagnosis>) -> Self {
        let findings = diagnosis.map_or(&[][..], |diagnosis| &diagnosis.findings);
        let effect = |finding: &Finding| Health::effect(finding.classified());
        if diagnosis.is_some() && release.health != Health::Unknown {
            release.health = Health::of(findings.iter().map(Finding::classified));
        }
        let cause = match release.health {
            Health::Degraded | Health::Failed if diagnosis.is_some() => findings
                .iter()
                .find(|finding| effect(finding) != Health::Serving)
                .map(|finding| finding.classified().0),
            Health::Degraded => {
                let kind = release.pods.and_then(pod_finding);
                Some(kind.unwrap_or(FindingKind::StandbyDisconnected))
            }
            Health::Failed => Some(FindingKind::OperationFailed),
            _ => None,
        };
        Self {
            namespace: release.namespace,
            name: release.name,
            full_name: release.full_name,
            chart: release.chart,
            health: ReleaseState::Started(release.health),
            pods: release.pods,
            source: if diagnosis.is_some_and(|diagnosis| diagnosis.has_queried_servers) {
                HealthSource::Servers
            } else {
                HealthSource::Kubernetes
            },
            cause: cause.map(|kind| kind.definition().title.to_owned()),
            cause_zh: cause.map(|kind| kind.definition().title_zh.to_owned()),
            pending: findings
                .iter()
                .filter(|finding| finding.is_pending())
                .map(|finding| finding.id)
                .collect(),
        }
    }
}

/// Adds the cause of each release's state, and queries the servers as `check` selects. The future
/// is not `Send`.
pub async fn summarize(api: &dyn Api, listed: Releases, check: ServerCheck) -> Summaries {
    complete(api, listed, check).await
}

fn complete(api: &dyn Api, listed: Releases, check: ServerCheck) -> LocalBoxFuture<'_, Summaries> {
    Box::pin(async move {
        let is_checked = check == ServerCheck::Always
            || (check == ServerCheck::IfFast && listed.releases.len() <= SHORT_LIST);
        let summaries = listed.releases.into_iter().map(async |release| {
            let place = ReleaseRef {
                namespace: release.namespace.clone(),
                full_name: release.full_name.clone(),
            };
            let has_no_pods = release.health == Health::Degraded
                && release.pods.is_some_and(|pods| pods.wanted == 0);
            if has_no_pods
                && place
                    .applied(api)
                    .await
                    .is_ok_and(|it| it.desired.is_stopped())
            {
                return Summary {
                    health: ReleaseState::Stopped,
                    cause: None,
                    cause_zh: None,
                    ..Summary::of(release, None)
                };
            }
            let mut diagnosis = None;
            if is_checked && families::of_chart(&release.chart).is_some() {
                let limit = if check == ServerCheck::IfFast {
                    BUDGET
                } else {
                    Duration::from_mins(1)
                };
                let examined = tokio::time::timeout(
                    limit,
                    diagnose(api, &place, DiagnosisDepth::Servers, &[]),
                )
                .await;
                diagnosis = examined.ok().and_then(Result::ok);
            }
            Summary::of(release, diagnosis.as_ref())
        });
        Summaries {
            releases: stream::iter(summaries).buffered(SHORT_LIST).collect().await,
            unknown: listed.unknown,
        }
    })
}
