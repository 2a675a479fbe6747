//! Rules for the size, version, storage and endpoints of the cluster.

use crate::fields::StorageMode;
use crate::fields::network::FIRST_NODE_PORT;
use crate::model::full_name;
use crate::rabbitmq::values::{CHART, Values};
use crate::rabbitmq::version::Version;
use crate::rules::Rule;
use crate::rules::shared::{LONGEST_STATEFUL_SET, accepted, because, named, one_if, refused};

pub(super) const REPLICAS_ARE_ODD: Rule<Values> = Rule {
    id: "replicas-are-odd",
    allowed: "1, 3, 5 or 7",
    hint: "use an odd number; an even one tolerates no more failures and can split into \
        halves without a majority",
    check: |subject| {
        let counts = [
            ("replicas", subject.values.replicas),
            ("queues.replicas", subject.values.queues.replicas),
        ];
        counts
            .into_iter()
            .flat_map(|(path, count)| one_if(matches!(count, 2 | 4 | 6), path, count))
            .collect()
    },
    template: r"{{- if has (int .Values.<< section >>) (list 2 4 6) }}
<< section >>|{{ .Values.<< section >> }}
{{- end }}",
    sections: &["replicas", "queues.replicas"],
    examples: &[
        accepted(r#"{"replicas":5,"queues":{"replicas":3}}"#),
        refused(
            r#"{"replicas":4,"queues":{"replicas":2}}"#,
            &["queues.replicas", "replicas"],
        ),
    ],
};

pub(super) const CLUSTER_NEEDS_PERSISTENT_VOLUMES: Rule<Values> = Rule {
    id: "cluster-needs-persistent-volumes",
    allowed: "StorageClass when replicas is above 1",
    hint: "set persistence.storage.mode to StorageClass, or set replicas to 1",
    check: |subject| {
        let values = subject.values;
        let wrong = values.replicas > 1 && values.persistence.storage.mode == StorageMode::EmptyDir;
        because(
            one_if(wrong, "persistence.storage.mode", "EmptyDir"),
            &["replicas"],
        )
    },
    template: r#"{{- if and (gt (int .Values.replicas) 1) (eq .Values.persistence.storage.mode "EmptyDir") }}
persistence.storage.mode|EmptyDir
{{- end }}"#,
    sections: &[""],
    examples: &[
        accepted(r#"{"replicas":1,"persistence":{"storage":{"mode":"EmptyDir"}}}"#),
        refused(
            r#"{"persistence":{"storage":{"mode":"EmptyDir"}}}"#,
            &["persistence.storage.mode"],
        ),
    ],
};

pub(super) const VOLUME_EXCEEDS_FREE_LIMIT: Rule<Values> = Rule {
    id: "volume-exceeds-free-limit",
    allowed: "at least twice tuning.diskFreeLimit",
    hint: "increase the volume size or lower tuning.diskFreeLimit; otherwise the disk alarm \
        blocks publishers",
    check: |subject| {
        let size = &subject.values.persistence.storage.size;
        let half = size.mebibytes().map(|size| size / 2);
        let wrong = half < subject.values.tuning.disk_free_limit.mebibytes();
        because(
            one_if(wrong, "persistence.storage.size", &size.0),
            &["tuning.diskFreeLimit"],
        )
    },
    template: r#"{{- $size := .Values.persistence.storage.size }}
{{- if lt (div (include "<< chart >>.mebibytes" $size) 2) (include "<< chart >>.mebibytes" .Values.tuning.diskFreeLimit | int64) }}
persistence.storage.size|{{ $size }}
{{- end }}"#,
    sections: &[""],
    examples: &[
        accepted(r#"{"persistence":{"storage":{"size":"1Gi"}}}"#),
        refused(
            r#"{"tuning":{"diskFreeLimit":"5Gi"}}"#,
            &["persistence.storage.size"],
        ),
    ],
};

pub(super) const WATERMARK_EXCEEDS_IDLE_MEMORY: Rule<Values> = Rule {
    id: "watermark-exceeds-idle-memory",
    allowed: "a memory high watermark of at least 200Mi",
    hint: "raise the memory limit or tuning.memoryPercent; otherwise even an idle node can \
        block publishers",
    check: |subject| {
        let Some(watermark) = subject.values.watermark_mebibytes() else {
            return Vec::new();
        };
        let found = format!("a watermark of {watermark}Mi");
        because(
            one_if(watermark < 200, "server.resources.limits.memory", found),
            &["tuning.memoryPercent"],
        )
    },
    template: r#"{{- $watermark := include "<< chart >>.watermarkMebibytes" . | int }}
{{- if lt $watermark 200 }}
server.resources.limits.memory|a watermark of {{ $watermark }}Mi
{{- end }}"#,
    sections: &[""],
    examples: &[
        accepted(r#"{"tuning":{"memoryPercent":20}}"#),
        refused(
            r#"{"tuning":{"memoryPercent":19}}"#,
            &["server.resources.limits.memory"],
        ),
    ],
};

pub(super) const KHEPRI_NEEDS_VERSION_4: Rule<Values> = Rule {
    id: "khepri-needs-version-4",
    allowed: "false on version 3.13",
    hint: "upgrade to 4.2 first; a 3.13 cluster that uses Khepri can never be upgraded",
    check: |subject| {
        let values = subject.values;
        let wrong = values.feature_flags.khepri && values.version == Version::V3_13;
        because(one_if(wrong, "featureFlags.khepri", true), &["version"])
    },
    template: r#"{{- if and .Values.featureFlags.khepri (eq .Values.version "3.13") }}
featureFlags.khepri|true
{{- end }}"#,
    sections: &[""],
    examples: &[
        accepted(r#"{"version":"4.0","featureFlags":{"khepri":true}}"#),
        refused(
            r#"{"version":"3.13","featureFlags":{"khepri":true}}"#,
            &["featureFlags.khepri"],
        ),
    ],
};

pub(super) const IMAGE_MATCHES_VERSION: Rule<Values> = Rule {
    id: "image-matches-version",
    allowed: "a tag of the release series that the version field names",
    hint: "set version to match the image, or clear server.image.tag; upgrade checks rely \
        on the version field",
    check: |subject| {
        let (tag, version) = (&subject.values.server.image.tag, subject.values.version);
        let name = tag.strip_prefix('v').unwrap_or(tag);
        // Other tags, such as build numbers, reveal nothing about the version.
        let is_official = matches!(
            name.split(['.', '-', '@']).next(),
            Some("3" | "4" | "5" | "latest" | "alpine" | "management")
        );
        let wrong = is_official && Version::of(name) != Some(version);
        let found = format!("{tag} with version {}", version.name());
        because(one_if(wrong, "server.image.tag", found), &["version"])
    },
    template: r#"{{- $name := trimPrefix "v" .Values.server.image.tag }}
{{- if and (regexMatch "^([345]|latest|alpine|management)([.@-]|$)" $name) (ne (regexFind "^[0-9]+[.][0-9]+" $name) .Values.version) }}
server.image.tag|{{ .Values.server.image.tag }} with version {{ .Values.version }}
{{- end }}"#,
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

pub(super) const CLIENT_VERIFICATION_NEEDS_TLS: Rule<Values> = Rule {
    id: "client-verification-needs-tls",
    allowed: "false without tls.secretName, and with the Web MQTT or Web STOMP plugin",
    hint: "set tls.secretName and remove those plugins, which would accept clients without a \
        certificate, or set tls.verifyClients to false",
    check: |subject| {
        let tls = &subject.values.tls;
        let plugins = subject.values.plugins.join(" ");
        let has_web_socket = plugins.contains("_web_mqtt") || plugins.contains("_web_stomp");
        let wrong = tls.verify_clients && (tls.secret_name.is_empty() || has_web_socket);
        because(
            one_if(wrong, "tls.verifyClients", true),
            &["tls.secretName"],
        )
    },
    template: r#"{{- $hasWebSocket := regexMatch "_web_(mqtt|stomp)" (join " " .Values.plugins) }}
{{- if and .Values.tls.verifyClients (or (empty .Values.tls.secretName) $hasWebSocket) }}
tls.verifyClients|true
{{- end }}"#,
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

pub(super) const NODE_PORTS_ARE_VALID: Rule<Values> = Rule {
    id: "node-ports-are-valid",
    allowed: "0, or a port from 30000 to 32767 that no other field uses",
    hint: "choose another port, or set it to 0 to let Kubernetes assign one",
    check: |subject| {
        let outside = &subject.values.outside;
        let collide = outside.node_port == outside.tls_node_port;
        [
            ("outside.nodePort", outside.node_port),
            ("outside.tlsNodePort", outside.tls_node_port),
        ]
        .into_iter()
        .filter(|(_, port)| *port != 0)
        .flat_map(|(path, port)| one_if(collide || port < FIRST_NODE_PORT, path, port))
        .collect()
    },
    template: r"{{- $port := int .Values.<< section >> }}
{{- if and $port (or (lt $port 30000) (eq (int .Values.outside.nodePort) (int .Values.outside.tlsNodePort))) }}
<< section >>|{{ $port }}
{{- end }}",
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

pub(super) const DEADLINE_COVERS_ESTIMATE: Rule<Values> = Rule {
    id: "deadline-covers-estimate",
    allowed: "0, or at least the estimated duration of the longest operation",
    hint: "set hook.deadlineSeconds to 0 to derive it automatically",
    check: |subject| {
        let (deadline, estimate) = (
            subject.values.deadline_seconds(),
            subject.values.estimate_seconds(),
        );
        let found = format!("{deadline} s with an estimate of {estimate} s");
        one_if(deadline < estimate, "hook.deadlineSeconds", found)
    },
    template: r#"{{- $deadline := include "<< chart >>.deadlineSeconds" . | int }}
{{- $estimate := include "<< chart >>.estimateSeconds" . | int }}
{{- if lt $deadline $estimate }}
hook.deadlineSeconds|{{ $deadline }} s with an estimate of {{ $estimate }} s
{{- end }}"#,
    sections: &[""],
    examples: &[
        accepted(r#"{"hook":{"deadlineSeconds":2040}}"#),
        refused(
            r#"{"hook":{"deadlineSeconds":2039}}"#,
            &["hook.deadlineSeconds"],
        ),
    ],
};

pub(super) const NAMES_FIT: Rule<Values> = Rule {
    id: "names-fit",
    allowed: "StatefulSet names of at most 52 characters",
    hint: "choose a shorter release name; the suffix -rabbitmq is omitted if the name \
        already contains rabbitmq",
    check: |subject| {
        let Some(release) = subject.release else {
            return Vec::new();
        };
        let name = format!("{}-server", full_name(CHART, &release.name));
        let found = format!("{name} with {} characters", name.len());
        one_if(name.len() > LONGEST_STATEFUL_SET, "Release.Name", found)
    },
    template: r#"{{- $name := printf "%s-server" (include "<< chart >>.fullName" .) }}
{{- if gt (len $name) 52 }}
Release.Name|{{ $name }} with {{ len $name }} characters
{{- end }}"#,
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
