//! Describes one release that may be connected to releases at other sites: its role, its addresses
//! and the remote addresses that it connects to.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::doctor::commands::quote;

/// The placeholder for the `--set` flags in [`Site::upgrade`].
pub(super) const FLAGS: &str = " {flags}";

/// A release's part in a Redis pair.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum Role {
    /// The values set no role.
    #[default]
    None,
    /// It accepts writes.
    Primary,
    /// It replicates from another site.
    Standby,
}

/// What a link does.
#[derive(Clone, Copy, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum LinkKind {
    /// A Redis standby replicates from the other end.
    Replication,
    /// RocketMQ brokers register with the name server at the other end.
    NameServer,
    /// RabbitMQ federates from the upstream at the other end.
    Federation,
    /// A RabbitMQ shovel reads from or writes to the other end.
    Shovel,
}

/// An address that a release is configured to connect to.
#[derive(Clone, Debug, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "Peer")]
pub(super) struct RemoteAddress {
    pub kind: LinkKind,
    pub host: String,
    pub port: u16,
    /// What the release's own servers report about the connection.
    pub is_up: Option<bool>,
}

/// How far an address reaches.
#[derive(
    Clone, Copy, Debug, Deserialize, Eq, JsonSchema, Ord, PartialEq, PartialOrd, Serialize,
)]
#[schemars(rename = "Reach")]
pub(super) enum ServiceExposure {
    LoadBalancer,
    NodePort,
    Cluster,
}

/// An address under which a release accepts connections.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, Ord, PartialEq, PartialOrd, Serialize)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "Address")]
pub(super) struct ListenAddress {
    pub reach: ServiceExposure,
    pub host: String,
    pub port: u16,
    /// Whether a Redis standby should use it: it leads to the master, with TLS if the release has TLS.
    pub is_for_standbys: bool,
}

/// What the servers of a Redis release report.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Replication {
    /// The current replication ID, and the previous one after a promotion.
    pub histories: Vec<String>,
    pub has_master: bool,
    pub offset: u64,
    /// How many bytes its slowest standby has not acknowledged.
    pub unacknowledged: Option<u64>,
    /// How long ago its slowest standby last responded.
    pub silent_seconds: Option<u64>,
    pub used_memory: u64,
    pub max_memory: Option<u64>,
}

/// The recordings that link a Redis Cluster to other sites.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Recordings {
    /// Where its own recording is; empty if it has none.
    pub own: String,
    /// Where the recording is that its values name as the source.
    pub source: String,
    /// The values with which another site finds its recording.
    pub location: Vec<String>,
    /// The values with which it reads another site's recording.
    pub credentials: Vec<String>,
    pub is_encrypted: bool,
    pub has_key: bool,
    pub shards: u64,
    /// How old a standby's data is.
    pub lag_seconds: Option<u64>,
}

/// A consumer at another site, as its RocketMQ name server or RabbitMQ upstream knows it.
#[derive(Clone, Debug, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "Follower")]
pub(super) struct RemoteConsumer {
    pub identity: String,
    pub is_connected: bool,
    pub waiting_messages: Option<u64>,
}

/// A release that may be linked to other sites. Pass it on unchanged: only the documented fields are stable.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Site {
    /// Cluster name; empty if there is only one.
    pub cluster: String,
    /// Release namespace.
    pub namespace: String,
    /// The release, as commands accept it.
    pub release: String,
    /// Name prefix of the release's objects.
    pub full_name: String,
    /// Chart name.
    pub chart: String,
    /// Its role in the values.
    pub role: Role,
    pub(super) version: String,
    pub(super) addresses: Vec<ListenAddress>,
    pub(super) peers: Vec<RemoteAddress>,
    /// The primary that a promoted standby still has in its values.
    pub(super) former_primary: Option<RemoteAddress>,
    pub(super) replication: Option<Replication>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) recordings: Option<Recordings>,
    /// The broker name prefix or RabbitMQ cluster name under which other sites know it.
    pub(super) identity: String,
    pub(super) followers: Option<Vec<RemoteConsumer>>,
    /// Why it should not change its role now.
    pub(super) obstacles: Vec<String>,
    /// Confirmations that are still set, and that a role change must clear.
    pub(super) confirmations: Vec<String>,
    /// Its Helm upgrade, unless another tool deploys it.
    pub(super) upgrade: Option<String>,
    /// A command that shows more.
    pub(super) inspect: String,
}

impl Site {
    /// `CLUSTER/NAMESPACE/RELEASE`.
    pub(super) fn label(&self) -> String {
        let label = format!("{}/{}/{}", self.cluster, self.namespace, self.release);
        label.trim_start_matches('/').to_owned()
    }

    /// Returns the `FIELD=VALUE` assignments for a promotion or demotion, and the Helm command that
    /// sets them. They also clear any data loss confirmation that is still set.
    pub(super) fn change(&self, wanted: &[String]) -> (Vec<String>, Option<String>) {
        let cleared = self.confirmations.iter().map(|field| {
            format!(
                "{field}={}",
                if field.ends_with("promoteAt") {
                    ""
                } else {
                    "false"
                }
            )
        });
        let all: Vec<_> = wanted.iter().cloned().chain(cleared).collect();
        let flags: Vec<_> = all
            .iter()
            .map(|one| format!(" --set {}", quote(one)))
            .collect();
        let command = self
            .upgrade
            .as_ref()
            .map(|it| it.replacen(FLAGS, &flags.concat(), 1));
        (all, command)
    }

    /// Returns the primary that a standby's values name.
    pub(super) fn upstream(&self) -> Option<&RemoteAddress> {
        self.peers
            .iter()
            .find(|peer| peer.kind == LinkKind::Replication)
    }

    /// Whether an address that another release connects to is one of this release's.
    pub(super) fn listens_at(&self, peer: &RemoteAddress, from: &Self) -> bool {
        if let Some(recordings) = &self.recordings {
            return peer.port == 0 && recordings.own == peer.host;
        }
        let host = peer.host.trim_end_matches('.');
        let mut own = self.addresses.iter().filter(|it| it.port == peer.port);
        own.any(|address| match address.reach {
            ServiceExposure::Cluster => {
                let mut labels = host.split('.');
                let (service, namespace) =
                    (labels.next(), labels.next().unwrap_or(&from.namespace));
                self.cluster == from.cluster
                    && labels.next().is_none_or(|label| label == "svc")
                    && format!("{}.{namespace}", service.unwrap_or_default()) == address.host
            }
            _ => address.host.eq_ignore_ascii_case(host),
        })
    }

    /// Whether the data of two Redis releases has a common origin.
    pub(super) fn shares_history(&self, other: &Self) -> bool {
        let both = self.replication.as_ref().zip(other.replication.as_ref());
        both.is_some_and(|(own, theirs)| {
            own.histories.iter().any(|id| theirs.histories.contains(id))
        })
    }
}

impl RemoteAddress {
    pub(crate) fn address(&self) -> String {
        // Port 0 means that the peer is not a server, but the bucket location of a Redis Cluster's
        // write log.
        if self.port == 0 {
            self.host.clone()
        } else if self.host.contains(':') {
            format!("[{}]:{}", self.host, self.port)
        } else {
            format!("{}:{}", self.host, self.port)
        }
    }
}
