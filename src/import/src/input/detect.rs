//! Recognizes the source of a resource or of Helm values.

use super::wrappers::Release;
use crate::deployment::Deployment;
use crate::key::Key;
use crate::options::{Options, Source};
use crate::table::is_one_of;

/// API groups and kinds. A kind comes before those that are imported along with it.
pub(super) const RESOURCES: &[(&str, &str, Source)] = &[
    (
        "rocketmq.apache.org/",
        "Broker NameService TopicTransfer Controller Console",
        Source::RocketmqOperator,
    ),
    ("rabbitmq.com/", "RabbitmqCluster", Source::RabbitmqOperator),
    (
        "redis.redis.opstreelabs.in/",
        "RedisCluster RedisReplication Redis RedisSentinel",
        Source::OtRedisOperator,
    ),
    (
        "databases.spotahome.com/",
        "RedisFailover",
        Source::Spotahome,
    ),
];

/// Keys that only one of the charts has.
const DISTINCTIVE: &[(&str, Source)] = &[
    (
        "cluster.replicas cluster.init cluster.externalAccess cluster.update redis.useAOFPersistence valkey.useAOFPersistence",
        Source::BitnamiRedisCluster,
    ),
    (
        "auth.erlangCookie auth.existingErlangSecret auth.existingPasswordSecret auth.securePassword clustering.forceBoot \
      clustering.rebalance memoryHighWatermark loadDefinition communityPlugins rabbitmq.clustering.address_type",
        Source::BitnamiRabbitmq,
    ),
    (
        "sentinel.primarySet primary.disableCommands",
        Source::BitnamiValkey,
    ),
    (
        "sentinel.masterSet master.disableCommands cluster.slaveCount",
        Source::BitnamiRedis,
    ),
];

/// Keys that tell the charts apart, but that an umbrella chart may have too.
const TYPICAL: &[(&str, Source)] = &[
    ("primary global.valkey", Source::BitnamiValkey),
    ("master slave", Source::BitnamiRedis),
    (
        "clustering extraPlugins extraConfiguration advancedConfiguration",
        Source::BitnamiRabbitmq,
    ),
];

/// Keys that decide only if no name does.
const WEAK: &[(&str, Source)] = &[
    (
        "architecture sentinel.enabled replica.replicaCount replica.persistence replica.resources commonConfiguration usePassword auth.enabled auth.existingSecret global.redis",
        Source::BitnamiRedis,
    ),
    ("auth.username auth.tls", Source::BitnamiRabbitmq),
];

/// Keys of Bitnami's database charts, which otherwise look alike.
const DATABASES: &str =
    "auth.postgresPassword auth.rootPassword auth.database auth.databases readReplicas secondary";
/// A block with none of these keys holds a client's connection settings.
const SUBCHART: &str = "enabled install deploy architecture auth image master primary replica sentinel cluster persistence replicaCount resources usePassword metrics fullnameOverride nameOverride commonConfiguration";

/// Sections of Bitnami and midships values, which may name an image but are no subcharts.
const SECTIONS: &str = "global master primary replica slave sentinel metrics server";

fn by_keys(values: &Key, markers: &[(&str, Source)]) -> Option<Source> {
    markers
        .iter()
        .find(|marker| values.at(marker.0).is_given())
        .map(|marker| marker.1)
}

fn last_segment(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or_default()
}

/// The source for the exact name of a chart or image.
fn by_chart(reference: &str) -> Option<Source> {
    Source::named(&format!(
        "bitnami-{}",
        last_segment(reference).replace("valkey-cluster", "redis-cluster")
    ))
}

/// The source that an alias or file name suggests.
fn by_name(name: &str) -> Option<Source> {
    let name = last_segment(name)
        .to_ascii_lowercase()
        .replace(['-', '_'], "");
    let names = [
        (
            "*external* *exporter* *operator* *insight* *commander*",
            None,
        ),
        (
            "*rediscluster* *valkeycluster*",
            Some(Source::BitnamiRedisCluster),
        ),
        ("*rabbit*", Some(Source::BitnamiRabbitmq)),
        ("*valkey*", Some(Source::BitnamiValkey)),
        ("*redis*", Some(Source::BitnamiRedis)),
    ];
    names.iter().find(|row| is_one_of(&name, row.0))?.1
}

fn certain(values: &Key) -> Option<Source> {
    let is_cluster = values.at("cluster.nodes").value().is_number();
    is_cluster
        .then_some(Source::BitnamiRedisCluster)
        .or_else(|| by_keys(values, DISTINCTIVE))
        .or_else(|| by_chart(&values.at("image.repository").text()))
}

fn likely(values: &Key, name: &str) -> Option<Source> {
    match by_name(name) {
        Some(named @ (Source::BitnamiRedis | Source::BitnamiValkey)) => {
            by_keys(values, TYPICAL).or(Some(named))
        }
        None if !values.at(DATABASES).is_given()
            && !values.at("image.repository").text().contains("bitnami") =>
        {
            by_keys(values, TYPICAL).or_else(|| by_keys(values, WEAK))
        }
        named => named,
    }
}

/// Finds the blocks of subcharts, with their paths.
fn subcharts(values: &Key, prefix: &str, found: &mut Vec<(String, Source)>) {
    for (name, block) in values
        .fields()
        .into_iter()
        .filter(|field| !is_one_of(&field.0, SECTIONS) && !field.0.contains(['.', ' ']))
    {
        let path = format!("{prefix}{name}");
        let is_named = by_name(&name).is_some() && block.at(SUBCHART).is_given();
        let is_aliased = block.child("architecture").is_given()
            && block.at("master sentinel replica").is_given();
        match certain(&block).or_else(|| likely(&block, &name).filter(|_| is_named || is_aliased)) {
            Some(source) => found.push((path, source)),
            None if prefix.matches('.').count() < 2 => {
                subcharts(&block, &format!("{path}."), found);
            }
            None => {}
        }
    }
}

/// The paths and sources of the Bitnami values in a release. The empty path is the release's own chart.
fn blocks(release: &Release, options: &Options) -> Vec<(String, Source)> {
    let values = &release.values;
    let forced = options
        .from
        .filter(|source| source.bitnami_chart().is_some());
    if let Some(path) = options
        .key
        .as_ref()
        .filter(|path| values.at(path).value().is_object())
    {
        let block = values.at(path);
        return Vec::from_iter(
            forced
                .or_else(|| certain(&block))
                .or_else(|| likely(&block, path))
                .map(|source| (path.clone(), source)),
        );
    }
    let named = by_chart(&release.chart);
    // Other projects publish charts of the same names. Of Bitnami's, only the Valkey charts are still found at version 0.
    if named.is_some()
        && forced.is_none()
        && release.version.text().starts_with("0.")
        && !release.chart.contains("valkey")
    {
        return Vec::new();
    }
    if let Some(source) = named.filter(|_| release.version.is_given()) {
        return vec![(String::new(), source)];
    }
    // `--from` can correct a guess among the Redis charts, but cannot turn Redis into RabbitMQ.
    let corrected = |source| {
        forced
            .filter(|forced| {
                (*forced == Source::BitnamiRabbitmq) == (source == Source::BitnamiRabbitmq)
            })
            .unwrap_or(source)
    };
    let has_architecture = is_one_of(
        &values.child("architecture").text(),
        "standalone replication",
    );
    if let Some(source) =
        certain(values).or_else(|| likely(values, values.file()).filter(|_| has_architecture))
    {
        return vec![(String::new(), corrected(source))];
    }
    let mut found = Vec::new();
    subcharts(values, "", &mut found);
    // The cluster chart has a `redis` section of its own.
    if forced.or(named) == Some(Source::BitnamiRedisCluster) {
        found.retain(|(path, source)| {
            *source == Source::BitnamiRedisCluster
                || values
                    .at(path)
                    .at("enabled persistence usePassword")
                    .is_given()
        });
    }
    if let [only] = &mut found[..] {
        only.1 = corrected(only.1);
    }
    if found.is_empty() {
        let guess = if release.chart.is_empty() {
            likely(values, values.file())
        } else {
            by_name(&release.chart)
        };
        found.extend(
            named
                .or(forced)
                .or(guess)
                .map(|source| (String::new(), source)),
        );
    }
    found
}

pub(super) fn deployments(release: &Release, options: &Options) -> Vec<Deployment> {
    let deployment = |(path, source): (String, Source)| {
        let (root, alias, chart_version) = if path.is_empty() {
            let chart = by_chart(&release.chart).map(|_| last_segment(&release.chart));
            (
                release.values.clone(),
                chart.unwrap_or_default(),
                chart.map(|_| release.version.clone()).unwrap_or_default(),
            )
        } else {
            (
                release.values.at(&path),
                path.rsplit('.').next().unwrap_or_default(),
                Key::default(),
            )
        };
        let global = release.values.child("global");
        Deployment {
            source,
            id: format!("{}/{path}", release.id)
                .trim_matches('/')
                .to_owned(),
            root: if path.is_empty() || global.is_empty() {
                root
            } else {
                root.merged(&global.nested("global"))
            },
            name: release.name.clone(),
            namespace: release.namespace.clone(),
            alias: alias.to_owned(),
            chart_version,
        }
    };
    blocks(release, options)
        .into_iter()
        .map(deployment)
        .collect()
}
