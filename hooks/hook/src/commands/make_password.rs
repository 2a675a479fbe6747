//! `make-password`: creates a Secret with a random password, unless it exists.

use std::collections::BTreeMap;
use std::time::Duration;

use clap::Args;
use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::Secret;
use k8s_openapi::api::rbac::v1::RoleBinding;
use midships_client_kubernetes::Client;
use midships_model::input::INIT_PASSWORD;
use midships_model::redis::authentication::PASSWORD_KEY;
use midships_model::rocketmq::access_control::{ACCESS_KEY, SECRET_KEY, name_stem};
use ring::rand::{SecureRandom, SystemRandom};
use serde_json::json;

use crate::kubernetes::connection::run_command;
use crate::output::context::job_name;
use crate::output::exit::Exit;
use crate::output::log;

/// The options of `make-password`, which name the Secret to create.
#[derive(Args, Debug)]
pub(crate) struct MakePasswordArguments {
    /// The names of the Secrets
    #[arg(value_name = "SECRET", required = true)]
    pub secrets: Vec<String>,
    /// Namespace of the Secrets
    #[arg(long, value_name = "NAME")]
    pub namespace: String,
    /// Full name of the release
    #[arg(long, value_name = "NAME")]
    pub cluster: String,
    /// Generate RocketMQ keys instead of a password
    #[arg(long)]
    pub keys: bool,
    /// Give the first Secret the content of this one
    #[arg(long, value_name = "SECRET")]
    pub first_from: Option<String>,
}

/// The number of random bytes in a password, which is encoded in hexadecimal.
const BYTES: usize = 32;

/// How long another release may take to generate its keys.
const SHARED_KEYS_SECONDS: u32 = 60;

/// The number of random bytes at the end of a RocketMQ user's name.
const NAME_BYTES: usize = 3;

/// Creates each Secret, unless it exists.
pub(crate) fn make(
    MakePasswordArguments {
        secrets,
        namespace,
        cluster,
        keys,
        first_from,
    }: &MakePasswordArguments,
) -> Exit {
    run_command(async {
        let client = Client::connect(Some(namespace)).await?;
        let mut shared = None;
        if let (Some(name), Some(own)) = (first_from, secrets.first())
            && client.get::<Secret>(own).await?.is_none()
        {
            shared = Some(shared_keys(&client, name, own).await?);
        }
        for secret in secrets {
            let data = shared.take().map_or_else(|| generated(secret, *keys), Ok)?;
            let names = data.keys().cloned().collect::<Vec<_>>().join(" and ");
            log::say(&if client.create_secret(secret, data, cluster).await? {
                format!("Secret {secret}: created with {names}")
            } else {
                format!("Secret {secret}: already exists, left unchanged")
            });
        }
        // Revoke this Job's own permissions now. The permission to create Secrets could be used to
        // obtain a token for any ServiceAccount, and the later hook that revokes it may never run.
        // Only the subjects are removed, because `helm install --wait` expects the RoleBinding to
        // exist.
        if let Some(job) = job_name().filter(|job| *job == format!("{cluster}-{INIT_PASSWORD}")) {
            let revoked = client
                .resources::<RoleBinding>()
                .patch(&job, json!({"subjects": null}));
            if let Err(error) = revoked.await {
                log::note(&format!(
                    "WARNING: this Job keeps its permissions until the next hook Job: {error}"
                ));
            }
        }
        Ok(Exit::Done)
    })
}

/// Reads the keys of another release, which may be installing at the same time. Other keys would lock this release's proxies out of it.
async fn shared_keys(
    client: &Client,
    name: &str,
    own: &str,
) -> Result<BTreeMap<String, ByteString>, String> {
    for _ in 0..SHARED_KEYS_SECONDS {
        let secret = client
            .get::<Secret>(name)
            .await
            .map_err(|error| error.to_string())?;
        if let Some(data) = secret.and_then(|secret| secret.data) {
            return Ok(data);
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
    Err(format!(
        "the release of the name servers has no Secret {name}. Set accessControl.secretName to its administrator's Secret, or to {own} for keys of its own"
    ))
}

/// The content of a new Secret. A RocketMQ user's name is unique, so that a transfer or a restore never meets another user of that name.
fn generated(secret: &str, has_keys: bool) -> Result<BTreeMap<String, ByteString>, String> {
    let entries = if has_keys {
        let name = format!("{}-{}", name_stem(secret), random(NAME_BYTES)?);
        vec![(ACCESS_KEY, name), (SECRET_KEY, random(BYTES)?)]
    } else {
        vec![(PASSWORD_KEY, random(BYTES)?)]
    };
    let entry = |(key, text): (&str, String)| (key.to_owned(), ByteString(text.into_bytes()));
    Ok(entries.into_iter().map(entry).collect())
}

/// Generates hexadecimal text with the operating system's random number generator.
fn random(count: usize) -> Result<String, String> {
    let mut bytes = vec![0; count];
    SystemRandom::new().fill(&mut bytes).map_err(|_| {
        "cannot generate a password: the system random number generator failed".to_owned()
    })?;
    Ok(hex::encode(bytes))
}

#[cfg(test)]
mod tests {
    use midships_model::rocketmq::access_control::{
        ACCESS_KEY_MARKS, SECRET_KEY_MARKS, is_credential,
    };

    use super::*;

    fn text(secret: &str, has_keys: bool, key: &str) -> String {
        String::from_utf8(generated(secret, has_keys).unwrap().remove(key).unwrap().0).unwrap()
    }

    #[test]
    fn two_passwords_differ_and_mean_nothing_to_a_shell_or_a_file() {
        let [one, other] = [(); 2].map(|()| text("a", false, PASSWORD_KEY));
        assert_ne!(one, other);
        assert_eq!(one.len(), 2 * BYTES);
        assert!(one.chars().all(|letter| letter.is_ascii_hexdigit()));
    }

    #[test]
    fn generated_keys_are_valid_and_unique_for_any_name() {
        for secret in ["a".to_owned(), "a".repeat(253)] {
            let [one, other] = [(); 2].map(|()| text(&secret, true, ACCESS_KEY));
            assert_ne!(one, other);
            assert!(
                one.len() >= 7 && is_credential(&one, ACCESS_KEY_MARKS),
                "{one}"
            );
            assert!(is_credential(
                &text(&secret, true, SECRET_KEY),
                SECRET_KEY_MARKS
            ));
        }
    }
}
