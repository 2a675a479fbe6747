//! The known keys of each chart, and a score for how well each chart matches a block of values.
//!
//! Users misplace keys, and keep those of an earlier chart. Every key therefore counts for all
//! charts that have it, and no single key outweighs several others.

use crate::key::InputKey;
use crate::options::SourceFormat;
use crate::table::is_one_of;

/// The keys of one chart, as paths separated by spaces.
struct ChartKeys {
    /// The chart that these keys belong to, or `None` for keys of unsupported charts.
    source: Option<SourceFormat>,
    /// Distinctive keys, which identify this chart without a name or an image.
    proof: &'static str,
    /// Keys of this chart that other products, or charts of the same publisher, have too.
    typical: &'static [&'static str],
    /// Keys that many charts have.
    common: &'static [&'static str],
}

const PROOF: usize = 3;
const TYPICAL: usize = 2;
const COMMON: usize = 1;
/// The points that a Bitnami image in the values adds to the match score of the chart with the same
/// name.
const IMAGE: usize = 4;

/// Distinctive keys that users of other charts also set by mistake, or that other products have.
/// They score only as much as a common key.
const WEAK: &str = "replica.replicas sentinel.auth auth.tls extraPlugins cluster.replicas cluster.init cluster.update";

/// Keys of Bitnami's charts for every product.
pub(super) const OF_BITNAMI: &str =
    "resourcesPreset diagnosticMode extraDeploy podAntiAffinityPreset";
const OF_BITNAMI_REDIS: &str = "replica.replicaCount replica.resources replica.resourcesPreset replica.nodeSelector replica.tolerations \
    replica.affinity replica.extraFlags replica.disableCommands commonConfiguration architecture";
const MASTER: &str = "master slave master.persistence master.resources master.resourcesPreset master.service master.count \
    master.extraFlags master.configuration master.nodeSelector sentinel.masterSet global.redis usePassword";
const PRIMARY: &str = "primary primary.persistence primary.resources primary.resourcesPreset primary.service primary.extraFlags \
    primary.configuration primary.nodeSelector global.valkey";
const PASSWORD: &str =
    "auth.enabled auth.password auth.existingSecret auth.existingSecretPasswordKey auth.sentinel";
const SENTINEL: &str = "sentinel.enabled sentinel.quorum";
/// Keys for server pod settings, in the charts that have them at the top level of their values.
const FLAT: &str = "resources nodeSelector tolerations affinity podAnnotations";
const WORKLOAD: &str = "replicaCount persistence service";

const VOCABULARIES: &[ChartKeys] = &[
    ChartKeys {
        source: Some(SourceFormat::BitnamiRedis),
        proof: "master.disableCommands cluster.slaveCount",
        typical: &[MASTER, OF_BITNAMI_REDIS, OF_BITNAMI],
        common: &[
            PASSWORD,
            SENTINEL,
            "replica.persistence cluster.enabled password existingSecret",
        ],
    },
    ChartKeys {
        source: Some(SourceFormat::BitnamiValkey),
        proof: "sentinel.primarySet primary.disableCommands",
        typical: &[PRIMARY, OF_BITNAMI_REDIS, OF_BITNAMI],
        common: &[PASSWORD, SENTINEL, "replica.persistence"],
    },
    ChartKeys {
        source: Some(SourceFormat::BitnamiRedisCluster),
        proof: "cluster.nodes cluster.replicas cluster.init cluster.update redis.useAOFPersistence valkey.useAOFPersistence",
        typical: &["usePassword global.redis global.valkey", OF_BITNAMI],
        common: &[
            "password existingSecret persistence service redis.resources redis.resourcesPreset redis.configmap \
            redis.podAntiAffinityPreset valkey.resources valkey.resourcesPreset valkey.configmap cluster.externalAccess",
        ],
    },
    ChartKeys {
        source: Some(SourceFormat::BitnamiRabbitmq),
        proof: "auth.existingErlangSecret auth.existingPasswordSecret auth.securePassword auth.tls clustering.partitionHandling \
            memoryHighWatermark loadDefinition communityPlugins extraPlugins ulimitNofiles rabbitmq.clustering.address_type",
        typical: &[
            "clustering extraConfiguration advancedConfiguration auth.erlangCookie",
            OF_BITNAMI,
        ],
        common: &[
            "auth.username auth.password plugins ingress ldap extraSecrets",
            FLAT,
            WORKLOAD,
        ],
    },
    ChartKeys {
        source: Some(SourceFormat::ValkeyHelm),
        proof: "dataStorage auth.aclUsers auth.aclConfig auth.usersExistingSecret replica.replicas replica.replicationUser \
            replica.disklessSync replica.minReplicasToWrite tls.serverPublicKey tls.requireClientCertificate valkeyLogLevel \
            valkeyConfig sentinel.monitorUser sentinel.preStopFailover persistence.keepOnUninstall haproxy.checkUser",
        typical: &["replica.enabled"],
        common: &[
            "auth.enabled replica.persistence persistence service extraConfig haproxy",
            SENTINEL,
            FLAT,
        ],
    },
    ChartKeys {
        source: Some(SourceFormat::RedisHa),
        proof: "hardAntiAffinity additionalAffinities ro_replicas splitBrainDetection configmapTest redis.masterGroupName \
            redis.config.maxmemory redis.config.maxmemory-policy redis.config.save redis.config.min-replicas-to-write redis.tlsPort \
            sentinel.auth sentinel.authKey sentinel.config.down-after-milliseconds sentinel.config.failover-timeout \
            haproxy.hardAntiAffinity haproxy.readOnly haproxy.stickyBalancing",
        typical: &["persistentVolume redisPassword authKey"],
        common: &[
            "replicas exporter haproxy existingSecret redis.resources redis.config sentinel.quorum nodeSelector tolerations",
        ],
    },
    ChartKeys {
        source: Some(SourceFormat::CloudPiratesRedis),
        proof: "config.content config.existingConfigmapKey clusterReplicaCount clusterInitJob useDeployment cluster.config \
            cluster.announceHostnames auth.acl.existingSecretACLKey tls.client service.clusterPort sentinel.monitorTarget",
        typical: &["architecture sentinel.masterName"],
        common: &[PASSWORD, SENTINEL, FLAT, WORKLOAD, "extraConfig"],
    },
    ChartKeys {
        source: Some(SourceFormat::CloudPiratesValkey),
        proof: "config.maxMemory config.maxMemoryPolicy config.save config.extraConfig externalReplica sentinel.masterProxy",
        typical: &["architecture sentinel.masterName"],
        common: &[PASSWORD, SENTINEL, FLAT, WORKLOAD],
    },
    ChartKeys {
        source: Some(SourceFormat::CloudPiratesRabbitmq),
        proof: "peerDiscoveryK8sPlugin additionalPlugins installPlugins queueBalancing definitions.enabled config.memoryHighWatermark \
            config.extraConfiguration config.advancedConfiguration auth.existingPasswordKey auth.existingErlangCookieKey \
            service.amqpPort service.managementPort",
        typical: &["auth.erlangCookie"],
        common: &[
            "auth.enabled auth.username auth.password auth.existingSecret ingress",
            FLAT,
            WORKLOAD,
        ],
    },
    ChartKeys {
        source: None,
        proof: "haMode storage.requestedSize storage.persistentVolumeClaimName redisConfig sentinelConfig useDeploymentWhenNonHA \
            service.serverPort k8sPeerDiscoveryPlugin prometheusPlugin customAdvancedConfig service.mgmt redisExporter",
        typical: &["authentication"],
        common: &[FLAT, "replicaCount service ingress"],
    },
];

/// How well a chart fits a block of values.
#[derive(Clone, Copy)]
pub(super) struct MatchScore {
    /// `None` for an unsupported chart.
    pub source: Option<SourceFormat>,
    pub score: usize,
    /// The part of the score that comes from keys that only this chart has.
    pub proof: usize,
}

impl MatchScore {
    pub(crate) fn is_bitnami(&self) -> bool {
        self.source.is_some_and(|one| one.bitnami_chart().is_some())
    }

    pub(crate) const fn has_several_proofs(&self) -> bool {
        self.proof >= 2 * PROOF
    }

    /// Whether the keys that only this chart has are enough to identify it. A single key that users
    /// of other charts often set by mistake is not.
    pub(crate) const fn is_conclusive(&self) -> bool {
        self.proof > COMMON
    }
}

/// The charts with the highest score, or none if no key matches. `image` is the chart that the
/// block's image belongs to.
pub(super) fn best(values: &InputKey, image: Option<SourceFormat>) -> Vec<MatchScore> {
    // Count `cluster.nodes` only if it is a number, because a client's settings can have a list of
    // that name.
    let has = |path: &&str| match *path {
        "cluster.nodes" => values.at(path).text().parse::<u32>().is_ok(),
        _ => values.at(path).is_given(),
    };
    let hits = |lists: &[&str]| {
        lists
            .iter()
            .flat_map(|list| list.split(' '))
            .filter(has)
            .count()
    };
    let weight = |path: &str| match path {
        _ if is_one_of(path, WEAK) => COMMON,
        // Give keys below `master` or `primary` less weight, because the section itself already
        // adds to the score.
        _ if is_one_of(path, "master.* primary.*") => TYPICAL,
        _ => PROOF,
    };
    let fit = |chart: &ChartKeys| {
        let proof = chart.proof.split(' ').filter(has).map(weight).sum();
        let of_image = if image.is_some() && image == chart.source {
            IMAGE
        } else {
            0
        };
        MatchScore {
            source: chart.source,
            score: proof + of_image + hits(chart.typical) * TYPICAL + hits(chart.common) * COMMON,
            proof,
        }
    };
    let mut fits: Vec<_> = VOCABULARIES.iter().map(fit).collect();
    let top = fits.iter().map(|fit| fit.score).max().unwrap_or(0);
    fits.retain(|fit| fit.score == top && top > 0);
    fits
}
