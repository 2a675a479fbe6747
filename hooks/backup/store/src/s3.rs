//! The only place that builds an S3 client.
//!
//! Without a credential provider, `object_store` queries the instance metadata service. [`Bucket`]
//! cannot be built without credentials, and their provider is always installed, so that never
//! happens.

use std::error::Error;
use std::time::Duration;

use object_store::aws::{AmazonS3, AmazonS3Builder, Checksum};
use object_store::client::{
    HttpClient, HttpConnector, HttpError, HttpErrorKind, HttpRequest, HttpResponse, HttpService,
};
use object_store::{BackoffConfig, ClientOptions, RetryConfig};
use reqwest::{Certificate, Url};

use crate::credentials::Credentials;

const READ_TIMEOUT: Duration = Duration::from_mins(1);
/// The lowest rate at which one part may be uploaded, in bytes per second.
const SLOWEST_UPLOAD: u64 = 16 << 10;
const LONGEST_UPLOAD: Duration = Duration::from_hours(2);

/// An S3-compatible bucket.
#[derive(Clone, Debug)]
pub struct Bucket {
    /// The bucket's name, without a path or endpoint.
    pub name: String,
    /// The URL of the API, without the bucket.
    pub endpoint: String,
    /// The region for request signatures.
    pub region: String,
    /// Whether the bucket is part of the host name instead of the path.
    pub is_virtual_host: bool,
    /// The access keys, or the role to assume, that sign each request.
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

/// `reqwest` counts its read timeout from the start of a request, which would cut off a long
/// upload. Requests with a body therefore use a separate client.
#[derive(Clone, Debug)]
struct S3HttpConnector {
    reads: reqwest::Client,
    uploads: reqwest::Client,
    read_timeout: Duration,
}

#[async_trait::async_trait]
impl HttpService for S3HttpConnector {
    async fn call(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        let sending = Duration::from_secs(request.body().content_length() as u64 / SLOWEST_UPLOAD);
        if sending.is_zero() {
            return self.reads.call(request).await;
        }
        tokio::time::timeout(self.read_timeout + sending, self.uploads.call(request))
            .await
            .map_err(|elapsed| HttpError::new(HttpErrorKind::Timeout, elapsed))?
    }
}

impl HttpConnector for S3HttpConnector {
    fn connect(&self, _: &ClientOptions) -> object_store::Result<HttpClient> {
        Ok(HttpClient::new(self.clone()))
    }
}

impl Bucket {
    pub(crate) fn is_amazon(&self) -> bool {
        let is_theirs = |host: &str| host.trim_end_matches(".cn").ends_with(".amazonaws.com");
        Url::parse(&self.endpoint).is_ok_and(|url| url.domain().is_some_and(is_theirs))
    }

    /// Whether the bucket goes into the host name. The regional endpoints of OSS and OBS accept nothing else.
    fn uses_virtual_host(&self, endpoint: &Url) -> bool {
        let labels: Vec<_> = endpoint.domain().unwrap_or_default().split('.').collect();
        self.is_virtual_host
            || match labels[..] {
                ["obs", _, "myhuaweicloud", "com"] => true,
                ["s3", region, "aliyuncs", "com"] | [region, "aliyuncs", "com"] => {
                    region.starts_with("oss-")
                }
                _ => false,
            }
    }

    pub(crate) fn connect(&self, checksums: bool) -> Result<AmazonS3, Box<dyn Error>> {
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
        let is_virtual_host = self.uses_virtual_host(&url);
        if is_virtual_host {
            let host = url
                .domain()
                .ok_or("virtual-host addressing needs a host name")?;
            url.set_host(Some(&format!("{}.{host}", self.name)))?;
        }
        let connector = self.connector(READ_TIMEOUT)?;
        let retry = RetryConfig {
            max_retries: 8,
            backoff: BackoffConfig {
                init_backoff: Duration::from_millis(500),
                max_backoff: Duration::from_secs(5),
                base: 3.0,
            },
            // The retry timeout counts from the start of a request, so it must be long enough to
            // resume a long download.
            retry_timeout: Duration::from_hours(24),
        };
        let mut builder = AmazonS3Builder::new();
        if checksums {
            builder = builder.with_checksum_algorithm(Checksum::SHA256);
        }
        Ok(builder
            .with_credentials(self.credentials.provider(&connector.reads))
            .with_http_connector(connector)
            .with_endpoint(url.as_str().trim_end_matches('/'))
            .with_virtual_hosted_style_request(is_virtual_host)
            .with_bucket_name(&self.name)
            .with_region(&self.region)
            .with_retry(retry)
            // Not every S3-compatible server has DeleteObjects.
            .with_disable_bulk_delete(true)
            .build()?)
    }

    fn connector(&self, read_timeout: Duration) -> reqwest::Result<S3HttpConnector> {
        Ok(S3HttpConnector {
            reads: self.http_client(read_timeout)?,
            uploads: self.http_client(LONGEST_UPLOAD)?,
            read_timeout,
        })
    }

    fn http_client(&self, read_timeout: Duration) -> reqwest::Result<reqwest::Client> {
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
            .read_timeout(read_timeout)
            .build()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn bucket(endpoint: String) -> Bucket {
        Bucket {
            name: "backups".to_owned(),
            endpoint,
            region: "test".to_owned(),
            is_virtual_host: false,
            credentials: Credentials::from_lookup("Secret", &|_| Some("x".to_owned())).unwrap(),
            authorities: Vec::new(),
            proxy: None,
        }
    }

    #[test]
    fn only_amazon_gets_checksums_by_default() {
        assert!(bucket(aws_endpoint("s3", "eu-central-1")).is_amazon());
        assert!(bucket(aws_endpoint("s3", "cn-north-1")).is_amazon());
        assert!(!bucket("https://s3.example".to_owned()).is_amazon());
    }

    #[test]
    fn only_regional_endpoints_that_need_it_get_the_bucket_in_the_host_name() {
        for (host, expected) in [
            ("obs.cn-north-4.myhuaweicloud.com", true),
            ("oss-cn-hangzhou-internal.aliyuncs.com", true),
            ("s3.oss-cn-hangzhou.aliyuncs.com", true),
            ("backups.oss-cn-hangzhou.aliyuncs.com", false),
            ("s3.example", false),
        ] {
            let url = Url::parse(&format!("https://{host}")).unwrap();
            let bucket = bucket(url.to_string());
            assert_eq!(bucket.uses_virtual_host(&url), expected, "{host}");
        }
    }

    #[tokio::test]
    async fn the_timeout_grows_with_the_body() {
        let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let bucket = bucket(format!("http://{}", silent.local_addr().unwrap()));
        let connector = bucket.connector(Duration::from_millis(20)).unwrap();
        let mut request = HttpRequest::new(vec![0; 16 << 10].into());
        *request.uri_mut() = bucket.endpoint.parse().unwrap();
        let began = std::time::Instant::now();
        assert_eq!(
            connector.call(request).await.unwrap_err().kind(),
            HttpErrorKind::Timeout
        );
        assert!(began.elapsed() >= Duration::from_secs(1));
    }
}
