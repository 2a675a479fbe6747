//! The broker properties that can be changed without a restart.

/// The properties that a running broker accepts, each with its default, which is the same from 4.5.0 to 5.5.0.
///
/// Source: RocketMQ's `BrokerConfig` and `MessageStoreConfig` classes; the broker rereads these properties on each use. The chart overrides
/// one default: RocketMQ enables `cleanFileForciblyEnable`, which deletes unread messages when the disk is almost full.
pub(crate) const ONLINE: [(&str, &str); 20] = [
    ("accessMessageInMemoryMaxRatio", "40"),
    ("autoCreateSubscriptionGroup", "true"),
    ("cleanFileForciblyEnable", "false"),
    ("consumerFallbehindThreshold", "17179869184"),
    ("deleteCommitLogFilesInterval", "100"),
    ("deleteWhen", "04"),
    ("disableConsumeIfConsumerReadSlowly", "false"),
    ("diskMaxUsedSpaceRatio", "75"),
    ("fileReservedTime", "72"),
    ("flushCommitLogLeastPages", "4"),
    ("flushIntervalCommitLog", "500"),
    ("longPollingEnable", "true"),
    ("maxTransferBytesOnMessageInDisk", "65536"),
    ("maxTransferBytesOnMessageInMemory", "262144"),
    ("maxTransferCountOnMessageInDisk", "8"),
    ("maxTransferCountOnMessageInMemory", "32"),
    ("osPageCacheBusyTimeOutMills", "1000"),
    ("slaveReadEnable", "true"),
    ("transactionCheckMax", "15"),
    ("transactionTimeOut", "6000"),
];

/// The names of the broker properties that can change without a restart, joined by spaces for the
/// templates.
#[must_use]
pub fn online_keys() -> String {
    let keys: Vec<&str> = ONLINE.iter().map(|(key, _)| *key).collect();
    keys.join(" ")
}

#[cfg(test)]
mod tests;
