//! Moves against a model of the management API on loopback. The scenario `message-operations-rabbitmq` uses a real server.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex, MutexGuard};
use std::task::Poll;
use std::thread;

use midships_client_rabbitmq::definitions::MIGRATION_PREFIX;
use midships_engine::task::TaskOptions;
use serde_json::{Value, json};

use super::*;

#[derive(Clone, Copy, Default, PartialEq)]
enum Statistics {
    #[default]
    WithRates,
    WithoutRates,
}

/// The queues `dead` and `work`. Each request lets the shovels move some messages.
#[derive(Default)]
struct Broker {
    dead: VecDeque<u64>,
    work: VecDeque<u64>,
    /// The policies of both queues.
    policies: [Value; 2],
    /// Every message that has reached `work`.
    arrived: Vec<u64>,
    /// What consumers do with a message: reject it, or accept it. Without consumers, it stays.
    rejects: Option<bool>,
    is_blocked: bool,
    /// How many messages shovels have acknowledged to `dead`.
    acknowledged: u64,
    /// The queues as the management API still reports them, and for how many requests it lags.
    reports: VecDeque<Value>,
    lag: usize,
    statistics: Statistics,
    /// The number of arrivals at which an operator deletes the shovel.
    deletion: Option<usize>,
    /// The sizes of the messages that do not have 1,000 bytes.
    sizes: BTreeMap<u64, u64>,
    /// Whether each exchange is bound.
    exchanges: BTreeMap<String, bool>,
    /// Each shovel's exchange, and how many messages it still moves.
    shovels: BTreeMap<String, (String, u64)>,
    requests: usize,
    /// The request at which the Job is killed, and whether that request takes effect.
    kill: Option<(usize, bool)>,
    is_killed: bool,
}

fn bytes<'a>(sizes: &BTreeMap<u64, u64>, messages: impl Iterator<Item = &'a u64>) -> u64 {
    messages
        .map(|message| sizes.get(message).unwrap_or(&1_000))
        .sum()
}

impl Broker {
    fn with(count: u64) -> Self {
        Self {
            dead: (0..count).collect(),
            policies: [json!({}), json!({})],
            ..Self::default()
        }
    }

    fn queues(&self) -> Value {
        let queues = [
            ("dead", &self.dead, self.acknowledged),
            ("work", &self.work, 0),
        ];
        let queues = queues.into_iter().zip(&self.policies);
        queues
            .map(|((name, messages, acknowledged), policy)| {
                let rates = (self.statistics == Statistics::WithRates).then(|| json!({"ack": acknowledged}));
                json!({"vhost": "v", "name": name, "type": "quorum", "state": "running", "arguments": {}, "messages": messages.len(),
                    "message_bytes": bytes(&self.sizes, messages.iter()), "message_stats": rates, "effective_policy_definition": policy})
            })
            .collect()
    }

    fn advance(&mut self) {
        for (exchange, left) in self.shovels.values_mut().filter(|_| !self.is_blocked) {
            for _ in 0..(*left).min(1_500) {
                if self
                    .deletion
                    .take_if(|count| *count == self.arrived.len())
                    .is_some()
                {
                    *left = 0;
                    break;
                }
                let Some(message) = self.dead.pop_front() else {
                    break;
                };
                *left -= 1;
                if let Some(limit) = self.policies[1]["max-length-bytes"].as_u64()
                    && bytes(&self.sizes, self.work.iter().chain([&message])) > limit
                {
                    assert_eq!(self.policies[1]["overflow"], "reject-publish");
                    // The shovel requeues it, and still counts it toward its batch.
                    self.dead.push_front(message);
                    continue;
                }
                self.acknowledged += 1;
                // The server confirms a message that it cannot route.
                if self.exchanges.get(exchange) == Some(&true) {
                    self.work.push_back(message);
                    self.arrived.push(message);
                }
            }
        }
        self.shovels.retain(|_, (_, left)| *left > 0);
        let limit = self.policies[1]["max-length"].as_u64().unwrap_or(u64::MAX);
        assert!(self.work.len() as u64 <= limit, "the target overflows");
        match self.rejects {
            Some(true) => self.dead.append(&mut self.work),
            Some(false) => self.work.clear(),
            None => {}
        }
    }

    fn respond(&mut self, method: &str, path: &[&str], body: &Value) -> Value {
        let named = |name: &String| json!({"vhost": "v", "name": name, "component": "shovel"});
        match (method, path) {
            ("GET", ["queues"]) => {
                self.reports.push_back(self.queues());
                if self.reports.len() > self.lag + 1 {
                    self.reports.pop_front();
                }
                return self.reports[0].clone();
            }
            ("GET", ["nodes"]) => return json!([]),
            ("GET", ["parameters"]) => return self.shovels.keys().map(named).collect(),
            ("GET", ["exchanges"]) => return self.exchanges.keys().map(named).collect(),
            ("PUT", ["permissions", "v", "midships"]) => {}
            ("PUT", ["exchanges", "v", name]) => {
                self.exchanges.entry((*name).to_owned()).or_default();
            }
            ("POST", ["bindings", "v", "e", name, "q", "work"]) => {
                *self.exchanges.get_mut(*name).unwrap() = true;
            }
            ("PUT", ["parameters", "shovel", "v", name]) => {
                let value = &body["value"];
                assert_eq!(
                    [&value["src-queue"], &value["ack-mode"]],
                    ["dead", "on-confirm"]
                );
                assert!(
                    value["src-prefetch-count"].as_u64().unwrap() < 32,
                    "a quorum queue could lose the last acknowledgements"
                );
                let shovel = (
                    value["dest-exchange"].as_str().unwrap().to_owned(),
                    value["src-delete-after"].as_u64().unwrap(),
                );
                self.shovels.insert((*name).to_owned(), shovel);
            }
            ("DELETE", ["parameters", "shovel", "v", name]) => drop(self.shovels.remove(*name)),
            ("DELETE", ["exchanges", "v", name]) => drop(self.exchanges.remove(*name)),
            _ => panic!("unexpected request: {method} {path:?}"),
        }
        Value::Null
    }

    /// Takes the lock only once it has the request, because the client needs the lock to send it.
    fn serve(broker: &Mutex<Self>, mut stream: &TcpStream) {
        let mut reader = BufReader::new(stream);
        let head: Vec<_> = (&mut reader)
            .lines()
            .map(|line| line.unwrap())
            .take_while(|line| !line.is_empty())
            .collect();
        let length = head
            .iter()
            .find_map(|line| line.strip_prefix("content-length: "));
        let mut body = vec![0; length.map_or(0, |length| length.parse().unwrap())];
        reader.read_exact(&mut body).unwrap();
        let words: Vec<_> = head[0].split([' ', '?']).collect();
        let mut broker = broker.lock().unwrap();
        broker.requests += 1;
        let number = broker.requests;
        let kill = broker.kill.take_if(|(request, _)| *request == number);
        broker.is_killed = kill.is_some();
        if kill.is_none_or(|(_, takes_effect)| takes_effect) {
            let path: Vec<_> = words[1].split('/').skip(2).collect();
            let response = broker.respond(
                words[0],
                &path,
                &serde_json::from_slice(&body).unwrap_or_default(),
            );
            write!(
                stream,
                "HTTP/1.1 200 OK\r\nconnection: close\r\n\r\n{response}"
            )
            .unwrap();
        }
        broker.advance();
    }
}

struct Bed {
    broker: Arc<Mutex<Broker>>,
    release: RabbitmqDefinitionsClient,
    journal: Mutex<RedriveCheckpoint>,
}

impl Bed {
    fn new() -> Self {
        let (listener, broker) = (
            TcpListener::bind("127.0.0.1:0").unwrap(),
            Arc::<Mutex<Broker>>::default(),
        );
        let release = RabbitmqDefinitionsClient {
            client: Client::new("midships", "secret".into(), Duration::from_secs(20)).unwrap(),
            addresses: vec![listener.local_addr().unwrap().to_string()],
            plugins: vec!["rabbitmq_shovel".to_owned()],
        };
        let shared = Arc::clone(&broker);
        thread::spawn(move || {
            for stream in listener.incoming() {
                Broker::serve(&shared, &stream.unwrap());
            }
        });
        Self {
            broker,
            release,
            journal: Mutex::default(),
        }
    }

    fn broker(&self) -> MutexGuard<'_, Broker> {
        self.broker.lock().unwrap()
    }

    fn plan(&self, broker: Broker) -> Result<DeadLetterRedrive> {
        *self.broker() = broker;
        let plan = block_on(DeadLetterRedrive::plan(&self.release, "v", "dead", "work"));
        self.broker().requests = 0;
        plan
    }

    /// Runs one pod of the Job, and returns its outcome and summary. A killed pod does nothing more.
    fn run(&self, plan: &DeadLetterRedrive) -> String {
        self.broker().is_killed = false;
        let task = TaskOptions {
            name: "redrive",
            yields: false,
            log: |_| {},
        };
        let summary = Mutex::new(String::new());
        let outcome = task.run_detached(&|control| {
            control.save(&*self.journal.lock().unwrap())?;
            let run = RedriveRun {
                plan,
                control,
                cluster: cluster(&self.release),
                version: Version::V4_0,
                poll: Duration::ZERO,
            };
            let mut work = Box::pin(run.to_end());
            let result = block_on(std::future::poll_fn(|context| {
                if self.broker().is_killed {
                    return Poll::Ready(Err(Problem::new("pod", "killed", "")));
                }
                work.as_mut().poll(context)
            }));
            *self.journal.lock().unwrap() = control.checkpoint().unwrap();
            result.inspect(|text| summary.lock().unwrap().clone_from(text))
        });
        format!("{}: {outcome}: {}", outcome.name(), summary.lock().unwrap())
    }

    fn assert_clean(&self) {
        let broker = self.broker();
        assert!(broker.shovels.is_empty() && broker.exchanges.is_empty());
    }
}

#[test]
fn a_move_that_is_killed_at_any_request_resumes_and_cannot_loop() {
    const COUNT: u64 = BATCH + 700;
    let bed = Bed::new();
    // Whether consumers reject the messages, whether the last request takes effect, and how long the Job stays away.
    for (rejects, takes_effect, away) in [
        (None, true, 0),
        (None, true, 9),
        (Some(true), true, 0),
        (Some(true), true, 9),
        (Some(true), false, 0),
    ] {
        for request in 1.. {
            let plan = bed
                .plan(Broker {
                    rejects,
                    ..Broker::with(COUNT)
                })
                .unwrap();
            bed.broker().kill = Some((request, takes_effect));
            let first = bed.run(&plan);
            if bed.broker().kill.is_some() {
                assert!(first.starts_with("Done") && request > 15, "{first}");
                assert_eq!(bed.broker().arrived.len() as u64, COUNT);
                break;
            }
            (0..away).for_each(|_| bed.broker().advance());
            let second = bed.run(&plan);
            assert!(second.starts_with("Done"), "request {request}: {second}");
            bed.assert_clean();
            let broker = bed.broker();
            assert_eq!(
                BTreeSet::from_iter(&broker.arrived).len() as u64,
                COUNT,
                "request {request}"
            );
            assert_eq!((broker.dead.len() + broker.work.len()) as u64, COUNT);
            assert!(broker.arrived.len() as u64 <= COUNT + rejects.map_or(0, |_| BATCH));
        }
    }
}

#[test]
fn a_limited_target_gets_only_what_fits() {
    let bed = Bed::new();
    for (rejects, outcome, arrived) in [
        (Some(false), "Done", 25),
        (None, "length limit at the target", 10),
    ] {
        let policies = [json!({}), json!({"max-length": 10})];
        let plan = bed
            .plan(Broker {
                policies,
                rejects,
                ..Broker::with(25)
            })
            .unwrap();
        let ended = bed.run(&plan);
        assert!(ended.contains(outcome), "{ended}");
        assert_eq!((plan.room, bed.broker().arrived.len()), (Some(10), arrived));
        bed.assert_clean();
    }
}

#[test]
fn a_deleted_shovel_stops_the_move_with_the_true_count() {
    const COUNT: u64 = BATCH + 700;
    let bed = Bed::new();
    for rejects in [None, Some(false), Some(true)] {
        for (deletion, lag) in [(0, 0), (1_200, 0), (1_200, 6), (5_300, 0), (5_300, 6)] {
            let broker = Broker {
                rejects,
                lag,
                deletion: Some(deletion),
                ..Broker::with(COUNT)
            };
            let ended = bed.run(&bed.plan(broker).unwrap());
            let count = format!("only {deletion} of {COUNT} messages");
            assert!(
                !ended.starts_with("Done") && ended.contains(&count),
                "{ended}"
            );
            assert_eq!(bed.broker().arrived.len(), deletion);
            bed.assert_clean();
        }
    }
}

#[test]
fn a_summary_claims_only_what_the_source_shows() {
    let bed = Bed::new();
    for (statistics, rejects, deletion, summary) in [
        (
            Statistics::WithRates,
            Some(true),
            None,
            ": 25 messages have",
        ),
        (
            Statistics::WithoutRates,
            Some(false),
            None,
            ": 25 messages have",
        ),
        (
            Statistics::WithoutRates,
            Some(true),
            None,
            "at least 0 of 25",
        ),
        (Statistics::WithoutRates, None, Some(7), "at least 7 of 25"),
    ] {
        let broker = Broker {
            statistics,
            rejects,
            deletion,
            lag: 6,
            ..Broker::with(25)
        };
        let ended = bed.run(&bed.plan(broker).unwrap());
        assert!(
            ended.starts_with("Done") && ended.contains(summary),
            "{ended}"
        );
        assert_eq!(bed.broker().arrived.len(), deletion.unwrap_or(25));
    }
}

#[test]
fn a_target_with_a_byte_limit_gets_parts_only_if_it_rejects_the_excess() {
    let bed = Bed::new();
    let broker = |overflow: &str, rejects| Broker {
        policies: [
            json!({}),
            json!({"max-length-bytes": 20_000, "overflow": overflow}),
        ],
        rejects,
        ..Broker::with(90)
    };
    let oversized = Broker {
        sizes: [(3, 21_000)].into(),
        ..broker("reject-publish", Some(false))
    };
    for (broker, outcome, arrived) in [
        (
            broker("reject-publish", Some(false)),
            ": 90 messages have",
            90,
        ),
        (
            broker("reject-publish", None),
            "let consumers make room",
            20,
        ),
        (oversized, "only 3 of 90", 3),
    ] {
        let ended = bed.run(&bed.plan(broker).unwrap());
        assert!(ended.contains(outcome), "{ended}");
        bed.assert_clean();
        let broker = bed.broker();
        assert_eq!(
            (broker.arrived.len(), broker.dead.len()),
            (arrived, 90 - arrived)
        );
    }
    for overflow in ["drop-head", "reject-publish-dlx"] {
        let refusal = bed.plan(broker(overflow, Some(false))).unwrap_err();
        assert!(refusal.why.contains("even when it is empty"), "{overflow}");
        assert!(refusal.remedy.contains("reject-publish"), "{overflow}");
    }
}

#[test]
fn a_shovel_that_cannot_finish_is_deleted() {
    let bed = Bed::new();
    let plan = bed
        .plan(Broker {
            is_blocked: true,
            ..Broker::with(25)
        })
        .unwrap();
    assert!(bed.run(&plan).contains("no progress"));
    bed.assert_clean();
    let plan = bed.plan(Broker::with(25)).unwrap();
    bed.broker().dead.truncate(20);
    assert!(bed.run(&plan).starts_with("Done"));
    bed.assert_clean();
    assert!(
        PREFIX.starts_with(MIGRATION_PREFIX),
        "backups would contain the shovels"
    );
}

#[test]
fn a_move_that_could_lose_messages_is_refused() {
    let mut bed = Bed::new();
    let plan = |source, target| {
        bed.plan(Broker {
            policies: [source, target],
            ..Broker::with(5)
        })
    };
    assert!(
        plan(
            json!({}),
            json!({"message-ttl": 9, "dead-letter-exchange": "x"})
        )
        .is_ok()
    );
    for (source, target, why) in [
        (
            json!({}),
            json!({"message-ttl": 9}),
            "shorter message TTL at the target",
        ),
        (
            json!({}),
            json!({"max-length": 0}),
            "length limit at the target",
        ),
        (json!({"delivery-limit": 2}), json!({}), "delivery limit"),
    ] {
        assert!(plan(source, target).unwrap_err().why.contains(why), "{why}");
    }
    let field = |bed: &Bed, queue, to| {
        block_on(DeadLetterRedrive::plan(&bed.release, "v", queue, to))
            .unwrap_err()
            .object
    };
    assert_eq!(
        [("dead", "dead"), ("dead", "typo"), ("typo", "work")]
            .map(|(queue, to)| field(&bed, queue, to)),
        ["--to", "--to", "--queue"]
    );
    bed.release.plugins.clear();
    assert_eq!(field(&bed, "dead", "work"), "plugins");
}
