//! Decides whether a broker that is named by its role starts with that role or with controllers.
//!
//! Controllers elect the first broker that registers, and the others drop what it lacks. A volume therefore keeps its fixed role until a Job
//! has converted its group, master first.

use futures::future::join_all;
use midships_pod_store::Volume;

use super::controllers;
use super::waiting::Waiting;
use crate::environment::variable;
use crate::outcome::Result;
use crate::rocketmq::calls::{self, Settings};
use crate::rocketmq::group::{self, Member, Mode};
use crate::rocketmq::store::orders;
use crate::{log, status};

const ELECTED: &str = "elected";
/// The ID of a broker whose group has been converted without it.
const UNCONVERTED: i64 = 99;

fn has_controllers() -> bool {
    !Settings::declared().controllers().is_empty()
}

/// Keeps a held broker from starting until a Job registers it again.
pub(super) async fn await_release(volume: &Volume) -> Result {
    if orders::take_hold(volume)? {
        let mut waiting = Waiting::new();
        while volume.has("held") {
            waiting.pause("[broker-held] waiting to be registered with the controllers: if no Job is running, run kubectl midships recover-controllers").await;
        }
        log::say("[broker-released] registering with the controllers");
        Waiting::end()?;
    }
    Ok(())
}

/// Whether the controllers have a record of the group, or a peer runs with them. Without a leader, only an empty broker waits for one.
async fn is_group_elected(volume: &Volume) -> bool {
    let has_record = if volume.is_empty() {
        controllers::know_group().await
    } else {
        controllers::find_leader(&variable("BROKER"))
            .await
            .is_some_and(|(_, record)| record.is_some())
    };
    let is_elected = async |peer: Member| {
        calls::settings(&peer.address())
            .await
            .is_ok_and(|it| it.is_on("enableControllerMode"))
    };
    has_record
        || join_all(group::candidates().into_iter().map(is_elected))
            .await
            .contains(&true)
}

pub(super) async fn choose(volume: &Volume) -> Result<Mode> {
    let Some(id) = group::named_id() else {
        return Ok(Mode::Elected);
    };
    if !has_controllers() {
        volume.remove("hold")?;
        volume.remove("held")?;
        if !volume.has(ELECTED) {
            return Ok(Mode::Fixed(id));
        }
        // The container keeps running, so that a Job can see what the volume is.
        let fault = "not starting: this volume was converted for controllers, so the pod named master may lack messages. The data is \
                     unchanged: set controllers.enabled to true and brokers.naming to Roles.";
        status::await_no_fault(async || (!has_controllers()).then(|| fault.to_owned())).await;
    }
    await_release(volume).await?;
    if volume.has(ELECTED) {
        Ok(Mode::Elected)
    } else if !is_group_elected(volume).await {
        Ok(Mode::Fixed(id))
    } else if volume.is_empty() {
        volume.write(ELECTED, "")?;
        Ok(Mode::Elected)
    } else {
        log::say(
            "the group has an elected master, but this volume is from before: starting as a replica until a hook Job converts it",
        );
        Ok(Mode::Fixed(UNCONVERTED))
    }
}
