//! Runs the checks in order, and turns their findings into the steps of a transfer.

use std::collections::BTreeSet;

use midships_engine::remedy::Remedy::Upgrade;
use midships_engine::step::{
    Limits, Operation, OperationIdentity, PlanningOutcome, Problem, Responses,
};
use midships_model::rocketmq_topic_transfer::TransferAction;

use super::checks::SourceTopic;
use super::refusal::{CheckResult, EarlyPlanningOutcome, abbreviated_list, refused};
use super::wish::masters;
use super::{TransferTopic, stale_queues};
use crate::desired::{Broker, Phase};
use crate::steps::transfer::users;
use crate::steps::transfer::{held_claim, makes_groups};
use crate::steps::{RocketmqStep, TopicTransferPlan, TransferStepKind};
use crate::view::ObservationReader;
use crate::vocabulary::{Answer, Query};

impl TransferTopic {
    fn survey(&self, view: ObservationReader<'_>) -> CheckResult<Vec<RocketmqStep>> {
        let found = self.discover(view)?;
        if let Some(transfer) = self.transfer_from_lock(&found)? {
            return Ok(self.steps(&transfer));
        }
        Self::check_servers(&found)?;
        let source = self.check_source(&found)?;
        let new_at = self.check_target(&found, source.configuration)?;
        let groups = self.groups(&found, &source)?;
        self.check_consumers(&source, view)?;
        self.check_messages(&source, &groups, view)?;
        let entry = self.entry(&found, source.configuration)?;
        self.check_unread(&source, view)?;
        let queues = stale_queues::target_queues(&self.wish, &source.masters, &found.target, view)?;
        let stale = stale_queues::stale(&queues, view)?;
        if !stale.is_empty() {
            let why = format!(
                "its brokers still have the queues of an earlier topic, and would serve the deleted messages: {}",
                abbreviated_list(&stale)
            );
            return Err(refused("target".to_owned(), why, stale_queues::REMEDY));
        }
        let SourceTopic {
            masters: having,
            configuration,
            version,
        } = source;
        let source: Vec<Broker> = having.into_iter().cloned().collect();
        let is_of_side = |master: &Broker| source.contains(master) || found.target.contains(master);
        let mut making = BTreeSet::new();
        for master in source.iter().chain(&found.target) {
            if makes_groups(&view.settings(&master.address)?) {
                making.insert(master.name.clone());
            }
        }
        let transfer = TopicTransferPlan {
            topic: self.wish.topic.clone(),
            owner: self.wish.owner.clone(),
            others: masters(&self.lists(view))
                .into_iter()
                .filter(|master| !is_of_side(master))
                .collect(),
            source: source.clone(),
            target: found.target.clone(),
            name_servers: found.name_servers.clone(),
            configuration: configuration.clone(),
            version,
            new_at,
            makes_groups: making,
            groups,
            entry,
            messages: self.wish.messages,
            unread: self.unread(),
            clients_have_access: self.wish.clients_have_access,
            route_refresh_seconds: self.wish.route_refresh_seconds,
            drain_seconds: self.wish.drain_seconds,
        };
        if let Err(problem) = users::copies(&transfer, view)? {
            return Err(PlanningOutcome::Refused(problem).into());
        }
        Ok(self.steps(&transfer))
    }

    fn steps(&self, transfer: &TopicTransferPlan) -> Vec<RocketmqStep> {
        TransferStepKind::all(self.wish.keeps_source)
            .map(|part| RocketmqStep::TopicTransferred {
                transfer: Box::new(transfer.clone()),
                part,
            })
            .collect()
    }

    /// Plans a requested rollback when the journal has no unfinished transfer.
    fn plan_rollback(&self, view: ObservationReader<'_>) -> PlanningOutcome<RocketmqStep> {
        for server in &self.wish.name_servers {
            // Skip name servers that do not respond. One that no longer exists holds no transfer
            // lock to roll back.
            let Ok(Some(claim)) = held_claim(server, &self.wish.topic, view) else {
                continue;
            };
            if claim.owner() == self.wish.owner {
                return PlanningOutcome::Refused(Problem {
                    object: format!("topic {}", self.wish.topic),
                    why: format!(
                        "the journal has no transfer in progress, but name server {server} holds this release's transfer lock"
                    ),
                    remedy: format!(
                        "{Upgrade} with `action: Transfer` to resume from the lock, then with `action: TakeBack`"
                    ),
                });
            }
        }
        // `Absent` needs no journal or lease, so the release can be uninstalled even if those are
        // gone.
        PlanningOutcome::Absent {
            why: "this release has no transfer in progress".to_owned(),
        }
    }
}

impl Operation for TransferTopic {
    type Step = RocketmqStep;

    fn identity(&self) -> OperationIdentity {
        OperationIdentity {
            name: "transfer_topic",
            phase: Phase::After.as_str(),
            fingerprint: self.wish.digest.clone(),
            limits: Limits {
                rounds: 8,
                ..Limits::default()
            },
        }
    }

    fn observe(&self, seen: &Responses<Query, Answer>) -> Vec<Query> {
        let view = ObservationReader::new(seen);
        view.unasked(self.queries(view))
    }

    fn plan(&self, seen: &Responses<Query, Answer>) -> PlanningOutcome<RocketmqStep> {
        let view = ObservationReader::new(seen);
        if self.wish.action == TransferAction::TakeBack {
            return self.plan_rollback(view);
        }
        match self.survey(view) {
            Ok(steps) => PlanningOutcome::Steps(steps),
            Err(EarlyPlanningOutcome(planning)) => *planning,
        }
    }
}
