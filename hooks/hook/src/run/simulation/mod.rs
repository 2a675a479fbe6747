//! A simulated environment, in which the tests run the real stage lists and the real stages.
//!
//! The tests also run the real code for consent to data loss, the ranking of Jobs, the engine, the
//! guards, switchover and rebuild, and the operations on RocketMQ's stores. The families' other
//! operations have their own test harnesses, so `family.rs` simulates only the data that they would
//! delete.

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
