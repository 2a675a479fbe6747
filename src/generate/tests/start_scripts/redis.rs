//! What Redis servers do with copied and damaged volumes when they start.

use super::*;

#[test]
fn a_copied_cluster_volume_forgets_the_addresses_of_its_original() {
    let [own, other] = ["1", "2"].map(|digit| digit.repeat(40));
    let nodes = |address| {
        format!(
            "{own} 10.0.0.1:6379@16379 myself,master - 0 0 1 connected 0-9\n{other} {address},host master - 0 0 2 connected 10\n"
        )
    };
    for (recorded, address) in [
        ("r.staging.svc", "10.0.0.2:6379@16379"),
        ("r.shop.svc", "127.0.0.1:1@1"),
    ] {
        let pod = Pod::new(&[
            ("data/nodes.conf", &nodes("10.0.0.2:6379@16379")),
            ("data/midships-domain", recorded),
        ]);
        let commands = "sync() { :; }; run=. nodes=data/nodes.conf MIDSHIPS_SERVERS=r.staging.svc; forget_foreign_addresses";
        printed(&pod.run(
            "charts/redis-cluster/scripts/cluster.sh",
            Some("forget_foreign_addresses"),
            commands,
        ));
        assert_eq!(pod.read("data/nodes.conf"), nodes(address));
        assert_eq!(pod.read("data/midships-domain").trim(), "r.staging.svc");
    }
}

#[test]
fn the_time_series_module_is_told_of_each_new_topology_before_8_10() {
    for (version, refreshes) in [("8.8.0", 2), ("8.10.1", 0)] {
        let pod = Pod::new(&[("modules.conf", "loadmodule /modules/redistimeseries.so\n")]);
        let commands = format!(
            r#"run=. refreshed=refreshed server=version; version() {{ echo 'Redis server v={version} sha=0'; }}
            ask() {{ if [ "$1" = cluster ]; then echo "a 10.0.0.1:1@2 myself,master - 0 $pong 1 connected $slots"; else echo "$1" >>sent; echo OK; fi; }}
            pong=1 slots=0-9; refresh_time_series; pong=2; refresh_time_series; slots=0-5; refresh_time_series"#
        );
        printed(&pod.run(
            "charts/redis-cluster/scripts/cluster.sh",
            Some("refresh_time_series"),
            &commands,
        ));
        assert_eq!(
            pod.read("sent"),
            "timeseries.REFRESHCLUSTER\n".repeat(refreshes)
        );
    }
}

/// Runs `site.sh` on the volume of a master whose configuration has an order. The times are seconds after that order.
fn take_site_role(order: &str, saved: Option<i32>, answered: Option<i32>) -> Pod {
    let configuration = format!("replica-announce-ip \"midships-order-{order}\"\n");
    let pod = Pod::new(&[
        ("redis.conf", &configuration),
        ("data/nodes", "n"),
        ("data/aof", "a"),
    ]);
    let touch = |file, seconds: Option<i32>| {
        seconds
            .map(|seconds| format!("echo x >{file}; touch -d @{} {file}", 1_000 + seconds))
            .unwrap_or_default()
    };
    let commands = format!(
        "run=. configuration=redis.conf snapshot=data/rdb nodes=data/nodes nodes_copy=data/copy forgotten=data/forgotten
        remove_append_only_file() {{ rm data/aof; }}; has_append_only_file() {{ [ -e data/aof ]; }}; sync() {{ :; }}
        remove_data() {{ remove_append_only_file; }}
        touch -d @1000 redis.conf\n{}\n{}\ntake_site_role",
        touch("data/rdb", saved),
        touch("answered", answered)
    );
    printed(&pod.run("charts/redis-cluster/scripts/site.sh", None, &commands));
    pod
}

#[test]
fn only_a_shutdown_that_follows_an_order_changes_the_role_and_the_aof_goes_only_with_a_newer_rdb_file()
 {
    for order in ["demote", "promote", "join"] {
        for saved in [None, Some(-100), Some(1), Some(100)] {
            for answered in [None, Some(-3), Some(1), Some(60)] {
                let pod = take_site_role(order, saved, answered);
                let exists = |name: &str| pod.0.path().join("data").join(name).exists();
                let is_obeyed = answered < Some(60);
                let drops_aof =
                    is_obeyed && (order == "join" || (order == "demote" && saved > Some(0)));
                assert_eq!(
                    [exists("midships-standby"), exists("nodes"), exists("aof")],
                    [is_obeyed && order == "demote", !is_obeyed, !drops_aof],
                    "{order}, saved {saved:?}, answered {answered:?}"
                );
            }
        }
    }
}

#[test]
fn a_server_waits_for_an_aof_manifest_that_is_cut_off_anywhere() {
    let manifest = "file appendonly.aof.2.base.rdb seq 2 type b\nfile appendonly.aof.9.incr.aof seq 9 type i\n\
                    file appendonly.aof.10.incr.aof seq 10 type i startoffset 7\n";
    let path = "appendonlydir/appendonly.aof.manifest";
    for length in 0..=manifest.len() {
        let pod = Pod::new(&[
            (path, &manifest[..length]),
            ("appendonlydir/appendonly.aof.2.base.rdb", "REDIS"),
            ("appendonlydir/appendonly.aof.9.incr.aof", "*1"),
            ("appendonlydir/appendonly.aof.10.incr.aof", "*1"),
            ("appendonlydir/appendonly.aof.10.incr.aof.damaged-1", "*"),
        ]);
        let fault = pod.run(
            "charts/redis/scripts/aof.sh",
            None,
            "starting=none; find_damage; echo $damage",
        );
        assert_eq!(
            printed(&fault).trim().is_empty(),
            length == manifest.len(),
            "{length}"
        );
    }
}

#[test]
fn a_server_waits_for_a_file_of_its_aof_that_is_missing_or_empty() {
    let manifest = (
        "appendonlydir/appendonly.aof.manifest",
        "file a.base.rdb seq 1 type b\nfile a.incr.aof seq 1 type i\n",
    );
    let [base, increment] = ["appendonlydir/a.base.rdb", "appendonlydir/a.incr.aof"];
    for (files, expected) in [
        (vec![manifest, (base, "REDIS")], "a.incr.aof is missing"),
        (vec![manifest, (increment, "")], "a.base.rdb is missing"),
        (
            vec![manifest, (base, ""), (increment, "")],
            "a.base.rdb is truncated",
        ),
        (
            vec![
                manifest,
                (base, "REDIS0011 cut"),
                (increment, ""),
                ("failed", ""),
            ],
            "a.base.rdb is truncated",
        ),
    ] {
        let fault = Pod::new(&files).run(
            "charts/redis/scripts/aof.sh",
            None,
            "starting=failed; find_damage; echo $damage",
        );
        assert!(printed(&fault).contains(expected), "{fault:?}");
    }
}

#[test]
fn a_server_waits_for_a_nodes_file_that_is_cut_off_anywhere() {
    let nodes =
        "a :0@0 myself,master - 0 0 1 connected 0-99\nvars currentEpoch 12 lastVoteEpoch 10\n";
    for length in 0..=nodes.len() {
        let pod = Pod::new(&[("data/nodes.conf", nodes), ("config/server/redis.conf", "")]);
        let commands = format!(
            "copy_nodes_file; head -c {length} $nodes_copy >$nodes; ask() {{ :; }}; copy_nodes_file; has_lost_nodes_file"
        );
        let script = "charts/redis-cluster/scripts/cluster.sh";
        let output = pod.run_with("run=.", script, None, &commands);
        assert_eq!(
            output.status.success(),
            length < nodes.len(),
            "{length}: {output:?}"
        );
        assert_eq!(pod.read("data/midships-nodes.conf"), nodes);
    }
}

#[test]
fn only_the_fence_of_a_takeover_is_applied_again_after_a_restart() {
    for (value, without_marker, with_marker) in [
        ("900001", "900001", "900001"),
        ("1", "1", "1"),
        ("0", "1", "1"),
        ("999999", "1", "900001"),
        ("1000000", "1", "900001"),
        ("1900000000", "1", "900001"),
        ("NOAUTH Authentication required.", "1", "900001"),
    ] {
        // INFO alone, the setting before INFO, and nothing, as from a server whose password has changed since its start.
        let info = "loading:0\nmin_slaves_good_slaves:0";
        let both = format!("min-replicas-to-write\n{value}\n{info}");
        for (responses, later) in [(info, value), (&both, "unasked"), ("", value)] {
            for (file, expected) in [("a", without_marker), ("midships-taken-over", with_marker)] {
                let pod = Pod::new(&[
                    ("config/server/redis.conf", "min-replicas-to-write 1\n"),
                    (&format!("data/{file}"), ""),
                ]);
                let setup = format!(
                    "newline='\n' server_info='{responses}'; sync() {{ :; }}
                    ask() {{ printf 'min-replicas-to-write\\n{later}\\n'; }}"
                );
                let commands = "record_fence; min_replicas";
                let script = "src/generate/src/templates/redis/scripts/standby.sh";
                let output = pod.run_with(&setup, script, None, commands);
                assert_eq!(printed(&output), format!("{expected}\n"), "{value} {file}");
            }
        }
    }
}
