//! The steps that promote or demote a Redis Cluster site, in the form that the journal stores.

use midships_engine::step::{Direction, Limits, Step, Verdict};
use midships_operations_workloads::verdict::{self, wait};
use serde::{Deserialize, Serialize};

use super::command::{ConfigMapEntries, SiteCommand};
use super::saving::{self, SaveBaselines};
use super::site::{Assessment, BACK_OFF_SECONDS, ClusterSite};
use super::{demotion, following, joining, promotion};
use crate::query::{Answer, Observation, Query};
use crate::shard_slots::ShardSlots;
use crate::steps::RedisStep;
use crate::steps::condition::PendingReason;

/// How long a demotion may block writes while the last ones are uploaded to the bucket, in seconds.
const DRAIN_SECONDS: u64 = 30;

/// A step of any Redis release. It is untagged, so a regular step serializes exactly as a
/// `RedisStep`.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(untagged)]
pub enum SiteStep {
    /// A step that is not specific to promotion or demotion. Such steps also form the cluster after
    /// a promotion.
    Usual(RedisStep),
    /// A step that promotes or demotes a Redis Cluster site.
    Own(RoleChangeStep),
}

/// A step of a role change: a goal, and the site that must reach it.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct RoleChangeStep {
    site: ClusterSite,
    #[serde(flatten)]
    goal: StepGoal,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(tag = "condition", rename_all = "snake_case")]
pub(super) enum StepGoal {
    DataSaved {
        before: SaveBaselines,
        is_required: bool,
    },
    WritesStopped {
        fence: u64,
    },
    WritesResumed,
    HandoverRecorded {
        id: u64,
        drains: bool,
    },
    ServersDemoted {
        fence: Option<u64>,
    },
    RecordingSealed,
    DemotionReversed {
        id: u64,
    },
    PromotionAnnounced {
        id: u64,
    },
    CopyChosen {
        id: u64,
        skips_feeder: bool,
    },
    MastersRestarted,
    StraySlotsDropped {
        slots: Vec<ShardSlots>,
    },
    ServersReset {
        pods: Vec<String>,
    },
    StandbyFollowing,
    StateRecorded {
        entries: ConfigMapEntries,
        why: String,
    },
}

impl StepGoal {
    pub(super) fn at(self, site: &ClusterSite) -> SiteStep {
        SiteStep::Own(RoleChangeStep {
            site: site.clone(),
            goal: self,
        })
    }
}

impl RoleChangeStep {
    fn name(&self) -> String {
        match &self.goal {
            StepGoal::DataSaved { .. } => "data_saved",
            StepGoal::DemotionReversed { .. } => "demotion_reversed",
            StepGoal::PromotionAnnounced { .. } => "promotion_announced",
            StepGoal::WritesStopped { .. } => "writes_stopped",
            StepGoal::WritesResumed => "writes_resumed",
            StepGoal::HandoverRecorded { .. } => "handover_recorded",
            StepGoal::ServersDemoted { .. } => "servers_demoted",
            StepGoal::RecordingSealed => "recording_sealed",
            StepGoal::CopyChosen { .. } => "copy_chosen",
            StepGoal::MastersRestarted => "masters_restarted",
            StepGoal::StraySlotsDropped { .. } => "stray_slots_dropped",
            StepGoal::ServersReset { .. } => "servers_reset",
            StepGoal::StandbyFollowing => "standby_following",
            StepGoal::StateRecorded { entries, .. } => {
                return format!(
                    "state_recorded/{}",
                    entries.first().map_or("", |(key, _)| key)
                );
            }
        }
        .to_owned()
    }

    fn assess(&self, direction: Direction, seen: &Observation) -> Assessment {
        let site = &self.site;
        match (&self.goal, direction) {
            (StepGoal::WritesResumed, _) | (StepGoal::WritesStopped { .. }, Direction::Undoing) => {
                demotion::writes_resumed(site, seen)
            }
            (StepGoal::HandoverRecorded { id, .. }, Direction::Undoing) => {
                demotion::handover_removed(site, *id, seen)
            }
            (StepGoal::CopyChosen { id, .. }, Direction::Undoing) => {
                promotion::copy_released(site, *id, seen)
            }
            (StepGoal::PromotionAnnounced { id }, Direction::Undoing) => {
                promotion::announcement_withdrawn(site, *id, seen)
            }
            (_, Direction::Undoing) => Ok(Verdict::Done),
            (
                StepGoal::DataSaved {
                    before,
                    is_required,
                },
                _,
            ) => Ok(saving::data_saved(site, before, *is_required, seen)),
            (StepGoal::DemotionReversed { id }, _) => demotion::demotion_reversed(site, *id, seen),
            (StepGoal::PromotionAnnounced { id }, _) => {
                promotion::promotion_announced(site, *id, seen)
            }
            (StepGoal::WritesStopped { fence }, _) => demotion::writes_stopped(site, *fence, seen),
            (StepGoal::HandoverRecorded { id, drains }, _) => {
                demotion::handover_recorded(site, *id, *drains, seen)
            }
            (StepGoal::ServersDemoted { fence }, _) => {
                demotion::servers_demoted(site, *fence, seen)
            }
            (StepGoal::RecordingSealed, _) => demotion::recording_sealed(site, seen),
            (StepGoal::CopyChosen { id, skips_feeder }, _) => {
                promotion::copy_chosen(site, *id, *skips_feeder, seen)
            }
            (StepGoal::MastersRestarted, _) => promotion::masters_restarted(site, seen),
            (StepGoal::StraySlotsDropped { slots }, _) => {
                joining::stray_slots_dropped(site, slots, seen)
            }
            (StepGoal::ServersReset { pods }, _) => joining::servers_reset(site, pods, seen),
            (StepGoal::StandbyFollowing, _) => following::standby_following(site, seen),
            (StepGoal::StateRecorded { entries, why }, _) => Ok(if site.has(entries, seen)? {
                Verdict::Done
            } else {
                site.write(entries.clone(), why)
            }),
        }
    }
}

impl Step for SiteStep {
    type Query = Query;
    type Answer = Answer;
    type Command = SiteCommand;

    fn name(&self) -> String {
        match self {
            Self::Usual(step) => step.name(),
            Self::Own(step) => step.name(),
        }
    }

    fn limits(&self) -> Limits {
        let RoleChangeStep { site, goal } = match self {
            Self::Usual(step) => return step.limits(),
            Self::Own(step) => step,
        };
        Limits {
            seconds: match goal {
                StepGoal::HandoverRecorded { .. } => DRAIN_SECONDS,
                StepGoal::WritesStopped { .. }
                | StepGoal::WritesResumed
                | StepGoal::RecordingSealed => 2 * DRAIN_SECONDS,
                _ => site.seconds.max(Limits::default().seconds) + BACK_OFF_SECONDS,
            },
            // Allow more attempts for more shards, because each shard may need separate attempts to
            // save and to restart.
            attempts: 20 + 4 * u32::try_from(site.shards.len()).unwrap_or(0),
            poll_milliseconds: 250,
            ..Limits::default()
        }
    }

    fn observe(&self, direction: Direction, seen: &Observation) -> Vec<Query> {
        match self {
            Self::Usual(step) => step.observe(direction, seen),
            Self::Own(step) => step.site.queries(seen),
        }
    }

    fn assess(&self, direction: Direction, seen: &Observation) -> Verdict<SiteCommand> {
        match self {
            Self::Usual(step) => verdict::map(step.assess(direction, seen), SiteCommand::Usual),
            Self::Own(step) => step
                .assess(direction, seen)
                .unwrap_or_else(|PendingReason(why)| wait(why)),
        }
    }

    fn relief(&self, seen: &Observation) -> Vec<SiteCommand> {
        match self {
            Self::Usual(step) => step
                .relief(seen)
                .into_iter()
                .map(SiteCommand::Usual)
                .collect(),
            Self::Own(step) => demotion::withdrawals(&step.site, seen),
        }
    }

    fn undoable(&self) -> bool {
        match self {
            Self::Usual(step) => step.undoable(),
            Self::Own(step) => {
                matches!(
                    step.goal,
                    StepGoal::DataSaved { .. }
                        | StepGoal::PromotionAnnounced { .. }
                        | StepGoal::WritesStopped { .. }
                        | StepGoal::HandoverRecorded { .. }
                        | StepGoal::CopyChosen { .. }
                )
            }
        }
    }

    /// These steps are safe to abandon, because the next plan continues from the state of the
    /// servers and of the site's ConfigMap.
    fn severable(&self) -> bool {
        true
    }
}
