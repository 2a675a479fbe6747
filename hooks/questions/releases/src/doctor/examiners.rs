//! The product families that `doctor` examines. Each module runs the queries and checks of one
//! family in order.

mod rabbitmq;
mod redis;
mod rocketmq;

use super::examiner::ProductChecks;

const EXAMINERS: &[ProductChecks] = &[rocketmq::EXAMINER, redis::EXAMINER, rabbitmq::EXAMINER];

/// Returns the product-specific checks for a chart's servers, or `None` if it installs no Redis, RocketMQ or RabbitMQ servers.
pub(super) fn of_chart(chart: &str) -> Option<&'static ProductChecks> {
    EXAMINERS
        .iter()
        .find(|it| it.family.charts.contains(&chart))
}

#[cfg(test)]
mod tests {
    use crate::families::FAMILIES;

    #[test]
    fn every_family_has_an_examiner() {
        for chart in FAMILIES.iter().flat_map(|family| family.charts) {
            assert!(super::of_chart(chart).is_some(), "{chart}");
        }
    }
}
