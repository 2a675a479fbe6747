//! Checks the target brokers of a restore: beforehand, that they have no client messages, and
//! afterwards, that they serve the restored messages.

use std::collections::BTreeSet;

use midships_backup::Result;
use midships_backup::continuous::recorder::MAX_TEST_BYTES;
use midships_client_rocketmq::commit_log::CommitLogRecord;
use midships_client_rocketmq::system::is_temporary;

use super::anchor::MessageFingerprint;
use super::format::QueueEndsByTopic;
use super::group::BrokerGroupRestorePlan;
use super::log_copy::MessageCounts;
use super::survey::{BrokerEndpoints, BrokerStatus, unavailable};

impl BrokerEndpoints {
    /// Returns the identifiers of the broker's messages if all came from `helm test`, and otherwise
    /// `None`.
    pub(super) async fn test_messages(
        &self,
        member: &BrokerStatus,
    ) -> Result<Option<BTreeSet<String>>> {
        if member.log.start > 0 || member.log.end > MAX_TEST_BYTES {
            return Ok(None);
        }
        let (mut position, mut anchors) = (0, BTreeSet::new());
        while position < member.log.end {
            let bytes = self.client.record_at(&member.address, position).await;
            let bytes = bytes.map_err(|error| unavailable(&member.address, &error))?;
            match CommitLogRecord::parse(&bytes) {
                Some(record) if record.log_offset == position && is_temporary(&record.topic) => {
                    anchors.insert(MessageFingerprint::of(&record).0)
                }
                _ => return Ok(None),
            };
            position += bytes.len() as u64;
        }
        Ok(Some(anchors))
    }

    /// Whether a broker has had no messages other than those of `helm test`.
    ///
    /// # Errors
    /// When the broker does not respond.
    pub async fn is_unused(&self, member: &BrokerStatus) -> Result<bool> {
        Ok(self.test_messages(member).await?.is_some())
    }

    /// Compares a restored broker with the plan, and describes the first queue that differs. Pass a
    /// `ledger` for an idle broker: each queue must then have exactly its restored messages.
    /// Without a ledger, a queue may have more, because a master delivers scheduled messages.
    ///
    /// # Errors
    /// When the broker does not respond.
    pub async fn difference(
        &self,
        address: &str,
        plan: &BrokerGroupRestorePlan,
        ledger: Option<&MessageCounts>,
    ) -> Result<Option<String>> {
        let mut ends = QueueEndsByTopic::new();
        for (topic, id) in plan.ends.keys() {
            ends.entry(topic.clone()).or_default().insert(*id, 0);
        }
        self.read_ends(address, &mut ends).await?;
        let found = ends.values().flat_map(|queues| queues.values());
        for (((topic, id), expected), end) in plan.ends.iter().zip(found) {
            if end < expected || (ledger.is_some() && end > expected) {
                return Ok(Some(format!(
                    "queue {id} of topic {topic} ends at {end} instead of {expected}"
                )));
            }
        }
        for (topic, queues) in ledger.into_iter().flat_map(|it| &it.queues) {
            for (id, offsets) in queues
                .iter()
                .filter(|(id, _)| plan.ends.contains_key(&(topic.clone(), **id)))
            {
                let start = self.client.stored_bound(address, (topic, *id), false).await;
                let start = start.map_err(|error| unavailable(address, &error))?;
                if start != offsets.start {
                    return Ok(Some(format!(
                        "queue {id} of topic {topic} starts at {start} instead of {}",
                        offsets.start
                    )));
                }
            }
        }
        Ok(None)
    }
}
