//! The addresses and credentials of a release's servers.
//!
//! Secrets are read with the caller's permissions.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{Pod, Secret};
use midships_client_rocketmq::TrustedCas;
use midships_model::desired::DesiredRelease;
use midships_model::fields::certificates::AUTHORITIES_KEY;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use serde_json::Value;

use crate::api::{Api, ReleaseRef, Result, UserFacingError};
use crate::details::component_of;
use crate::places::PodRoutes;

/// A release with its pods and Secrets.
pub struct ReleaseConnectionInfo {
    pub(crate) desired: DesiredRelease<Value>,
    pods: Vec<Pod>,
    secrets: BTreeMap<String, Secret>,
    places: PodRoutes,
}

impl ReleaseConnectionInfo {
    pub(crate) async fn read(
        api: &dyn Api,
        place: &ReleaseRef,
        desired: DesiredRelease<Value>,
        pods: Vec<Pod>,
        mut secret_names: Vec<String>,
        places: PodRoutes,
    ) -> Result<Self> {
        let mut secrets = BTreeMap::new();
        secret_names.retain(|name| !name.is_empty());
        for name in secret_names {
            let secret = place.resources(api).get(&name).await?;
            secrets.insert(name, secret);
        }
        Ok(Self {
            desired,
            pods,
            secrets,
            places,
        })
    }

    /// Whether the caller had to read a Secret of the release for this.
    #[must_use]
    pub fn has_secrets(&self) -> bool {
        !self.secrets.is_empty()
    }

    pub(crate) fn places(&self) -> PodRoutes {
        self.places.clone()
    }

    /// Returns `POD:PORT` for each pod of a component, or an error if it has no pods.
    pub(crate) fn addresses(&self, component: &str, port: u16) -> Result<Vec<String>> {
        let addresses: Vec<_> = self
            .pods
            .iter()
            .filter(|pod| component_of(&pod.metadata).as_deref() == Some(component))
            .filter_map(|pod| Some(format!("{}:{port}", pod.metadata.name.as_ref()?)))
            .collect();
        if addresses.is_empty() {
            return Err(UserFacingError::conflict(format!(
                "this release has no {component} pod to query"
            )));
        }
        Ok(addresses)
    }

    /// Returns the value of key `entry` in a Secret. Only the Secrets that the product family lists
    /// in `Family::secrets` have been read.
    pub(crate) fn secret(&self, name: &str, entry: &str) -> Result<String> {
        key(
            self.secrets.get(name).unwrap_or(&Secret::default()),
            name,
            entry,
        )
    }

    /// The CA certificates, if the release uses TLS.
    pub(crate) fn authorities(&self) -> Result<Option<TrustedCas>> {
        let name = self.desired.view().tls_secret();
        if name.is_empty() {
            return Ok(None);
        }
        let text = self.secret(name, AUTHORITIES_KEY)?;
        let certificates: std::result::Result<Vec<_>, _> =
            CertificateDer::pem_slice_iter(text.as_bytes()).collect();
        let unusable = |why: &dyn std::fmt::Display| {
            let detail = format!(
                "Secret {name}: key `{AUTHORITIES_KEY}` has no valid CA certificate: {why}"
            );
            UserFacingError::conflict(detail)
        };
        let certificates = certificates.map_err(|error| unusable(&error))?;
        TrustedCas::new(certificates)
            .map(Some)
            .map_err(|error| unusable(&error))
    }
}

/// Returns the string at a JSON pointer, or an empty string if there is none.
pub(crate) fn text<'a>(values: &'a Value, pointer: &str) -> &'a str {
    values
        .pointer(pointer)
        .and_then(Value::as_str)
        .unwrap_or_default()
}

/// Iterates over a JSON array. Any other JSON value yields no items.
pub(crate) fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

/// Returns the non-empty UTF-8 text under a key of a Secret, without trailing newlines.
fn key(secret: &Secret, name: &str, key: &str) -> Result<String> {
    let content = secret.data.as_ref().and_then(|data| data.get(key));
    let text = content.and_then(|content| String::from_utf8(content.0.clone()).ok());
    let text = text
        .map(|text| text.trim_end_matches('\n').to_owned())
        .filter(|text| !text.is_empty());
    text.ok_or_else(|| {
        UserFacingError::conflict(format!(
            "Secret {name}: key `{key}` is missing, empty or not UTF-8"
        ))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_without_the_key_is_named_and_not_shown() {
        let secret: Secret =
            serde_json::from_value(serde_json::json!({"data": {"password": "czNjcmV0Cg=="}}))
                .unwrap();
        assert_eq!(key(&secret, "a", "password").unwrap(), "s3cret");
        let refusal = key(&secret, "a", "other").unwrap_err();
        assert!(refusal.detail.contains("`other`") && !refusal.detail.contains("s3cret"));
    }
}
