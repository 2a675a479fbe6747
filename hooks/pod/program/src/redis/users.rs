//! The ACL users of `authentication.users`. The chart declares them in comments of `redis.conf`, and mounts their Secrets.

use std::collections::{BTreeMap, BTreeSet};

use midships_client_redis::DECLARED;
use serde::{Deserialize, Serialize};

use super::passwords::{digest, trimmed};
use super::session::Session;
use super::settings::Settings;
use crate::outcome::Result;
use crate::{files, log};

const STATE: &str = "/run/redis/users";
pub(super) const DIRECTORY: &str = "/config/users";

/// On a Sentinel, the users can only discover the master.
const SENTINEL_RULES: &str = "&* +auth +hello +ping +info +role +client|setname +subscribe +psubscribe +unsubscribe +punsubscribe \
    +sentinel|get-master-addr-by-name +sentinel|master +sentinel|masters +sentinel|replicas +sentinel|slaves +sentinel|sentinels";

/// The users that the server has.
#[derive(Default, Deserialize, Serialize)]
pub(super) struct Users {
    is_sentinel: bool,
    rules: BTreeMap<String, String>,
    /// Those that have had their password from the shared Secret.
    shared: BTreeSet<String>,
    /// A digest of the commands that were last applied.
    applied: String,
}

/// A user's password files.
struct Passwords {
    current: String,
    previous: String,
    /// Whether the chart declares the user with a key of the shared Secret.
    has_key: bool,
}

impl Passwords {
    /// A password is accepted both as stored and without its trailing newline.
    fn hashes(&self) -> String {
        let mut hashes = vec![DECLARED.to_owned()];
        for stored in [&self.current, &self.previous]
            .into_iter()
            .flat_map(|file| std::fs::read(files::path(file)))
        {
            let password = trimmed(stored.clone());
            if !password.is_empty() {
                hashes.extend([password, stored].map(|bytes| format!("#{}", digest(&bytes))));
            }
        }
        hashes.join(" ")
    }
}

/// The rest of each `# user` or `# key` line, by the user's name.
fn declared(settings: &Settings, kind: &str) -> BTreeMap<String, String> {
    let lines = settings
        .values(kind)
        .map(|line| line.split_once(' ').unwrap_or((line, "")));
    lines
        .map(|(name, rest)| (name.to_owned(), rest.to_owned()))
        .collect()
}

fn is_off(rules: &str) -> bool {
    rules.split(' ').any(|rule| rule == "off")
}

impl Users {
    pub(super) fn current() -> Self {
        serde_json::from_str(&files::read(STATE)).unwrap_or_default()
    }

    fn save(&self) -> Result {
        files::write_private(STATE, &serde_json::to_string(self)?)
    }

    /// The names of those that are not declared as `off`.
    pub(super) fn enabled(&self) -> impl Iterator<Item = &String> {
        self.rules
            .iter()
            .filter_map(|(name, rules)| (!is_off(rules)).then_some(name))
    }

    /// A pod keeps its own mount of a user until it restarts.
    fn locate(&mut self, name: &str, keys: &BTreeMap<String, String>) -> Passwords {
        let [current, previous] = match keys.get(name) {
            Some(key) if !files::exists(&format!("{DIRECTORY}/current/{name}")) => {
                self.shared.insert(name.to_owned());
                [key.clone(), format!("previous-{key}")]
            }
            _ => [format!("current/{name}"), format!("previous/{name}")],
        };
        Passwords {
            current: format!("{DIRECTORY}/{current}"),
            previous: format!("{DIRECTORY}/{previous}"),
            has_key: keys.contains_key(name),
        }
    }

    fn definition(&self, rules: &str, passwords: &Passwords) -> String {
        let state = if is_off(rules) { "off" } else { "on" };
        format!(
            "{state} {} {}",
            passwords.hashes(),
            if self.is_sentinel {
                SENTINEL_RULES
            } else {
                rules
            }
        )
    }

    /// The configuration lines of a server that is about to start.
    pub(super) fn lines(settings: &Settings, is_sentinel: bool) -> Result<String> {
        let (rules, keys) = (declared(settings, "# user"), declared(settings, "# key"));
        let mut users = Self {
            is_sentinel,
            rules: rules.clone(),
            shared: Self::current().shared,
            applied: String::new(),
        };
        let mut lines = Settings::default();
        for (name, rules) in &rules {
            let passwords = users.locate(name, &keys);
            if files::size(&passwords.current) == 0 {
                log::say(&format!(
                    "warning: ACL user {name} cannot log in until its Secret has a password"
                ));
            }
            lines.add(&format!(
                "user {name} {}",
                users.definition(rules, &passwords)
            ));
        }
        users.save()?;
        Ok(lines.0)
    }

    /// Applies changed passwords, and all changes to the users of the shared Secret.
    pub(super) async fn refresh(server: &Session) -> Result {
        if !files::exists(DIRECTORY) || !files::exists(STATE) {
            return Ok(());
        }
        let (mut users, settings) = (Self::current(), Settings::declared());
        let (wanted, keys) = (declared(&settings, "# user"), declared(&settings, "# key"));
        let names: BTreeSet<_> = std::mem::take(&mut users.rules)
            .into_keys()
            .chain(keys.keys().cloned())
            .collect();
        let mut commands = Vec::new();
        for name in names {
            let (passwords, rules) = (
                users.locate(&name, &keys),
                wanted.get(&name).cloned().unwrap_or_default(),
            );
            let has_password = files::exists(&passwords.current);
            if rules.is_empty() && !has_password {
                commands.push(format!("ACL DELUSER {name}"));
                continue;
            }
            if passwords.has_key && has_password {
                commands.push(format!(
                    "ACL SETUSER {name} reset {}",
                    users.definition(&rules, &passwords)
                ));
            } else if passwords.has_key || !users.shared.contains(&name) {
                // Not for a user that has moved to a Secret of its own, which this pod does not mount.
                commands.push(format!(
                    "ACL SETUSER {name} resetpass {}",
                    passwords.hashes()
                ));
            }
            users.rules.insert(name, rules);
        }
        let applied = digest(commands.concat().as_bytes());
        if applied != users.applied {
            let words = |command: &String| command.split_whitespace().map(str::to_owned).collect();
            server
                .all_in_secret(&commands.iter().map(words).collect::<Vec<_>>())
                .await?;
            Self { applied, ..users }.save()?;
        }
        Ok(())
    }
}
