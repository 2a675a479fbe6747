//! Runs the agents' decisions and the operations against a simulated cluster.

#![cfg(test)]

mod api;
mod consent;
mod crashes;
mod evidence;
mod formation;
mod helm;
mod operations;
mod recovery;
mod seeds;
mod simulator;
mod workloads;
