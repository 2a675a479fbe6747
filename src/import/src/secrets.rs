//! Keeps credentials out of the output.
//!
//! The tables never copy a password field. This module covers free-form values, such as annotations, variables and sidecars.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::directives::unquoted;
use crate::key::InputKey;
use crate::table::is_one_of;

const SENSITIVE: &str = "requirep* *password* *passwd* *passphrase* *passcode *psw *dsn *webhook *webhookurl *pass *pwd *pw *secret *secretkey *token *cookie *credential *credentials *apikey *accesskey *privatekey *licensekey *auth *authorization \
    *accountkey *accesssignature *connectionstring *masterkey *signingkey *encryptionkey *sharedkey *subscriptionkey *appkey";
/// Patterns for the tokens and webhook URLs of common services.
const ISSUED: &str = "ghp_* gho_* ghs_* github_pat_* glpat-* xoxb-* xoxp-* sk_live_* AKIA* eyJ* *hooks.slack.com/services/*";
/// Fields that take arbitrary text.
const FREE_FORM: &str = "*/* *.env[] *.sidecars[] *.initContainers[] *.volumes[] *.jvmOptions[] *.modules[] *.advancedConfig";
/// Passwords that are also ordinary words in values files. The import does not look for copies of
/// these, because the same word under another key reveals nothing.
const ORDINARY: &str = "redis valkey rabbit rabbitmq rocketmq guest admin user test password secret default true false";

/// Whether the name of a key, variable or flag suggests that its value is a credential.
pub(crate) fn is_sensitive(name: &str) -> bool {
    let letters = name
        .to_ascii_lowercase()
        .replace(|c: char| !c.is_ascii_alphabetic(), "");
    let is_reference = is_one_of(
        &letters,
        "*existing* *file *files *path *module *passthrough",
    ) || is_one_of(name, "*/auth-secret */auth-tls-secret");
    !is_reference
        && (is_one_of(&letters, SENSITIVE)
            || is_one_of(name, "*_KEY *SECRET_* *PASS_* *TOKEN_* *_HEADERS *_LICENSE"))
}

/// Whether text has an address with credentials, before its host or in its query.
pub(crate) fn has_userinfo(text: &str) -> bool {
    let has_login = |word: &str| {
        word.split_once('@')
            .is_some_and(|(login, host)| login.contains(':') && !host.starts_with("sha256:"))
    };
    let is_secret = |pair: &str| {
        pair.split_once('=')
            .is_some_and(|(name, _)| is_sensitive(name) || is_one_of(name, "key sig signature"))
    };
    text.split("://")
        .skip(1)
        .any(|rest| rest.contains('@') || rest.split(['?', '&']).skip(1).any(is_secret))
        || text.split_whitespace().any(has_login)
}

/// Whether a word looks like a random key. This excludes digests, which use one letter case, and
/// camel-case names, which have few digits and capitals.
fn looks_random(word: &str) -> bool {
    let count = |is_kind: fn(&u8) -> bool| word.bytes().filter(is_kind).count();
    let cases = count(u8::is_ascii_uppercase).min(count(u8::is_ascii_lowercase));
    word.len() >= 32 && cases * 4 >= word.len() && count(u8::is_ascii_digit) >= 2
}

/// Whether a command line, script or embedded document appears to pass a credential.
fn mentions_credential(text: &str) -> bool {
    let words: Vec<_> = text
        .split(|c: char| !c.is_alphanumeric() && !"-_./$".contains(c))
        .filter(|word| !word.is_empty())
        .collect();
    // A Base64 key can begin with a slash, so a value after `=` counts as a path only if it has no
    // padding.
    let is_padded_key = |setting: &str| {
        let pair = setting.split_once('=');
        pair.is_some_and(|(name, value)| is_sensitive(name) && value.ends_with('='))
    };
    text.contains("PRIVATE KEY")
        || text.split([';', ' ', '"']).any(is_padded_key)
        || words
            .iter()
            .any(|word| word.len() >= 20 && is_one_of(word, ISSUED))
        || text
            .split(|c: char| !c.is_ascii_alphanumeric() && !"+/".contains(c))
            .any(looks_random)
        || words.windows(2).any(|pair| {
            let takes_one = is_sensitive(pair[0])
                || is_one_of(
                    &pair[0].to_ascii_lowercase(),
                    "-a -p -u --user *_bind add_user setuser bearer basic signing_keys",
                );
            takes_one && !pair[1].starts_with(['$', '/'])
        })
}

/// The passwords in the input, collected so that copies under other keys can be recognized.
pub(crate) struct InputPasswords(BTreeSet<String>);

impl InputPasswords {
    pub(crate) fn of(documents: &[InputKey]) -> Self {
        let mut found = BTreeSet::new();
        let mut pending = documents.to_vec();
        while let Some(parent) = pending.pop() {
            for (name, key) in parent.children() {
                let name = if name == "value" {
                    parent.child("name").text()
                } else {
                    name
                };
                // In Helm values, `somethingSecret` is the name of a Secret.
                if is_sensitive(&name) && !name.ends_with("Secret") {
                    found.insert(unquoted(&key.text()).to_owned());
                }
                pending.push(key);
            }
        }
        found.retain(|text| text.len() >= 4 && !is_one_of(text, ORDINARY));
        Self(found)
    }

    pub(crate) fn may_be_in(&self, field: &str, value: &Value) -> bool {
        let name = field.split_once('/').map_or("", |(_, name)| name);
        self.scan(name, value, is_one_of(field, FREE_FORM))
    }

    fn scan(&self, name: &str, value: &Value, is_free: bool) -> bool {
        match value {
            Value::Object(fields) => fields.iter().any(|(name, field)| match name.as_str() {
                "valueFrom" | "secretName" | "secretKey" => self.scan("", field, false),
                "value" => self.scan(value["name"].as_str().unwrap_or_default(), field, is_free),
                _ => self.scan(
                    name,
                    field,
                    is_free || is_one_of(name, "arguments definition description"),
                ),
            }),
            Value::Array(items) => {
                let is_command = is_free && is_one_of(name, "command args");
                (is_command && mentions_credential(&value.to_string()))
                    || items.iter().any(|item| self.scan(name, item, is_free))
            }
            Value::String(text) => {
                let is_named =
                    is_sensitive(name) && !text.is_empty() && !is_one_of(text, "true false yes no");
                has_userinfo(text)
                    || (is_free
                        && (is_named
                            || mentions_credential(text)
                            || self.0.iter().any(|password| text.contains(password))))
            }
            Value::Number(number) => self.scan(name, &number.to_string().into(), is_free),
            _ => false,
        }
    }
}
