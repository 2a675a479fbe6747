//! Typed connections to a Redis or RocketMQ release, for their product-specific queries.

use midships_questions_redis as of_redis;
use midships_questions_rocketmq as of_rocketmq;

use crate::api::{Api, Place, Refusal, Result};
pub use crate::families::redis::RedisPods;
pub use crate::families::rocketmq::RocketmqPods;
use crate::families::{self, redis, rocketmq};

/// The servers of a release, and those of them that are asked for all others.
#[derive(Debug)]
pub enum Servers {
    /// Of Redis or Valkey.
    Redis(RedisPods, of_redis::Scope),
    /// Of `RocketMQ`.
    Rocketmq(RocketmqPods, of_rocketmq::Scope),
}

/// Finds the servers of a release.
///
/// # Errors
/// When whoever asks may not see the release or its password, or it has no servers that can be asked.
pub async fn of_release(api: &impl Api, place: &Place) -> Result<Servers> {
    let (family, access) = families::access(api, place).await?;
    if family.name == redis::FAMILY.name {
        redis::connect(&access).map(|(pods, scope)| Servers::Redis(pods, scope))
    } else if family.name == rocketmq::FAMILY.name {
        rocketmq::connect(&access).map(|(pods, scope)| Servers::Rocketmq(pods, scope))
    } else {
        Err(Refusal::absent(format!(
            "this query is not available for {} releases",
            family.name
        )))
    }
}
