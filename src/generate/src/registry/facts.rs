//! The facts that templates read about a chart's values, and helpers that compute them.

use midships_model::fields::{Image, Resources, certificates};
use midships_model::rocketmq::access_control;
use serde::Serialize;
use serde_json::{Value, json};

/// What values of a chart amount to, for the template sources that all charts share and for its own.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Facts {
    /// What is installed.
    pub product: &'static str,
    /// Its version.
    pub app_version: String,
    /// What the notes of a release say.
    pub what_notes_say: &'static str,
    /// What `helm test` does; none where the chart has no test.
    pub what_test_does: Option<&'static str>,
    /// The beginning of the sentence about what all pods ask for.
    pub who_asks: &'static str,
    /// CPU that all pods ask for.
    pub requested_cpu: String,
    /// Memory that all pods ask for.
    pub requested_memory: String,
    /// The Secret with which servers and operations sign or log in, as an expression of Helm's, and what of it they are given; null where
    /// there is none.
    pub credentials: Value,
    /// What the chart's own sources read beside, by name.
    #[serde(flatten)]
    pub own: Value,
}

/// An image as its reference, as the templates make it: a registry goes before a repository that names none itself.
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

/// The version that an image's tag names: a tag may have a digest behind it.
pub(super) fn version(image: &Image) -> &str {
    let tag = image.tag.as_str();
    tag.split_once('@').map_or(tag, |(tag, _)| tag)
}

/// The Secret with an administrator's keys, as an expression of Helm's, and what of it the hook program is given.
pub(super) fn administrator() -> Value {
    json!({
        "secret": "$.Values.accessControl.secretName",
        "items": [
            { "key": access_control::ACCESS_KEY, "path": access_control::ACCESS_KEY },
            { "key": access_control::SECRET_KEY, "path": access_control::SECRET_KEY },
        ],
    })
}

/// The same, and the accounts where brokers read them from a file: the hook program refuses what they could not read.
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

/// The keys of a Secret with certificates.
pub(super) fn secret_of_tls() -> Value {
    json!({
        "authorities": certificates::AUTHORITIES_KEY,
        "certificate": certificates::CERTIFICATE_KEY,
        "privateKey": certificates::PRIVATE_KEY,
    })
}

/// The CPU and the memory that so many of each container ask for together.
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
