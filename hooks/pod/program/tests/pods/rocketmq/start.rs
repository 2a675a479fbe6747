//! What a broker checks and configures before it starts.

use midships_pod_store::Volume;

use super::{DECLARED, LOCK, LOG, broker, role};
use crate::{assert_has, each};

#[test]
fn a_pod_starts_only_in_its_namespace_and_on_the_node_of_its_data() {
    let mut pod = broker("0");
    pod.set("DATA_NODES", "shop-1=west shop-0=east");
    for (namespace, node, reason) in [
        ("team-rocketmq", "east", ""),
        ("team-rocketmq", "west", "brokers.storage.lostNodes"),
        ("staging", "east", "run helm install in staging"),
    ] {
        pod.put(
            "etc/resolv.conf",
            format!("search {namespace}.svc.cluster.local\n"),
        );
        pod.set("NODE", node);
        pod.assert_start(reason);
    }
}

#[test]
fn a_copied_volume_starts_only_where_it_cannot_disturb_the_original() {
    // The pod's ID, whether it has name servers of its own, and whether controllers know its group, if there are any.
    let cases = [
        ("0", true, None, true),
        ("0", false, None, false),
        ("0", true, Some(false), true),
        ("0", true, Some(true), false),
        ("", true, Some(false), false),
    ];
    each(cases, |(id, has_name_servers, is_known, starts)| {
        let mut pod = broker(id);
        pod.fill(0);
        pod.put("data/midships-namespace", "original\n");
        if has_name_servers {
            pod.put(
                "config/brokers/name-servers",
                "shop-name-server.invalid:9876",
            );
        }
        if let Some(is_known) = is_known {
            pod.put("data/elected", "");
            pod.controller()
                .lead(None, &[(9, "other:1", true)][..usize::from(is_known)]);
        }
        pod.assert_start(if starts {
            ""
        } else {
            "copied from namespace original"
        });
        pod.set("ORIGINAL_IS_GONE", "true");
        pod.assert_start("");
        assert_eq!(pod.read("data/midships-namespace"), "team-rocketmq\n");
    });
}

#[test]
fn a_changed_default_stops_only_a_volume_with_data() {
    for (has_data, reason) in [(false, ""), (true, "set flush=old")] {
        let mut pod = broker("0");
        pod.put("data/lost+found/.keep", "");
        if has_data {
            pod.fill(0);
        }
        pod.put("config/brokers/pins", "flush=new\n");
        pod.put("config/brokers/defaulted", "flush=old\n");
        pod.assert_start(reason);
        pod.remove("config/brokers/defaulted");
        pod.assert_start("");
        assert_has(&pod.read("data/midships-pins"), "flush=new");
    }
}

#[test]
fn a_broker_that_is_named_by_role_uses_controllers_only_on_a_converted_or_empty_volume() {
    for (has_data, evidence, expected) in [
        (true, "", "0"),
        (false, "", "0"),
        (true, "converted", "elected"),
        (false, "record", "elected"),
        (false, "peer", "elected"),
        (true, "record", "99"),
        (true, "peer", "99"),
    ] {
        let mut pod = broker("0");
        let (controller, [peer]) = (pod.controller(), pod.peers("masters"));
        if has_data {
            pod.fill(0);
        }
        peer.set("enableControllerMode", &(evidence == "peer").to_string());
        match evidence {
            "converted" => pod.put("data/elected", ""),
            "record" => controller.lead(Some(9), &[(9, "other:1", true)]),
            _ => {}
        }
        let settings = pod.start_broker().unwrap();
        assert_eq!(role(&settings), expected, "{has_data} {evidence}");
        assert_eq!(pod.has("data/elected"), expected == "elected");
        if expected != "elected" {
            let kind = if expected == "0" {
                "ASYNC_MASTER"
            } else {
                "SLAVE"
            };
            assert_eq!(settings["brokerRole"], kind);
        }
    }
}

#[test]
fn files_keep_their_size_and_an_empty_broker_follows_its_peer() {
    const SMALL: u64 = 16 << 20;
    const USUAL: u64 = 1 << 30;
    for (existing, peer_size, expected) in [
        ([0, 0], SMALL, [SMALL, 2000]),
        ([0, 0], USUAL, [USUAL, 2000]),
        ([2 << 20, 6000], USUAL, [2 << 20, 6000]),
    ] {
        let mut pod = broker("0");
        pod.put(
            DECLARED,
            format!("mappedFileSizeCommitLog={SMALL}\nmappedFileSizeConsumeQueue=2000\n"),
        );
        let files = [LOG, "data/store/consumequeue/orders/0/00000000000000000000"];
        for (file, size) in files.into_iter().zip(existing) {
            pod.put(file, "");
            Volume::new(pod.path("")).resize(file, size).unwrap();
        }
        let [replica] = pod.peers("replicas");
        replica.set("mapedFileSizeCommitLog", &peer_size.to_string());
        let settings = pod.start_broker().unwrap();
        for spelling in ["mapped", "maped"] {
            let sizes = ["CommitLog", "ConsumeQueue"]
                .map(|kind| &settings[&format!("{spelling}FileSize{kind}")]);
            assert_eq!(sizes.map(|it| it.parse::<u64>().unwrap()), expected);
        }
    }
}

#[test]
fn only_an_operator_sets_a_damaged_queue_aside_and_nothing_is_deleted() {
    const QUEUE: &str = "consumequeue/orders/0/00000000000000000000";
    let mut pod = broker("0");
    pod.fill(60);
    pod.put(&format!("data/store/{QUEUE}"), "cut");
    let whole = "data/store/consumequeue/orders/1/00000000000000000000";
    pod.put(whole, "x".repeat(60));
    assert_has(&pod.exec("salvage").1, "nothing was changed");
    pod.assert_start("[metadata-damaged salvage]");
    assert_has(&pod.exec("salvage reindex").1, "nothing was changed");
    assert_eq!(pod.exec("salvage").0, 0);
    assert!(pod.await_settings().contains_key("commitLogRecoverMaxNum"));
    let volume = Volume::new(pod.path("data"));
    assert_eq!(
        volume.read(&format!("{}/{QUEUE}", volume.names("")[0])),
        "cut"
    );
    assert!(
        [LOG, LOCK, whole, "data/store/abort"]
            .iter()
            .all(|it| pod.has(it))
    );
    assert!(!volume.has("store/consumequeue/orders/0") && !volume.has("store/checkpoint"));
}

#[test]
fn java_gets_the_flags_of_its_release_and_the_memory_that_fits() {
    let mut pod = broker("0");
    pod.install("java", r#"echo 'openjdk version "1.8.0_372"' "$@" >&2"#);
    pod.set("HEAP_MEGABYTES", "819");
    pod.set("DIRECT_MEMORY_MEGABYTES", "512");
    for (limit, heap) in [("max", "-Xmx819m"), ("1073741824", "-Xmx409m")] {
        pod.put("sys/fs/cgroup/memory.max", limit);
        let (_, output) = pod.exec("java broker -c file");
        for part in [
            heap,
            "-XX:-UseContainerSupport",
            ".broker.BrokerStartup -c file\n",
        ] {
            assert_has(output.split_once("openjdk").unwrap().1, part);
        }
    }
    pod.remove("bin/java");
    pod.assert_start("java not found in this image");
}
