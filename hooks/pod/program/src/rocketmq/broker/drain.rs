//! Before a master or its only synchronous replica stops: has producers move to other groups, and waits until they have seen it.

use std::time::{Duration, Instant};

use futures::future::join_all;
use midships_client_rocketmq::settings::{
    PERMISSION_SETTING, READ_ONLY, REFUSE_UNTIL_SETTING, pause,
};
use midships_pod_decisions::rocketmq::metadata::{HANDOVER, may_stop, unfetched};
use midships_pod_store::markers::rewrites_tables;
use tokio::time::sleep;

use super::entries;
use super::state::State;
use crate::environment::variable;
use crate::files;
use crate::log::{self, Complaint};
use crate::outcome::Result;
use crate::rocketmq::calls;
use crate::rocketmq::group::{self, MASTER, Member, Mode};
use crate::rocketmq::store::{self, records, tables};

/// A Job opens a drained master again as soon as another pod is leaving, so this one may be the only writable one for a moment.
const LOOK: Duration = Duration::from_secs(30);

/// Makes a master read-only with these settings, if another group can take its producers. Returns the last word for the log.
async fn drain(master: &str, settings: &[(&str, &str)]) -> String {
    let others: Vec<_> = group::masters()
        .into_iter()
        .filter(Member::is_of_other_group)
        .collect();
    match calls::settings(master).await {
        Err(error) => return format!("skipped: the broker is not responding: {error}"),
        Ok(found) if !found.is_open() => return "already drained".to_owned(),
        Ok(_) if others.is_empty() => return "skipped: there is no other broker group".to_owned(),
        Ok(_) => {}
    }
    let takes_sends = async |other: &Member| {
        calls::settings(&other.address())
            .await
            .is_ok_and(|it| it.is_open() && it.id() == Some(0))
    };
    let began = Instant::now();
    while !join_all(others.iter().map(takes_sends))
        .await
        .contains(&true)
    {
        if began.elapsed() >= LOOK {
            return "skipped: no other master is writable".to_owned();
        }
        sleep(Duration::from_secs(1)).await;
    }
    if let Err(error) = calls::update(master, settings).await {
        return format!("failed: the broker rejected the request to become read-only: {error}");
    }
    let seconds = variable("DRAIN_SECONDS").parse().unwrap_or(0);
    log::say(&format!(
        "drain: the master is read-only; waiting {seconds} s for producers to switch to other groups"
    ));
    sleep(Duration::from_secs(seconds)).await;
    "drained".to_owned()
}

/// A change that a replica which responds has not fetched.
async fn lag() -> Option<String> {
    let (version, own) = entries::tables(&calls::own()).await.ok()?;
    for peer in group::candidates() {
        if let Ok((other, copy)) = entries::tables(&peer.address()).await
            && let Some(entry) = unfetched(&own, &copy, other == version)
        {
            return Some(format!(
                "{} has not fetched the last change of {}",
                peer.address(),
                entries::describe(entry)
            ));
        }
    }
    None
}

/// Waits until the replicas have the tables of this elected master. Otherwise the failover would hide the messages of its newest topics.
async fn hand_over() {
    let (began, mut is_closed, mut notice) = (Instant::now(), false, Complaint::default());
    loop {
        let lag = lag().await;
        if may_stop(lag.is_some(), began.elapsed().as_secs()) {
            return;
        }
        notice.note(Err(format!("drain: {}", lag.unwrap_or_default()).into()));
        // Topics can still be created, but they get no messages.
        let until = ((files::now() + HANDOVER * 2) * 1000).to_string();
        is_closed = is_closed
            || calls::update(
                &calls::own(),
                &[
                    (REFUSE_UNTIL_SETTING, &until),
                    (PERMISSION_SETTING, READ_ONLY),
                ],
            )
            .await
            .is_ok();
        sleep(Duration::from_secs(1)).await;
    }
}

/// The master that must pause while this replica is away.
async fn paused_master() -> Option<String> {
    let master = group::fixed_master()
        .filter(|_| group::replicas() == [Member::own()])?
        .address();
    (calls::settings(&master).await.ok()?.text(pause::SETTING) == pause::POSSIBLE).then_some(master)
}

async fn keep_tables(is_master: bool) -> Result {
    let volume = store::volume();
    tables::mark_watched(&volume)?;
    for table in tables::all(&volume) {
        // A master that has just deleted an entry must not get it back.
        if is_master && table.differs_from_copy() {
            sleep(tables::SETTLING).await;
        }
        table.keep_or_mark(is_master)?;
    }
    Ok(())
}

pub(super) async fn run(state: &State) {
    let (own, closed) = (calls::own(), (PERMISSION_SETTING, READ_ONLY));
    let is_replica = match state.mode {
        Mode::Fixed(id) => id != 0,
        Mode::Elected => calls::settings(&own)
            .await
            .is_ok_and(|it| it.id() != Some(0)),
    };
    let last_word = match state.mode {
        _ if !is_replica => drain(&own, &[closed]).await,
        Mode::Fixed(_) if let Some(master) = paused_master().await => {
            drain(&master, &[closed, (pause::SETTING, pause::BEGUN)]).await
        }
        _ => "skipped: this broker is not the master".to_owned(),
    };
    log::say(&format!("drain: {last_word}"));
    if state.mode == MASTER {
        drop(
            calls::log_end(&own)
                .await
                .map(|end| records::record_stop(&store::volume(), end)),
        );
    } else if state.mode == Mode::Elected {
        if !is_replica {
            hand_over().await;
        }
        if rewrites_tables(state.version) {
            Complaint::default().note(keep_tables(calls::is_master(&own).await).await);
        }
    }
}
