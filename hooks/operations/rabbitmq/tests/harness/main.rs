//! Runs the agents' decisions and the operations against a simulated cluster.

#![cfg(test)]

mod api;
mod crashes;
mod formation;
mod helm;
mod operations;
mod recovery;
mod simulator;
mod workloads;
