//! Predicts when a volume stops writes, from the usage that its pod has recorded. The alert `VolumeFullSoon` applies the same rule.

use midships_model::monitoring::forecast::{FROM_PERCENT, VolumeForecastWindows};

/// The minimum length of the usage history, in seconds, that a forecast needs.
const SHORTEST: u64 = 180;
/// Limits how far ahead a short usage history is extrapolated. If the history is shorter than twice
/// `window_hours`, the forecast reaches at most this many times the history's length, and at most
/// `window_hours`.
const REACH: u64 = 20;

/// Predicts the seconds until disk usage reaches `limit`, or returns `None` if that is not soon.
/// `history` holds pairs of Unix time and usage, and ends with the current usage.
pub(super) fn seconds_left(
    history: &[(u64, u64)],
    capacity: u64,
    limit: u64,
    product: VolumeForecastWindows,
) -> Option<u64> {
    let (now, span) = (
        history.last()?.0,
        history.last()?.0.checked_sub(history.first()?.0)?,
    );
    let whole = product.window_hours * 3600;
    let (window, horizon) = if span < 2 * whole {
        (span / 2, whole.min(REACH * span))
    } else {
        (whole, product.horizon_hours * 3600)
    };
    let extremes = |end: u64| {
        let within = history
            .iter()
            .filter(|(time, _)| (end - window..=end).contains(time));
        let usages = within.map(|(_, used)| *used);
        usages.clone().min().zip(usages.max())
    };
    let ((trough, peak), (old_trough, old_peak)) = (extremes(now)?, extremes(now - window)?);
    let seconds = |growth: u64| (limit.saturating_sub(peak) * window).checked_div(growth);
    let (by_peak, by_trough) = (
        seconds(peak.checked_sub(old_peak)?)?,
        seconds(trough.checked_sub(old_trough)?)?,
    );
    (span >= SHORTEST && peak * 100 > capacity * FROM_PERCENT && by_peak.max(by_trough) < horizon)
        .then_some(by_peak)
}

#[cfg(test)]
mod tests {
    use super::*;

    const CAPACITY: u64 = 1_000_000;

    /// The prediction after each hour of a usage that depends on the minute.
    fn predictions(chart: &str, hours: u64, usage: impl Fn(u64) -> u64) -> Vec<Option<u64>> {
        let history: Vec<_> = (0..=hours * 60)
            .map(|minute| (minute * 60, usage(minute)))
            .collect();
        let predict = |end| {
            seconds_left(
                &history[..=end],
                CAPACITY,
                CAPACITY * 9 / 10,
                VolumeForecastWindows::of(chart),
            )
        };
        (60..history.len()).step_by(60).map(predict).collect()
    }

    #[test]
    fn steady_growth_is_predicted_to_the_minute() {
        for (chart, hours) in [("redis", 40), ("rabbitmq", 40), ("rocketmq", 150)] {
            let rate = 900_000 / (hours * 60);
            let left = predictions(chart, hours - 10, |minute| minute * rate)
                .pop()
                .flatten()
                .unwrap();
            assert!(
                left.abs_diff((900_000 / rate - (hours - 10) * 60) * 60) <= 60,
                "{chart}: {left}"
            );
        }
    }

    #[test]
    fn a_daily_clean_up_and_aof_rewrites_are_not_growth() {
        for phase in [0, 300, 900, 1400] {
            let daily = |minute: u64| 450_000 + (minute + phase) % 1440 * 140;
            assert!(
                predictions("rocketmq", 120, daily)
                    .iter()
                    .all(Option::is_none),
                "{phase}"
            );
        }
        for period in [7, 45, 170] {
            let rewritten = |minute: u64| match minute % period {
                0 if minute > 0 => 720_000,
                step => 240_000 + step * 240_000 / period,
            };
            assert!(
                predictions("redis", 24, rewritten)
                    .iter()
                    .all(Option::is_none),
                "{period}"
            );
        }
    }
}
