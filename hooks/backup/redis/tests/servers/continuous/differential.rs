//! Every write command of the server restores to what the server holds, also after the TTLs that it saw have passed.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Write;
use std::time::Duration;

use midships_backup::continuous::now;
use midships_backup_redis::connection::Connection;

use super::recorder::Recorder;
use crate::LIBRARY;
use crate::support::{Server, cluster};

const CASES: &str = include_str!("write-commands.txt");
/// The TTL of the keys and fields that a case starts with, in milliseconds.
const SHORT: i64 = 4_000;
const FIXTURES: [(&str, &str); 11] = [
    ("@string", "SET @string text"),
    ("@number", "SET @number 10"),
    ("@hash", "HSET @hash a 10 b 20 c 30 d 40"),
    ("@list", "RPUSH @list 1 2 3 4"),
    ("@set", "SADD @set a b c d"),
    ("@sorted", "ZADD @sorted 1 a 2 b 3 c"),
    ("@places", "GEOADD @places 13.3 38.1 a 15 37.5 b"),
    ("@count", "PFADD @count a b"),
    ("@array", "ARSET @array 0 a b c"),
    (
        "@vectors",
        "VADD @vectors VALUES 2 1 2 a; VADD @vectors VALUES 2 2 1 b",
    ),
    (
        "@stream",
        "XADD @stream 1-1 n 1; XADD @stream 2-1 n 2; XADD @stream 3-1 n 3; XADD @stream 4-1 n 4; \
         XGROUP CREATE @stream group 0; XREADGROUP GROUP group worker COUNT 2 STREAMS @stream >",
    ),
];
/// What `XINFO STREAM` shows that is not replicated, or depends on how the entries were written.
const LOCAL_STREAM_FIELDS: [&str; 5] = [
    "radix-tree-keys",
    "radix-tree-nodes",
    "seen-time",
    "active-time",
    "iids-duplicates",
];

struct Client {
    connection: Connection,
    /// The server's write commands, such as `SET` and `XGROUP CREATE`.
    writes: BTreeSet<String>,
}

impl Client {
    fn of(server: &Server) -> Self {
        let mut client = Self {
            connection: server.connect().unwrap(),
            writes: BTreeSet::new(),
        };
        let names = client.ask("COMMAND LIST");
        let mut is_write = |name: &String| {
            // The flags follow the name and the arity, and end at the position of the first key.
            let info = client.ask(&format!("COMMAND INFO {name}"));
            let mut flags = info
                .iter()
                .skip(2)
                .take_while(|it| it.parse::<i32>().is_err());
            flags.any(|flag| flag == "write")
        };
        let writes: Vec<_> = names.into_iter().filter(|name| is_write(name)).collect();
        client.writes = writes
            .iter()
            .map(|name| name.to_uppercase().replace('|', " "))
            .collect();
        client
    }

    fn call(&mut self, words: &[Vec<u8>]) -> Vec<Vec<u8>> {
        let reply = self.connection.try_call(words).unwrap();
        assert!(
            reply.is_ok(),
            "{}: {reply:?}",
            words.join(&b' ').escape_ascii()
        );
        reply.unwrap()
    }

    fn ask(&mut self, command: &str) -> Vec<String> {
        let reply = self.call(&command.split(' ').map(Vec::from).collect::<Vec<_>>());
        reply
            .iter()
            .map(|item| item.escape_ascii().to_string())
            .collect()
    }

    /// The write command that a line starts with, if the server has it.
    fn covered(&self, line: &str) -> Option<&String> {
        self.writes.iter().find(|name| {
            line.strip_prefix(*name)
                .is_some_and(|rest| rest.is_empty() || rest.starts_with([' ', ';', ':']))
        })
    }

    fn run(&mut self, commands: &str, prefix: &str, port: u16) {
        for command in commands.replace('@', prefix).split("; ") {
            let soon = now() / 1_000 + SHORT;
            let word = |word: &str| match word {
                "$soon" => (soon / 1_000).to_string().into_bytes(),
                "$soon_ms" => soon.to_string().into_bytes(),
                "$port" => port.to_string().into_bytes(),
                "$library" => LIBRARY.into(),
                "$dump" => self
                    .call(&["DUMP".into(), format!("{prefix}hash").into()])
                    .concat(),
                "$functions" => self.call(&["FUNCTION".into(), "DUMP".into()]).concat(),
                word => word.into(),
            };
            let words: Vec<_> = command.split(' ').map(word).collect();
            self.call(&words);
        }
        self.ask("SELECT 0");
    }

    /// The fields of a hash with their values and deadlines.
    fn fields(&mut self, key: &str) -> BTreeMap<String, (String, i64)> {
        let pairs = self.ask(&format!("HGETALL {key}"));
        let field = |pair: &[String]| {
            let deadline = self
                .writes
                .contains("HPERSIST")
                .then(|| self.ask(&format!("HPEXPIRETIME {key} FIELDS 1 {}", pair[0])));
            (
                pair[0].clone(),
                (
                    pair[1].clone(),
                    deadline.map_or(-1, |it| it[0].parse().unwrap()),
                ),
            )
        };
        pairs.chunks(2).map(field).collect()
    }

    fn contents(&mut self) -> BTreeMap<String, String> {
        let mut contents = BTreeMap::new();
        for database in 0..2 {
            self.ask(&format!("SELECT {database}"));
            for key in self.ask("KEYS *") {
                let value = match self.ask(&format!("TYPE {key}"))[0].as_str() {
                    "hash" => format!("{:?}", self.fields(&key)),
                    "stream" => {
                        let info = self.ask(&format!("XINFO STREAM {key} FULL COUNT 0"));
                        let kept = info
                            .windows(2)
                            .filter(|pair| !LOCAL_STREAM_FIELDS.contains(&pair[0].as_str()));
                        kept.map(|pair| pair[1].as_str())
                            .collect::<Vec<_>>()
                            .join(" ")
                    }
                    "vectorset" => ["VEMB", "VGETATTR"]
                        .map(|query| {
                            ["a", "b", "c"]
                                .map(|item| self.ask(&format!("{query} {key} {item}")).join(" "))
                                .join(",")
                        })
                        .join(";"),
                    _ => self.ask(&format!("DEBUG DIGEST-VALUE {key}")).concat(),
                };
                let deadline = self.ask(&format!("PEXPIRETIME {key}")).concat();
                contents.insert(
                    format!("{database} {key}"),
                    format!("{value} until {deadline}"),
                );
            }
        }
        self.ask("SELECT 0");
        contents.insert(
            "functions".to_owned(),
            self.ask("FUNCTION LIST WITHCODE").join(" "),
        );
        contents
    }
}

/// One run of a case, on keys of its own.
struct Run<'a> {
    commands: &'a str,
    prefix: String,
    /// Whether its keys are in the base rather than in the log.
    is_in_base: bool,
    /// Whether its short TTLs end up renewed rather than removed. Such a run also uses the encoding of large hashes.
    is_renewed: bool,
}

impl Run<'_> {
    fn fill(&self, client: &mut Client) {
        let is_used = |key: &str| self.commands.split([' ', ';']).any(|word| word == key);
        for (key, commands) in FIXTURES.into_iter().filter(|(key, _)| is_used(key)) {
            client.run(
                &format!("{commands}; PEXPIRE {key} {SHORT}"),
                &self.prefix,
                0,
            );
            if key == "@hash" && self.is_renewed {
                client.run(
                    &format!("HSET @hash long {}", "v".repeat(100)),
                    &self.prefix,
                    0,
                );
            }
            if key == "@hash" && client.writes.contains("HPERSIST") {
                client.run(
                    &format!("HPEXPIRE @hash {SHORT} FIELDS 3 a b c"),
                    &self.prefix,
                    0,
                );
            }
        }
    }

    /// Saves what would soon expire, except the field c.
    fn rescue(&self, client: &mut Client) {
        let is_soon = |deadline: i64| (0..now() / 1_000 + 2 * SHORT).contains(&deadline);
        let (of_key, of_field) = if self.is_renewed {
            ("EXPIRE @ 9000", "HEXPIRE @ 9000")
        } else {
            ("PERSIST @", "HPERSIST @")
        };
        for key in client.ask(&format!("KEYS {}*", self.prefix)) {
            if is_soon(
                client.ask(&format!("PEXPIRETIME {key}"))[0]
                    .parse()
                    .unwrap(),
            ) {
                client.run(of_key, &key, 0);
            }
            if client.ask(&format!("TYPE {key}")) == ["hash"] {
                for (field, _) in client
                    .fields(&key)
                    .iter()
                    .filter(|(field, (_, deadline))| *field != "c" && is_soon(*deadline))
                {
                    client.run(&format!("{of_field} FIELDS 1 {field}"), &key, 0);
                }
            }
        }
    }
}

fn assert_same(expected: &BTreeMap<String, String>, restored: &Server) {
    let found = Client::of(restored).contents();
    let keys: BTreeSet<_> = expected.keys().chain(found.keys()).collect();
    let different = keys
        .into_iter()
        .filter(|key| expected.get(*key) != found.get(*key));
    let lines: Vec<_> = different
        .map(|key| {
            format!(
                "{key}\n  source:   {:?}\n  restored: {:?}",
                expected.get(key),
                found.get(key)
            )
        })
        .collect();
    assert!(lines.is_empty(), "{}", lines.join("\n"));
}

/// Lists what this server cannot test. It bypasses the harness, which hides the output of `eprintln!` when a test passes.
fn report_skipped(what: &str, lines: &[&str]) {
    if !lines.is_empty() {
        let report = format!(
            "\nskipped {what}, because this server lacks the commands; set MIDSHIPS_REDIS_SERVER to a newer one:\n  {}\n",
            lines.join("\n  ")
        );
        std::io::stderr().write_all(report.as_bytes()).unwrap();
    }
}

/// The cases that the server can run, and those of them that run alone. Fails if a write command has neither a case nor a reason.
fn cases(client: &Client) -> (Vec<&'static str>, Vec<&'static str>) {
    let (mut ordinary, mut alone, mut uncovered) = (Vec::new(), Vec::new(), client.writes.clone());
    let is_case = |line: &&str| !line.is_empty() && !line.starts_with('#');
    let (lines, mut skipped): (Vec<_>, _) = (CASES.lines().filter(is_case).collect(), Vec::new());
    for &line in &lines {
        let (needed, case) = line
            .strip_prefix('[')
            .and_then(|it| it.split_once("] "))
            .unwrap_or(("SET", line));
        let commands = case.trim_start_matches('!');
        let Some(name) = client
            .covered(commands)
            .filter(|_| client.writes.contains(needed))
        else {
            skipped.push(line);
            continue;
        };
        uncovered.remove(name);
        match commands[name.len()..].strip_prefix(": ") {
            Some(_reason) => {}
            None if case.starts_with('!') => alone.push(commands),
            None => ordinary.push(commands),
        }
    }
    let amount = format!(
        "{} of {} lines of write-commands.txt",
        skipped.len(),
        lines.len()
    );
    report_skipped(&amount, &skipped);
    assert!(client.writes.len() > 100, "{:?}", client.writes);
    assert!(
        uncovered.is_empty(),
        "write-commands.txt has neither a case nor a reason for {uncovered:?}"
    );
    (ordinary, alone)
}

#[test]
#[ignore = "needs redis-server"]
fn every_write_command_restores_what_the_server_holds() {
    let (server, other) = (
        Server::start("repl-ping-replica-period 3600"),
        Server::start(""),
    );
    let client = &mut Client::of(&server);
    let (ordinary, alone) = cases(client);
    let mut runs = Vec::new();
    for (is_in_base, is_renewed) in [(true, false), (true, true), (false, false), (false, true)] {
        for commands in &ordinary {
            let prefix = format!("{}:{}:", commands.split(' ').next().unwrap(), runs.len());
            runs.push(Run {
                commands,
                prefix,
                is_in_base,
                is_renewed,
            });
        }
    }
    runs.iter()
        .filter(|run| run.is_in_base)
        .for_each(|run| run.fill(client));
    let recorder = Recorder::start(&[&server], |_| ());
    recorder.settle();
    for run in &runs {
        // On a slow machine, the keys of the base may be about to expire. They are then written again.
        let keys = client.ask(&format!("KEYS {}*", run.prefix));
        let is_fresh = |key: &String| {
            client.ask(&format!("PTTL {key}"))[0]
                .parse::<i64>()
                .unwrap()
                > SHORT / 4
        };
        if keys.is_empty() || !keys.iter().all(is_fresh) {
            for key in &keys {
                client.run("DEL @", key, 0);
            }
            run.fill(client);
        }
        let offset = server.number("master_repl_offset");
        client.run(run.commands, &run.prefix, other.port);
        assert!(
            server.number("master_repl_offset") > offset,
            "{} changes nothing",
            run.commands
        );
        run.rescue(client);
    }
    let moment = recorder.settle();
    std::thread::sleep(Duration::from_millis(SHORT.unsigned_abs() + 200));
    let mut expected = vec![(moment, client.contents())];
    for commands in alone {
        client.run(commands, "alone:", 0);
        expected.push((recorder.settle(), client.contents()));
    }
    for (moment, contents) in expected {
        assert_same(&contents, &recorder.restored(&moment).unwrap());
    }
}

#[test]
#[ignore = "needs redis-server"]
fn a_producer_is_deduplicated_as_it_was_then() {
    let server = Server::start("");
    let client = &mut Client::of(&server);
    // Servers before Redis 8.6 run the same writes without a producer.
    let has_producers = client.writes.contains("XCFGSET");
    if !has_producers {
        report_skipped("the deduplication of producers", &["XCFGSET", "XADD IDMP"]);
    }
    let send = |client: &mut Client, key: &str, id: &str| {
        let producer = if has_producers {
            format!("IDMP producer {id} ")
        } else {
            String::new()
        };
        client.ask(&format!("XADD {key} {producer}* n {id}"))
    };
    send(client, "brief", "first");
    server.run("XCFGSET brief IDMP-DURATION 2");
    send(client, "brief", "retried");
    let recorder = Recorder::start(&[&server], |_| ());
    recorder.settle();
    let first = ["retried", "reused"].map(|id| send(client, "brief", id));
    crate::support::until(|| send(client, "brief", "reused") != first[1]);
    let remembered = send(client, "lasting", "kept");
    let restored = recorder.restored(&recorder.settle()).unwrap();
    assert_eq!(
        restored.run("XRANGE brief - +"),
        server.run("XRANGE brief - +")
    );
    assert_eq!(
        send(&mut Client::of(&restored), "lasting", "kept") == remembered,
        has_producers
    );
}

#[test]
#[ignore = "needs redis-server"]
fn flushed_slots_stay_empty() {
    let node = &cluster(1)[0];
    let has_command = Client::of(node).writes.contains("CLUSTER FLUSHSLOT");
    if !has_command {
        report_skipped("the flush of a slot", &["CLUSTER FLUSHSLOT"]);
    }
    node.run("SET {a}base 1\nSET other{}a 1\nSET x{a}{b} 1");
    let recorder = Recorder::start(&[node], |_| ());
    recorder.settle();
    node.run("SET {a}brief 5 PX 700\nSET b 1\nSET {}{a} 1\nSET kept 1");
    for key in ["a", "b", "{}{a}"] {
        let slot = node.run(&format!("CLUSTER KEYSLOT {key}"));
        // Other servers delete the same keys by name.
        let flush = if has_command {
            format!("CLUSTER FLUSHSLOT {slot} SYNC")
        } else {
            format!(
                "DEL {}",
                node.run(&format!("CLUSTER GETKEYSINSLOT {slot} 9"))
            )
        };
        node.run(&format!("{flush}\nINCR {{a}}brief"));
    }
    let moment = recorder.settle();
    std::thread::sleep(Duration::from_millis(700));
    assert_eq!(node.run("DBSIZE"), "3");
    assert_eq!(recorder.restored(&moment).unwrap().state(), node.state());
}
