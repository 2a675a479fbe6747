//! Joins constructed sites. The scenarios `fleet` and `two-sites` cover real servers.

use midships_client_redis::InfoFields;
use serde_json::json;

use super::addresses::{amqp_peer, of_services, peer};
use super::rabbitmq::federation_queue;
use super::redis::add_replication;
use super::site::RemoteConsumer;
use super::*;
use crate::doctor::Severity;

/// A release whose load balancer has the address `CLUSTER.lb`.
fn site(cluster: &str, chart: &str, port: u16) -> Site {
    let service = json!({
        "metadata": {"name": "r-outside", "namespace": "shop"},
        "spec": {"ports": [{"name": "redis", "port": port, "nodePort": 30001}]},
        "status": {"loadBalancer": {"ingress": [{"hostname": format!("{cluster}.lb")}]}}
    });
    let services = [serde_json::from_value(service).unwrap()];
    Site {
        cluster: cluster.to_owned(),
        namespace: "shop".to_owned(),
        release: "r".to_owned(),
        full_name: "r".to_owned(),
        chart: chart.to_owned(),
        addresses: of_services(
            &services,
            &[format!("{cluster}.node")],
            &[("r-outside".to_owned(), "redis")],
        ),
        upgrade: Some(format!("helm {{flags}} --kube-context {cluster}")),
        ..Site::default()
    }
}

fn with_info(mut site: Site, info: &str) -> Site {
    let info = format!("master_repl_offset:900 used_memory:2097152 master_replid2:000 {info}");
    add_replication(&[&InfoFields::of(&info.replace(' ', "\r\n"))], &mut site);
    site
}

fn primary(cluster: &str, info: &str) -> Site {
    let site = Site {
        role: Role::Primary,
        ..site(cluster, "redis", 6379)
    };
    with_info(site, &format!("role:master {info}"))
}

fn standby(cluster: &str, host: &str, info: &str) -> Site {
    let peers = vec![peer(LinkKind::Replication, host, 6379)];
    let site = Site {
        role: Role::Standby,
        peers,
        ..site(cluster, "redis", 6379)
    };
    with_info(site, &format!("role:slave {info}"))
}

const LEADING: &str = "master_replid:a slave0:ip=10.0.0.1,port=6379,state=online,offset=1,lag=9 slave1:ip=127.0.0.1,port=1,state=online,offset=860,lag=1";
const LINKED: &str = "master_replid:a master_link_status:up";
const UNLINKED: &str = "master_replid:a master_link_status:down";

fn one(sites: &[Site]) -> Group {
    let mut groups = connect(sites);
    assert_eq!(groups.len(), 1, "{groups:?}");
    groups.remove(0)
}

fn findings(group: &Group) -> Vec<(&str, Severity)> {
    group
        .findings
        .iter()
        .map(|finding| (finding.id, finding.severity))
        .collect()
}

#[test]
fn a_role_that_only_the_values_have_is_no_split_brain_and_no_outage() {
    let demoted = with_info(
        standby("east", "west.lb", ""),
        "role:master master_replid:a",
    );
    let promoted = Site {
        role: Role::Primary,
        ..standby("west", "east.lb", UNLINKED)
    };
    for sites in [
        [demoted, standby("west", "east.lb", LINKED)],
        [primary("east", LEADING), promoted],
    ] {
        assert_eq!(findings(&one(&sites)), [("site-role", Severity::Warning)]);
    }
}

#[test]
fn a_pair_behind_a_dns_name_gets_its_commands_in_order() {
    let mut old = primary("east", LEADING);
    old.confirmations = vec!["replication.forcePromotion".to_owned()];
    let group = one(&[
        standby("west", "redis.example.org", LINKED),
        old,
        standby("south", "east.lb", LINKED),
    ]);
    assert_eq!((group.nodes.len(), findings(&group)), (3, vec![]));
    assert!(
        group
            .links
            .iter()
            .all(|link| link.to == 1 && link.lag == Some(Lag::Bytes(40)))
    );
    let commands: Vec<_> = group.switchovers[0]
        .steps
        .iter()
        .map(|step| step.command.as_deref().unwrap())
        .collect();
    let follow = "helm --set replication.role=Standby --set replication.primaryHost=west.lb --set replication.primaryPort=6379";
    assert_eq!(
        commands,
        [
            &format!("{follow} --set replication.forcePromotion=false --kube-context east"),
            "helm --set replication.role=Primary --kube-context west",
            &format!("{follow} --kube-context south"),
        ]
    );
}

#[test]
fn an_unsafe_switchover_has_a_reason_and_no_commands() {
    let linked = || standby("west", "east.lb", LINKED);
    for (old, new, reason) in [
        (
            primary("east", LEADING),
            standby("west", "east.lb", UNLINKED),
            "not replicating",
        ),
        (
            primary("east", LEADING),
            standby("west", "east.lb", &format!("{LINKED} maxmemory:1048576")),
            "needs 2 MiB",
        ),
        (
            primary("east", LEADING),
            standby(
                "west",
                "east.lb",
                &format!("{LINKED} unexpected_error_replies:1"),
            ),
            "data differs",
        ),
        (
            primary("east", &LEADING.replace("lag=1", "lag=8")),
            linked(),
            "8 s ago",
        ),
        (
            primary("east", LEADING),
            Site {
                version: "Redis 9".to_owned(),
                ..linked()
            },
            "same version",
        ),
        (
            primary("east", LEADING),
            Site {
                addresses: Vec::new(),
                ..linked()
            },
            "set outside.type",
        ),
        (
            primary("east", LEADING),
            Site {
                replication: None,
                ..linked()
            },
            "must respond",
        ),
        (site("east", "redis", 6379), linked(), "to Primary first"),
    ] {
        let plan = one(&[old, new]).switchovers.remove(0);
        assert!(
            !plan.is_safe && plan.steps.is_empty() && plan.to_string().contains(reason),
            "{reason}: {plan}"
        );
    }
}

#[test]
fn two_primaries_are_found_by_history_by_address_or_by_name() {
    let promoted = || primary("west", "master_replid:b master_replid2:a");
    let pointing = Site {
        former_primary: Some(peer(LinkKind::Replication, "east.lb", 6379)),
        ..promoted()
    };
    for (old, new, severity) in [
        ("master_replid:a", promoted(), Severity::Critical),
        ("master_replid:restarted", pointing, Severity::Critical),
        ("master_replid:restarted", promoted(), Severity::Warning),
    ] {
        let group = one(&[primary("east", old), new]);
        assert_eq!(findings(&group), [("two-primaries", severity)]);
        assert!(group.switchovers.is_empty());
    }
}

#[test]
fn two_healthy_pairs_with_the_same_name_stay_apart() {
    let other = |info: &str| info.replace("replid:a", "replid:b");
    let groups = connect(&[
        primary("east", LEADING),
        primary("staging", &other(LEADING)),
        standby("west", "redis.example.org", LINKED),
        // The same private address can exist in both networks.
        standby("staging-2", "east.lb", &other(LINKED)),
    ]);
    assert_eq!(groups.len(), 2);
    assert!(
        groups
            .iter()
            .all(|group| group.findings.is_empty() && group.switchovers[0].is_safe)
    );
}

#[test]
fn a_standby_lacks_its_primary_only_if_its_link_is_down_or_leads_to_a_standby() {
    let group = one(&[
        standby("west", "east.lb", LINKED),
        standby("south", "east.lb", LINKED),
    ]);
    assert_eq!(
        (group.nodes[2].label.as_str(), findings(&group)),
        ("east.lb:6379", vec![])
    );
    let group = one(&[standby("west", "east.lb", UNLINKED)]);
    assert_eq!(findings(&group), [("primary-missing", Severity::Critical)]);
    assert!(!group.findings[0].is_fix);
    let halfway = one(&[
        standby("west", "east.example.org", UNLINKED),
        standby("east", "west.lb", UNLINKED),
    ]);
    assert!(
        halfway.findings[0]
            .command
            .contains("replication.role=Primary"),
        "{halfway}"
    );
}

#[test]
fn a_service_name_matches_only_within_its_cluster() {
    let (east, west) = (site("east", "redis", 6379), site("west", "redis", 6379));
    for (host, port, in_east, from_west) in [
        ("r-outside", 6379, true, false),
        ("r-outside.shop.svc.cluster.local.", 6379, true, false),
        ("r-outside.shop.example.org", 6379, false, false),
        ("east.node", 30001, true, true),
        ("east.lb", 6380, false, false),
    ] {
        let peer = peer(LinkKind::Replication, host, port);
        assert_eq!(
            (east.listens_at(&peer, &east), east.listens_at(&peer, &west)),
            (in_east, from_west),
            "{host}"
        );
    }
}

#[test]
fn brokers_are_linked_to_the_name_servers_that_list_them() {
    let listing = |cluster, identity: &str| Site {
        followers: Some(vec![RemoteConsumer {
            identity: identity.to_owned(),
            is_connected: true,
            waiting_messages: None,
        }]),
        ..site(cluster, "rocketmq", 9876)
    };
    let peers = ["east.lb:9876", "west.lb:9876", "192.0.2.1:9876"]
        .map(|it| peer(LinkKind::NameServer, it, 0))
        .into();
    let brokers = Site {
        peers,
        identity: "east".to_owned(),
        ..site("brokers", "rocketmq", 10911)
    };
    let group = one(&[brokers, listing("east", "east"), listing("west", "west")]);
    let states: Vec<_> = group.links.iter().map(|link| link.is_up).collect();
    assert_eq!(states, [Some(true), Some(false), None]);
    assert_eq!(findings(&group), [("site-link-down", Severity::Warning)]);
}

#[test]
fn the_lag_of_a_federation_is_what_waits_at_its_upstream() {
    let queues = [("a -> west", 3), ("b -> west:/:b", 4), ("a -> south", 50)]
        .map(|(name, messages)| federation_queue(&json!({"name": format!("federation: {name}"), "messages": messages, "consumers": 0})).unwrap());
    let upstream = Site {
        followers: Some(queues.into()),
        ..site("east", "rabbitmq", 5672)
    };
    let peers = Vec::from_iter(amqp_peer(
        LinkKind::Federation,
        "amqp://user:secret@east.lb/%2F",
    ));
    let group = one(&[
        upstream,
        Site {
            peers,
            identity: "west".to_owned(),
            ..site("west", "rabbitmq", 5672)
        },
    ]);
    assert_eq!(
        (group.links[0].is_up, group.links[0].lag),
        (Some(false), Some(Lag::Messages(7)))
    );
}

#[test]
fn no_part_of_a_password_becomes_an_address() {
    for (uri, expected) in [
        (
            "amqps://user:p%40ss@[2001:db8::1]/v?verify=verify_peer\n",
            Some("[2001:db8::1]:5671"),
        ),
        ("amqp://user:p@ss@host:5673", Some("host:5673")),
        ("amqp://user:12/34@host", None),
        ("amqp://user:secret", None),
        ("secret", None),
    ] {
        assert_eq!(
            amqp_peer(LinkKind::Shovel, uri)
                .map(|peer| peer.address())
                .as_deref(),
            expected,
            "{uri}"
        );
    }
}
