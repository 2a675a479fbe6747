//! The write stop of a synchronous master during the restart of its only replica. The master's pod ends it (`pause.sh`).

/// The setting that tells such a pause from an administrator's write stop. A broker keeps an unknown setting that it has started with.
pub const SETTING: &str = "midshipsPause";
/// The master's pod would end a pause.
pub const POSSIBLE: &str = "possible";
/// The master is read-only for a pause.
pub const BEGUN: &str = "begun";
