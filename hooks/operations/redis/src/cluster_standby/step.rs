//! The steps that promote or demote a Redis Cluster site, in the form that the journal stores.

use midships_engine::step::{Direction, Limits, Verdict};
use serde::{Deserialize, Serialize};

use super::command::ConfigMapEntries;
use super::saving::{self, SaveBaselines};
use super::site::{Assessment, BACK_OFF_SECONDS, ClusterSite};
use super::{demotion, following, joining, promotion};
use crate::query::{Observation, Query};
use crate::shard_slots::ShardSlots;
use crate::steps::condition::StepBehavior;
use crate::vocabulary::Command;

/// How long a demotion may block writes while the last ones are uploaded to the bucket, in seconds.
const DRAIN_SECONDS: u64 = 30;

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
    pub(super) fn at<S: From<RoleChangeStep>>(self, site: &ClusterSite) -> S {
        S::from(RoleChangeStep {
            site: site.clone(),
            goal: self,
        })
    }
}

impl RoleChangeStep {
    pub(crate) fn name(&self) -> String {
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

    fn evaluate(&self, direction: Direction, seen: &Observation) -> Assessment {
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

impl StepBehavior for RoleChangeStep {
    fn limits(&self) -> Limits {
        let Self { site, goal } = self;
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

    fn queries(&self, seen: &Observation) -> Vec<Query> {
        self.site.queries(seen)
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        self.evaluate(Direction::Doing, seen)
    }

    fn undo(&self, seen: &Observation) -> Assessment {
        self.evaluate(Direction::Undoing, seen)
    }

    fn relief(&self, seen: &Observation) -> Vec<Command> {
        demotion::withdrawals(&self.site, seen)
    }

    fn undoable(&self) -> bool {
        matches!(
            self.goal,
            StepGoal::DataSaved { .. }
                | StepGoal::PromotionAnnounced { .. }
                | StepGoal::WritesStopped { .. }
                | StepGoal::HandoverRecorded { .. }
                | StepGoal::CopyChosen { .. }
        )
    }
}
