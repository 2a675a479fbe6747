//! The keys of a Secret with certificates, as cert-manager and `kubectl create secret tls` name them, and the fields that have
//! cert-manager issue one.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::NAME_OR_EMPTY_PATTERN;

/// The Secret key that holds the server certificate and any intermediate certificates.
pub const CERTIFICATE_KEY: &str = "tls.crt";
/// The Secret key that holds the certificate's private key.
pub const PRIVATE_KEY: &str = "tls.key";
/// The Secret key that holds the trusted CA certificates.
pub const AUTHORITIES_KEY: &str = "ca.crt";

/// Fields of `tls`.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct CertificateIssuance {
    /// The cert-manager issuer of a certificate with every name that the release needs.
    #[schemars(title = "Issuer")]
    #[schemars(extend("x-title-zh" = "签发者", "x-help-zh" = "cert-manager 签发者，用于签发包含该 Release 所需全部名称的证书。"))]
    pub issuer_ref: IssuerReference,
    /// More DNS names or IPv4 addresses for the issued certificate, such as those of a load balancer.
    #[schemars(
        title = "Extra certificate names",
        length(max = 64),
        inner(regex(pattern = CERTIFICATE_NAME_PATTERN), length(max = 253))
    )]
    #[schemars(extend("x-title-zh" = "证书附加名称", "x-help-zh" = "签发的证书中附加的 DNS 名称或 IPv4 地址，例如负载均衡器的名称。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.3.0"))]
    pub extra_names: Vec<String>,
    /// Lifetime of the issued certificate. cert-manager renews it after two thirds.
    #[schemars(title = "Certificate lifetime", range(min = 45, max = 3650))]
    #[schemars(extend("x-title-zh" = "证书有效期", "x-help-zh" = "签发的证书的有效期。cert-manager 在有效期过去三分之二时续期。", "x-unit" = "d", "x-mutability" = "online", "x-since" = "0.3.0", "x-level" = "expert"))]
    pub lifetime_days: u32,
}

impl Default for CertificateIssuance {
    fn default() -> Self {
        Self {
            issuer_ref: IssuerReference {
                name: String::new(),
                kind: "Issuer".to_owned(),
                group: "cert-manager.io".to_owned(),
            },
            extra_names: Vec::new(),
            lifetime_days: 365,
        }
    }
}

/// A cert-manager issuer.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct IssuerReference {
    /// Enables TLS with a certificate from this issuer, stored in `tls.secretName` or else `FULLNAME-tls`. The issuer must supply `ca.crt`.
    #[schemars(title = "Issuer name", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-title-zh" = "签发者名称", "x-help-zh" = "使用该签发者签发的证书启用 TLS。证书保存在 tls.secretName 中，未设置时为 FULLNAME-tls。签发者必须提供 ca.crt。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.3.0"))]
    pub name: String,
    /// `Issuer`, `ClusterIssuer`, or the kind of an external issuer.
    #[schemars(title = "Issuer kind", regex(pattern = KIND_PATTERN), length(max = 63))]
    #[schemars(extend("x-title-zh" = "签发者类型", "x-help-zh" = "Issuer、ClusterIssuer 或外部签发者的类型。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.3.0"))]
    pub kind: String,
    /// The API group of an external issuer.
    #[schemars(title = "Issuer API group", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-title-zh" = "签发者 API 组", "x-help-zh" = "外部签发者的 API 组。", "x-mutability" = "online", "x-since" = "0.3.0", "x-level" = "expert"))]
    pub group: String,
}

/// The kind of a Kubernetes object.
pub const KIND_PATTERN: &str = "^[A-Z][A-Za-z0-9]*$";

/// A DNS name in a certificate, or an IPv4 address.
pub const CERTIFICATE_NAME_PATTERN: &str = r"^(\*\.)?[a-z0-9]([a-z0-9.-]*[a-z0-9])?$";

/// Sets an empty `tls.secretName` if `tls.issuerRef` names a cert-manager issuer, as the templates do. The name is a placeholder, because
/// the release is not known here.
#[must_use]
pub fn with_issued_secret(mut values: Value) -> Value {
    let tls = &values["tls"];
    if tls["secretName"] == ""
        && tls["issuerRef"]["name"]
            .as_str()
            .is_some_and(|name| !name.is_empty())
    {
        values["tls"]["secretName"] = json!("FULLNAME-tls");
    }
    values
}
