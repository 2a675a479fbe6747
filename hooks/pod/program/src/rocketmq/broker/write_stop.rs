//! Stops and resumes the sends of a synchronous master with a fixed role, as its replicas leave and return.

use std::time::{Duration, Instant};

use futures::future::join_all;
use midships_client_rocketmq::settings::{
    ALONE, OPEN, PERMISSION_SETTING, READ_ONLY, REFUSE_UNTIL_SETTING, ROLE_SETTING, SYNCHRONOUS,
    UNTIL_REPLICA_RETURNS, pause,
};
use midships_client_rocketmq::{CallError, Reply, Request};
use midships_pod_decisions::rocketmq::write_stop::{self as decisions, Lock, Progress, Watch};

use super::configuration::needed_replicas;
use super::state::{CONFIGURATION, SINGLE_COPY, State};
use crate::environment::PROGRAM;
use crate::outcome::Result;
use crate::rocketmq::calls::{self, Settings};
use crate::rocketmq::group::{self, MASTER};
use crate::{files, log, status};

/// Before 5.0, a replica gets nothing until its first heartbeat, five to six seconds after it has connected.
const FIRST_HEARTBEAT: Duration = Duration::from_secs(7);
/// How long the settings are trusted while the broker saves no change.
const RECHECK: Duration = Duration::from_secs(30);

/// Whether a replica is connected, by the sockets of the pod.
fn has_replica_connection() -> bool {
    let port = format!(":{:04X}", status::rocketmq_port().saturating_add(1));
    let table = files::read("/proc/net/tcp") + &files::read("/proc/net/tcp6");
    table.lines().any(|line| matches!(line.split_whitespace().collect::<Vec<_>>()[..], [_, local, _, "01", ..] if local.ends_with(&port)))
}

fn locks(settings: &Settings, version: Option<[u32; 3]>) -> decisions::Settings {
    let permission = match settings.text(PERMISSION_SETTING) {
        OPEN => Lock::Open,
        ALONE => Lock::Alone,
        _ => Lock::Other,
    };
    let refusal = match settings.number(REFUSE_UNTIL_SETTING).unwrap_or(0) {
        UNTIL_REPLICA_RETURNS => Lock::Alone,
        until if until / 1000 >= files::now() => Lock::Other,
        _ => Lock::Open,
    };
    let (is_paused, waits) = (
        settings.text(pause::SETTING) == pause::BEGUN,
        needed_replicas(settings, version) > 0,
    );
    decisions::Settings {
        permission,
        refusal,
        is_paused,
        waits,
    }
}

async fn apply(found: decisions::Settings, wanted: decisions::Settings) -> Result {
    let until = if wanted.refusal == Lock::Alone {
        UNTIL_REPLICA_RETURNS
    } else {
        0
    }
    .to_string();
    let changes = [
        (
            found.permission != wanted.permission,
            PERMISSION_SETTING,
            if wanted.permission == Lock::Alone {
                ALONE
            } else {
                OPEN
            },
        ),
        (
            found.refusal != wanted.refusal,
            REFUSE_UNTIL_SETTING,
            &until,
        ),
        (
            found.is_paused != wanted.is_paused,
            pause::SETTING,
            pause::POSSIBLE,
        ),
        (
            found.waits != wanted.waits,
            ROLE_SETTING,
            if wanted.waits {
                SYNCHRONOUS
            } else {
                "ASYNC_MASTER"
            },
        ),
    ];
    let changes: Vec<_> = changes
        .into_iter()
        .filter_map(|(differs, name, value)| differs.then_some((name, value)))
        .collect();
    calls::update(&calls::own(), &changes).await?;
    if found.permission != wanted.permission {
        // A registration that is under way may tell the new version of the topics with the previous permission, and name servers pass over
        // a version that they know.
        if locks(&calls::settings(&calls::own()).await?, None).permission == wanted.permission {
            calls::update(&calls::own(), &changes[..1]).await?;
        }
        log::say(&match (wanted.permission, wanted.waits) {
            (Lock::Alone, _) => format!(
                "no replica confirms sends, so this master takes none until one has caught up. To accept a single copy until then, run in \
                 this pod: {PROGRAM} accept-single-copy"
            ),
            (_, true) => "the master is writable: a replica has caught up".to_owned(),
            (_, false) => "the master is writable without a replica".to_owned(),
        });
    }
    Ok(())
}

/// Whether the master waits for a replica, by the settings that it has saved last.
pub(super) fn is_saved_as_stopped() -> bool {
    Settings::parse(&files::read(CONFIGURATION)).text(PERMISSION_SETTING) == ALONE
}

pub(super) struct WriteStop {
    version: Option<[u32; 3]>,
    began: Instant,
    watch: Watch,
    /// The broker's settings, when they were read, and the time of their file then.
    seen: Option<(Settings, Instant, Option<Duration>)>,
    connected: Option<Instant>,
}

impl WriteStop {
    pub(super) fn new(version: Option<[u32; 3]>) -> Self {
        Self {
            version,
            began: Instant::now(),
            watch: Watch::default(),
            seen: None,
            connected: None,
        }
    }

    async fn settings(&mut self) -> Result<Settings> {
        let saved = files::modified(CONFIGURATION);
        match &self.seen {
            Some((settings, read, time)) if *time == saved && read.elapsed() < RECHECK => {
                Ok(settings.clone())
            }
            _ => Ok(self
                .seen
                .insert((calls::settings(&calls::own()).await?, Instant::now(), saved))
                .0
                .clone()),
        }
    }

    /// Version 4 does not report its replicas, so they are asked.
    async fn progress_of_version_4(&mut self, is_open: bool) -> Result<Progress> {
        let end = calls::log_end(&calls::own()).await?;
        self.connected =
            has_replica_connection().then(|| self.connected.unwrap_or_else(Instant::now));
        if self
            .connected
            .is_none_or(|since| !is_open && since.elapsed() < FIRST_HEARTBEAT)
        {
            return Ok(Progress {
                end,
                confirmed: None,
            });
        }
        let ask = async |replica: group::Member| match calls::log_end(&replica.address()).await {
            Ok(confirmed) => confirmed,
            // One that rejects this client still replicates.
            Err(error)
                if matches!(
                    error.downcast_ref(),
                    Some(CallError::Declined { .. } | CallError::Untrusted { .. })
                ) =>
            {
                end
            }
            Err(_) => 0,
        };
        Ok(Progress {
            end,
            confirmed: join_all(group::replicas().into_iter().map(ask))
                .await
                .into_iter()
                .max()
                .or(Some(end)),
        })
    }

    async fn progress(&mut self, settings: &Settings) -> Result<Progress> {
        if self.version < Some([5, 0, 0]) {
            return self
                .progress_of_version_4(self.watch.has_replica() || settings.is_open())
                .await;
        }
        let Reply::ReplicationStatus(status) =
            calls::call(&calls::own(), &Request::ReplicationStatus)
                .await?
                .reply
        else {
            return calls::unexpected("the broker");
        };
        let mut offsets: Vec<u64> = status
            .replicas
            .iter()
            .filter_map(|it| it.acknowledged_offset.try_into().ok())
            .collect();
        offsets.sort_unstable();
        let confirmed = offsets
            .into_iter()
            .nth_back(needed_replicas(settings, self.version).saturating_sub(1));
        Ok(Progress {
            end: status.maximum_offset.unsigned_abs(),
            confirmed,
        })
    }

    /// Returns whether the master waits for a replica.
    pub(super) async fn round(&mut self) -> Result<bool> {
        let (settings, accepts) = (self.settings().await?, files::exists(SINGLE_COPY));
        let mut found = locks(&settings, self.version);
        let progress = if found.waits || accepts {
            self.progress(&settings).await?
        } else {
            Progress {
                end: 0,
                confirmed: None,
            }
        };
        let (now, mut trial) = (
            self.began.elapsed().as_millis().try_into()?,
            self.watch.clone(),
        );
        if trial.decide(now, found, progress, accepts) != found {
            // Somebody may have set a stop of their own meanwhile.
            self.seen = None;
            found = locks(&self.settings().await?, self.version);
        }
        let wanted = self.watch.decide(now, found, progress, accepts);
        if wanted != found {
            self.seen = None;
            apply(found, wanted).await?;
        }
        if accepts && wanted.waits {
            log::say("a replica has caught up, so sends wait for it again");
            files::remove(SINGLE_COPY)?;
        }
        Ok(wanted.permission == Lock::Alone)
    }
}

/// `accept-single-copy`: lets this master take sends until a replica has caught up.
pub(crate) async fn accept_single_copy() -> Result {
    let state = State::read().ok().filter(|state| state.mode == MASTER);
    let state = state.ok_or(
        "nothing was changed: run this in the pod of a running master without controllers",
    )?;
    let look = async || calls::settings(&calls::own()).await;
    let found = look().await.map_err(|error| {
        format!("nothing was changed. If the broker is still starting, try again: {error}")
    })?;
    let found = locks(&found, state.version);
    if ![found.permission, found.refusal].contains(&Lock::Alone) && !files::exists(SINGLE_COPY) {
        return Err("this master is not waiting for a replica, so nothing was changed".into());
    }
    files::mark(SINGLE_COPY)?;
    for _ in 0..40 {
        tokio::time::sleep(Duration::from_millis(250)).await;
        let settings = look().await?;
        if locks(&settings, state.version).refusal != Lock::Alone {
            if settings.text(PERMISSION_SETTING) == READ_ONLY {
                log::say(
                    "WARNING: the master stays read-only, because a person or a Job has set its brokerPermission",
                );
            }
            log::say(
                "sends do not wait for a replica until one has caught up, or the broker restarts. Until then, they are only on this volume",
            );
            return Ok(());
        }
    }
    Err("the master has not become writable yet: read this pod's log".into())
}
