//! A broker's container. Start with [`start`], and then [`agent`].

pub(super) mod agent;
mod configuration;
mod controllers;
mod drain;
mod entries;
mod failover;
mod mode;
mod opening;
mod refill;
mod replicas;
pub(super) mod start;
mod state;
mod waiting;
pub(crate) mod write_stop;
