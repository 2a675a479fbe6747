//! Tells a setting that was changed by hand from one whose value has changed.
//!
//! A post-upgrade Job cannot see the previous values. The lease therefore has a digest of each guarded setting that a Job has applied, and
//! every run drops those that the applied values no longer have. If a server differs in one that is left, a person has changed it.

use std::collections::{BTreeMap, BTreeSet};

use midships_engine::journal::hash;
use serde_json::json;

/// The lease key with the digests.
pub(crate) const MARK: &str = "settledSettings";
/// The length of a digest. A release can have thousands of policies.
const DIGITS: usize = 12;

/// The settings whose reset can delete data, by name, with their values.
pub(crate) type GuardedSettings = BTreeMap<String, String>;

/// The digests of the guarded settings that the servers have been given.
#[derive(Debug)]
pub(crate) struct SettledSettings(BTreeSet<String>);

fn digest(setting: (&String, &String)) -> String {
    hash(&json!(setting).to_string())
        .chars()
        .take(DIGITS)
        .collect()
}

impl SettledSettings {
    /// Without a mark, all applied values count as settled, because that deletes nothing.
    pub(crate) fn read(mark: Option<&str>, applied: &GuardedSettings) -> Self {
        let mut digests: BTreeSet<String> = applied.iter().map(digest).collect();
        if let Some(stored) = mark.and_then(|it| serde_json::from_str::<BTreeSet<String>>(it).ok())
        {
            digests.retain(|it| stored.contains(it));
        }
        Self(digests)
    }

    /// The value for the lease.
    pub(crate) fn mark(&self) -> String {
        json!(self.0).to_string()
    }

    /// The names of the `wanted` settings that are settled.
    pub(crate) fn unchanged(&self, wanted: &GuardedSettings) -> BTreeSet<String> {
        let settled = wanted.iter().filter(|it| self.0.contains(&digest(*it)));
        settled.map(|(name, _)| name.clone()).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Runs a Job, and returns whether it would leave a change by hand.
    fn run(mark: &mut Option<String>, applied: u8, wanted: u8) -> bool {
        let [applied, wanted] =
            [applied, wanted].map(|it| [("a".to_owned(), it.to_string())].into());
        let settled = SettledSettings::read(mark.as_deref(), &applied);
        *mark = Some(settled.mark());
        !settled.unchanged(&wanted).is_empty()
    }

    #[test]
    fn a_setting_is_enforced_from_its_change_until_a_job_has_succeeded() {
        let mut mark = None;
        assert!(run(&mut mark, 1, 1), "the first run of this version");
        assert!(
            !run(&mut mark, 1, 2),
            "before an upgrade that is then refused"
        );
        assert!(run(&mut mark, 1, 1), "a later reconcile");
        assert!(
            !run(&mut mark, 2, 2),
            "after the apply, also without a pre-upgrade Job"
        );
        assert!(!run(&mut mark, 2, 2), "its retry");
        assert!(
            !run(&mut mark, 2, 1) && !run(&mut mark, 1, 1),
            "the rollback of that failed upgrade"
        );
    }
}
