//! Finds the master of every broker group before a resend or an offset reset.

use midships_answers::Problem;
use midships_client_kubernetes::UserFacingError;
use midships_questions_rocketmq::QueryScope;
use midships_questions_rocketmq::dead_letters::unknown_group;
use midships_questions_rocketmq::masters::{BrokerTransport, Master, masters};

/// The broker setting for the key-value pop service of RocketMQ 5.
pub(super) const POP_SERVICE: &str = "popConsumerKVServiceEnable";

/// Returns all masters. Fails unless every master responds and at least one knows the consumer
/// group, because a write to only some brokers would be hard to notice.
pub(super) async fn all_masters<'a>(
    brokers: &'a dyn BrokerTransport,
    scope: &'a QueryScope,
    group: &str,
) -> Result<Vec<Master<'a>>, UserFacingError> {
    let (masters, problems) = masters(brokers, scope).await;
    if let Some(problem) = problems.first() {
        return Err(UserFacingError::conflict(format!(
            "{problem}; run this again when every broker group has a master, and `doctor` until then"
        )));
    }
    match unknown_group(&masters, group).await {
        Some(problem) => Err(UserFacingError::absent(problem.to_string())),
        None => Ok(masters),
    }
}

#[allow(clippy::needless_pass_by_value, reason = "for `map_err`")]
pub(super) fn unanswered(problem: Problem) -> UserFacingError {
    UserFacingError::unusable(problem.to_string())
}
