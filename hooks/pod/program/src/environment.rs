//! What the pod template tells the program.

use std::str::FromStr;

use crate::files;
use crate::outcome::Result;

/// Where the init container puts this program.
pub(crate) const PROGRAM: &str = "/scripts/midships-pod";

/// What a container runs.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Role {
    Standalone,
    Cluster,
    SentinelServer,
    Sentinel,
    Haproxy,
    Rocketmq(Part),
}

/// A server of RocketMQ.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Part {
    Broker,
    NameServer,
    Controller,
    Proxy,
}

impl Role {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Standalone => "standalone",
            Self::Cluster => "cluster",
            Self::SentinelServer => "sentinel-server",
            Self::Sentinel => "sentinel",
            Self::Haproxy => "haproxy",
            Self::Rocketmq(Part::Broker) => "broker",
            Self::Rocketmq(Part::NameServer) => "name-server",
            Self::Rocketmq(Part::Controller) => "controller",
            Self::Rocketmq(Part::Proxy) => "proxy",
        }
    }

    pub(crate) fn of_container() -> Result<Self> {
        Ok(variable("ROLE").parse()?)
    }
}

impl FromStr for Role {
    type Err = String;

    fn from_str(name: &str) -> std::result::Result<Self, String> {
        let all = [
            Self::Standalone,
            Self::Cluster,
            Self::SentinelServer,
            Self::Sentinel,
            Self::Haproxy,
        ];
        let parts = [
            Part::Broker,
            Part::NameServer,
            Part::Controller,
            Part::Proxy,
        ];
        let role = all
            .into_iter()
            .chain(parts.map(Self::Rocketmq))
            .find(|role| role.name() == name);
        role.ok_or_else(|| {
            format!("unknown role {name:?}: run this in the container of a server or Sentinel")
        })
    }
}

/// The variable `MIDSHIPS_name`, which is empty if it is not set.
pub(crate) fn variable(name: &str) -> String {
    std::env::var(format!("MIDSHIPS_{name}")).unwrap_or_default()
}

pub(crate) fn rocketmq_part() -> Option<Part> {
    match Role::of_container() {
        Ok(Role::Rocketmq(part)) => Some(part),
        _ => None,
    }
}

/// The path of a file that lasts as long as the pod.
pub(crate) fn runtime_file(name: &str) -> String {
    let directory = rocketmq_part().map_or("/run/redis", |_| "/var/rocketmq");
    format!("{directory}/{name}")
}

/// The path of a key of the container's ConfigMap.
pub(crate) fn declared_file(key: &str) -> String {
    let directory = match rocketmq_part() {
        Some(Part::Proxy) => "proxy",
        Some(Part::Controller) => "controller",
        Some(_) => "brokers",
        None => "server",
    };
    format!("/config/{directory}/{key}")
}

pub(crate) fn pod() -> String {
    variable("POD_NAME")
}

/// The name of a pod's StatefulSet, and its ordinal.
pub(crate) fn split_ordinal(pod: &str) -> (&str, u64) {
    let (owner, ordinal) = pod.rsplit_once('-').unwrap_or((pod, ""));
    (owner, ordinal.parse().unwrap_or(0))
}

/// Fails if the pod's objects were copied from another namespace, as a namespace restore does. They name the original's servers and
/// HostPath directories.
pub(crate) fn refuse_copy() -> Result {
    let (resolver, rendered) = (files::read("/etc/resolv.conf"), variable("NAMESPACE"));
    let searched = resolver
        .lines()
        .find_map(|line| line.strip_prefix("search"));
    let first = searched.and_then(|domains| domains.split_whitespace().next()?.split_once('.'));
    match first {
        Some((own, rest)) if rest.starts_with("svc.") && !rendered.is_empty() && own != rendered => Err(format!(
            "refusing to start: this pod is in namespace {own}, but was copied from a release in {rendered} and would join it. Do not run \
             helm upgrade or helm uninstall here, which would change the original. Delete the copied objects except PVCs and Secrets with \
             credentials, then run helm install in {own}."
        )
        .into()),
        _ => Ok(()),
    }
}

/// With HostPath storage, a hook Job records the node of each pod's data. On another node the server would start empty.
/// `section` is the key of the values that has `storage`.
pub(crate) fn refuse_other_node(section: &str) -> Result {
    let (recorded, node, own) = (variable("DATA_NODES"), variable("NODE"), pod());
    let mut entries = recorded
        .split_whitespace()
        .filter_map(|entry| entry.split_once('='));
    match entries.find(|(pod, home)| *pod == own && *home != node) {
        Some((_, home)) => Err(format!(
            "refusing to start: the HostPath data of this pod is on node {home}, not on {node}. Run the hooks again (helm rollback to the \
             current revision), without a required node affinity, to move the pod back. If that node is gone for good, add it to \
             {section}.storage.lostNodes"
        )
        .into()),
        None => Ok(()),
    }
}

/// The container's memory limit in MiB, which an admission webhook may have lowered.
pub(crate) fn memory_limit() -> Option<u64> {
    let limits = [
        "/sys/fs/cgroup/memory.max",
        "/sys/fs/cgroup/memory/memory.limit_in_bytes",
    ];
    let bytes = limits
        .iter()
        .find_map(|file| files::read(file).trim().parse::<u64>().ok());
    bytes.map(|bytes| bytes >> 20)
}
