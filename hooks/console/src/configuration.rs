//! What the server is told when it starts: a file of JSON, which the chart makes of its values.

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
        /// The file.
        path: PathBuf,
        /// Why.
        source: std::io::Error,
    },
    /// The file has other fields than this version knows.
    #[snafu(display("--configuration `{}`: {source}", path.display()))]
    Unfit {
        /// The file.
        path: PathBuf,
        /// What is wrong.
        source: serde_json::Error,
    },
    /// The prefix is no path.
    #[snafu(display(
        "invalid pathPrefix `{found}`; leave it empty, or use a path such as `/console` with no trailing slash"
    ))]
    Prefix {
        /// What was found.
        found: String,
    },
}

/// What the server is told.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub struct Configuration {
    /// The path under which a proxy hands requests on; empty for none.
    pub path_prefix: String,
    /// Where releases are looked for when a caller may not look everywhere.
    pub namespaces: Vec<String>,
    /// The header in which a reverse proxy hands on the caller's token; empty: none is read.
    pub token_header: String,
    /// What one server takes on.
    pub limits: Limits,
    /// The pod terminal.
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

/// What one server takes on.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub struct Limits {
    /// Connections at a time; others wait.
    pub connections: usize,
    /// Callers at a time who watch a release or follow a log; others are told to come back.
    pub watchers: usize,
    /// Requests that one address may make in a second, on average; others are told to come back.
    pub requests_per_second: NonZeroU32,
    /// The largest body of a request.
    pub body_mebibytes: usize,
    /// How long a request may take, unless it is watched or followed.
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
    /// Reads a file.
    ///
    /// # Errors
    /// When it cannot be read, or has a mistake.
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
