//! The names and addresses of a release's objects. They must match those that the chart's templates render.

use super::controllers::CONTROLLER_PORT;
use super::{CHART, NAME_SERVER_PORT, NameServerSource, Values};

/// A broker's role within its group, which determines the name of its StatefulSet.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum BrokerRole {
    /// The master, broker id 0.
    Master,
    /// A replica. Its number starts at 1 and is its broker id.
    Replica(u32),
    /// A member of a group whose master is elected by controllers. Its number starts at 0.
    Elected(u32),
}

impl BrokerRole {
    /// The role of the broker with this zero-based number in its group.
    #[must_use]
    pub fn of(number: u32, is_elected: bool) -> Self {
        match number {
            _ if is_elected => Self::Elected(number),
            0 => Self::Master,
            _ => Self::Replica(number),
        }
    }

    /// The number of the broker within its group, from 0.
    #[must_use]
    pub fn number(self) -> u32 {
        match self {
            Self::Master => 0,
            Self::Replica(number) | Self::Elected(number) => number,
        }
    }
}

/// Builds the object names and DNS addresses of one release.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ReleaseObjectNames {
    /// The prefix of all object names.
    pub full_name: String,
    /// The release's namespace.
    pub namespace: String,
    /// The domain of the cluster's DNS names.
    pub cluster_domain: String,
}

/// The prefix of a release's object names: the release name if it contains `rocketmq`, otherwise `RELEASE-rocketmq`.
#[must_use]
pub fn full_name(release: &str) -> String {
    crate::names::full_name(CHART, release)
}

impl ReleaseObjectNames {
    /// The names of a release.
    #[must_use]
    pub(crate) fn new(release: &str, namespace: &str, cluster_domain: &str) -> Self {
        Self {
            full_name: full_name(release),
            namespace: namespace.to_owned(),
            cluster_domain: cluster_domain.to_owned(),
        }
    }

    /// The `StatefulSet` and the headless Service of the name servers.
    #[must_use]
    pub(crate) fn name_servers(&self) -> String {
        format!("{}-name-server", self.full_name)
    }

    /// The name of the name server pod with this ordinal.
    #[must_use]
    pub fn name_server_pod(&self, number: u32) -> String {
        format!("{}-{number}", self.name_servers())
    }

    /// The headless Service of the brokers.
    #[must_use]
    pub fn brokers(&self) -> String {
        format!("{}-broker", self.full_name)
    }

    /// The `StatefulSet` of a broker.
    #[must_use]
    pub(crate) fn broker(&self, group: u32, role: BrokerRole) -> String {
        match role {
            BrokerRole::Master => format!("{}-{group}-master", self.brokers()),
            BrokerRole::Replica(number) => format!("{}-{group}-replica-{number}", self.brokers()),
            BrokerRole::Elected(number) => format!("{}-{group}-{number}", self.brokers()),
        }
    }

    /// The pod of a broker.
    #[must_use]
    pub fn broker_pod(&self, group: u32, role: BrokerRole) -> String {
        format!("{}-0", self.broker(group, role))
    }

    /// The `StatefulSet` and the headless Service of the controllers.
    #[must_use]
    pub(crate) fn controllers(&self) -> String {
        format!("{}-controller", self.full_name)
    }

    /// A controller's `host:port`. It names the controller's own Service, whose IP stays the same when the pod is recreated.
    #[must_use]
    pub(crate) fn controller_address(&self, number: u32) -> String {
        format!(
            "{}-{number}.{}.svc.{}:{CONTROLLER_PORT}",
            self.controllers(),
            self.namespace,
            self.cluster_domain
        )
    }

    /// The default `brokerName` that the brokers of a group register. It is unique to this release, even if other releases share the name
    /// servers.
    #[must_use]
    pub(crate) fn group_name(&self, group: u32) -> String {
        format!("{}_{}-{group}", self.namespace, self.brokers())
    }

    /// The DNS name of a pod behind a headless Service.
    #[must_use]
    pub(crate) fn host(&self, pod: &str, service: &str) -> String {
        format!(
            "{pod}.{service}.{}.svc.{}",
            self.namespace, self.cluster_domain
        )
    }

    /// The address of a name server of this release, `host:port`.
    #[must_use]
    pub(crate) fn name_server_address(&self, number: u32) -> String {
        let host = self.host(&self.name_server_pod(number), &self.name_servers());
        format!("{host}:{NAME_SERVER_PORT}")
    }

    /// The DNS name that a broker registers. It names the broker's own Service, whose IP stays the same when the pod is recreated.
    #[must_use]
    pub fn broker_host(&self, group: u32, role: BrokerRole) -> String {
        format!(
            "{}.{}.svc.{}",
            self.broker(group, role),
            self.namespace,
            self.cluster_domain
        )
    }
}

impl Values {
    /// Whether the brokers of a group are named by number instead of by role.
    #[must_use]
    pub fn numbers_brokers(&self) -> bool {
        self.controllers.enabled && self.brokers.naming == super::brokers::BrokerNamingScheme::Auto
    }

    /// The addresses of the name servers that the brokers of a release use, in order.
    #[must_use]
    pub fn name_server_addresses(&self, release: &ReleaseObjectNames) -> Vec<String> {
        let name_servers = &self.name_servers;
        let of = |names: &ReleaseObjectNames, count: u32| {
            (0..count)
                .map(|number| names.name_server_address(number))
                .collect()
        };
        match name_servers.source {
            NameServerSource::Own => of(release, name_servers.count),
            NameServerSource::Release => {
                let other = &name_servers.release;
                let namespace = if other.namespace.is_empty() {
                    &release.namespace
                } else {
                    &other.namespace
                };
                of(
                    &ReleaseObjectNames::new(&other.name, namespace, &release.cluster_domain),
                    other.count,
                )
            }
            NameServerSource::Addresses => name_servers
                .addresses
                .iter()
                .map(|address| address.0.clone())
                .collect(),
        }
    }

    /// The name of the cluster that the brokers register.
    #[must_use]
    pub fn cluster_name<'a>(&'a self, release: &'a ReleaseObjectNames) -> &'a str {
        match self.brokers.cluster_name.as_str() {
            "" => &release.full_name,
            set => set,
        }
    }

    /// The `brokerName` of a group.
    #[must_use]
    pub fn broker_name(&self, release: &ReleaseObjectNames, group: u32) -> String {
        match self.brokers.name_prefix.as_str() {
            "" => release.group_name(group),
            prefix => format!("{prefix}-{group}"),
        }
    }

    /// The addresses of the release's controllers, in order.
    #[must_use]
    pub fn controller_addresses(&self, release: &ReleaseObjectNames) -> Vec<String> {
        let count = if self.controllers.enabled {
            self.controllers.count
        } else {
            0
        };
        (0..count)
            .map(|number| release.controller_address(number))
            .collect()
    }

    /// The group and role of every broker. Without controllers, each group's master comes first.
    #[must_use]
    pub fn broker_roles(&self) -> Vec<(u32, BrokerRole)> {
        if !self.brokers.enabled {
            return Vec::new();
        }
        let replicas = self.brokers.replicas_per_group;
        (0..self.brokers.groups)
            .flat_map(|group| {
                let is_elected = self.controllers.enabled;
                (0..=replicas).map(move |number| (group, BrokerRole::of(number, is_elected)))
            })
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_follow_the_release() {
        assert_eq!(full_name("orders"), "orders-rocketmq");
        assert_eq!(full_name("rocketmq"), "rocketmq");
        let names = ReleaseObjectNames::new("orders", "shop", "cluster.local");
        assert_eq!(
            names.name_server_address(1),
            "orders-rocketmq-name-server-1.orders-rocketmq-name-server.shop.svc.cluster.local:9876"
        );
        assert_eq!(
            names.broker_host(0, BrokerRole::Replica(1)),
            "orders-rocketmq-broker-0-replica-1.shop.svc.cluster.local"
        );
        let values = Values::default();
        assert_eq!(names.group_name(1), "shop_orders-rocketmq-broker-1");
        assert_eq!(values.broker_roles().len(), 6);
        assert_eq!(values.name_server_addresses(&names).len(), 2);
        assert!(values.controller_addresses(&names).is_empty());

        let mut values = values;
        values.controllers.enabled = true;
        let elected: Vec<String> = values
            .broker_roles()
            .into_iter()
            .map(|(group, role)| names.broker_pod(group, role))
            .collect();
        assert_eq!(
            elected[..2],
            [
                "orders-rocketmq-broker-0-0-0",
                "orders-rocketmq-broker-0-1-0"
            ]
        );
        assert_eq!(
            values.controller_addresses(&names)[2],
            "orders-rocketmq-controller-2.shop.svc.cluster.local:9878"
        );
    }
}
