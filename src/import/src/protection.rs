//! Ensures that the generated values require authentication whenever the imported deployment does,
//! or might.
//!
//! The tables map a source's own password setting. This module covers other ways to protect a
//! server, input that could not be read, and values that validation removes.

use snafu::ensure;

use crate::deployment::{NOT_IN_INPUT, SourceDeployment};
use crate::directives::{self, TEMPLATED};
use crate::draft::ValuesDraft;
use crate::error::{Error, IncompleteSnafu};
use crate::input::ParsedInput;
use crate::key::{InputKey, UNKNOWN};
use crate::table::is_one_of;

const SOURCE: &str = "authentication.source";

pub(crate) const SENTINEL_PASSWORD: &str =
    "Sentinels require the servers' password; set it as the Sentinel password in the clients";

/// Whether an unsupported key configures a password or ACL for the servers.
fn protects(key: &InputKey, note: &str) -> bool {
    let (path, text) = (key.path().to_lowercase(), key.text().to_lowercase());
    if is_one_of(&path, "*metrics.* *exporter.* *extradeploy* *extraobjects*") {
        return false;
    }
    let is_setting = |text: &str| {
        is_one_of(
            text,
            "*requirepass* *aclfile* *redis_password* *valkey_password*",
        )
    };
    let is_default_user =
        (path.contains("[user") && text.starts_with("default")) || text.contains("user default");
    is_setting(&path)
        || is_setting(&text)
        || path.contains(".acl.")
        || (is_default_user && !text.contains("nopass"))
        || (note == UNKNOWN && path.contains("password"))
}

/// Marks the passwords and ACL settings in a section that is not imported as unsupported. `inspect`
/// later finds them, and so knows that the servers need a password.
pub(crate) fn point_out(section: &InputKey, note: &str) {
    for key in section.leaves().iter().filter(|key| protects(key, "")) {
        // Split multi-line configuration text into directives, so that a password setting in a
        // comment is not counted.
        if directives::lines(&key.text()).nth(1).is_some() {
            directives::parse(key, &[' ', '\t']);
        }
        for part in key.leaves().iter().filter(|part| protects(part, "")) {
            part.unsupported(note);
        }
    }
}

/// Whether an unsupported key refers to configuration that could not be read. That configuration
/// could set a password even if the source's password setting is off.
fn hides_settings(key: &InputKey, note: &str) -> bool {
    let path = key.path().to_lowercase();
    note.contains(NOT_IN_INPUT)
        || (note == TEMPLATED && is_one_of(&path, "*[line-* *[include*"))
        || is_one_of(&path, "*extravalkeyconfigs* *extrasecretvalkeyconfigs")
}

/// Looks for signs that the imported deployment requires authentication although no password was
/// mapped. Call it before the keys of other deployments in the input get their report status.
pub(crate) fn inspect(draft: &mut ValuesDraft, deployment: &SourceDeployment, input: &ParsedInput) {
    let open = draft.assigned(SOURCE).filter(|one| one.value == "None");
    let Some(switch) = open.map(|one| one.key.clone()) else {
        return;
    };
    let losses: Vec<_> = input.documents.iter().flat_map(InputKey::losses).collect();
    let is_partial = deployment.is_subchart
        || input.has_empty_file
        || losses.iter().any(|loss| loss.1 == TEMPLATED);
    let is_hidden = losses.iter().any(|(key, note)| hides_settings(key, note));
    let reason = if !switch.losses().is_empty() {
        "the source's switch for the password could not be read"
    } else if losses.iter().any(|(key, note)| protects(key, note)) {
        "an unsupported key configures a password or ACL"
    } else if is_hidden || (is_partial && switch.is_empty()) {
        "a part of the source's configuration is missing, and may set a password"
    } else {
        return;
    };
    draft.protection.get_or_insert(reason);
}

/// The authentication settings that the mapping tables generated, recorded before validation can
/// remove them.
pub(crate) struct IntendedAuthentication {
    has_secret: bool,
    has_access_control: bool,
}

impl IntendedAuthentication {
    pub(crate) fn of(draft: &ValuesDraft) -> Self {
        Self {
            has_secret: draft.get(SOURCE) == "Secret",
            has_access_control: draft.assigned("accessControl.secretName").is_some(),
        }
    }

    /// Makes the validated values require a password if the imported deployment was protected, and
    /// adds report steps about the credentials that clients need. Fails if validation removed the
    /// imported ACL.
    pub(crate) fn keep(&self, draft: &mut ValuesDraft) -> Result<(), Error> {
        ensure!(
            !self.has_access_control || draft.get("accessControl.enforced") == true,
            IncompleteSnafu {
                field: "accessControl",
                allowed: "settings with which the chart can enforce the source's ACL; pass --source-version 5.4.0",
            }
        );
        let unusable = "the reference to the source's password could not be imported";
        let reason = draft.protection.or(self.has_secret.then_some(unusable));
        if let Some(reason) = reason.filter(|_| draft.get(SOURCE) == "None") {
            draft.adjust(SOURCE, "Generated", reason);
            draft.step(format!(
                "The values require a password, because {reason}. If the source does admit every client, set {SOURCE} to None."
            ));
        }
        if draft.get(SOURCE) == "Generated" && (self.has_secret || draft.chart != "rabbitmq") {
            draft.step(format!(
                "Give the clients the password that the chart generates. To keep the source's password, put it in a Secret and set {SOURCE} to Secret."
            ));
        }
        if draft.get(SOURCE) == "None" {
            draft.step(format!(
                "Restrict networkPolicy.clients, or set {SOURCE}. Without a password or protected mode, every pod has full access."
            ));
        } else if draft.chart == "redis-sentinel" {
            draft.step(format!("{SENTINEL_PASSWORD}."));
        }
        Ok(())
    }
}
