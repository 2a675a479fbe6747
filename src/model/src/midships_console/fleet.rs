//! The `fleet` values, which list the Kubernetes clusters that the console shows.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::features::BASE_URL_PATTERN;
use crate::fields::NAME_OR_EMPTY_PATTERN;

/// The name of a cluster. It is a segment of URL paths.
const CLUSTER_NAME_PATTERN: &str = "^[A-Za-z0-9][A-Za-z0-9._@:-]*$";
/// The address of an API server. Only HTTPS is allowed, because it receives tokens.
const API_SERVER_PATTERN: &str =
    r"^https://([A-Za-z0-9.-]+|\[[0-9A-Fa-f:]+\])(:[0-9]{1,5})?(/[A-Za-z0-9._~:/-]*)?$";
/// Matches PEM certificates, their Base64 encoding as in a kubeconfig, or the empty string. A private key does not match.
const CA_PATTERN: &str = r"^\s*((-----BEGIN CERTIFICATE-----[A-Za-z0-9+/=\s]+-----END CERTIFICATE-----\s*)*|LS0tLS1CRUdJTiBDRVJU[A-Za-z0-9+/=\s]+)$";

/// Describes a pattern of the `fleet` fields, for validation errors.
#[must_use]
pub fn describe_fleet_pattern(pattern: &str) -> Option<&'static str> {
    Some(match pattern {
        CLUSTER_NAME_PATTERN => "letters, digits and . _ @ : -, starting with a letter or digit",
        API_SERVER_PATTERN => {
            "an HTTPS URL such as https://api.example.org:6443, without credentials or query"
        }
        CA_PATTERN => {
            "PEM certificates or a kubeconfig's certificate-authority-data, without a private key; or empty"
        }
        _ => return None,
    })
}

/// The other clusters that the console shows.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct FleetSettings {
    /// Name of the cluster that the console runs in. Printed commands use it as the kubeconfig context.
    #[schemars(title = "Name of this cluster", regex(pattern = CLUSTER_NAME_PATTERN), length(max = 100))]
    #[schemars(extend("x-title-zh" = "本集群名称", "x-help-zh" = "控制台所在集群的名称。页面给出的命令将其用作 kubeconfig 上下文。", "x-level" = "advanced", "x-mutability" = "restart", "x-since" = "0.3.0"))]
    pub name: String,
    /// Region or data center of the cluster that the console runs in.
    #[schemars(title = "Site of this cluster", length(max = 63))]
    #[schemars(extend("x-title-zh" = "本集群站点", "x-help-zh" = "控制台所在集群的地域或数据中心。", "x-level" = "advanced", "x-mutability" = "restart", "x-since" = "0.3.0"))]
    pub site: String,
    /// The other clusters. The console contacts only their API servers and their Prometheus servers.
    #[schemars(title = "Other clusters", length(max = 50))]
    #[schemars(extend("x-title-zh" = "其他集群", "x-help-zh" = "其他集群。控制台只访问它们的 API 服务器和 Prometheus。", "x-level" = "advanced", "x-mutability" = "restart", "x-since" = "0.3.0"))]
    pub clusters: Vec<RemoteCluster>,
}

impl Default for FleetSettings {
    fn default() -> Self {
        Self {
            name: "local".to_owned(),
            site: String::new(),
            clusters: Vec::new(),
        }
    }
}

/// Another Kubernetes cluster.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct RemoteCluster {
    /// Name of the cluster. Printed commands use it as the kubeconfig context.
    #[schemars(regex(pattern = CLUSTER_NAME_PATTERN), length(max = 100))]
    #[schemars(title = "Name", extend("x-title-zh" = "名称", "x-help-zh" = "集群的名称。页面给出的命令将其用作 kubeconfig 上下文。"))]
    pub name: String,
    /// Its region or data center.
    #[serde(default)]
    #[schemars(length(max = 63))]
    #[schemars(title = "Site", extend("x-title-zh" = "站点", "x-help-zh" = "集群所在的地域或数据中心。"))]
    pub site: String,
    /// URL of its API server, with an optional path such as that of Karmada's cluster proxy.
    #[schemars(regex(pattern = API_SERVER_PATTERN), length(max = 500))]
    #[schemars(title = "API server", extend("x-title-zh" = "API 服务器", "x-help-zh" = "API 服务器的 URL，可带路径，例如 Karmada 集群代理的路径。"))]
    pub api_server: String,
    /// CA certificate of the API server: PEM, or `certificate-authority-data` from a kubeconfig. Leave empty to trust public CAs.
    #[serde(default)]
    #[schemars(regex(pattern = CA_PATTERN), length(max = 8192))]
    #[schemars(title = "CA certificate", extend("x-title-zh" = "CA 证书", "x-help-zh" = "API 服务器的 CA 证书：PEM 格式，或 kubeconfig 中的 certificate-authority-data。留空则信任公共 CA。"))]
    pub ca_certificate: String,
    /// Send this cluster the token that users give for the console's own cluster. Its administrators could then use that token there.
    #[serde(default)]
    #[schemars(title = "Share the sign-in", extend("x-title-zh" = "共用登录", "x-help-zh" = "将用户为控制台所在集群提供的令牌发送给此集群。此集群的管理员因而可以在控制台所在集群使用该令牌。"))]
    pub share_sign_in: bool,
    /// Base URL of the Prometheus API with the metrics of this cluster only. Leave empty to hide its alerts and metrics.
    #[serde(default)]
    #[schemars(regex(pattern = BASE_URL_PATTERN), length(max = 500))]
    #[schemars(title = "Prometheus URL", extend("x-title-zh" = "Prometheus 地址", "x-help-zh" = "仅包含此集群指标的 Prometheus API 的基础 URL。留空则不显示其告警和指标。"))]
    pub prometheus_url: String,
    /// Secret with a bearer token for that Prometheus in the key `token`.
    #[serde(default)]
    #[schemars(regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(title = "Prometheus token Secret", extend("x-title-zh" = "Prometheus 令牌 Secret", "x-help-zh" = "在键 token 中保存该 Prometheus Bearer 令牌的 Secret。"))]
    pub prometheus_token_secret_name: String,
    /// Secret with the CA certificate of that Prometheus in the key `ca.crt`.
    #[serde(default)]
    #[schemars(regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(title = "Prometheus CA Secret", extend("x-title-zh" = "Prometheus CA Secret", "x-help-zh" = "在键 ca.crt 中保存该 Prometheus CA 证书的 Secret。"))]
    pub prometheus_ca_secret_name: String,
}
