//! A simulated environment, in which the tests run the real stage lists and the real stages.
//!
//! The consent, the order of Jobs, the engine, the guards, the member operations and those on RocketMQ's stores are real too. The
//! families' other operations have their own harnesses, so `family.rs` reduces them to what they would delete.

mod cases;
mod copies;
mod crossing;
mod environment;
mod family;
mod hazards;
mod helm;
mod kubernetes;
mod objects;
mod release;
mod servers;
mod world;
