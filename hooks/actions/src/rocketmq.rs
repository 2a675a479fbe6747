//! Writes to RocketMQ's messages and offsets.

pub mod destination;
pub mod resend;
pub mod reset;
mod survey;
#[cfg(test)]
mod tests;
