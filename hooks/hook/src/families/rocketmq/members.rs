//! Describes the broker groups, controllers and name servers as groups, and carries out the brokers' switchovers.

use std::collections::BTreeSet;

use futures::future::{LocalBoxFuture, join_all};
use midships_client_rocketmq::{Client, Election, Reply, Request};
use midships_engine::step::Unanswered;
use midships_engine::world::CommandFault;
use midships_operations_members::{Group, Kind, Member, Order, Role};
use midships_operations_rocketmq::view::{
    ALL_IN_SYNC_SETTING, ID_SETTING, OPEN, PERMISSION_SETTING, READ_ONLY, REFUSE_UNTIL_SETTING,
};
use midships_operations_rocketmq::{Broker, Desired};

use super::adapter::Rocketmq;
use crate::engine::members::{Servers, declined};

/// Without controllers, a replica that lacks less than this counts as in sync. Nothing is discarded before it lacks nothing.
const SMALL_LAG: u64 = 16 << 20;

/// The servers of a RocketMQ release.
pub struct RocketmqMembers {
    pub desired: Desired,
    pub servers: Rocketmq,
}

impl RocketmqMembers {
    fn client(&self) -> &Client {
        self.servers.client()
    }

    fn broker(&self, pod: &str) -> Option<&Broker> {
        self.desired.brokers.iter().find(|broker| broker.pod == pod)
    }

    /// The leading controller, and what it knows of a broker's group.
    async fn election(&self, broker: &Broker) -> Option<(&String, Election)> {
        let request = Request::Elections {
            groups: [broker.name.clone()].into(),
        };
        let responses = join_all(
            self.desired
                .controllers
                .iter()
                .map(|controller| self.client().call(controller, &request)),
        )
        .await;
        self.desired
            .controllers
            .iter()
            .zip(responses)
            .find_map(|(controller, response)| match response.ok()?.reply {
                Reply::Elections(Some(mut elections)) => {
                    Some((controller, elections.remove(&broker.name)?))
                }
                _ => None,
            })
    }

    async fn describe(&self, member: &mut Member, election: Option<&Election>) -> Option<()> {
        let broker = self.broker(&member.pod)?;
        let ask = async |request| {
            Some(
                self.client()
                    .call(&broker.address, &request)
                    .await
                    .ok()?
                    .reply,
            )
        };
        // The settings come first, so that an offset is never older than the fence that it is judged with.
        let (Reply::Configuration(settings), Reply::Runtime(runtime)) = (
            ask(Request::BrokerConfiguration).await?,
            ask(Request::RuntimeInformation).await?,
        ) else {
            return None;
        };
        member.offset = runtime
            .get("commitLogMaxOffset")
            .and_then(|offset| offset.parse().ok());
        member.fenced_until = settings
            .get(REFUSE_UNTIL_SETTING)
            .and_then(|time| time.parse().ok())
            .filter(|time| *time > 0);
        member.role = match settings.get(ID_SETTING)?.parse::<i64>().ok()? {
            0 => Role::Master,
            1.. => Role::Replica {
                is_in_sync: election.is_some_and(|election| broker.is_in_sync(election)),
            },
            _ => Role::Unknown,
        };
        Some(())
    }

    async fn request(
        &self,
        broker: &Broker,
        order: Order,
    ) -> Result<(String, Request), &'static str> {
        let (until, permission, waits_for_all) = match order {
            Order::Fence(until) => (until, READ_ONLY, true),
            Order::Release => (0, OPEN, self.desired.synchronous),
            Order::Promote => {
                let (leader, election) =
                    self.election(broker).await.ok_or("no controller leads")?;
                let elected = election
                    .in_sync
                    .iter()
                    .find(|elected| broker.is_at(&elected.address))
                    .ok_or("it is not in sync")?;
                return Ok((
                    leader.clone(),
                    Request::ElectMaster {
                        cluster: broker.cluster.clone(),
                        group: broker.name.clone(),
                        id: elected.id,
                    },
                ));
            }
            Order::Prefer | Order::Announce => return Err("RocketMQ has no monitors"),
        };
        let mut properties = vec![
            (REFUSE_UNTIL_SETTING, until.to_string()),
            (PERMISSION_SETTING, permission.to_owned()),
        ];
        properties.extend(
            self.desired
                .is_elected()
                .then(|| (ALL_IN_SYNC_SETTING, waits_for_all.to_string())),
        );
        let properties = properties
            .into_iter()
            .map(|(name, value)| (name.to_owned(), value))
            .collect();
        Ok((
            broker.address.clone(),
            Request::UpdateBrokerConfiguration { properties },
        ))
    }
}

impl Servers for RocketmqMembers {
    fn groups(&self) -> Vec<Group> {
        let desired = &self.desired;
        let kind = if desired.is_elected() {
            Kind::Elected
        } else {
            Kind::Fixed
        };
        let names: BTreeSet<_> = desired.brokers.iter().map(|broker| &broker.name).collect();
        let brokers = names.into_iter().map(|name| {
            let members = desired.brokers.iter().filter(|broker| broker.name == *name);
            Group::new(
                format!("broker group {name}"),
                kind,
                members.map(|broker| broker.pod.clone()),
            )
        });
        let pods = |set: String, count| (0..count).map(move |ordinal| format!("{set}-{ordinal}"));
        brokers
            .chain([
                Group::new(
                    "the controllers",
                    Kind::Voters,
                    pods(desired.controller_set(), desired.controllers.len()),
                ),
                Group::new(
                    "the name servers",
                    Kind::Peers,
                    pods(desired.name_server_set(), desired.own_name_servers.len()),
                ),
            ])
            .collect()
    }

    fn observe<'a>(&'a self, group: &'a mut Group) -> LocalBoxFuture<'a, Result<(), Unanswered>> {
        Box::pin(async move {
            let Some(first) = group
                .members
                .first()
                .and_then(|member| self.broker(&member.pod))
            else {
                return Ok(());
            };
            let election = self.election(first).await.map(|(_, election)| election);
            join_all(
                group
                    .members
                    .iter_mut()
                    .map(|member| self.describe(member, election.as_ref())),
            )
            .await;
            if group.kind == Kind::Fixed {
                let end = group
                    .members
                    .iter()
                    .find(|member| member.role == Role::Master)
                    .and_then(|master| master.offset);
                for member in &mut group.members {
                    if let Role::Replica { is_in_sync } = &mut member.role {
                        *is_in_sync = end
                            .zip(member.offset)
                            .is_some_and(|(end, own)| end <= own + SMALL_LAG);
                    }
                }
            }
            Ok(())
        })
    }

    fn order<'a>(
        &'a self,
        pod: &'a str,
        order: Order,
    ) -> LocalBoxFuture<'a, Result<(), CommandFault>> {
        Box::pin(async move {
            let broker = self
                .broker(pod)
                .ok_or_else(|| declined(pod, "is not a broker"))?;
            let (address, request) = self
                .request(broker, order)
                .await
                .map_err(|why| declined(pod, why))?;
            self.client()
                .call(&address, &request)
                .await
                .map(drop)
                .map_err(|error| declined(pod, error))
        })
    }
}
