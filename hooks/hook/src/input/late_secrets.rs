//! Handles Secrets that do not exist before an upgrade, because the upgrade itself creates them,
//! directly or through a controller such as cert-manager or External Secrets.

use std::path::Path;
use std::time::Duration;

use midships_engine::step::Problem;
use midships_model::change::{ChangeEffect, FieldChange};

use super::arguments::SecretMounts;
use crate::output::log;

/// How long a controller may need to create a Secret, and the kubelet to mount it.
pub(crate) const MOUNT_SECONDS: u64 = 180;

/// Whether a directory is the mount of an optional Secret that does not exist. The kubelet's own entries start with two dots.
pub(crate) fn is_empty(mount: &Path) -> bool {
    std::fs::read_dir(mount).is_ok_and(|entries| {
        entries
            .flatten()
            .all(|entry| entry.file_name().to_string_lossy().starts_with(".."))
    })
}

/// Describes the credentials Secret or the TLS Secret, if the Job mounts it but it does not exist.
pub(crate) fn missing(access: &SecretMounts) -> Option<String> {
    let mounts = [
        (&access.credentials, "the credentials Secret"),
        (&access.tls, "the Secret in tls.secretName"),
    ];
    mounts
        .into_iter()
        .find(|(mount, _)| mount.as_deref().is_some_and(is_empty))
        .map(|(_, name)| name.to_owned())
}

/// Waits until `missing` returns `None`, which means that all Secrets are mounted. A timeout is not
/// reported here, but by the code that reads the Secret.
pub(crate) fn wait(missing: impl Fn() -> Option<String>) {
    wait_with(missing, log::note, std::thread::sleep);
}

/// Like [`wait`], with the caller's functions for logging and sleeping.
pub(crate) fn wait_with(
    missing: impl Fn() -> Option<String>,
    log: impl Fn(&str),
    pause: impl Fn(Duration),
) {
    for second in 0..MOUNT_SECONDS {
        let Some(missing) = missing() else { return };
        if second % 30 == 0 {
            log(&format!(
                "waiting for {missing}; create it, or correct the name"
            ));
        }
        pause(Duration::from_secs(1));
    }
}

/// Without its Secret, the pre-upgrade Job cannot reach the servers. Checks that the changes can be applied without it.
pub(crate) fn check_deferrable(obstacle: &str, changes: &[FieldChange]) -> Result<(), Problem> {
    for FieldChange {
        path, effect, text, ..
    } in changes
    {
        let is_access = ["authentication.", "accessControl.", "tls."]
            .iter()
            .any(|section| path.starts_with(section));
        match effect {
            ChangeEffect::Refused => {
                return Err(Problem::new(path, text, "restore the previous value"));
            }
            ChangeEffect::Operation(_) if !is_access => {
                return Err(Problem::new(
                    path,
                    format!(
                        "this change needs access to the servers before the manifests are applied, but {obstacle}"
                    ),
                    "correct the name, or add or correct the Secret first and change this field afterwards",
                ));
            }
            _ => {}
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use midships_model::model::ChartModel;
    use midships_model::redis_cluster::Values;
    use serde_json::json;

    use super::*;

    #[test]
    fn a_scale_in_is_never_applied_unchecked() {
        let model = ChartModel::of::<Values>();
        let (description, mut old) = (model.description().unwrap(), json!(Values::default()));
        let mut new = old.clone();
        new["authentication"]["source"] = json!("Secret");
        new["authentication"]["secretName"] = json!("late");
        new["server"]["resources"]["requests"]["cpu"] = json!("123m");
        assert_eq!(
            check_deferrable("late", &model.assess(&old, &new, &description).changes),
            Ok(())
        );
        old["shards"]["count"] = json!(9);
        assert_eq!(
            check_deferrable("late", &model.assess(&old, &new, &description).changes)
                .unwrap_err()
                .object,
            "shards.count"
        );
    }
}
