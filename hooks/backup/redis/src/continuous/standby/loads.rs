//! Decides which standby servers load a base backup, so that the standby has one consistent copy of
//! the data throughout.
//!
//! First, one server of each shard receives and stores its RDB file. These servers all drop their
//! data at once, when the last file is verified. The other servers keep the old copy until the
//! first ones have caught up.

use midships_backup::continuous::BaseBackup;

use super::choice::base_at;
use super::observation::{ObservedServer, StandbyObservation};
use super::shared::{ReplicationInstructions, offset_in};

/// How many ticks a log segment must stay unreadable before the server skips it by loading a later
/// base backup.
const STUCK: u32 = 10;

/// Whether a server must replace its data with `base`: its data is not from the followed recording,
/// or it is stuck at an unreadable part of the log before the base, or has diverged from the
/// primary by rejecting a command.
fn needs(
    seen: &StandbyObservation,
    plan: &ReplicationInstructions,
    base: &BaseBackup,
    server: &ObservedServer,
) -> bool {
    let Some(data) = server.holding(&plan.chain.id) else {
        return true;
    };
    let is_stuck = server
        .link
        .failure
        .as_ref()
        .is_some_and(|(_, since)| since.elapsed() > seen.settings().tick * STUCK);
    (is_stuck && data.offset < offset_in(base, server.member.shard))
        || server.link.diverged.is_some_and(|time| time < base.ready)
}

/// Decides which servers receive a base backup at this tick, and which of them may drop their old
/// data.
pub(super) fn assign(seen: &StandbyObservation, plan: &mut ReplicationInstructions) {
    let chain = plan.chain.clone();
    let Some(base) = base_at(&chain, plan.goal).filter(|_| seen.recording.problem.is_none()) else {
        return;
    };
    let (mut first, mut later, mut empty, mut is_complete) =
        (Vec::new(), Vec::new(), Vec::new(), true);
    for shard in 0..plan.shards() {
        let responding = || {
            seen.shard(shard)
                .filter_map(|(index, server)| Some((index, server, server.data.as_ref()?)))
        };
        let mut lacking: Vec<_> = responding()
            .filter(|(_, server, _)| needs(seen, plan, base, server))
            .collect();
        // Prefer a server that has already received a base backup, then one without keys, then the
        // least advanced, because it has the least data to lose.
        lacking.sort_by_key(|(_, server, data)| {
            (
                server.link.staged.is_none(),
                data.size.keys > 0,
                data.stream.as_ref().map(|it| (&it.chain, data.offset)),
            )
        });
        let is_loading = seen
            .shard(shard)
            .any(|(_, server)| server.link.is_committed);
        let is_covered = is_loading || lacking.len() < responding().count();
        is_complete &= is_covered || !lacking.is_empty();
        for (place, (index, server, data)) in lacking.into_iter().enumerate() {
            let is_staged = server.link.staged.as_ref() == Some(&base.manifest.id);
            if place == 0 && !is_covered {
                first.push((index, is_staged));
            } else {
                later.push(index);
            }
            if data.size.keys == 0 {
                empty.push(index);
            }
        }
    }
    let applied = seen.applied(&chain.id, plan.shards());
    let is_consistent =
        first.is_empty() && applied.is_some_and(|all| all.iter().all(|it| it.time >= base.ready));
    later.retain(|_| is_consistent);
    plan.commits.extend(later.iter().chain(&empty));
    if is_complete && first.iter().all(|(_, is_staged)| *is_staged) {
        plan.commits.extend(first.iter().map(|(index, _)| index));
    }
    let loading = first
        .iter()
        .map(|(index, _)| index)
        .chain(&later)
        .chain(&empty);
    plan.loads
        .extend(loading.map(|index| (*index, base.clone())));
}
