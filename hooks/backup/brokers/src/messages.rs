//! The continuous backup of RocketMQ: records each broker group's commit log and tables, and rebuilds its store as of any time.

mod anchor;
mod bases;
mod format;
mod group;
mod plan;
mod pops;
mod recorder;
mod scan;
mod session;
mod survey;
mod tables;
mod tap;
#[cfg(test)]
mod tests;
mod timers;

pub use self::group::GroupPlan;
pub use self::plan::{Plan, Point, Recording};
pub use self::recorder::record;
pub use self::survey::{Brokers, Member, Site};
pub use self::tables::Tables;
