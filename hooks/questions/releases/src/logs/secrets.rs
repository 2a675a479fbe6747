//! Finds the secrets of a release, so that they can be masked wherever they appear.

use std::collections::BTreeSet;

use futures::future::BoxFuture;
use futures::future::join_all;
use k8s_openapi::api::core::v1::{Pod, Secret};
use serde_json::{Value, json};

use super::patterns::is_credential;
use super::redactor::Redactor;
use crate::api::{Api, ReleaseRef};
use crate::partial::{UnreadablePart, value_or_record};

/// Keys of Secrets whose values are not secret, and are needed to read a log.
const PUBLIC_KEYS: [&str; 6] = ["username", "host", "port", "type", "ca.crt", "tls.crt"];

/// Whether the value under this key of a Secret is to be masked.
#[must_use]
pub fn is_secret_key(key: &str) -> bool {
    !PUBLIC_KEYS.contains(&key)
}

/// Builds a redactor for the Secrets that a release's values and pods refer to. Also returns the
/// resources that the caller could not read.
pub async fn redactor(api: &dyn Api, place: &ReleaseRef) -> (Redactor, Vec<UnreadablePart>) {
    read(api, place).await
}

fn read<'a>(
    api: &'a dyn Api,
    place: &'a ReleaseRef,
) -> BoxFuture<'a, (Redactor, Vec<UnreadablePart>)> {
    Box::pin(async move {
        let (applied, pods) = futures::join!(place.applied(api), place.objects::<Pod>(api));
        let mut unknown = Vec::new();
        let sources = json!([
            value_or_record("Secrets named in the values", applied, &mut unknown)
                .map(|it| it.desired.values),
            value_or_record("Secrets of the pods", pods, &mut unknown),
        ]);
        let (mut redactor, mut names) = (Redactor::default(), BTreeSet::new());
        collect(&sources, &mut names, &mut redactor);
        names.retain(|name| !name.is_empty() && !name.starts_with("sh.helm.release."));
        let read = names
            .iter()
            .map(|name| place.resources::<Secret>(api).get(name));
        let read: Vec<_> = read.collect();
        for (name, secret) in names.iter().zip(join_all(read).await) {
            if secret.as_ref().is_err_and(|refusal| refusal.status == 404) {
                continue;
            }
            let secret = value_or_record(&format!("Secret {name}"), secret, &mut unknown);
            for (key, value) in secret.and_then(|secret| secret.data).unwrap_or_default() {
                if is_secret_key(&key) {
                    redactor.add_secret(&value.0);
                }
            }
        }
        (redactor, unknown)
    })
}

/// Collects the names of Secrets, and the literal values of variables that are named like credentials.
fn collect<'a>(value: &'a Value, names: &mut BTreeSet<&'a str>, redactor: &mut Redactor) {
    if let (Some(name), Some(literal)) = (value["name"].as_str(), value["value"].as_str())
        && is_credential(name)
    {
        redactor.add_secret(literal.as_bytes());
    }
    for (key, field) in value.as_object().into_iter().flatten() {
        if key == "secretName" || key.ends_with("SecretName") {
            names.extend(field.as_str());
        } else if ["secret", "secretRef", "secretKeyRef"].contains(&key.as_str()) {
            names.extend(field["name"].as_str());
        }
        collect(field, names, redactor);
    }
    for item in value.as_array().into_iter().flatten() {
        collect(item, names, redactor);
    }
}
