//! Adds up the pods, CPU, memory and storage of a release.

use midships_model::condition::{at, word};
use midships_model::fields::quantity;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

/// The resources of a release's long-running pods, including sidecars. Jobs and init containers are not counted.
#[derive(Clone, Copy, Debug, Default, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "Totals")]
pub struct ResourceTotals {
    /// Number of pods.
    pub pods: u64,
    /// Sum of the CPU requests, in millicores.
    pub cpu_millicores: u64,
    /// Sum of the memory requests, in bytes.
    pub memory_bytes: u64,
    /// Sum of the memory limits, in bytes.
    pub memory_limit_bytes: u64,
    /// Whether a container has no memory limit, so that the release can use more than that sum.
    pub is_memory_unlimited: bool,
    /// Sum of the data PVC sizes, in bytes.
    pub storage_bytes: u64,
}

/// A set of identical pods: their count, the values section that configures them, and the values
/// section of their built-in sidecar, if any.
pub(crate) type Workload = (u64, &'static str, Option<&'static str>);

/// The number at a path, or 0 if there is none.
pub(crate) fn count(values: &Value, path: &str) -> u64 {
    at(values, path).and_then(Value::as_u64).unwrap_or(0)
}

/// The number in a field of a values section, or 0 unless the section is enabled.
pub(crate) fn count_if_enabled(values: &Value, section: &str, field: &str) -> u64 {
    u64::from(values[section]["enabled"] == true) * count(&values[section], field)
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

/// The totals for complete, valid values of a built-in chart, given that chart's own workloads.
pub(crate) fn of(workloads: Vec<Workload>, values: &Value) -> ResourceTotals {
    let thousandths = |value: &Value| quantity::thousandths(&word(value));
    let mut totals = ResourceTotals::default();
    for (pods, name, sidecar) in workloads
        .into_iter()
        .chain(certificate_exporter(values))
        .chain(recorder(values))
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
            totals.is_memory_unlimited |= pods > 0 && limit("memory").is_none();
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
