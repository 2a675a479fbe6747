//! Compares the servers' settings with the values, in the same way for the preview and the Jobs.

use std::collections::BTreeSet;

use k8s_openapi::api::core::v1::Pod;
use midships_client_kubernetes::fields::has_condition;
use midships_model::live_setting::Comparison;
use midships_operations_guards::objects::ObjectMetadataAccess;
use midships_questions_releases::memory_limits::LoweredLimit;

use crate::families::registration::Release;
use crate::input::arguments::SecretMounts;
use crate::input::desired::DesiredFile;

/// The differences from values that are applied. A pod that is not ready does not count as unread, because a restart may be its repair.
pub(crate) fn compare(
    release: &dyn Release,
    access: &SecretMounts,
    limit: Option<LoweredLimit>,
    pods: &[Pod],
) -> Comparison {
    let mut found = release.live_settings(access, limit);
    let is_ready = |name: &String| {
        pods.iter()
            .any(|pod| pod.name() == name && has_condition(pod, "Ready"))
    };
    found.unread.retain(is_ready);
    found
}

/// The settings that differ from both the applied and the planned values, rated by the planned ones.
pub(crate) fn compare_planned(
    [(applied, running), (file, release)]: [(&DesiredFile, &dyn Release); 2],
    access: &SecretMounts,
    pods: &[Pod],
) -> Comparison {
    let mut own_access = access.clone();
    own_access.tls.take_if(|_| !applied.has_tls());
    let limit = |file: &DesiredFile| LoweredLimit::lowest(file.values(), pods.iter());
    let mut found = compare(running, &own_access, limit(applied), pods);
    // The servers cannot be reached with new TLS settings before they have restarted.
    if !found.settings.is_empty() && applied.has_tls() == file.has_tls() {
        let kept_limit = limit(applied).filter(|it| Some(*it) == limit(file));
        let mut planned = compare(release, access, kept_limit, pods);
        if planned.unread.iter().all(|pod| found.unread.contains(pod)) {
            let known: BTreeSet<_> = found
                .settings
                .iter()
                .map(|it| (&it.pod, &it.name))
                .collect();
            planned
                .settings
                .retain(|it| known.contains(&(&it.pod, &it.name)));
            // The planned release lacks the pods that a scale-in removes.
            let is_removed = |pod: &String| found.read.contains(pod) && !planned.read.contains(pod);
            found.settings.retain(|it| is_removed(&it.pod));
            found.settings.append(&mut planned.settings);
        }
    }
    found
}
