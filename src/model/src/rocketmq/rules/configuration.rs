//! Rules for the properties of brokers and proxies that the chart manages.

use crate::rules::prelude::*;

/// The broker properties that the chart manages, in addition to those that start with `storePath`.
pub(crate) const OWNED_CONFIGURATION: [&str; 31] = [
    "allAckInSyncStateSet",
    "bindAddress",
    "brokerClusterName",
    "brokerId",
    "brokerIP1",
    "brokerIP2",
    "brokerName",
    "brokerPermission",
    "brokerRole",
    "controllerAddr",
    "enableControllerMode",
    "enableDLegerCommitLog",
    "enableShutdownGracefully",
    "fastListenPort",
    "fetchNamesrvAddrByAddressServer",
    "fetchNameSrvAddrByDnsLookup",
    "flushDiskType",
    "haListenPort",
    "haMasterAddress",
    "listenPort",
    "mappedFileSizeCommitLog",
    "mappedFileSizeTimerLog",
    "maxHashSlotNum",
    "maxIndexNum",
    "namesrvAddr",
    "registerNameServerPeriod",
    "rocketmqHome",
    "shutdownWaitTimeSeconds",
    "timerWheelEnable",
    "updateNameServerAddrPeriod",
    "useTLS",
];

/// The ACL properties of brokers and proxies, which users may not set.
///
/// The `accessControl` fields manage ACL. Enabling the ACL of versions before 5.3.0 directly would lock replicas and the hook out of a
/// master.
pub(crate) const ACCESS_CONFIGURATION: [&str; 12] = [
    "aclEnable",
    "authConfigPath",
    "authenticationEnabled",
    "authenticationMetadataProvider",
    "authenticationProvider",
    "authorizationEnabled",
    "authorizationMetadataProvider",
    "authorizationProvider",
    "enableACL",
    "initAuthenticationUser",
    "innerClientAuthenticationCredentials",
    "migrateAuthFromV1Enabled",
];

/// The proxy properties that the chart manages.
pub(crate) const OWNED_PROXY_CONFIGURATION: [&str; 20] = [
    "brokerConfigPath",
    "enableAclRpcHookForClusterMode",
    "grpcServerPort",
    "grpcShutdownTimeSeconds",
    "heartbeatSyncerTopicClusterName",
    "localServeAddr",
    "namesrvAddr",
    "namesrvDomain",
    "namesrvDomainSubgroup",
    "proxyClusterName",
    "proxyMode",
    "proxyName",
    "remotingAccessAddr",
    "remotingListenPort",
    "rocketMQClusterName",
    "rocketmqHome",
    "tlsCertPath",
    "tlsKeyPath",
    "tlsTestModeEnable",
    "useEndpointPortFromRequest",
];

/// The broker and proxy properties that the chart manages while metrics are enabled.
pub(crate) const METRICS_CONFIGURATION: [&str; 3] = [
    "metricsExporterType",
    "metricsPromExporterHost",
    "metricsPromExporterPort",
];

pub(super) const METRICS_ARE_SET_ONCE: Rule = Rule {
    id: "metrics-are-set-once",
    allowed: "no metrics exporter keys while metrics.enabled is true",
    hint: "remove the key, or set metrics.enabled to false to configure a different exporter",
    check: each_entry(
        "{section}.configuration",
        &reject(KEY).when(&[is_set("metrics.enabled"), KEY.is_in(&METRICS_CONFIGURATION)]),
    )
    .because(&["metrics.enabled"]),
    sections: &["brokers", "proxy"],
    examples: &[
        accepted(r#"{"brokers":{"configuration":{"metricsExporterType":"OTLP_GRPC"}}}"#),
        refused(
            r#"{"metrics":{"enabled":true},"brokers":{"configuration":{"metricsExporterType":"LOG"}}}"#,
            &["brokers.configuration.metricsExporterType"],
        ),
    ],
};

pub(super) const CONFIGURATION_IS_NOT_OWNED: Rule = Rule {
    id: "configuration-is-not-owned",
    allowed: "keys that the chart does not manage",
    hint: "remove the key; the chart does not support overriding it",
    check: each_entry(
        "brokers.configuration",
        &reject(KEY).when(&[any(&[
            KEY.is_in(&OWNED_CONFIGURATION),
            KEY.starts_with(&["storePath"]),
        ])]),
    ),
    sections: &[""],
    examples: &[
        accepted(
            r#"{"brokers":{"configuration":{"autoCreateTopicEnable":true,"fileReservedTime":48}}}"#,
        ),
        refused(
            r#"{"brokers":{"configuration":{"namesrvAddr":"a:9876","brokerId":1,"fileReservedTime":48}}}"#,
            &[
                "brokers.configuration.brokerId",
                "brokers.configuration.namesrvAddr",
            ],
        ),
    ],
};

pub(super) const PROXY_CONFIGURATION_IS_NOT_OWNED: Rule = Rule {
    id: "proxy-configuration-is-not-owned",
    allowed: "keys that the chart does not manage",
    hint: "remove the key; the chart does not support overriding it",
    check: each_entry(
        "proxy.configuration",
        &reject(KEY).when(&[KEY.is_in(&OWNED_PROXY_CONFIGURATION)]),
    ),
    sections: &[""],
    examples: &[
        accepted(r#"{"proxy":{"enabled":true,"configuration":{"maxMessageSize":8388608}}}"#),
        refused(
            r#"{"proxy":{"enabled":true,"configuration":{"grpcServerPort":80,"maxMessageSize":1,"namesrvAddr":"a:1"}}}"#,
            &[
                "proxy.configuration.grpcServerPort",
                "proxy.configuration.namesrvAddr",
            ],
        ),
    ],
};

pub(super) const ACCESS_CONTROL_IS_SET_ONCE: Rule = Rule {
    id: "access-control-is-set-once",
    allowed: "keys other than ACL settings",
    hint: "remove the key; set accessControl.secretName and accessControl.enforced instead",
    check: each_entry(
        "{section}.configuration",
        &reject(KEY).when(&[KEY.is_in(&ACCESS_CONFIGURATION)]),
    ),
    sections: &["brokers", "proxy"],
    examples: &[
        accepted(r#"{"brokers":{"configuration":{"traceTopicEnable":true}}}"#),
        refused(
            r#"{"brokers":{"configuration":{"aclEnable":true,"authenticationEnabled":true}}}"#,
            &[
                "brokers.configuration.aclEnable",
                "brokers.configuration.authenticationEnabled",
            ],
        ),
        refused(
            r#"{"proxy":{"enabled":true,"configuration":{"innerClientAuthenticationCredentials":"{}"}}}"#,
            &["proxy.configuration.innerClientAuthenticationCredentials"],
        ),
    ],
};
