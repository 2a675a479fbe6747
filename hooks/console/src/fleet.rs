//! The Kubernetes clusters that the console shows, and which of the user's tokens is sent to each.

use std::path::Path;

use axum::http::Uri;
use base64::prelude::{BASE64_STANDARD, Engine};
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use serde::{Deserialize, Serialize};

use crate::cluster::KubernetesConnection;
use crate::configuration::PrometheusSettings;

/// The path prefix of Karmada's cluster proxy. The member cluster's name follows it.
const KARMADA: &str = "/apis/cluster.karmada.io/v1alpha1/clusters/";

/// The content of the `--fleet` file.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FleetConfiguration {
    name: String,
    #[serde(default)]
    site: String,
    pub(crate) clusters: Vec<RemoteCluster>,
}

/// The connection settings of a remote cluster in the fleet.
#[derive(Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub(crate) struct RemoteCluster {
    pub name: String,
    site: String,
    api_server: String,
    ca_certificate: String,
    share_sign_in: bool,
    pub prometheus: PrometheusSettings,
}

/// A cluster's entry in `/clusters.json`. That list needs no sign-in, so it omits the address.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct ClusterListEntry {
    pub name: String,
    site: String,
    /// The name of the cluster that the user signs in to for this entry. Requests to this entry's
    /// cluster carry the token from that sign-in.
    pub sign_in: String,
}

impl FleetConfiguration {
    /// Reads and validates a `--fleet` file.
    ///
    /// # Errors
    /// When it cannot be read, or a name is invalid or repeated.
    pub fn read(path: &Path) -> Result<Self, String> {
        let failed = |why: &dyn std::fmt::Display| format!("--fleet `{}`: {why}", path.display());
        let text = std::fs::read(path).map_err(|error| failed(&error))?;
        let fleet: Self = serde_json::from_slice(&text).map_err(|error| failed(&error))?;
        let names: Vec<_> = fleet
            .entries()
            .into_iter()
            .map(|entry| entry.name)
            .collect();
        for (index, name) in names.iter().enumerate() {
            let is_valid = name.starts_with(|first: char| first.is_ascii_alphanumeric())
                && name
                    .chars()
                    .all(|it| it.is_ascii_alphanumeric() || "._@:-".contains(it));
            if !is_valid || names[..index].contains(name) {
                return Err(failed(&format!(
                    "the cluster name `{name}` is repeated or invalid; use letters, digits and . _ @ : -"
                )));
            }
        }
        Ok(fleet)
    }

    /// Builds the entries of `/clusters.json`: the console's own cluster first, then the remote
    /// clusters.
    pub(crate) fn entries(&self) -> Vec<ClusterListEntry> {
        let entry = |name: &String, site: &String, sign_in: &String| ClusterListEntry {
            name: name.clone(),
            site: site.clone(),
            sign_in: sign_in.clone(),
        };
        let remotes = self.clusters.iter().map(|remote| {
            // Clusters behind the same Karmada control plane share one token. That is safe, because
            // Karmada's API server checks the token itself and does not pass it to the member
            // clusters.
            let mut peers = self.clusters.iter().filter(|other| !other.share_sign_in);
            let first = remote
                .control_plane()
                .and_then(|own| peers.find(|other| other.control_plane() == Some(own)));
            let sign_in = if remote.share_sign_in {
                &self.name
            } else {
                &first.unwrap_or(remote).name
            };
            entry(&remote.name, &remote.site, sign_in)
        });
        std::iter::once(entry(&self.name, &self.site, &self.name))
            .chain(remotes)
            .collect()
    }
}

impl RemoteCluster {
    /// The address of the Karmada control plane that proxies this cluster.
    fn control_plane(&self) -> Option<&str> {
        let (address, rest) = self.api_server.split_once(KARMADA)?;
        rest.trim_end_matches('/')
            .ends_with("/proxy")
            .then_some(address)
    }

    pub(crate) fn connect(&self) -> Result<KubernetesConnection, String> {
        let failed = |field: &str, why: &dyn std::fmt::Display| {
            format!("cluster {}: {field}: {why}", self.name)
        };
        let address: Uri = self
            .api_server
            .trim_end_matches('/')
            .parse()
            .map_err(|error| failed("apiServer", &error))?;
        // `kubectl proxy` serves plain HTTP on loopback.
        let is_loopback = matches!(address.host(), Some("127.0.0.1" | "[::1]"));
        if address.scheme_str() != Some("https") && !is_loopback {
            return Err(failed(
                "apiServer",
                &"it receives tokens, so use an https:// URL",
            ));
        }
        let authorities = self
            .authorities()
            .map_err(|why| failed("caCertificate", &why))?;
        let cluster = KubernetesConnection::trusting(address, authorities)
            .map_err(|error| failed("caCertificate", &error))?;
        Ok(cluster.named(&self.name, true))
    }

    fn authorities(&self) -> Result<Vec<Vec<u8>>, &'static str> {
        let given = self.ca_certificate.trim();
        if given.is_empty() {
            return Ok(webpki_root_certs::TLS_SERVER_ROOT_CERTS
                .iter()
                .map(|it| it.to_vec())
                .collect());
        }
        let pem = BASE64_STANDARD
            .decode(given.split_whitespace().collect::<String>())
            .unwrap_or_else(|_| given.into());
        let found: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(&pem)
            .map(|it| it.map(|it| it.to_vec()))
            .collect();
        found
            .ok()
            .filter(|found| !found.is_empty())
            .ok_or("no certificate found; use PEM, or a kubeconfig's certificate-authority-data")
    }
}
