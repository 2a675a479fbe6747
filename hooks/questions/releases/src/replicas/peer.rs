//! Requests to one broker.

use std::collections::BTreeMap;

use midships_client_rocketmq::commit_log::CommitLog;
use midships_client_rocketmq::{CallError, Client, MessageReply, MessageRequest, Reply, Request};

use crate::api::{Result, UserFacingError};

/// A running RocketMQ broker, with the client and the address that reach it.
#[derive(Clone, Copy, Debug)]
pub struct BrokerConnection<'a> {
    pub(super) client: &'a Client,
    pub(super) address: &'a str,
    pub(super) pod: &'a str,
}

impl<'a> BrokerConnection<'a> {
    /// The broker of a pod, which `client` reaches at `address`.
    #[must_use]
    pub fn new(client: &'a Client, address: &'a str, pod: &'a str) -> Self {
        Self {
            client,
            address,
            pod,
        }
    }

    pub(super) fn failure(self, error: &CallError) -> UserFacingError {
        UserFacingError::unusable(format!(
            "pod {}: {}",
            self.pod,
            error.after_address(self.address)
        ))
    }

    pub(super) fn unreadable(self, what: &str) -> UserFacingError {
        UserFacingError::unusable(format!("pod {} did not report its {what}", self.pod))
    }

    pub(super) async fn call(self, request: Request) -> Result<Reply> {
        let answer = self.client.call(self.address, &request).await;
        Ok(answer.map_err(|error| self.failure(&error))?.reply)
    }

    pub(super) async fn body(self, code: i32, what: &str) -> Result<Vec<u8>> {
        let body = self.client.call_for_body(self.address, code, what).await;
        body.map_err(|error| self.failure(&error))
    }

    pub(super) async fn first_stored(self, topic: &str, queue: u32) -> Result<i64> {
        let topic = topic.to_owned();
        let request = MessageRequest::FirstStored { topic, queue };
        match self.client.call_for_messages(self.address, &request).await {
            Ok(MessageReply::Time(time)) => Ok(time),
            Ok(_) => Err(self.unreadable("queues")),
            Err(error) => Err(self.failure(&error)),
        }
    }

    pub(super) async fn bound(self, topic: &str, queue: u32, is_end: bool) -> Result<i64> {
        let bound = self
            .client
            .stored_bound(self.address, (topic, queue), is_end);
        bound
            .await
            .map(u64::cast_signed)
            .map_err(|error| self.failure(&error))
    }

    pub(super) async fn runtime(self) -> Result<BTreeMap<String, String>> {
        match self.call(Request::RuntimeInformation).await? {
            Reply::Runtime(table) => Ok(table),
            _ => Err(self.unreadable("state")),
        }
    }

    pub(super) async fn log(self) -> Result<CommitLog> {
        CommitLog::of(&self.runtime().await?).ok_or_else(|| self.unreadable("commit log"))
    }

    /// The content of `config/timercheck`, which the broker writes only every `timerFlushIntervalMs`.
    ///
    /// # Errors
    /// When the broker does not respond, or has no timer wheel.
    pub async fn timer_checkpoint(self) -> Result<Vec<u8>> {
        self.body(60, "reading the timer checkpoint").await
    }
}
