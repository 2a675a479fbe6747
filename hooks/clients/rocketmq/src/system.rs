//! Identifies the system topics and groups that RocketMQ creates itself.
//!
//! Sources: `TopicValidator`, `MixAll` and `TransactionalMessageUtil` in RocketMQ 4.5.0 to 5.5.0.

/// The prefix of a consumer group's retry topic.
pub const RETRY_PREFIX: &str = "%RETRY%";

/// The prefix of a consumer group's dead-letter topic.
pub const DEAD_LETTER_PREFIX: &str = "%DLQ%";

/// The system topics with fixed names, across all versions.
const TOPICS: [&str; 13] = [
    "TBW102",
    "SCHEDULE_TOPIC_XXXX",
    "BenchmarkTest",
    "RMQ_SYS_TRANS_HALF_TOPIC",
    "RMQ_SYS_TRACE_TOPIC",
    "RMQ_SYS_TRANS_OP_HALF_TOPIC",
    "TRANS_CHECK_MAX_TIME_TOPIC",
    "SELF_TEST_TOPIC",
    "OFFSET_MOVED_EVENT",
    "CHECKPOINT_TOPIC",
    "RMQ_SYS_ROCKSDB_TRANS_HALF_TOPIC",
    "RMQ_SYS_ROCKSDB_TRANS_OP_HALF_TOPIC",
    "DefaultHeartBeatSyncerTopic",
];
/// The prefix of further system topics.
const TOPIC_PREFIX: &str = "rmq_sys_";
/// The suffix that turns a cluster name into the name of its reply topic.
const REPLIES: &str = "_REPLY_TOPIC";

/// The groups that RocketMQ's brokers, tools and clients create themselves.
const GROUPS: [&str; 13] = [
    "DEFAULT_CONSUMER",
    "DEFAULT_PRODUCER",
    "TOOLS_CONSUMER",
    "SCHEDULE_CONSUMER",
    "FILTERSRV_CONSUMER",
    "__MONITOR_CONSUMER",
    "CLIENT_INNER_PRODUCER",
    "SELF_TEST_P_GROUP",
    "SELF_TEST_C_GROUP",
    "CID_ONS-HTTP-PROXY",
    "CID_ONSAPI_PERMISSION",
    "CID_ONSAPI_OWNER",
    "CID_ONSAPI_PULL",
];
/// The prefix of further system groups.
const GROUP_PREFIX: &str = "CID_RMQ_SYS_";

/// The prefix of the topics that `helm test` creates and deletes. Their names are never used again.
pub const CHECK_PREFIX: &str = "midships-check-";

/// Whether this is the name of a temporary topic or group that `helm test` creates.
#[must_use]
pub fn is_temporary(name: &str) -> bool {
    name.contains(CHECK_PREFIX)
}

/// Whether RocketMQ creates this group itself.
#[must_use]
pub fn is_system_group(group: &str) -> bool {
    GROUPS.contains(&group) || group.starts_with(GROUP_PREFIX)
}

/// Whether RocketMQ creates this topic itself.
///
/// RocketMQ creates a system topic named after each cluster and each broker, so `is_their_name`
/// must return whether a name is that of a cluster or a broker. A retry or dead-letter topic is a
/// system topic if its group is a system group.
pub fn is_system_topic(topic: &str, is_their_name: impl Fn(&str) -> bool) -> bool {
    let group = [RETRY_PREFIX, DEAD_LETTER_PREFIX]
        .iter()
        .find_map(|prefix| topic.strip_prefix(prefix));
    TOPICS.contains(&topic)
        || topic.starts_with(TOPIC_PREFIX)
        || is_their_name(topic)
        || topic.strip_suffix(REPLIES).is_some_and(&is_their_name)
        || group.is_some_and(is_system_group)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_the_product_makes_is_told_from_the_users() {
        let is_system =
            |topic: &str| is_system_topic(topic, |name| ["shop", "shop-broker-0"].contains(&name));
        for topic in [
            "shop",
            "shop-broker-0",
            "shop_REPLY_TOPIC",
            "rmq_sys_wheel_timer",
            "SCHEDULE_TOPIC_XXXX",
            "%RETRY%TOOLS_CONSUMER",
            "%DLQ%CID_RMQ_SYS_TRANS",
        ] {
            assert!(is_system(topic), "{topic}");
        }
        for topic in [
            "orders",
            "%RETRY%billing",
            "%DLQ%billing",
            "other_REPLY_TOPIC",
        ] {
            assert!(!is_system(topic), "{topic}");
        }
        assert!(is_system_group("CID_RMQ_SYS_TRANS") && is_system_group("TOOLS_CONSUMER"));
        assert!(!is_system_group("billing"));
    }
}
