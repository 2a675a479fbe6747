//! Live configuration, volume expansion and announced addresses.

use midships_engine::report::Outcome;
use midships_engine::step::Phase;
use midships_model::redis::version::Version;
use midships_operations_redis::ExternalAccess;
use midships_operations_redis::announce_addresses::AnnounceAddresses;
use midships_operations_redis::configure_servers::ConfigureServers;
use midships_operations_redis::grow_volumes::GrowVolumes;
use midships_operations_redis::simulation::{SimulatedCluster, desired, single, watched};

use crate::{FIRST, at_nodes, exercised_waiting, of_set, run_desired, try_out};

#[test]
fn what_stands_outside_of_a_cluster_is_left_as_it_is() {
    for wanted in [single(), watched(2)] {
        for phase in [Phase::Before, Phase::After] {
            let (outcome, told, _) =
                run_desired(SimulatedCluster::standing(&wanted), &wanted, phase);
            assert_eq!(outcome, Outcome::Done { changed: false }, "{told:#?}");
        }
    }
}

#[test]
fn settings_and_volumes_change_outside_of_a_cluster_too() {
    for mut wanted in [single(), watched(1)] {
        let start =
            SimulatedCluster::standing(&wanted).with_setting("maxmemory-policy", "allkeys-lru");
        let pod = wanted.shards[0].servers[0].pod.clone();
        wanted.volume_mebibytes = Some(2_048);
        let (outcome, told, cluster) = run_desired(start, &wanted, Phase::Before);
        assert_eq!(outcome, Outcome::Done { changed: true }, "{told:#?}");
        assert_eq!(cluster.claim_of(&pod), Some(2_048));
        wanted.volume_mebibytes = Some(1_024);
        let start =
            SimulatedCluster::standing(&wanted).with_setting("maxmemory-policy", "allkeys-lru");
        let (outcome, told, cluster) = run_desired(start, &wanted, Phase::After);
        assert_eq!(outcome, Outcome::Done { changed: true }, "{told:#?}");
        assert_eq!(
            cluster.setting_of(&pod, "maxmemory-policy"),
            Some("noeviction")
        );
    }
}

#[test]
fn an_upgrade_keeps_the_fence_of_a_takeover() {
    let mut wanted = watched(1);
    wanted
        .settings
        .insert("min-replicas-to-write".to_owned(), "1".to_owned());
    for (before, after) in [("900001", "900001"), ("900000", "900001"), ("2", "1")] {
        let start =
            SimulatedCluster::standing(&wanted).with_setting("min-replicas-to-write", before);
        let (_, told, cluster) = run_desired(start, &wanted, Phase::After);
        for server in wanted.servers() {
            assert_eq!(
                cluster.setting_of(&server.pod, "min-replicas-to-write"),
                Some(after),
                "{told:#?}"
            );
        }
    }
}

#[test]
fn hostnames_are_announced_only_once_every_server_accepts_them() {
    const NAME: &str = "cluster-announce-hostname";
    let mut wanted = desired(2, 1);
    wanted.outside = ExternalAccess::Balanced;
    let nameless = SimulatedCluster::standing(&wanted)
        .with_setting(NAME, "")
        .with_setting("cluster-preferred-endpoint-type", "ip");
    let is_named = |cluster: &SimulatedCluster, pod: &str| {
        cluster
            .setting_of(pod, NAME)
            .is_some_and(|name| !name.is_empty())
    };
    let mixed = nameless
        .clone()
        .without_setting_on(&wanted.shards[1].servers[0].pod, NAME);
    for phase in [Phase::Before, Phase::After] {
        let (_, told, cluster) = run_desired(mixed.clone(), &wanted, phase);
        assert!(
            !wanted
                .servers()
                .any(|server| is_named(&cluster, &server.pod)),
            "{told:#?}"
        );
    }
    let (outcome, told, cluster) = run_desired(nameless, &wanted, Phase::After);
    assert_eq!(outcome, Outcome::Done { changed: true }, "{told:#?}");
    for server in wanted.servers() {
        assert!(is_named(&cluster, &server.pod));
        assert_eq!(
            cluster.setting_of(&server.pod, "cluster-preferred-endpoint-type"),
            Some("hostname")
        );
    }
}

#[test]
fn an_aof_that_was_turned_off_by_hand_is_turned_on_again() {
    let wanted = single();
    let start = SimulatedCluster::standing(&wanted).with_setting("appendonly", "no");
    let (outcome, told, cluster) = run_desired(start, &wanted, Phase::After);
    assert_eq!(outcome, Outcome::Done { changed: true }, "{told:#?}");
    let pod = &wanted.shards[0].servers[0].pod;
    assert_eq!(cluster.setting_of(pod, "appendonly"), Some("yes"));
}

#[test]
fn volumes_grow_while_their_pods_go_on() {
    let standing = SimulatedCluster::standing(&desired(2, 1));
    let mut wanted = desired(2, 1);
    wanted.volume_mebibytes = Some(2_048);
    let operation = GrowVolumes::new(wanted, Phase::Before);
    let steps = [
        "claims_grown",
        "room_made/shop-redis-cluster-shard-0",
        "room_made/shop-redis-cluster-shard-1",
    ];
    let forward = ["claims_grown", "room_made"];
    let counts = exercised_waiting("volumes", standing, &operation, &[], &forward);
    assert_eq!(counts.steps, steps);
}

#[test]
fn volumes_of_sentinels_grow_with_those_of_their_servers() {
    let standing = SimulatedCluster::standing(&watched(2));
    let mut wanted = watched(2);
    wanted.sentinel_mebibytes = Some(128);
    let of_sentinels = "room_made/shop-redis-sentinel-sentinel";
    let alone = ["claims_grown", of_sentinels];
    let both = [
        "claims_grown",
        "room_made/shop-redis-sentinel-server",
        of_sentinels,
    ];
    for (name, volume, steps) in [
        ("volumes-sentinels", 1_024, &alone[..]),
        ("volumes-both", 2_048, &both[..]),
    ] {
        wanted.volume_mebibytes = Some(volume);
        let operation = GrowVolumes::new(wanted.clone(), Phase::Before);
        let forward = ["claims_grown", "room_made"];
        let counts = exercised_waiting(name, standing.clone(), &operation, &[], &forward);
        assert_eq!(counts.steps, steps);
        let (outcome, told, set) = run_desired(standing.clone(), &wanted, Phase::Before);
        assert_eq!(outcome, Outcome::Done { changed: true }, "{told:#?}");
        let sentinel = "shop-redis-sentinel-sentinel-2";
        assert_eq!(set.claim_of(sentinel), Some(128));
        assert_eq!(set.claim_of(&of_set(2)), Some(volume));
    }
    wanted.sentinel_mebibytes = Some(32);
    let (outcome, _, _) = run_desired(standing, &wanted, Phase::Before);
    let Outcome::Refused(problem) = outcome else {
        panic!("{outcome:?}");
    };
    assert_eq!(problem.object, "sentinels.storage.size");
}

#[test]
fn smaller_volumes_are_refused_but_for_a_rollback() {
    let mut wanted = desired(3, 1);
    wanted.volume_mebibytes = Some(512);
    let (outcome, _, _) = run_desired(
        SimulatedCluster::standing(&desired(3, 1)),
        &wanted,
        Phase::Before,
    );
    let Outcome::Refused(problem) = outcome else {
        panic!("{outcome:?}");
    };
    assert_eq!(problem.object, "persistence.storage.size");
    assert!(problem.why.contains("cannot become smaller"), "{problem:?}");
    wanted.revision = Some(0);
    let (outcome, _, cluster) = run_desired(
        SimulatedCluster::standing(&desired(3, 1)),
        &wanted,
        Phase::Before,
    );
    assert_eq!(outcome, Outcome::Done { changed: true });
    assert!(
        cluster
            .claim_of(FIRST)
            .is_some_and(|mebibytes| mebibytes == 1_024)
    );
}

#[test]
fn running_servers_take_other_settings() {
    let wanted = desired(2, 1);
    let start = SimulatedCluster::standing(&wanted)
        .with_setting("maxmemory-policy", "allkeys-lru")
        .with_setting("maxmemory", "0");
    let operation = ConfigureServers::new(wanted, Phase::After);
    let counts = try_out("settings", start, &operation, &["servers_configured"]);
    assert_eq!(counts.steps, ["servers_configured"]);
}

#[test]
fn a_setting_that_no_server_knows_is_refused_by_its_field() {
    let mut wanted = desired(3, 1);
    let start = SimulatedCluster::standing(&wanted);
    for (named, expected) in [
        (&["hz"][..], None),
        (
            &["hz", "no-such-setting"],
            Some("tuning.configuration.no-such-setting"),
        ),
    ] {
        wanted.named = named.iter().map(|name| (*name).to_owned()).collect();
        let (outcome, _, _) = run_desired(start.clone(), &wanted, Phase::Before);
        let found = match outcome {
            Outcome::Refused(problem) => Some(problem.object),
            _ => None,
        };
        assert_eq!(found.as_deref(), expected);
    }
    // Of another version nothing can be said before it runs.
    wanted.version = Version::Redis8_0;
    let (outcome, _, _) = run_desired(start, &wanted, Phase::Before);
    assert_eq!(outcome, Outcome::Done { changed: false });
}

#[test]
fn servers_announce_where_they_are_reached_one_at_a_time() {
    let inside = desired(2, 1);
    let mut balanced = desired(2, 1);
    balanced.outside = ExternalAccess::Balanced;
    let steps = [(0, 1), (1, 1), (0, 0), (1, 0)].map(|(shard, place)| {
        format!("address_announced/shop-redis-cluster-shard-{shard}-{place}")
    });
    let steps = steps.each_ref().map(String::as_str);
    for (name, before, after, phase) in [
        ("node-ports", &inside, &at_nodes(30_000), Phase::After),
        ("no-node-ports", &at_nodes(30_000), &inside, Phase::Before),
        ("balanced", &inside, &balanced, Phase::After),
        ("not-balanced", &balanced, &inside, Phase::Before),
    ] {
        let standing = SimulatedCluster::standing(before);
        let start = match phase {
            Phase::Before => standing,
            Phase::After => standing.applied(after),
        };
        let operation = AnnounceAddresses::new(after.clone(), phase);
        let counts = exercised_waiting(name, start, &operation, &[], &[]);
        assert_eq!(counts.steps, steps);
    }
}

#[test]
fn what_servers_are_known_by_changes_while_both_ways_work() {
    let kinds = || {
        let mut balanced = desired(2, 1);
        balanced.outside = ExternalAccess::Balanced;
        [desired(2, 1), balanced, at_nodes(30_000), at_nodes(31_000)]
    };
    let port = |cluster: &SimulatedCluster| {
        let port = cluster.setting_of("shop-redis-cluster-shard-1-1", "cluster-announce-bus-port");
        port.map(ToOwned::to_owned)
    };
    for before in kinds() {
        for after in kinds() {
            let is_other = before.outside != after.outside;
            let leaves = is_other && before.outside != ExternalAccess::Closed;
            let start = SimulatedCluster::standing(&before);
            let (outcome, told, cluster) = run_desired(start, &after, Phase::Before);
            assert_eq!(outcome, Outcome::Done { changed: leaves }, "{told:#?}");
            let comes = is_other && after.outside != ExternalAccess::Closed;
            let start = cluster.applied(&after);
            let (outcome, told, cluster) = run_desired(start, &after, Phase::After);
            assert_eq!(outcome, Outcome::Done { changed: comes }, "{told:#?}");
            assert_eq!(port(&cluster), port(&SimulatedCluster::standing(&after)));
        }
    }
    let last = port(&SimulatedCluster::standing(&at_nodes(30_000)));
    assert_eq!(last.as_deref(), Some("30806"));
}

#[test]
fn only_the_removed_servers_stop_redirecting_by_name() {
    let named = |shards, replicas| {
        let mut named = desired(shards, replicas);
        named.outside = ExternalAccess::Balanced;
        named
    };
    let before = named(4, 2);
    for after in [named(3, 2), named(4, 1)] {
        let (outcome, told, cluster) =
            run_desired(SimulatedCluster::standing(&before), &after, Phase::Before);
        assert_eq!(outcome, Outcome::Done { changed: true }, "{told:#?}");
        for server in before.servers() {
            let stays = after.servers().any(|other| other == server);
            let kind = cluster.setting_of(&server.pod, "cluster-preferred-endpoint-type");
            let expected = if stays { "hostname" } else { "ip" };
            assert_eq!(kind, Some(expected), "{}", server.pod);
        }
    }
}

#[test]
fn old_servers_keep_the_ports_of_nodes_that_they_announce() {
    let before = at_nodes(30_000);
    let start = SimulatedCluster::standing(&before).without_setting("cluster-announce-hostname");
    for (mut after, is_refused) in [
        (desired(2, 1), true),
        (at_nodes(30_001), true),
        (before, false),
    ] {
        after.version = Version::Redis6_2;
        let (outcome, _, _) = run_desired(start.clone(), &after, Phase::Before);
        let found = match outcome {
            Outcome::Refused(problem) => problem.object == "outside",
            _ => false,
        };
        assert_eq!(found, is_refused, "{:?}", after.outside);
    }
}

#[test]
fn a_server_that_is_renewed_reads_its_settings_itself() {
    let wanted = desired(3, 1);
    // As servers of an older version: they know fewer settings, and their pods are about to be renewed.
    let start = SimulatedCluster::standing(&wanted)
        .without_setting("lazyfree-lazy-user-flush")
        .with_new_template();
    let (outcome, told, cluster) = run_desired(start, &wanted, Phase::After);
    assert_eq!(outcome, Outcome::Done { changed: true }, "{told:#?}");
    let has = cluster.setting_of(FIRST, "lazyfree-lazy-user-flush");
    assert_eq!(has, Some("yes"));
    let start = SimulatedCluster::standing(&wanted).without_setting("lazyfree-lazy-user-flush");
    let (outcome, _, _) = run_desired(start, &wanted, Phase::After);
    let Outcome::Refused(problem) = outcome else {
        panic!("{outcome:?}");
    };
    assert_eq!(problem.object, "tuning.lazyFreeing");
}
