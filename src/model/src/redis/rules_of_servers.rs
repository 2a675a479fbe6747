//! The validation rules that the standalone, Sentinel and Cluster charts share.
//!
//! Templates may use the definitions that all these charts have in `_names.tpl`, such as `dataMegabytes`.

use super::features::{HAS_THREADS, HAS_TLS, VERSION};
use super::server::{LEAST_DATA, MEMORY_BESIDE_DATA};
use super::servers::ServerValues;
use super::small_volume::{COPIES_OF_APPEND_ONLY_FILES, COPIES_OF_SNAPSHOTS};
use crate::rules::prelude::*;
use crate::rules::{RuleTestCase, common, pods, shared};

/// The `redis.conf` directives that users may not set, in addition to those matching [`OWNED_PREFIXES`].
///
/// The chart sets them itself or derives them from fields, or they would break clients, probes or operations.
pub(crate) const OWNED_CONFIGURATION: [&str; 56] = [
    "acl-pubsub-default",
    "aclfile",
    "activedefrag",
    "always-show-logo",
    "aof-load-truncated",
    "aof-use-rdb-preamble",
    "appenddirname",
    "appendfilename",
    "appendfsync",
    "appendonly",
    "auto-aof-rewrite-min-size",
    "auto-aof-rewrite-percentage",
    "bind",
    "bind-source-addr",
    "daemonize",
    "databases",
    "dbfilename",
    "dir",
    "enable-protected-configs",
    "include",
    "io-threads",
    "latency-monitor-threshold",
    "logfile",
    "masterauth",
    "masteruser",
    "maxclients",
    "maxmemory",
    "maxmemory-policy",
    "min-replicas-max-lag",
    "min-replicas-to-write",
    "min-slaves-max-lag",
    "min-slaves-to-write",
    "notify-keyspace-events",
    "pidfile",
    "port",
    "primaryauth",
    "primaryuser",
    "protected-mode",
    "rename-command",
    "replica-priority",
    "replicaof",
    "requirepass",
    "save",
    "shutdown-on-sigint",
    "shutdown-on-sigterm",
    "slaveof",
    "slowlog-log-slower-than",
    "slowlog-max-len",
    "supervised",
    "tcp-keepalive",
    "timeout",
    "unixsocket",
    "unixsocketgroup",
    "unixsocketperm",
    "user",
    "watchdog-period",
];

/// The prefixes of further directives that users may not set, for the same reasons as [`OWNED_CONFIGURATION`].
pub(crate) const OWNED_PREFIXES: [&str; 12] = [
    "cluster-",
    "hash-max-",
    "lazyfree-",
    "loadmodule",
    "rdma-",
    "replica-announce",
    "replica-lazy-",
    "sentinel",
    "slave-",
    "syslog-",
    "tls-",
    "zset-max-",
];

/// The mount paths of the chart's own volumes.
pub(crate) const OWNED_MOUNT_PATHS: [&str; 7] = [
    "/config/password",
    "/config/server",
    "/config/tls",
    "/data",
    "/run/redis",
    "/scripts",
    "/tmp",
];

/// The names of the chart's own volumes.
pub(crate) const OWNED_VOLUMES: [&str; 7] = [
    "certificates",
    "configuration",
    "data",
    "password",
    "run",
    "scripts",
    "temporary",
];

const DATA: Int = helper("dataMegabytes");

/// Computes the numbers that the rules read with `helper(NAME)`. In the chart, Helm named templates compute the same numbers.
pub(crate) fn helpers(values: &impl ServerValues, name: &str) -> Option<u64> {
    match name {
        "dataMegabytes" => values.data_megabytes(),
        "stopSeconds" => Some(values.stop_seconds().into()),
        "estimateSeconds" => Some(values.estimate_seconds().into()),
        _ => None,
    }
}

/// Requires a minimum `maxmemory`, and enough headroom between it and the container's memory limit.
pub(crate) const MEMORY_FITS: Rule = {
    const LIMIT: Text = text("server.resources.limits.memory");
    const FOUND: Text = message!("{} MB of maxmemory with a limit of {}", DATA, LIMIT);
    const TOTAL: Int = DATA.plus(&number(MEMORY_BESIDE_DATA));
    Rule {
        id: "memory-fits",
        allowed: "a maxmemory of at least 16 MB and at most the memory limit minus 24 MB",
        hint: "raise server.resources.limits.memory or change memory.percent",
        check: first_of(&[
            report("memory.percent", FOUND).when(&[int("memory.percent").is_set()]),
            report("server.resources.limits.memory", FOUND),
        ])
        .when(&[any(&[
            DATA.below(&number(LEAST_DATA)),
            TOTAL.above(&LIMIT.mebibytes()),
        ])])
        .because(&["memory.percent", "server.resources.limits.memory"]),
        sections: &[""],
        examples: &[
            accepted(
                r#"{"server":{"resources":{"requests":{"memory":"64Mi"},"limits":{"memory":"64Mi"}}}}"#,
            ),
            refused(
                r#"{"server":{"resources":{"requests":{"memory":"32Mi"},"limits":{"memory":"48Mi"}}},"memory":{"percent":75}}"#,
                &["memory.percent"],
            ),
            refused(
                r#"{"server":{"resources":{"requests":{"memory":"16Mi"},"limits":{"memory":"24Mi"}}}}"#,
                &["server.resources.limits.memory"],
            ),
        ],
    }
};

/// Requires a volume large enough for all copies of the data that coexist during a snapshot or an AOF rewrite.
pub(crate) const VOLUME_HOLDS_DATA: Rule = {
    const MODE: Text = text("persistence.mode");
    const SIZE: Text = text("persistence.storage.size");
    const COPIES: Int = MODE.is("Snapshots").select(
        &number(COPIES_OF_SNAPSHOTS),
        &number(COPIES_OF_APPEND_ONLY_FILES),
    );
    Rule {
        id: "volume-holds-data",
        allowed: "at least 2 times maxmemory with RDB snapshots, or 3 times with AOF, to leave room for rewrites",
        hint: "raise persistence.storage.size or lower memory.percent",
        check: report(
            "persistence.storage.size",
            message!("{} with {} MB of maxmemory", SIZE, DATA),
        )
        .when(&[
            MODE.is("None").not(),
            DATA.times(&COPIES).above(&SIZE.mebibytes()),
        ])
        .because(&[
            "persistence.mode",
            "memory.percent",
            "server.resources.limits.memory",
        ]),
        sections: &[""],
        examples: &[
            accepted(r#"{"persistence":{"storage":{"size":"256Mi"}}}"#),
            refused(
                r#"{"persistence":{"storage":{"size":"255Mi"}}}"#,
                &["persistence.storage.size"],
            ),
            refused(
                r#"{"server":{"resources":{"limits":{"memory":"1025Mi"}}},"persistence":{"storage":{"size":"1Gi"}}}"#,
                &["persistence.storage.size"],
            ),
            accepted(r#"{"memory":{"percent":60},"persistence":{"storage":{"size":"1842Mi"}}}"#),
            accepted(
                r#"{"memory":{"percent":60},"persistence":{"mode":"Snapshots","storage":{"size":"1228Mi"}}}"#,
            ),
            accepted(
                r#"{"persistence":{"storage":{"mode":"HostPath","hostPath":"/srv","size":"1Mi"}}}"#,
            ),
            refused(
                r#"{"memory":{"percent":60},"persistence":{"storage":{"size":"1841Mi"}}}"#,
                &["persistence.storage.size"],
            ),
            refused(
                r#"{"memory":{"percent":60},"persistence":{"mode":"Snapshots","storage":{"size":"1227Mi"}}}"#,
                &["persistence.storage.size"],
            ),
        ],
    }
};

/// Requires a termination grace period long enough for the server to save its data before it is killed.
pub(crate) const GRACE_PERIOD_COVERS_STOP: Rule = {
    const PATH: &str = "server.pod.terminationGracePeriodSeconds";
    const SET: Int = int(PATH);
    const NEEDED: Int = helper("stopSeconds");
    Rule {
        id: "grace-period-covers-stop",
        allowed: "0, or at least 60 seconds plus 1 second per 32 MB of the memory limit",
        hint: "set server.pod.terminationGracePeriodSeconds to 0 to derive it automatically; a server that is killed while saving loses data",
        check: report(PATH, message!("{} s where {} s are needed", SET, NEEDED))
            .when(&[SET.is_set(), SET.below(&NEEDED)])
            .because(&["server.resources.limits.memory"]),
        sections: &[""],
        examples: &[
            accepted(r#"{"server":{"pod":{"terminationGracePeriodSeconds":92}}}"#),
            refused(
                r#"{"server":{"pod":{"terminationGracePeriodSeconds":91}}}"#,
                &["server.pod.terminationGracePeriodSeconds"],
            ),
        ],
    }
};

/// Keeps the status port apart from the other ports of the pods in `sections`. The pod would not start otherwise.
#[must_use]
pub(crate) const fn status_port_is_free(sections: &'static [&'static str]) -> Rule {
    const BASE: Int = int("statusPort");
    const PORT: Int = SECTION
        .is("sentinels")
        .select(&BASE.plus(&number(1)), &BASE);
    const TAKEN: &[&str] = &["6379", "6380", "9121", "16379", "16380", "26379", "26380"];
    const USES_IT: Bool = json("{item}.ports").has_container_port(&PORT);
    const FOUND: Text = message!("containerPort {}", PORT);
    const RULE: Rule = Rule {
        id: "status-port-is-free",
        allowed: "a statusPort (for Sentinels, the next port) that no sidecar uses, and none of ",
        hint: "set statusPort to another port",
        check: group(&[
            reject(BASE).when(&[
                message!("{}", PORT).is_in(TAKEN),
                any(&[
                    SECTION.is("server"),
                    message!("{}", BASE).is_in(TAKEN).not(),
                ]),
            ]),
            each(
                "{section}.pod.sidecars",
                &report("{item}.ports", FOUND).when(&[USES_IT]),
            )
            .because(&["statusPort"]),
            each(
                "{section}.pod.initContainers",
                &report("{item}.ports", FOUND)
                    .when(&[text("{item}.restartPolicy").is("Always"), USES_IT]),
            )
            .because(&["statusPort"]),
        ])
        .listing(TAKEN),
        sections: &[],
        examples: &[
            refused(r#"{"statusPort":9121}"#, &["statusPort"]),
            refused(
                r#"{"server":{"pod":{"sidecars":[{"name":"a","image":"a"},{"name":"b","image":"b","ports":[{"containerPort":9122}]}]}}}"#,
                &["server.pod.sidecars[1].ports"],
            ),
            accepted(
                r#"{"statusPort":1912,"server":{"pod":{"sidecars":[{"name":"a","image":"a","ports":[{"containerPort":9122},{"containerPort":19122}]}]}}}"#,
            ),
            refused(
                r#"{"server":{"pod":{"initContainers":[{"name":"a","image":"a","restartPolicy":"Always","ports":[{"containerPort":9122}]}]}}}"#,
                &["server.pod.initContainers[0].ports"],
            ),
            accepted(
                r#"{"server":{"pod":{"initContainers":[{"name":"a","image":"a","ports":[{"containerPort":9122}]}]}}}"#,
            ),
        ],
    };
    Rule { sections, ..RULE }
}

/// Requires a hook Job deadline of at least the estimated duration of an operation.
#[must_use]
pub(crate) const fn deadline_covers_estimate(examples: &'static [RuleTestCase]) -> Rule {
    const RULE: Rule = common::deadline_covers_estimate!(
        helper("estimateSeconds"),
        &[
            "server.resources.limits.memory",
            "server.pod.startupSeconds"
        ],
        &[]
    );
    Rule { examples, ..RULE }
}

/// Refuses multiple I/O threads before Redis 6.0, which introduced them.
pub(crate) const THREADS_ARE_OF_VERSION_6: Rule = {
    const THREADS: Int = int("tuning.threads");
    Rule {
        id: "threads-are-of-version-6",
        allowed: "1 on versions before 6.0",
        hint: "set tuning.threads to 1, or set version to Redis 6.0 or newer",
        check: report("tuning.threads", message!("{} with {}", THREADS, VERSION))
            .when(&[THREADS.above(&number(1)), HAS_THREADS.not()])
            .because(&["version"]),
        sections: &[""],
        examples: &[
            accepted(r#"{"version":"Redis 6.0","tuning":{"threads":4}}"#),
            accepted(r#"{"version":"Redis 5.0.6"}"#),
            refused(
                r#"{"version":"Redis 5.0.6","tuning":{"threads":4}}"#,
                &["tuning.threads"],
            ),
        ],
    }
};

/// Refuses TLS before Redis 6.0, which introduced it.
pub(crate) const TLS_IS_OF_VERSION_6: Rule = Rule {
    id: "tls-is-of-version-6",
    allowed: "TLS only on version 6.0 or newer",
    hint: "set version to Redis 6.0 or newer, or clear tls.secretName",
    check: report("tls.secretName", message!("a Secret with {}", VERSION))
        .when(&[is_set("tls.secretName"), HAS_TLS.not()])
        .because(&["version"]),
    sections: &[""],
    examples: &[
        accepted(r#"{"version":"Redis 6.0","tls":{"secretName":"certificates"}}"#),
        refused(
            r#"{"version":"Redis 5.0.6","tls":{"secretName":"certificates"}}"#,
            &["tls.secretName"],
        ),
    ],
};

/// Requires a certificate Secret when TLS is enforced.
pub(crate) const TLS_HAS_CERTIFICATES: Rule = Rule {
    examples: &[
        accepted(r#"{"tls":{"secretName":"certificates","enforced":true}}"#),
        refused(r#"{"tls":{"enforced":true}}"#, &["tls.secretName"]),
    ],
    ..common::TLS_HAS_CERTIFICATES
};

/// Refuses `redis.conf` directives that the chart manages.
pub(crate) const CONFIGURATION_IS_NOT_OWNED: Rule = Rule {
    id: "configuration-is-not-owned",
    allowed: "keys that the chart does not manage",
    hint: "remove the key; the chart does not support overriding it",
    check: each_entry(
        "tuning.configuration",
        &reject(KEY).when(&[any(&[
            KEY.is_in(&OWNED_CONFIGURATION),
            KEY.starts_with(&OWNED_PREFIXES),
        ])]),
    ),
    sections: &[""],
    examples: &[
        accepted(
            r#"{"tuning":{"configuration":{"maxmemory-samples":10,"activerehashing":false,"client-output-buffer-limit":"normal 0 0 0"}}}"#,
        ),
        refused(
            r#"{"tuning":{"configuration":{"port":1,"tls-port":2,"maxmemory-samples":10,"loadmodule-config":"x"}}}"#,
            &[
                "tuning.configuration.loadmodule-config",
                "tuning.configuration.port",
                "tuning.configuration.tls-port",
            ],
        ),
    ],
};

/// Refuses resource requests above the container's limits.
pub(crate) const REQUESTS_ARE_WITHIN_LIMITS: Rule = shared::requests_are_within_limits(
    &["server", "metrics", "hook"],
    &[
        accepted(r#"{"server":{"resources":{"requests":{"cpu":2},"limits":{"cpu":"2000m"}}}}"#),
        refused(
            r#"{"server":{"resources":{"requests":{"cpu":3,"memory":"3Gi"},"limits":{"cpu":"2500m"}}}}"#,
            &[
                "server.resources.requests.cpu",
                "server.resources.requests.memory",
            ],
        ),
    ],
);

/// Refuses labels that the chart sets itself.
pub(crate) const LABELS_ARE_NOT_OWNED: Rule = Rule {
    sections: &[
        "commonLabels",
        "persistence.storage.labels",
        "server.pod.labels",
        "metrics.serviceMonitor.labels",
        "hook.labels",
    ],
    examples: &[
        accepted(r#"{"commonLabels":{"team":"orders"},"server":{"pod":{"labels":{"a":"b"}}}}"#),
        refused(
            r#"{"commonLabels":{"midships/cluster":"x"},"server":{"pod":{"labels":{"app.kubernetes.io/name":"x"}}}}"#,
            &[
                "commonLabels.midships/cluster",
                "server.pod.labels.app.kubernetes.io/name",
            ],
        ),
    ],
    ..common::LABELS_ARE_NOT_OWNED
};

/// Refuses duplicate environment variables in the server container, and those that the chart reserves.
pub(crate) const ENVIRONMENT_IS_DISTINCT: Rule = pods::environment_is_distinct!(
    "each name once, no MIDSHIPS_ prefix, and only one of value and valueFrom",
    &["server"],
    &[
        accepted(r#"{"server":{"pod":{"env":[{"name":"TZ","value":"UTC"}]}}}"#),
        refused(
            r#"{"server":{"pod":{"env":[{"name":"TZ","value":"UTC"},{"name":"TZ","value":"CET"},{"name":"MIDSHIPS_X","value":"x"}]}}}"#,
            &["server.pod.env[1]", "server.pod.env[2]"],
        ),
    ]
);

/// Refuses duplicate volume names in the server pod, and those that the chart uses.
pub(crate) const VOLUMES_ARE_DISTINCT: Rule = pods::volumes_are_distinct!(
    &OWNED_VOLUMES,
    &["server"],
    &[
        accepted(r#"{"server":{"pod":{"volumes":[{"name":"extra","emptyDir":{}}]}}}"#),
        refused(
            r#"{"server":{"pod":{"volumes":[{"name":"data","emptyDir":{}}]}}}"#,
            &["server.pod.volumes[0]"],
        ),
    ]
);

/// Requires each extra volume mount to refer to one of the extra volumes.
pub(crate) const MOUNTED_VOLUMES_EXIST: Rule = Rule {
    sections: &["server"],
    examples: &[
        accepted(
            r#"{"server":{"pod":{"volumes":[{"name":"extra","emptyDir":{}}],"volumeMounts":[{"name":"extra","mountPath":"/extra"}]}}}"#,
        ),
        refused(
            r#"{"server":{"pod":{"volumeMounts":[{"name":"extra","mountPath":"/extra"}]}}}"#,
            &["server.pod.volumeMounts[0]"],
        ),
    ],
    ..pods::MOUNTED_VOLUMES_EXIST
};

/// Refuses extra volume mounts at the paths of the chart's own volumes.
pub(crate) const MOUNTS_ARE_NOT_OWNED: Rule = pods::mounts_are_not_owned!(
    &OWNED_MOUNT_PATHS,
    &["server"],
    &[
        accepted(
            r#"{"server":{"pod":{"volumes":[{"name":"extra","emptyDir":{}}],"volumeMounts":[{"name":"extra","mountPath":"/data/extra"}]}}}"#,
        ),
        refused(
            r#"{"server":{"pod":{"volumes":[{"name":"extra","emptyDir":{}}],"volumeMounts":[{"name":"extra","mountPath":"/tmp/"}]}}}"#,
            &["server.pod.volumeMounts[0]"],
        ),
    ]
);

/// Requires a label selector or a CIDR in each NetworkPolicy client.
pub(crate) const NETWORK_CLIENTS_SELECT: Rule = Rule {
    examples: &[
        accepted(
            r#"{"networkPolicy":{"clients":[{"pods":{"app":"shop"}},{"cidr":"10.0.0.0/8"}]}}"#,
        ),
        refused(
            r#"{"networkPolicy":{"clients":[{"pods":{"app":"shop"}},{}]}}"#,
            &["networkPolicy.clients[1]"],
        ),
    ],
    ..common::NETWORK_CLIENTS_SELECT
};

/// Whether a `redis.conf` directive is reserved by the chart.
#[must_use]
pub fn is_owned(key: &str) -> bool {
    let begins = |prefix: &&str| key.starts_with(prefix);
    OWNED_CONFIGURATION.contains(&key) || OWNED_PREFIXES.iter().any(begins)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn owned_names_are_sorted() {
        assert!(OWNED_CONFIGURATION.is_sorted());
        assert!(OWNED_PREFIXES.is_sorted());
        assert!(OWNED_MOUNT_PATHS.is_sorted());
        assert!(OWNED_VOLUMES.is_sorted());
        for key in OWNED_CONFIGURATION {
            let is_prefixed = OWNED_PREFIXES.iter().any(|prefix| key.starts_with(prefix));
            assert!(!is_prefixed, "{key}");
        }
    }
}
