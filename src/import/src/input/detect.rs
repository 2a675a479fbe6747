//! Recognizes which chart or operator a resource or a set of Helm values is for.

use super::evidence::{
    ChartDetection, best_match, bitnami_chart, guess_chart, identify_by_distinctive_keys,
    is_unmistakable, is_unrelated, last_segment, mentions, of_reference, product,
};
use super::wrappers::ExtractedRelease;
use crate::deployment::SourceDeployment;
use crate::key::InputKey;
use crate::options::{Options, SourceFormat};
use crate::table::is_one_of;

/// The API groups and kinds of the supported operators' resources. A main kind is listed before the
/// kinds that are imported along with it.
pub(super) const RESOURCES: &[(&str, &str, SourceFormat)] = &[
    (
        "rocketmq.apache.org/*",
        "Broker NameService TopicTransfer Controller Console",
        SourceFormat::RocketmqOperator,
    ),
    (
        "rabbitmq.com/* rabbitmq.pivotal.io/*",
        "RabbitmqCluster",
        SourceFormat::RabbitmqOperator,
    ),
    (
        "redis.redis.opstreelabs.in/* redis.opstreelabs.in/* redis.opstree.com/*",
        "RedisCluster RedisReplication Redis RedisSentinel",
        SourceFormat::OtRedisOperator,
    ),
    (
        "databases.spotahome.com/* storage.spotahome.com/* spotahome.com/*",
        "RedisFailover",
        SourceFormat::Spotahome,
    ),
];

/// Keys that show that a section of Helm values configures a subchart. A section with none of them
/// holds a client's connection settings.
const SUBCHART: &str = "enabled install deploy architecture auth image master primary replica sentinel cluster persistence replicaCount resources usePassword metrics fullnameOverride nameOverride commonConfiguration replicas redis haproxy exporter persistentVolume";

/// Sections of Bitnami and midships values that may name an image but are not subcharts.
const SECTIONS: &str = "global master primary replica slave sentinel metrics server";

/// Sections in which an application keeps its own settings, including those of its clients.
const APPLICATION: &str = "config configuration settings env environment secrets external* spring";

/// A section of Helm values: its path, the chart that it is for, and whether another chart has the
/// same keys.
type ValuesBlock = (String, SourceFormat, bool);

/// Identifies the chart that a section of values is for, by keys that only one chart has, or else
/// by the best match. The returned flag is true if another chart fits too.
fn identify(values: &InputKey, name: &str) -> Option<(SourceFormat, bool)> {
    match identify_by_distinctive_keys(values) {
        Some(ChartDetection::For(source)) => Some((source, false)),
        Some(ChartDetection::Against) => None,
        None => guess_chart(values, name),
    }
}

/// Finds the sections of the values that configure supported subcharts. If the user named the chart
/// (`forced`), a section only needs to be named after the same product.
fn subcharts(
    values: &InputKey,
    prefix: &str,
    forced: Option<SourceFormat>,
    found: &mut Vec<ValuesBlock>,
) {
    for (name, block) in values
        .fields()
        .into_iter()
        .filter(|field| !is_one_of(&field.0, SECTIONS) && !field.0.contains(['.', ' ']))
    {
        let path = format!("{prefix}{name}");
        let named = product(&name).filter(|_| block.at(SUBCHART).is_given());
        let is_aliased = block.child("architecture").is_given()
            && block.at("master sentinel replica").is_given();
        // Accept a section whose name suggests no product only if it has Bitnami's keys. Those of
        // other charts are not distinctive enough.
        let identified = identify(&block, &name).filter(|(source, _)| {
            product(&name).is_some() && identify_by_distinctive_keys(&block).is_some()
                || named.is_some()
                || is_aliased
                || (source.bitnami_chart().is_some() && is_unmistakable(&block, &name))
        });
        let chosen = forced.filter(|forced| {
            named.is_some_and(|named| named.is_rabbitmq() == forced.is_rabbitmq())
        });
        match identified.or(chosen.map(|source| (source, false))) {
            Some((source, is_ambiguous)) => found.push((path, source, is_ambiguous)),
            None if prefix.matches('.').count() < 2 && !is_one_of(&name, APPLICATION) => {
                subcharts(&block, &format!("{path}."), forced, found);
            }
            None => {}
        }
    }
}

/// Whether the values are for an umbrella chart. A subchart's section must match a supported chart
/// better than the top-level keys do, because an application's own keys can resemble those of any
/// chart.
fn is_umbrella(values: &InputKey) -> bool {
    let proof = best_match(values).map_or(0, |fit| fit.proof);
    let mut found = Vec::new();
    subcharts(values, "", None, &mut found);
    // Require keys that are typical of a subchart, because redis-ha and Bitnami's charts have sections of their own
    // that are merely named like subcharts.
    found.iter().map(|(path, ..)| values.at(path)).any(|block| {
        block.at("enabled install deploy").is_given()
            || (block.at("architecture auth cluster").is_given()
                && best_match(&block).is_some_and(|fit| fit.score > proof))
    })
}

/// The sections of a release's values that are for a supported chart. An empty path stands for the
/// top-level values.
fn blocks(release: &ExtractedRelease, options: &Options) -> Vec<ValuesBlock> {
    let values = &release.values;
    let forced = options.from.filter(|source| source.is_chart());
    let at = |path: &str, found: Option<(SourceFormat, bool)>| {
        Vec::from_iter(found.map(|found| (path.to_owned(), found.0, found.1)))
    };
    let proven = |source: SourceFormat| (source, false);
    if let Some(path) = options
        .key
        .as_ref()
        .filter(|path| values.at(path).value().is_object())
    {
        return at(
            path,
            forced
                .map(proven)
                .or_else(|| identify(&values.at(path), path)),
        );
    }
    // `--from` can choose among the charts of one product, but cannot turn Redis into RabbitMQ.
    let corrected = |found: (SourceFormat, bool)| {
        forced
            .filter(|forced| forced.is_rabbitmq() == found.0.is_rabbitmq())
            .map_or(found, proven)
    };
    let named = bitnami_chart(&release.chart);
    let name = if release.chart.is_empty() {
        values.file()
    } else {
        &release.chart
    };
    let is_related = forced.is_some() || !is_unrelated(values, name);
    let by_keys =
        || identify_by_distinctive_keys(values).filter(|_| is_related && !is_umbrella(values));
    match of_reference(&release.repository, &release.chart).or_else(by_keys) {
        Some(ChartDetection::For(source)) => return at("", Some(corrected(proven(source)))),
        Some(ChartDetection::Against) => return at("", forced.map(proven)),
        None => {}
    }
    // Assume Bitnami's chart only from chart version 1 on. Other projects publish charts of the
    // same names, most of them still at version 0.
    let is_bitnami_version =
        release.version.is_given() && !release.version.text().starts_with("0.");
    if let Some(source) = named.filter(|_| is_bitnami_version) {
        return at("", Some(corrected(proven(source))));
    }
    let own = guess_chart(values, name)
        .filter(|_| is_related && (release.chart.is_empty() || product(name).is_some()));
    let is_other_version =
        named.is_some() && release.version.is_given() && !release.chart.contains("valkey");
    let own = own.filter(|found| !is_other_version || found.0.bitnami_chart().is_none());
    let has_architecture = is_one_of(
        &values.child("architecture").text(),
        "standalone replication",
    );
    // Do not search the values of redis-ha or of the Redis Cluster chart for subcharts: their own
    // sections, such as `redis`, are named like subcharts.
    let is_redis_ha = [own.map(|found| found.0), forced].contains(&Some(SourceFormat::RedisHa))
        && !values.at("redis-ha redis.enabled").is_given()
        && !is_umbrella(values);
    let mut found = Vec::new();
    if !(is_redis_ha || has_architecture && own.is_some()) {
        subcharts(values, "", forced, &mut found);
    }
    if matches!(
        forced.or(named),
        Some(SourceFormat::BitnamiRedisCluster | SourceFormat::BitnamiValkeyCluster)
    ) {
        found.retain(|(path, ..)| {
            path.contains("cluster")
                || values
                    .at(path)
                    .at("enabled persistence usePassword cluster")
                    .is_given()
        });
    }
    if let [only] = &mut found[..] {
        (only.1, only.2) = corrected((only.1, only.2));
    }
    if found.is_empty() {
        return at("", forced.map(proven).or(own));
    }
    found
}

pub(super) fn deployments(release: &ExtractedRelease, options: &Options) -> Vec<SourceDeployment> {
    let deployment = |(path, source, is_ambiguous): ValuesBlock| {
        let (root, alias, chart_version) = if path.is_empty() {
            let chart = Some(last_segment(&release.chart))
                .filter(|name| bitnami_chart(name).is_some() || *name == "redis-ha");
            (
                release.values.clone(),
                chart.unwrap_or_default(),
                chart.map(|_| release.version.clone()).unwrap_or_default(),
            )
        } else {
            (
                release.values.at(&path),
                path.rsplit('.').next().unwrap_or_default(),
                InputKey::default(),
            )
        };
        let global = release.values.child("global");
        let names = format!("{} {} {path}", last_segment(root.file()), release.chart);
        let is_product_assumed = source == SourceFormat::BitnamiValkey
            && options.from.is_none()
            && !mentions(&root, &names, "*valkey*");
        SourceDeployment {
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
            is_ambiguous,
            is_product_assumed,
            is_subchart: !path.is_empty(),
        }
    };
    blocks(release, options)
        .into_iter()
        .map(deployment)
        .collect()
}
