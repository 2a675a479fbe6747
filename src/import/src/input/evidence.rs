//! Infers from keys, images and chart references which chart a block of values is for.

use super::vocabulary::{self, MatchScore};
use crate::key::InputKey;
use crate::options::SourceFormat;
use crate::table::is_one_of;

/// The conclusion about which chart a block of values belongs to.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum ChartDetection {
    For(SourceFormat),
    /// The block is for an unsupported chart, or fits several charts equally.
    Against,
}

/// Keys that tell the supported charts apart, each with the chart that they suggest. They are used
/// only after a name or other keys have ruled out unsupported charts.
const TYPICAL: &[(&str, SourceFormat)] = &[
    ("primary global.valkey", SourceFormat::BitnamiValkey),
    ("master slave", SourceFormat::BitnamiRedis),
    (
        "clustering extraConfiguration advancedConfiguration",
        SourceFormat::BitnamiRabbitmq,
    ),
];

/// Keys that only Bitnami's Redis charts have, besides those in `TYPICAL`.
const OF_BITNAMI_REDIS: &str = "replica.replicaCount replica.resources replica.persistence commonConfiguration usePassword global.redis \
    sentinel.masterSet";

/// Keys of Bitnami's charts that `CloudPirates` has copied.
const SHARED: &[(&str, SourceFormat)] = &[
    ("auth.erlangCookie", SourceFormat::BitnamiRabbitmq),
    (
        "architecture sentinel.enabled auth.enabled auth.existingSecret",
        SourceFormat::BitnamiRedis,
    ),
    ("auth.username", SourceFormat::BitnamiRabbitmq),
];

/// Top-level keys that Bitnami's Redis charts ignore and other charts read.
const FLAT: &str = "resources persistence replicaCount replicas service nodeSelector tolerations affinity podAnnotations podLabels \
    securityContext podSecurityContext extraEnvVars extraFlags extraConfig replica.enabled";
/// Top-level keys that all Bitnami charts ignore and other charts read.
const FOREIGN: &str =
    "config storage env environment ports persistentVolume exporter haproxy authentication";
/// Keys that identify a Bitnami chart for an unsupported product. The values of those charts
/// otherwise resemble those of the supported ones.
const OF_OTHER_PRODUCTS: &str =
    "rootUser replicaSetName arbiter coordinating data.replicaCount worker.replicaCount";
/// Keys that identify one of Bitnami's database charts, unless the values also have a `master`
/// section.
const OF_DATABASES: &str = "auth.postgresPassword auth.rootPassword auth.rootUser auth.replicationPassword auth.database auth.databases \
    readReplicas secondary";
/// Keys that only Redis and RabbitMQ charts have. They outweigh any sign of another product.
const OF_OWN_PRODUCTS: &str = "sentinel replica commonConfiguration global.redis global.valkey master.count auth.erlangCookie";
const OTHER_PRODUCTS: &str = "*postgres* *timescale* *mysql* *mariadb* *mongo* *kafka* *zookeeper* *memcached* *etcd* *elasticsearch* *opensearch* \
    *minio* *nats *cassandra* *clickhouse* *influxdb* *keydb* *dragonfly* *grafana* *keycloak* *jenkins* *spark *seaweedfs*";

/// The paths at which charts set their server image.
const IMAGES: &str = "image image.repository image.name master.image master.image.repository server.image.repository";
/// Keys that indicate a supported chart even if the values set an image with an unrecognized name.
const OF_OWN_LAYOUT: &str = "architecture sentinel replica commonConfiguration usePassword auth.enabled auth.existingSecret hardAntiAffinity";

/// The names under which applications keep the address of a server.
const ADDRESSES: &str = "host hosts hostname url urls uri addr addrs address addresses endpoint endpoints connectionUrl* connectionString";
/// Keys that only make sense to a chart that runs the server.
const OF_SERVERS: &str = "architecture image persistence persistentVolume dataStorage resources resourcesPreset replicaCount metrics \
    commonConfiguration usePassword master.persistence master.resources master.disableCommands primary.persistence primary.resources \
    replica.replicaCount replica.persistence auth.erlangCookie clustering";

pub(super) fn last_segment(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or_default()
}

/// The Bitnami chart whose name is exactly the last segment of a chart or image reference.
pub(super) fn bitnami_chart(reference: &str) -> Option<SourceFormat> {
    SourceFormat::named(&format!(
        "bitnami-{}",
        last_segment(reference).replace("valkey-cluster", "redis-cluster")
    ))
}

/// Identifies a chart by its publisher and name.
pub(super) fn of_reference(repository: &str, chart: &str) -> Option<ChartDetection> {
    let (origin, name) = (
        format!("{repository} {chart}").to_lowercase(),
        last_segment(chart),
    );
    let source = if name == "redis-ha" {
        SourceFormat::RedisHa
    } else if origin.contains("cloudpirates") {
        SourceFormat::named(&format!("cloudpirates-{name}"))?
    } else if name == "valkey" && is_one_of(&origin, "*valkey-helm* *valkey.io* *valkey-io*") {
        SourceFormat::ValkeyHelm
    } else if origin.contains("bitnami") {
        bitnami_chart(chart)?
    } else {
        return (bitnami_chart(chart).is_some()
            && is_one_of(&origin, "*groundhog2k* *pascaliske*"))
        .then_some(ChartDetection::Against);
    };
    Some(ChartDetection::For(source))
}

/// Bitnami's chart for the product that an alias or file name suggests.
pub(super) fn product(name: &str) -> Option<SourceFormat> {
    let name = last_segment(name)
        .to_ascii_lowercase()
        .replace(['-', '_'], "");
    let names = [
        (
            "*external* *exporter* *operator* *insight* *commander* *redisproxy* *redisclient* *mqclient* *waitfor*",
            None,
        ),
        (
            "*rediscluster* *valkeycluster*",
            Some(SourceFormat::BitnamiRedisCluster),
        ),
        ("*rabbit*", Some(SourceFormat::BitnamiRabbitmq)),
        ("*valkey*", Some(SourceFormat::BitnamiValkey)),
        ("*redis*", Some(SourceFormat::BitnamiRedis)),
    ];
    names.iter().find(|row| is_one_of(&name, row.0))?.1
}

/// Whether the values are for Bitnami's `rabbitmq` chart before version 7, whose `rabbitmq` section
/// looks like a subchart.
fn is_old_rabbitmq(values: &InputKey) -> bool {
    let section = values.child("rabbitmq");
    section
        .at("username password erlangCookie plugins configuration clustering loadDefinition")
        .is_given()
        && !section.at("auth enabled replicaCount host").is_given()
        && values
            .at("rbacEnabled replicas forceBoot service.managerPort persistence")
            .is_given()
}

fn is_other_product(name: &str) -> bool {
    product(name).is_none() && is_one_of(&last_segment(name).to_lowercase(), OTHER_PRODUCTS)
}

/// Whether a block's image is Bitnami's. A mirror keeps the tag, such as `7.2.4-debian-12-r9`, even if it drops the publisher.
fn has_bitnami_image(values: &InputKey) -> bool {
    let tag = values.at("image.tag").text();
    let is_revision = |revision: &str| revision.parse::<u32>().is_ok();
    let has_bitnami_tag = tag
        .split('@')
        .next()
        .and_then(|tag| tag.rsplit_once("-r"))
        .is_some_and(|(system, revision)| {
            is_revision(revision)
                && is_one_of(
                    system,
                    "*-debian-* *-ol-* *-photon-* *-centos-* *-rhel-* *-ubuntu-*",
                )
        });
    let place = values.at("image.registry").text() + &values.at("image.repository").text();
    has_bitnami_tag || place.to_lowercase().contains("bitnami")
}

fn has_other_image(values: &InputKey) -> bool {
    let image = values.at("image.repository").text();
    is_other_product(&image) || (image.contains("bitnami") && product(&image).is_none())
}

/// Whether a section of Helm values, or its name, contains text that matches one of the lower-case
/// patterns.
pub(super) fn mentions(values: &InputKey, name: &str, patterns: &str) -> bool {
    let text = format!("{name} {}", values.value());
    is_one_of(&text.to_lowercase(), patterns)
}

/// Whether the values set the image of another product, and share only a few keys with a supported
/// chart.
pub(super) fn is_unrelated(values: &InputKey, name: &str) -> bool {
    IMAGES
        .split(' ')
        .any(|path| !values.at(path).text().is_empty())
        && !mentions(
            values,
            last_segment(name),
            "*redis* *valkey* *rabbit* *erlang*",
        )
        && !has_bitnami_image(values)
        && !values.at(OF_OWN_LAYOUT).is_given()
        && best_match(values).is_none_or(|fit| !fit.has_several_proofs())
}

/// The Bitnami chart that uses the image that these values set. `None` if the image is not
/// Bitnami's.
fn chart_of_image(values: &InputKey) -> Option<SourceFormat> {
    let repository = values.at("image.repository").text().to_lowercase();
    let name = last_segment(&repository)
        .trim_start_matches("bitnami")
        .trim_start_matches("legacy");
    bitnami_chart(name.trim_start_matches(['-', '_'])).filter(|_| has_bitnami_image(values))
}

/// Whether a section of Helm values is a client's connection settings: it holds the address of a
/// server that runs elsewhere.
fn is_client(values: &InputKey) -> bool {
    let has_address = |section: &InputKey| {
        section.fields().iter().any(|(name, key)| {
            !key.is_empty()
                && (is_one_of(name, ADDRESSES) || (name == "nodes" && key.value().is_array()))
        })
    };
    // An address does not indicate a client if the section has a switch such as `enabled`. A parent
    // chart can keep its own settings in the section of a subchart that it enables.
    let is_switched = values.at("enabled install deploy").is_given();
    let sections = [
        "sentinel",
        "cluster",
        "master",
        "standalone",
        "global.redis",
        "global.valkey",
    ]
    .map(|path| values.at(path));
    !values.at(OF_SERVERS).is_given()
        && best_match(values).is_none_or(|fit| !fit.is_conclusive())
        && ((has_address(values) && !is_switched) || sections.iter().any(has_address))
}

/// The chart that best matches a section of Helm values. On a tie, the chart with the highest score
/// from its distinctive keys wins.
pub(super) fn best_match(values: &InputKey) -> Option<MatchScore> {
    let best = vocabulary::best(values, chart_of_image(values));
    best.into_iter().rev().max_by_key(|fit| fit.proof)
}

/// Whether a section of Helm values is certainly for a Bitnami chart, whatever the section is
/// named.
pub(super) fn is_unmistakable(values: &InputKey, name: &str) -> bool {
    let is_proven = best_match(values).is_some_and(|fit| fit.is_bitnami() && fit.is_conclusive());
    chart_of_image(values).is_some()
        || ((is_proven || is_old_rabbitmq(values)) && !is_other_product(name))
}

/// Identifies the chart of a section of Helm values by its image, or by keys that only one chart
/// has. Those keys do not count if another chart matches more of the section.
pub(super) fn identify_by_distinctive_keys(values: &InputKey) -> Option<ChartDetection> {
    if is_client(values) || is_other_product(&values.at("image.repository").text()) {
        return None;
    }
    let image = chart_of_image(values);
    let best = vocabulary::best(values, image);
    let proven: Vec<_> = best.iter().filter(|fit| fit.proof > 0).collect();
    if let Some(image) = image {
        // A Bitnami image does not prove which chart is used, because Bitnami's Redis and Valkey
        // charts can run each other's images.
        let is_sibling = |source: &SourceFormat| {
            source.bitnami_chart().is_some() && source.is_rabbitmq() == image.is_rabbitmq()
        };
        let is_outweighed = best.iter().all(|fit| fit.source != Some(image));
        let conclusive = proven
            .iter()
            .filter(|fit| is_outweighed && fit.is_conclusive());
        let sibling = conclusive.filter_map(|fit| fit.source).find(is_sibling);
        return Some(ChartDetection::For(sibling.unwrap_or(image)));
    }
    if is_old_rabbitmq(values) {
        return Some(ChartDetection::For(SourceFormat::BitnamiRabbitmq));
    }
    let first = proven
        .first()
        .filter(|fit| fit.is_conclusive() || !has_other_image(values))?;
    // Leave it to `guess_chart`, which uses the name and typical keys, to choose among Bitnami's charts,
    // or between one of them and weak evidence for another chart.
    if best.iter().any(|fit| fit.proof == 0 && fit.is_bitnami())
        && (first.is_bitnami() || !first.is_conclusive())
    {
        return None;
    }
    // The result is inconclusive if one chart has distinctive keys in the values, but a rival chart
    // has the same total score.
    let is_clear = best.iter().all(|fit| {
        fit.source == first.source
            || (fit.is_bitnami() && first.is_bitnami())
            || (fit.proof == 0 && !fit.is_bitnami())
    });
    Some(
        first
            .source
            .filter(|_| is_clear)
            .map_or(ChartDetection::Against, ChartDetection::For),
    )
}

/// Guesses the chart of a block without distinctive keys, and returns whether another chart has the
/// same keys. `name` is the block's alias or file name.
pub(super) fn guess_chart(values: &InputKey, name: &str) -> Option<(SourceFormat, bool)> {
    let image = values.at("image.repository").text();
    let named = product(name).or_else(|| product(&image));
    let is_other = has_other_image(values)
        || (!values.at(OF_OWN_PRODUCTS).is_given()
            && (is_other_product(name)
                || values.at(OF_OTHER_PRODUCTS).is_given()
                || (values.at(OF_DATABASES).is_given() && !values.child("master").is_given())));
    if (named.is_none() && is_other) || is_client(values) {
        return None;
    }
    let is_redis = named.is_none_or(|source| !source.is_rabbitmq());
    let has_layout_of_redis_ha = values
        .at("persistentVolume exporter haproxy redisPassword authKey")
        .is_given()
        || (values.child("auth").value().is_boolean() && values.child("sentinel").is_given());
    let is_named_redis_ha = name
        .replace(['-', '_'], "")
        .to_lowercase()
        .contains("redisha");
    let best = vocabulary::best(values, None);
    let fits_best = |source: SourceFormat| best.iter().any(|fit| fit.source == Some(source));
    if is_redis
        && (is_named_redis_ha
            || (has_layout_of_redis_ha
                && values.at("redis sentinel").is_given()
                && (!values
                    .at("architecture master replica auth.enabled sentinel.enabled")
                    .is_given()
                    || fits_best(SourceFormat::RedisHa))))
    {
        return Some((SourceFormat::RedisHa, false));
    }
    // If several charts have a typical key, prefer the one that best matches the other keys.
    let typical: Vec<_> = TYPICAL
        .iter()
        .filter(|row| values.at(row.0).is_given())
        .map(|row| row.1)
        .collect();
    let fitting = typical.iter().copied().filter(|source| fits_best(*source));
    let fitting = fitting.min_by_key(|source| Some(*source) != named);
    let is_outweighed = best.iter().any(MatchScore::is_bitnami)
        && named.is_none_or(|named| {
            typical
                .iter()
                .all(|one| one.is_rabbitmq() != named.is_rabbitmq())
        });
    if let Some(source) = fitting.or(typical.first().copied().filter(|_| !is_outweighed)) {
        let is_exact = named.filter(|named| {
            !matches!(
                named,
                SourceFormat::BitnamiRedis | SourceFormat::BitnamiValkey
            )
        });
        return Some((is_exact.unwrap_or(source), false));
    }
    let shared: Vec<_> = SHARED
        .iter()
        .filter(|row| values.at(row.0).is_given())
        .map(|row| row.1)
        .collect();
    let source = named.or_else(|| {
        shared
            .iter()
            .copied()
            .find(|source| fits_best(*source))
            .or(shared.first().copied())
    });
    if values.at(OF_BITNAMI_REDIS).is_given() {
        return Some((source.unwrap_or(SourceFormat::BitnamiRedis), false));
    }
    let source = source?;
    if values.at(vocabulary::OF_BITNAMI).is_given() {
        return Some((source, false));
    }
    // Recognize a mirrored Bitnami image: it is named after the product, but its path is not that of the official
    // image.
    let is_official = is_one_of(
        image.trim_start_matches("docker.io/"),
        "redis rabbitmq *library/* *valkey/valkey",
    );
    let is_mirrored =
        has_bitnami_image(values) || (bitnami_chart(&image).is_some() && !is_official);
    let has_other_keys = values.at(FOREIGN).is_given()
        || values.child("image").value().is_string()
        || (!image.is_empty() && !is_mirrored)
        || values.child("auth").value().is_boolean();
    match source {
        SourceFormat::BitnamiRedisCluster => (!has_other_keys).then_some((source, false)),
        SourceFormat::BitnamiRabbitmq => {
            let has_keys = values
                .at("auth replicaCount persistence resources metrics")
                .is_given();
            (has_keys && !has_other_keys && !values.child("replicas").is_given())
                .then_some((source, true))
        }
        _ if values.at(FLAT).is_given() || has_other_keys => {
            // Only CloudPirates has `architecture` together with these top-level keys. Bitnami
            // users also misplace them, so require a key that is specific to CloudPirates.
            let is_valkey = source == SourceFormat::BitnamiValkey;
            let other = if is_valkey {
                SourceFormat::CloudPiratesValkey
            } else {
                SourceFormat::CloudPiratesRedis
            };
            let is_proven = values
                .at("sentinel.masterName pdb.enabled tls.port ipFamily extraObjects")
                .is_given()
                || values.child("architecture").is("cluster");
            let has_layout = values.at("architecture sentinel").is_given()
                || (named.is_some() && values.child("auth").is_given());
            (is_proven && has_layout).then_some((other, false))
        }
        // Exclude `sentinel.masterName`: clients and CloudPirates use it, but Bitnami does not.
        _ => (values.at("architecture auth").is_given()
            || (values.child("sentinel").is_given()
                && !values.at("sentinel.masterName").is_given()))
        .then_some((source, true)),
    }
}
