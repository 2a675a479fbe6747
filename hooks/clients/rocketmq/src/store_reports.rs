//! Queries the state of a 5.x broker's store without request 28 (runtime information).
//!
//! That request walks the whole timer wheel. It also fails if the oldest message came from an IPv6
//! client, unless `brokerIP1` is an IPv6 address. The charts advertise hostnames.

use std::collections::BTreeMap;
use std::io;

use serde_json::Value;

use crate::answer::{Answer, Reply};
use crate::client::{CallError, Client};
use crate::commit_log::{CommitLog, CommitLogRecord, RecordSplitter};
use crate::fastjson;
use crate::request::Request;
use crate::version::ProductVersion;

/// The maximum number of commit log records to read when checking a replica for corruption. Records
/// that the broker's key index already contains are skipped, and do not count.
const MAX_WALK: usize = 256;

fn unreadable(address: &str, what: &str) -> CallError {
    CallError::NoAnswer {
        address: address.to_owned(),
        request: what.to_owned(),
        source: io::Error::new(io::ErrorKind::InvalidData, "the response cannot be read"),
    }
}

fn json(bytes: &[u8]) -> Option<Value> {
    serde_json::from_str(&fastjson::parse(bytes).ok()?.to_standard()).ok()
}

impl CallError {
    /// Whether a failed read of a commit log shows that no whole record starts at its offset.
    #[must_use]
    pub fn is_no_record(&self) -> bool {
        // If the offset is in the middle of a message, the broker misreads the four bytes there as
        // a record length.
        match self {
            Self::Declined { remark, .. } => ["can not find message", "IllegalArgument"]
                .iter()
                .any(|it| remark.contains(it)),
            Self::NoAnswer { source, .. } => source.kind() == io::ErrorKind::InvalidData,
            Self::Malformed { .. } => true,
            _ => false,
        }
    }
}

impl Client {
    /// Sends a request once. Needs a tokio runtime with I/O and time.
    ///
    /// If a broker fails to report its runtime information because of IPv6, the response has the entries that other requests provide.
    ///
    /// # Errors
    /// When there is no response, or an unexpected one. Nothing is retried.
    pub async fn call(&self, address: &str, request: &Request) -> Result<Answer, CallError> {
        match self.call_once(address, request).await {
            Err(CallError::Declined {
                version, remark, ..
            }) if *request == Request::RuntimeInformation
                && version >= ProductVersion::FIRST_OF_FIVE
                && remark.contains("IndexOutOfBounds") =>
            {
                let reply = Reply::Runtime(Box::pin(self.partial_runtime(address)).await?);
                Ok(Answer { version, reply })
            }
            other => other,
        }
    }

    /// The bytes of the record at an offset of the commit log. For offset 0, a broker returns the oldest one that it has.
    ///
    /// # Errors
    /// As [`Self::call`], and when there is none.
    pub async fn record_at(&self, address: &str, offset: u64) -> Result<Vec<u8>, CallError> {
        let fields = [("offset", offset.to_string())];
        Ok(self
            .call_for_frame(address, 33, &fields, "reading the commit log")
            .await?
            .body)
    }

    /// The offset of a queue's first message or, with `is_end`, the offset that its next message
    /// will get. This is the broker's physical offset, without the offset mapping of a RocketMQ
    /// static topic.
    ///
    /// # Errors
    /// As [`Self::call`].
    pub async fn stored_bound(
        &self,
        address: &str,
        (topic, queue): (&str, u32),
        is_end: bool,
    ) -> Result<u64, CallError> {
        let words = format!("reading topic `{topic}`");
        let fields = [
            ("topic", topic.to_owned()),
            ("queueId", queue.to_string()),
            ("lo", "false".to_owned()),
        ];
        let frame = self
            .call_for_frame(address, if is_end { 30 } else { 31 }, &fields, &words)
            .await?;
        let offset = frame
            .fields
            .get("offset")
            .and_then(|text| text.parse::<i64>().ok());
        offset
            .map(|offset| offset.max(0).unsigned_abs())
            .ok_or_else(|| unreadable(address, &words))
    }

    /// Reads the start and end offsets of a 5.x broker's commit log. In the result, `unindexed` is
    /// not measured, and `boot` changes not only on a restart but also when the broker's settings
    /// change.
    ///
    /// Finding the start offset requires downloading a message. If the caller passes a `recent`
    /// result, its start offset is reused, unless the log may have been replaced since.
    ///
    /// # Errors
    /// As [`Self::call`].
    pub async fn log_extent(
        &self,
        address: &str,
        recent: Option<&CommitLog>,
    ) -> Result<CommitLog, CallError> {
        const WORDS: &str = "the extent of the commit log";
        let end = match self
            .call_once(address, &Request::ReplicationStatus)
            .await?
            .reply
        {
            Reply::ReplicationStatus(status) => status.log_end(),
            _ => None,
        };
        let settings = self.call_for_frame(address, 26, &[], WORDS).await?;
        let boot = settings
            .fields
            .get("version")
            .and_then(|text| json(text.as_bytes())?["timestamp"].as_u64());
        let (end, boot) = end.zip(boot).ok_or_else(|| unreadable(address, WORDS))?;
        let end = end.max(0).unsigned_abs();
        let mut transferred = 0;
        let (start, earliest) = match recent {
            Some(log) if log.boot == boot && (1..=end).contains(&log.end) => {
                (log.start, log.earliest)
            }
            _ if end == 0 => (0, 0),
            _ => {
                let bytes = self.record_at(address, 0).await?;
                let oldest =
                    CommitLogRecord::parse(&bytes).ok_or_else(|| unreadable(address, WORDS))?;
                transferred = bytes.len() as u64;
                (oldest.log_offset, oldest.stored.unsigned_abs())
            }
        };
        Ok(CommitLog {
            start,
            end,
            boot,
            earliest,
            transferred,
            ..CommitLog::default()
        })
    }

    /// Rebuilds part of a broker's runtime information from other requests. Failing to read the
    /// counts of scheduled messages is an error here, because the code that drains a broker would
    /// take a missing count to mean that none are pending.
    async fn partial_runtime(&self, address: &str) -> Result<BTreeMap<String, String>, CallError> {
        const WORDS: &str = "the progress of scheduled messages";
        let (log, invalid) = (self.log_extent(address, None).await?, || {
            unreadable(address, WORDS)
        });
        let mut table: BTreeMap<_, _> = [
            ("commitLogMinOffset", log.start),
            ("commitLogMaxOffset", log.end),
            ("bootTimestamp", log.boot),
            ("earliestMessageTimeStamp", log.earliest),
        ]
        .map(|(key, value)| (key.to_owned(), value.to_string()))
        .into();
        let delays = json(&self.call_for_body(address, 45, WORDS).await?).ok_or_else(invalid)?;
        for (level, done) in delays["offsetTable"].as_object().ok_or_else(invalid)? {
            let queue = level
                .parse::<u32>()
                .ok()
                .and_then(|level| level.checked_sub(1))
                .ok_or_else(invalid)?;
            let end = self
                .stored_bound(address, ("SCHEDULE_TOPIC_XXXX", queue), true)
                .await?;
            table.insert(
                format!("scheduleMessageOffset_{level}"),
                format!("{done},{end}"),
            );
        }
        let Reply::Configuration(settings) = self
            .call_once(address, &Request::BrokerConfiguration)
            .await?
            .reply
        else {
            return Err(invalid());
        };
        if settings
            .get("timerWheelEnable")
            .is_some_and(|value| value == "true")
        {
            // The checkpoint's fourth number is the offset up to which the master has read the
            // timer queue.
            let checkpoint = self.call_for_body(address, 60, WORDS).await?;
            let read = checkpoint
                .get(24..)
                .and_then(<[u8]>::first_chunk)
                .ok_or_else(invalid)?;
            let end = self
                .stored_bound(address, ("rmq_sys_wheel_timer", 0), true)
                .await?;
            table.insert(
                "timerOffsetBehind".to_owned(),
                end.saturating_sub(u64::from_be_bytes(*read)).to_string(),
            );
        }
        if settings.get("brokerId").is_none_or(|id| id != "0") {
            table.insert(
                "dispatchBehindBytes".to_owned(),
                self.unindexable(address, &log).await?.to_string(),
            );
        }
        Ok(table)
    }

    /// The number of bytes from the first invalid record to the end of the log. A replica that has
    /// diverged stops indexing at that record.
    async fn unindexable(&self, address: &str, log: &CommitLog) -> Result<u64, CallError> {
        const WORDS: &str = "the end of the key index, which must be near that of the commit log";
        let (mut rest, mut has_skipped) = (RecordSplitter::new(log.start), false);
        for _ in 0..MAX_WALK {
            if rest.position() >= log.end {
                return Ok(0);
            }
            match self.record_at(address, rest.position()).await {
                Ok(bytes) => rest.push(&bytes),
                Err(error) if error.is_no_record() => {}
                Err(error) => return Err(error),
            }
            let Ok(Some((_, record))) = rest.take(u64::MAX) else {
                return Ok(log.end - rest.position());
            };
            let Some(record) =
                record.filter(|it| !has_skipped && !it.property("UNIQ_KEY").is_empty())
            else {
                continue;
            };
            // A successful key query also returns the offset of the last indexed record. All
            // earlier records are valid, so the walk can skip to it.
            let fields = [
                ("topic", record.topic.to_string()),
                ("key", record.property("UNIQ_KEY").to_owned()),
                ("maxNum", "1".to_owned()),
                ("beginTimestamp", "0".to_owned()),
                ("endTimestamp", i64::MAX.to_string()),
            ];
            let response = self
                .exchange(address, &self.signed(12, &fields), WORDS)
                .await?;
            let indexed = response
                .fields
                .get("indexLastUpdatePhyoffset")
                .and_then(|text| text.parse().ok());
            if let Some(indexed) = indexed.filter(|indexed| *indexed > rest.position()) {
                (rest, has_skipped) = (RecordSplitter::new(indexed), true);
            }
        }
        Err(unreadable(address, WORDS))
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpListener;

    use super::*;
    use crate::client::Timeouts;
    use crate::frame::Frame;

    /// A replica on IPv6. Its log has one record of 91 bytes at offset 1000, and ends at `end`.
    fn respond(request: &Frame, end: u64) -> Frame {
        let mut frame = Frame::answer(request, ProductVersion::FIRST_OF_FIVE.0);
        let fields = [("version", r#"{"timestamp":7}"#), ("offset", "5")];
        frame.fields = fields
            .map(|(name, value)| (name.to_owned(), value.to_owned()))
            .into();
        let status = r#""master":false,"masterCommitLogMaxOffset":0,"inSyncSlaveNums":0,"haConnectionInfo":[]"#;
        match request.code {
            26 => frame.body = "brokerId=1\ntimerWheelEnable=true\n".into(),
            28 => {
                (frame.code, frame.remark) =
                    (1, Some("java.lang.IndexOutOfBoundsException".to_owned()));
            }
            30 => assert_eq!(request.fields["lo"], "false"),
            33 if request.fields["offset"] == "1091" => {
                (frame.code, frame.remark) = (1, Some("can not find message".to_owned()));
            }
            33 => {
                frame.body = [
                    &0x5b_daa3_20a7_u64.to_be_bytes()[..],
                    &[0; 20],
                    &1_000_u64.to_be_bytes(),
                    &[0; 55],
                ]
                .concat();
            }
            45 => frame.body = r#"{"offsetTable":{3:2}}"#.into(),
            60 => frame.body = [0, 0, 0, 1].map(u64::to_be_bytes).concat(),
            907 => {
                frame.body =
                    format!(r#"{{{status},"haClientRuntimeInfo":{{"maxOffset":{end}}}}}"#).into();
            }
            _ => frame.code = 22,
        }
        frame
    }

    #[tokio::test]
    async fn a_broker_on_ipv6_reports_its_log_its_scheduled_messages_and_a_divergence() {
        for (end, unindexed) in [(1_091, 0), (1_100, 9)] {
            let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
            let address = listener.local_addr().unwrap().to_string();
            tokio::spawn(async move {
                while let Ok((mut stream, _)) = listener.accept().await {
                    let length = stream.read_u32().await.unwrap();
                    let mut bytes = length.to_be_bytes().to_vec();
                    (&mut stream)
                        .take(length.into())
                        .read_to_end(&mut bytes)
                        .await
                        .unwrap();
                    stream
                        .write_all(
                            &respond(&Frame::from_bytes(&bytes).unwrap(), end)
                                .to_bytes()
                                .unwrap(),
                        )
                        .await
                        .unwrap();
                }
            });
            let answer = Client::new(Timeouts::default())
                .call(&address, &Request::RuntimeInformation)
                .await;
            let Reply::Runtime(table) = answer.unwrap().reply else {
                unreachable!()
            };
            let log = CommitLog::of(&table).unwrap();
            assert_eq!(
                (log.start, log.end, log.boot, log.unindexed),
                (1_000, end, 7, unindexed)
            );
            assert_eq!(
                [
                    &table["scheduleMessageOffset_3"],
                    &table["timerOffsetBehind"]
                ],
                ["2,5", "4"]
            );
        }
    }
}
