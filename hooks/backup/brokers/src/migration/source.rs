//! The addresses and credentials of the RabbitMQ cluster that is migrated from.

use std::fs;
use std::path::PathBuf;
use std::time::Duration;

use midships_backup::Result;
use midships_client_rabbitmq::{Client, Error};
use midships_engine::step::Problem;
use midships_model::rabbitmq::migration::Migration;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use secrecy::{ExposeSecret, SecretString};

use super::cluster::ManagementApi;

const TIMEOUT: Duration = Duration::from_mins(2);

/// The directories at which the Secrets for the source cluster are mounted.
#[derive(Debug)]
pub struct SourceSecretMounts {
    /// The directory with the file `password`, and optionally `username`.
    pub login: PathBuf,
    /// The directory with the TLS Secret. It has the same path in the Job and on every RabbitMQ
    /// node.
    pub tls: PathBuf,
}

impl Default for SourceSecretMounts {
    fn default() -> Self {
        Self {
            login: "/etc/midships-source".into(),
            tls: "/etc/midships-source-tls".into(),
        }
    }
}

pub(super) struct SourceCluster {
    pub cluster: ManagementApi,
    pub username: String,
    password: SecretString,
    amqp_url: String,
    tls_options: String,
}

pub(super) fn encode(text: &str) -> String {
    utf8_percent_encode(text, NON_ALPHANUMERIC).to_string()
}

fn explain(error: &Error) -> Problem {
    if let Some(401 | 403) = error.status() {
        return Problem::new(
            "migration.secretName",
            format!("the source rejected the login: {error}"),
            "correct migration.username and the password in the Secret; the user needs the tag administrator",
        );
    }
    Problem::new(
        "migration.managementUrl",
        format!("cannot query the source: {error}"),
        "check the host, the port (usually 15672), the CA, and that the source's NetworkPolicy admits this release's pods",
    )
}

fn amqp_url(settings: &Migration) -> String {
    if !settings.amqp_url.is_empty() {
        return settings.amqp_url.trim_end_matches('/').to_owned();
    }
    let (scheme, rest) = settings
        .management_url
        .split_once("://")
        .unwrap_or_default();
    let authority = rest.split('/').next().unwrap_or_default();
    let host = match authority.rsplit_once(':') {
        Some((host, port)) if !port.ends_with(']') => host,
        _ => authority,
    };
    format!("{}://{host}", scheme.replace("http", "amqp"))
}

impl SourceCluster {
    pub(crate) fn new(settings: &Migration, mounts: &SourceSecretMounts) -> Result<Self> {
        let missing = |field: &str, secret: &str, key: &str| {
            Problem::new(
                field,
                format!("Secret {secret} does not exist or has no key `{key}`"),
                format!("add the key to a Secret in the release's namespace, or correct {field}"),
            )
        };
        let read = |file: &str, field: &str, key: &str| {
            fs::read_to_string(mounts.login.join(file))
                .map(|text| text.trim_end_matches(['\r', '\n']).to_owned())
                .map_err(|_| missing(field, &settings.secret_name, key))
        };
        let password: SecretString =
            read("password", "migration.secretKey", &settings.secret_key)?.into();
        let username = match settings.username.as_str() {
            "" => read("username", "migration.username", "username")?,
            name => name.to_owned(),
        };
        let (amqp_url, is_https) = (
            amqp_url(settings),
            settings.management_url.starts_with("https:"),
        );
        let [ca, certificate, key] = ["ca.crt", "tls.crt", "tls.key"]
            .map(|file| fs::read_to_string(mounts.tls.join(file)).ok());
        let identity = certificate
            .zip(key)
            .map(|(certificate, key)| format!("{certificate}\n{key}"));
        let is_amqps = amqp_url.starts_with("amqps:");
        if ca.is_none() && (is_https || is_amqps) {
            return Err(missing(
                "migration.tlsSecretName",
                &settings.tls_secret_name,
                "ca.crt",
            ));
        }
        let directory = mounts.tls.display();
        let tls_options = [
            is_amqps.then(|| format!("&verify=verify_peer&customize_hostname_check=https&cacertfile={directory}/ca.crt")),
            (is_amqps && identity.is_some()).then(|| format!("&certfile={directory}/tls.crt&keyfile={directory}/tls.key")),
        ];
        let client = match ca.filter(|_| is_https) {
            Some(ca) => Client::with_tls(
                &username,
                password.clone(),
                TIMEOUT,
                &ca,
                identity.as_deref(),
            ),
            None => Client::new(&username, password.clone(), TIMEOUT),
        };
        let client = client.map_err(|error| {
            Problem::new(
                "migration.tlsSecretName",
                error,
                "store PEM certificates and keys",
            )
        })?;
        let (_, address) = settings
            .management_url
            .split_once("://")
            .unwrap_or_default();
        let address = address
            .trim_end_matches('/')
            .trim_end_matches("/api")
            .to_owned();
        Ok(Self {
            cluster: ManagementApi::new(client, vec![address], explain),
            username,
            password,
            amqp_url,
            tls_options: tls_options.into_iter().flatten().collect(),
        })
    }

    pub(crate) fn has_tls(&self) -> bool {
        !self.tls_options.is_empty()
    }

    /// Returns the AMQP URI of a source virtual host, including the password. Before RabbitMQ
    /// 4.3.6, a shovel compares certificate names literally, so `names_wildcard` makes it expect
    /// the wildcard name that covers the host.
    pub(crate) fn uri(&self, vhost: &str, names_wildcard: bool) -> String {
        let domain = self
            .amqp_url
            .split_once('.')
            .and_then(|(_, rest)| rest.split(':').next());
        let name = domain
            .filter(|_| names_wildcard)
            .map(|domain| format!("&server_name_indication=*.{domain}"));
        let login = format!(
            "://{}:{}@",
            encode(&self.username),
            encode(self.password.expose_secret())
        );
        let base = self.amqp_url.replacen("://", &login, 1);
        format!(
            "{base}/{}?connection_timeout=10000{}{}",
            encode(vhost),
            self.tls_options,
            name.unwrap_or_default()
        )
    }

    /// Removes the password from a server's message.
    pub(crate) fn redact(&self, text: &str) -> String {
        let password = self.password.expose_secret();
        text.replace(&encode(password), "PASSWORD")
            .replace(password, "PASSWORD")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_amqp_address_defaults_to_the_management_host() {
        for (management, amqp) in [
            ("http://old:15672/prefix/", "amqp://old"),
            ("https://old.example", "amqps://old.example"),
            ("http://[fd00::1]", "amqp://[fd00::1]"),
            ("http://[fd00::1]:80", "amqp://[fd00::1]"),
        ] {
            let settings = Migration {
                management_url: management.to_owned(),
                ..Migration::default()
            };
            assert_eq!(amqp_url(&settings), amqp);
        }
    }
}
