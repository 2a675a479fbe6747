//! Passwords, ACL users and TLS.

use crate::bitnami::Release;
use crate::directives::unquoted;
use crate::prelude::*;

const CERTIFICATE_FILES: Table = &[
    (
        "cert* key keyFile ca caCertFile serverPublicKey serverKey caPublicKey",
        Changed("the Secret must have the keys tls.crt, tls.key and ca.crt"),
    ),
    ("dhParam* client", Unsupported(NO_EQUIVALENT)),
    (
        "port",
        Only(
            "6380",
            "the chart serves TLS on port 6380; change the clients",
        ),
    ),
];

/// An operator's Secret reference. Without one, the servers have no password.
pub(super) fn operator_password(draft: &mut Draft, secret: &Key) {
    if secret.is_empty() {
        draft.assume(
            "authentication.source",
            "None",
            "the source has no password",
        );
    } else {
        draft.copy("authentication.secretName", secret);
        draft.set("authentication.source", "Secret", secret);
    }
}

/// `section` is `auth`, or the root in the cluster chart and in old charts.
pub(super) fn bitnami_password(
    draft: &mut Draft,
    release: &Release<'_>,
    section: &Key,
    enabled: &Key,
    product: &str,
) {
    let global = release
        .context
        .root()
        .at(&format!("global.{product}.password"));
    let section = if global.is_empty() {
        section.clone()
    } else {
        section.merged(&global.nested("password"))
    };
    chart_password(
        draft,
        release,
        &section,
        enabled,
        &format!("{product}-password"),
    );
}

/// `own_key` is the key of the password in the Secret that the source's chart creates.
pub(super) fn chart_password(
    draft: &mut Draft,
    release: &Release<'_>,
    section: &Key,
    enabled: &Key,
    own_key: &str,
) {
    if enabled.switch(true) {
        draft.set("authentication.source", "Secret", enabled);
        release.password(
            draft,
            &section.child("password"),
            &section.child("existingSecret"),
            &section.child("existingSecretPasswordKey"),
            own_key,
        );
    } else {
        draft.set("authentication.source", "None", enabled);
        apply(
            draft,
            section,
            &[(
                "password existingSecret*",
                NotNeeded("authentication is disabled"),
            )],
            "",
        );
    }
}

pub(super) fn bitnami_users(draft: &mut Draft, acl: &Key, _: &str) {
    let existing = acl.child("userSecret");
    let secret = if existing.is_empty() {
        format!("{}-users", draft.name)
    } else {
        existing.text()
    };
    for user in acl.child("users").items() {
        if is_one_of(&user.child("enabled").text(), "off false") {
            user.not_needed("the user is disabled");
            continue;
        }
        if existing.is_empty() {
            user.child("password")
                .changed("the password is read from a Secret");
            draft.step(format!(
                "Create the Secret {secret}, with each ACL user's password under the user's name."
            ));
        }
        let rules = [("keys", "~*"), ("channels", "&*"), ("commands", "+@all")]
            .map(|(name, default)| user.child(name).or(default).text());
        let name = user.child("username").text();
        draft.set("authentication.users[]", json!({"name": name, "rules": rules.join(" "), "secretName": secret, "secretKey": name}), &user);
    }
    existing.mapped("authentication.users");
    acl.child("enabled").mapped("authentication.users");
    apply(
        draft,
        acl,
        &[(
            "sentinel",
            Only("false", "Sentinels have no additional users"),
        )],
        "",
    );
}

/// A `user` line of `redis.conf` or of an ACL file.
pub(super) fn user(draft: &mut Draft, key: &Key, _: &str) {
    let text = key.text();
    let (passwords, mut rules): (Vec<_>, Vec<_>) = text
        .split_whitespace()
        .partition(|word| word.starts_with(['>', '<', '#', '!']));
    let name = if rules.is_empty() {
        ""
    } else {
        rules.remove(0)
    };
    let is_on = rules.contains(&"on");
    rules.retain(|rule| !is_one_of(rule, "on off nopass reset resetpass sanitize-payload"));
    if name == "default" {
        if !is_on || !has_all_rights(&rules.join(" ")) {
            key.unsupported(DEFAULT_USER);
        }
        if !passwords.is_empty() {
            password(draft, key, "");
        }
        key.not_needed("this is the default");
    } else if !is_on {
        key.not_needed("the user is disabled");
    } else if passwords.is_empty() || text.contains(['"', '\'']) {
        key.unsupported("declare this user in authentication.users, with a password from a Secret");
    } else {
        let secret = format!("{}-users", draft.name);
        draft.step(format!(
            "Create the Secret {secret}, with each ACL user's password under the user's name."
        ));
        let user = json!({"name": name, "rules": rules.join(" "), "secretName": secret, "secretKey": name});
        draft.change(
            "authentication.users[]",
            user,
            key,
            "the password is read from a Secret",
        );
    }
}

pub(super) const DEFAULT_USER: &str =
    "the default user is the administrator; give applications users in authentication.users";

pub(super) fn has_all_rights(rules: &str) -> bool {
    let has = |words: [&str; 2]| rules.split_whitespace().any(|rule| words.contains(&rule));
    has(["~*", "allkeys"]) && has(["+@all", "allcommands"]) && !rules.contains(" -")
}

/// A chart's `tls`, or the OT operator's `TLS`. Both close the plaintext port.
pub(super) fn tls(draft: &mut Draft, key: &Key, _: &str) {
    let port = if draft.chart == "redis-sentinel" {
        "TLS uses port 6380 instead of 6379, and Sentinels use 26380 instead of 26379"
    } else {
        "TLS uses port 6380 instead of 6379"
    };
    let (secret, enabled) = (
        key.at("existingSecret certificatesSecret secret.secretName secretName"),
        key.child("enabled"),
    );
    if secret.is_empty() {
        draft.change(
            "tls.secretName",
            format!("{}-tls", draft.name),
            &key.child("autoGenerated"),
            "the chart generates no certificate; create this Secret",
        );
    } else {
        draft.copy("tls.secretName", &secret);
    }
    let clients = key.at("authClients requireClientCertificate");
    if enabled.is_given() && clients.switch(true) {
        let blamed = if clients.is_given() {
            &clients
        } else {
            &enabled
        };
        blamed.unsupported("TLS is imported, but client certificates (tls.authClients) are not verified; use a password");
    }
    draft.change("tls.enforced", true, &enabled, port);
    draft.step(format!("Put a certificate for the old and new Service names in tls.secretName, and update the clients: {port}."));
    apply(
        draft,
        key,
        &[
            (
                "authClients requireClientCertificate autoGenerated certificatesSecret secret.optional secret.defaultMode",
                NotNeeded("this value needs no setting"),
            ),
            (".", Group(CERTIFICATE_FILES, "")),
        ],
        "",
    );
}

pub(super) fn password(draft: &mut Draft, key: &Key, _: &str) {
    if unquoted(&key.text()).is_empty() {
        return key.not_needed("empty");
    }
    let secret = format!("{}-password", draft.name);
    draft.step(format!(
        "Create the Secret {secret}, with the value of requirepass under the key password."
    ));
    for (field, value) in [
        ("secretName", secret.as_str()),
        ("secretKey", "password"),
        ("source", "Secret"),
    ] {
        draft.change(
            &format!("authentication.{field}"),
            value,
            key,
            "the password is read from a Secret",
        );
    }
}
