//! The continuous backup of RocketMQ: records each broker group's commit log and tables, and
//! rebuilds its store as of any time.
//!
//! [`record`] runs the recorder. To restore, read a [`ContinuousBackup`], choose a [`RestoreTime`], and
//! verify it to get a [`MessageRestorePlan`]. The module uses these terms:
//!
//! - *Tables*: the state that a broker keeps outside its commit log, such as topics and offsets.
//! - *Tick*: one iteration of the recorder's polling loop.
//! - *Sample*: the tables and commit log offsets of a group's master at one tick.
//! - *Probe*: the end offsets of a topic's queues, read when the topic may have been deleted.
//! - *Tap*: the thread that streams one group's commit log from a broker.
//! - *Chain*: one uninterrupted recording. It consists of *frames*, stored in *segments*.
//! - *Base*: a snapshot of all tables, from which a restore starts to read a chain.
//! - *Cut*: the point in the recording up to which messages are restored.

mod anchor;
mod bases;
mod format;
mod group;
mod history;
mod log_copy;
mod numbering;
mod plan;
mod pops;
mod recorder;
mod runs;
mod scan;
mod session;
mod survey;
mod tables;
mod tap;
mod target;
#[cfg(test)]
mod tests;
mod timers;
mod topic_table;
mod topics;
mod watch;

pub use self::group::BrokerGroupRestorePlan;
pub use self::log_copy::MessageCounts;
pub use self::plan::{ContinuousBackup, MessageRestorePlan, RestoreTime};
pub use self::recorder::record;
pub use self::survey::{BrokerDiscovery, BrokerEndpoints, BrokerStatus};
pub use self::tables::BrokerStateTables;
