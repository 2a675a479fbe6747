//! Rules for the size, version, storage and endpoints of the cluster.

use crate::rabbitmq::small_node;
use crate::rabbitmq::values::Values;
use crate::rabbitmq::version::Version;
use crate::rules::common::{self, IS_BELOW_NODE_PORTS, PORT};
use crate::rules::prelude::*;
use crate::rules::shared::{LONGEST_STATEFUL_SET, because, one_if};

pub(super) const IS_VERSION_3: Bool = text("version").is(Version::V3_13.name());
const COUNT: Int = int("{section}");
const STORAGE_MODE: Text = text("persistence.storage.mode");
const SIZE: Text = text("persistence.storage.size");
const FREE_LIMIT: Int = text("tuning.diskFreeLimit").mebibytes();
const WATERMARK: Int = helper("watermarkMebibytes");
const PORTS_COLLIDE: Bool = int("outside.nodePort").equals(&int("outside.tlsNodePort"));
const HAS_WEB_SOCKETS: Bool = json("plugins")
    .encoded()
    .contains(&["_web_mqtt", "_web_stomp"]);

/// Computes the numbers that the rules read with `helper(NAME)`. In the chart, Helm named templates
/// compute the same numbers.
pub(super) fn helpers(values: &Values, name: &str) -> Option<u64> {
    match name {
        "watermarkMebibytes" => values.watermark_mebibytes(),
        "estimateSeconds" => Some(values.estimate_seconds().into()),
        _ => None,
    }
}

pub(super) const REPLICAS_ARE_ODD: Rule = Rule {
    id: "replicas-are-odd",
    allowed: "1, 3, 5 or 7",
    hint: "use an odd number; an even one tolerates no more failures and can split into \
        halves without a majority",
    check: reject(COUNT).when(&[COUNT.is_set(), COUNT.is_even()]),
    sections: &["replicas", "queues.replicas"],
    examples: &[
        accepted(r#"{"replicas":5,"queues":{"replicas":3}}"#),
        refused(
            r#"{"replicas":4,"queues":{"replicas":2}}"#,
            &["queues.replicas", "replicas"],
        ),
    ],
};

pub(super) const CLUSTER_NEEDS_PERSISTENT_VOLUMES: Rule = Rule {
    id: "cluster-needs-persistent-volumes",
    allowed: "StorageClass when replicas is above 1",
    hint: "set persistence.storage.mode to StorageClass, or set replicas to 1",
    check: reject(STORAGE_MODE)
        .when(&[
            int("replicas").above(&number(1)),
            STORAGE_MODE.is("EmptyDir"),
        ])
        .because(&["replicas"]),
    sections: &[""],
    examples: &[
        accepted(r#"{"replicas":1,"persistence":{"storage":{"mode":"EmptyDir"}}}"#),
        refused(
            r#"{"persistence":{"storage":{"mode":"EmptyDir"}}}"#,
            &["persistence.storage.mode"],
        ),
    ],
};

pub(super) const VOLUME_EXCEEDS_FREE_LIMIT: Rule = Rule {
    id: "volume-exceeds-free-limit",
    allowed: "at least twice tuning.diskFreeLimit",
    hint: "increase the volume size or lower tuning.diskFreeLimit; otherwise the disk alarm \
        blocks publishers",
    check: reject(SIZE)
        .when(&[SIZE.mebibytes().below(&FREE_LIMIT.times(&number(2)))])
        .because(&["tuning.diskFreeLimit"]),
    sections: &[""],
    examples: &[
        accepted(r#"{"persistence":{"storage":{"size":"1Gi"}}}"#),
        refused(
            r#"{"tuning":{"diskFreeLimit":"5Gi"}}"#,
            &["persistence.storage.size"],
        ),
    ],
};

pub(super) const WATERMARK_EXCEEDS_IDLE_MEMORY: Rule = Rule {
    id: "watermark-exceeds-idle-memory",
    allowed: "a memory high watermark of at least 200Mi, or a limit of at least 256Mi with the default tuning.memoryPercent",
    hint: "raise the memory limit or tuning.memoryPercent; otherwise even an idle node can \
        block publishers",
    check: report(
        "server.resources.limits.memory",
        message!("a watermark of {}Mi", WATERMARK),
    )
    .when(&[
        WATERMARK.below(&number(small_node::REGULAR_WATERMARK)),
        any(&[
            text("server.resources.limits.memory")
                .mebibytes()
                .below(&number(small_node::MIN_LIMIT)),
            int("tuning.memoryPercent").below(&number(small_node::MIN_PERCENT)),
        ]),
    ])
    .because(&["tuning.memoryPercent"]),
    sections: &[""],
    examples: &[
        accepted(r#"{"tuning":{"memoryPercent":20}}"#),
        accepted(
            r#"{"server":{"resources":{"requests":{"memory":"128Mi"},"limits":{"memory":"256Mi"}}}}"#,
        ),
        refused(
            r#"{"server":{"resources":{"requests":{"memory":"128Mi"},"limits":{"memory":"255Mi"}}}}"#,
            &["server.resources.limits.memory"],
        ),
        refused(
            r#"{"tuning":{"memoryPercent":19}}"#,
            &["server.resources.limits.memory"],
        ),
    ],
};

pub(super) const KHEPRI_NEEDS_VERSION_4: Rule = Rule {
    id: "khepri-needs-version-4",
    allowed: "false on version 3.13",
    hint: "upgrade to 4.2 first; a 3.13 cluster that uses Khepri can never be upgraded",
    check: reject(is_set("featureFlags.khepri"))
        .when(&[is_set("featureFlags.khepri"), IS_VERSION_3])
        .because(&["version"]),
    sections: &[""],
    examples: &[
        accepted(r#"{"version":"4.0","featureFlags":{"khepri":true}}"#),
        refused(
            r#"{"version":"3.13","featureFlags":{"khepri":true}}"#,
            &["featureFlags.khepri"],
        ),
    ],
};

pub(super) const IMAGE_MATCHES_VERSION: Rule = Rule {
    id: "image-matches-version",
    allowed: "a tag of the release series that the version field names",
    hint: "set version to match the image, or clear server.image.tag; upgrade checks rely \
        on the version field",
    check: custom(
        |subject| {
            let values: &Values = subject.typed()?;
            let (tag, version) = (&values.server.image.tag, values.version);
            let name = tag.strip_prefix('v').unwrap_or(tag);
            // Check only tags in the style of the official image. Other tags, such as build numbers,
            // reveal nothing about the version.
            let is_official = matches!(
                name.split(['.', '-', '@']).next(),
                Some("3" | "4" | "5" | "latest" | "alpine" | "management")
            );
            let wrong = is_official && Version::of(name) != Some(version);
            let found = format!("{tag} with version {}", version.name());
            Some(because(
                one_if(wrong, "server.image.tag", found),
                &["version"],
            ))
        },
        r#"{{- $name := trimPrefix "v" .Values.server.image.tag }}
{{- if and (regexMatch "^([345]|latest|alpine|management)([.@-]|$)" $name) (ne (regexFind "^[0-9]+[.][0-9]+" $name) .Values.version) }}
server.image.tag|{{ .Values.server.image.tag }} with version {{ .Values.version }}
{{- end }}"#,
    ),
    sections: &[""],
    examples: &[
        accepted(r#"{"server":{"image":{"tag":"4.3.2-management"}}}"#),
        refused(
            r#"{"server":{"image":{"tag":"4.2.5"}}}"#,
            &["server.image.tag"],
        ),
        refused(
            r#"{"server":{"image":{"tag":"4-management"}}}"#,
            &["server.image.tag"],
        ),
    ],
};

pub(super) const CLIENT_VERIFICATION_NEEDS_TLS: Rule = Rule {
    id: "client-verification-needs-tls",
    allowed: "false without tls.secretName, and with the Web MQTT or Web STOMP plugin",
    hint: "set tls.secretName and remove those plugins, which would accept clients without a \
        certificate, or set tls.verifyClients to false",
    check: reject(is_set("tls.verifyClients"))
        .when(&[
            is_set("tls.verifyClients"),
            any(&[is_set("tls.secretName").not(), HAS_WEB_SOCKETS]),
        ])
        .because(&["tls.secretName"]),
    sections: &[""],
    examples: &[
        accepted(r#"{"tls":{"secretName":"tls","verifyClients":true}}"#),
        refused(
            r#"{"tls":{"secretName":"a","verifyClients":true},"plugins":["rabbitmq_web_mqtt"]}"#,
            &["tls.verifyClients"],
        ),
        refused(r#"{"tls":{"verifyClients":true}}"#, &["tls.verifyClients"]),
    ],
};

pub(super) const NODE_PORTS_ARE_VALID: Rule = Rule {
    id: "node-ports-are-valid",
    allowed: "0, or a port from 30000 to 32767 that no other field uses",
    hint: "choose another port, or set it to 0 to let Kubernetes assign one",
    check: reject(PORT).when(&[PORT.is_set(), any(&[IS_BELOW_NODE_PORTS, PORTS_COLLIDE])]),
    sections: &["outside.nodePort", "outside.tlsNodePort"],
    examples: &[
        accepted(r#"{"outside":{"type":"NodePort","nodePort":30000}}"#),
        refused(
            r#"{"outside":{"type":"NodePort","nodePort":5672}}"#,
            &["outside.nodePort"],
        ),
        refused(
            r#"{"outside":{"type":"NodePort","nodePort":30001,"tlsNodePort":30001}}"#,
            &["outside.nodePort", "outside.tlsNodePort"],
        ),
    ],
};

pub(super) const DEADLINE_COVERS_ESTIMATE: Rule = common::deadline_covers_estimate!(
    helper("estimateSeconds"),
    &[],
    &[
        accepted(r#"{"hook":{"deadlineSeconds":2040}}"#),
        refused(
            r#"{"hook":{"deadlineSeconds":2039}}"#,
            &["hook.deadlineSeconds"],
        ),
    ]
);

pub(super) const NAMES_FIT: Rule = Rule {
    id: "names-fit",
    allowed: "StatefulSet names of at most 52 characters",
    hint: "choose a shorter release name; the suffix -rabbitmq is omitted if the name \
        already contains rabbitmq",
    check: common::name_fits!(message!("{}-server", FULL_NAME), LONGEST_STATEFUL_SET),
    sections: &[""],
    examples: &[
        named("thirty-six-characters-xxxxxxxxxxxxxx", "{}", &[]),
        named(
            "thirty-seven-characters-xxxxxxxxxxxxx",
            "{}",
            &["Release.Name"],
        ),
    ],
};
