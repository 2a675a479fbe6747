//! Migrations and restores between real servers. The scenario `migrate-rabbitmq-servers` installs them.
#![cfg(test)]

mod server;

use std::sync::Mutex;
use std::time::{Duration, Instant};
use std::{fs, thread};

use midships_backup::metadata::{MetadataBackupProvider, MetadataFile};
use midships_backup_brokers::migration::{self, SourceSecretMounts};
use midships_backup_brokers::rabbitmq::RabbitmqDefinitionsClient;
use midships_client_rabbitmq::INTERNAL_USER;
use midships_client_rabbitmq::definitions::DefinitionId;
use midships_engine::task::TaskOptions;
use midships_model::rabbitmq::Values;
use serde_json::{Value, json};

use self::server::{PASSWORD, Server, issue_certificates, until, wait};

const OLD: &str = "MIDSHIPS_RABBITMQ_3";
const NEW: &str = "MIDSHIPS_RABBITMQ_4";
const DEFAULT: &str = "amq.default";

struct Pair {
    source: Server,
    target: Server,
    values: Values,
}

impl Pair {
    fn start(source: (&str, &str), target: (&str, &str)) -> Self {
        let mut values = Values::default();
        if target.0 == OLD {
            values.version = serde_json::from_value(json!("3.13")).unwrap();
        }
        let (source, target) = (
            Server::start(source.0, "user", source.1),
            Server::start(target.0, INTERNAL_USER, target.1),
        );
        target.define(
            "/",
            json!({"users": [{"name": "admin", "password": "ours", "tags": []}]}),
        );
        values.migration.management_url = format!("http://{}/", source.address);
        values.migration.amqp_url = format!("amqp://127.0.0.1:{}", source.amqp);
        values.migration.move_messages = true;
        Self {
            source,
            target,
            values,
        }
    }

    fn release(&self) -> RabbitmqDefinitionsClient {
        RabbitmqDefinitionsClient {
            client: self.target.client.clone(),
            addresses: vec![self.target.address.clone()],
            plugins: Vec::new(),
        }
    }

    /// Runs the migration, and checks its outcome, its report, and that it leaves no shovel.
    fn expect(&self, outcome: &str, phrases: &[&str]) {
        let mounts = SourceSecretMounts {
            login: self.source.directory.path().into(),
            tls: self.source.directory.path().into(),
        };
        let report = Mutex::new(String::new());
        let publish = |text: &str| {
            report.lock().unwrap().push_str(text);
            Ok(())
        };
        let task = TaskOptions {
            name: "migrate",
            yields: false,
            log: |line| println!("{line}"),
        };
        let deadline = Instant::now() + Duration::from_mins(4);
        let ended = task.run_detached(&|control| {
            migration::run(
                control,
                (&self.release(), &self.values),
                &mounts,
                deadline,
                &publish,
            )
        });
        let text = format!("{ended}\n{}", report.lock().unwrap());
        assert_eq!(ended.name(), outcome, "{text}");
        for phrase in phrases {
            assert!(text.contains(phrase), "no {phrase:?} in {text}");
        }
        assert!(!text.contains(PASSWORD));
        assert_eq!(self.target.get(&["parameters", "shovel"]), json!([]));
    }
}

fn queue(name: &str, arguments: Value) -> Value {
    let mut queue = json!({"name": name, "durable": true, "auto_delete": false});
    queue["arguments"] = arguments;
    queue
}

fn numbers(count: u32) -> Vec<String> {
    (0..count).map(|number| number.to_string()).collect()
}

#[test]
#[ignore = "needs RabbitMQ"]
fn everything_movable_moves_and_the_rest_is_named() {
    let mut pair = Pair::start((OLD, ""), (NEW, ""));
    pair.values.migration.allow_single_copy = true;
    let (source, target) = (&pair.source, &pair.target);
    let vhost = "商店/1";
    let own = json!({"src-uri": format!("amqp://user:p%40ss%2Fw%3Ard%2541%26%3F@127.0.0.1:{}/%2F", source.amqp),
        "src-queue": "a", "dest-uri": "amqp://", "dest-queue": "b"});
    source.define(
        "/",
        json!({"parameters": [{"component": "shovel", "name": "own", "value": own}]}),
    );
    source.define(vhost, json!({
        "users": [{"name": "admin", "password": "theirs", "tags": []}],
        "policies": [
            {"name": "ha", "pattern": "^plain", "priority": 1, "definition": {"ha-mode": "all"}},
            {"name": "ttl", "pattern": "^plain", "priority": 0, "definition": {"message-ttl": 1}},
        ],
        "queues": [
            queue("plain", json!({})), queue("routed", json!({"x-queue-type": "quorum"})), queue("log", json!({"x-queue-type": "stream"})),
            {"name": "session-1", "durable": true, "auto_delete": true, "arguments": {}},
        ],
        "bindings": [{"source": "amq.topic", "destination": "routed", "destination_type": "queue", "routing_key": "#", "arguments": {}}],
    }));
    for name in ["plain", "log", "session-1"] {
        source.publish(vhost, DEFAULT, name, 0..30);
    }
    source.publish(vhost, "amq.topic", "order.paid", 0..3);
    let administrator = target.get(&["users", "admin"]);
    thread::scope(|scope| {
        scope.spawn(|| {
            // The source's own shovel is the client that keeps the migration waiting.
            until("a shovel runs", || {
                target.get(&["shovels"])[0]["state"] == "running"
            });
            let backup = pair
                .release()
                .with_values(pair.values.clone())
                .export()
                .unwrap();
            assert!(!String::from_utf8_lossy(&backup.documents[0].content).contains("src-uri"));
            thread::sleep(Duration::from_secs(35));
            let late: Vec<_> = numbers(40)
                .iter()
                .map(|name| queue(name, json!({})))
                .collect();
            source.define("late", json!({"queues": late}));
            for name in numbers(40) {
                source.publish("late", DEFAULT, &name, [&name]);
            }
            wait(source.client.delete(
                &source.address,
                &DefinitionId::Shovel("/".into(), "own".into()),
            ))
            .unwrap();
        });
        pair.expect(
            "Stuck",
            &[
                "a stream",
                "it is auto-delete",
                "ha-mode",
                "skipped shovel \"own\"",
                "user \"admin\" already exists",
            ],
        );
    });
    assert_eq!(target.take(vhost, "plain", "payload"), numbers(30));
    assert_eq!(
        target.take(vhost, "routed", "routing_key"),
        ["order.paid"; 3]
    );
    for name in numbers(40) {
        assert_eq!(target.take("late", &name, "payload"), [name]);
    }
    assert_eq!(target.get(&["queues", vhost, "routed"])["type"], "quorum");
    assert_eq!(target.get(&["users", "admin"]), administrator);

    pair.values.migration.skip_queues = vec!["log".to_owned(), "session-*".to_owned()];
    pair.expect(
        "Done",
        &["42 queues with a backlog of 73", "2 skipped queues"],
    );
    assert_eq!(source.take(vhost, "session-1", "payload"), numbers(30));
    source.publish(vhost, DEFAULT, "plain", ["after"]);
    fs::remove_file(source.directory.path().join("password")).unwrap();
    pair.expect("Done", &[]);
    assert_eq!(source.take(vhost, "plain", "payload"), ["after"]);

    let left =
        json!({"src-uri": "amqp://", "src-queue": "a", "dest-uri": "amqp://", "dest-queue": "b"});
    target.define("/", json!({"parameters": [{"component": "shovel", "name": "midships-migration-1", "value": left}]}));
    assert_eq!(migration::clean_up(&pair.release(), true), Ok(1));
    assert!(
        !target
            .get(&["definitions"])
            .to_string()
            .contains("midships-migration")
    );
}

#[test]
#[ignore = "needs RabbitMQ"]
fn mistakes_are_refused_and_then_corrected() {
    let mut pair = Pair::start(
        (OLD, "management_agent.disable_metrics_collector = true"),
        (NEW, ""),
    );
    let (source, target, correct) = (&pair.source, &pair.target, pair.values.migration.clone());
    source.define(
        "shop",
        json!({"queues": [queue("jobs", json!({})), queue("mail", json!({}))]}),
    );
    source.define("closed", json!({"queues": [queue("jobs", json!({}))], "users": [{"name": "viewer", "password": PASSWORD, "tags": ["monitoring"]}]}));
    wait(source.client.delete(
        &source.address,
        &DefinitionId::Permission("closed".into(), "user".into()),
    ))
    .unwrap();
    source.publish("shop", DEFAULT, "jobs", 0..5);
    target.define("shop", json!({
        "vhosts": [{"name": "shop", "metadata": {"default_queue_type": "quorum"}}], "queues": [queue("jobs", json!({}))],
    }));
    let before = target.get(&["definitions"]);
    for user in ["viewer", INTERNAL_USER] {
        pair.values.migration.username = user.to_owned();
        pair.expect("Refused", &["rejected the login"]);
    }
    pair.values.migration.management_url = format!("http://{}", target.address);
    pair.expect("Refused", &["this release itself"]);
    pair.values.migration.management_url = format!("http://127.0.0.1:{}", source.amqp);
    pair.expect("Refused", &["cannot query the source"]);
    pair.values.migration = correct.clone();
    pair.expect("Refused", &["cannot read the queues", "closed"]);
    pair.values.migration.vhosts = vec!["shoop".to_owned()];
    pair.expect("Refused", &["has no vhost"]);
    pair.values.migration.vhosts = vec!["shop".to_owned()];
    pair.expect(
        "Refused",
        &[
            "defaults to classic",
            "is classic on the source and quorum here",
        ],
    );
    assert_eq!(target.get(&["definitions"]), before);

    pair.values.migration.allow_type_change = true;
    pair.values.migration.amqp_url = format!("amqp://127.0.0.1:{}", source.amqps);
    pair.expect("Stuck", &["its shovel failed", "migration.amqpUrl"]);
    pair.values.migration.amqp_url = correct.amqp_url;
    pair.expect("Done", &["no messages remain"]);
    assert_eq!(target.take("shop", "jobs", "payload"), numbers(5));
    assert_eq!(target.get(&["queues", "shop", "mail"])["type"], "classic");
    assert_eq!(
        [
            target.get(&["vhosts", "closed"]),
            target.get(&["users", "viewer"])
        ],
        [Value::Null, Value::Null]
    );

    // A restore accepts the export of one virtual host, and also keeps its queue types.
    let policy = |name: &str, definition: Value| json!([{"name": name, "pattern": ".", "priority": 0, "definition": definition}]);
    target.define(
        "shop",
        json!({"vhosts": [], "policies": policy("own", json!({"max-length": 9}))}),
    );
    let file = json!({"original_vhost_name": "shop", "queues": [queue("old", json!({}))],
        "policies": policy("ha", json!({"ha-mode": "all", "message-ttl": 5}))});
    let documents = [MetadataFile {
        name: "file".to_owned(),
        content: file.to_string().into_bytes(),
        items: 0,
    }];
    until("the target is empty", || {
        let overview: Value = wait(target.client.get(&target.address, &["overview"], &[])).unwrap();
        overview["queue_totals"]["messages"] == 0
    });
    let summary = pair
        .release()
        .with_values(pair.values.clone())
        .import(&documents)
        .unwrap();
    for phrase in ["skipped ha-mode", "defaults to quorum", "only one policy"] {
        assert!(summary.contains(phrase), "{summary}");
    }
    assert_eq!(target.get(&["queues", "shop", "old"])["type"], "classic");
    assert_eq!(
        target.get(&["policies", "shop", "ha"])["definition"],
        json!({"message-ttl": 5})
    );
}

#[test]
#[ignore = "needs RabbitMQ"]
fn limits_of_the_target_lose_nothing_over_mutual_tls() {
    for version in [NEW, OLD] {
        let mut pair = Pair::start((NEW, ""), (version, "max_message_size = 1000"));
        let (source, target) = (&pair.source, &pair.target);
        pair.values.migration.management_url = format!("https://localhost:{}", source.https);
        pair.values.migration.amqp_url = format!("amqps://localhost:{}", source.amqps);
        let names = ["drop-head", "reject-publish"];
        let quorum = |name| queue(name, json!({"x-queue-type": "quorum"}));
        source.define(
            "/",
            json!({"queues": [quorum(names[0]), quorum(names[1]), quorum("large")]}),
        );
        source.publish("/", DEFAULT, "large", ["x".repeat(2000)]);
        for name in names {
            source.publish("/", DEFAULT, name, 0..25);
            let policy = json!({"name": name, "pattern": name, "priority": 0, "definition": {"max-length": 10, "overflow": name}});
            target.define("/", json!({"policies": [policy], "queues": [quorum(name)]}));
        }
        let mut received = [Vec::new(), Vec::new()];
        thread::scope(|scope| {
            let run = scope.spawn(|| pair.expect("Stuck", &["raise max_message_size"]));
            while !run.is_finished() {
                thread::sleep(Duration::from_secs(10));
                for (name, bodies) in names.iter().zip(&mut received) {
                    bodies.extend(target.take("/", name, "payload"));
                }
            }
        });
        for mut bodies in received {
            bodies.sort_by_key(|body| body.parse::<u32>().unwrap());
            bodies.dedup();
            assert_eq!(bodies, numbers(25));
        }
        assert_eq!(source.take("/", "large", "payload").len(), 1);

        let other = tempfile::tempdir().unwrap();
        issue_certificates(other.path());
        fs::copy(
            other.path().join("ca.crt"),
            source.directory.path().join("ca.crt"),
        )
        .unwrap();
        pair.expect("Refused", &["certificate"]);
    }
}
