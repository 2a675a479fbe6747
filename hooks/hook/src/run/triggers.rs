//! The ordered list of stages for each trigger of a Job. The module `stages` implements them.

use midships_operations_guards::GuardStage as Guard;

use crate::engine::succession::JobTrigger;
use crate::input::arguments::{Action, Phase};

/// How far a run has come when it writes the connection Secret.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum ConnectionSecretPhase {
    /// The run has changed nothing yet, and only checks that the Secret's name is free.
    Checking,
    /// The servers may not accept a new password yet. Creates a missing Secret, so that applications in the same release can start.
    Pending,
    /// The mounted password is the one that clients should use.
    Applied,
}

/// One part of a run. All stages of a run share one hold on the lease.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Stage {
    AdmitClients,
    AnnounceReturn,
    AwaitComponents,
    AwaitNewPods,
    AwaitSecrets,
    AwaitStop,
    CheckCredentials,
    CheckDeferrable,
    CheckLiveSettings,
    CheckNew,
    CheckRendering,
    CheckReplacements,
    CheckScaleIn,
    CheckStart,
    CheckStopRisks,
    CheckStoppedChanges,
    CheckVolumeChange,
    CheckVolumes,
    CheckZones,
    CleanUp,
    CompareCounts,
    ConnectionSecret(ConnectionSecretPhase),
    Discard,
    DiscardStranded,
    Done(&'static str),
    Guards(Guard),
    KeepOpen,
    LoadCertificate,
    Operate,
    OwnHookObjects,
    Preflight,
    RecordCounts,
    RecordInSync,
    RecordReconciled,
    RecordSettings,
    RecordSuccess,
    RecoverControllers,
    Refill,
    RefuseStopped,
    Reopen,
    ReplaceVolumes,
    ReportBlankServers,
    RequireNoPlan,
    RevokePasswordJob,
    SaveData,
    StopWrites,
    Switchover,
    UseConsent,
    Warn,
    WarnOfLongStop,
}

impl Stage {
    /// Whether the stage may block a master's writes, which must be undone if the run fails.
    pub(crate) fn may_fence(self) -> bool {
        matches!(self, StopWrites | Switchover | Discard | ReplaceVolumes)
    }
}

#[allow(clippy::enum_glob_use, reason = "the lists name nothing else")]
use Stage::*;

/// The stages when nothing has been applied yet: a first install or sync, or the upgrade after a
/// refused install.
const PRE_INSTALL: &[Stage] = &[
    OwnHookObjects,
    CheckRendering,
    CheckCredentials,
    ConnectionSecret(ConnectionSecretPhase::Checking),
    Preflight,
    CheckNew,
    CheckReplacements,
    Guards(Guard::Install),
    ConnectionSecret(ConnectionSecretPhase::Applied),
    Done("the hook has no objection to the install"),
];

/// The stages before an upgrade or a rollback is applied.
const PRE_UPGRADE: &[Stage] = &[
    OwnHookObjects,
    Guards(Guard::Protect),
    CheckRendering,
    CheckCredentials,
    ConnectionSecret(ConnectionSecretPhase::Checking),
    Preflight,
    CheckLiveSettings,
    CheckZones,
    CheckReplacements,
    CheckVolumes,
    CheckVolumeChange,
    CheckScaleIn,
    CheckStopRisks,
    AnnounceReturn,
    Guards(Guard::Prepare),
    Reopen,
    Operate,
    ConnectionSecret(ConnectionSecretPhase::Pending),
    CleanUp,
    KeepOpen,
    Guards(Guard::Label),
    Guards(Guard::Finish),
    RevokePasswordJob,
];

/// The pre-upgrade stages when only the apply creates or corrects the Secret with which the Job
/// reaches the servers.
const PRE_UPGRADE_WITHOUT_SECRET: &[Stage] = &[
    OwnHookObjects,
    Guards(Guard::Protect),
    CheckRendering,
    CheckDeferrable,
    CheckLiveSettings,
    CheckStopRisks,
    AnnounceReturn,
    Guards(Guard::Prepare),
    Done("the post-upgrade Job runs the checks, with the Secrets as they are applied"),
];

/// The stages after an install, an upgrade or a rollback is applied, and those of `reconcile`.
const POST_UPGRADE: &[Stage] = &[
    OwnHookObjects,
    Guards(Guard::Protect),
    AwaitSecrets,
    CheckRendering,
    AwaitNewPods,
    CheckCredentials,
    ConnectionSecret(ConnectionSecretPhase::Pending),
    Preflight,
    CheckLiveSettings,
    CheckReplacements,
    Guards(Guard::Resize),
    Guards(Guard::Prepare),
    ReportBlankServers,
    Reopen,
    SaveData,
    Operate,
    UseConsent,
    RecordSettings,
    Guards(Guard::Label),
    ReplaceVolumes,
    CheckVolumes,
    ConnectionSecret(ConnectionSecretPhase::Applied),
    Warn,
    AdmitClients,
    Guards(Guard::Finish),
    RevokePasswordJob,
    CleanUp,
    AwaitComponents,
    RecordInSync,
    RecordSuccess,
    RecordReconciled,
    CompareCounts,
    CheckZones,
];

/// The stages before `stopped` is applied to a running release.
const PRE_STOP: &[Stage] = &[
    OwnHookObjects,
    Guards(Guard::Protect),
    CheckRendering,
    CheckStoppedChanges,
    CheckCredentials,
    CheckVolumes,
    RequireNoPlan,
    CheckLiveSettings,
    CheckStart,
    CheckStopRisks,
    RecordCounts,
    StopWrites,
];

/// The stages before any upgrade of a stopped release, including the one that starts it.
const PRE_UPGRADE_STOPPED: &[Stage] = &[
    OwnHookObjects,
    Guards(Guard::Protect),
    CheckRendering,
    CheckStoppedChanges,
    WarnOfLongStop,
    AnnounceReturn,
    Done("the release is stopped, so no server is checked"),
];

/// The stages after `stopped` is applied.
const POST_STOP: &[Stage] = &[
    OwnHookObjects,
    AwaitStop,
    RecordSuccess,
    RecordReconciled,
    Done("the release is stopped, and its volumes are kept"),
];

/// The stages of self-healing, in which [`Operate`] runs only the family's repairs.
const SCHEDULE: &[Stage] = &[
    Guards(Guard::Protect),
    CheckCredentials,
    Guards(Guard::Prepare),
    DiscardStranded,
    Reopen,
    SaveData,
    Operate,
    Refill,
    Guards(Guard::Label),
    RecordInSync,
    LoadCertificate,
    ConnectionSecret(ConnectionSecretPhase::Pending),
];

/// The stages of the `switchover` command.
const SWITCHOVER: &[Stage] = &[CheckCredentials, RequireNoPlan, Switchover];

/// The stages of the `rebalance` command, in which [`Operate`] runs only that operation.
const REBALANCE: &[Stage] = &[CheckCredentials, RequireNoPlan, Operate];

/// The stages of the `rebuild` command. There is no [`RequireNoPlan`], because [`Discard`] decides
/// for each member whether an unfinished plan forbids its rebuild.
const REBUILD: &[Stage] = &[
    CheckCredentials,
    Discard,
    Refill,
    Guards(Guard::Label),
    RecordInSync,
];

/// The stages of the `recover-controllers` command. It may run during an unfinished plan, because
/// that plan may be waiting for a master.
const RECOVER_CONTROLLERS: &[Stage] = &[
    CheckCredentials,
    RecoverControllers,
    Done("the controllers know every broker group"),
];

/// The stages of a topic transfer, which has no servers of its own, and of the pre-delete hook.
const OPERATION: &[Stage] = &[AwaitSecrets, Operate];

/// The facts that select the stages of a run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct StageSelector {
    pub phase: Phase,
    pub trigger: Option<JobTrigger>,
    pub action: Option<Action>,
    pub release: ReleaseState,
    /// Whether the run's values stop the release.
    pub stops: bool,
}

/// The state of the release when the run starts.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum ReleaseState {
    /// The release has no servers of its own, or is being deleted.
    WithoutServers,
    /// Nothing has been applied yet.
    New,
    /// Before the apply, the applied revision is stopped.
    Stopped,
    /// Only the apply creates the Secret with which the Job reaches the servers.
    WithoutSecret,
    /// The release is installed and not stopped.
    Running,
}

impl StageSelector {
    /// The stages, in order.
    pub(crate) fn stages(self) -> Vec<Stage> {
        let list = match (self.release, self.phase, self.action) {
            (ReleaseState::WithoutServers, ..) => OPERATION,
            // The release may have been stopped while the action waited for the lease.
            (_, Phase::After, Some(action)) if self.stops && action != Action::Reconcile => {
                &[RefuseStopped]
            }
            (_, Phase::After, _) if self.stops => POST_STOP,
            _ if self.trigger == Some(JobTrigger::Schedule) => SCHEDULE,
            (.., Some(Action::Switchover)) => SWITCHOVER,
            (.., Some(Action::Rebalance)) => REBALANCE,
            (.., Some(Action::Rebuild)) => REBUILD,
            (.., Some(Action::RecoverControllers)) => RECOVER_CONTROLLERS,
            (.., Some(Action::Restart)) => {
                return [&[RequireNoPlan], POST_UPGRADE].concat();
            }
            (_, Phase::After, Some(Action::Reconcile)) => POST_UPGRADE,
            (ReleaseState::New, ..) => PRE_INSTALL,
            (ReleaseState::Stopped, Phase::Before, _) => PRE_UPGRADE_STOPPED,
            (_, Phase::Before, _) if self.stops => PRE_STOP,
            (ReleaseState::WithoutSecret, Phase::Before, _) => PRE_UPGRADE_WITHOUT_SECRET,
            (_, Phase::Before, _) => PRE_UPGRADE,
            _ => POST_UPGRADE,
        };
        list.to_vec()
    }
}
