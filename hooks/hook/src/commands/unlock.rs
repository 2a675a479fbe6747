//! `unlock`: marks a pending release as failed after its Helm client was killed.
//!
//! Helm refuses every upgrade of a pending release. A Job that the client had started keeps
//! running, so this command checks for Jobs, takes the lease to fence any remaining runner, and
//! then checks again.

use std::time::Duration;

use clap::Args;
use midships_client_kubernetes::{Client, Error, JournalAndLeaseStore, Revision, TIMEOUT};
use midships_engine::remedy::Remedy::{Rollback, Upgrade};
use midships_engine::step::{Moment, Problem};
use midships_engine::world::{LeaseRecord, StoreFault};

use crate::kubernetes::connection::{identity, run_command};
use crate::kubernetes::lookup::{self, unread};
use crate::output::clock::Clock;
use crate::output::exit::Exit;
use crate::output::log;

/// The options of `unlock`.
#[derive(Args, Debug)]
pub(crate) struct UnlockArguments {
    /// Helm release name
    #[arg(value_name = "RELEASE")]
    pub release: String,
    /// Namespace of the release [default: from the current kubeconfig context]
    #[arg(long, short, value_name = "NAMESPACE")]
    pub namespace: Option<String>,
}

/// The interval between two polls of a lease that is held.
const LOOK: Duration = Duration::from_secs(1);

/// The duration of the lease that this command takes. It is never renewed.
const DURATION_MILLISECONDS: u64 = 15_000;

/// Why an attempt to unlock a release has failed.
enum UnlockError {
    /// Unlocking is unsafe or not permitted.
    Refused(Problem),
    /// A temporary failure. The command can be retried.
    Crash(String),
}

impl From<Error> for UnlockError {
    fn from(error: Error) -> Self {
        match &error {
            Error::Refused { code: 401 | 403, object, message, .. } => Self::Refused(Problem {
                object: object.clone(),
                why: message.clone(),
                remedy: "use a kubeconfig with RBAC permission to get, list and update Secrets and ConfigMaps and to get Jobs in this namespace"
                    .to_owned(),
            }),
            _ => Self::Crash(error.to_string()),
        }
    }
}

/// The way out where this command cannot help. `midships rollback` refuses a pending release.
const ROLL_BACK: &str = "run `helm rollback` with the last good revision in `helm history`; Helm 3 and 4 allow that on a pending release";

/// Marks a release as failed if a killed Helm client has left it pending.
pub(crate) fn unlock(arguments: &UnlockArguments) -> Exit {
    run_command(async {
        match try_unlock(arguments).await {
            Ok(text) => {
                log::say(&text);
                Ok(Exit::Done)
            }
            Err(UnlockError::Refused(problem)) => {
                log::complain(&format!("Refused: {}", log::format_problem(&problem)));
                Ok(Exit::Refused)
            }
            Err(UnlockError::Crash(why)) => Err(why.into()),
        }
    })
}

async fn try_unlock(arguments: &UnlockArguments) -> Result<String, UnlockError> {
    // Ignore the subchart in `RELEASE/FULLNAME`, because Helm locks a release together with all its
    // subcharts.
    let release = arguments.release.split('/').next().unwrap_or_default();
    let clock = Clock::start();
    let client = Client::connect(arguments.namespace.as_deref()).await?;
    let Some(revision) = client.newest_revision(release).await? else {
        return Err(refused(
            format!("release {release}"),
            format!(
                "no Helm release Secret found in namespace {}",
                client.namespace()
            ),
            "check the release name and --namespace with `helm list --all-namespaces --pending`",
        ));
    };
    if !revision.pending() {
        return Ok(format!(
            "release {release} revision {} is {}: nothing to unlock",
            revision.number, revision.status
        ));
    }
    let found = lookup::without_manual_transfers(&lookup::of_release(&client, release).await?);
    let mut held = Vec::new();
    let taken = take_all(&client, &found, &revision, clock, &mut held).await;
    let marked = match taken {
        Ok(since) => mark(&client, &found, &revision, clock, since).await,
        Err(end) => Err(end),
    };
    // Release the leases even after a failure. A lease that cannot be released expires.
    for (mut store, identity) in held {
        if let Err(fault) = store.release_lease(&identity).await {
            log::complain(&format!(
                "cannot release the lease; it will expire: {}",
                unread("lease", &fault)
            ));
        }
    }
    marked?;
    let next = if revision.status == "pending-install" {
        format!("to repeat the install, {Upgrade}")
    } else {
        format!("{Upgrade}, or {Rollback}")
    };
    Ok(format!(
        "release {release} revision {} was {} and is now marked failed; {next}",
        revision.number, revision.status
    ))
}

/// Takes the leases of all clusters of a release, and returns when the first was taken.
async fn take_all(
    client: &Client,
    found: &[String],
    revision: &Revision,
    clock: Clock,
    held: &mut Vec<(JournalAndLeaseStore, String)>,
) -> Result<Moment, UnlockError> {
    if found.is_empty() && revision.status != "pending-install" {
        return Err(refused(
            format!("release {}", revision.release),
            "no journal found, so this is not a release of a midships chart with hook Jobs"
                .to_owned(),
            ROLL_BACK,
        ));
    }
    refuse_while_a_job_runs(client, found).await?;
    let identity = format!("unlock by {}", identity(clock));
    // The first lease expires first, so keep the time from just before it was taken.
    let mut since = None;
    for full_name in found {
        let mut store = JournalAndLeaseStore::new(client.clone(), full_name);
        let taken = take(&mut store, full_name, &identity, clock).await?;
        since = since.or(Some(taken));
        held.push((store, identity.clone()));
    }
    Ok(since.unwrap_or_else(|| clock.now()))
}

/// Marks the pending Helm revision as failed, unless the leases that this command holds could
/// expire before that update completes.
async fn mark(
    client: &Client,
    found: &[String],
    revision: &Revision,
    clock: Clock,
    since: Moment,
) -> Result<(), UnlockError> {
    // Check for Jobs again, because one may have started between the first check and the taking of
    // the lease. Without the lease that Job cannot act, but it would conflict with a second Helm
    // client.
    refuse_while_a_job_runs(client, found).await?;
    if !found.is_empty()
        && clock.now().saturating_sub(since) + longest_request() > DURATION_MILLISECONDS
    {
        return Err(UnlockError::Crash("the API server is too slow: the lease could expire before the release is updated; retry".to_owned()));
    }
    let description = format!(
        "midships-hook unlock: Helm left the release {}; revision {} marked failed",
        revision.status, revision.number
    );
    match client.mark_failed(revision, &description).await {
        Ok(()) => Ok(()),
        Err(Error::Refused {
            code: 409, object, ..
        }) => Err(refused(
            object,
            "Helm has just updated it, so a Helm command is still running".to_owned(),
            "wait for that command to finish",
        )),
        Err(error) => Err(error.into()),
    }
}

async fn refuse_while_a_job_runs(client: &Client, found: &[String]) -> Result<(), UnlockError> {
    for full_name in found {
        for phase in ["before", "after"] {
            let name = format!("{full_name}-{phase}");
            if client.job_unfinished(&name).await? {
                return Err(refused(
                    format!("Job {name}"),
                    "still running".to_owned(),
                    &format!(
                        "follow it with `kubectl logs --follow job/{name} --namespace {0}` and retry when it finishes. If its pod \
                         cannot start, run `kubectl delete job {name} --namespace {0}` instead",
                        client.namespace()
                    ),
                ));
            }
        }
    }
    Ok(())
}

/// Takes the lease of one cluster unless its holder still renews it. Returns when it was taken.
async fn take(
    store: &mut JournalAndLeaseStore,
    full_name: &str,
    identity: &str,
    clock: Clock,
) -> Result<Moment, UnlockError> {
    let object = format!("ConfigMap {full_name}-operations");
    let mut seen: Option<(LeaseRecord, Moment)> = None;
    loop {
        let record = store
            .read_lease()
            .await
            .map_err(|fault| store_error(&object, &fault))?;
        match lease_state(seen.as_ref(), &record, clock.now()) {
            LeaseState::Free => {
                let wanted = LeaseRecord {
                    holder: Some(identity.to_owned()),
                    epoch: record.epoch + 1,
                    duration: DURATION_MILLISECONDS,
                    ..record
                };
                let since = clock.now();
                store
                    .write_lease(&wanted)
                    .await
                    .map_err(|fault| store_error(&object, &fault))?;
                return Ok(since);
            }
            LeaseState::Watch => {
                if seen.is_none() {
                    let holder = record.holder.clone().unwrap_or_default();
                    log::say(&format!(
                        "{object}: held by {holder}; waiting to see whether the lease expires"
                    ));
                    seen = Some((record, clock.now()));
                }
                tokio::time::sleep(LOOK).await;
            }
            LeaseState::Alive => {
                let holder = record.holder.unwrap_or_default();
                return Err(refused(
                    object,
                    format!("the lease is held by {holder}, which is still running"),
                    "wait for it to finish, then retry",
                ));
            }
        }
    }
}

/// The state of a lease, as far as polling has shown.
#[derive(Debug, Eq, PartialEq)]
enum LeaseState {
    /// The lease has no holder, or has not been renewed for longer than any command can take.
    Free,
    /// The lease has a holder that may have died. Poll again.
    Watch,
    /// The lease was written between two polls, so its holder is running.
    Alive,
}

fn lease_state(
    seen: Option<&(LeaseRecord, Moment)>,
    record: &LeaseRecord,
    now: Moment,
) -> LeaseState {
    if record.holder.is_none() {
        return LeaseState::Free;
    }
    let Some((first, since)) = seen else {
        return LeaseState::Watch;
    };
    if (&first.holder, first.epoch, &first.renewal)
        != (&record.holder, record.epoch, &record.renewal)
    {
        return LeaseState::Alive;
    }
    let silence = record.duration.max(DURATION_MILLISECONDS) + longest_request();
    if now.saturating_sub(*since) > silence {
        LeaseState::Free
    } else {
        LeaseState::Watch
    }
}

/// The request timeout in milliseconds, which also limits each command of a lease holder.
fn longest_request() -> u64 {
    u64::try_from(TIMEOUT.as_millis()).unwrap_or(u64::MAX)
}

fn store_error(object: &str, fault: &StoreFault) -> UnlockError {
    match fault {
        StoreFault::Conflict => refused(
            object.to_owned(),
            "another run has just taken the lease".to_owned(),
            "wait for it to finish, then retry",
        ),
        StoreFault::Forbidden { why } => refused(
            object.to_owned(),
            why.clone(),
            "use a kubeconfig with RBAC permission to get and update ConfigMaps in this namespace",
        ),
        StoreFault::Missing { object } => refused(
            object.clone(),
            "not found, so a running operation cannot be ruled out".to_owned(),
            ROLL_BACK,
        ),
        StoreFault::Unanswered { .. } | StoreFault::Interrupted(_) => {
            UnlockError::Crash(unread(object, fault))
        }
    }
}

fn refused(object: String, why: String, remedy: &str) -> UnlockError {
    UnlockError::Refused(Problem::new(object, why, remedy))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lease(holder: Option<&str>, renewal: &str) -> LeaseRecord {
        LeaseRecord {
            version: "1".to_owned(),
            holder: holder.map(str::to_owned),
            epoch: 2,
            duration: 15_000,
            renewal: renewal.to_owned(),
        }
    }

    #[test]
    fn a_lease_is_taken_only_from_a_holder_that_stays_silent() {
        assert_eq!(lease_state(None, &lease(None, "a"), 0), LeaseState::Free);
        let held = lease(Some("pod"), "a");
        assert_eq!(lease_state(None, &held, 0), LeaseState::Watch);
        let seen = (held.clone(), 1_000);
        assert_eq!(lease_state(Some(&seen), &held, 20_000), LeaseState::Watch);
        assert_eq!(lease_state(Some(&seen), &held, 20_001), LeaseState::Free);
        assert_eq!(
            lease_state(Some(&seen), &lease(Some("pod"), "b"), 2_000),
            LeaseState::Alive
        );
        assert_eq!(
            lease_state(Some(&seen), &lease(Some("other"), "a"), 30_000),
            LeaseState::Alive
        );
        assert_eq!(
            lease_state(Some(&seen), &lease(None, "b"), 2_000),
            LeaseState::Free
        );
    }
}
