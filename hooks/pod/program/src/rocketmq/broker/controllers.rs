//! Compares a starting broker's volume with the controllers' record of its group, and with its peers.

use std::time::{Duration, Instant};

use futures::future::join_all;
use midships_client_rocketmq::{MasterElectionState, Reply, Request};
use midships_pod_decisions::rocketmq::start::{
    self, Facts, Gap, Peer, Position, Record, Registration, Verdict,
};
use midships_pod_store::Volume;
use midships_pod_store::markers::LOCK;

use super::state::publish;
use super::waiting::{Waiting, facts_of, pods};
use crate::environment::{self, variable};
use crate::outcome::Result;
use crate::rocketmq::calls::{self, Settings};
use crate::rocketmq::group::{self, Member};
use crate::{absence, files, log};

/// The gaps in the group's history, as JSON.
const GAPS: &str = "history-gaps";
const MOST_GAPS: usize = 16;
/// After a change of address, the previous pod counts as alive until its heartbeat expires.
const HEARTBEAT_EXPIRY: Duration = Duration::from_secs(30);
const HEAD_START: Duration = Duration::from_secs(10);

/// The leading controller, and its record of the group if it has one.
pub(super) async fn find_leader(name: &str) -> Option<(String, Option<MasterElectionState>)> {
    let request = Request::Elections {
        groups: [name.to_owned()].into(),
    };
    for controller in Settings::declared().controllers() {
        if let Ok(Reply::Elections(Some(mut groups))) =
            calls::call(controller, &request).await.map(|it| it.reply)
        {
            return Some((controller.to_owned(), groups.remove(name)));
        }
    }
    None
}

/// There is no deadline, because the broker could not serve without controllers anyway.
pub(super) async fn await_leader(name: &str) -> (String, Option<MasterElectionState>) {
    let mut waiting = Waiting::new();
    loop {
        if let Some(found) = find_leader(name).await {
            return found;
        }
        waiting
            .pause(
                "waiting for the controllers to elect their leader, which needs a majority of them",
            )
            .await;
    }
}

pub(super) async fn know_group() -> bool {
    await_leader(&variable("BROKER")).await.1.is_some()
}

fn record_of(election: &MasterElectionState) -> Record {
    Record {
        master: election.master,
        in_sync: election
            .in_sync
            .iter()
            .map(|it| (it.id, it.alive))
            .collect(),
    }
}

/// Controllers that have forgotten a group elect the first broker that registers, and the others adopt its topics. That must not be an
/// empty one. The peers are asked first, so that a new group's record is never missed.
pub(super) async fn hold_if_forgotten(volume: &Volume) -> Result {
    let has_history = async |peer: Member| {
        let address = peer.address();
        calls::log_end(&address).await.is_ok_and(|end| end > 0)
            || calls::settings(&address)
                .await
                .is_ok_and(|it| it.id().is_some())
    };
    if volume.is_empty()
        && join_all(group::candidates().into_iter().map(has_history))
            .await
            .contains(&true)
        && !know_group().await
    {
        volume.write("hold", "0 0 0\n")?;
        volume.make_directory("store/commitlog")?;
    }
    Ok(())
}

pub(super) fn recorded_gaps(volume: &Volume) -> Vec<Gap> {
    serde_json::from_str(&volume.read(GAPS)).unwrap_or_default()
}

async fn survey(members: &[Member], election: &MasterElectionState) -> Vec<Peer> {
    let is_at = |member: &Member| {
        election
            .in_sync
            .iter()
            .any(|it| it.address == member.address())
    };
    let names_hosts = election
        .brokers()
        .any(|it| it.address == Member::own().address());
    let ask = async |member: &Member| {
        let facts = facts_of(member).await;
        let responds = facts.is_none() && calls::settings(&member.address()).await.is_ok();
        Peer {
            facts,
            responds,
            may_be_in_sync: !names_hosts || is_at(member),
        }
    };
    join_all(members.iter().map(ask)).await
}

/// Waits while a peer has, or may have, newer data. The first in-sync broker to register is elected, so none can start in order to respond
/// to the others. Their pods do.
pub(super) async fn await_newer(volume: &Volume, own: &mut Facts) -> Result {
    if own.id.is_none() || volume.size(LOCK) == 0 {
        return Ok(());
    }
    let (mut waiting, known, mut proposed) = (Waiting::new(), own.gaps.clone(), None);
    let peers = loop {
        let (election, members) = (
            await_leader(&variable("BROKER"))
                .await
                .1
                .unwrap_or_default(),
            group::candidates(),
        );
        let now = files::now();
        if own.was_absent(now) && own.position.is_none() {
            own.position = Some(Position {
                epoch: volume.epoch().unwrap_or(0),
                end: volume.log_end(),
            });
        }
        own.gaps = known.iter().copied().chain(proposed).collect();
        publish(own)?;
        let (peers, published) = (survey(&members, &election).await, proposed.take());
        let (awaited, reason) = match start::candidate(own, &peers, &record_of(&election), now) {
            Verdict::Start => break peers,
            Verdict::StartWith(gap) => {
                proposed = published.or(Some(gap));
                if published.is_some() {
                    break peers;
                }
                continue;
            }
            Verdict::WouldDrop => (
                vec![environment::pod()],
                "the group has gone on without the last messages of this volume, and they would be dropped",
            ),
            Verdict::Silent(silent) => (
                pods(&members, &silent),
                "they may have newer data than this volume (a pod of chart 0.7 or older tells nothing while it starts: delete it)",
            ),
            Verdict::Newer(newer, silent) => {
                waiting.note_newer(pods(&members, &newer))?;
                if silent.is_empty() && !waiting.is_long() {
                    absence::end()?;
                    waiting
                        .pause(&format!(
                            "waiting for {}, which may have newer data, to start first",
                            members[newer[0]].pod()
                        ))
                        .await;
                    continue;
                }
                (
                    pods(&members, &[newer, silent].concat()),
                    "they have, or may have, newer data than this volume, so one of them must be elected first",
                )
            }
        };
        if waiting.is_given_up(&awaited, reason).await {
            break peers;
        }
    };
    // Every broker remembers the gaps, because any of them may be the only one that a returning peer finds.
    let told = peers
        .into_iter()
        .filter_map(|peer| peer.facts)
        .flat_map(|facts| facts.gaps);
    let mut gaps: Vec<_> = known.iter().copied().chain(proposed).chain(told).collect();
    gaps.sort_unstable_by(|one, other| other.cmp(one));
    gaps.dedup();
    gaps.truncate(MOST_GAPS);
    if gaps != known {
        // A full volume must not keep the group from serving.
        drop(volume.write(GAPS, &serde_json::to_string(&gaps)?));
    }
    own.gaps = gaps;
    Waiting::end()
}

/// Waits until the broker may register with its ID. Returns false if another broker has that ID, so that this one must avoid the controllers.
pub(super) async fn await_turn(volume: &Volume, own: &Facts) -> Result<bool> {
    let identity = volume.read("store/brokerIdentity");
    let (Some(name), Some(id)) = (identity.split('#').nth(1), own.id) else {
        return Ok(true);
    };
    let (mut waiting, mut taken_since, mut was_master) = (Waiting::new(), None, false);
    loop {
        let (leader, election) = await_leader(name).await;
        let election = election.unwrap_or_default();
        if election
            .brokers()
            .any(|it| it.id == id && it.alive && it.address != group::advertised_address())
        {
            if taken_since.get_or_insert_with(Instant::now).elapsed() >= HEARTBEAT_EXPIRY {
                log::say(
                    "another broker has this broker's ID: starting without controllers to keep its data. Run kubectl midships recover-controllers",
                );
                return Waiting::end().map(|()| false);
            }
            waiting
                .pause("the controllers list another address under this broker's ID")
                .await;
            continue;
        }
        match start::registration(
            own,
            &record_of(&election),
            was_master,
            Settings::declared().text("allAckInSyncStateSet") != "false",
        ) {
            Registration::RequestElection => {
                was_master = true;
                // Controllers look the group up by its name alone.
                let request = Request::ElectMaster {
                    cluster: String::new(),
                    group: name.to_owned(),
                    id: -1,
                };
                let response = calls::call(&leader, &request)
                    .await
                    .map_or_else(|error| format!(": {error}"), |_| String::new());
                waiting.pause(&format!("the controllers still list this broker as the master, so it has requested a new election{response}")).await;
                continue;
            }
            Registration::AwaitPeers => {
                let peers: Vec<_> = group::candidates().iter().map(Member::pod).collect();
                if !waiting
                    .is_given_up(
                        &peers,
                        "this broker has stopped while it fetched the topics, and may lack some",
                    )
                    .await
                {
                    continue;
                }
            }
            Registration::Yield => {
                log::say(
                    "the group has no master: waiting 10 s to let the previous one start first",
                );
                tokio::time::sleep(HEAD_START).await;
            }
            Registration::Register => {}
        }
        return Waiting::end().map(|()| true);
    }
}
