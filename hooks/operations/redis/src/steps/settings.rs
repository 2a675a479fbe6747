//! Applies the settings that need no restart to running servers.

use std::collections::BTreeMap;

use midships_client_redis::Request;
use midships_engine::step::{Limits, Problem, Verdict};
use midships_model::redis::settings::field;
use midships_operations_workloads::verdict::{act, wait};

use super::condition::{Assessment, StepBehavior};
use crate::desired::Server;
use crate::query::Observation;
use crate::spelling;
use crate::standby::CUTOVER_FENCE;
use crate::view::{ObservationReader, ask_configuration, describe_failures};
use crate::vocabulary::{Command, Query};

/// The setting that bounds the memory for data.
pub(crate) const MEMORY: &str = "maxmemory";

/// The queries for the current values of `settings` on each server.
pub(crate) fn queries<'a>(
    servers: impl IntoIterator<Item = &'a Server>,
    settings: &BTreeMap<String, String>,
) -> Vec<Query> {
    let names: Vec<String> = settings.keys().cloned().collect();
    let servers = servers.into_iter();
    servers
        .map(|server| ask_configuration(server, &names))
        .collect()
}

/// The settings that differ on a server, as `(name, wanted, found)`.
///
/// # Errors
/// Fails if the server does not support one of the settings.
pub(crate) fn differing<'a>(
    server: &Server,
    settings: &'a BTreeMap<String, String>,
    found: &'a BTreeMap<String, String>,
) -> Result<Vec<(&'a str, String, &'a str)>, Problem> {
    let mut differing = Vec::new();
    for (name, wanted) in settings {
        let Some(has) = found.get(name) else {
            return Err(unknown(&server.pod, name));
        };
        let wanted = with_fence(name, wanted, has);
        if !spelling::is_same(name, &wanted, has) {
            differing.push((name.as_str(), wanted, has.as_str()));
        }
    }
    Ok(differing)
}

/// The wanted value of a setting, with the fence that a takeover has added to the value that the server `has`.
fn with_fence(name: &str, wanted: &str, has: &str) -> String {
    match (name, wanted.parse::<u64>(), has.parse::<u64>()) {
        ("min-replicas-to-write", Ok(wanted), Ok(has))
            if (CUTOVER_FENCE..CUTOVER_FENCE + 10_000).contains(&has) =>
        {
            (wanted + CUTOVER_FENCE).to_string()
        }
        _ => wanted.to_owned(),
    }
}

/// The refusal for a setting that a server does not support.
pub(crate) fn unknown(pod: &str, setting: &str) -> Problem {
    Problem {
        object: field(setting),
        why: format!("the server in pod {pod} does not support the setting `{setting}`"),
        remedy: "remove the setting, or use the name that CONFIG GET returns in this version; then run the upgrade again".to_owned(),
    }
}

/// Applies settings to running servers.
pub(crate) struct ConfigureServersStep<'a> {
    pub servers: &'a [Server],
    pub settings: &'a BTreeMap<String, String>,
}

impl StepBehavior for ConfigureServersStep<'_> {
    /// The default limits are enough. More retries would not help, because a server that rejects a
    /// setting will reject it again.
    fn limits(&self) -> Limits {
        Limits::default()
    }

    fn queries(&self, _: &Observation) -> Vec<Query> {
        queries(self.servers, self.settings)
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        let Self { servers, settings } = *self;
        let names: Vec<String> = settings.keys().cloned().collect();
        let view = ObservationReader::new(seen);
        let (mut commands, mut silent) = (Vec::new(), Vec::new());
        let (mut others, mut fields) = (0, Vec::new());
        for server in servers {
            let found = match view.configuration(server, &names) {
                Ok(found) => found,
                Err(unanswered) => {
                    silent.push(unanswered);
                    continue;
                }
            };
            let mut differing = match differing(server, settings, found) {
                Ok(differing) => differing,
                Err(problem) => return Ok(Verdict::Fail(problem)),
            };
            if differing.is_empty() {
                continue;
            }
            others += 1;
            // Raise `maxmemory` first, but lower it last, once the new eviction policy is in
            // effect.
            differing.sort_by_key(|(name, wanted, has)| match *name == MEMORY {
                true if is_less(wanted, has) => 2,
                true => 0,
                false => 1,
            });
            for (name, wanted, _) in differing {
                let told = format!("{} ({name})", field(name));
                if !fields.contains(&told) {
                    fields.push(told);
                }
                let request = Request::Configure {
                    name: name.to_owned(),
                    value: spelling::told(name, &wanted),
                };
                commands.push(Command::redis(&server.address, request));
            }
        }
        Ok(if !commands.is_empty() {
            let why = format!(
                "applying changed settings to {others} servers: {}",
                fields.join(", ")
            );
            act(commands, why)
        } else if silent.is_empty() {
            Verdict::Done
        } else {
            wait(describe_failures(&silent))
        })
    }
}

/// Whether `wanted` is a lower `maxmemory` than `has`, where 0 means unlimited.
pub(crate) fn is_less(wanted: &str, has: &str) -> bool {
    match (spelling::bytes(wanted), spelling::bytes(has)) {
        (Some(wanted), Some(has)) => wanted != 0 && (has == 0 || wanted < has),
        _ => false,
    }
}
