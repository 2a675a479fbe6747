//! The server's configuration: a JSON file that the chart renders from its values.

use std::num::NonZeroU32;
use std::path::{Path, PathBuf};

use serde::Deserialize;
use snafu::{ResultExt, Snafu, ensure};

/// Why a configuration cannot be used.
#[derive(Debug, Snafu)]
pub enum Error {
    /// The file cannot be read.
    #[snafu(display("--configuration: cannot read `{}`: {source}", path.display()))]
    Unread {
        /// The path of the configuration file.
        path: PathBuf,
        /// The I/O error.
        source: std::io::Error,
    },
    /// The file is not valid JSON, or has fields that this version does not accept.
    #[snafu(display("--configuration `{}`: {source}", path.display()))]
    Unfit {
        /// The path of the configuration file.
        path: PathBuf,
        /// The parse error.
        source: serde_json::Error,
    },
    /// `pathPrefix` is not a valid URL path.
    #[snafu(display(
        "invalid pathPrefix `{found}`; leave it empty, or use a path such as `/console` with no trailing slash"
    ))]
    Prefix {
        /// The configured prefix.
        found: String,
    },
}

/// The content of the `--configuration` file.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub struct Configuration {
    /// The URL path under which a reverse proxy forwards requests; empty for none.
    pub path_prefix: String,
    /// The namespaces to search for releases when the caller may not list them in all namespaces.
    pub namespaces: Vec<String>,
    /// The header in which a reverse proxy forwards the caller's token; empty to read no such header.
    pub token_header: String,
    /// The limits on connections and requests.
    pub limits: Limits,
    /// Whether and how callers may open a shell in a release's pods.
    pub terminal: TerminalSettings,
    /// The source of alerts and metrics.
    pub prometheus: PrometheusSettings,
}

/// Settings of the pod terminal.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub struct TerminalSettings {
    /// Whether callers may open terminals.
    pub enabled: bool,
    /// A session is closed after this long without input.
    pub idle_timeout_seconds: NonZeroU32,
    /// Origins that are accepted besides the request's own host.
    pub allowed_origins: Vec<String>,
}

impl Default for TerminalSettings {
    fn default() -> Self {
        Self {
            enabled: false,
            idle_timeout_seconds: NonZeroU32::new(600).unwrap_or(NonZeroU32::MIN),
            allowed_origins: Vec::new(),
        }
    }
}

/// How to reach Prometheus.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub struct PrometheusSettings {
    /// Base URL. Empty disables alerts and metrics.
    pub url: String,
    /// File with a bearer token.
    pub token_file: Option<PathBuf>,
    /// File with the CA certificates to trust instead of the public ones.
    pub ca_file: Option<PathBuf>,
}

/// The limits of one console process.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub struct Limits {
    /// The maximum number of concurrent connections. Further connections wait.
    pub connections: usize,
    /// The maximum number of concurrent watch, log and terminal streams. Further requests get status 503.
    pub watchers: usize,
    /// The average number of requests per second that one IP address may send. Further requests get status 429.
    pub requests_per_second: NonZeroU32,
    /// The maximum size of a request body.
    pub body_mebibytes: usize,
    /// The timeout of a request. It does not limit watch and log streams.
    pub request_seconds: u64,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            connections: 2_000,
            watchers: 1_000,
            requests_per_second: NonZeroU32::new(200).unwrap_or(NonZeroU32::MIN),
            body_mebibytes: 8,
            request_seconds: 30,
        }
    }
}

impl Configuration {
    /// Reads and validates a configuration file.
    ///
    /// # Errors
    /// When the file is unreadable or invalid.
    pub fn read(path: &Path) -> Result<Self, Error> {
        let text = std::fs::read(path).context(UnreadSnafu { path })?;
        let configuration: Self = serde_json::from_slice(&text).context(UnfitSnafu { path })?;
        let prefix = &configuration.path_prefix;
        let is_part = |part: &str| {
            let is_good = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_');
            !part.is_empty() && part.bytes().all(is_good)
        };
        let is_path = prefix
            .strip_prefix('/')
            .is_some_and(|parts| parts.split('/').all(is_part));
        ensure!(prefix.is_empty() || is_path, PrefixSnafu { found: prefix });
        Ok(configuration)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_prefix_is_a_path_or_nothing() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("configuration.json");
        let read = |text: &str| {
            std::fs::write(&path, text).unwrap();
            Configuration::read(&path).map_err(|error| error.to_string())
        };
        assert_eq!(read("{}").unwrap(), Configuration::default());
        assert_eq!(
            read(r#"{"pathPrefix":"/tools/console"}"#)
                .unwrap()
                .path_prefix,
            "/tools/console"
        );
        for wrong in ["/", "console", "/console/", "/a//b", "/{a}", "/a?b"] {
            let told = read(&format!(r#"{{"pathPrefix":"{wrong}"}}"#)).unwrap_err();
            assert!(told.starts_with("invalid pathPrefix"), "{wrong}: {told}");
        }
        assert!(
            read(r#"{"pathprefix":""}"#)
                .unwrap_err()
                .contains("unknown field")
        );
    }
}
