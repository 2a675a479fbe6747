//! The rule table of the chart `redis-cluster`.
//!
//! Each rule stands here or in [`rules_of_servers`] twice, in Rust and as a Helm template; its examples are run through both, and the two
//! must find the same in the same words.

use super::outside::last_above;
use super::shards::MOST_SHARDS;
use super::{CHART, DATABASES, Values};
use crate::backup::rules as backup_rules;
use crate::fields::network::LAST_NODE_PORT;
use crate::fields::{AntiAffinity, StorageMode};
use crate::model::full_name;
use crate::monitoring::rules as alerts;
use crate::redis::access_rules;
use crate::redis::backup::{drill_can_decrypt, write_pause_is_possible};
use crate::redis::rules_of_servers;
use crate::rules::Rule;
use crate::rules::schedule;
use crate::rules::shared::{
    self, LONGEST_STATEFUL_SET, NODE_LABEL, accepted, because, hook_annotations, named, one_if,
    refused,
};
use crate::rules::text::text_is_printable;

/// The rules.
pub const RULES: &[Rule<Values>] = &[
    Rule {
        id: "servers-know-themselves",
        allowed: "StorageClass or HostPath, because nodes.conf must survive pod recreation",
        hint: "set persistence.storage.mode to StorageClass; without persistence, a small persistence.storage.size is enough",
        check: |subject| {
            let mode = subject.values.persistence.storage.mode;
            let found = format!("{mode:?}");
            one_if(
                mode == StorageMode::EmptyDir,
                "persistence.storage.mode",
                found,
            )
        },
        template: r#"{{- if eq .Values.persistence.storage.mode "EmptyDir" }}
persistence.storage.mode|EmptyDir
{{- end }}"#,
        sections: &[""],
        examples: &[
            accepted(r#"{"persistence":{"mode":"None","storage":{"size":"64Mi"}}}"#),
            accepted(r#"{"persistence":{"storage":{"mode":"HostPath","hostPath":"/srv"}}}"#),
            refused(
                r#"{"persistence":{"mode":"None","storage":{"mode":"EmptyDir"}}}"#,
                &["persistence.storage.mode"],
            ),
        ],
    },
    Rule {
        id: "replicas-have-other-nodes",
        allowed: "Soft or None when shards have replicas and the node selector matches a single node",
        hint: "set shards.antiAffinity to Soft, or widen server.pod.nodeSelector; otherwise the replicas stay Pending",
        check: |subject| {
            let shards = &subject.values.shards;
            let node = subject.values.server.pod.node_selector.get(NODE_LABEL);
            let found = format!(
                "Hard with all pods on node {}",
                node.map_or("", String::as_str)
            );
            let wrong = shards.anti_affinity == AntiAffinity::Hard
                && shards.replicas_per_shard > 0
                && node.is_some();
            because(
                one_if(wrong, "shards.antiAffinity", found),
                &["server.pod.nodeSelector", "shards.replicasPerShard"],
            )
        },
        template: r#"{{- $label := "kubernetes.io/hostname" }}
{{- if and (eq .Values.shards.antiAffinity "Hard") (gt (int .Values.shards.replicasPerShard) 0) (hasKey .Values.server.pod.nodeSelector $label) }}
shards.antiAffinity|Hard with all pods on node {{ get .Values.server.pod.nodeSelector $label }}
{{- end }}"#,
        sections: &[""],
        examples: &[
            accepted(
                r#"{"shards":{"antiAffinity":"Hard","replicasPerShard":0},"server":{"pod":{"nodeSelector":{"kubernetes.io/hostname":"one"}}}}"#,
            ),
            refused(
                r#"{"shards":{"antiAffinity":"Hard"},"server":{"pod":{"nodeSelector":{"kubernetes.io/hostname":"one"}}}}"#,
                &["shards.antiAffinity"],
            ),
        ],
    },
    Rule {
        id: "volumes-are-kept-alike",
        allowed: "the same as persistence.storage.onUninstall",
        hint: "set persistence.storage.onScaleIn and persistence.storage.onUninstall to the same value; scale-in deletes a shard's StatefulSet, just as uninstall does",
        check: |subject| {
            let storage = &subject.values.persistence.storage;
            let found = format!("{:?}", storage.on_scale_in);
            let wrong = storage.mode == StorageMode::StorageClass
                && storage.on_scale_in != storage.on_uninstall;
            because(
                one_if(wrong, "persistence.storage.onScaleIn", found),
                &["persistence.storage.onUninstall"],
            )
        },
        template: r#"{{- $storage := .Values.persistence.storage }}
{{- if and (eq $storage.mode "StorageClass") (ne $storage.onScaleIn $storage.onUninstall) }}
persistence.storage.onScaleIn|{{ $storage.onScaleIn }}
{{- end }}"#,
        sections: &[""],
        examples: &[
            accepted(
                r#"{"persistence":{"storage":{"onScaleIn":"Delete","onUninstall":"Delete"}}}"#,
            ),
            refused(
                r#"{"persistence":{"storage":{"onScaleIn":"Delete"}}}"#,
                &["persistence.storage.onScaleIn"],
            ),
        ],
    },
    Rule {
        id: "cluster-has-one-database",
        allowed: "1",
        hint: "remove tuning.databases; Redis Cluster supports only database 0",
        check: |subject| {
            let databases = subject.values.tuning.databases;
            one_if(databases != DATABASES, "tuning.databases", databases)
        },
        template: r"{{- $databases := int .Values.tuning.databases }}
{{- if ne $databases 1 }}
tuning.databases|{{ $databases }}
{{- end }}",
        sections: &[""],
        examples: &[
            accepted(r#"{"tuning":{"databases":1}}"#),
            refused(r#"{"tuning":{"databases":16}}"#, &["tuning.databases"]),
        ],
    },
    rules_of_servers::memory_fits(),
    rules_of_servers::volume_holds_data(),
    rules_of_servers::grace_period_covers_stop(),
    rules_of_servers::deadline_covers_estimate(&[
        accepted(r#"{"hook":{"deadlineSeconds":3105}}"#),
        refused(
            r#"{"hook":{"deadlineSeconds":3104}}"#,
            &["hook.deadlineSeconds"],
        ),
        refused(
            r#"{"shards":{"count":4},"hook":{"deadlineSeconds":3105}}"#,
            &["hook.deadlineSeconds"],
        ),
    ]),
    rules_of_servers::threads_are_of_version_6(),
    rules_of_servers::tls_is_of_version_6(),
    rules_of_servers::tls_has_certificates(),
    Rule {
        id: "load-balancers-need-names",
        allowed: "false on versions before 7.0, which cannot redirect clients by host name",
        hint: "use outside.nodePorts instead, or set version to Redis 7.0 or newer",
        check: |subject| {
            let values = subject.values;
            let wrong = values.outside.load_balancers && !values.version.has_hostnames();
            because(one_if(wrong, "outside.loadBalancers", true), &["version"])
        },
        template: r#"{{- if and .Values.outside.loadBalancers (not (include "<< chart >>.implied" . | fromYaml).hasHostnames) }}
outside.loadBalancers|true
{{- end }}"#,
        sections: &[""],
        examples: &[
            accepted(r#"{"outside":{"loadBalancers":true}}"#),
            accepted(r#"{"version":"Valkey 9.1","outside":{"loadBalancers":true}}"#),
            refused(
                r#"{"version":"Redis 6.2","outside":{"loadBalancers":true}}"#,
                &["outside.loadBalancers"],
            ),
        ],
    },
    Rule {
        id: "servers-are-reached-in-one-way",
        allowed: "false while outside.loadBalancers is true, because a server advertises only one endpoint",
        hint: "enable either outside.loadBalancers or outside.nodePorts",
        check: |subject| {
            let outside = &subject.values.outside;
            let wrong = outside.load_balancers && outside.node_ports;
            because(
                one_if(wrong, "outside.nodePorts", true),
                &["outside.loadBalancers"],
            )
        },
        template: r"{{- if and .Values.outside.loadBalancers .Values.outside.nodePorts }}
outside.nodePorts|true
{{- end }}",
        sections: &[""],
        examples: &[
            accepted(r#"{"outside":{"nodePorts":true}}"#),
            refused(
                r#"{"outside":{"loadBalancers":true,"nodePorts":true}}"#,
                &["outside.nodePorts"],
            ),
        ],
    },
    Rule {
        id: "node-ports-reach-the-last-server",
        allowed: "a port range, five ports per shard, that ends at 32767 or lower",
        hint: "choose a lower first port, or lower shards.count",
        check: |subject| {
            let values = subject.values;
            let above = last_above(&values.shards);
            let found = values.outside.first_ports(&values.tls);
            let found = found.map(|(path, first, is_used)| {
                let last = u32::from(first) + above;
                let is_beyond = is_used && last > u32::from(LAST_NODE_PORT);
                because(
                    one_if(is_beyond, path, format!("{first} to {last}")),
                    &["outside.nodePorts", "shards.count"],
                )
            });
            found.concat()
        },
        template: r#"{{- $kind := "<< section >>" }}
{{- $first := get .Values.outside $kind | int }}
{{- $last := add $first (mul 5 (sub (int .Values.shards.count) 1)) (int .Values.shards.replicasPerShard) | int }}
{{- $isUsed := or (eq $kind "firstBusNodePort") (and (eq $kind "firstNodePort") (not .Values.tls.enforced)) (and (eq $kind "firstTlsNodePort") (not (empty .Values.tls.secretName))) }}
{{- if and .Values.outside.nodePorts $isUsed (gt $last 32767) }}
outside.<< section >>|{{ $first }} to {{ $last }}
{{- end }}"#,
        sections: &["firstNodePort", "firstTlsNodePort", "firstBusNodePort"],
        examples: &[
            accepted(r#"{"outside":{"nodePorts":true,"firstBusNodePort":32756}}"#),
            accepted(r#"{"outside":{"firstNodePort":32767}}"#),
            accepted(r#"{"outside":{"nodePorts":true,"firstTlsNodePort":32767}}"#),
            refused(
                r#"{"outside":{"nodePorts":true,"firstBusNodePort":32757}}"#,
                &["outside.firstBusNodePort"],
            ),
            refused(
                r#"{"outside":{"nodePorts":true,"firstNodePort":32697},"shards":{"count":15}}"#,
                &["outside.firstNodePort"],
            ),
            refused(
                r#"{"outside":{"nodePorts":true,"firstTlsNodePort":32757},"tls":{"secretName":"orders-tls"}}"#,
                &["outside.firstTlsNodePort"],
            ),
        ],
    },
    Rule {
        id: "node-ports-of-servers-differ",
        allowed: "client, TLS and cluster bus port ranges that do not overlap; each has five ports per shard",
        hint: "set outside.firstNodePort, outside.firstTlsNodePort and outside.firstBusNodePort further apart",
        check: |subject| {
            let values = subject.values;
            let above = last_above(&values.shards);
            let all = values.outside.first_ports(&values.tls);
            let meets = |place: usize| {
                let (_, first, is_used) = all[place];
                let mut before = all[..place].iter();
                is_used
                    && before.any(|(_, other, is_used)| {
                        *is_used && u32::from(first.abs_diff(*other)) <= above
                    })
            };
            let found = [1, 2].map(|place| {
                let (path, first, _) = all[place];
                because(
                    one_if(
                        meets(place),
                        path,
                        format!("{first} to {}", u32::from(first) + above),
                    ),
                    &["outside.nodePorts", "outside.firstNodePort", "shards.count"],
                )
            });
            found.concat()
        },
        template: r#"{{- $kind := "<< section >>" }}
{{- $outside := .Values.outside }}
{{- $first := get $outside $kind | int }}
{{- $above := add (mul 5 (sub (int .Values.shards.count) 1)) (int .Values.shards.replicasPerShard) | int }}
{{- $hasTls := not (empty .Values.tls.secretName) }}
{{- $others := list }}
{{- if not .Values.tls.enforced }}
{{- $others = append $others (int $outside.firstNodePort) }}
{{- end }}
{{- if and $hasTls (eq $kind "firstBusNodePort") }}
{{- $others = append $others (int $outside.firstTlsNodePort) }}
{{- end }}
{{- $meets := false }}
{{- range $others }}
{{- if and (le (sub . $first | int) $above) (le (sub $first . | int) $above) }}
{{- $meets = true }}
{{- end }}
{{- end }}
{{- if and $outside.nodePorts $meets (or $hasTls (eq $kind "firstBusNodePort")) }}
outside.<< section >>|{{ $first }} to {{ add $first $above }}
{{- end }}"#,
        sections: &["firstTlsNodePort", "firstBusNodePort"],
        examples: &[
            accepted(
                r#"{"outside":{"nodePorts":true},"shards":{"count":64,"replicasPerShard":4},"hook":{"deadlineSeconds":0}}"#,
            ),
            accepted(r#"{"outside":{"nodePorts":true,"firstBusNodePort":30012}}"#),
            accepted(r#"{"outside":{"firstBusNodePort":30000}}"#),
            accepted(
                r#"{"outside":{"nodePorts":true,"firstBusNodePort":30000},"tls":{"secretName":"orders-tls","enforced":true}}"#,
            ),
            refused(
                r#"{"outside":{"nodePorts":true,"firstBusNodePort":30011}}"#,
                &["outside.firstBusNodePort"],
            ),
            refused(
                r#"{"outside":{"nodePorts":true,"firstNodePort":30020,"firstTlsNodePort":30009,"firstBusNodePort":30019},"tls":{"secretName":"orders-tls"}}"#,
                &["outside.firstBusNodePort", "outside.firstTlsNodePort"],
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
        hint: "choose a shorter release name; the suffix -redis-cluster is omitted if the name already contains redis-cluster",
        check: |subject| {
            let Some(release) = subject.release else {
                return Vec::new();
            };
            let last = MOST_SHARDS - 1;
            let name = format!("{}-shard-{last}", full_name(CHART, &release.name));
            one_if(
                name.len() > LONGEST_STATEFUL_SET,
                "Release.Name",
                format!("{name} with {} characters", name.len()),
            )
        },
        template: r#"{{- $name := printf "%s-shard-63" (include "<< chart >>.fullName" .) }}
{{- if gt (len $name) 52 }}
Release.Name|{{ $name }} with {{ len $name }} characters
{{- end }}"#,
        sections: &[""],
        examples: &[
            named("twenty-nine-characters-123456", "{}", &[]),
            named("thirty-characters-123456789-12", "{}", &["Release.Name"]),
            named("redis-cluster-of-forty-three-characters-123", "{}", &[]),
        ],
    },
    rules_of_servers::requests_are_within_limits(),
    rules_of_servers::labels_are_not_owned(),
    shared::annotations_are_not_hooks(
        |subject| {
            let values = subject.values;
            hook_annotations(&[
                ("commonAnnotations", &values.common_annotations),
                ("server.pod.annotations", &values.server.pod.annotations),
                ("outside.annotations", &values.outside.annotations),
                ("hook.annotations", &values.hook.annotations),
            ])
        },
        &[
            "commonAnnotations",
            "server.pod.annotations",
            "outside.annotations",
            "hook.annotations",
        ],
        &[
            accepted(r#"{"commonAnnotations":{"argocd.argoproj.io/sync-wave":"1"}}"#),
            refused(
                r#"{"server":{"pod":{"annotations":{"helm.sh/hook":"pre-install"}}},"outside":{"nodePorts":true,"annotations":{"argocd.argoproj.io/hook":"x"}}}"#,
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
    super::zone_rules::MAJORITY_SURVIVES,
    super::zone_rules::SHARDS_SURVIVE,
    schedule::ranges_ascend(|subject| schedule::descending_range(&subject.values.self_healing)),
    backup_rules::ranges_ascend(|subject| {
        let backup = &subject.values.backup;
        backup_rules::descending_ranges(&backup.common.schedule, Some(&backup.drill.schedule))
    }),
    drill_can_decrypt(|subject| {
        let backup = &subject.values.backup;
        backup.drill.missing_identity(&backup.common)
    }),
    write_pause_is_possible(|subject| {
        let values = subject.values;
        let (shards, job) = (values.shards.count, &values.hook.resources);
        values.backup.impossible_pause(values.version, shards, job)
    }),
];

#[cfg(test)]
mod tests {
    #[test]
    fn each_rule_names_the_paths_of_its_examples_and_no_other_rule_does() {
        crate::rules::tests::examples_hold::<super::Values>();
    }
}
