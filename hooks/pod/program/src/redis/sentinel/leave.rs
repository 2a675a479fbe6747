//! Hands over before a server stops. Whatever fails, the server stops, and the Sentinels replace it.

use std::ops::RangeInclusive;
use std::time::{Duration, Instant};

use futures::future::join_all;
use midships_pod_decisions::redis::election::{Role, Sentinels};
use tokio::time::sleep;

use super::survey;
use crate::log;
use crate::outcome::Result;
use crate::redis::departure::{self, FOR_GOOD};
use crate::redis::keeper::Keeper;
use crate::redis::sentinels::{self, Addresses, Release, View, master_name};
use crate::redis::session::{self, Local, Replication, Session};
use crate::redis::settings::Settings;
use crate::redis::standby;

const POLL: Duration = Duration::from_millis(50);
/// How many milliseconds after the leader's last INFO of the replicas a failover begins.
const MOMENT: RangeInclusive<u64> = 350..=600;
/// The longest wait for each step of the Sentinels.
const STEP: Duration = Duration::from_secs(15);

pub(in crate::redis) async fn run(local: &Local, keeper: &mut Keeper) -> Result {
    let (server, info) = local.get_patiently().await?;
    if info.is_master() {
        match hand_over(&server).await {
            Ok(Handover::Demoted) => {}
            Ok(Handover::HoldsClients) => return Ok(()),
            outcome => {
                log::Complaint::default().note(outcome.map(drop));
                departure::end_writes(&local.get_patiently().await?.0).await?;
            }
        }
    } else if info.is_linked() && standby::primary(&Settings::running()).is_none() {
        let caught_up = departure::catch_up(&server, &info).await;
        // The record needs the link, and the master's pause is short.
        let recorded = keeper.round(local, true).await;
        let (server, info) = local.get_patiently().await?;
        if info.is_master() {
            // The Sentinels have promoted it meanwhile.
            departure::end_writes(&server).await?;
        } else {
            let caught_up = if caught_up.is_ok() {
                departure::catch_up(&server, &info).await
            } else {
                caught_up
            };
            departure::detach(&server).await?;
            return caught_up.and(recorded);
        }
    }
    keeper.round(local, true).await
}

/// The one Sentinel that is asked for the failover. Two that began at the same time would both go through with it.
struct Leader {
    session: Session,
    name: String,
}

impl Leader {
    /// A field of each replica that it knows. A standby never responds, so it is left out.
    async fn of_replicas(&self, field: &str) -> Result<Vec<u64>> {
        let reply = self
            .session
            .ask(&["SENTINEL", "SLAVES", &self.name])
            .await?;
        let replicas = reply
            .as_sequence()
            .unwrap_or_default()
            .iter()
            .map(session::fields);
        Ok(replicas
            .filter(|it| it.text("ip") != Some(standby::ANNOUNCED))
            .filter_map(|it| it.value(field))
            .collect())
    }

    /// A Sentinel promotes a replica in 0.3 seconds, but believes it only at its next INFO, a second after the last. Nobody can write until
    /// then, so the failover begins when part of that second is over. It asks every ten seconds or, since 7.0, when it is told to.
    async fn await_moment(&self) -> Result {
        let began = Instant::now();
        while began.elapsed() < STEP {
            let ages = self.of_replicas("info-refresh").await?;
            // A replica that has missed its turn is not waited for.
            let awaited = || ages.iter().filter(|age| **age < 11_000);
            if !ages.is_empty() && awaited().all(|age| MOMENT.contains(age)) {
                break;
            }
            let hurry = ["SENTINEL", "DEBUG", "info-period", "100"];
            if awaited().any(|age| age > MOMENT.end()) && self.session.tell(&hurry).await.is_ok() {
                sleep(POLL * 4).await;
                self.session
                    .tell(&["SENTINEL", "DEBUG", "info-period", "10000"])
                    .await?;
            }
            sleep(POLL / 2).await;
        }
        Ok(())
    }

    /// Whether the failover would lose nothing. The leader promotes the replica with the highest offset that it knows of.
    async fn is_lossless(&self, heirs: &[Session], written: u64, began: Instant) -> Result<bool> {
        let offsets = join_all(heirs.iter().map(async |heir| {
            heir.info(&["INFO", "replication"])
                .await
                .map_or(0, |it| it.offset())
        }))
        .await;
        let is_seen = async || {
            Result::Ok(
                self.of_replicas("slave-repl-offset")
                    .await?
                    .iter()
                    .any(|offset| *offset >= written),
            )
        };
        Ok(offsets.iter().all(|offset| *offset >= written)
            || (began.elapsed() > Duration::from_secs(2) && is_seen().await?))
    }
}

enum Handover {
    None,
    Demoted,
    /// Another server is the master, but only this one's exit releases its clients.
    HoldsClients,
}

async fn hand_over(server: &Session) -> Result<Handover> {
    let addresses = Addresses::default();
    let mut release = Release::look(&addresses).await;
    for _ in 0..2 {
        // The Sentinels may be changing their password at this moment.
        if !Sentinels(&release.reports()).has_quorum() {
            sleep(Duration::from_secs(1)).await;
            release = Release::look(&addresses).await;
        }
    }
    let (reports, own) = (release.reports(), release.monitored_address(release.me())?);
    // The leader is the last to list the new master, and most clients ask the Sentinels in order.
    let mut naming = release.sentinels.iter().zip(&release.views).rev();
    let leader = naming.find(|(_, view)| {
        view.as_ref()
            .is_some_and(|view| view.address.as_deref() == Some(own))
    });
    let Some((leader, _)) = leader
        .filter(|_| Sentinels(&reports).named().and_then(|it| it.member) == Some(release.me()))
    else {
        return Ok(Handover::None);
    };
    let leader = Leader {
        session: sentinels::connect(leader).await?,
        name: master_name(),
    };
    if heirs(&release).await.is_empty() {
        return Ok(Handover::None);
    }
    leader.await_moment().await?;
    // In a stop of the whole release, the replicas have begun to leave by now.
    let heirs = heirs(&release).await;
    if heirs.is_empty() {
        return Ok(Handover::None);
    }

    // A replica with a ping that the new master lacks needs a full sync, and until then, the new master rejects writes.
    server.set("repl-ping-replica-period", "3600").await?;
    let is_paused = stop_writes(server, &leader, &heirs).await?;
    let began = Instant::now();
    // If the Sentinels have failed over meanwhile, a second failover would interrupt the new master.
    if View::of(&leader.session).await?.address.as_deref() == Some(own) {
        leader
            .session
            .tell(&["SENTINEL", "FAILOVER", &leader.name])
            .await?;
    }
    if is_paused {
        // Redis checks min-replicas-to-write before a pause, so writes would fail as the replicas leave. A large value is on purpose.
        if server.setting("min-replicas-to-write").await?.len() < 6 {
            server.set("min-replicas-max-lag", "0").await?;
        }
    }
    let mut is_demoted = false;
    while began.elapsed() < STEP {
        let view = View::of(&leader.session).await?;
        if let Some(master) = view
            .address
            .as_ref()
            .filter(|master| *master != own && !is_demoted)
        {
            log::say(&format!("the master is {master} now"));
            if !is_paused || demote(server).await.is_err() {
                return Ok(Handover::HoldsClients);
            }
            is_demoted = true;
        }
        // Until the leader has moved the last replica, SENTINEL MASTERS lists this server. Closed ports refuse clients at once, whereas
        // without the pod they would time out.
        if is_demoted && !view.is_failing_over() {
            break;
        }
        sleep(POLL / 5).await;
    }
    Ok(if is_demoted {
        Handover::Demoted
    } else {
        Handover::None
    })
}

/// The replicas that the Sentinels can promote.
async fn heirs(release: &Release) -> Vec<Session> {
    let peers = survey::peers(release, None).await;
    let live = release.servers.iter().zip(&peers).filter(|(_, peer)| {
        let is_eligible = peer
            .response
            .as_ref()
            .is_some_and(|it| it.info.text("slave_priority").is_some_and(|it| it != "0"));
        is_eligible
            && peer.member().role != Role::Standby
            && peer.told.facts().is_none_or(|facts| !facts.is_leaving)
    });
    join_all(live.map(|(pod, _)| sentinels::connect_to_server(pod)))
        .await
        .into_iter()
        .flatten()
        .collect()
}

/// Stops writes, and waits until the failover would lose none. Returns false if the server no longer responds to any client.
async fn stop_writes(server: &Session, leader: &Leader, heirs: &[Session]) -> Result<bool> {
    let began = Instant::now();
    let await_replicas = async |written, seconds| {
        while !leader.is_lossless(heirs, written, began).await? {
            if began.elapsed().as_secs() >= seconds {
                return Result::Ok(false);
            }
            sleep(POLL / 5).await;
        }
        Ok(true)
    };
    if let Ok(written) = departure::pause_writes(server, FOR_GOOD).await
        && await_replicas(written, 2).await?
    {
        return Ok(true);
    }
    // During a longer pause, the Sentinels would fail over by themselves.
    await_replicas(departure::reject_writes(server).await?, 30).await?;
    // Some writes may have passed the rejection.
    let (written, responds) = match departure::pause_writes(server, FOR_GOOD).await {
        Ok(written) => (written, true),
        Err(_) => (departure::pause_clients(server, FOR_GOOD).await?, false),
    };
    if !await_replicas(written, 30).await? {
        // The server is about to stop in any case, and the Sentinels would then fail over.
        log::say("WARNING: no replica has caught up within 30 s, so this failover loses writes");
    }
    Ok(responds)
}

/// Closes the ports and every connection, so that clients look up the new master. The pause stays, because even a read-only replica
/// acknowledges PUBLISH. The server does not replicate from the new master: after a full sync, Redis ignores SIGTERM until it has written
/// its AOF. Fails if the ports stay open.
async fn demote(server: &Session) -> Result {
    let set = |name, value| ["CONFIG", "SET", name, value];
    let closed = server
        .send(&[
            &set("port", "0"),
            &set("tls-port", "0"),
            &set("replica-read-only", "yes"),
        ])
        .await?;
    departure::detach(server).await?;
    let kill = |kind| ["CLIENT", "KILL", "TYPE", kind];
    server
        .all(&[&kill("normal"), &kill("pubsub"), &kill("slave")])
        .await?;
    closed
        .first()
        .filter(|reply| reply.is_ok())
        .map(drop)
        .ok_or_else(|| "the port stays open".into())
}
