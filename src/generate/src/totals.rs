//! Adds up the pods, CPU, memory and storage of a release.

use midships_model::condition::{at, word};
use midships_model::fields::quantity;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

/// The resources of a release's long-running pods, including sidecars. Jobs and init containers are not counted.
#[derive(Clone, Copy, Debug, Default, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct Totals {
    /// Number of pods.
    pub pods: u64,
    /// Sum of the CPU requests, in millicores.
    pub cpu_millicores: u64,
    /// Sum of the memory requests, in bytes.
    pub memory_bytes: u64,
    /// Sum of the memory limits, in bytes.
    pub memory_limit_bytes: u64,
    /// Sum of the data PVC sizes, in bytes.
    pub storage_bytes: u64,
}

/// A set of identical pods: their count, the values section that configures them, and the values
/// section of their built-in sidecar, if any.
type Workload = (u64, &'static str, Option<&'static str>);

fn workloads(chart: &str, values: &Value) -> Vec<Workload> {
    let number = |path| at(values, path).and_then(Value::as_u64).unwrap_or(0);
    let is_on = |path| at(values, path).is_some_and(|value| *value == true);
    let optional = |switch, count| if is_on(switch) { number(count) } else { 0 };
    let exporter = is_on("metrics.enabled").then_some("metrics");
    let haproxy = (
        optional("haproxy.enabled", "haproxy.replicas"),
        "haproxy",
        None,
    );
    match chart {
        "redis" => vec![(1, "server", exporter), haproxy],
        "redis-sentinel" => {
            let is_scraped = is_on("sentinels.metrics") || is_on("alerts.enabled");
            vec![
                (1 + number("servers.replicas"), "server", exporter),
                (
                    number("sentinels.count"),
                    "sentinels",
                    exporter.filter(|_| is_scraped),
                ),
                haproxy,
            ]
        }
        "redis-cluster" => {
            let servers = number("shards.count") * (1 + number("shards.replicasPerShard"));
            vec![(servers, "server", exporter)]
        }
        "rabbitmq" => vec![(number("replicas"), "server", Some("agent"))],
        "rocketmq" => {
            let has_name_servers = values["nameServers"]["source"] == "Own";
            let groups = optional("brokers.enabled", "brokers.groups");
            vec![
                (
                    u64::from(has_name_servers) * number("nameServers.count"),
                    "nameServers",
                    None,
                ),
                (
                    groups * (1 + number("brokers.replicasPerGroup")),
                    "brokers",
                    None,
                ),
                (
                    optional("controllers.enabled", "controllers.count"),
                    "controllers",
                    None,
                ),
                (optional("proxy.enabled", "proxy.replicas"), "proxy", None),
                (u64::from(is_on("console.enabled")), "console", None),
            ]
        }
        "midships-console" => vec![(number("console.replicas"), "console", None)],
        "nfs-storage" => vec![(number("provisioner.replicas"), "provisioner", None)],
        _ => Vec::new(),
    }
}

/// The certificate exporter's pod, if the values enable it. The conditions must match the Helm
/// template `watchesCertificate`.
fn certificate_exporter(values: &Value) -> Option<Workload> {
    let disabled = values["alerts"]["disabled"].as_array()?.iter();
    let disabled = disabled.filter(|name| word(name).contains("CertificateExpir"));
    let is_wanted = values["alerts"]["enabled"] == true && disabled.count() < 2;
    (is_wanted && values["tls"]["secretName"] != "").then_some((1, "hook", None))
}

/// The pod that records writes for point-in-time recovery, if continuous backup is enabled.
fn recorder(values: &Value) -> Option<Workload> {
    let backup = &values["backup"];
    (backup["enabled"] == true && backup["continuous"]["enabled"] == true)
        .then_some((1, "hook", None))
}

/// The pod that replays the primary site's writes to a Redis Cluster standby, if the release is
/// one.
fn feeder(chart: &str, values: &Value) -> Option<Workload> {
    (chart == "redis-cluster" && values["replication"]["role"] == "Standby")
        .then_some((1, "hook", None))
}

/// The totals for complete, valid values of a built-in chart.
pub(crate) fn of(chart: &str, values: &Value) -> Totals {
    let thousandths = |value: &Value| quantity::thousandths(&word(value));
    let mut totals = Totals::default();
    let workloads = workloads(chart, values).into_iter();
    for (pods, name, sidecar) in workloads
        .chain(certificate_exporter(values))
        .chain(recorder(values))
        .chain(feeder(chart, values))
    {
        let add = |sum: &mut u64, amount: Option<u128>, divisor: u128| {
            let amount = amount.unwrap_or(0).div_ceil(divisor) * u128::from(pods);
            *sum = sum.saturating_add(u64::try_from(amount).unwrap_or(u64::MAX));
        };
        totals.pods += pods;
        let group = &values[name];
        let extra = group["pod"]["sidecars"].as_array().into_iter().flatten();
        for container in extra
            .chain([group])
            .chain(sidecar.map(|name| &values[name]))
        {
            let resources = &container["resources"];
            let limit = |name: &str| thousandths(&resources["limits"][name]);
            // Kubernetes defaults a missing request to the limit.
            let request =
                |name: &str| thousandths(&resources["requests"][name]).or_else(|| limit(name));
            add(&mut totals.cpu_millicores, request("cpu"), 1);
            add(&mut totals.memory_bytes, request("memory"), 1000);
            add(&mut totals.memory_limit_bytes, limit("memory"), 1000);
        }
        let storage = &values[if name == "server" {
            "persistence"
        } else {
            name
        }]["storage"];
        if storage["mode"] == "StorageClass" {
            add(
                &mut totals.storage_bytes,
                thousandths(&storage["size"]),
                1000,
            );
        }
    }
    totals
}
