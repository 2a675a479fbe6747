//! Keys of the broker's configuration that a running broker takes, so that a change of them restarts nothing.

/// The keys, each with what a broker has where nobody sets it: the same from 4.5.0 to 5.5.0. Source: the classes
/// `BrokerConfig` and `MessageStoreConfig` of the product, whose values of these keys are read anew at each use. One is the
/// chart's own: with `cleanFileForciblyEnable`, which is the product's default, a broker whose disk is almost full deletes
/// messages that nobody has read yet.
pub const ONLINE: [(&str, &str); 20] = [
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

/// Whether a running broker takes a key.
#[must_use]
pub fn is_online(key: &str) -> bool {
    ONLINE.iter().any(|(online, _)| *online == key)
}

/// The keys, joined by spaces, as templates read them.
#[must_use]
pub fn online_keys() -> String {
    let keys: Vec<&str> = ONLINE.iter().map(|(key, _)| *key).collect();
    keys.join(" ")
}

#[cfg(test)]
mod tests;
