//! Values that are written in pieces, or converted for another product.

use std::sync::Mutex;

use midships_backup_redis::restore::OverwritePolicy::{Everything, MatchingKeys, Never};
use midships_backup_redis::restore::{Restore, RestoreCheckpoint};

use crate::backup_of;
use crate::support::{Server, cluster, in_task, plain, program, restore, restore_with, servers};

/// Adds one key of each type. The stream has pending entries that were deleted.
fn add_every_shape(server: &Server, prefix: &str, count: u32, has_field_expiry: bool) {
    server.lua(&format!(
        "local function call(command, key, ...) redis.call(command, '{prefix}'..key, ...) end
        for i = 1, {count} do
          local v = i..('v'):rep(i == 50 and 200000 or {count} / 4)
          call('APPEND', 'string', v)
          call('RPUSH', 'list', v, string.format('%d', (-2) ^ (i % 63)), '')
          call('SADD', 'set', v)
          call('ZADD', 'sorted', i == 1 and '-inf' or i / 7, v)
          call('HSET', 'hash', i, v)
          if {has_field_expiry} and i % 2 == 0 then call('HPEXPIREAT', 'hash', '41024448'..(10000 + i), 'FIELDS', 1, i) end
          call('XADD', 'stream', i..'-'..i % 3, 'a', v, 'f'..i % 2, i)
        end"
    ));
    server.run(&format!(
        "PEXPIREAT {prefix}list 4102444800000\nXGROUP CREATE {prefix}stream g 0\nXREADGROUP GROUP g c COUNT 5 STREAMS {prefix}stream >\n\
         XDEL {prefix}stream 1-1 3-0 {count}-0"
    ));
}

#[test]
#[ignore = "needs redis-server"]
fn large_values_of_every_type_need_no_large_command() {
    let (origin, nodes, last) = (
        Server::start(""),
        cluster(2),
        Server::start("client-query-buffer-limit 1mb"),
    );
    add_every_shape(&origin, "", 3_000, has_field_expiry(&origin));
    origin.lua("redis.call('RPUSH', 'huge', 'a', ('xyz'):rep(3000000), 'b')");
    restore(&backup_of(&origin), &nodes[0], Never).unwrap();
    assert!(
        nodes
            .iter()
            .any(|node| node.run("LRANGE huge 0 -1") == origin.run("LRANGE huge 0 -1"))
    );
    for server in [&origin, &nodes[0], &nodes[1]] {
        server.run("DEL huge");
    }
    last.run("RPUSH list old\nSET hash old");
    restore(&backup_of(&nodes[0]), &last, MatchingKeys).unwrap();
    assert_eq!(last.state(), origin.state());
    assert!(
        last.run("INFO commandstats")
            .contains("cmdstat_rename:calls=6,")
    );
    for query in [
        "PEXPIRETIME list",
        "XPENDING stream g",
        "HPEXPIRETIME hash FIELDS 3 1 2 4",
    ] {
        assert_eq!(last.run(query), origin.run(query));
    }
    // The number of nodes comes first, and may differ.
    let stream = |server: &Server| {
        server
            .run("XINFO STREAM stream FULL")
            .split("last-generated-id")
            .nth(1)
            .map(str::to_owned)
    };
    assert_eq!(stream(&last), stream(&origin));
}

#[test]
#[ignore = "needs redis-server"]
fn one_key_of_any_type_and_size_is_restored_from_any_source() {
    let origin = Server::start("");
    add_every_shape(&origin, "large-", 3_000, has_field_expiry(&origin));
    add_every_shape(&origin, "small-", 9, has_field_expiry(&origin));
    origin.run("SET other 1\nSAVE");
    let (backup, file) = (
        backup_of(&origin),
        plain(&origin.directory.path().join("dump.rdb")),
    );
    let (nodes, keys) = (cluster(2), ["large-*".to_owned(), "small-*".to_owned()]);
    for (source, overwrite) in [(&backup, Never), (&file, MatchingKeys)] {
        let restored =
            restore_with(source, &nodes[0], overwrite, |options| options.keys = &keys).unwrap();
        assert_eq!((restored.keys, restored.found), (12, 12));
        for key in origin.run("KEYS *-*").split(' ') {
            let digest = |server: &Server| server.run(&format!("DEBUG DIGEST-VALUE {key}"));
            assert!(
                nodes.iter().any(|node| digest(node) == digest(&origin)),
                "{key}"
            );
        }
    }
}

fn has_field_expiry(server: &Server) -> bool {
    !server.run("COMMAND INFO hpexpireat").is_empty()
}

/// `MIDSHIPS_OTHER_SERVER` names the program of another product or version.
#[test]
#[ignore = "needs redis-server"]
fn values_survive_a_trip_through_another_product() {
    let other = std::env::var("MIDSHIPS_OTHER_SERVER").unwrap_or_else(|_| program());
    let (origin, other, last) = (
        Server::start(""),
        Server::of(&other, "", None).unwrap(),
        Server::start(""),
    );
    let expires = has_field_expiry(&origin) && has_field_expiry(&other);
    add_every_shape(&origin, "large-", 3_000, expires);
    add_every_shape(&origin, "medium-", 600, expires);
    add_every_shape(&origin, "small-", 9, expires);
    restore(&backup_of(&origin), &other, Never).unwrap();
    restore(&backup_of(&other), &last, Never).unwrap();
    assert_eq!(last.state(), origin.state());
    for size in ["small", "medium", "large"] {
        for query in [
            format!("XPENDING {size}-stream g"),
            format!("HPEXPIRETIME {size}-hash FIELDS 3 1 2 4"),
        ] {
            assert_eq!(last.run(&query), origin.run(&query));
        }
    }
}

#[test]
#[ignore = "needs redis-server"]
fn a_file_of_redis_8_10_is_converted() {
    let target = Server::start("");
    let path = target.directory.path().join("new.rdb");
    std::fs::write(
        &path,
        b"REDIS0015\xf2\0\x01\x01f\x20\x01h\0\x01v\xff\0\0\0\0\0\0\0\0",
    )
    .unwrap();
    restore(&plain(&path), &target, Never).unwrap();
    assert_eq!(target.run("HGETALL h"), "f v");
}

#[test]
#[ignore = "needs redis-server"]
fn a_server_that_is_mostly_one_list_gets_its_own_backup_back() {
    let server = Server::start("maxmemory 30mb\nrdbcompression no\nrepl-backlog-size 1mb");
    server.lua("for i = 1, 20000 do redis.call('RPUSH', 'jobs', ('x'):rep(1000)) redis.call('SET', i, i) end");
    let state = server.state();
    restore(&backup_of(&server), &server, Everything).unwrap();
    assert_eq!(server.state(), state);
    assert!(server.number("used_memory_peak") < 30 << 20);
}

#[test]
#[ignore = "needs redis-server"]
fn an_interrupted_large_value_is_invisible_and_is_finished_later() {
    let (origin, target, saved) = (
        Server::start(""),
        Server::start("maxmemory 9mb"),
        Mutex::new(None),
    );
    origin.lua("for i = 1, 5000 do redis.call('RPUSH', 'jobs', ('x'):rep(1000)) end");
    let source = &backup_of(&origin);
    let save = &|position: &RestoreCheckpoint| {
        *saved.lock().unwrap() = Some(position.clone());
        Ok(())
    };
    let run = |from: Option<RestoreCheckpoint>| {
        in_task(|control| {
            Restore {
                control,
                servers: &servers(&[&target]),
                source,
                overwrite: Never,
                save,
            }
            .run(from.clone())
        })
    };
    if target.run("ACL SETUSER default -rename -renamenx") != "OK" {
        return;
    }
    run(None).unwrap_err();
    assert_eq!(
        (target.run("DBSIZE"), target.number("maxmemory")),
        ("0".to_owned(), 9 << 20)
    );
    target.run("ACL SETUSER default +@all\nCONFIG SET slowlog-log-slower-than 0\nCONFIG SET slowlog-max-len 1000");
    let position = saved.lock().unwrap().clone();
    run(position.clone()).unwrap();
    // Recreates what a killed Job leaves behind: a part of the value, and the raised limit.
    let log = target.run("SLOWLOG GET 1000");
    let temporary = log
        .split(' ')
        .find(|word| word.starts_with("midships:restoring"))
        .unwrap();
    let raised = log
        .split("SET maxmemory ")
        .filter_map(|rest| rest.split(' ').next()?.parse::<u64>().ok())
        .max()
        .unwrap();
    assert!(raised > 9 << 20);
    target.run(&format!(
        "RENAME jobs {temporary}\nLTRIM {temporary} 0 99\nCONFIG SET maxmemory {raised}"
    ));
    run(position.clone()).unwrap();
    assert_eq!(
        (target.state(), target.number("maxmemory")),
        (origin.state(), 9 << 20)
    );
    // A restore that does not resume the killed one resets the limit too.
    target.run(&format!("CONFIG SET maxmemory {raised}"));
    in_task(|control| {
        position
            .as_ref()
            .unwrap()
            .reset_limits(control, &servers(&[&target]))
    })
    .unwrap();
    assert_eq!(target.number("maxmemory"), 9 << 20);
}
