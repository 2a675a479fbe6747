//! The state that a broker keeps outside its commit log, as the text of its files.

use std::collections::BTreeMap;

use midships_backup::Result;
use midships_client_rocketmq::fastjson::{self, ObjectKey};
use midships_client_rocketmq::{CallError, Client, ProductVersion};
use midships_engine::step::Problem;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

pub(super) const TOPICS: &str = "topics.json";
pub(super) const GROUPS: &str = "subscriptionGroup.json";
pub(super) const OFFSETS: &str = "consumerOffset.json";
const DELAYS: &str = "delayOffset.json";
const MODES: &str = "messageRequestMode.json";
/// The key of the [`TimerProgress`] table. Unlike the other tables, it is not a broker file.
pub(super) const TIMERS: &str = "timers";
/// The key of the table with the [`SCHEDULING_SETTINGS`] and [`RETENTION`] settings, which is not a broker
/// file. Recordings made by version 0.5.0 lack it.
pub(super) const SETTINGS: &str = "settings";
/// The broker settings that must match the recording. Otherwise scheduled messages are delivered at
/// the wrong time, or never.
pub(super) const SCHEDULING_SETTINGS: [&str; 2] = [DELAY_LEVELS, TIMER_WHEEL];
pub(super) const DELAY_LEVELS: &str = "messageDelayLevel";
pub(super) const TIMER_WHEEL: &str = "timerWheelEnable";
pub(super) const RETENTION: &str = "fileReservedTime";

/// The request code of each table. Topics are read last, so that they include every topic that the
/// offsets refer to.
const REQUESTS: [(&str, i32); 6] = [
    (OFFSETS, 43),
    (DELAYS, 45),
    (TIMERS, 60),
    (MODES, 402),
    (GROUPS, 201),
    (TOPICS, 21),
];

/// Consumer offsets by `TOPIC@GROUP` and queue ID.
pub(super) type ConsumerOffsets = BTreeMap<String, BTreeMap<u32, i64>>;

/// How far a master has delivered timer messages.
#[derive(Clone, Copy, Debug, Default, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct TimerProgress {
    /// The master has scheduled the timer messages before this offset of the timer queue.
    pub offset: u64,
    /// The master has delivered all scheduled messages that were due before this time.
    pub time: i64,
}

/// A master's topics, consumer groups, offsets and delivery progress, by file name.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(transparent)]
pub struct BrokerStateTables(pub(super) BTreeMap<String, String>);

fn invalid(name: &str) -> Problem {
    Problem::new(
        name,
        "this table of a broker cannot be read",
        "report this midships bug with the RocketMQ version",
    )
}

fn timer_progress(body: &[u8]) -> Option<String> {
    let number = |at: usize| Some(i64::from_be_bytes(*body.get(at..)?.first_chunk()?));
    let progress = TimerProgress {
        time: number(0)?,
        offset: number(24)?.try_into().ok()?,
    };
    Some(json!(progress).to_string())
}

impl BrokerStateTables {
    pub(super) async fn read(
        client: &Client,
        address: &str,
        version: ProductVersion,
        settings: &BTreeMap<String, String>,
    ) -> std::result::Result<Self, CallError> {
        let keys = SCHEDULING_SETTINGS.into_iter().chain([RETENTION]);
        let recorded: BTreeMap<_, _> = keys.filter_map(|key| settings.get_key_value(key)).collect();
        let mut tables = BTreeMap::from([(SETTINGS.to_owned(), json!(recorded).to_string())]);
        for (name, code) in REQUESTS {
            let exists = match name {
                TIMERS => settings.get(TIMER_WHEEL).is_some_and(|it| it == "true"),
                MODES => version >= ProductVersion::FIRST_OF_FIVE,
                _ => true,
            };
            if exists {
                let body = client.call_for_body(address, code, name).await?;
                let text = match name {
                    TIMERS => timer_progress(&body).unwrap_or_default(),
                    _ => String::from_utf8_lossy(&body).into_owned(),
                };
                tables.insert(name.to_owned(), text);
            }
        }
        Ok(Self(tables))
    }

    pub(super) fn update(&mut self, later: Self) {
        self.0.extend(later.0);
    }

    pub(super) fn changes_since(&self, earlier: &Self) -> Self {
        let changed = self
            .0
            .iter()
            .filter(|(name, text)| earlier.0.get(*name) != Some(text));
        Self(
            changed
                .map(|(name, text)| (name.clone(), text.clone()))
                .collect(),
        )
    }

    /// Parses a table into standard JSON. Returns `null` if the table is absent.
    pub(super) fn json(&self, name: &str) -> Result<Value> {
        let Some(text) = self.0.get(name) else {
            return Ok(Value::Null);
        };
        let value = fastjson::parse(text.as_bytes()).ok();
        value
            .and_then(|value| serde_json::from_str(&value.to_standard()).ok())
            .ok_or_else(|| invalid(name))
    }

    /// The configuration of each topic.
    pub(super) fn topics(&self) -> Result<Map<String, Value>> {
        match self
            .json(TOPICS)?
            .get_mut("topicConfigTable")
            .map(Value::take)
        {
            Some(Value::Object(topics)) => Ok(topics),
            _ if self.0.contains_key(TOPICS) => Err(invalid(TOPICS)),
            _ => Ok(Map::new()),
        }
    }

    pub(super) fn offsets(&self) -> Result<ConsumerOffsets> {
        match self.json(OFFSETS)?.get("offsetTable") {
            Some(table) => ConsumerOffsets::deserialize(table).map_err(|_| invalid(OFFSETS)),
            None => Ok(ConsumerOffsets::new()),
        }
    }

    pub(super) fn timer_progress(&self) -> Result<TimerProgress> {
        let progress = Option::<TimerProgress>::deserialize(self.json(TIMERS)?);
        Ok(progress.map_err(|_| invalid(TIMERS))?.unwrap_or_default())
    }

    /// Returns the recorded broker settings. Older recordings have none, but recorded timer
    /// progress implies that the timer wheel was enabled.
    pub(super) fn settings(&self) -> Result<BTreeMap<String, String>> {
        let settings = Option::<BTreeMap<_, _>>::deserialize(self.json(SETTINGS)?);
        let mut settings = settings.map_err(|_| invalid(SETTINGS))?.unwrap_or_default();
        if self.0.contains_key(TIMERS) {
            settings
                .entry(TIMER_WHEEL.to_owned())
                .or_insert_with(|| "true".to_owned());
        }
        Ok(settings)
    }

    /// Returns the next offset to deliver, by delay level.
    pub(super) fn delay_progress(&self) -> Result<BTreeMap<u32, u64>> {
        let table = Option::deserialize(&self.json(DELAYS)?["offsetTable"]);
        Ok(table.map_err(|_| invalid(DELAYS))?.unwrap_or_default())
    }

    /// Returns the tables that a restore writes back exactly as recorded.
    pub(super) fn unchanged_files(&self) -> impl Iterator<Item = (&'static str, String)> {
        [DELAYS, MODES]
            .into_iter()
            .filter_map(|name| Some((name, self.0.get(name)?.clone())))
    }
}

/// The text of `consumerOffset.json`, with the unquoted queue IDs that brokers write.
pub(super) fn offsets_file(offsets: &ConsumerOffsets) -> String {
    let entry = |(id, offset): (&u32, &i64)| {
        (
            ObjectKey::Integer((*id).into()),
            fastjson::Value::Integer(*offset),
        )
    };
    let table = offsets.iter().map(|(key, queues)| {
        (
            key.as_str(),
            fastjson::Value::Object(queues.iter().map(entry).collect()),
        )
    });
    fastjson::Value::object([("offsetTable", fastjson::Value::object(table))]).to_fastjson()
}

/// The number of queues in the configuration of a topic.
pub(super) fn queue_count(topic: &Value) -> u32 {
    let count = topic["readQueueNums"]
        .as_u64()
        .max(topic["writeQueueNums"].as_u64());
    count.and_then(|count| count.try_into().ok()).unwrap_or(0)
}

/// Whether a topic keeps messages after their commit log file has expired.
pub(super) fn is_compacted(topic: &Value) -> bool {
    topic["attributes"]["cleanup.policy"] == "COMPACTION"
}

/// Whether a topic has ordinary queue files.
pub(super) fn has_simple_queues(topic: &Value) -> bool {
    !is_compacted(topic) && topic["attributes"]["queue.type"] != "BatchCQ"
}
