//! Running servers as the source of a restore.

use std::sync::Mutex;

use midships_backup::Result;
use midships_backup::source::RestoreSource;
use midships_backup::store::Store;
use midships_backup_redis::live::LiveSource;
use midships_backup_redis::restore::{OverwritePolicy, Restore, RestoreOptions};
use midships_client_redis::Client;

use crate::filled;
use crate::support::{Server, cluster, in_task, restore, servers, until};

fn discover(source: &Server, target: &Server) -> Result<LiveSource> {
    in_task(|control| {
        LiveSource::discover(
            control,
            Client::default(),
            &source.address(),
            &servers(&[target]),
        )
    })
}

fn capture(live: &LiveSource, target: &Server) -> RestoreSource {
    in_task(|control| {
        live.capture(
            control,
            &Store::directory(target.directory.path())?.child("scratch"),
        )
    })
    .unwrap()
}

#[test]
#[ignore = "needs redis-server"]
fn one_node_leads_to_a_whole_cluster_whose_settings_stay() {
    let (nodes, target) = (cluster(2), Server::start(""));
    assert!(
        discover(&nodes[1], &target)
            .unwrap_err()
            .why
            .contains("no keys")
    );
    for node in &nodes {
        node.run("SET a 1\nSET b 2");
    }
    assert!(
        discover(&nodes[1], &nodes[0])
            .unwrap_err()
            .why
            .contains("target itself")
    );
    restore(
        &capture(&discover(&nodes[1], &target).unwrap(), &target),
        &target,
        OverwritePolicy::Never,
    )
    .unwrap();
    assert_eq!(target.run("MGET a b"), "1 2");
    assert!(!nodes[0].run("INFO commandstats").contains("config|set"));
}

#[test]
#[ignore = "needs redis-server"]
fn only_writes_count_as_activity() {
    let (master, target) = (
        filled("repl-diskless-sync no\nrename-command LPUSH HIDDEN"),
        Server::start(""),
    );
    let replica = Server::start(&format!("replicaof 127.0.0.1 {}", master.port));
    until(|| replica.run("INFO").contains("master_link_status:up"));
    let live = discover(&replica, &target).unwrap();
    let activity = || in_task(|control| live.activity(control)).unwrap();
    for (commands, writes) in [
        (
            "GET x\nPUBLISH __sentinel__:hello x\nEVAL return(1) 0\nSAVE",
            false,
        ),
        ("SET x 1\nSAVE", true),
        ("EVAL redis.call('del','x') 0\nSAVE", true),
        ("HIDDEN y 1", true),
    ] {
        let before = activity();
        master.run(commands);
        capture(&live, &target);
        assert_eq!(activity().since(&before).is_some(), writes, "{commands}");
    }
}

#[test]
#[ignore = "needs redis-server"]
fn an_interrupted_copy_continues_from_a_new_snapshot() {
    let (source, target) = (filled("repl-diskless-sync no"), Server::start(""));
    source.run("SET late 1");
    let (live, saved) = (discover(&source, &target).unwrap(), Mutex::new(None));
    let attempt = |is_retaken| {
        // The message moves the offset in the file's header.
        source.run("PUBLISH channel x");
        let (files, resumed) = (capture(&live, &target), saved.lock().unwrap().clone());
        in_task(|control| {
            let options = RestoreOptions {
                is_retaken,
                ..RestoreOptions::default()
            };
            Restore {
                control,
                servers: &servers(&[&target]),
                source: &files,
                overwrite: OverwritePolicy::Never,
                save: &|position| {
                    *saved.lock().unwrap() = Some(position.clone());
                    Ok(())
                },
            }
            .run_with(resumed.clone(), options)
        })
    };
    attempt(true).unwrap();
    target.run("DEL late");
    assert!(attempt(false).unwrap_err().why.contains("not empty"));
    attempt(true).unwrap();
    assert_eq!(target.state(), source.state());
}
