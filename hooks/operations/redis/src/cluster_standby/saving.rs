//! The step that checks that each server has disk space for the RDB file that its demotion will
//! write. It makes trial saves before client writes are stopped.

use std::collections::BTreeMap;

use midships_client_redis::site_role::RoleChangeCommand;
use midships_engine::step::{Problem, Verdict};
use midships_operations_workloads::verdict::{act, wait};
use serde::{Deserialize, Serialize};

use super::site::{ClusterSite, RespondingServer};
use crate::query::Observation;
use crate::vocabulary::Command;

/// The number of RDB saves that a server had started when the demotion was planned. Only later
/// saves prove that its disk has room.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub(super) struct RdbSaveCountBaseline {
    run_id: String,
    saves: u64,
}

/// Each server's count of RDB saves at planning time, keyed by pod name.
pub(super) type SaveBaselines = BTreeMap<String, RdbSaveCountBaseline>;

fn baseline(one: RespondingServer) -> RdbSaveCountBaseline {
    RdbSaveCountBaseline {
        run_id: one.info.text("run_id").unwrap_or_default().to_owned(),
        saves: one.info.value("rdb_saves").unwrap_or(0),
    }
}

pub(super) fn baselines<'a>(
    members: impl IntoIterator<Item = RespondingServer<'a>>,
) -> SaveBaselines {
    let entry = |one: RespondingServer| (one.server.pod.clone(), baseline(one));
    members.into_iter().map(entry).collect()
}

/// The error that blocks a demotion because a server's last RDB save has failed.
fn no_room(one: RespondingServer) -> Problem {
    Problem::new(
        format!("pod {}", one.server.pod),
        "it cannot save an RDB file, which the role change needs; its volume is probably full",
        "free or expand the volume so that it has room for two RDB files, then retry. If the server has save points, it rejects writes \
         until then; an upgrade with the role Primary also lets it save again",
    )
}

/// Makes each server write an RDB file. If `is_required`, each must save successfully twice,
/// because a save needs disk space beside the previous file. Otherwise each tries once.
pub(super) fn data_saved(
    site: &ClusterSite,
    before: &SaveBaselines,
    is_required: bool,
    seen: &Observation,
) -> Verdict<Command> {
    let (mut orders, mut busy) = (Vec::new(), None);
    for (pod, before) in before {
        let Some(one) = site
            .member(pod, seen)
            .filter(|one| !one.is_loading() && !one.is_saving())
        else {
            busy = Some(format!("pod {pod} has not saved its data yet"));
            continue;
        };
        let now = baseline(one);
        let saves = if now.run_id == before.run_id {
            now.saves.saturating_sub(before.saves)
        } else {
            now.saves
        };
        if is_required && saves > 0 && one.has_failed_to_save() {
            return Verdict::Fail(no_room(one));
        }
        if saves <= u64::from(is_required) {
            orders.push(one.order(RoleChangeCommand::Save));
        }
    }
    match busy {
        Some(why) if orders.is_empty() => wait(why),
        _ => act(orders, "saving an RDB file on each server"),
    }
}
