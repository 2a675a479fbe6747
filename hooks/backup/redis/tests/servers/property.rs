//! A successful backup restores into a server with the same settings, whatever the types, sizes, fill level and eviction policy.

use std::sync::Mutex;

use fastrand::Rng;
use midships_backup_redis::restore::OverwritePolicy::{Everything, Never};
use midships_backup_redis::restore::{Restore, RestoreCheckpoint};

use crate::backup_of;
use crate::support::{Server, in_task, servers, until};

const LIMIT: u64 = 16 << 20;
const POLICIES: [&str; 5] = [
    "noeviction",
    "allkeys-lru",
    "allkeys-lfu",
    "volatile-ttl",
    "allkeys-random",
];
const FILL_PERCENT: [u64; 4] = [100, 65, 93, 30];

/// Lua statements that add element `i` with value `v` to key `k`.
const WRITES: [&str; 9] = [
    "call('SET', k..':'..i, v)",
    "call('INCR', k..':'..i)",
    "call('APPEND', k, v)",
    "call('RPUSH', k, v, i * -77777)",
    "call('SADD', k, i..v)",
    "call('ZADD', k, i / 7, i..v)",
    "call('HSET', k, i, v)",
    "call('HSET', k, i, v) if i % 3 == 0 then call('HPEXPIREAT', k, '4102444800000', 'FIELDS', 1, i) end",
    "call('XADD', k, i..'-1', 'f'..i % 2, v)",
];

/// Adds up to `bytes` in keys of one type. A full server may reject the writes.
fn add_keys(server: &Server, random: &mut Rng, bytes: u64) {
    let size = random
        .choice([4, 60, 1_000, 70_000, 1_500_000])
        .unwrap()
        .min(bytes);
    let count = (bytes / (size + 150)).max(1);
    let keys = random.choice([1, 1, 3, count / 20 + 1]).unwrap();
    // LZF cannot compress a text whose period exceeds its window.
    let period = random.choice([3, 9_000]).unwrap();
    let (write, name, database, expires) = (
        random.choice(WRITES).unwrap(),
        random.u16(..),
        random.u8(..2),
        random.bool(),
    );
    server.lua(&format!(
        "local call, text = redis.pcall, {{}}
        math.randomseed({name})
        for i = 1, {period} do text[i] = string.char(math.random(0, 255)) end
        text = table.concat(text):rep(({size} + 9000) / {period} + 2)
        call('SELECT', {database})
        for i = 1, {count} do
          local k, at = '{name}:'..i % {keys}, i * {size} % 9000
          local v = text:sub(at + 1, at + {size})
          {write}
          if {expires} and i <= {keys} then call('PEXPIREAT', k, '4102444800000') end
        end"
    ));
}

/// `MIDSHIPS_SEEDS` selects the cases, such as `40..200`.
#[test]
#[ignore = "needs redis-server"]
fn every_backup_restores_under_the_same_settings() {
    let seeds = std::env::var("MIDSHIPS_SEEDS").unwrap_or_else(|_| "0..20".to_owned());
    let (first, end) = seeds.split_once("..").unwrap();
    for seed in first.parse::<usize>().unwrap()..end.parse().unwrap() {
        let random = &mut Rng::with_seed(seed as u64);
        let (policy, percent) = (
            POLICIES[seed % POLICIES.len()],
            FILL_PERCENT[seed % FILL_PERCENT.len()],
        );
        println!("seed {seed}: {policy}, {percent}% full");
        let settings =
            format!("maxmemory {LIMIT}\nmaxmemory-policy {policy}\nrepl-backlog-size 1mb");
        let origin = Server::start(&settings);
        for _ in 0..40 {
            let Some(room) = (LIMIT * percent / 100).checked_sub(origin.number("used_memory"))
            else {
                break;
            };
            let bytes = random.u64(room / 4..=room) + 50_000;
            add_keys(&origin, random, bytes);
        }
        // A full server evicts keys for any new client, so the digest counts only if it is the same on both sides of the backup.
        let mut stable = None;
        until(|| {
            let (state, source) = (origin.state(), backup_of(&origin));
            stable = (origin.state() == state).then_some((state, source));
            stable.is_some()
        });
        let (state, source) = stable.unwrap();
        let fresh = Server::start(&settings);
        let (target, overwrite) = if random.bool() {
            (&fresh, Never)
        } else {
            (&origin, Everything)
        };
        // The last checkpoint follows the last write. The limit is reset after it.
        let written = Mutex::new(None);
        let save = &|_: &RestoreCheckpoint| {
            *written.lock().unwrap() = Some(target.state());
            Ok(())
        };
        let (servers, source) = (&servers(&[target]), &source);
        in_task(|control| {
            Restore {
                control,
                servers,
                source,
                overwrite,
                save,
            }
            .run(None)
        })
        .unwrap();
        assert_eq!(written.into_inner().unwrap().unwrap(), state, "seed {seed}");
        assert_eq!(target.number("maxmemory"), LIMIT, "seed {seed}");
        if percent < 90 || policy == "noeviction" {
            assert_eq!(target.state(), state, "seed {seed}");
        }
    }
}
