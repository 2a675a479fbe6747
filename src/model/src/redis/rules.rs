//! The rule table of the chart `redis`.
//!
//! Each rule stands here or in [`rules_of_servers`] twice, in Rust and as a Helm template; its examples are run through both, and the two
//! must find the same in the same words.

use super::persistence::PersistenceMode;
use super::{CHART, Values, rules_of_servers};
use crate::backup::rules as backup_rules;
use crate::fields::StorageMode;
use crate::fields::network::{FIRST_NODE_PORT, ServiceType};
use crate::model::full_name;
use crate::monitoring::rules as alerts;
use crate::redis::backup::drill_can_decrypt;
use crate::redis::{access_rules, replication};
use crate::rules::Rule;
use crate::rules::schedule;
use crate::rules::shared::{
    self, LONGEST_STATEFUL_SET, above_limits, accepted, because, hook_annotations, named, one_if,
    owned_labels, refused,
};
use crate::rules::text::text_is_printable;

/// The ports of nodes that are asked for, with their fields.
fn node_ports(values: &Values) -> Vec<(&'static str, u16)> {
    let (outside, haproxy) = (&values.outside, &values.haproxy);
    let mut ports = Vec::new();
    if outside.kind == ServiceType::NodePort {
        ports.push(("outside.nodePort", outside.node_port));
        ports.push(("outside.tlsNodePort", outside.tls_node_port));
    }
    if haproxy.enabled && haproxy.service.kind == ServiceType::NodePort {
        ports.push(("haproxy.service.nodePort", haproxy.service.node_port));
        ports.push(("haproxy.service.tlsNodePort", haproxy.service.tls_node_port));
    }
    ports
}

/// The field that says whether a port of nodes is asked for.
fn kind_of(path: &str) -> &'static str {
    if path.starts_with("outside") {
        "outside.type"
    } else {
        "haproxy.service.type"
    }
}

/// The rules.
pub const RULES: &[Rule<Values>] = &[
    rules_of_servers::memory_fits(),
    Rule {
        id: "nothing-kept-needs-no-volume",
        allowed: "EmptyDir while persistence.mode is None",
        hint: "set persistence.storage.mode to EmptyDir, or set persistence.mode to Snapshots, AppendOnly or Both",
        check: |subject| {
            let persistence = &subject.values.persistence;
            let wrong = persistence.mode == PersistenceMode::None
                && persistence.storage.mode != StorageMode::EmptyDir;
            let found = format!("{:?}", persistence.storage.mode);
            because(
                one_if(wrong, "persistence.storage.mode", found),
                &["persistence.mode"],
            )
        },
        template: r#"{{- if and (eq .Values.persistence.mode "None") (ne .Values.persistence.storage.mode "EmptyDir") }}
persistence.storage.mode|{{ .Values.persistence.storage.mode }}
{{- end }}"#,
        sections: &[""],
        examples: &[
            accepted(
                r#"{"persistence":{"mode":"None","storage":{"mode":"EmptyDir","size":"1Mi"}}}"#,
            ),
            accepted(r#"{"persistence":{"mode":"Both","storage":{"mode":"EmptyDir"}}}"#),
            refused(
                r#"{"persistence":{"mode":"None"}}"#,
                &["persistence.storage.mode"],
            ),
        ],
    },
    rules_of_servers::volume_holds_data(),
    rules_of_servers::grace_period_covers_stop(),
    rules_of_servers::deadline_covers_estimate(&[
        accepted(r#"{"hook":{"deadlineSeconds":992}}"#),
        refused(
            r#"{"hook":{"deadlineSeconds":991}}"#,
            &["hook.deadlineSeconds"],
        ),
    ]),
    rules_of_servers::threads_are_of_version_6(),
    rules_of_servers::tls_is_of_version_6(),
    rules_of_servers::tls_has_certificates(),
    Rule {
        id: "node-ports-are-ports-of-nodes",
        allowed: "0, or a port from 30000 to 32767",
        hint: "set the port to 0 to let Kubernetes assign one",
        check: |subject| {
            let ports = node_ports(subject.values).into_iter();
            let wrong = |port| port != 0 && port < FIRST_NODE_PORT;
            ports
                .flat_map(|(path, port)| because(one_if(wrong(port), path, port), &[kind_of(path)]))
                .collect()
        },
        template: r#"{{- $haproxy := .Values.haproxy }}
{{- $port := int .Values.<< section >> }}
{{- $isUsed := ternary (and $haproxy.enabled (eq $haproxy.service.type "NodePort")) (eq .Values.outside.type "NodePort") (hasPrefix "haproxy" "<< section >>") }}
{{- if and $isUsed (ne $port 0) (lt $port 30000) }}
<< section >>|{{ $port }}
{{- end }}"#,
        sections: &[
            "outside.nodePort",
            "outside.tlsNodePort",
            "haproxy.service.nodePort",
            "haproxy.service.tlsNodePort",
        ],
        examples: &[
            accepted(r#"{"outside":{"type":"NodePort","nodePort":30000}}"#),
            accepted(r#"{"outside":{"nodePort":80}}"#),
            accepted(r#"{"haproxy":{"service":{"type":"NodePort","nodePort":80}}}"#),
            refused(
                r#"{"outside":{"type":"NodePort","nodePort":29999,"tlsNodePort":443}}"#,
                &["outside.nodePort", "outside.tlsNodePort"],
            ),
            refused(
                r#"{"haproxy":{"enabled":true,"service":{"type":"NodePort","nodePort":80}}}"#,
                &["haproxy.service.nodePort"],
            ),
        ],
    },
    Rule {
        id: "node-ports-differ",
        allowed: "0, or a port that no other NodePort field uses",
        hint: "choose another port, or set it to 0 to let Kubernetes assign one",
        check: |subject| {
            let ports = node_ports(subject.values);
            let taken = |place: usize, port: u16| {
                let mut before = ports[..place].iter();
                port != 0 && before.any(|(_, other)| *other == port)
            };
            let all = ports.iter().enumerate();
            all.flat_map(|(place, (path, port))| {
                because(one_if(taken(place, *port), path, port), &[kind_of(path)])
            })
            .collect()
        },
        template: r#"{{- $outside := .Values.outside }}
{{- $haproxy := .Values.haproxy }}
{{- $ports := list }}
{{- if eq $outside.type "NodePort" }}
{{- $ports = list (list "outside.nodePort" $outside.nodePort) (list "outside.tlsNodePort" $outside.tlsNodePort) }}
{{- end }}
{{- if and $haproxy.enabled (eq $haproxy.service.type "NodePort") }}
{{- $ports = concat $ports (list (list "haproxy.service.nodePort" $haproxy.service.nodePort) (list "haproxy.service.tlsNodePort" $haproxy.service.tlsNodePort)) }}
{{- end }}
{{- $before := list 0 }}
{{- range $ports }}
{{- $port := last . | int }}
{{- if and (ne $port 0) (has $port $before) (eq (first .) "<< section >>") }}
<< section >>|{{ $port }}
{{- end }}
{{- $before = append $before $port }}
{{- end }}"#,
        sections: &[
            "outside.tlsNodePort",
            "haproxy.service.nodePort",
            "haproxy.service.tlsNodePort",
        ],
        examples: &[
            accepted(r#"{"outside":{"type":"NodePort","nodePort":30001,"tlsNodePort":30002}}"#),
            accepted(r#"{"outside":{"type":"NodePort"}}"#),
            accepted(
                r#"{"outside":{"nodePort":30001},"haproxy":{"enabled":true,"service":{"type":"NodePort","nodePort":30001}}}"#,
            ),
            refused(
                r#"{"outside":{"type":"NodePort","nodePort":30001,"tlsNodePort":30001}}"#,
                &["outside.tlsNodePort"],
            ),
            refused(
                r#"{"outside":{"type":"NodePort","nodePort":30001},"haproxy":{"enabled":true,"service":{"type":"NodePort","nodePort":30002,"tlsNodePort":30001}}}"#,
                &["haproxy.service.tlsNodePort"],
            ),
        ],
    },
    rules_of_servers::configuration_is_not_owned(),
    shared::release_name_makes_services(&[
        named("orders-1", "{}", &[]),
        named("1-orders", "{}", &["Release.Name"]),
        named("shop.orders", "{}", &["Release.Name"]),
    ]),
    Rule {
        id: "names-fit",
        allowed: "StatefulSet names of at most 52 characters",
        hint: "choose a shorter release name; the suffix -redis is omitted if the name already contains redis",
        check: |subject| {
            let Some(release) = subject.release else {
                return Vec::new();
            };
            let name = format!("{}-server", full_name(CHART, &release.name));
            one_if(
                name.len() > LONGEST_STATEFUL_SET,
                "Release.Name",
                format!("{name} with {} characters", name.len()),
            )
        },
        template: r#"{{- $name := printf "%s-server" (include "redis.fullName" .) }}
{{- if gt (len $name) 52 }}
Release.Name|{{ $name }} with {{ len $name }} characters
{{- end }}"#,
        sections: &[""],
        examples: &[
            named("thirty-nine-characters-123456789-123456", "{}", &[]),
            named(
                "forty-characters-23456789-123456789-1234",
                "{}",
                &["Release.Name"],
            ),
            named("redis-of-forty-five-characters-3456789-123456", "{}", &[]),
        ],
    },
    shared::requests_are_within_limits(
        |subject| {
            let values = subject.values;
            let sections = [
                ("server", &values.server.resources),
                ("haproxy", &values.haproxy.resources),
                ("metrics", &values.metrics.resources),
                ("hook", &values.hook.resources),
            ];
            let sections = sections.iter();
            sections
                .flat_map(|(section, resources)| above_limits(section, resources))
                .collect()
        },
        &["server", "haproxy", "metrics", "hook"],
        &[
            accepted(r#"{"server":{"resources":{"requests":{"cpu":2},"limits":{"cpu":"2000m"}}}}"#),
            refused(
                r#"{"server":{"resources":{"requests":{"cpu":3},"limits":{"cpu":"2500m"}}},"haproxy":{"enabled":true,"resources":{"requests":{"memory":"3Gi"}}}}"#,
                &[
                    "haproxy.resources.requests.memory",
                    "server.resources.requests.cpu",
                ],
            ),
        ],
    ),
    shared::labels_are_not_owned(
        |subject| {
            let values = subject.values;
            owned_labels(&[
                ("commonLabels", &values.common_labels),
                ("server.pod.labels", &values.server.pod.labels),
                ("haproxy.pod.labels", &values.haproxy.pod.labels),
                (
                    "metrics.serviceMonitor.labels",
                    &values.metrics.service_monitor.labels,
                ),
                ("hook.labels", &values.hook.labels),
            ])
        },
        &[
            "commonLabels",
            "server.pod.labels",
            "haproxy.pod.labels",
            "metrics.serviceMonitor.labels",
            "hook.labels",
        ],
        &[
            accepted(
                r#"{"commonLabels":{"team":"orders"},"haproxy":{"pod":{"labels":{"a":"b"}}}}"#,
            ),
            refused(
                r#"{"commonLabels":{"midships/cluster":"x"},"server":{"pod":{"labels":{"app.kubernetes.io/name":"x"}}}}"#,
                &[
                    "commonLabels.midships/cluster",
                    "server.pod.labels.app.kubernetes.io/name",
                ],
            ),
        ],
    ),
    shared::annotations_are_not_hooks(
        |subject| {
            let values = subject.values;
            hook_annotations(&[
                ("commonAnnotations", &values.common_annotations),
                ("server.pod.annotations", &values.server.pod.annotations),
                ("outside.annotations", &values.outside.annotations),
                ("haproxy.pod.annotations", &values.haproxy.pod.annotations),
                (
                    "haproxy.service.annotations",
                    &values.haproxy.service.annotations,
                ),
                ("hook.annotations", &values.hook.annotations),
            ])
        },
        &[
            "commonAnnotations",
            "server.pod.annotations",
            "outside.annotations",
            "haproxy.pod.annotations",
            "haproxy.service.annotations",
            "hook.annotations",
        ],
        &[
            accepted(r#"{"commonAnnotations":{"argocd.argoproj.io/sync-wave":"1"}}"#),
            refused(
                r#"{"server":{"pod":{"annotations":{"helm.sh/hook":"pre-install"}}},"outside":{"type":"NodePort","annotations":{"argocd.argoproj.io/hook":"x"}}}"#,
                &[
                    "outside.annotations.argocd.argoproj.io/hook",
                    "server.pod.annotations.helm.sh/hook",
                ],
            ),
        ],
    ),
    rules_of_servers::environment_is_distinct(),
    rules_of_servers::volumes_are_distinct(),
    rules_of_servers::mounted_volumes_exist(),
    rules_of_servers::mounts_are_not_owned(),
    rules_of_servers::network_clients_select(),
    text_is_printable(&[
        accepted(r#"{"commonAnnotations":{"a":"订单\n\tb\\u0085"}}"#),
        refused(
            r#"{"commonAnnotations":{"a":"x\n\u2028b: c"},"tuning":{"configuration":{"hz":"10\u0085    port 1"}}}"#,
            &["commonAnnotations.a", "tuning.configuration.hz"],
        ),
    ]),
    alerts::need_metrics(|subject| {
        alerts::without_metrics(&subject.values.alerts, subject.values.metrics.enabled)
    }),
    alerts::need_recent_samples(|subject| {
        let values = subject.values;
        alerts::slow_scrapes(&values.alerts, &values.metrics.service_monitor)
    }),
    alerts::labels_are_free(|subject| alerts::reserved(&subject.values.alerts)),
    access_rules::bundled_modules_exist(),
    access_rules::disabled_commands_are_optional(),
    access_rules::users_are_valid(|subject| {
        access_rules::invalid_users(&subject.values.authentication, subject.values.version)
    }),
    replication::confirmations_match_role(|subject| {
        subject.values.replication.stale_confirmations()
    }),
    schedule::ranges_ascend(|subject| schedule::descending_range(&subject.values.self_healing)),
    backup_rules::ranges_ascend(|subject| {
        let backup = &subject.values.backup;
        backup_rules::descending_ranges(&backup.common.schedule, Some(&backup.drill.schedule))
    }),
    drill_can_decrypt(|subject| {
        let backup = &subject.values.backup;
        backup.drill.missing_identity(&backup.common)
    }),
];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_rule_names_the_paths_of_its_examples_and_no_other_rule_does() {
        crate::rules::tests::examples_hold::<Values>();
    }
}
