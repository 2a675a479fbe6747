//! Connects the simulated cluster to the crash harness: queries, commands, time and invariants.

use std::collections::BTreeMap;

use midships_client_rocketmq::{self as rocketmq, Reply};
use midships_engine::simulation::Simulation;
use midships_engine::step::{Moment, RequestFailure};
use midships_engine::world::CommandFault;

use super::{
    BrokerState, FETCHED, GROWTH, REPORT_PERIOD, REST, SECOND, STARTING, SimulatedCluster, TICK,
    list_of,
};
use crate::view::OPEN;
use crate::vocabulary::{Answer, Command, Query};

impl SimulatedCluster {
    fn tick(&mut self) {
        let now = self.now;
        self.elect_missing();
        let is_elected = self.desired.is_elected();
        let refresh = self.desired.route_refresh_seconds * SECOND;
        for (asked, there, since) in self.claims.values_mut() {
            if now >= *since + GROWTH {
                *there = *asked;
            }
        }
        let masters: BTreeMap<String, i64> = self
            .brokers
            .iter()
            .filter(|broker| broker.identity.is_master() && broker.state == BrokerState::Up)
            .map(|broker| (broker.identity.name.clone(), broker.stored))
            .collect();
        for broker in &mut self.brokers {
            match broker.state {
                BrokerState::Stopping { until } if now >= until => {
                    broker.state = BrokerState::Starting {
                        until: now + STARTING,
                    };
                    broker.generation += 1;
                    broker.template.clone_from(&self.desired.broker_template);
                    broker.encrypted = self.desired.encrypted;
                }
                BrokerState::Starting { until } | BrokerState::Coming { until } if now >= until => {
                    broker.state = BrokerState::Up;
                    if is_elected {
                        broker.identity.id = Some(broker.granted());
                    }
                    broker.waits_for_all = self.desired.synchronous;
                    broker.refuses_until = 0;
                    broker.configured.clone_from(&self.applied);
                    broker.used = list_of(&self.applied);
                    OPEN.clone_into(&mut broker.permission);
                    broker.permission_since = now;
                    broker.next_look = now + 10 * SECOND;
                    broker.next_report = now;
                    broker.version = self.version;
                    broker.settings.clone_from(&self.desired.broker_settings);
                }
                _ => {}
            }
            if broker.state != BrokerState::Up {
                continue;
            }
            if broker.version.reloads_name_servers() == Some(true) && now >= broker.next_look {
                broker.used = list_of(&broker.configured);
                broker.next_look += self.look_period;
            }
            if now >= broker.next_report {
                broker.next_report += REPORT_PERIOD;
                broker.report(now, &mut self.name_servers);
            }
            let is_open = broker.permission == OPEN || now < broker.permission_since + refresh;
            if now < broker.unaware_until && is_open && now >= broker.refuses_until {
                self.breach = Some(format!(
                    "broker {} took messages that the new master of its group lacks",
                    broker.identity.pod
                ));
            }
            if broker.identity.is_master()
                && is_open
                && now >= broker.refuses_until
                && broker
                    .queues
                    .store(&broker.identity, &broker.metadata, broker.stored)
            {
                broker.stored += 1;
            }
            broker.queues.consume(&mut broker.metadata);
            // A replica fetches what its master had a tick ago, up to `FETCHED` messages at a time.
            if let Some(end) = masters.get(&broker.identity.name)
                && !broker.identity.is_master()
            {
                broker.stored = (broker.stored + FETCHED).min(*end).max(broker.stored);
            }
        }
        for server in self.name_servers.values_mut() {
            server
                .live
                .retain(|_, registration| registration.expires > now);
        }
        self.check();
    }
}

impl Simulation for SimulatedCluster {
    type Query = Query;
    type Answer = Answer;
    type Command = Command;

    fn ask(&mut self, now: Moment, query: &Query) -> Result<Answer, RequestFailure> {
        self.advance(now);
        match query {
            Query::Kubernetes(query) => Ok(Answer::Kubernetes(self.ask_kubernetes(query))),
            Query::Accounts(address) => Ok(Answer::Accounts(self.accounts.table(address))),
            Query::Inventory(_) => Ok(Answer::Inventory(self.inventory())),
            Query::QueueEnd { .. } => Ok(Answer::QueueEnd(0)),
            Query::Rocketmq { address, request } => {
                let mut answer = self.exchange(address, request)?;
                if let Answer::Rocketmq(rocketmq::Answer {
                    reply: Reply::Configuration(settings),
                    ..
                }) = &mut answer
                {
                    settings.extend(self.accounts.settings(address));
                }
                Ok(answer)
            }
        }
    }

    fn perform(&mut self, now: Moment, command: &Command) -> Result<(), CommandFault> {
        self.advance(now);
        match command {
            Command::Restart(clearance) => self.evict(clearance.pod(), clearance.uid()),
            Command::GrowClaim(claim) => self.grow(&claim.name, claim.mebibytes),
            Command::CopyUser(copy) => {
                self.accounts.copy(copy);
                Ok(())
            }
            Command::Change(change) => {
                self.change(change);
                Ok(())
            }
            Command::MakeRoom(room) => {
                self.make_room(room);
                Ok(())
            }
            Command::Rocketmq { address, request } => self
                .exchange(address, request)
                .map(|_| ())
                .map_err(CommandFault::Unanswered),
        }
    }

    fn advance(&mut self, to: Moment) {
        while self.now + TICK <= to {
            self.now += TICK;
            self.tick();
        }
    }

    /// Computed after the cluster has settled, because brokers need time to register again with a
    /// name server that was removed from their list and added back.
    fn fingerprint(&self) -> String {
        let mut rested = self.clone();
        while !rested.is_at_rest() && rested.now < self.now + REST {
            rested.advance(rested.now + 10 * TICK);
        }
        rested.state()
    }

    fn appearance(&self) -> String {
        self.state()
    }

    fn invariant(&self) -> Result<(), String> {
        let has_topics = |name: &String| {
            let mut group = self.brokers.iter().filter(|it| it.identity.name == *name);
            group.any(|it| it.metadata.user_topics(&it.identity).next().is_some())
        };
        let mut brokers = self.brokers.iter().map(|it| &it.identity);
        let locked =
            brokers.find(|it| self.accounts.locks_out(&it.address) && has_topics(&it.name));
        let locked = locked.map(|it| {
            format!(
                "the group of {} has topics, but that broker lacks their user",
                it.pod
            )
        });
        self.breach.clone().or(locked).map_or(Ok(()), Err)
    }
}
