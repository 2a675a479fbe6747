//! Writes to RocketMQ's messages and offsets.

pub mod resend;
pub mod reset;
mod survey;
#[cfg(test)]
mod tests;
