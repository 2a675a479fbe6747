//! The steps of a site, in their stored form.

use midships_engine::step::{Direction, Limits, Step, Verdict};
use midships_operations_workloads::verdict::{self, wait};
use serde::{Deserialize, Serialize};

use super::command::{ConfigMapEntries, SiteCommand};
use super::saving::{self, SaveBaselines};
use super::site::{Assessment, BACK_OFF_SECONDS, Site};
use super::{demotion, following, joining, promotion};
use crate::query::{Answer, Observation, Query};
use crate::shard_slots::ShardSlots;
use crate::steps::RedisStep;
use crate::steps::condition::PendingReason;

/// How long writes may stay stopped while the recorder stores the last ones.
const DRAIN_SECONDS: u64 = 30;

/// A step of any Redis release. It is untagged, so a regular step serializes exactly as a
/// `RedisStep`.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(untagged)]
#[non_exhaustive]
pub enum SiteStep {
    /// A regular step. These also form the cluster after a promotion.
    Usual(RedisStep),
    /// A step of a role change.
    Own(RoleChangeStep),
}

/// A step of a role change: a goal, and the site that must reach it.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct RoleChangeStep {
    site: Site,
    #[serde(flatten)]
    goal: Goal,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(tag = "condition", rename_all = "snake_case")]
pub(super) enum Goal {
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

impl Goal {
    pub(super) fn at(self, site: &Site) -> SiteStep {
        SiteStep::Own(RoleChangeStep {
            site: site.clone(),
            goal: self,
        })
    }
}

impl RoleChangeStep {
    fn name(&self) -> String {
        match &self.goal {
            Goal::DataSaved { .. } => "data_saved",
            Goal::DemotionReversed { .. } => "demotion_reversed",
            Goal::PromotionAnnounced { .. } => "promotion_announced",
            Goal::WritesStopped { .. } => "writes_stopped",
            Goal::WritesResumed => "writes_resumed",
            Goal::HandoverRecorded { .. } => "handover_recorded",
            Goal::ServersDemoted { .. } => "servers_demoted",
            Goal::RecordingSealed => "recording_sealed",
            Goal::CopyChosen { .. } => "copy_chosen",
            Goal::MastersRestarted => "masters_restarted",
            Goal::StraySlotsDropped { .. } => "stray_slots_dropped",
            Goal::ServersReset { .. } => "servers_reset",
            Goal::StandbyFollowing => "standby_following",
            Goal::StateRecorded { entries, .. } => {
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
            (Goal::WritesResumed, _) | (Goal::WritesStopped { .. }, Direction::Undoing) => {
                demotion::writes_resumed(site, seen)
            }
            (Goal::HandoverRecorded { id, .. }, Direction::Undoing) => {
                demotion::handover_removed(site, *id, seen)
            }
            (Goal::CopyChosen { id, .. }, Direction::Undoing) => {
                promotion::copy_released(site, *id, seen)
            }
            (Goal::PromotionAnnounced { id }, Direction::Undoing) => {
                promotion::announcement_withdrawn(site, *id, seen)
            }
            (_, Direction::Undoing) => Ok(Verdict::Done),
            (
                Goal::DataSaved {
                    before,
                    is_required,
                },
                _,
            ) => Ok(saving::data_saved(site, before, *is_required, seen)),
            (Goal::DemotionReversed { id }, _) => demotion::demotion_reversed(site, *id, seen),
            (Goal::PromotionAnnounced { id }, _) => promotion::promotion_announced(site, *id, seen),
            (Goal::WritesStopped { fence }, _) => demotion::writes_stopped(site, *fence, seen),
            (Goal::HandoverRecorded { id, drains }, _) => {
                demotion::handover_recorded(site, *id, *drains, seen)
            }
            (Goal::ServersDemoted { fence }, _) => demotion::servers_demoted(site, *fence, seen),
            (Goal::RecordingSealed, _) => demotion::recording_sealed(site, seen),
            (Goal::CopyChosen { id, skips_feeder }, _) => {
                promotion::copy_chosen(site, *id, *skips_feeder, seen)
            }
            (Goal::MastersRestarted, _) => promotion::masters_restarted(site, seen),
            (Goal::StraySlotsDropped { slots }, _) => {
                joining::stray_slots_dropped(site, slots, seen)
            }
            (Goal::ServersReset { pods }, _) => joining::servers_reset(site, pods, seen),
            (Goal::StandbyFollowing, _) => following::standby_following(site, seen),
            (Goal::StateRecorded { entries, why }, _) => Ok(if site.has(entries, seen)? {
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
                Goal::HandoverRecorded { .. } => DRAIN_SECONDS,
                Goal::WritesStopped { .. } | Goal::WritesResumed | Goal::RecordingSealed => {
                    2 * DRAIN_SECONDS
                }
                _ => site.seconds.max(Limits::default().seconds) + BACK_OFF_SECONDS,
            },
            // Each shard may be saved and restarted at its own time.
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
                    Goal::DataSaved { .. }
                        | Goal::PromotionAnnounced { .. }
                        | Goal::WritesStopped { .. }
                        | Goal::HandoverRecorded { .. }
                        | Goal::CopyChosen { .. }
                )
            }
        }
    }

    /// The next plan continues from the state of the servers and the ConfigMap.
    fn severable(&self) -> bool {
        true
    }
}
