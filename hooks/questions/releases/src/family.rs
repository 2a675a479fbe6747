//! The interface through which a product family plugs into the console and the release queries.

use futures::future::LocalBoxFuture;
use midships_answers::{Problem, QueryResult, with_problems};
use midships_model::desired::DesiredRelease;
use midships_model::view::ReleaseValues;
use serde::{Serialize, Serializer};
use serde_json::{Value, json};

use crate::access::ReleaseConnectionInfo;
use crate::api::{ReleaseRef, Result, UserFacingError};

/// Queries a release's servers.
pub type Query = for<'a> fn(&'a ReleaseConnectionInfo) -> LocalBoxFuture<'a, Result<QueryReport>>;

/// Each component, its number of StatefulSets, and the number of pods in each.
pub(crate) type WorkloadSizes = Vec<(&'static str, u64, u64)>;

/// Describes one product family (Redis, RabbitMQ or RocketMQ): its charts, and the functions that
/// query its releases.
#[derive(Debug)]
pub struct Family {
    /// The product name, for messages.
    pub name: &'static str,
    /// The charts that install servers.
    pub charts: &'static [&'static str],
    /// The charts that only run an operation.
    pub operation_charts: &'static [&'static str],
    /// Names the Secrets that queries need. Empty names are ignored.
    pub secrets: fn(&DesiredRelease<Value>) -> Vec<String>,
    /// The component and port that are probed to choose between direct connections and
    /// port-forwarding.
    pub(crate) entrance: fn(ReleaseValues<'_>) -> (&'static str, u16),
    /// Returns another release whose pods must be reachable too, such as the one that runs shared
    /// RocketMQ name servers.
    pub(crate) neighbor: fn(&DesiredRelease<Value>) -> Option<ReleaseRef>,
    /// The workloads of a chart with these values.
    pub(crate) workloads: fn(&str, ReleaseValues<'_>) -> WorkloadSizes,
    /// The product and its version in the values.
    pub(crate) version: fn(ReleaseValues<'_>) -> String,
    /// Returns why the version in the values should no longer be used, if it is unmaintained.
    pub(crate) end_of_support: fn(ReleaseValues<'_>) -> Option<String>,
    /// Given a chart and its values, returns why the release has no automatic failover, if it has
    /// none.
    pub(crate) lacks_failover: fn(&str, ReleaseValues<'_>) -> Option<&'static str>,
    /// Whether a release can be the standby of another one.
    pub(crate) has_standbys: bool,
    /// Reports the servers and their roles.
    pub topology: Query,
    /// Further queries without parameters. Each becomes a console endpoint.
    pub listings: &'static [QueryEndpoint],
    /// Given a chart and its values, explains why a rolling restart must be refused.
    pub restart_refusal: fn(&str, &Value) -> Option<&'static str>,
}

/// A query with its own console endpoint.
#[derive(Debug)]
pub struct QueryEndpoint {
    /// The last segment of the endpoint's URL, after the release's path. It is a plural noun.
    pub path: &'static str,
    /// The `OpenAPI` operation ID.
    pub id: &'static str,
    /// The `OpenAPI` summary.
    pub summary: &'static str,
    /// The function that queries the servers.
    pub query: Query,
}

/// The result of a query in every output format.
#[derive(Debug)]
pub struct QueryReport {
    /// The result as JSON.
    pub json: Value,
    /// The result in the Graphviz language, if the query supports it.
    pub graph: Option<String>,
    text: String,
    problems: Vec<Problem>,
}

impl QueryReport {
    pub(crate) fn of(result: &(impl QueryResult + Serialize)) -> Result<Self> {
        Ok(Self {
            json: serde_json::to_value(result)
                .map_err(|error| UserFacingError::unusable(error.to_string()))?,
            graph: None,
            text: result.text(),
            problems: result.problems().to_vec(),
        })
    }

    /// Replaces the query's own problems with `findings`. With `keeps_details`, the query's
    /// problems are kept after the findings.
    pub(crate) fn with_findings(mut self, mut findings: Vec<Problem>, keeps_details: bool) -> Self {
        let table = self
            .text
            .strip_suffix(&with_problems(String::new(), &self.problems));
        let table = format!("{}\n", table.unwrap_or(&self.text).trim_end());
        if keeps_details {
            findings.append(&mut self.problems);
        }
        self.text = with_problems(table, &findings);
        self.json["problems"] = json!(findings);
        self.problems = findings;
        self
    }
}

impl Serialize for QueryReport {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.json.serialize(serializer)
    }
}

impl QueryResult for QueryReport {
    fn text(&self) -> String {
        self.text.clone()
    }

    fn problems(&self) -> &[Problem] {
        &self.problems
    }
}
