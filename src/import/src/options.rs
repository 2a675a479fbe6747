//! The sources, and the facts that a user can add to the files.

/// A chart, operator or file format that can be imported.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
#[non_exhaustive]
pub enum Source {
    /// Resources of the Apache RocketMQ Operator.
    RocketmqOperator,
    /// Values of Bitnami's `redis` chart.
    BitnamiRedis,
    /// Values of Bitnami's `valkey` chart.
    BitnamiValkey,
    /// Values of Bitnami's `redis-cluster` or `valkey-cluster` chart.
    BitnamiRedisCluster,
    /// Values of Bitnami's `rabbitmq` chart.
    BitnamiRabbitmq,
    /// A `RabbitmqCluster` of the RabbitMQ Cluster Operator.
    RabbitmqOperator,
    /// A RabbitMQ definitions export.
    RabbitmqDefinitions,
    /// Resources of the OT-CONTAINER-KIT Redis operator.
    OtRedisOperator,
    /// A `RedisFailover` of the Spotahome Redis operator.
    Spotahome,
}

impl Source {
    /// Every source.
    pub const ALL: &[Self] = &[
        Self::RocketmqOperator,
        Self::BitnamiRedis,
        Self::BitnamiValkey,
        Self::BitnamiRedisCluster,
        Self::BitnamiRabbitmq,
        Self::RabbitmqOperator,
        Self::RabbitmqDefinitions,
        Self::OtRedisOperator,
        Self::Spotahome,
    ];

    /// The name on the command line and in reports.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::RocketmqOperator => "rocketmq-operator",
            Self::BitnamiRedis => "bitnami-redis",
            Self::BitnamiValkey => "bitnami-valkey",
            Self::BitnamiRedisCluster => "bitnami-redis-cluster",
            Self::BitnamiRabbitmq => "bitnami-rabbitmq",
            Self::RabbitmqOperator => "rabbitmq-operator",
            Self::RabbitmqDefinitions => "rabbitmq-definitions",
            Self::OtRedisOperator => "ot-redis-operator",
            Self::Spotahome => "spotahome",
        }
    }

    /// The source with this name.
    #[must_use]
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL
            .iter()
            .copied()
            .find(|source| source.name() == name)
    }

    pub(crate) fn bitnami_chart(self) -> Option<&'static str> {
        self.name().strip_prefix("bitnami-")
    }
}

/// Settings of an import.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Options {
    /// The source, instead of detecting it.
    pub from: Option<Source>,
    /// The server version, or `chart-` and the Bitnami chart version.
    pub source_version: Option<String>,
    /// The deployment to import: a path in umbrella values, or `KIND/NAME`.
    pub key: Option<String>,
    /// The Helm release name of the source.
    pub release: Option<String>,
    /// Whether Bitnami replicas without Sentinel are kept by adding Sentinel.
    pub sentinel: bool,
}
