//! Switchover and rebuild against a simulated group under constant writes.
#![cfg(test)]

mod cases;
mod discards;
mod simulator;
