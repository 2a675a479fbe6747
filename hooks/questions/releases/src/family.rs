//! The interface through which a product family plugs into the console and the release queries.

use futures::future::LocalBoxFuture;
use midships_answers::{Problem, Told, with_problems};
use midships_model::desired::Desired;
use midships_model::view::ReleaseValues;
use serde::{Serialize, Serializer};
use serde_json::{Value, json};

use crate::access::Access;
use crate::api::{Place, Refusal, Result};

/// Queries a release's servers.
pub type Query = for<'a> fn(&'a Access) -> LocalBoxFuture<'a, Result<Report>>;

/// Each component, its number of StatefulSets, and the number of pods in each.
pub(crate) type WorkloadSizes = Vec<(&'static str, u64, u64)>;

/// One entry of the family registry.
#[derive(Debug)]
#[non_exhaustive]
pub struct Family {
    /// The product name, for messages.
    pub name: &'static str,
    /// The charts that install servers.
    pub charts: &'static [&'static str],
    /// The charts that only run an operation.
    pub operation_charts: &'static [&'static str],
    /// Names the Secrets that queries need. Empty names are ignored.
    pub secrets: fn(&Desired<Value>) -> Vec<String>,
    /// The component and port that are probed to choose between direct connections and
    /// port-forwarding.
    pub(crate) entrance: fn(ReleaseValues<'_>) -> (&'static str, u16),
    /// Another release whose pods queries need too.
    pub(crate) neighbor: fn(&Desired<Value>) -> Option<Place>,
    /// The workloads of a chart with these values.
    pub(crate) workloads: fn(&str, ReleaseValues<'_>) -> WorkloadSizes,
    /// The product and its version in the values.
    pub(crate) version: fn(ReleaseValues<'_>) -> String,
    /// Returns why the version in the values should no longer be used, if it is unmaintained.
    pub(crate) end_of_support: fn(ReleaseValues<'_>) -> Option<String>,
    /// Given a chart and its values, returns why the release has no automatic failover, if it has
    /// none.
    pub(crate) lacks_failover: fn(&str, ReleaseValues<'_>) -> Option<&'static str>,
    /// Whether a running server has all its data in memory, and can write its files again.
    pub(crate) is_in_memory: bool,
    /// Whether a release can be the standby of another one.
    pub(crate) has_standbys: bool,
    /// Reports the servers and their roles.
    pub topology: Query,
    /// Further queries without parameters. Each becomes a console endpoint.
    pub listings: &'static [Listing],
    /// Given a chart and its values, explains why a rolling restart must be refused.
    pub restart_refusal: fn(&str, &Value) -> Option<&'static str>,
}

/// A query with its own console endpoint.
#[derive(Debug)]
#[non_exhaustive]
pub struct Listing {
    /// The path below the release, a plural noun.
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
pub struct Report {
    /// The result as JSON.
    pub json: Value,
    /// The result in the Graphviz language, if the query supports it.
    pub graph: Option<String>,
    text: String,
    problems: Vec<Problem>,
}

impl Report {
    pub(crate) fn of(result: &(impl Told + Serialize)) -> Result<Self> {
        Ok(Self {
            json: serde_json::to_value(result)
                .map_err(|error| Refusal::unusable(error.to_string()))?,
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

impl Serialize for Report {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.json.serialize(serializer)
    }
}

impl Told for Report {
    fn text(&self) -> String {
        self.text.clone()
    }

    fn problems(&self) -> &[Problem] {
        &self.problems
    }
}
