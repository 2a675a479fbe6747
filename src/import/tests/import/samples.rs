//! A typical input of every source.

use midships_import::{SourceFormat, recognize};

/// Each requires a credential.
const SAMPLES: &[(SourceFormat, &str)] = &[
    (
        SourceFormat::BitnamiRedis,
        "{architecture: replication, auth: {existingSecret: login}, master: {count: 1, persistence: {size: 5Gi}}, replica: {replicaCount: 2},
          sentinel: {enabled: true}}",
    ),
    (SourceFormat::BitnamiRedis, "{architecture: standalone, auth: {password: s3cr3t}, master: {service: {type: NodePort}, resources: {limits: {memory: 1Gi}}}}"),
    (
        SourceFormat::BitnamiValkey,
        "{architecture: standalone, auth: {existingSecret: login}, primary: {persistence: {size: 5Gi}, resourcesPreset: small}}",
    ),
    (SourceFormat::BitnamiRedisCluster, "{cluster: {nodes: 6, replicas: 1}, password: s3cr3t, redis: {resourcesPreset: small}}"),
    (
        SourceFormat::BitnamiRabbitmq,
        "{auth: {username: shop, existingPasswordSecret: login}, replicaCount: 3, clustering: {rebalance: true}}",
    ),
    (
        SourceFormat::ValkeyHelm,
        "{dataStorage: {enabled: true, requestedSize: 5Gi}, auth: {enabled: true, aclUsers: {default: {permissions: '~* +@all', password: s3cr3t}}}}",
    ),
    (SourceFormat::RedisHa, "{auth: true, existingSecret: login, replicas: 3, persistentVolume: {size: 5Gi}, redis: {masterGroupName: shop}}"),
    (
        SourceFormat::CloudPiratesRedis,
        "{architecture: replication, replicaCount: 3, auth: {password: s3cr3t}, persistence: {size: 5Gi}, config: {content: hz 20},
          useDeployment: false, sentinel: {enabled: true, masterName: shop}}",
    ),
    (
        SourceFormat::CloudPiratesValkey,
        "{auth: {existingSecret: login}, persistence: {size: 5Gi}, config: {maxMemory: 256mb, maxMemoryPolicy: allkeys-lfu}}",
    ),
    (
        SourceFormat::CloudPiratesRabbitmq,
        "{replicaCount: 3, auth: {existingSecret: login, existingPasswordKey: key}, peerDiscoveryK8sPlugin: {enabled: true}}",
    ),
    (SourceFormat::OtRedisOperator, "{kind: Redis, metadata: {name: a}, spec: {kubernetesConfig: {redisSecret: {name: login, key: key}}}}"),
    (SourceFormat::Spotahome, "{kind: RedisFailover, metadata: {name: a}, spec: {auth: {secretPath: login}}}"),
    (SourceFormat::RabbitmqOperator, "{kind: RabbitmqCluster, metadata: {name: a}, spec: {replicas: 3}}"),
    (SourceFormat::RabbitmqDefinitions, "{rabbit_version: 4.1.3, users: [{name: shop, password_hash: s3cr3t}]}"),
    (
        SourceFormat::TopologyOperator,
        "{kind: User, metadata: {name: a}, spec: {rabbitmqClusterReference: {name: bus}}, status: {username: shop}}",
    ),
    (
        SourceFormat::RocketmqOperator,
        "{kind: List, items: [{kind: NameService, metadata: {name: a}, spec: {size: 2}},
          {kind: Broker, metadata: {name: a}, spec: {volumes: [{configMap: {name: a}}]}},
          {kind: ConfigMap, metadata: {name: a}, data: {broker-common.conf: aclEnable=true}}]}",
    ),
    (SourceFormat::RedisConf, "port 6379\nrequirepass s3cr3t\n"),
];

/// The samples in this file.
pub(crate) fn own() -> Vec<(SourceFormat, String)> {
    let samples = SAMPLES.iter();
    samples
        .map(|(source, text)| (*source, (*text).to_owned()))
        .collect()
}

/// The samples, and the files in the directory that `MIDSHIPS_IMPORT_SAMPLES` names.
pub(crate) fn all() -> Vec<(SourceFormat, String)> {
    let directories = std::env::var_os("MIDSHIPS_IMPORT_SAMPLES").into_iter();
    let files = directories.flat_map(|directory| std::fs::read_dir(directory).unwrap());
    let texts = files.map(|file| std::fs::read_to_string(file.unwrap().path()).unwrap());
    let others = texts.filter_map(|text| Some((recognize(text.as_bytes())?, text)));
    own().into_iter().chain(others).collect()
}

#[test]
fn every_source_that_can_be_detected_has_a_sample() {
    for (source, text) in own() {
        assert_eq!(recognize(text.as_bytes()), Some(source), "{text}");
    }
    let has_sample = |source: &&SourceFormat| SAMPLES.iter().any(|sample| sample.0 == **source);
    let missing: Vec<_> = SourceFormat::ALL
        .iter()
        .filter(|source| !has_sample(source))
        .collect();
    assert_eq!(missing, [&SourceFormat::BitnamiValkeyCluster]);
}
