//! What a server's pod decides when no Job runs: whether to start and in which role, whom to wait for, and what to repair.
//!
//! Nothing here performs I/O or reads a clock. `midships-pod` gathers the facts and acts, and `tests/histories` runs the same functions
//! through simulated accidents. Start with [`redis::election`] or [`rocketmq::start`].

pub mod defaults;
pub mod marker;
pub mod redis;
pub mod rocketmq;
