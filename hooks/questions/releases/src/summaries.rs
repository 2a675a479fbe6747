//! The release list with the cause of each state, and with health that the servers have confirmed where time allows.

use std::time::Duration;

use futures::{StreamExt, stream};
use schemars::JsonSchema;
use serde::Serialize;

use crate::api::{Api, Place};
use crate::doctor::{Depth, Diagnosis, Severity, examine_to};
use crate::families;
use crate::releases::{Health, Release, Releases, Unknown};

/// The longest list whose servers are queried by default.
const SHORT_LIST: usize = 16;
/// How long a default list waits for servers.
const BUDGET: Duration = Duration::from_secs(3);

/// Which releases have their servers queried.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
#[non_exhaustive]
pub enum Check {
    /// None.
    Never,
    /// Those of a short list that respond quickly.
    IfFast,
    /// All.
    Always,
}

/// What a release's health is based on.
#[derive(Clone, Copy, Debug, Eq, JsonSchema, PartialEq, Serialize)]
#[non_exhaustive]
pub enum Source {
    /// Kubernetes objects alone. A ready server may still reject writes.
    Kubernetes,
    /// Kubernetes objects and the servers' responses.
    Servers,
}

/// A release and its health.
#[derive(Clone, Debug, JsonSchema, PartialEq, Serialize)]
#[non_exhaustive]
pub struct Summary {
    /// The release.
    #[serde(flatten)]
    pub release: Release,
    /// What the health is based on.
    pub source: Source,
    /// What is wrong; null if the release is serving.
    pub cause: Option<String>,
    /// IDs of the findings about pending work, such as `restart-pending`. Empty if the release was not examined.
    pub pending: Vec<&'static str>,
}

/// The releases that the caller can read.
#[derive(Clone, Debug, JsonSchema, PartialEq, Serialize)]
#[non_exhaustive]
pub struct Summaries {
    /// Sorted by namespace and name.
    pub releases: Vec<Summary>,
    /// Resources that could not be read. If there are any, the list may be incomplete.
    pub unknown: Vec<Unknown>,
}

impl Summary {
    fn of(mut release: Release, diagnosis: Option<&Diagnosis>) -> Self {
        let findings = diagnosis.map_or(&[][..], |diagnosis| &diagnosis.findings);
        if release.health == Health::Serving
            && findings
                .first()
                .is_some_and(|worst| worst.severity == Severity::Critical)
        {
            release.health = Health::Degraded;
        }
        let from_objects = match (release.health, release.pods) {
            (Health::Degraded, Some(pods)) if pods.ready < pods.wanted => {
                Some("Pods are not ready")
            }
            (Health::Degraded, Some(pods)) if pods.wanted == 0 => Some("No workload has pods"),
            (Health::Degraded, _) => Some("The standby is not replicating"),
            (Health::Failed, _) => Some("An operation failed"),
            _ => None,
        };
        let worst = findings
            .first()
            .filter(|worst| worst.severity != Severity::Notice)
            .map(|worst| worst.title);
        Self {
            release,
            source: if diagnosis.is_some_and(|diagnosis| diagnosis.has_queried_servers) {
                Source::Servers
            } else {
                Source::Kubernetes
            },
            cause: from_objects.map(|cause| worst.unwrap_or(cause).to_owned()),
            pending: findings
                .iter()
                .filter(|finding| finding.is_pending())
                .map(|finding| finding.id)
                .collect(),
        }
    }
}

/// Completes a list of releases. The future is not `Send`.
pub async fn summarize(api: &impl Api, listed: Releases, check: Check) -> Summaries {
    let is_checked =
        check == Check::Always || (check == Check::IfFast && listed.releases.len() <= SHORT_LIST);
    let summaries = listed.releases.into_iter().map(async |release| {
        let place = Place {
            namespace: release.namespace.clone(),
            full_name: release.full_name.clone(),
        };
        let mut diagnosis = None;
        if is_checked && families::of_chart(&release.chart).is_some() {
            let limit = if check == Check::IfFast {
                BUDGET
            } else {
                Duration::from_mins(1)
            };
            let examined =
                tokio::time::timeout(limit, Box::pin(examine_to(api, &place, Depth::Servers)))
                    .await;
            diagnosis = examined.ok().and_then(Result::ok);
        }
        Summary::of(release, diagnosis.as_ref())
    });
    Summaries {
        releases: stream::iter(summaries).buffered(SHORT_LIST).collect().await,
        unknown: listed.unknown,
    }
}
