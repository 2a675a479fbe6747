//! Downtime, data loss and forbidden changes in an upgrade of Redis with Sentinel.

use super::Values;
use crate::redis::risks;
use crate::risk::{RiskKind, UpgradeAssessment};

pub(super) fn assess(old: &Values, new: &Values, assessment: &mut UpgradeAssessment) {
    old.replication
        .assess(&new.replication, &new.takeover, true, assessment);
    risks::shared_password(
        &old.authentication,
        &new.authentication,
        old.version.has_sentinel_users(),
        assessment,
    );
    risks::servers(
        old,
        new,
        old.servers.replicas.min(new.servers.replicas),
        assessment,
    );
    if new.servers.min_replicas == 0 {
        assessment.warn(
            RiskKind::DataLoss,
            &["servers.minReplicas"],
            (
                "From then on, a partitioned master keeps accepting writes that are lost after \
                 failover.",
                "此后被网络隔离的主节点会继续接受写入，这些写入在故障转移后丢失。",
            ),
        );
    } else if new.servers.min_replicas >= new.servers.replicas {
        let restarts = risks::server_restarts(assessment);
        assessment.warn(
            RiskKind::Downtime,
            &restarts,
            (
                "Writes are rejected while any server restarts, because servers.minReplicas \
                 equals servers.replicas.",
                "由于 servers.minReplicas 等于 \
                 servers.replicas，任一服务器重启期间写入都会被拒绝。",
            ),
        );
    }
}
