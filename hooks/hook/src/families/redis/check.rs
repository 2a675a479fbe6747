//! `redis-check`: the `helm test` check. It queries every server and Sentinel, and writes one short-lived key to each master.

use std::time::{Duration, Instant};

use futures::future::join_all;
use midships_client_redis::{CallError, Client, Connection, InfoFields, SLOTS};
use midships_model::redis::replication::Role;
use midships_operations_redis::DesiredRelease;
use midships_operations_redis::desired::{Server, Shard};

use super::credentials;
use crate::input::arguments::SecretMounts;
use crate::input::expiry;
use crate::kubernetes::connection::{identity, runtime};
use crate::output::clock::Clock;
use crate::output::exit::Exit;
use crate::output::failure::Failure;
use crate::output::log;

/// How long the check retries. It covers network policies that have yet to admit the pod, and
/// Sentinels that are still discovering each other.
const PATIENCE: Duration = Duration::from_secs(20);

type CheckResult<T> = Result<T, Box<dyn std::error::Error>>;

/// Prints one line for each shard and Sentinel, and for a certificate that is about to expire.
pub(crate) fn run(desired: &DesiredRelease, access: &SecretMounts) -> Result<Exit, Failure> {
    let check = HealthCheck {
        client: credentials::client(access)?,
        desired,
    };
    let (runtime, started) = (runtime().map_err(Failure::Crash)?, Instant::now());
    let mut results = runtime.block_on(check.all());
    while results.iter().any(Result::is_err) && started.elapsed() < PATIENCE {
        std::thread::sleep(Duration::from_secs(2));
        results = runtime.block_on(check.all());
    }
    let expiry = expiry::problem(access.tls.as_deref(), jiff::Timestamp::now());
    results.extend(expiry.map(|problem| Err(log::format_problem(&problem).into())));
    let mut exit = Exit::Done;
    for result in results {
        match result {
            Ok(summary) => log::say(&summary),
            Err(problem) => {
                log::complain(&problem.to_string());
                exit = Exit::Failed;
            }
        }
    }
    Ok(exit)
}

struct HealthCheck<'a> {
    client: Client,
    desired: &'a DesiredRelease,
}

impl HealthCheck<'_> {
    fn is_standby(&self) -> bool {
        self.desired.requirements.replication.role == Role::Standby
    }

    async fn all(&self) -> Vec<CheckResult<String>> {
        let mut results = join_all(self.desired.shards.iter().map(|shard| self.shard(shard))).await;
        if let Some(watch) = self.desired.watch() {
            results.extend(
                join_all(
                    watch
                        .sentinels
                        .iter()
                        .map(|sentinel| self.sentinel(sentinel, &watch.master_name)),
                )
                .await,
            );
        }
        results
    }

    async fn shard(&self, shard: &Shard) -> CheckResult<String> {
        let mut masters = Vec::new();
        for Server { pod, address } in &shard.servers {
            let mut server = self.client.connect(address).await?;
            let mut text = server.text(&["INFO", "replication"]).await?;
            if self.desired.is_cluster() {
                text += &server.text(&["CLUSTER", "INFO"]).await?;
            }
            let state = InfoFields::of(&text);
            if let Some(problem) = problem(&state) {
                return Err(format!("{pod} {problem}").into());
            }
            if state.text("role") == Some("master") {
                masters.push((pod, server));
            }
        }
        let name = self.desired.stateful_set(shard.number);
        match (&mut masters[..], self.is_standby()) {
            ([], true) => Ok(format!(
                "{name}: every server of the standby is replicating"
            )),
            ([(pod, master)], false) => {
                round_trip(master).await?;
                Ok(format!(
                    "{name}: wrote and read a key on {pod}; connected replicas: {}",
                    shard.servers.len() - 1
                ))
            }
            (found, is_standby) => Err(format!(
                "{name} has {} masters, but should have {}",
                found.len(),
                u8::from(!is_standby)
            )
            .into()),
        }
    }

    async fn sentinel(
        &self,
        Server { pod, address }: &Server,
        master: &str,
    ) -> CheckResult<String> {
        // On a standby, only ping the Sentinels, because they monitor no master.
        let command: &[&str] = if self.is_standby() {
            &["PING"]
        } else {
            &["SENTINEL", "CKQUORUM", master]
        };
        let response = self.client.connect(address).await?.text(command).await?;
        Ok(format!("{pod}: {response}"))
    }
}

/// Returns the problem that the output of `INFO replication` and `CLUSTER INFO` shows, if any.
fn problem(state: &InfoFields) -> Option<String> {
    if state.text("master_link_status") == Some("down") {
        return Some("is not replicating from its master".to_owned());
    }
    // Also count the served slots. Without `cluster-require-full-coverage`, `cluster_state` is `ok`
    // even if some slots are not served.
    let (status, slots) = (
        state.text("cluster_state")?,
        state.value::<u16>("cluster_slots_ok")?,
    );
    (status != "ok" || slots < SLOTS)
        .then(|| format!("reports cluster_state:{status} with {slots} of {SLOTS} slots served"))
}

/// Writes, reads and deletes a test key. It tries key names until one is in a slot of this master.
async fn round_trip(master: &mut Connection) -> CheckResult<()> {
    let token = identity(Clock::start());
    for number in 0..SLOTS {
        let key = format!("midships:test:{token}:{number}");
        match master.ask(&["SET", &key, &token, "NX", "EX", "60"]).await {
            Err(CallError::Refused { refusal, .. })
                if matches!(&*refusal.code, "MOVED" | "ASK") =>
            {
                continue;
            }
            response => response?,
        };
        let found = master.text(&["GET", &key]).await?;
        // The key also expires, so a disabled DEL does no harm.
        let _ = master.ask(&["DEL", &key]).await;
        return if found == token {
            Ok(())
        } else {
            Err(format!(
                "{} returned another value than was written",
                master.address()
            )
            .into())
        };
    }
    Err(format!("{} serves no slot", master.address()).into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn broken_links_and_unserved_slots_fail() {
        for (state, fails) in [
            ("role:master", false),
            ("master_link_status:up", false),
            ("master_link_status:down", true),
            ("cluster_state:ok\r\ncluster_slots_ok:16384", false),
            ("cluster_state:ok\r\ncluster_slots_ok:10923", true),
            ("cluster_state:fail\r\ncluster_slots_ok:16384", true),
        ] {
            assert_eq!(problem(&InfoFields::of(state)).is_some(), fails, "{state}");
        }
    }
}
