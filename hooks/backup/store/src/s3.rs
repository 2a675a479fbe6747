//! The only place that builds an S3 client.
//!
//! Without a credential provider, `object_store` asks the instance metadata service. [`Bucket`] cannot be built without
//! credentials, and their provider is always installed, so that branch is unreachable.

use std::error::Error;
use std::time::Duration;

use object_store::aws::{AmazonS3, AmazonS3Builder};
use object_store::client::{HttpClient, HttpConnector};
use object_store::{BackoffConfig, ClientOptions, RetryConfig};
use reqwest::{Certificate, Url};

use crate::credentials::Credentials;

/// An S3-compatible bucket.
#[derive(Clone, Debug)]
pub struct Bucket {
    /// Its name.
    pub name: String,
    /// The URL of the API, without the bucket.
    pub endpoint: String,
    /// The region for request signatures.
    pub region: String,
    /// Whether the bucket is part of the host name instead of the path.
    pub is_virtual_host: bool,
    /// The credentials.
    pub credentials: Credentials,
    /// PEM certificates to trust in addition to the public CAs.
    pub authorities: Vec<u8>,
    /// The URL of an HTTP proxy. Without one, `HTTPS_PROXY` and related variables apply.
    pub proxy: Option<String>,
}

/// The regional endpoint of an AWS service.
#[must_use]
pub fn aws_endpoint(service: &str, region: &str) -> String {
    let suffix = if region.starts_with("cn-") { ".cn" } else { "" };
    format!("https://{service}.{region}.amazonaws.com{suffix}")
}

#[derive(Debug)]
struct Connector(reqwest::Client);

impl HttpConnector for Connector {
    fn connect(&self, _: &ClientOptions) -> object_store::Result<HttpClient> {
        Ok(HttpClient::new(self.0.clone()))
    }
}

impl Bucket {
    pub(crate) fn connect(&self) -> Result<AmazonS3, Box<dyn Error>> {
        let is_word = |text: &str| {
            !text.is_empty()
                && text
                    .chars()
                    .all(|it| it.is_ascii_alphanumeric() || "._-".contains(it))
        };
        if !is_word(&self.name) || !is_word(&self.region) {
            return Err("the bucket or region name is invalid".into());
        }
        let url = Url::parse(&self.endpoint)
            .ok()
            .filter(|url| matches!(url.scheme(), "http" | "https"));
        let mut url = url.ok_or("the endpoint is not an http:// or https:// URL")?;
        if self.is_virtual_host {
            let host = url
                .domain()
                .ok_or("virtual-host addressing needs a host name")?;
            url.set_host(Some(&format!("{}.{host}", self.name)))?;
        }
        let client = self.http_client()?;
        let retry = RetryConfig {
            max_retries: 8,
            backoff: BackoffConfig {
                init_backoff: Duration::from_millis(500),
                max_backoff: Duration::from_secs(5),
                base: 3.0,
            },
            // This counts from the start of a request, and a long download must still be resumed.
            retry_timeout: Duration::from_hours(24),
        };
        Ok(AmazonS3Builder::new()
            .with_credentials(self.credentials.provider(&client))
            .with_http_connector(Connector(client))
            .with_endpoint(url.as_str().trim_end_matches('/'))
            .with_virtual_hosted_style_request(self.is_virtual_host)
            .with_bucket_name(&self.name)
            .with_region(&self.region)
            .with_retry(retry)
            // Not every S3-compatible server has DeleteObjects.
            .with_disable_bulk_delete(true)
            .build()?)
    }

    fn http_client(&self) -> reqwest::Result<reqwest::Client> {
        // This fails only if a provider is already installed.
        let _ = rustls::crypto::ring::default_provider().install_default();
        let mut roots = Certificate::from_pem_bundle(&self.authorities)?;
        for root in webpki_root_certs::TLS_SERVER_ROOT_CERTS {
            roots.push(Certificate::from_der(root)?);
        }
        let mut builder = reqwest::Client::builder();
        if let Some(url) = &self.proxy {
            builder = builder.proxy(reqwest::Proxy::all(url)?);
        }
        builder
            .tls_certs_only(roots)
            .redirect(reqwest::redirect::Policy::none())
            .connect_timeout(Duration::from_secs(10))
            .read_timeout(Duration::from_mins(1))
            .build()
    }
}
