//! Point-in-time recovery.

mod differential;
mod faults;
mod feeder;
mod latest;
mod property;
mod recorder;
mod replay;
mod standby;

use midships_backup_redis::continuous::history::{KeyChangeKind, SearchCriteria};
use midships_backup_redis::continuous::point::RecoveryTarget;
use midships_backup_redis::restore::OverwritePolicy::{Everything, MatchingKeys, Never};

use self::recorder::Recorder;
use crate::backup_of;
use crate::support::{Server, cluster, in_task, restore, restore_with, was_logged};

fn patterns(text: &str) -> Vec<String> {
    text.split(' ').map(str::to_owned).collect()
}

#[test]
#[ignore = "needs redis-server"]
fn a_flushed_cluster_is_restored_into_one_server() {
    let nodes = cluster(3);
    let write = |command: &str| {
        assert!(
            nodes
                .iter()
                .any(|node| !node.run(command).starts_with("MOVED"))
        );
    };
    write("SET before-base 1");
    let recorder = Recorder::start(&nodes.iter().collect::<Vec<_>>(), |_| ());
    recorder.settle();
    (0..50).for_each(|number| write(&format!("SET key:{number} secret")));
    write("DEL key:7");
    recorder.settle();
    for node in &nodes {
        node.run("FLUSHALL");
    }
    write("SET after 1");
    recorder.settle();

    let keys = patterns("key:7");
    let events = in_task(|control| {
        recorder
            .recording()
            .history(control, &SearchCriteria::new(&keys, 9))
    })
    .unwrap();
    let effects: Vec<_> = events
        .iter()
        .map(|it| (it.effect, it.shards.len()))
        .collect();
    assert_eq!(
        effects,
        [
            (KeyChangeKind::Written, 1),
            (KeyChangeKind::Deleted, 1),
            (KeyChangeKind::Flushed, 3)
        ]
    );
    let restored = recorder
        .restored(&RecoveryTarget::Before(events[2].point))
        .unwrap();
    assert_eq!(restored.run("DBSIZE"), "50");
    assert_eq!(restored.run("EXISTS key:7 after"), "0");
    assert_eq!(
        recorder.restored(&recorder.end()).unwrap().run("KEYS *"),
        "after"
    );

    // A moved slot ends the chain, and the next one has the new layout.
    let owner = nodes[1].run("CLUSTER MYID");
    for node in [&nodes[1], &nodes[0], &nodes[2]] {
        node.run(&format!("CLUSTER SETSLOT 0 NODE {owner}"));
    }
    write("SET moved 1");
    recorder.await_gap("slots moved");
    assert_eq!(
        recorder.restored(&recorder.end()).unwrap().run("DBSIZE"),
        "2"
    );
}

#[test]
#[ignore = "needs redis-server"]
fn a_deleted_key_comes_back_alone() {
    let server = Server::start("");
    let recorder = Recorder::start(&[&server], |_| ());
    recorder.settle();
    server.run(
        "SET other old\nSELECT 3\nHSET cart a 1\nHSET cart b 2\nDEL cart\nSELECT 0\nSET other new",
    );
    recorder.settle();
    let keys = patterns("cart");
    let replayed = recorder
        .replay(&RecoveryTarget::BeforeDeletion(keys.clone()))
        .unwrap();
    restore_with(&replayed.source, &server, Never, |options| {
        options.keys = &keys;
    })
    .unwrap();
    assert_eq!(server.run("SELECT 3\nHGETALL cart"), "a 1 b 2");
    assert_eq!(server.run("GET other"), "new");
}

#[test]
#[ignore = "needs redis-server"]
fn some_keys_of_a_backup_replace_existing_ones_only_on_request() {
    let server = Server::start("");
    server.run("MSET a:1 old a:2 old b:1 old a* old\nSETRANGE a:large 3000000 x");
    let source = backup_of(&server);
    server.run("DEL a:1 b:1 a*\nMSET a:2 new a:large new");
    let run = |overwrite, text: &str| {
        let keys = patterns(text);
        restore_with(&source, &server, overwrite, |options| options.keys = &keys)
            .map(|restored| restored.keys)
    };
    assert_eq!(run(Never, "a:*"), Ok(3));
    assert_eq!(server.run("MGET a:1 a:2 a:large b:1"), "old new new ");
    assert!(
        run(Everything, "a:*")
            .unwrap_err()
            .remedy
            .contains("matching-keys")
    );
    assert!(run(Never, "c:*").unwrap_err().why.contains("no key"));
    assert_eq!(run(MatchingKeys, "a:[2-9] mistyped:*"), Ok(1));
    assert!(was_logged("matches mistyped:*") && !was_logged("matches a:[2-9]"));
    assert_eq!(server.run("MGET a:2 a:large"), "old new");

    restore(&source, &server, Everything).unwrap();
    for pattern in [
        "*", "?:?", "a\\*", "[^a]*", "*:*e", "[ab]:1", "*a*r*", "a[*]",
    ] {
        let expected = server.run(&format!("KEYS {pattern}")).split(' ').count() as u64;
        assert_eq!(run(Never, pattern), Ok(expected), "{pattern}");
    }
}
