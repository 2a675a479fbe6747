//! The authentication directives: `requirepass`, `user` and `aclfile`.

use midships_model::redis::directives::split;

use crate::prelude::*;

pub(super) const DEFAULT_USER: &str =
    "the default user is the administrator; give applications users in authentication.users";
pub(super) const NO_LOGIN: &str = "no password is valid for the source's default user";
pub(super) const RESTRICTED: &str =
    "the source restricts its default user, which is the administrator here";
const FROM_SECRET: &str = "the password is read from a Secret";

/// The arguments of a directive. With unbalanced quotes, they are split at spaces.
pub(super) fn words(key: &InputKey) -> Vec<String> {
    let text = key.text();
    split(&text).unwrap_or_else(|| text.split_whitespace().map(str::to_owned).collect())
}

pub(super) fn has_all_rights(rules: &str) -> bool {
    let rules = rules.to_ascii_lowercase();
    let has = |words: [&str; 2]| rules.split_whitespace().any(|rule| words.contains(&rule));
    has(["~*", "allkeys"])
        && has(["+@all", "allcommands"])
        && !has(["nocommands", "resetkeys"])
        && !rules.contains(" -")
}

/// The state of a user after the server has applied the rules of a `user` line in order.
#[derive(Default)]
pub(super) struct AclUser {
    name: String,
    is_on: bool,
    accepts_any_password: bool,
    /// The rules that added the valid passwords and hashes.
    passwords: Vec<String>,
    permissions: Vec<String>,
}

impl AclUser {
    pub(crate) fn of(key: &InputKey) -> Self {
        let mut words = words(key).into_iter();
        let name = words.next().unwrap_or_default();
        let mut account = Self::default();
        for rule in words {
            match rule.to_ascii_lowercase().as_str() {
                switch @ ("on" | "off") => account.is_on = switch == "on",
                reset @ ("nopass" | "resetpass") => {
                    account.passwords.clear();
                    account.accepts_any_password = reset == "nopass";
                }
                "reset" => account = Self::default(),
                "sanitize-payload" => {}
                _ if rule.starts_with(['>', '#']) => {
                    account.passwords.retain(|known| *known != rule);
                    account.passwords.push(rule);
                    account.accepts_any_password = false;
                }
                // A `<` or `!` rule removes a password. Redis starts only if that password exists,
                // and only the number of remaining passwords matters here, so remove any one.
                _ if rule.starts_with(['<', '!']) => drop(account.passwords.pop()),
                _ => account.permissions.push(rule),
            }
        }
        Self { name, ..account }
    }

    fn has_all_rights(&self) -> bool {
        has_all_rights(&self.permissions.join(" "))
    }

    /// Whether this ACL user denies full access to clients without credentials. Only the `default`
    /// user can do that.
    pub(crate) fn closes_server(&self) -> bool {
        self.name == "default"
            && !(self.is_on && self.accepts_any_password && self.has_all_rights())
    }
}

/// Maps the last `requirepass` and `aclfile` directives, and the `user` lines. `aclfile` and `user` override the
/// password that `requirepass` sets.
///
/// `file` can also be the section with which a chart or operator mounts an ACL file.
pub(super) fn import(
    draft: &mut ValuesDraft,
    required: &InputKey,
    users: &[InputKey],
    file: &InputKey,
) {
    let is_set = |key: &InputKey| words(key).iter().any(|word| !word.is_empty());
    let accounts: Vec<_> = users.iter().map(|key| (AclUser::of(key), key)).collect();
    let (mut is_required, mut is_open) = (is_set(required), false);
    for (index, (account, key)) in accounts.iter().enumerate() {
        let mut later = accounts[index + 1..].iter();
        match later.find(|other| other.0.name == account.name) {
            Some(other) if other.1.is_same(key) => {}
            Some(_) => key.not_needed("overridden by a later directive"),
            None if account.name == "default" => {
                default_user(draft, account, key);
                is_required &= !account.closes_server();
                is_open = !account.closes_server();
            }
            None => user(draft, account, key),
        }
    }
    if is_set(file) || file.value().is_object() {
        file.unsupported("declare ACL users in authentication.users, with passwords from Secrets");
        withdraw_password(draft, "the source has an ACL file");
    } else if is_required {
        password(draft, required, "the value of requirepass");
    }
    if is_open && draft.get("authentication.source") == "Secret" {
        draft.step("Give every client the password. The source's default user has nopass, so clients may connect without one today.");
    }
    file.not_needed("empty");
    required.not_needed("empty, or replaced by the ACL rules of the default user");
}

fn default_user(draft: &mut ValuesDraft, account: &AclUser, key: &InputKey) {
    if account.closes_server() {
        draft.protection = Some("the source restricts clients that do not log in");
    }
    let can_log_in = account.accepts_any_password || !account.passwords.is_empty();
    if !account.is_on || !can_log_in {
        key.unsupported(DEFAULT_USER);
        return generate_password(draft, NO_LOGIN);
    }
    if !account.has_all_rights() {
        key.unsupported(DEFAULT_USER);
        return withdraw_password(draft, RESTRICTED);
    }
    if !account.passwords.is_empty() {
        password(draft, key, "the default user's password");
    }
    key.not_needed("this is the default");
}

fn user(draft: &mut ValuesDraft, account: &AclUser, key: &InputKey) {
    if !account.is_on {
        key.not_needed("the user is disabled");
    } else if account.passwords.is_empty() || split(&key.text()).is_none() {
        key.unsupported("declare this user in authentication.users, with a password from a Secret");
    } else {
        let secret = format!("{}-users", draft.name);
        draft.step(format!(
            "Create the Secret {secret}, with each ACL user's password under the user's name."
        ));
        let (name, rules) = (&account.name, account.permissions.join(" "));
        let user = json!({"name": name, "rules": rules, "secretName": secret, "secretKey": name});
        draft.change("authentication.users[]", user, key, FROM_SECRET);
    }
}

/// Gives the default user a new password, because the imported server accepts none of the passwords
/// in the input.
pub(super) fn generate_password(draft: &mut ValuesDraft, reason: &str) {
    draft.adjust("authentication.source", "Generated", reason);
}

/// Requires a new password. The chart's default user is an administrator, so reusing the source's
/// password could give its clients more permissions than they have now.
pub(super) fn withdraw_password(draft: &mut ValuesDraft, reason: &'static str) {
    draft.protection = Some(reason);
    if draft.get("authentication.source") == "Secret" {
        generate_password(draft, reason);
    }
}

fn password(draft: &mut ValuesDraft, key: &InputKey, content: &str) {
    let secret = format!("{}-password", draft.name);
    draft.step(format!(
        "Create the Secret {secret}, with {content} under the key password."
    ));
    for (field, value) in [
        ("secretName", secret.as_str()),
        ("secretKey", "password"),
        ("source", "Secret"),
    ] {
        draft.change(&format!("authentication.{field}"), value, key, FROM_SECRET);
    }
}
