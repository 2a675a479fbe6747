//! Identifies the last recorded message of a group. A broker that has the same message at the same offset continues the same log.

use midships_client_rocketmq::commit_log::CommitLogRecord;
use midships_client_rocketmq::{CallError, Client, MessageReply, MessageRequest};

/// Identifies a message by its commit log offset, timestamps and queue position. It is stored as
/// the ID of the broker group's position in the recording (its cursor), and is empty until the
/// first message is recorded.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) struct MessageFingerprint(pub String);

impl MessageFingerprint {
    fn new(position: u64, (stored, born): (i64, i64), queue: u32, offset: u64) -> Self {
        Self(format!("{position}:{stored}:{born}:{queue}:{offset}"))
    }

    pub(crate) fn of(record: &CommitLogRecord) -> Self {
        Self::new(
            record.log_offset,
            (record.stored, record.born),
            record.queue,
            record.offset,
        )
    }

    /// Returns the message's commit log offset, or `None` if the anchor is empty.
    pub(crate) fn position(&self) -> Option<u64> {
        self.0.split_once(':')?.0.parse().ok()
    }

    /// Checks whether the broker at `address` has this message. An error does not mean that the
    /// message is missing.
    pub(crate) async fn is_held_by(
        &self,
        client: &Client,
        address: &str,
    ) -> Result<bool, CallError> {
        let Some(log_offset) = self.position() else {
            return Ok(true);
        };
        match client
            .call_for_messages(address, &MessageRequest::View { log_offset })
            .await
        {
            Ok(MessageReply::Messages(found)) => Ok(found.iter().any(|message| {
                Self::new(
                    log_offset,
                    (message.stored, message.born),
                    message.queue,
                    message.offset,
                ) == *self
            })),
            Ok(_) => Ok(false),
            Err(error) if error.is_no_record() => Ok(false),
            Err(error) => Err(error),
        }
    }
}
