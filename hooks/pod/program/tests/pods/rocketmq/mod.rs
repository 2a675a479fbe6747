//! The container of a RocketMQ broker. Its peers have numeric hosts, so they are all of its group, and each pod is named `127-0`.

mod fake;
mod opening;
mod released;
mod start;
mod waits;

use std::collections::BTreeMap;

use midships_client_rocketmq::properties;
use midships_pod_store::markers::now;
use serde_json::Value;

use self::fake::Server;
use crate::pod::{Pod, until};

const DECLARED: &str = "config/brokers/broker.conf";
const UNREADY: &str = "var/rocketmq/unready";
const LOCK: &str = "data/store/lock";
const LOG: &str = "data/store/commitlog/00000000000000000000";

type Settings = BTreeMap<String, String>;

/// A broker of 5.4.0 without peers. `id` is the one that its name stands for, if any.
fn broker(id: &str) -> Pod {
    let mut pod = Pod::new("broker", "");
    for (name, value) in [
        ("BROKER_ID", id),
        ("BROKER", "g"),
        ("HOST", "127.0.0.1"),
        ("SERVER_PORT", &pod.port.to_string()),
        ("NAMESPACE", "team-rocketmq"),
    ] {
        pod.set(name, value);
    }
    for file in ["bin/java", "opt/rocketmq/conf/.keep", "var/rocketmq/.keep"] {
        pod.put(file, "");
    }
    pod.install_broker("5.4.0");
    pod
}

impl Pod {
    fn install_broker(&self, version: &str) {
        self.remove("opt/rocketmq/lib");
        self.put(
            &format!("opt/rocketmq/lib/rocketmq-broker-{version}.jar"),
            "",
        );
    }

    /// Gives it a store whose log ends at 100, and whose broker ran so many seconds ago. Returns that time.
    fn fill(&self, age: u64) -> u64 {
        let time = now().as_secs() - age;
        self.put(LOG, "x".repeat(100) + &"\0".repeat(3996));
        for file in [LOCK, "data/store/checkpoint"] {
            self.put(file, "lock");
            self.date(file, time);
        }
        time
    }

    /// Lists so many silent brokers under a key of the ConfigMap.
    fn peers<const COUNT: usize>(&self, key: &str) -> [Server; COUNT] {
        let peers = std::array::from_fn(|index| Server::new(["127.0.0.2", "127.0.0.3"][index]));
        let addresses: Vec<_> = peers.iter().map(Server::address).collect();
        self.put(&format!("config/brokers/{key}"), addresses.join("\n"));
        peers
    }

    /// Declares two controllers. Returns the second, which leads and has no record of the group.
    fn controller(&self) -> Server {
        let [follower, leader] = [(); 2].map(|()| Server::new("127.0.0.1"));
        leader.lead(None, &[]);
        let addresses = [follower.address(), leader.address()].join(";");
        self.put(DECLARED, format!("controllerAddr={addresses}\n"));
        leader
    }

    /// The settings that the broker would start with, or why its start waits or has failed.
    fn start_broker(&mut self) -> Result<Settings, String> {
        self.kill();
        self.remove(UNREADY);
        self.spawn("prepare");
        let mut reason = String::new();
        until(|| {
            reason = self
                .read(UNREADY)
                .replace("the server has not started yet", "");
            !reason.is_empty() || self.exit_status().is_some()
        });
        match self.exit_status() {
            Some(0) => Ok(self.await_settings()),
            Some(_) => Err(self.log()),
            None => Err(reason),
        }
    }

    #[track_caller]
    fn await_settings(&self) -> Settings {
        assert_eq!(self.await_exit(), 0);
        properties::from_java(self.read("var/rocketmq/broker.conf").as_bytes()).unwrap()
    }

    /// Checks that a start succeeds if `reason` is empty, and otherwise that it stops for that reason.
    #[track_caller]
    fn assert_start(&mut self, reason: &str) {
        match self.start_broker() {
            Ok(_) => assert_eq!(reason, "", "the broker starts"),
            Err(found) => assert!(
                !reason.is_empty() && found.contains(reason),
                "{reason:?}: {found}"
            ),
        }
    }

    /// Starts a fake broker with the settings of a start.
    fn serve(&mut self) -> Server {
        let (settings, own) = (
            self.start_broker().unwrap(),
            Server::at("127.0.0.1", self.port),
        );
        own.state().settings = settings;
        own
    }

    fn json(&self, file: &str) -> Value {
        serde_json::from_str(&self.read(&format!("var/rocketmq/{file}"))).unwrap()
    }

    /// Runs a command of a hook Job.
    #[track_caller]
    fn store(&self, command: &str) -> String {
        let (status, output) = self.exec(&format!("store {command}"));
        assert_eq!(status, 0, "{output}");
        output
    }
}

/// A broker's ID, or `elected` if the controllers grant it.
fn role(settings: &Settings) -> &str {
    match (
        settings.get("brokerId"),
        settings.get("enableControllerMode"),
    ) {
        (Some(id), None) => id,
        (None, Some(on)) if on == "true" => "elected",
        _ => panic!("{settings:?}"),
    }
}
