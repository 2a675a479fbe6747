//! Plans the role changes of a site from its servers and its stored state.

use midships_client_kubernetes::growth;
use midships_client_redis::{SLOTS, Slots};
use midships_engine::remedy::Remedy::{Rollback, Upgrade};
use midships_engine::step::{
    Limits, Operation, OperationIdentity, Phase, PlanningOutcome, Problem, Verdict,
};
use midships_model::redis::cluster_standby::{
    ACCEPTED, FIRST_FENCE, HANDOVER, INTENT, PROMOTED, PROMOTION, STATUS, STOP, SiteDataset,
    StandbyRecord,
};

use super::command::{remove, set};
use super::following::{USED, standby_following};
use super::joining::{is_left_over, others_serve};
use super::promotion::{describe, masters_restarted, newest_copy};
use super::saving::baselines;
use super::site::{BACK_OFF_SECONDS, ClusterSite, RespondingServer};
use super::step::StepGoal;
use crate::desired::DesiredRelease;
use crate::layout;
use crate::query::{Observation, Query};
use crate::shard_slots::ShardSlots;
use crate::steps::RedisStep;
use crate::steps::condition::PendingReason;
use crate::view::{ObservationReader, ask_config_map, ask_stateful_sets};

const ROLE: &str = "replication.role";
/// How long a plan waits for servers that are restarting.
const PATIENCE_SECONDS: u64 = 60 + BACK_OFF_SECONDS;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum SiteOperationKind {
    RefuseStandby,
    Demote,
    Follow,
    Promote,
    Join,
}

pub(super) struct SiteOperation {
    pub plan: SiteOperationKind,
    pub desired: DesiredRelease,
    pub site: ClusterSite,
    pub phase: Phase,
}

/// The reason why planning cannot produce steps.
enum PlanningObstacle {
    Waiting(String),
    Refused(Problem),
}

impl From<PendingReason> for PlanningObstacle {
    fn from(PendingReason(why): PendingReason) -> Self {
        Self::Waiting(why)
    }
}

type Steps = Result<Vec<RedisStep>, PlanningObstacle>;

fn refuse<T>(
    object: &str,
    why: &str,
    remedy: impl std::fmt::Display,
) -> Result<T, PlanningObstacle> {
    Err(PlanningObstacle::Refused(Problem::new(object, why, remedy)))
}

fn recorded(site: &ClusterSite, entries: super::command::ConfigMapEntries, why: &str) -> RedisStep {
    StepGoal::StateRecorded {
        entries,
        why: why.to_owned(),
    }
    .at(site)
}

/// Generates a time-based ID for one promotion or demotion attempt. A demotion also sets
/// `min-replicas-to-write` to this ID to block writes, so the ID must be a valid value of that
/// setting.
fn attempt(seen: &Observation) -> u64 {
    FIRST_FENCE + seen.now % FIRST_FENCE
}

impl SiteOperation {
    /// Returns the site's shards and servers. In the pre-upgrade phase, these are the existing
    /// servers instead of the desired ones.
    fn standing(&self, seen: &Observation) -> Result<ClusterSite, PendingReason> {
        let mut site = self.site.clone();
        if self.phase == Phase::Before {
            let shards = self
                .desired
                .standing(ObservationReader::new(seen).stateful_sets(&site.cluster)?);
            // Keep desired shards that have no StatefulSet, because an earlier attempt may have
            // deleted it for Helm to recreate.
            let missing = site
                .shards
                .iter()
                .filter(|shard| shards.iter().all(|it| it.number != shard.number));
            site.shards = shards.iter().cloned().chain(missing.cloned()).collect();
            site.shards.sort_by_key(|shard| shard.number);
        }
        Ok(site)
    }

    /// Whether this Helm revision is a rollback. A rollback must not act on a data loss
    /// confirmation, such as `discardLocalData`, that the old revision contains.
    fn is_rollback(&self, seen: &Observation) -> Result<bool, PendingReason> {
        Ok(self.phase == Phase::Before
            && growth::is_rollback(
                self.desired.revision,
                ObservationReader::new(seen).config_map(&self.desired.after_config_map())?,
            ))
    }

    /// Returns the shards and servers for the steps of a promotion or demotion. Fails if the same
    /// upgrade also adds or removes servers.
    fn unscaled(&self, seen: &Observation) -> Result<ClusterSite, PlanningObstacle> {
        if self.standing(seen)?.shards != self.site.shards {
            return refuse(
                "shards",
                "the servers cannot be removed or added during a role change",
                "change replication.role and shards in separate upgrades",
            );
        }
        let mut site = self.site.clone();
        if self.is_rollback(seen)? {
            (site.is_confirmed, site.promote_at) = (false, String::new());
        }
        Ok(site)
    }

    fn refuse_standby(&self, seen: &Observation) -> Steps {
        if self.site.members(seen).any(RespondingServer::is_standby) {
            return refuse(
                ROLE,
                "it is None, but servers of this release are a standby",
                "set it to Standby, or to Primary to promote them. If you did not intend a change, your values lack the field",
            );
        }
        Ok(Vec::new())
    }

    fn demote(&self, seen: &Observation) -> Steps {
        let standing = self.standing(seen)?;
        let nodes = standing.nodes(seen);
        let Some(record) = self.site.stored(seen)? else {
            let remedy = "set it to Primary in a separate upgrade first";
            return if nodes.is_empty() {
                Ok(Vec::new())
            } else {
                refuse(ROLE, "it cannot change from None to Standby", remedy)
            };
        };
        let is_stale = self.site.has_unused_consent(&record) && self.is_rollback(seen)?;
        // In a rollback, mark `discardLocalData` as used, so that the old revision's value discards
        // no data. This step comes last: it cannot be undone, so it would block the undo of any
        // step before it.
        let used = is_stale.then(|| {
            recorded(
                &self.site,
                vec![set(ACCEPTED, &USED)],
                "ignoring replication.discardLocalData in a rollback",
            )
        });
        if nodes.is_empty() {
            self.check_scale_in(&standing, &record, seen)?;
            return Ok(Vec::from_iter(used));
        }
        if record.promotion.is_some() && self.phase == Phase::After {
            return refuse(
                ROLE,
                "it is Standby, but an upgrade that did not finish has promoted the servers",
                format!(
                    "{Upgrade} with replication.role=Primary to finish it, or {Rollback} to demote them"
                ),
            );
        }
        let site = self.unscaled(seen)?;
        if !site.is_confirmed {
            site.all_respond(seen)?;
        }
        let (site, id) = (site.responding(seen), attempt(seen));
        let has_standby = site.members(seen).any(RespondingServer::is_standby);
        let owned = ObservationReader::new(seen).answering(&site.shards).owned();
        let records = site.recorder("recoverable", seen)?.is_some();
        let goals = match record
            .handover
            .filter(|_| has_standby && record.promotion.is_none())
        {
            Some(begun) if begun.chain.is_empty() || site.is_confirmed || owned.is_empty() => {
                vec![StepGoal::ServersDemoted { fence: None }]
            }
            Some(begun) => vec![
                StepGoal::ServersDemoted {
                    fence: Some(begun.id),
                },
                StepGoal::RecordingSealed,
            ],
            // Demote without data loss: every write is uploaded to the bucket before a server is
            // demoted.
            None if records && !site.is_confirmed && !has_standby && owned.len() == SLOTS => vec![
                StepGoal::WritesStopped { fence: id },
                StepGoal::HandoverRecorded { id, drains: true },
                StepGoal::ServersDemoted { fence: Some(id) },
                StepGoal::RecordingSealed,
            ],
            // The nodes have neither slots nor keys, so there is nothing to lose.
            None if owned.is_empty() && !nodes.iter().any(|one| one.has_keys()) => {
                vec![StepGoal::ServersDemoted { fence: None }]
            }
            // Writes that have not reached the bucket may be lost. The user has accepted that with
            // `discardLocalData`, or there are no keys.
            None if site.is_confirmed || !nodes.iter().any(|one| one.has_keys()) => {
                vec![
                    StepGoal::HandoverRecorded { id, drains: false },
                    StepGoal::ServersDemoted { fence: None },
                ]
            }
            None if record.promotion.is_some() => {
                return refuse(
                    ROLE,
                    "an upgrade has begun to promote this site",
                    format!(
                        "{Upgrade} with replication.role=Primary to finish that, and demote the site afterwards"
                    ),
                );
            }
            None => {
                let why = if records {
                    "the cluster is not complete"
                } else {
                    "it has no continuous backup"
                };
                return refuse(
                    ROLE,
                    &format!("this site has data that the other site cannot get, because {why}"),
                    "keep the role Primary until `doctor` shows a healthy cluster with backup.continuous. To give up the data \
                     instead, set replication.discardLocalData to true",
                );
            }
        };
        let saved = StepGoal::DataSaved {
            before: baselines(site.nodes(seen)),
            is_required: true,
        };
        Ok([saved]
            .into_iter()
            .chain(goals)
            .map(|goal| goal.at(&site))
            .chain(used)
            .collect())
    }

    /// Refuses the scale-in of a standby unless the removed servers are empty, the remaining ones
    /// have a complete copy that is as new, or the user has set `discardLocalData`.
    fn check_scale_in(
        &self,
        standing: &ClusterSite,
        record: &StandbyRecord,
        seen: &Observation,
    ) -> Result<(), PlanningObstacle> {
        let removed = standing.only(|server| self.desired.servers().all(|it| it != server));
        let is_empty = removed.all_respond(seen).is_ok()
            && !removed
                .members(seen)
                .any(|one| one.has_keys() || one.stream().is_some());
        let newest = removed
            .members(seen)
            .filter_map(RespondingServer::stream)
            .map(|it| it.chain)
            .max();
        let is_covered =
            newest_copy(&self.site, record, seen).is_some_and(|copy| newest <= Some(copy.chain));
        if is_empty
            || is_covered
            || (self.site.has_unused_consent(record) && !self.is_rollback(seen)?)
        {
            return Ok(());
        }
        refuse(
            "shards",
            "the remaining servers of this standby would not have a complete copy",
            "scale in the primary first, and wait until `doctor` shows that the standby follows it",
        )
    }

    fn follow(&self, seen: &Observation) -> Vec<RedisStep> {
        let is_done = matches!(standby_following(&self.site, seen), Ok(Verdict::Done));
        Vec::from_iter((!is_done).then(|| StepGoal::StandbyFollowing.at(&self.site)))
    }

    fn promote(&self, seen: &Observation) -> Steps {
        let Some(record) = self.site.stored(seen)? else {
            // The site's state ConfigMap exists only after Helm applies the manifests, so leave the
            // promotion to the post-upgrade Job.
            return Ok(Vec::new());
        };
        let is_whole = ObservationReader::new(seen)
            .answering(&self.site.shards)
            .owned()
            .len()
            == SLOTS;
        if !self.site.is_being_promoted(seen) || (is_whole && record.promotion.is_none()) {
            return self.cancel_demotion(&record, seen);
        }
        let (site, id) = (self.unscaled(seen)?, attempt(seen));
        let restart = StepGoal::MastersRestarted.at(&site);
        Ok(match &record {
            StandbyRecord {
                promotion: Some(copy),
                ..
            } => {
                let is_done =
                    copy.is_serving || matches!(masters_restarted(&site, seen), Ok(Verdict::Done));
                Vec::from_iter((!is_done).then_some(restart))
            }
            // A cluster is already running here, so any standby servers are left over from an
            // earlier promotion. Do not promote them, because their older data would replace the
            // cluster's.
            StandbyRecord { handover: None, .. } if site.has_cluster(seen) => Vec::new(),
            StandbyRecord {
                handover: Some(begun),
                ..
            } if site.has_cluster(seen) && !begun.holders.is_empty() => {
                vec![StepGoal::DemotionReversed { id }.at(&site), restart]
            }
            _ => {
                // Servers that still run as cluster nodes have a new volume or never formed a complete cluster, so demote them first.
                let demoted = (!site.nodes(seen).is_empty())
                    .then(|| StepGoal::ServersDemoted { fence: None }.at(&site.responding(seen)));
                let chosen = StepGoal::CopyChosen {
                    id,
                    skips_feeder: false,
                };
                let goals =
                    [StepGoal::PromotionAnnounced { id }, chosen].map(|goal| goal.at(&site));
                demoted.into_iter().chain(goals).chain([restart]).collect()
            }
        })
    }

    /// Cleans up after a demotion that was abandoned before it restarted a master.
    fn cancel_demotion(&self, record: &StandbyRecord, seen: &Observation) -> Steps {
        let site = &self.site;
        let is_affected = |one: RespondingServer| {
            one.fence().is_some() || one.withdrawal().is_some() || record.handover.is_some()
        };
        let mut steps = Vec::new();
        if site.members(seen).any(is_affected) {
            site.all_respond(seen)?;
            steps.push(StepGoal::WritesResumed.at(site));
            steps.push(recorded(
                site,
                remove(&[HANDOVER]),
                "canceling the demotion",
            ));
        }
        // A server whose last RDB save failed rejects writes if it has save points, so make such
        // servers save again.
        let before = baselines(
            site.nodes(seen)
                .into_iter()
                .filter(|one| one.has_failed_to_save()),
        );
        let saved = (!before.is_empty()).then_some(StepGoal::DataSaved {
            before,
            is_required: false,
        });
        steps.extend(saved.map(|goal| goal.at(site)));
        Ok(steps)
    }

    fn join(&self, seen: &Observation) -> Steps {
        let (site, promotion) = (
            &self.site,
            self.site.stored(seen)?.and_then(|record| record.promotion),
        );
        let forming = promotion.as_ref().filter(|copy| !copy.is_serving);
        let is_holder =
            |pod: &str| forming.is_some_and(|copy| copy.holders.iter().any(|it| it.pod == pod));
        let left_over = site.members(seen).filter(|one| !is_holder(&one.server.pod));
        let left_over = left_over
            .filter(|one| one.is_standby() || (promotion.is_some() && is_left_over(*one, seen)));
        let pods: Vec<_> = left_over.map(|one| one.server.pod.clone()).collect();
        let mut steps = forming.map(|copy| form(site, copy)).unwrap_or_default();
        if !pods.is_empty() && (forming.is_some() || others_serve(site, &pods, seen)) {
            // The regular post-upgrade operations later attach these emptied servers to their
            // masters as replicas.
            steps.push(StepGoal::ServersReset { pods }.at(&site.responding(seen)));
        } else if !pods.is_empty() {
            return Ok(steps);
        }
        if promotion.is_some() && self.phase == Phase::After && site.all_respond(seen).is_ok() {
            steps.push(recorded(
                site,
                remove(&[STOP, PROMOTION, HANDOVER, ACCEPTED, STATUS, INTENT]),
                "all servers have left the standby",
            ));
        }
        Ok(steps)
    }
}

/// The steps that form a Redis Cluster from the standby servers that hold `copy`, the dataset
/// chosen for the promotion.
fn form(site: &ClusterSite, copy: &SiteDataset) -> Vec<RedisStep> {
    let masters = site.only(|server| copy.holders.iter().any(|it| it.pod == server.pod));
    let known: Option<Vec<Slots>> = copy
        .holders
        .iter()
        .map(|it| it.slots.parse().ok().filter(|_| !it.slots.is_empty()))
        .collect();
    // If the shards' slot ranges were not stored with the data, each master keeps the slots in
    // which it has keys.
    let ranges = known
        .clone()
        .unwrap_or_else(|| layout::fresh(copy.holders.len()));
    let slots: Vec<_> = masters
        .shards
        .iter()
        .zip(ranges)
        .map(|(shard, slots)| ShardSlots {
            shard: shard.number,
            slots,
        })
        .collect();
    let (mut served, shards) = (copy.clone(), masters.shards.clone());
    served.is_serving = true;
    let report = format!("promoted with {}", describe(copy));
    let formation = [
        RedisStep::SlotsAssigned {
            shards: shards.clone(),
            slots: slots.clone(),
        },
        RedisStep::NodesMet {
            shards: shards.clone(),
        },
        RedisStep::ClusterServing { shards },
    ];
    let strays = known.map(|_| StepGoal::StraySlotsDropped { slots }.at(&masters));
    let done = recorded(
        &masters,
        vec![set(PROMOTION, &served), set(PROMOTED, &report)],
        &report,
    );
    strays.into_iter().chain(formation).chain([done]).collect()
}

impl Operation for SiteOperation {
    type Step = RedisStep;

    fn identity(&self) -> OperationIdentity {
        OperationIdentity::new(
            match self.plan {
                SiteOperationKind::RefuseStandby
                | SiteOperationKind::Demote
                | SiteOperationKind::Promote => "change_site_role",
                SiteOperationKind::Follow => "await_standby",
                SiteOperationKind::Join => "form_promoted_cluster",
            },
            self.phase,
            &self.desired.digest,
        )
        .within(Limits {
            seconds: PATIENCE_SECONDS,
            ..Limits::default()
        })
    }

    fn observe(&self, seen: &Observation) -> Vec<Query> {
        let mut queries = self.site.queries(seen);
        if self.phase == Phase::Before && self.plan != SiteOperationKind::RefuseStandby {
            queries.extend([
                ask_stateful_sets(&self.site.cluster),
                ask_config_map(&self.desired.after_config_map()),
            ]);
            queries.extend(
                self.standing(seen)
                    .iter()
                    .flat_map(ClusterSite::first_queries),
            );
        }
        seen.unasked(queries)
    }

    fn plan(&self, seen: &Observation) -> PlanningOutcome<RedisStep> {
        let steps = match self.plan {
            SiteOperationKind::RefuseStandby => self.refuse_standby(seen),
            SiteOperationKind::Demote => self.demote(seen),
            SiteOperationKind::Follow => Ok(self.follow(seen)),
            SiteOperationKind::Promote => self.promote(seen),
            SiteOperationKind::Join => self.join(seen),
        };
        match steps {
            Ok(steps) if steps.is_empty() => PlanningOutcome::Nothing {
                why: "the servers have the site's role".to_owned(),
            },
            Ok(steps) => PlanningOutcome::Steps(steps),
            Err(PlanningObstacle::Refused(problem)) => PlanningOutcome::Refused(problem),
            Err(PlanningObstacle::Waiting(why)) => PlanningOutcome::Wait {
                otherwise: Problem::new(
                    ROLE,
                    format!("the role cannot change: {why}"),
                    "check these objects with `kubectl describe`, and retry. Only replication.discardLocalData lets a demotion skip a server",
                ),
                why,
            },
        }
    }
}
