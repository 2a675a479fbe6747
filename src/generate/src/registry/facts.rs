//! The template variables that are computed from a chart's values, and helpers that compute them.

use midships_model::fields::{Image, Resources, certificates};
use midships_model::rocketmq::access_control;
use serde::Serialize;
use serde_json::{Value, json};

/// The variables that template sources read, computed from a chart's values.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct TemplateFacts {
    /// The name of the product that the chart installs.
    pub product: &'static str,
    /// The product's version, for `appVersion`.
    pub app_version: String,
    /// A summary of what the chart's `NOTES.txt` prints.
    pub what_notes_say: &'static str,
    /// A summary of what `helm test` does, or `None` if the chart has no test.
    pub what_test_does: Option<&'static str>,
    /// The label for the total resource requests, which names the pods that are counted.
    pub who_asks: &'static str,
    /// The total CPU requests of those pods.
    pub requested_cpu: String,
    /// The total memory requests of those pods.
    pub requested_memory: String,
    /// The Helm expression for the Secret with which servers and operations authenticate, and the
    /// keys to mount from it. Null if the chart has no such Secret.
    pub credentials: Value,
    /// Further variables that only this chart's own sources read.
    #[serde(flatten)]
    pub own: Value,
}

/// Returns an image reference as the templates build it: `registry` is prepended unless the
/// repository already names a registry.
pub(super) fn reference(registry: &str, image: &Image) -> String {
    let Image {
        repository, tag, ..
    } = image;
    let first = repository.split_once('/').map(|(first, _)| first);
    let is_named = first.is_some_and(|first| first.contains(['.', ':']) || first == "localhost");
    if registry.is_empty() || is_named {
        format!("{repository}:{tag}")
    } else {
        format!("{registry}/{repository}:{tag}")
    }
}

/// Returns an image's tag without its digest.
pub(super) fn version(image: &Image) -> &str {
    let tag = image.tag.as_str();
    tag.split_once('@').map_or(tag, |(tag, _)| tag)
}

/// Returns the Helm expression for the Secret with the RocketMQ administrator's keys, and the keys
/// that the hook mounts.
pub(super) fn administrator() -> Value {
    json!({
        "secret": "$.Values.accessControl.secretName",
        "items": [
            { "key": access_control::ACCESS_KEY, "path": access_control::ACCESS_KEY },
            { "key": access_control::SECRET_KEY, "path": access_control::SECRET_KEY },
        ],
    })
}

/// Like [`administrator`], plus the accounts file if the brokers read one, so that the hook can
/// refuse a file that they could not read.
pub(super) fn administrator_and_accounts() -> Value {
    let mut credentials = administrator();
    if let Some(items) = credentials["items"].as_array_mut() {
        items.push(json!({
            "key": access_control::ACCOUNTS_KEY,
            "path": access_control::ACCOUNTS_KEY,
            "only": format!("or (hasPrefix \"{}\" $.Values.brokers.image.tag) (and (hasPrefix \"run,\" (toString $.args)) $.Values.accessControl.users)", access_control::READS_ACCOUNTS),
        }));
    }
    credentials
}

/// Returns the key names of a TLS Secret.
pub(super) fn secret_of_tls() -> Value {
    json!({
        "authorities": certificates::AUTHORITIES_KEY,
        "certificate": certificates::CERTIFICATE_KEY,
        "privateKey": certificates::PRIVATE_KEY,
    })
}

/// Sums the CPU and memory requests of containers, each given as a count and its resources.
pub(super) fn requested(parts: &[(u32, &Resources)]) -> (String, String) {
    let (cpu, memory) = parts
        .iter()
        .fold((0, 0), |(cpu, memory), (number, resources)| {
            let (number, requests) = (u64::from(*number), &resources.requests);
            (
                cpu + number * requests.cpu.thousandths().unwrap_or_default(),
                memory + number * requests.memory.mebibytes().unwrap_or_default(),
            )
        });
    (format!("{cpu}m"), format!("{memory}Mi"))
}
