//! `make-password`: creates a Secret with a random password, unless it exists.

use clap::Args;
use k8s_openapi::api::rbac::v1::RoleBinding;
use midships_client_kubernetes::Client;
use midships_model::input::INIT_PASSWORD;
use midships_model::redis::authentication::PASSWORD_KEY;
use ring::rand::{SecureRandom, SystemRandom};
use secrecy::SecretString;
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
}

/// The number of random bytes in a password, which is encoded in hexadecimal.
const BYTES: usize = 32;

/// Creates each Secret, unless it exists.
pub(crate) fn make(
    MakePasswordArguments {
        secrets,
        namespace,
        cluster,
    }: &MakePasswordArguments,
) -> Exit {
    run_command(async {
        let client = Client::connect(Some(namespace)).await?;
        for secret in secrets {
            log::say(&if client
                .create_secret(secret, PASSWORD_KEY, &random()?, cluster)
                .await?
            {
                format!("Secret {secret}: created with a random password in key `{PASSWORD_KEY}`")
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

/// Generates a password with the operating system's random number generator.
fn random() -> Result<SecretString, String> {
    let mut bytes = [0; BYTES];
    SystemRandom::new().fill(&mut bytes).map_err(|_| {
        "cannot generate a password: the system random number generator failed".to_owned()
    })?;
    Ok(hex::encode(bytes).into())
}

#[cfg(test)]
mod tests {
    use secrecy::ExposeSecret;

    use super::*;

    #[test]
    fn two_passwords_differ_and_mean_nothing_to_a_shell_or_a_file() {
        let passwords = [random().unwrap(), random().unwrap()];
        let [one, other] = passwords.each_ref().map(ExposeSecret::expose_secret);
        assert_ne!(one, other);
        assert_eq!(one.len(), 2 * BYTES);
        assert!(one.chars().all(|letter| letter.is_ascii_hexdigit()));
    }
}
