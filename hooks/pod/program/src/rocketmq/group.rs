//! Who this broker is, and the other brokers of its release.

use serde::{Deserialize, Serialize};

use crate::environment::{declared_file, variable};
use crate::{files, status};

/// How a broker gets its role.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub(super) enum Mode {
    /// It has this ID, which is 0 for the master.
    Fixed(i64),
    /// Controllers elect the master.
    #[default]
    Elected,
}

pub(super) const MASTER: Mode = Mode::Fixed(0);

/// A broker, by the name of its Service.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) struct Member {
    pub host: String,
    pub port: u16,
}

impl Member {
    pub(super) fn own() -> Self {
        let host = Some(variable("SERVICE_HOST")).filter(|it| !it.is_empty());
        Self {
            host: host.unwrap_or_else(|| variable("HOST")),
            port: status::rocketmq_port(),
        }
    }

    pub(super) fn address(&self) -> String {
        format!("{}:{}", self.host, self.port)
    }

    pub(super) fn service(&self) -> &str {
        self.host.split('.').next().unwrap_or_default()
    }

    pub(super) fn pod(&self) -> String {
        format!("{}-0", self.service())
    }

    /// The Service's name without `master`, `replica-N` or `N`.
    fn group(&self) -> &str {
        let rest = self
            .service()
            .trim_end_matches(|it: char| it.is_ascii_digit());
        rest.strip_suffix("master")
            .or(rest.strip_suffix("replica-"))
            .unwrap_or(rest)
    }

    pub(super) fn is_peer(&self) -> bool {
        let own = Self::own();
        self.group() == own.group() && self.host != own.host
    }

    pub(super) fn is_of_other_group(&self) -> bool {
        self.group() != Self::own().group()
    }
}

fn listed(key: &str) -> Vec<Member> {
    let parse = |line: &str| {
        let (host, port) = line.split_once(':').unwrap_or((line, "10911"));
        Some(Member {
            host: host.to_owned(),
            port: port.parse().ok()?,
        })
    };
    files::read(&declared_file(key))
        .split_whitespace()
        .filter_map(parse)
        .collect()
}

/// The brokers of all groups that may be masters.
pub(super) fn masters() -> Vec<Member> {
    listed("masters")
}

/// The other brokers of this group that may be its master.
pub(super) fn candidates() -> Vec<Member> {
    masters().into_iter().filter(Member::is_peer).collect()
}

/// The broker of this group that is named `master`, unless that is this one.
pub(super) fn fixed_master() -> Option<Member> {
    candidates()
        .into_iter()
        .find(|it| it.service().ends_with("-master"))
}

/// The brokers of this group that are named `replica-N`.
pub(super) fn replicas() -> Vec<Member> {
    listed("replicas")
        .into_iter()
        .filter(|it| !it.is_of_other_group())
        .collect()
}

/// The ID that the pod's name stands for. It keeps that name after its volume has been converted for controllers.
pub(super) fn named_id() -> Option<i64> {
    variable("BROKER_ID").parse().ok()
}

/// The host that clients are told. The init container writes that of a load balancer.
pub(super) fn advertised_host() -> String {
    let host = Some(variable("HOST")).filter(|it| !it.is_empty());
    host.unwrap_or_else(|| {
        files::read("/var/rocketmq/advertised-host")
            .trim()
            .to_owned()
    })
}

pub(super) fn advertised_address() -> String {
    format!("{}:{}", advertised_host(), status::rocketmq_port())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_group_is_the_name_without_the_role() {
        for role in ["master", "replica-1", "replica-12", "0", "3"] {
            let member = Member {
                host: format!("replica-master-broker-10-{role}.shop.svc"),
                port: 1,
            };
            assert_eq!(member.group(), "replica-master-broker-10-");
        }
    }
}
