//! Which connections and pauses are left alone. The scenario `message-operations-redis` runs the commands on real servers.

use super::*;

const CLIENTS: &str = "id=1 addr=10.0.0.9:1 name=shop flags=N user=default
id=2 addr=10.0.0.1:2 name= flags=S user=default
id=3 addr=10.0.0.1:3 name= flags=N user=default
id=4 addr=/run/redis/redis.sock:0 name= flags=U user=default
id=5 addr=10.9.9.9:5 name=sentinel-1a2b-cmd flags=N user=default
id=6 addr=10.0.0.2:6 name= flags=N user=app
id=7 addr=10.0.0.3:7 name= flags=b user=default
id=8 addr=[fd00::8]:8 name=shop flags=N user=app
id=9 addr=10.0.0.90:9 name= flags=M user=default
id=11 addr=127.0.0.1:11 name= flags=N user=default
id=10 addr=10.0.0.4:10 name= flags=N user=default";

fn protection() -> ProtectedClients {
    let pods = [
        ("server", "Running", "10.0.0.1"),
        ("haproxy", "Running", "10.0.0.2"),
        ("hook", "Succeeded", "10.0.0.3"),
        ("hook", "Running", "10.0.0.4"),
    ];
    ProtectedClients::of(&pods.map(|(component, phase, ip)| {
        let mut metadata = json!({"name": component, "labels": {"midships/component": component}});
        if component == "hook" {
            metadata["labels"]["job-name"] = "backup".into();
        } else {
            metadata["deletionTimestamp"] = "2026-01-01T00:00:00Z".into();
        }
        serde_json::from_value(
            json!({"metadata": metadata, "status": {"phase": phase, "podIPs": [{"ip": ip}]}}),
        )
        .unwrap()
    }))
}

fn ids(is_wanted: impl Fn(&ClientConnection) -> bool) -> Vec<u64> {
    let clients = tabulate("server", CLIENTS, 0).into_iter();
    clients
        .filter(is_wanted)
        .map(|client| client.number)
        .collect()
}

#[test]
fn own_connections_need_a_flag_and_replication_links_are_never_closed() {
    assert_eq!(
        ids(|client| protection().reason_to_skip(client).is_none()),
        [1, 6, 7, 8]
    );
    assert_eq!(
        ids(|client| ProtectedClients::default().reason_to_skip(client).is_some()),
        [2, 9]
    );
}

#[test]
fn every_field_of_a_selector_must_match_exactly() {
    for (fields, expected) in [
        (["10.0.0.9", "", ""], &[1][..]),
        (["10.0.0.1:3", "", ""], &[3]),
        (["fd00:0::8", "", ""], &[8]),
        (["", "shop", ""], &[1, 8]),
        (["", "shop", "app"], &[8]),
        (["", "sho", ""], &[]),
    ] {
        let [address, name, user] = fields.map(|it| (!it.is_empty()).then(|| it.to_owned()));
        let selector = ClientSelector {
            address,
            name,
            user,
        };
        assert_eq!(
            ids(|client| selector.matches(client)),
            expected,
            "{fields:?}"
        );
    }
}

#[test]
fn the_pause_of_a_handover_or_a_job_is_kept() {
    let (clients, own) = (tabulate("server", CLIENTS, 0), protection());
    let keeps = |protection: &ProtectedClients| {
        [
            ("server:6379", &[][..]),
            ("other:6379", &clients),
            ("other:6379", &clients[..10]),
        ]
        .map(|(server, clients)| protection.reason_for_pause(server, clients).is_some())
    };
    assert_eq!(keeps(&own), [true, true, false]);
    assert_eq!(keeps(&own.essential()), [true, false, false]);
    assert_eq!(keeps(&ProtectedClients::default()), [false; 3]);
}
