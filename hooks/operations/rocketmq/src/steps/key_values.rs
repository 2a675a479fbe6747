//! New name servers get the key-value configuration that the others agree on.

use std::collections::BTreeMap;

use midships_client_rocketmq::Request;
use midships_engine::step::{Problem, RequestFailure, Verdict};
use midships_model::rocketmq::ORDER_CONFIGURATION;
use midships_operations_workloads::verdict::{act, wait};

use super::condition::{Assessment, StepBehavior};
use crate::query::Observation;
use crate::view::ObservationReader;
use crate::vocabulary::{Command, Query};

/// The queries for a name server's key-value configuration.
pub(crate) fn queries<'a>(
    server: &'a str,
    namespaces: &'a [String],
) -> impl Iterator<Item = Query> + 'a {
    namespaces.iter().map(move |namespace| {
        Query::rocketmq(
            server,
            Request::KeyValues {
                namespace: namespace.clone(),
            },
        )
    })
}

/// The key-value configuration of a namespace that all sources agree on.
///
/// # Errors
/// A problem that names the key and the servers that disagree.
pub(crate) fn agreed(
    sources: &[String],
    namespace: &str,
    view: ObservationReader<'_>,
) -> Result<Result<BTreeMap<String, String>, Problem>, RequestFailure> {
    let mut agreed: BTreeMap<String, (String, String)> = BTreeMap::new();
    for source in sources {
        for (key, value) in view.key_values(source, namespace)? {
            match agreed.get(key) {
                Some((other, known)) if other != value => {
                    return Ok(Err(disagreement(
                        namespace,
                        key,
                        (known, other),
                        (source, value),
                    )));
                }
                Some(_) => {}
                None => {
                    agreed.insert(key.clone(), (value.clone(), source.clone()));
                }
            }
        }
    }
    Ok(Ok(agreed
        .into_iter()
        .map(|(key, (value, _))| (key, value))
        .collect()))
}

/// The problem of two name servers that hold different values of a key.
pub(crate) fn disagreement(
    namespace: &str,
    key: &str,
    (first, says): (&str, &str),
    (second, otherwise): (&str, &str),
) -> Problem {
    Problem {
        object: format!("key {key} in the key-value namespace {namespace}"),
        why: format!("name server {first} has `{says}`, but {second} has `{otherwise}`"),
        remedy: "set the same value on every name server (mqadmin updateKvConfig, or updateOrderConf for ordered topics), \
         then retry the upgrade"
            .to_owned(),
    }
}

/// Copies the key-value configuration between name servers.
pub(crate) struct CopyKeyValuesStep<'a> {
    pub namespaces: &'a [String],
    pub sources: &'a [String],
    pub targets: &'a [String],
    pub foreign_targets: &'a [String],
}

impl StepBehavior for CopyKeyValuesStep<'_> {
    fn queries(&self, _: bool, _: ObservationReader<'_>) -> Vec<Query> {
        let servers = [self.sources, self.targets, self.foreign_targets];
        servers
            .into_iter()
            .flatten()
            .flat_map(|server| queries(server, self.namespaces))
            .collect()
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        let mut commands = Vec::new();
        for namespace in self.namespaces {
            match self.missing(namespace, ObservationReader::new(seen)) {
                Ok(found) => commands.extend(found),
                Err(verdict) => return Ok(*verdict),
            }
        }
        let count = commands.len();
        let why = format!("{count} key-value entries differ between name servers");
        Ok(act(commands, why))
    }

    fn undoable(&self) -> bool {
        true
    }
}

impl CopyKeyValuesStep<'_> {
    /// The commands that reconcile one namespace on the targets, or the verdict if a server does
    /// not respond or disagrees.
    fn missing(
        &self,
        namespace: &str,
        view: ObservationReader<'_>,
    ) -> Result<Vec<Command>, Box<Verdict<Command>>> {
        let silent = |unanswered: RequestFailure| {
            Box::new(wait(format!(
                "name server {}: {}",
                unanswered.object, unanswered.why
            )))
        };
        let agreed = agreed(self.sources, namespace, view)
            .map_err(silent)?
            .map_err(|problem| Box::new(Verdict::Fail(problem)))?;
        let source = self.sources.first().map_or("", String::as_str);
        let mut commands = Vec::new();
        for (target, own) in self
            .targets
            .iter()
            .map(|target| (target, true))
            .chain(self.foreign_targets.iter().map(|target| (target, false)))
        {
            let held = view.key_values(target, namespace).map_err(silent)?;
            for (key, value) in &agreed {
                match held.get(key) {
                    Some(there) if there == value => continue,
                    // Never overwrite a value on a name server that this release does not own.
                    Some(there) if !own => {
                        let problem =
                            disagreement(namespace, key, (source, value), (target, there));
                        return Err(Box::new(Verdict::Fail(problem)));
                    }
                    _ => {}
                }
                commands.push(put_command(target, namespace, key, value));
            }
            let surplus = held.keys().filter(|key| own && !agreed.contains_key(*key));
            commands.extend(surplus.map(|key| delete_command(target, namespace, key)));
        }
        Ok(commands)
    }
}
/// The command that sets a key of a namespace at a name server.
pub(super) fn put_command(server: &str, namespace: &str, key: &str, value: &str) -> Command {
    let request = Request::PutKeyValue {
        namespace: namespace.to_owned(),
        key: key.to_owned(),
        value: value.to_owned(),
    };
    Command::rocketmq(server, request)
}

/// The queries for the order configuration.
pub(crate) fn order_queries(name_servers: &[String]) -> Vec<Query> {
    let namespaces = [ORDER_CONFIGURATION.to_owned()];
    name_servers
        .iter()
        .flat_map(|server| queries(server, &namespaces).collect::<Vec<_>>())
        .collect()
}

/// The command that deletes a key of a namespace at a name server.
pub(super) fn delete_command(server: &str, namespace: &str, key: &str) -> Command {
    let (namespace, key) = (namespace.to_owned(), key.to_owned());
    Command::rocketmq(server, Request::DeleteKeyValue { namespace, key })
}
