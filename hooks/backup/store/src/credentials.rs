//! The two sources of S3 credentials: access keys, and a projected token that is exchanged at STS.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use jiff::{SignedDuration, Timestamp};
use midships_engine::step::Problem;
use object_store::aws::{AwsCredential, AwsCredentialProvider};
use object_store::{CredentialProvider, StaticCredentialProvider};
use serde::Deserialize;
use tokio::sync::Mutex;

use crate::Result;

/// The shortest session that STS grants, assumed if a response has no expiry.
const SHORTEST_SESSION: SignedDuration = SignedDuration::from_mins(15);
const REFRESH: SignedDuration = SignedDuration::from_mins(10);
/// Keys are renewed at least this long before they expire.
const MARGIN: SignedDuration = SignedDuration::from_mins(5);
/// The interval between failed renewals, while the old keys are still valid.
const COOLDOWN: SignedDuration = SignedDuration::from_secs(30);
const RETRY_MILLISECONDS: [u64; 5] = [250, 1_000, 2_000, 4_000, 8_000];

type BoxedError = Box<dyn std::error::Error + Send + Sync>;

/// Explicit S3 credentials. There is deliberately no variant for anonymous access or for discovery.
#[derive(Clone, Debug)]
pub enum Credentials {
    /// A static access key ID and secret access key.
    Keys(Arc<StaticCredentialProvider<AwsCredential>>),
    /// A role that is assumed with a token.
    WebIdentity(WebIdentityRole),
}

/// The arguments of `AssumeRoleWithWebIdentity`.
#[derive(Clone, Debug)]
pub struct WebIdentityRole {
    /// The role's ARN.
    pub arn: String,
    /// The path of the projected ServiceAccount token, which the kubelet rotates.
    pub token_file: PathBuf,
    /// The URL of the token service.
    pub endpoint: String,
}

impl Credentials {
    /// Reads access keys from a mounted Secret.
    ///
    /// # Errors
    /// When a key is missing or empty. `origin` names the Secret in the message.
    pub fn from_directory(directory: &Path, origin: &str) -> Result<Self> {
        Self::from_lookup(origin, &|key| {
            std::fs::read_to_string(directory.join(key)).ok()
        })
    }

    /// Looks access keys up by their standard variable names.
    ///
    /// # Errors
    /// When a key is missing, empty or unfit for an HTTP header.
    pub fn from_lookup(origin: &str, lookup: &dyn Fn(&str) -> Option<String>) -> Result<Self> {
        let problem = |key: &str, flaw: &str| {
            Problem::new(
                origin,
                format!("{key} {flaw}"),
                "provide AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, then retry",
            )
        };
        let optional = |key: &str| match lookup(key).as_deref().map(str::trim) {
            None | Some("") => Ok(None),
            Some(text) if text.contains(char::is_control) || !text.is_ascii() => {
                Err(problem(key, "is not one line of ASCII"))
            }
            Some(text) => Ok(Some(text.to_owned())),
        };
        let required =
            |key: &str| optional(key)?.ok_or_else(|| problem(key, "is missing or empty"));
        Ok(Self::Keys(Arc::new(StaticCredentialProvider::new(
            AwsCredential {
                key_id: required("AWS_ACCESS_KEY_ID")?,
                secret_key: required("AWS_SECRET_ACCESS_KEY")?,
                token: optional("AWS_SESSION_TOKEN")?,
            },
        ))))
    }

    pub(crate) fn provider(&self, client: &reqwest::Client) -> AwsCredentialProvider {
        match self {
            Self::Keys(keys) => keys.clone(),
            Self::WebIdentity(role) => Arc::new(TokenExchange {
                role: role.clone(),
                client: client.clone(),
                cached: Mutex::default(),
            }),
        }
    }
}

/// Exchanges the token for temporary keys, and caches them. The exchange in `object_store` is only
/// available as part of a discovery chain that ends at the instance metadata service.
#[derive(Debug)]
struct TokenExchange {
    role: WebIdentityRole,
    client: reqwest::Client,
    cached: Mutex<Option<TemporaryKeys>>,
}

#[derive(Debug)]
struct TemporaryKeys {
    keys: Arc<AwsCredential>,
    renew: Timestamp,
    expires: Timestamp,
}

/// The response of STS to `AssumeRoleWithWebIdentity`.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct AssumeRoleResponse {
    assume_role_with_web_identity_result: AssumeRoleResult,
}

/// The `AssumeRoleWithWebIdentityResult` element of an STS response.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct AssumeRoleResult {
    credentials: SessionCredentials,
}

/// The temporary access keys in an STS response.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct SessionCredentials {
    access_key_id: String,
    secret_access_key: String,
    #[serde(rename = "SessionToken")]
    token: String,
    expiration: Option<String>,
}

impl TokenExchange {
    /// Retries a transient failure after each of the delays.
    async fn assume(&self, delays: &[u64]) -> std::result::Result<TemporaryKeys, BoxedError> {
        let WebIdentityRole {
            arn,
            token_file,
            endpoint,
        } = &self.role;
        let token = std::fs::read_to_string(token_file)
            .map_err(|error| format!("cannot read {}: {error}", token_file.display()))?;
        let parameters = [
            ("Action", "AssumeRoleWithWebIdentity"),
            ("Version", "2011-06-15"),
            ("RoleSessionName", "midships-backup"),
            ("RoleArn", arn),
            ("WebIdentityToken", token.trim()),
        ];
        // The token goes in the body, because error messages quote the URL.
        let encoded = reqwest::Url::parse_with_params(endpoint, parameters)?;
        let send = || async {
            let response = self
                .client
                .post(endpoint)
                .header("content-type", "application/x-www-form-urlencoded")
                .body(encoded.query().unwrap_or_default().to_owned())
                .send()
                .await?;
            reqwest::Result::Ok((response.status(), response.text().await?))
        };
        let mut result = send().await;
        for delay in delays {
            if result
                .as_ref()
                .is_ok_and(|(status, text)| !is_transient(*status, text))
            {
                break;
            }
            tokio::time::sleep(Duration::from_millis(*delay)).await;
            result = send().await;
        }
        let (status, text) = result?;
        if !status.is_success() {
            return Err(format!(
                "cannot assume {arn}: {status}: {}",
                text.replace(token.trim(), "TOKEN")
            )
            .into());
        }
        let response: AssumeRoleResponse = quick_xml::de::from_str(&text)?;
        let session = response.assume_role_with_web_identity_result.credentials;
        let now = Timestamp::now();
        let expires = session
            .expiration
            .and_then(|text| text.parse().ok())
            .filter(|time| *time > now)
            .unwrap_or(now + SHORTEST_SESSION);
        Ok(TemporaryKeys {
            keys: Arc::new(AwsCredential {
                key_id: session.access_key_id,
                secret_key: session.secret_access_key,
                token: Some(session.token),
            }),
            renew: (now + REFRESH).min(expires - MARGIN),
            expires,
        })
    }
}

/// STS reports throttling and an unreachable identity provider with status 400.
fn is_transient(status: reqwest::StatusCode, text: &str) -> bool {
    status.is_server_error()
        || status == reqwest::StatusCode::TOO_MANY_REQUESTS
        || ["<Code>Throttling", "<Code>IDPCommunicationError"]
            .iter()
            .any(|code| text.contains(code))
}

#[async_trait::async_trait]
impl CredentialProvider for TokenExchange {
    type Credential = AwsCredential;

    async fn get_credential(&self) -> object_store::Result<Arc<AwsCredential>> {
        let mut cached = self.cached.lock().await;
        let now = Timestamp::now();
        if let Some(grant) = cached
            .as_mut()
            .filter(|grant| now + COOLDOWN < grant.expires)
        {
            if now >= grant.renew {
                match self.assume(&[]).await {
                    Ok(renewed) => *grant = renewed,
                    Err(_) => grant.renew = Timestamp::now() + COOLDOWN,
                }
            }
            return Ok(grant.keys.clone());
        }
        let grant = self.assume(&RETRY_MILLISECONDS).await.map_err(|source| {
            object_store::Error::Generic {
                store: "STS",
                source,
            }
        })?;
        Ok(cached.insert(grant).keys.clone())
    }
}
