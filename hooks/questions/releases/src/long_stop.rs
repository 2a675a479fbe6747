//! Predicts the messages that RocketMQ itself drops when it starts after a long stop.

use std::time::Duration;

use jiff::Timestamp;
use midships_model::charts;
use midships_model::desired::DesiredRelease;
use midships_model::view::ReleaseValues;
use serde_json::Value;

/// The key, in the release's lease ConfigMap, for the time at which the release was stopped. It is
/// empty while the release runs.
pub const STOPPED_AT: &str = "stoppedAt";
/// The key, in the release's lease ConfigMap, for the time of the last stop. It is kept after the
/// release starts again.
pub const LAST_STOP: &str = "lastStop";
/// The key, in the release's lease ConfigMap, that describes the data found missing when a stopped
/// release started again. It stays until a user accepts the loss.
pub const LOST_IN_STOP: &str = "lostInStop";
/// The default of `fileReservedTime`.
const RETENTION_HOURS: u64 = 72;
/// A starting broker skips the slots of its timer wheel that are older than this.
const TIMER_WHEEL: Duration = Duration::from_hours(7 * 24);

/// How long the brokers of a RocketMQ release keep messages.
#[must_use]
pub fn retention(values: &Value) -> Duration {
    let configured = &ReleaseValues::of(values).brokers().configuration()["fileReservedTime"];
    let hours = configured
        .as_u64()
        .or_else(|| configured.as_str()?.parse().ok());
    Duration::from_secs(hours.unwrap_or(RETENTION_HOURS).saturating_mul(3600))
}

/// The messages that a start at `now` would lose, if the release was stopped at `since`.
#[must_use]
pub fn losses(desired: &DesiredRelease<Value>, since: &str, now: Timestamp) -> Vec<String> {
    let (brokers, mut losses) = (desired.view().brokers(), Vec::new());
    let has_brokers = charts::product(&desired.chart)
        .is_some_and(|product| product.drops_messages_after_stop)
        && brokers.enabled() != Some(false);
    let stopped = since
        .parse()
        .ok()
        .and_then(|since| Duration::try_from(now.duration_since(since)).ok());
    let Some(stopped) = stopped.filter(|_| has_brokers) else {
        return losses;
    };
    let (hours, retention) = (stopped.as_secs() / 3600, retention(&desired.values));
    if stopped > retention {
        losses.push(format!(
            "the release has been stopped for {hours} h, so the brokers will drop undecided transactions without checking them: they are \
             older than fileReservedTime ({} h)",
            retention.as_secs() / 3600
        ));
    }
    let is_version_4 = brokers.image().tag().starts_with("4.");
    if stopped > TIMER_WHEEL && !is_version_4 {
        losses.push(format!(
            "the release has been stopped for {hours} h, so timer messages that were due more than 7 days ago will never be delivered. \
             After 9 days, all pending timer messages are lost"
        ));
    }
    losses
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    #[test]
    fn each_loss_is_named_once_its_period_has_passed() {
        for (chart, brokers, day, count) in [
            ("rocketmq", json!({}), 3, 0),
            ("rocketmq", json!({}), 5, 1),
            ("rocketmq", json!({}), 9, 2),
            (
                "rocketmq",
                json!({"configuration": {"fileReservedTime": "240"}}),
                9,
                1,
            ),
            ("rocketmq", json!({"image": {"tag": "4.9.7"}}), 9, 1),
            ("redis", json!({}), 9, 0),
        ] {
            let desired = json!({"format": 1, "chart": chart, "chartVersion": "", "release": "r", "namespace": "n", "fullName": "r", "templates": {}, "values": {"brokers": brokers}});
            let now = format!("2030-01-0{day}T00:00:00Z").parse().unwrap();
            assert_eq!(
                losses(&from_value(desired).unwrap(), "2030-01-01T00:00:00Z", now).len(),
                count,
                "{chart} {brokers} {day}"
            );
        }
    }
}
