//! Actions that change RocketMQ messages and offsets: resending dead letters, and resetting a
//! consumer group's offsets.

pub mod destination;
pub mod resend;
pub mod reset;
mod survey;
#[cfg(test)]
mod tests;
