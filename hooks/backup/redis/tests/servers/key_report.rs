//! The key report, compared with what the servers say about the same keys.

use std::collections::BTreeMap;
use std::time::Duration;

use midships_backup::source::RestoreSource;
use midships_backup_redis::key_report::KeyMemoryReport;

use crate::support::{Server, back_up, cluster, in_task, plain};

/// Every type in both encodings, with compressible and random elements.
const GENERATE: &str = "
math.randomseed(1)
local function text(length)
  if math.random(2) == 1 then return string.rep('a', length) end
  local letters = {}
  for index = 1, length do letters[index] = string.char(math.random(48, 122)) end
  return table.concat(letters)
end
for number = 1, 60 do
  local count, length = math.floor(1.16 ^ number), math.random(5, 90)
  redis.call('SET', 'string:' .. number, text(count * 20))
  redis.call('SET', 'string:number:' .. number, count * 1000, 'EX', 9999)
  for index = 1, count do
    local element = index .. text(length)
    redis.call('RPUSH', 'list:' .. number, element)
    redis.call('SADD', 'set:' .. number, element)
    redis.call('SADD', 'set:integers:' .. number, index)
    redis.call('ZADD', 'zset:' .. number, index, element)
    redis.call('HSET', 'hash:' .. number, index, element)
    redis.call('XADD', 'stream:' .. number, '*', 'field', element)
  end
end";

fn report(source: &RestoreSource, limit: usize, depth: usize) -> KeyMemoryReport {
    in_task(|control| KeyMemoryReport::read(control, source, limit, b":", depth)).unwrap()
}

#[allow(clippy::cast_precision_loss, reason = "a ratio")]
fn ratio(estimate: u64, actual: u64) -> f64 {
    estimate as f64 / actual as f64
}

#[test]
#[ignore = "needs redis-server"]
fn lengths_are_exact_and_memory_is_close_to_memory_usage() {
    let server = Server::start("");
    server.lua(GENERATE);
    // A backup does not record spare capacity, such as a hash table that is being resized.
    assert_eq!(server.run("DEBUG RELOAD"), "OK");
    let source = back_up(&[&server], Duration::ZERO).unwrap();
    let all = report(&source, 1_000, 1);
    assert_eq!(all.largest.len().to_string(), server.run("DBSIZE"));
    let (mut actual, mut ratios) = (BTreeMap::<_, u64>::new(), Vec::new());
    for found in &all.largest {
        let (key, kind) = (&found.key, found.kind);
        assert_eq!(server.run(&format!("TYPE {key}")), kind);
        let command = match kind {
            "string" => "STRLEN",
            "list" => "LLEN",
            "set" => "SCARD",
            "zset" => "ZCARD",
            "hash" => "HLEN",
            _ => "XLEN",
        };
        assert_eq!(
            server.run(&format!("{command} {key}")),
            found.length.unwrap().to_string(),
            "{key}"
        );
        assert_eq!(found.expires, key.starts_with("string:number:"));
        let usage: u64 = server
            .run(&format!("MEMORY USAGE {key} SAMPLES 0"))
            .parse()
            .unwrap();
        *actual.entry(kind).or_default() += usage;
        // A small key is mostly overhead, which MEMORY USAGE counts only in part.
        if usage >= 10_000 {
            ratios.push((ratio(found.memory_bytes, usage), key));
        }
    }
    ratios.sort_by(|one, other| one.0.total_cmp(&other.0));
    let (least, most) = (ratios[0], ratios[ratios.len() - 1]);
    println!(
        "{} keys of 10 kB or more: from {least:.2?} to {most:.2?}",
        ratios.len()
    );
    assert!(least.0 > 0.7 && most.0 < 1.3, "{least:?} {most:?}");
    assert_eq!((all.types.len(), all.prefixes.len()), (6, 6));
    for (of_type, of_prefix) in all.types.iter().zip(&all.prefixes) {
        let share = ratio(of_type.sum.memory_bytes, actual[of_type.kind]);
        println!("{}: {share:.2}", of_type.kind);
        assert!((0.85..1.15).contains(&share), "{of_type:?}: {share}");
        assert_eq!(
            (of_prefix.prefix.clone(), of_prefix.sum),
            (Some(format!("{}:", of_type.kind)), of_type.sum)
        );
    }
    let sizes = |report: &KeyMemoryReport| {
        report
            .largest
            .iter()
            .take(7)
            .map(|it| it.memory_bytes)
            .collect::<Vec<_>>()
    };
    let few = report(&source, 7, 2);
    assert_eq!(
        (few.largest.len(), sizes(&few), few.total),
        (7, sizes(&all), all.total)
    );
    assert!(
        few.prefixes
            .iter()
            .any(|it| it.prefix.as_deref() == Some("set:integers:") && it.sum.keys == 60)
    );
}

#[test]
#[ignore = "needs redis-server"]
fn shards_are_added_up() {
    let nodes = cluster(2);
    for node in &nodes {
        // Each node refuses the keys of the other.
        node.run("SET cart:1 a\nSET cart:2 b\nSET cart:3 c\nSET cart:4 d");
    }
    let found = report(&back_up(&[&nodes[0]], Duration::ZERO).unwrap(), 10, 1);
    assert_eq!((found.total.keys, found.prefixes[0].sum.keys), (4, 4));
    assert!(
        found
            .largest
            .iter()
            .any(|key| key.file != found.largest[0].file)
    );
}

#[test]
#[ignore = "needs redis-server"]
fn a_plain_file_with_odd_names_and_an_overfull_header_is_read_unless_damaged() {
    let server = Server::start("hash-max-ziplist-entries 40000");
    server.lua(
        r"local fields = {}
        for index = 1, 33000 do
          table.insert(fields, index) table.insert(fields, 'value')
          if index % 3000 == 0 then redis.call('HSET', 'packed', unpack(fields)) fields = {} end
        end
        redis.call('SET', string.rep('n', 9000) .. ':', 'a')
        redis.call('SET', 'a\27[2J\\\255:b', 'c')",
    );
    assert_ne!(server.run("OBJECT ENCODING packed"), "hashtable");
    server.run("SAVE");
    let path = server.directory.path().join("dump.rdb");
    let found = report(&plain(&path), 10, 1);
    let [packed, long, odd] = &found.largest[..] else {
        panic!("{found:?}")
    };
    assert_eq!(packed.length, Some(33_000));
    assert_eq!((long.key.len(), long.is_key_cut), (512, true));
    assert_eq!(odd.key, r"a\u{1b}[2J\\\xff:b");
    let prefixes: Vec<_> = found
        .prefixes
        .iter()
        .map(|it| it.prefix.as_deref().unwrap())
        .collect();
    assert_eq!(prefixes, ["", "", r"a\u{1b}[2J\\\xff:"]);
    let file = std::fs::read(&path).unwrap();
    for (bytes, why) in [
        (&file[..file.len() - 9], "truncated"),
        (&[&file[..], b"*1\r\n$4\r\nPING\r\n"].concat(), "more data"),
    ] {
        std::fs::write(&path, bytes).unwrap();
        let problem = in_task(|control| KeyMemoryReport::read(control, &plain(&path), 1, b":", 1))
            .unwrap_err();
        assert!(problem.why.contains(why), "{problem:?}");
    }
}
