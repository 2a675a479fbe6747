//! The supported sources, and the options of an import.

/// A chart, operator or file format that can be imported.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum SourceFormat {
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
    /// Values of Bitnami's `valkey-cluster` chart that do not reveal the product.
    BitnamiValkeyCluster,
    /// Values of the Valkey project's chart.
    ValkeyHelm,
    /// Values of the `redis-ha` chart.
    RedisHa,
    /// Values of the `redis` chart of `CloudPirates`.
    CloudPiratesRedis,
    /// Values of the `valkey` chart of `CloudPirates`.
    CloudPiratesValkey,
    /// Values of the `rabbitmq` chart of `CloudPirates`.
    CloudPiratesRabbitmq,
    /// Resources of the RabbitMQ Messaging Topology Operator.
    TopologyOperator,
    /// A `redis.conf` or `valkey.conf`, optionally with a `sentinel.conf`.
    RedisConf,
}

impl SourceFormat {
    /// All supported sources.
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
        Self::BitnamiValkeyCluster,
        Self::ValkeyHelm,
        Self::RedisHa,
        Self::CloudPiratesRedis,
        Self::CloudPiratesValkey,
        Self::CloudPiratesRabbitmq,
        Self::TopologyOperator,
        Self::RedisConf,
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
            Self::BitnamiValkeyCluster => "bitnami-valkey-cluster",
            Self::ValkeyHelm => "valkey-helm",
            Self::RedisHa => "redis-ha",
            Self::CloudPiratesRedis => "cloudpirates-redis",
            Self::CloudPiratesValkey => "cloudpirates-valkey",
            Self::CloudPiratesRabbitmq => "cloudpirates-rabbitmq",
            Self::TopologyOperator => "rabbitmq-topology-operator",
            Self::RedisConf => "redis-conf",
        }
    }

    /// Looks up a source by its command-line name.
    #[must_use]
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL
            .iter()
            .copied()
            .find(|source| source.name() == name)
    }

    /// Whether this source is a chart, whose input is Helm values.
    pub(crate) fn is_chart(self) -> bool {
        crate::table::is_one_of(self.name(), "bitnami-* cloudpirates-* valkey-helm redis-ha")
    }

    pub(crate) fn is_rabbitmq(self) -> bool {
        self.name().contains("rabbitmq")
    }

    pub(crate) fn bitnami_chart(self) -> Option<&'static str> {
        self.name().strip_prefix("bitnami-")
    }
}

/// Options that select a deployment, and supply facts that the input files lack.
#[derive(Clone, Debug, Default)]
pub struct Options {
    /// The source to import from. If `None`, it is detected.
    pub from: Option<SourceFormat>,
    /// The server version, or `chart-` and the chart version.
    pub source_version: Option<String>,
    /// The deployment to import: a path in umbrella values, or `KIND/NAME`.
    pub key: Option<String>,
    /// The Helm release name of the source.
    pub release: Option<String>,
    /// Whether to add Sentinel in order to keep the replicas of a source that has none.
    pub sentinel: bool,
}
