//! Reports a start that waits for peers which may have newer data, with the command that gives them up.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use midships_client_kubernetes::fields::data_mount;

use super::catalog::Kind;
use super::commands::quote;
use super::finding::{Diagnosis, Remedy};
use super::observation::Observation;

const SCRIPT: &str = "sh /scripts/start-without.sh";
const CONSENT: &str = "--accept-data-loss";
const ADVICE: &str = "Bring the missing pods back with their volumes, and the start continues by itself. If they are gone for good, this \
                      command starts WITHOUT the data that only they have.";
/// What `absence.sh` logs when the wait has ended.
const ENDED: &str = "no longer waiting for other pods";

/// The wait that a start script has logged.
#[derive(Debug, Eq, PartialEq)]
pub(super) struct Absence {
    pods: Vec<String>,
    reason: String,
}

impl Absence {
    /// The wait that still applies after these lines, oldest first.
    pub fn of_log<'a>(lines: impl DoubleEndedIterator<Item = &'a str>) -> Option<Self> {
        let mut current = lines.rev().take_while(|line| !line.ends_with(ENDED));
        let line = current.find(|line| line.contains(SCRIPT) && line.ends_with(CONSENT))?;
        let (pods, rest) = line.strip_prefix("waiting for ")?.split_once(": ")?;
        Some(Self {
            pods: pods.split(' ').map(quote).collect(),
            reason: rest.split(". ").next()?.to_owned(),
        })
    }

    /// Adds the finding for the waiting pod. The command loses data, so it is no fix that a tool may run.
    pub fn report(&self, seen: &Observation, pod: &Pod, found: &mut Diagnosis) {
        let (name, pods) = (pod.name_any(), self.pods.join(" "));
        let container = data_mount(pod).map_or("", |(container, _)| container);
        found.add(
            Kind::PeerAwaited,
            format!("pod {name} waits for {pods}: {}", self.reason),
            Remedy::inspect(
                ADVICE,
                seen.exec(&name, container, &format!("{SCRIPT} {pods} {CONSENT}")),
            ),
        );
    }
}

/// Reports the Redis Cluster shards in which only replicas respond. One that has restarted never asks for a failover.
pub(super) fn examine_shards(
    seen: &Observation,
    masters: &[&str],
    responding: &[&str],
    found: &mut Diagnosis,
) {
    let shard_of = |pod: &str| pod.rsplit_once('-').map(|(shard, _)| shard.to_owned());
    let mut shards = BTreeMap::<_, Vec<_>>::new();
    for pod in seen.pods.iter().map(ResourceExt::name_any) {
        shards.entry(shard_of(&pod)).or_default().push(pod);
    }
    for pods in shards.into_values() {
        let (present, absent): (Vec<_>, Vec<_>) = pods
            .into_iter()
            .partition(|pod| responding.contains(&pod.as_str()));
        let (Some(replica), absent) = (present.first(), absent.join(" ")) else {
            continue;
        };
        if !absent.is_empty() && !present.iter().any(|pod| masters.contains(&pod.as_str())) {
            let evidence = format!("pod {replica} waits for {absent}: its shard has no master");
            let command = seen.cli("rebuild", &format!("{absent} {CONSENT}"));
            found.add(
                Kind::PeerAwaited,
                evidence,
                Remedy::inspect(ADVICE, command),
            );
        }
    }
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::*;

    /// What the chart's functions log.
    fn read(commands: &str) -> Option<Absence> {
        let script = include_str!("../../../../../charts/redis-sentinel/scripts/absence.sh")
            .replace("/tmp/", "$directory/");
        let setup = r#"directory="$(mktemp -d)"; trap 'rm -r "$directory"' EXIT"#;
        let output = Command::new("sh")
            .args(["-c", &format!("{setup}\n{script}\n{commands}")])
            .output()
            .unwrap();
        Absence::of_log(String::from_utf8(output.stdout).unwrap().lines())
    }

    #[test]
    fn the_last_wait_of_a_start_script_counts_until_it_ends() {
        let waits = "is_given_up a-0 first; is_given_up 'a-0 a-1' 'they are late'; echo other";
        let expected = Absence {
            pods: vec!["a-0".to_owned(), "a-1".to_owned()],
            reason: "they are late".to_owned(),
        };
        assert_eq!(read(waits), Some(expected));
        assert_eq!(read(&format!("{waits}; stop_waiting")), None);
    }
}
