//! The kinds of problems that `doctor` distinguishes.

/// The category of a problem.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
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
