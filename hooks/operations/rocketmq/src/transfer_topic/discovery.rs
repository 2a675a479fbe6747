//! Finds the masters and name servers of both sides, and any transfer lock that they hold.

use midships_engine::step::{PlanningOutcome, Problem};

use super::refusal::{CheckResult, EarlyPlanningOutcome, abbreviated_list, refused};
use super::{TransferTopic, wish};
use crate::desired::Broker;
use crate::steps::TopicTransferPlan;
use crate::steps::transfer::{TransferLock, held_claim};
use crate::view::ObservationReader;

/// The masters and name servers found in one observation.
pub(super) struct DiscoveredServers<'a> {
    pub(super) source: Vec<Broker>,
    pub(super) target: Vec<Broker>,
    pub(super) name_servers: Vec<String>,
    pub(super) view: ObservationReader<'a>,
}

impl TransferTopic {
    /// Finds both sides and all name servers, and checks that the sides are disjoint and writable.
    pub(super) fn discover<'a>(
        &self,
        view: ObservationReader<'a>,
    ) -> CheckResult<DiscoveredServers<'a>> {
        for server in &self.wish.name_servers {
            view.cluster_info(server)?;
        }
        let (source, target) = self.sides(view);
        for (side, masters) in [(&self.wish.source, &source), (&self.wish.target, &target)] {
            let lacking = side
                .groups
                .iter()
                .find(|group| !masters.iter().any(|master| master.name == **group));
            if masters.is_empty() || lacking.is_some() {
                let what =
                    lacking.map_or_else(|| side.described(), |group| format!("group {group}"));
                let all = wish::masters(&self.lists(view));
                let all: Vec<String> = all
                    .iter()
                    .map(|master| format!("{} of cluster {}", master.name, master.cluster))
                    .collect();
                return Err(EarlyPlanningOutcome::from(PlanningOutcome::Wait {
                    why: format!("no name server lists a master: {what}"),
                    otherwise: Problem {
                        object: side.field.to_owned(),
                        why: format!(
                            "the name servers {} list no matching master ({what}); they list {}",
                            self.wish.name_servers.join(", "),
                            abbreviated_list(&all)
                        ),
                        remedy: format!(
                            "set `{}` to a release, cluster or groups registered there, or correct \
                             `nameServers.addresses`. Source and target must share their name servers, because clients \
                             use only one list",
                            side.field
                        ),
                    },
                }));
            }
        }
        let shared: Vec<&str> = source
            .iter()
            .filter(|master| target.contains(master))
            .map(|master| master.name.as_str())
            .collect();
        if !shared.is_empty() {
            return Err(refused(
                "target".to_owned(),
                format!("it shares groups with the source: {}", shared.join(", ")),
                "choose a target that shares no group with the source",
            ));
        }
        let both: Vec<Broker> = source.iter().chain(&target).cloned().collect();
        for master in &both {
            let settings = view.settings(&master.address)?;
            if !settings.takes_sends() {
                let why = format!(
                    "broker {} is read-only (`brokerPermission` is {})",
                    master.name,
                    settings.permission()
                );
                return Err(EarlyPlanningOutcome::from(PlanningOutcome::Wait {
                    why: why.clone(),
                    otherwise: Problem {
                        object: format!("broker {}", master.name),
                        why,
                        remedy: "wait for its restart or scale-in to finish, or make it writable (mqadmin \
                         updateBrokerConfig -k brokerPermission -v 6), then retry the transfer"
                            .to_owned(),
                    },
                }));
            }
        }
        // Leave out name servers that only the target uses and that do not list the source, because
        // no client of the source uses them. A release has such name servers during a migration.
        let of_source = self.name_servers(&source, view);
        let knows_source = |server: &String| {
            let info = view.cluster_info(server).ok();
            info.is_none_or(|info| source.iter().any(|master| master.is_registered(info)))
        };
        let mut name_servers = self.name_servers(&both, view);
        name_servers.retain(|server| of_source.contains(server) || knows_source(server));
        Ok(DiscoveredServers {
            source,
            target,
            name_servers,
            view,
        })
    }

    /// Recovers a transfer from this release's lock after the journal was lost. Refuses if another
    /// release holds the lock.
    pub(super) fn transfer_from_lock(
        &self,
        found: &DiscoveredServers<'_>,
    ) -> CheckResult<Option<TopicTransferPlan>> {
        let mut own = None;
        for server in &found.name_servers {
            let claim = held_claim(server, &self.wish.topic, found.view)?;
            match claim {
                Some(claim) if claim.owner() != self.wish.owner => {
                    return Err(EarlyPlanningOutcome::from(PlanningOutcome::Refused(
                        claim.problem(&self.wish.topic, server),
                    )));
                }
                Some(TransferLock::Known(transfer)) => own = Some(*transfer),
                Some(TransferLock::Owned { .. }) => {
                    return Err(self.refused(
                        format!("name server {server} holds a transfer lock of this release that this version cannot read"),
                        "use the chart version that started the transfer",
                    ));
                }
                None => {}
            }
        }
        let (refresh, drain) = (self.wish.route_refresh_seconds, self.wish.drain_seconds);
        Ok(own.map(|transfer| TopicTransferPlan {
            clients_have_access: self.wish.clients_have_access,
            unread: self.unread(),
            ..transfer.with_budgets(refresh, drain)
        }))
    }

    /// Checks that every name server lists both sides, because clients use a single name server
    /// list.
    pub(super) fn check_servers(found: &DiscoveredServers<'_>) -> CheckResult<()> {
        for server in &found.name_servers {
            let info = found.view.cluster_info(server)?;
            let both = found.source.iter().chain(&found.target);
            let missing: Vec<String> = both
                .filter(|master| !master.is_registered(info))
                .map(|master| master.name.clone())
                .collect();
            if !missing.is_empty() {
                return Err(refused(
                    "target".to_owned(),
                    format!(
                        "source and target have different name servers: {server} does not list {}, and clients that use it \
                         could not follow the topic",
                        abbreviated_list(&missing)
                    ),
                    "use the same name servers for both clusters; in the rocketmq chart, set `nameServers.source: \
                     Release` to share those of another release",
                ));
            }
        }
        Ok(())
    }
}
