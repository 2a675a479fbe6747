//! The administrator's keys, in the forms that RocketMQ reads.

use midships_client_rocketmq::Credentials;
use serde_json::json;

use crate::files;
use crate::outcome::Result;

const DIRECTORY: &str = "/config/credentials";
/// The application accounts of the Secret.
pub(super) const ACCOUNTS: &str = "/config/credentials/plain_acl.yml";

#[derive(Clone, PartialEq)]
pub(super) struct Keys {
    access: String,
    secret: String,
}

impl Keys {
    /// `None` without access control.
    pub(super) fn read() -> Result<Option<Self>> {
        let read = |key: &str| {
            let text = files::read(&format!("{DIRECTORY}/{key}"))
                .trim_end_matches(['\n', '\r'])
                .to_owned();
            let is_valid = !text.is_empty() && text.chars().all(|it| it.is_ascii_graphic());
            is_valid.then_some(text).ok_or_else(|| {
                format!("accessControl.secretName: the Secret's key {key} must exist, and contain only letters, digits and punctuation")
            })
        };
        if !files::exists(DIRECTORY) {
            return Ok(None);
        }
        Ok(Some(Self {
            access: read("accessKey")?,
            secret: read("secretKey")?,
        }))
    }

    pub(super) fn credentials(&self) -> Credentials {
        Credentials::new(self.access.clone(), self.secret.clone().into())
    }

    pub(super) fn json(&self) -> String {
        json!({"accessKey": self.access, "secretKey": self.secret}).to_string()
    }

    /// Two YAML entries, of which the second is indented.
    pub(super) fn yaml(&self, indentation: &str) -> String {
        format!(
            "accessKey: {}\n{indentation}secretKey: {}\n",
            json!(self.access),
            json!(self.secret)
        )
    }

    /// The accounts file of version 4, with the administrator before the Secret's accounts.
    pub(super) fn among(&self, accounts: &str) -> Result<String> {
        if self.access.len().min(self.secret.len()) < 7 {
            return Err("accessControl.secretName: this RocketMQ version requires an accessKey and a secretKey of at least 7 characters".into());
        }
        let entry = |indentation: &str| {
            format!(
                "{indentation}- {}{indentation}  admin: true\n",
                self.yaml(&format!("{indentation}  "))
            )
        };
        let lines: Vec<_> = accounts.trim_start_matches('\u{feff}').lines().collect();
        if lines.is_empty() {
            return Ok(format!("accounts:\n{}", entry("  ")));
        }
        let with_entry = || {
            let head = lines
                .iter()
                .position(|line| line.trim_end() == "accounts:")?;
            let (above, below) = lines.split_at(head + 1);
            let first = below
                .iter()
                .find(|line| !line.trim().is_empty() && !line.trim().starts_with('#'))?;
            let (indentation, _) = first
                .split_once("- ")
                .filter(|(before, _)| before.trim().is_empty())?;
            let is_single = lines
                .iter()
                .filter(|line| line.starts_with("accounts:"))
                .count()
                == 1;
            is_single.then(|| {
                format!(
                    "{}\n{}{}\n",
                    above.join("\n"),
                    entry(indentation),
                    below.join("\n")
                )
            })
        };
        with_entry().ok_or_else(|| "accessControl.secretName: plain_acl.yml must have one `accounts:` line followed by a block-style YAML list".into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_administrator_is_indented_like_the_first_account() {
        let keys = Keys {
            access: "administrator".to_owned(),
            secret: "a\"b#c:defg".to_owned(),
        };
        let entry = |by: &str| {
            format!(
                "{by}- accessKey: \"administrator\"\n{by}  secretKey: \"a\\\"b#c:defg\"\n{by}  admin: true\n"
            )
        };
        assert_eq!(
            keys.among("").unwrap(),
            format!("accounts:\n{}", entry("  "))
        );
        for (by, end) in [("", "\n"), ("    ", "\r\n")] {
            let given = format!("\u{feff}other: 1\naccounts: \n# note\n{by}- accessKey: shop\n")
                .replace('\n', end);
            let expected = format!(
                "other: 1\naccounts: \n{}# note\n{by}- accessKey: shop\n",
                entry(by)
            );
            assert_eq!(keys.among(&given).unwrap(), expected);
        }
        for invalid in [
            "accounts: []",
            "accounts:\nother: - 1",
            "accounts:\n- a: 1\naccounts:\n- a: 2",
        ] {
            assert!(keys.among(invalid).is_err(), "{invalid}");
        }
    }
}
