//! Authenticated requests to individual nodes.

use std::time::Duration;

use reqwest::{
    Certificate, ClientBuilder, Identity, Method, RequestBuilder, Response, StatusCode, Url, header,
};
use secrecy::{ExposeSecret, SecretString};
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::Error;
use crate::array::ArrayReader;

/// Sends requests to any node of a cluster. Every method takes the node's `host:port`, and none retries.
#[derive(Clone, Debug)]
pub struct Client {
    http: reqwest::Client,
    scheme: &'static str,
    username: String,
    password: SecretString,
}

impl Client {
    /// Creates a client whose requests each end within `timeout`.
    ///
    /// # Errors
    /// When the HTTP client cannot be initialized.
    pub fn new(username: &str, password: SecretString, timeout: Duration) -> Result<Self, Error> {
        let builder = reqwest::Client::builder().tls_certs_only([]);
        Self::build(builder, "http", username, password, timeout)
    }

    /// Creates an HTTPS client that trusts only `ca`. `identity` is a client certificate with its private key. Both are PEM.
    ///
    /// # Errors
    /// When a certificate or key is invalid.
    pub fn with_tls(
        username: &str,
        password: SecretString,
        timeout: Duration,
        ca: &str,
        identity: Option<&str>,
    ) -> Result<Self, Error> {
        let invalid = |what: &str| Error::Invalid {
            why: format!("invalid {what}"),
        };
        let roots = Certificate::from_pem_bundle(ca.as_bytes()).unwrap_or_default();
        if roots.is_empty() {
            return Err(invalid("CA certificate"));
        }
        let mut builder = reqwest::Client::builder().tls_certs_only(roots);
        if let Some(pem) = identity {
            let identity = Identity::from_pem(pem.as_bytes());
            builder = builder
                .identity(identity.map_err(|_| invalid("client certificate or private key"))?);
        }
        Self::build(builder, "https", username, password, timeout)
    }

    fn build(
        builder: ClientBuilder,
        scheme: &'static str,
        username: &str,
        password: SecretString,
        timeout: Duration,
    ) -> Result<Self, Error> {
        // Install a rustls crypto provider, which reqwest needs even for plain HTTP. An error only
        // means that a provider is already installed.
        let _ = rustls::crypto::ring::default_provider().install_default();
        let http = builder
            .no_proxy()
            .redirect(reqwest::redirect::Policy::none())
            // Disable connection pooling. A restarted pod has a new IP, and a pooled connection to
            // the old IP would hang.
            .pool_max_idle_per_host(0)
            .connect_timeout(timeout.min(Duration::from_secs(3)))
            .timeout(timeout)
            .build()?;
        Ok(Self {
            http,
            scheme,
            username: username.to_owned(),
            password,
        })
    }

    /// Reads `/api/PATH`. The path segments are percent-encoded here.
    ///
    /// # Errors
    /// When the request fails or the response is not a `T`.
    pub async fn get<T: DeserializeOwned>(
        &self,
        address: &str,
        path: &[&str],
        query: &[(&str, &str)],
    ) -> Result<T, Error> {
        let response = send(self.request(Method::GET, address, path)?.query(query)).await?;
        Ok(serde_json::from_slice(&read(response).await?)?)
    }

    /// Posts JSON to `/api/PATH`. An empty response is returned as null.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn post(&self, address: &str, path: &[&str], body: &Value) -> Result<Value, Error> {
        let response = send(self.request(Method::POST, address, path)?.json(body)).await?;
        let bytes = read(response).await?;
        Ok(if bytes.is_empty() {
            Value::Null
        } else {
            serde_json::from_slice(&bytes)?
        })
    }

    /// Passes the entries of the array at `/api/PATH` to `visit` as they arrive.
    ///
    /// # Errors
    /// When the request fails or the response is not an array of objects.
    pub async fn for_each(
        &self,
        address: &str,
        path: &[&str],
        query: &[(&str, &str)],
        mut visit: impl FnMut(Value),
    ) -> Result<(), Error> {
        let mut response = send(self.request(Method::GET, address, path)?.query(query)).await?;
        let mut array = ArrayReader::default();
        while let Some(chunk) = response.chunk().await? {
            array.push(&chunk, &mut visit)?;
        }
        array.finish()
    }

    pub(crate) fn request(
        &self,
        method: Method,
        address: &str,
        path: &[&str],
    ) -> Result<RequestBuilder, Error> {
        let request = self.http.request(method, url(self.scheme, address, path)?);
        Ok(request.basic_auth(&self.username, Some(self.password.expose_secret())))
    }
}

fn url(scheme: &str, address: &str, path: &[&str]) -> Result<Url, Error> {
    // Reject names that are `.` or `..`. URL normalization drops such a path segment, so the
    // request would reach another object.
    if let Some(name) = path.iter().find(|name| matches!(**name, "." | "..")) {
        return Err(Error::Invalid {
            why: format!("the management API cannot address the name `{name}`"),
        });
    }
    let invalid = || Error::Invalid {
        why: format!("`{address}` is not a valid host:port"),
    };
    let mut url = Url::parse(&format!("{scheme}://{address}/api")).map_err(|_| invalid())?;
    url.path_segments_mut()
        .map_err(|()| invalid())?
        .extend(path);
    Ok(url)
}

/// Reads a response body up to a size limit. The limit protects a web console that serves many
/// users, because it calls pods that it cannot trust.
async fn read(mut response: Response) -> Result<Vec<u8>, Error> {
    const LIMIT_MEBIBYTES: usize = 32;
    let mut body = Vec::new();
    while let Some(chunk) = response.chunk().await? {
        if body.len() + chunk.len() > LIMIT_MEBIBYTES << 20 {
            return Err(Error::Invalid {
                why: format!("the response exceeds {LIMIT_MEBIBYTES} MiB"),
            });
        }
        body.extend_from_slice(&chunk);
    }
    Ok(body)
}

/// Sends a request, and repeats it under the node's `management.path_prefix` if there is one.
///
/// The prefix is discovered from the node's redirect instead of being configured, because it
/// differs between nodes during the rolling restart that changes it.
pub(crate) async fn execute(request: RequestBuilder) -> Result<Response, Error> {
    let (http, request) = request.build_split();
    let request = request?;
    let copy = request.try_clone();
    let response = http.execute(request).await?;
    let Some(mut copy) = copy.filter(|_| response.status() == StatusCode::NOT_FOUND) else {
        return Ok(response);
    };
    let root = http
        .get(copy.url().origin().ascii_serialization())
        .send()
        .await?;
    let location = root.headers().get(header::LOCATION);
    let Some(target) = location.and_then(|value| root.url().join(value.to_str().ok()?).ok()) else {
        return Ok(response);
    };
    // Take only the path from the redirect, so that credentials never go to another host.
    let path = format!(
        "{}{}",
        target.path().trim_end_matches('/'),
        copy.url().path()
    );
    copy.url_mut().set_path(&path);
    Ok(http.execute(copy).await?)
}

pub(crate) async fn send(request: RequestBuilder) -> Result<Response, Error> {
    let response = Box::pin(execute(request)).await?;
    let status = response.status();
    if status.is_success() {
        return Ok(response);
    }
    Err(Error::rejected(
        status,
        &String::from_utf8_lossy(&read(response).await?),
    ))
}

/// Sends a request and treats 404 as success, because there is nothing to do if the object is gone.
pub(crate) async fn send_if_present(request: RequestBuilder) -> Result<(), Error> {
    match send(request).await {
        Err(error) if error.status() != Some(404) => Err(error),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_stay_in_their_path_segment() {
        let encoded = url("http", "node:15672", &["queues", "/", "a b?c#%2F"]).unwrap();
        assert_eq!(encoded.path(), "/api/queues/%2F/a%20b%3Fc%23%252F");
        assert!(url("http", "node:15672", &["queues", "/", ".."]).is_err());
    }
}
