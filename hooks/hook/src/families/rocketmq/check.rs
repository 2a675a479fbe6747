//! `check`: the `helm test` check. Every name server lists every broker, and every master accepts a message and returns it. With
//! controllers, every broker is in sync with its master. It makes no request to Kubernetes.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::time::Duration;

use midships_client_rocketmq::system::CHECK_PREFIX;
use midships_client_rocketmq::{
    Answer, CallError, Client, Message, Reply, Request, Timeouts, TopicConfiguration, TopicRoute,
};
use midships_operations_rocketmq::view::ID_SETTING;
use midships_operations_rocketmq::{Broker, DesiredRelease};
use tokio::signal::unix::{SignalKind, signal};
use tokio::time::Instant;

use super::credentials;
use super::tls;
use super::wanted::ClusterValues;
use crate::input::arguments::JobInput;
use crate::input::certificates::ServerCertificate;
use crate::input::desired::DesiredFile;
use crate::input::expiry;
use crate::kubernetes::connection::{identity, run_command};
use crate::output::clock::Clock;
use crate::output::exit::Exit;
use crate::output::log::{self, format_problem};

/// The maximum length of a topic name that every broker version accepts.
const LONGEST_TOPIC: usize = 127;

/// How long name servers may take to add or remove a topic's route, or to list a new broker. A
/// broker accepts connections just before it registers, and retries a failed registration after ten
/// seconds.
const ROUTE_LIMIT: Duration = Duration::from_secs(20);

/// How long a new broker may take to count as in sync. Its master checks every 5 s.
const SYNC_LIMIT: Duration = Duration::from_mins(1);

/// The interval between two polls of a route or of the in-sync brokers.
const LOOK: Duration = Duration::from_millis(250);

/// How long a broker holds a pull request that finds no message. It is shorter than the call
/// timeout.
const PULL_MILLISECONDS: u64 = 2_000;

/// The failure message for a server that presents an outdated or unexpected certificate.
const ANOTHER_CERTIFICATE: &str = "its certificate differs from the one in tls.secretName; name servers and brokers \
     reload certificates within two minutes, controllers only on restart";

/// The write bit in a queue's permission.
const WRITABLE: u32 = 2;

/// Checks a release, and prints each failure.
pub(crate) fn check(arguments: &JobInput) -> Exit {
    let (desired, is_required) =
        match DesiredFile::read(&arguments.desired).and_then(|file| ClusterValues::read(&file)) {
            Ok(desired) => (desired.desired(), desired.values.tls.enforced),
            Err(error) => {
                log::complain(&error.to_string());
                return Exit::Usage;
            }
        };
    crate::kubernetes::admission::wait(&super::adapter::addresses(&desired));
    let access = &arguments.access;
    let read = credentials::read(access.credentials.as_deref()).and_then(|credentials| {
        let tls = access.tls.as_deref();
        let encryption = tls::encryption(tls, is_required)?;
        Ok((
            credentials,
            encryption,
            tls.map(ServerCertificate::read).transpose()?,
        ))
    });
    let (credentials, encryption, presented) = match read {
        Ok(read) => read,
        Err(problem) => {
            log::complain(&format_problem(&problem));
            return Exit::Failed;
        }
    };
    let clock = Clock::start();
    let mut check = HealthCheck {
        topic: topic(&identity(clock)),
        client: Client::new(Timeouts::default())
            .signing_with(credentials)
            .encrypting_with(encryption),
        presented,
        clock,
        desired,
        given: Vec::new(),
        faults: Vec::new(),
    };
    if let Some(problem) = expiry::problem(access.tls.as_deref(), jiff::Timestamp::now()) {
        check.fault(
            &problem.object,
            format!("{}; {}", problem.why, problem.remedy),
        );
    }
    run_command(async {
        check.run().await;
        let (summary, exit) = match check.faults.len() {
            0 => ("passed".to_owned(), Exit::Done),
            count => (format!("failed checks: {count}"), Exit::Failed),
        };
        log::note(&summary);
        Ok(exit)
    })
}

/// Derives a unique test topic name from the process identity, with only the characters that topic
/// names allow.
fn topic(identity: &str) -> String {
    let allowed = |letter: char| letter.is_ascii_alphanumeric() || letter == '-' || letter == '_';
    let name: Vec<char> = identity
        .chars()
        .map(|letter| if allowed(letter) { letter } else { '-' })
        .collect();
    // Keep the end of the identity, which identifies the process. The start only identifies the
    // host.
    let room = LONGEST_TOPIC - CHECK_PREFIX.len();
    let tail: String = name[name.len().saturating_sub(room)..].iter().collect();
    format!("{CHECK_PREFIX}{tail}")
}

/// One check of a release.
struct HealthCheck {
    topic: String,
    client: Client,
    /// The certificate that the servers must present, if they use TLS.
    presented: Option<ServerCertificate>,
    clock: Clock,
    desired: DesiredRelease,
    /// The masters on which the test topic may have been created.
    given: Vec<Broker>,
    faults: Vec<String>,
}

impl HealthCheck {
    /// Runs all checks, and then deletes the test topic, even after a failure or a signal.
    async fn run(&mut self) {
        let stopped = async {
            // If the signal handlers cannot be installed, the check still runs, but a signal skips
            // the cleanup.
            match (
                signal(SignalKind::terminate()),
                signal(SignalKind::interrupt()),
            ) {
                (Ok(mut terminate), Ok(mut interrupt)) => {
                    tokio::select! { _ = terminate.recv() => (), _ = interrupt.recv() => () }
                }
                _ => std::future::pending().await,
            }
        };
        tokio::select! {
            () = self.check_all() => (),
            () = stopped => self.fault("check", "interrupted by a signal"),
        }
        self.clean_up().await;
    }

    async fn check_all(&mut self) {
        self.check_certificates().await;
        let end = Instant::now() + ROUTE_LIMIT;
        for server in self.desired.name_servers.clone() {
            self.check_name_server(&server, end).await;
        }
        if self.desired.is_elected() {
            self.check_masters().await;
            self.check_controllers().await;
        }
        let masters: Vec<Broker> = self
            .desired
            .brokers
            .iter()
            .filter(|broker| broker.is_master())
            .cloned()
            .collect();
        for master in masters {
            match self.round_trip(&master).await {
                Ok(()) => self.log_line(&format!(
                    "master {}: test message sent and received",
                    master.address
                )),
                Err(why) => self.fault(&format!("master {}", master.address), why),
            }
        }
    }

    /// Checks that every server presents the certificate in the TLS Secret.
    async fn check_certificates(&mut self) {
        let Some(presented) = self.presented.take() else {
            return;
        };
        // Check only the release's own servers, because external name servers have their own
        // certificates.
        let brokers = self.desired.brokers.iter().map(|broker| &broker.address);
        let own = |server: &&String| {
            let mut pods = self.desired.own_name_servers.iter();
            pods.any(|pod| server.split('.').next() == Some(pod))
        };
        let servers = self.desired.name_servers.iter().filter(own);
        let servers = servers.chain(&self.desired.controllers).chain(brokers);
        let mut count = 0;
        let mut faults = Vec::new();
        for server in servers {
            count += 1;
            match self.client.certificate(server).await {
                Ok(certificate) if presented.is(&certificate) => {}
                Ok(_) => faults.push((server.clone(), ANOTHER_CERTIFICATE.to_owned())),
                Err(error) => faults.push((server.clone(), error.to_string())),
            }
        }
        if faults.is_empty() {
            self.log_line(&format!(
                "TLS: {count} servers present the certificate of the Secret"
            ));
        }
        for (server, why) in faults {
            self.fault(&format!("server {server}"), why);
        }
    }

    /// Reads the broker IDs from the brokers, and checks that each group has exactly one master.
    async fn check_masters(&mut self) {
        let mut ids = BTreeMap::new();
        for broker in self.desired.brokers.clone() {
            let object = format!("broker {}", broker.address);
            let settings = match self
                .call(&broker.address, &Request::BrokerConfiguration)
                .await
            {
                Ok(Reply::Configuration(settings)) => settings,
                Ok(other) => {
                    self.fault(&object, unexpected(&other));
                    continue;
                }
                Err(error) => {
                    self.fault(&object, error);
                    continue;
                }
            };
            match settings
                .get(ID_SETTING)
                .and_then(|id| id.parse::<i64>().ok())
            {
                Some(id) if id >= 0 => {
                    ids.insert(broker.address, id);
                }
                _ => self.fault(&object, "no controller has assigned it a broker ID"),
            }
        }
        self.desired = self.desired.with_ids(ids);
        for group in self.groups() {
            let of_group = self.desired.masters().filter(|master| master.name == group);
            let count = of_group.count();
            if count != 1 {
                self.fault(
                    &format!("group {group}"),
                    format!("has {count} masters, expected 1"),
                );
            }
        }
    }

    /// Checks that every controller responds, one is the leader, and every broker is in sync with
    /// its master. It retries, because a new broker needs some seconds.
    async fn check_controllers(&mut self) {
        let end = Instant::now() + SYNC_LIMIT;
        let faults = poll_until(
            end,
            async || self.faults_of_controllers().await,
            Vec::is_empty,
        )
        .await;
        if faults.is_empty() {
            self.log_line(&format!(
                "controllers: {} available, and all brokers are in sync with their masters",
                self.desired.controllers.len()
            ));
        }
        for (object, why) in faults {
            self.fault(&object, why);
        }
    }

    async fn faults_of_controllers(&self) -> Vec<(String, String)> {
        let request = Request::Elections {
            groups: self.groups(),
        };
        let mut faults = Vec::new();
        let mut leading = None;
        for controller in &self.desired.controllers {
            let why = match self.call(controller, &request).await {
                Ok(Reply::Elections(found)) => {
                    leading = found.or(leading);
                    continue;
                }
                Ok(other) => unexpected(&other),
                Err(error) => error,
            };
            faults.push((format!("controller {controller}"), why));
        }
        let Some(elections) = leading else {
            faults.push(("controllers".to_owned(), "no leader elected".to_owned()));
            return faults;
        };
        for broker in &self.desired.brokers {
            let election = elections.get(&broker.name);
            if !election.is_some_and(|election| broker.is_in_sync(election)) {
                let why = "not in sync with its master".to_owned();
                faults.push((format!("broker {}", broker.address), why));
            }
        }
        faults
    }

    fn groups(&self) -> BTreeSet<String> {
        let brokers = self.desired.brokers.iter();
        brokers.map(|broker| broker.name.clone()).collect()
    }

    /// Checks that a name server lists every broker, retrying until `end`.
    async fn check_name_server(&mut self, server: &str, end: Instant) {
        let object = format!("name server {server}");
        let is_complete =
            |lacking: &Result<Vec<String>, String>| lacking.as_ref().map_or(true, Vec::is_empty);
        let lacking = poll_until(end, async || self.unlisted(server).await, is_complete).await;
        let lacking = match lacking {
            Ok(lacking) => lacking.join(", "),
            Err(why) => return self.fault(&object, why),
        };
        if lacking.is_empty() {
            let count = self.desired.brokers.len();
            self.log_line(&format!("{object}: all {count} brokers are registered"));
        } else {
            self.fault(&object, format!("brokers not registered: {lacking}"));
        }
    }

    /// The brokers of the release that a name server does not list.
    async fn unlisted(&self, server: &str) -> Result<Vec<String>, String> {
        let info = match self.call(server, &Request::ClusterInfo).await? {
            Reply::ClusterInfo(info) => info,
            other => return Err(unexpected(&other)),
        };
        let brokers = self.desired.brokers.iter();
        let lacking = brokers.filter(|broker| !broker.is_registered(&info));
        Ok(lacking.map(|broker| broker.address.clone()).collect())
    }

    /// Creates the test topic on a master, waits for its route on every name server, and sends and
    /// reads back a message.
    async fn round_trip(&mut self, master: &Broker) -> Result<(), String> {
        let topic = self.topic.clone();
        let put = Request::PutTopic {
            configuration: TopicConfiguration::plain(&topic, 1),
            without_attributes: BTreeSet::new(),
        };
        match self.client.call(&master.address, &put).await {
            Ok(_) => self.given.push(master.clone()),
            Err(error) => {
                if error.may_have_taken_effect() {
                    self.given.push(master.clone());
                }
                return Err(error.to_string());
            }
        }
        self.await_route(master).await?;
        let text = format!("{topic} at {}", master.name);
        let send = Request::SendMessage {
            topic: topic.clone(),
            body: text.clone(),
            born: self.clock.now(),
        };
        let offset = match self.call(&master.address, &send).await? {
            Reply::Stored { offset } => offset,
            other => return Err(unexpected(&other)),
        };
        let pull = Request::PullMessage {
            topic,
            offset,
            wait: PULL_MILLISECONDS,
        };
        match self.call(&master.address, &pull).await? {
            Reply::Messages(messages) => require_sent_message(&messages, offset, &text),
            other => Err(unexpected(&other)),
        }
    }

    /// Waits until every name server routes sends of the topic to a master.
    async fn await_route(&self, master: &Broker) -> Result<(), String> {
        for server in &self.desired.name_servers {
            let end = Instant::now() + ROUTE_LIMIT;
            let is_known = |route: &Result<Option<bool>, String>| *route != Ok(None);
            let look = async || {
                let route = self.route(server).await?;
                Ok(route.and_then(|route| writable(&route, &master.name)))
            };
            match poll_until(end, look, is_known).await? {
                Some(true) => {}
                Some(false) => {
                    return Err(format!(
                        "the broker is read-only: name server {server} has no writable route to it"
                    ));
                }
                None => {
                    return Err(format!(
                        "name server {server} has no route for the test topic after {} s",
                        ROUTE_LIMIT.as_secs()
                    ));
                }
            }
        }
        Ok(())
    }

    async fn route(&self, server: &str) -> Result<Option<TopicRoute>, String> {
        let request = Request::TopicRoute {
            topic: self.topic.clone(),
        };
        match self.call(server, &request).await? {
            Reply::Route(route) => Ok(route),
            other => Err(unexpected(&other)),
        }
    }

    /// Deletes the test topic from every master that may have it, and then its route from every
    /// name server.
    async fn clean_up(&mut self) {
        let given = std::mem::take(&mut self.given);
        let delete = Request::DeleteTopic {
            topic: self.topic.clone(),
        };
        for master in &given {
            if let Err(error) = self.call(&master.address, &delete).await {
                let object = format!("topic {}", self.topic);
                self.fault(&object, format!("cannot delete the test topic: {error}"));
            }
        }
        if let Some(master) = given.first() {
            for server in self.desired.name_servers.clone() {
                if let Err(error) = self.forget(&server, &master.cluster).await {
                    let object = format!("topic {}", self.topic);
                    self.fault(
                        &object,
                        format!("cannot delete its route from {server}: {error}"),
                    );
                }
            }
        }
    }

    /// Deletes the test topic's route from a name server. It retries, because a broker registration
    /// in flight can restore the route once.
    async fn forget(&self, server: &str, cluster: &str) -> Result<(), String> {
        let forget = Request::ForgetTopic {
            topic: self.topic.clone(),
            cluster: cluster.to_owned(),
        };
        let end = Instant::now() + ROUTE_LIMIT;
        let look = async || {
            self.call(server, &forget).await?;
            Ok(self.route(server).await?.is_some())
        };
        let is_over = |listed: &Result<bool, String>| *listed != Ok(true);
        if poll_until(end, look, is_over).await? {
            return Err(format!(
                "the route still exists after {} s",
                ROUTE_LIMIT.as_secs()
            ));
        }
        Ok(())
    }

    async fn call(&self, address: &str, request: &Request) -> Result<Reply, String> {
        let answered: Result<Answer, CallError> = self.client.call(address, request).await;
        answered
            .map(|answer| answer.reply)
            .map_err(|error| error.to_string())
    }

    fn log_line(&self, text: &str) {
        log::line(self.clock.now(), text);
    }

    fn fault(&mut self, object: &str, why: impl fmt::Display) {
        let text = format!("FAILED: {object}: {why}");
        self.log_line(&text);
        self.faults.push(text);
    }
}

/// Polls until `is_enough` accepts the result or `end` has passed, and returns the last result.
async fn poll_until<T>(
    end: Instant,
    look: impl AsyncFn() -> T,
    is_enough: impl Fn(&T) -> bool,
) -> T {
    loop {
        let found = look().await;
        if is_enough(&found) || Instant::now() >= end {
            return found;
        }
        tokio::time::sleep(LOOK).await;
    }
}

/// Whether a route has writable queues in a broker group. Returns `None` if the route lacks the
/// group.
fn writable(route: &TopicRoute, group: &str) -> Option<bool> {
    let range = route.queues.get(group)?;
    Some(range.permission & WRITABLE != 0 && range.write_queues > 0)
}

/// Checks that `messages` contains exactly the message that was sent.
fn require_sent_message(messages: &[Message], offset: u64, sent: &str) -> Result<(), String> {
    match messages {
        [message] if message.offset == offset && message.body == sent.as_bytes() => Ok(()),
        [] => Err(format!(
            "the test message at offset {offset} could not be read within {PULL_MILLISECONDS} ms"
        )),
        others => Err(format!(
            "expected the test message at offset {offset}, but read {} other messages",
            others.len()
        )),
    }
}

fn unexpected(reply: &Reply) -> String {
    format!("unexpected response: {reply:?}")
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use midships_client_rocketmq::TopicQueueSettings;

    use super::*;

    #[test]
    fn a_topics_name_has_only_letters_that_all_versions_take() {
        assert_eq!(
            topic("trial-check/1-18f"),
            "midships-check-trial-check-1-18f"
        );
        let long = topic(&format!("{}.x/7-ab", "h".repeat(200)));
        assert_eq!(long.len(), LONGEST_TOPIC);
        assert!(long.starts_with("midships-check-h"), "{long}");
        assert!(long.ends_with("h-x-7-ab"), "{long}");
    }

    #[test]
    fn a_closed_master_is_told_from_one_that_is_not_listed_yet() {
        let range = |permission, write_queues| TopicQueueSettings {
            read_queues: 1,
            write_queues,
            permission,
            system_flag: 0,
        };
        let route = TopicRoute {
            queues: BTreeMap::from([
                ("open".to_owned(), range(6, 1)),
                ("closed".to_owned(), range(4, 1)),
                ("empty".to_owned(), range(6, 0)),
            ]),
            ..TopicRoute::default()
        };
        assert_eq!(writable(&route, "open"), Some(true));
        assert_eq!(writable(&route, "closed"), Some(false));
        assert_eq!(writable(&route, "empty"), Some(false));
        assert_eq!(writable(&route, "another"), None);
    }

    #[test]
    fn only_the_message_that_was_sent_will_do() {
        let message = |offset, body: &str| Message {
            offset,
            body: body.as_bytes().to_vec(),
        };
        assert_eq!(require_sent_message(&[message(3, "a")], 3, "a"), Ok(()));
        for wrong in [
            vec![],
            vec![message(3, "b")],
            vec![message(4, "a")],
            vec![message(3, "a"), message(4, "a")],
        ] {
            assert!(require_sent_message(&wrong, 3, "a").is_err(), "{wrong:?}");
        }
    }
}
