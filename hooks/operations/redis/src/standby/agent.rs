//! The logic of the agent that runs beside a standby release and decides whether its servers may
//! connect to the primary.
//!
//! A connection can start a full sync, which replaces all data. Servers are therefore locked, and the agent unlocks a disconnected one
//! only while the primary has the standby's data.

use std::collections::BTreeMap;

use midships_client_redis::InfoFields;
use midships_client_redis::size::DataSetSize;

use super::status::ReplicationStatus;
use crate::fitting::number;

const DECLINED: &str = "declined";
const CONFIRMATION_USED: &str = "confirmationUsed";

/// The name of the ConfigMap that stores the agent's [`StandbyAgentState`].
#[must_use]
pub fn config_map(full_name: &str) -> String {
    format!("{full_name}-standby")
}

/// The agent's state that persists across restarts.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct StandbyAgentState {
    /// Why the agent refused to sync from the primary. It is stored because the evidence
    /// disappears: clients soon refill a primary that has lost its data.
    pub(crate) declined: Option<String>,
    /// Whether the standby has synced since `discardLocalData` was set. The field permits only one
    /// sync, so that leaving it on cannot approve a later data loss.
    pub(crate) is_confirmation_used: bool,
}

/// Whether the standby's servers may sync from the primary, as decided from one poll of their
/// status.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct SyncDecision {
    /// Why the standby is not a current copy of its primary.
    pub problem: Option<String>,
    /// The address of the primary, if disconnected servers may sync from it.
    approved: Option<String>,
}

impl SyncDecision {
    /// Whether a standby server must be prevented from connecting to the primary.
    #[must_use]
    pub fn locks(&self, server: &InfoFields) -> bool {
        let server = ReplicationStatus(server);
        let is_approved = self.approved.is_some() && server.upstream() == self.approved;
        server.is_standby() && !(is_approved && is_waiting(server))
    }
}

/// Whether a server's reported replication status shows that it belongs to a standby release.
#[must_use]
pub fn is_standby(server: &InfoFields) -> bool {
    ReplicationStatus(server).is_standby()
}

/// Whether a server is disconnected from the primary, and is neither loading nor receiving data.
fn is_waiting(server: ReplicationStatus<'_>) -> bool {
    !server.is_linked()
        && !server.is_loading()
        && server.0.truth("master_sync_in_progress") != Some(true)
}

/// The address of the primary whose status [`StandbyAgentState::decide`] needs, which is the case if a server
/// is disconnected.
#[must_use]
pub fn primary_to_query(servers: &[InfoFields]) -> Option<String> {
    servers
        .iter()
        .map(ReplicationStatus)
        .filter(|one| one.is_standby() && !one.is_linked())
        .find_map(ReplicationStatus::upstream)
}

impl StandbyAgentState {
    /// Reads the data of the agent's ConfigMap.
    #[must_use]
    pub fn read(data: &BTreeMap<String, String>) -> Self {
        Self {
            declined: data.get(DECLINED).cloned(),
            is_confirmation_used: data.contains_key(CONFIRMATION_USED),
        }
    }

    /// The keys to set or remove in the agent's ConfigMap.
    #[must_use]
    pub fn entries(&self) -> Vec<(&'static str, Option<&str>)> {
        vec![
            (DECLINED, self.declined.as_deref()),
            (
                CONFIRMATION_USED,
                self.is_confirmation_used.then_some("true"),
            ),
        ]
    }

    /// Whether syncing is suspended until the user agrees to discard the standby's data. `discards`
    /// is the value of `discardLocalData`.
    pub(crate) fn holds(&self, discards: bool) -> bool {
        self.declined.is_some() && (!discards || self.is_confirmation_used)
    }

    /// Decides whether the standby's servers may sync, from the replication status of those that
    /// responded and of the primary that [`primary_to_query`] names. `expected` is the number of
    /// servers.
    pub fn decide(
        &mut self,
        servers: &[InfoFields],
        expected: usize,
        primary: Result<&InfoFields, &str>,
        discards: bool,
    ) -> SyncDecision {
        self.is_confirmation_used &= discards;
        let standbys = || {
            servers
                .iter()
                .map(ReplicationStatus)
                .filter(|one| one.is_standby())
        };
        let locked = |problem| SyncDecision {
            problem,
            approved: None,
        };
        let Some(address) = primary_to_query(servers) else {
            let linked = standbys().filter(|one| one.is_linked()).count();
            self.is_confirmation_used |= discards && linked > 0 && linked == servers.len();
            if linked == expected {
                self.declined = None;
            }
            return locked(if servers.is_empty() {
                Some("the standby's agent cannot reach any server".to_owned())
            } else {
                standbys()
                    .any(ReplicationStatus::has_diverged)
                    .then(|| DIVERGED.to_owned())
            });
        };
        let stopped = |why: &str| {
            locked(Some(format!(
                "the standby is not replicating: the primary at {address} {why}"
            )))
        };
        let peer = match primary.map(ReplicationStatus) {
            Err(why) => return stopped(why),
            Ok(peer) if peer.is_loading() => return stopped("is loading its data"),
            Ok(peer) if !peer.is_master() && !peer.is_linked() => {
                return stopped("is not a master");
            }
            Ok(peer) => peer,
        };
        // If a sync would lose data on any standby server, block all of them, even empty ones.
        // Otherwise an empty server would copy the emptied primary and serve different data than
        // the others.
        let endangered: Vec<_> = standbys()
            .filter(|one| is_waiting(*one) && one.keys() > 0 && !peer.includes(*one))
            .collect();
        if self.declined.is_none() {
            self.declined = endangered.iter().find_map(|one| loss(*one, peer));
        }
        let is_unknown = servers.len() < expected || standbys().any(ReplicationStatus::is_loading);
        match &self.declined {
            Some(why) if self.holds(discards) && (is_unknown || !endangered.is_empty()) => {
                let again = if discards {
                    "false, and in a second upgrade to "
                } else {
                    ""
                };
                stopped(&format!(
                    "has lost data ({why}), so the full sync was declined. To keep this copy, set replication.role to Primary and \
                     replication.forcePromotion to true. To discard it, set replication.discardLocalData to {again}true"
                ))
            }
            _ => SyncDecision {
                problem: Some(format!(
                    "the standby has not finished syncing from {address}"
                )),
                approved: Some(address),
            },
        }
    }
}

const DIVERGED: &str = "the standby has rejected replicated commands, so its data differs from the primary's. Use the same \
    tuning.disabledCommands and modules at both sites, then delete the standby's PVCs and pods";

/// Looks for evidence that the primary has lost data. It is used when the replication IDs do not
/// prove that the primary has all of the standby's data.
///
/// A restart from an AOF also starts a new history, so that alone is no evidence.
fn loss(own: ReplicationStatus<'_>, peer: ReplicationStatus<'_>) -> Option<String> {
    if let Some(evidence) = DataSetSize::of(own.0).loss_in(DataSetSize::of(peer.0)) {
        return Some(evidence);
    }
    // Check whether the primary has restarted since the link went down. Allow 60 extra seconds,
    // because a standby notices a silent failure only after `repl-timeout`.
    let down: u64 = own.0.value("master_link_down_since_seconds")?;
    let has_restarted = number(peer.0, "uptime_in_seconds") <= down + 60;
    if own.offset() == 0 || !has_restarted || peer.0.truth("aof_enabled") != Some(false) {
        None
    } else if peer.0.text("master_replid2") == own.0.text("master_replid") {
        Some("it restarted from an older snapshot".to_owned())
    } else {
        (peer.0.text("rdb_last_load_keys_loaded") == Some("0"))
            .then(|| "it restarted empty".to_owned())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn standby(link: &str, keys: u64) -> InfoFields {
        InfoFields::of(&format!(
            "role:slave\nreplica-announce-ip:127.0.0.1\nmaster_host:east\nmaster_port:6379\nmaster_link_status:{link}\n\
             master_link_down_since_seconds:9\nmaster_replid:old\nmaster_repl_offset:50\nused_memory_dataset:99000000\ndb0:keys={keys},expires=0"
        ))
    }

    fn primary(keys: u64, fields: &str) -> InfoFields {
        InfoFields::of(&format!(
            "role:master\ndb0:keys={keys},expires=0\n{}",
            fields.replace(' ', "\n")
        ))
    }

    fn syncs(state: &mut StandbyAgentState, primary: &InfoFields, discards: bool) -> bool {
        let servers = [standby("down", 1000), standby("down", 0)];
        let decision = state.decide(&servers, 2, Ok(primary), discards);
        assert_eq!(decision.locks(&servers[0]), decision.locks(&servers[1]));
        !decision.locks(&servers[0])
    }

    #[test]
    fn only_a_primary_that_has_the_data_is_approved() {
        for (keys, fields, expected) in [
            (0, "", false),
            (800, "aof_enabled:1", false),
            (1000, "used_memory_dataset:1000", false),
            (1000, "loading:1", false),
            (1000, "aof_enabled:0 rdb_last_load_keys_loaded:0", false),
            (
                1000,
                "aof_enabled:0 master_replid2:old second_repl_offset:20",
                false,
            ),
            (990, "aof_enabled:1 rdb_last_load_keys_loaded:0", true),
            (
                1000,
                "aof_enabled:0 master_replid2:old second_repl_offset:51 master_repl_offset:50",
                true,
            ),
            // A failover to a replica that was slightly behind.
            (
                1000,
                "aof_enabled:0 master_replid2:old second_repl_offset:20 uptime_in_seconds:999",
                true,
            ),
            // Clients deleted the keys.
            (5, "master_replid:old master_repl_offset:70", true),
        ] {
            assert_eq!(
                syncs(
                    &mut StandbyAgentState::default(),
                    &primary(keys, fields),
                    false
                ),
                expected,
                "{keys} keys, {fields}"
            );
        }
    }

    #[test]
    fn a_refilled_primary_needs_a_confirmation_that_counts_once() {
        let (mut state, empty) = (StandbyAgentState::default(), primary(0, ""));
        assert!(!syncs(&mut state, &empty, false));
        let stored = state
            .entries()
            .into_iter()
            .filter_map(|(key, value)| Some((key.to_owned(), value?.to_owned())));
        state = StandbyAgentState::read(&stored.collect());
        assert!(!syncs(&mut state, &primary(5000, ""), false));
        assert!(syncs(&mut state, &empty, true));
        let linked = [standby("up", 1000)];
        let decision = state.decide(&linked, 1, Err(""), true);
        assert!(decision.locks(&linked[0]) && decision.problem.is_none());
        assert!(!syncs(&mut state, &empty, true));
        assert!(!syncs(&mut state, &empty, false));
        assert!(syncs(&mut state, &empty, true));
    }

    #[test]
    fn a_rejected_password_is_reported_and_a_promoted_server_is_not_locked() {
        let servers = [standby("down", 1), primary(1, "")];
        let decision = StandbyAgentState::default().decide(
            &servers,
            2,
            Err("rejected the credentials"),
            false,
        );
        assert!(decision.locks(&servers[0]) && !decision.locks(&servers[1]));
        assert!(
            decision
                .problem
                .unwrap()
                .contains("east:6379 rejected the credentials")
        );
    }
}
