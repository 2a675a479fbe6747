//! The kinds of problems that `doctor` distinguishes.

use std::fmt;

use crate::Problem;

/// The category of a [`Problem`]. Its `Display` text is the phrase that starts the problem's message, and those phrases
/// are defined only here.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum ProblemKind {
    /// A RabbitMQ node does not accept the credentials.
    LoginRejected,
    /// RabbitMQ nodes disagree about the members.
    Split,
    /// A RabbitMQ node cannot reach another.
    Partitioned,
    /// A RabbitMQ queue still has a quorum, but some of its replicas are offline.
    OfflineReplicas,
    /// A RocketMQ name server does not list a broker that another name server lists.
    BrokerUnlisted,
    /// A Redis Cluster node refuses commands.
    NotServing,
    /// A Redis server is close to `maxmemory`.
    MemoryFull,
}

impl ProblemKind {
    const ALL: [Self; 7] = [
        Self::LoginRejected,
        Self::Split,
        Self::Partitioned,
        Self::OfflineReplicas,
        Self::BrokerUnlisted,
        Self::NotServing,
        Self::MemoryFull,
    ];

    fn words(self) -> &'static str {
        match self {
            Self::LoginRejected => "rejected the login",
            Self::Split => "is split",
            Self::Partitioned => "is partitioned",
            Self::OfflineReplicas => "has offline replicas",
            Self::BrokerUnlisted => "does not list broker",
            Self::NotServing => "is not serving keys",
            Self::MemoryFull => "uses",
        }
    }
}

impl fmt::Display for ProblemKind {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.words())
    }
}

impl Problem {
    /// The [`ProblemKind`] whose wording starts this problem's message, if any. It is derived
    /// instead of stored, because a new field would change the released struct and its JSON form.
    #[must_use]
    pub fn kind(&self) -> Option<ProblemKind> {
        ProblemKind::ALL
            .into_iter()
            .find(|kind| self.why.starts_with(kind.words()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_kind_is_recovered_from_its_message_alone() {
        for kind in ProblemKind::ALL {
            assert_eq!(
                Problem::new("a", format!("{kind}: details")).kind(),
                Some(kind)
            );
            assert_eq!(Problem::new("a", format!("failed: {kind}")).kind(), None);
        }
    }
}
