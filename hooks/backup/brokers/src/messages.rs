//! The continuous backup of RocketMQ: records each broker group's commit log and tables, and rebuilds its store as of any time.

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

pub use self::group::GroupPlan;
pub use self::log_copy::Ledger;
pub use self::plan::{Plan, Point, Recording};
pub use self::recorder::record;
pub use self::survey::{Brokers, Member, Site};
pub use self::tables::Tables;
