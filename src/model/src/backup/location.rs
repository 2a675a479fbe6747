//! Where backups are stored: an S3-compatible bucket or a PVC.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::fields::NAME_OR_EMPTY_PATTERN;

/// Matches a relative path whose segments do not start with a dot, or the empty string.
pub const PATH_PATTERN: &str =
    "^([A-Za-z0-9_][A-Za-z0-9_.:=+@-]*(/[A-Za-z0-9_][A-Za-z0-9_.:=+@-]*)*/?)?$";
/// Matches an HTTP or HTTPS URL without credentials or a query, or the empty string.
pub const ENDPOINT_PATTERN: &str =
    r"^(https?://([A-Za-z0-9][A-Za-z0-9.-]*|\[[0-9A-Fa-f:]+\])(:[0-9]{1,5})?(/[A-Za-z0-9_.-]*)*)?$";
/// Matches a bucket or region name, or the empty string.
const WORD_PATTERN: &str = "^[A-Za-z0-9_.-]*$";
const LINE_PATTERN: &str = r"^[^\r\n]*$";

/// The kind of backup storage.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum StoreType {
    /// Amazon S3 or compatible object storage.
    #[default]
    #[schemars(extend("x-help-zh" = "Amazon S3 或兼容的对象存储"))]
    S3,
    /// An existing PVC.
    #[serde(rename = "PVC")]
    #[schemars(extend("x-help-zh" = "已有的 PVC"))]
    Pvc,
}

/// The S3 addressing style: the bucket name is in the host name or in the path.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum Addressing {
    /// `ENDPOINT/BUCKET`, as most self-hosted servers expect.
    #[default]
    #[schemars(extend("x-help-zh" = "ENDPOINT/BUCKET，多数自建服务使用"))]
    Path,
    /// `BUCKET.ENDPOINT`, as Alibaba Cloud OSS and Tencent COS require.
    #[schemars(extend("x-help-zh" = "BUCKET.ENDPOINT，阿里云 OSS 和腾讯云 COS 要求此方式"))]
    VirtualHost,
}

/// The source of the S3 credentials.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum Authentication {
    /// Access keys from a Secret.
    #[default]
    #[schemars(extend("x-help-zh" = "使用 Secret 中的访问密钥"))]
    Secret,
    /// Exchange a projected ServiceAccount token for a role (IRSA).
    #[schemars(extend("x-help-zh" = "用投射的 ServiceAccount 令牌换取角色（IRSA）"))]
    WebIdentity,
}

/// The checksum header of uploads.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum Checksum {
    /// SHA-256 for Amazon S3, and none for other services.
    #[default]
    #[schemars(extend("x-help-zh" = "Amazon S3 使用 SHA-256，其他服务不发送"))]
    Auto,
    /// Always send `x-amz-checksum-sha256`.
    #[serde(rename = "SHA256")]
    #[schemars(extend("x-help-zh" = "始终发送 x-amz-checksum-sha256"))]
    Sha256,
    /// Never send a checksum header.
    #[schemars(extend("x-help-zh" = "不发送校验和请求头"))]
    None,
}

/// An S3-compatible bucket.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub struct S3 {
    /// Name of an existing bucket.
    #[schemars(title = "Bucket", regex(pattern = WORD_PATTERN), length(max = 255))]
    #[schemars(extend("x-title-zh" = "存储桶", "x-help-zh" = "已有存储桶的名称。"))]
    #[schemars(extend("x-required" = true, "x-level" = "basic", "x-mutability" = "online"))]
    pub bucket: String,
    /// URL of the S3 API, without the bucket. Leave empty for Amazon S3.
    #[schemars(title = "Endpoint", regex(pattern = ENDPOINT_PATTERN), length(max = 255))]
    #[schemars(extend("x-title-zh" = "访问端点", "x-help-zh" = "S3 API 的 URL，不含存储桶。留空表示 Amazon S3。"))]
    #[schemars(extend("x-level" = "basic", "x-mutability" = "online"))]
    pub endpoint: String,
    /// Region of the bucket.
    #[schemars(title = "Region", regex(pattern = WORD_PATTERN), length(min = 1, max = 64))]
    #[schemars(extend("x-title-zh" = "区域", "x-help-zh" = "存储桶所在的区域。"))]
    #[schemars(extend("x-level" = "basic", "x-mutability" = "online"))]
    pub region: String,
    /// Whether the bucket is part of the path or of the host name.
    #[schemars(title = "Addressing style")]
    #[schemars(extend("x-title-zh" = "寻址方式", "x-help-zh" = "存储桶名称位于路径中还是主机名中。"))]
    #[schemars(extend("x-level" = "advanced", "x-mutability" = "online"))]
    pub addressing: Addressing,
    /// Source of the credentials. Node credentials from an instance metadata service are never used.
    #[schemars(title = "Credentials source")]
    #[schemars(extend("x-title-zh" = "凭据来源", "x-help-zh" = "凭据的来源。不会使用实例元数据服务提供的节点凭据。"))]
    #[schemars(extend("x-level" = "basic", "x-mutability" = "online"))]
    pub authentication: Authentication,
    /// Secret with `AWS_ACCESS_KEY_ID`, `AWS_SECRET_ACCESS_KEY` and optionally `AWS_SESSION_TOKEN`.
    #[schemars(title = "Credentials Secret", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-title-zh" = "凭据 Secret", "x-help-zh" = "包含 AWS_ACCESS_KEY_ID、AWS_SECRET_ACCESS_KEY 及可选 AWS_SESSION_TOKEN 的 Secret。"))]
    #[schemars(extend("x-visible-if" = ".authentication == Secret", "x-required" = true, "x-widget" = "secret", "x-level" = "basic", "x-mutability" = "online"))]
    pub secret_name: String,
    /// Role to assume. It must trust the Job's ServiceAccount.
    #[schemars(title = "Role ARN", regex(pattern = LINE_PATTERN), length(max = 2048))]
    #[schemars(extend("x-title-zh" = "角色 ARN", "x-help-zh" = "要扮演的角色，须信任 Job 的 ServiceAccount。"))]
    #[schemars(extend("x-visible-if" = ".authentication == WebIdentity", "x-required" = true, "x-level" = "basic", "x-mutability" = "online"))]
    pub role_arn: String,
    /// URL of the token service. Leave empty to use `endpoint` if that is set, or else AWS STS in the region.
    #[schemars(title = "STS endpoint", regex(pattern = ENDPOINT_PATTERN), length(max = 255))]
    #[schemars(extend("x-title-zh" = "STS 端点", "x-help-zh" = "令牌服务的 URL。留空时使用 endpoint，若其也为空则使用该区域的 AWS STS。"))]
    #[schemars(extend("x-visible-if" = ".authentication == WebIdentity", "x-level" = "expert", "x-mutability" = "online"))]
    pub sts_endpoint: String,
    /// Audience of the projected ServiceAccount token.
    #[schemars(title = "Token audience", regex(pattern = LINE_PATTERN), length(min = 1, max = 255))]
    #[schemars(extend("x-title-zh" = "令牌受众", "x-help-zh" = "投射的 ServiceAccount 令牌的 audience。"))]
    #[schemars(extend("x-visible-if" = ".authentication == WebIdentity", "x-level" = "expert", "x-mutability" = "online"))]
    pub audience: String,
    /// Secret whose `ca.crt` is trusted in addition to the public CAs.
    #[schemars(title = "CA Secret", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-title-zh" = "CA Secret", "x-help-zh" = "除公共 CA 外，还信任该 Secret 中的 ca.crt。"))]
    #[schemars(extend("x-widget" = "secret", "x-level" = "advanced", "x-mutability" = "online"))]
    pub ca_secret_name: String,
    /// URL of an HTTP proxy for S3 and STS requests, without credentials.
    #[schemars(title = "Proxy URL", regex(pattern = ENDPOINT_PATTERN), length(max = 255))]
    #[schemars(extend("x-title-zh" = "代理 URL", "x-help-zh" = "S3 和 STS 请求使用的 HTTP 代理地址，不含凭据。"))]
    #[schemars(extend("x-level" = "expert", "x-mutability" = "online"))]
    pub proxy_url: String,
    /// Checksum header of uploads. Buckets with Object Lock require one, and some services reject it.
    #[schemars(title = "Upload checksum")]
    #[schemars(extend("x-title-zh" = "上传校验和", "x-help-zh" = "上传请求的校验和请求头。启用对象锁定的存储桶要求提供，部分服务则会拒绝。"))]
    #[schemars(extend("x-level" = "expert", "x-mutability" = "online", "x-since" = "0.2.0"))]
    pub checksum: Checksum,
}

impl Default for S3 {
    fn default() -> Self {
        Self {
            bucket: String::new(),
            endpoint: String::new(),
            region: "us-east-1".to_owned(),
            addressing: Addressing::Path,
            authentication: Authentication::Secret,
            secret_name: String::new(),
            role_arn: String::new(),
            sts_endpoint: String::new(),
            audience: "sts.amazonaws.com".to_owned(),
            ca_secret_name: String::new(),
            proxy_url: String::new(),
            checksum: Checksum::Auto,
        }
    }
}

/// The storage location of backups, which several releases can share.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub struct Location {
    /// Kind of storage that holds the backups.
    #[serde(rename = "type")]
    #[schemars(title = "Storage type")]
    #[schemars(extend("x-title-zh" = "存储类型", "x-help-zh" = "存放备份的存储类型。"))]
    #[schemars(extend("x-level" = "basic", "x-mutability" = "online"))]
    pub kind: StoreType,
    /// Bucket and credentials.
    #[schemars(title = "S3")]
    #[schemars(extend("x-title-zh" = "S3", "x-help-zh" = "存储桶及凭据。"))]
    #[schemars(extend("x-visible-if" = ".type == S3"))]
    pub s3: S3,
    /// Name of an existing PVC in the release's namespace. The chart never deletes it.
    #[schemars(title = "PVC name", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-title-zh" = "PVC 名称", "x-help-zh" = "Release 所在命名空间中已有 PVC 的名称。chart 不会删除它。"))]
    #[schemars(extend("x-visible-if" = ".type == PVC", "x-required" = true, "x-level" = "basic", "x-mutability" = "online"))]
    pub claim_name: String,
    /// Directory in the bucket or volume. Backups are stored under `PREFIX/NAMESPACE/FULLNAME`.
    #[schemars(title = "Path prefix", regex(pattern = PATH_PATTERN), length(max = 255))]
    #[schemars(extend("x-title-zh" = "路径前缀", "x-help-zh" = "存储桶或卷中的目录。备份存放在 PREFIX/NAMESPACE/FULLNAME 下。"))]
    #[schemars(extend("x-level" = "advanced", "x-mutability" = "online"))]
    pub prefix: String,
}
