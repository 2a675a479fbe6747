//! Validates create-only fields against the objects of the installed release.

use midships_client_kubernetes::{ConfigMap, DataVolume, Pod, StatefulSet};
use midships_engine::step::Problem;
use midships_model::fields::StorageMode;
use midships_model::rocketmq::BROKER_PORT;

use crate::creation::{
    CONSENSUS_VARIABLE, ENCRYPTION_VARIABLE, NAME_VARIABLE, cluster_of, host_of, port_of,
};
pub use crate::creation::{CreateOnlySettings, DesiredStorage};
use crate::desired::DesiredRelease;

/// The `broker.conf` key for the size of a commit log file, in bytes.
const FILE_SIZE_KEY: &str = "mappedFileSizeCommitLog=";
const MEBIBYTE: u64 = 1_048_576;

/// The error for the first create-only field that the new values change, if any.
#[must_use]
pub(crate) fn changed(
    desired: &DesiredRelease,
    sets: &[StatefulSet],
    broker_configuration: Option<&ConfigMap>,
) -> Option<Problem> {
    let name_server_set = format!("{}-name-server", desired.full_name);
    for set in sets {
        if set.name == name_server_set {
            if desired.own_name_servers.is_empty() {
                return Some(problem(
                    &set.name,
                    "nameServers.source",
                    "`Own`",
                    "another source",
                ));
            }
            if let Some(found) =
                changed_storage(set, &desired.fixed.name_server_data, "nameServers.storage")
            {
                return Some(found);
            }
            continue;
        }
        if set.name == desired.controller_set() {
            if let Some(found) = other_controllers(desired, set) {
                return Some(found);
            }
            continue;
        }
        let is_numbered = desired.is_elected_set(&set.name);
        if is_numbered == Some(!desired.is_numbered()) && !desired.brokers.is_empty() {
            return Some(renamed(desired, &set.name));
        }
        if let Some(found) = changed_storage(set, &desired.fixed.broker_data, "brokers.storage") {
            return Some(found);
        }
        let Some(broker) = desired
            .brokers
            .iter()
            .find(|broker| broker.stateful_set() == set.name)
        else {
            continue;
        };
        let (host, port) = broker.address.split_once(':').unwrap_or_default();
        let (stands, wanted) = (port_of(set), port.parse().unwrap_or_default());
        if stands != wanted {
            let first = desired.fixed.first_node_port;
            return Some(other_port(&set.name, stands, wanted, first));
        }
        let variable = |name: &str| set.environment.get(name).map(String::as_str);
        for (stands, field, wanted) in [
            (
                cluster_of(set),
                "brokers.clusterName",
                broker.cluster.as_str(),
            ),
            (host_of(set), "clusterDomain", host),
            (
                variable(NAME_VARIABLE).map(name_prefix),
                "brokers.namePrefix",
                name_prefix(&broker.name),
            ),
        ] {
            if let Some(stands) = stands
                && stands != wanted
            {
                return Some(problem(&set.name, field, stands, wanted));
            }
        }
    }
    let stands = broker_configuration?
        .data
        .get("broker.conf")?
        .lines()
        .find_map(|line| line.trim().strip_prefix(FILE_SIZE_KEY))?
        .trim()
        .parse::<u64>()
        .ok()?
        / MEBIBYTE;
    let wanted = desired.fixed.commit_log_file_mebibytes;
    (stands != wanted && !desired.brokers.is_empty()).then(|| {
        problem(
            &desired.broker_config_map(),
            "brokers.commitLogFileMegabytes",
            &stands.to_string(),
            &wanted.to_string(),
        )
    })
}

/// The error for values that would give a broker another name, and so another volume.
fn renamed(desired: &DesiredRelease, set: &str) -> Problem {
    if desired.is_numbered() {
        Problem::new(
            "brokers.naming",
            format!("with controllers and `Auto`, {set} would get a new name and an empty volume"),
            "set `brokers.naming: Roles` together with `controllers.enabled: true`",
        )
    } else if desired.is_elected() {
        problem(set, "brokers.naming", "Auto", "Roles")
    } else {
        problem(set, "controllers.enabled", "true", "false")
    }
}

/// Refuses changes that cannot be combined with enabling or disabling TLS on existing servers.
///
/// Servers that use TLS cannot reach servers without a certificate, and new servers start before
/// the existing ones are restarted. Kubernetes restarts the controllers before any broker.
#[must_use]
pub(crate) fn encrypted_together(
    desired: &DesiredRelease,
    sets: &[StatefulSet],
    pods: &[Pod],
) -> Option<Problem> {
    if !is_encryption_changing(desired, pods) {
        return None;
    }
    let brokers = &desired.brokers;
    let refused = |why: String, remedy: &str| Problem {
        object: "tls.secretName".to_owned(),
        why,
        remedy: remedy.to_owned(),
    };
    if desired.is_elected() && !desired.encrypted {
        return Some(refused(
            "TLS cannot be disabled with controllers: they would restart first, and brokers that still use TLS could not \
             reach them".to_owned(),
            "keep the Secret and set `tls.enforced: false` to accept plaintext connections too, or make this change while the release is stopped",
        ));
    }
    let find = |name: &str| sets.iter().find(|set| set.name == name);
    let added = brokers
        .iter()
        .find(|broker| find(broker.stateful_set()).is_none())
        .map(|broker| format!("broker {} is added", broker.pod));
    let wanted = i64::try_from(desired.own_name_servers.len()).unwrap_or(i64::MAX);
    let counted = find(&desired.name_server_set()).filter(|set| set.replicas != wanted);
    let number = counted.map(|set| {
        format!(
            "`nameServers.count` changes from {} to {wanted}",
            set.replicas
        )
    });
    let also = added.or(number)?;
    let event = if desired.encrypted {
        "enables TLS"
    } else {
        "disables TLS"
    };
    Some(refused(
        format!(
            "{also} in the same upgrade that {event}, and servers with and without TLS could not reach each other"
        ),
        "scale and change TLS in separate upgrades",
    ))
}

/// Whether any broker pod's use of TLS differs from the desired one.
pub(crate) fn is_encryption_changing(desired: &DesiredRelease, pods: &[Pod]) -> bool {
    let speaks_tls = |pod: &Pod| pod.environment.contains_key(ENCRYPTION_VARIABLE);
    desired.brokers.iter().any(|broker| {
        let pod = pods.iter().find(|pod| pod.name == broker.pod);
        pod.is_some_and(|pod| speaks_tls(pod) != desired.encrypted)
    })
}

/// The error for a changed create-only field of the controllers, if any. Disabling the controllers
/// is detected from the brokers instead.
fn other_controllers(desired: &DesiredRelease, set: &StatefulSet) -> Option<Problem> {
    if !desired.is_elected() {
        return None;
    }
    let (stands, wanted) = (
        set.replicas.to_string(),
        desired.controllers.len().to_string(),
    );
    if stands != wanted {
        return Some(problem(&set.name, "controllers.count", &stands, &wanted));
    }
    let (field, wanted) = ("controllers.consensus", &desired.fixed.consensus);
    match set.environment.get(CONSENSUS_VARIABLE) {
        Some(stands) if stands != wanted => Some(problem(&set.name, field, stands, wanted)),
        _ => changed_storage(set, &desired.fixed.controller_data, "controllers.storage"),
    }
}

/// The error for values that change the port that a broker was created with.
fn other_port(set: &str, stands: u32, wanted: u32, first: u32) -> Problem {
    let usual = u32::from(BROKER_PORT);
    if stands == usual || wanted == usual {
        let has = |port: u32| (port != usual).to_string();
        return problem(set, "outside.nodePorts", &has(stands), &has(wanted));
    }
    // A broker's port is a fixed distance from the first node port, so the original first port can
    // be derived from its existing port.
    let stood = (first + stands).saturating_sub(wanted).to_string();
    problem(set, "outside.firstNodePort", &stood, &first.to_string())
}

/// A broker name without the number of its group.
fn name_prefix(name: &str) -> &str {
    name.rsplit_once('-').map_or(name, |(prefix, _)| prefix)
}

/// The error for a changed create-only field of a component's storage, if any.
pub(crate) fn changed_storage(
    set: &StatefulSet,
    wanted: &DesiredStorage,
    section: &str,
) -> Option<Problem> {
    let differs = |field: &str, stands: &str, wants: &str| {
        Some(problem(
            &set.name,
            &format!("{section}.{field}"),
            stands,
            wants,
        ))
    };
    let mode = match &set.data {
        DataVolume::None => return None,
        DataVolume::EmptyDir => StorageMode::EmptyDir,
        DataVolume::HostPath { .. } => StorageMode::HostPath,
        DataVolume::Claim { .. } => StorageMode::StorageClass,
    };
    if mode != wanted.mode {
        return differs("mode", &format!("{mode:?}"), &format!("{:?}", wanted.mode));
    }
    match &set.data {
        DataVolume::HostPath { path } if *path != wanted.host_path => {
            differs("hostPath", path, &wanted.host_path)
        }
        DataVolume::Claim {
            class,
            access_modes,
            ..
        } => {
            if *class != wanted.class {
                let words = |class: &Option<String>| {
                    class
                        .clone()
                        .unwrap_or_else(|| "the default StorageClass".to_owned())
                };
                return differs("className", &words(class), &words(&wanted.class));
            }
            if !access_modes.contains(&wanted.access_mode) {
                return differs("accessMode", &access_modes.join(", "), &wanted.access_mode);
            }
            None
        }
        _ => None,
    }
}

fn problem(object: &str, field: &str, stands: &str, wanted: &str) -> Problem {
    Problem {
        object: field.to_owned(),
        why: format!(
            "{object} was created with {stands} and the new values set {wanted}, but this field cannot be changed after \
             installation"
        ),
        remedy: format!(
            "set `{field}` back to {stands}; to use another value, install a new release and migrate to it"
        ),
    }
}
