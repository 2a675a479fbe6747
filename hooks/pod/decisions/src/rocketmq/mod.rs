//! The decisions of a RocketMQ broker's pod.

pub mod metadata;
pub mod start;
pub mod write_stop;
