//! The results that the hook reports to a program that reads its log, as one line of JSON each.

use serde::{Deserialize, Serialize};

use crate::live_setting::Comparison;

/// The environment variable with which a reader asks for results.
pub const VARIABLE: &str = "MIDSHIPS_RESULTS";

/// One result of a Job or a plan.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum JobResult {
    /// A refusal or failure, with its remedy.
    Problem(String),
    /// A run would first finish or roll back an earlier plan.
    UnfinishedPlan,
    /// The settings in which the servers differ from both the applied and the planned values.
    LiveSettings(Comparison),
    /// The ID of a new backup.
    CreatedBackup(String),
}

impl JobResult {
    /// Separates the results in a log from the lines for people.
    #[must_use]
    pub fn split(log: &str) -> (Vec<Self>, Vec<&str>) {
        let (mut results, mut text) = (Vec::new(), Vec::new());
        for line in log.lines() {
            match serde_json::from_str(line) {
                Ok(result) => results.push(result),
                Err(_) => text.push(line),
            }
        }
        (results, text)
    }
}
