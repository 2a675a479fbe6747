//! Rules for the declared topology. Helm does not fill in the defaults of list entries, so the templates repeat them.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use crate::rabbitmq::arguments::takes_integer;
use crate::rabbitmq::security::HOOK_USER;
use crate::rabbitmq::topology::{DEFAULT_VHOST, DestinationType, Topology};
use crate::rabbitmq::values::Values;
use crate::rabbitmq::version::Version;
use crate::rules::shared::{accepted, one_if, refused};
use crate::rules::{Rule, Violation};

/// An entry of any topology list, for the rules that apply to several lists.
struct Entry {
    list: &'static str,
    index: usize,
    fields: Value,
}

impl Entry {
    fn text(&self, field: &str) -> &str {
        self.fields[field].as_str().unwrap_or_default()
    }

    fn path(&self) -> String {
        format!("topology.{}[{}]", self.list, self.index)
    }

    fn violation(&self, field: &str) -> Violation {
        Violation::new(format!("{}.{field}", self.path()), self.text(field))
    }
}

fn entries(values: &Values, lists: &'static [&'static str]) -> impl Iterator<Item = Entry> + use<> {
    let topology = json!(values.topology);
    lists.iter().flat_map(move |&list| {
        let items = topology[list].as_array().cloned().unwrap_or_default();
        items
            .into_iter()
            .enumerate()
            .map(move |(index, fields)| Entry {
                list,
                index,
                fields,
            })
    })
}

const NAMED: &[&str] = &[
    "vhosts",
    "users",
    "permissions",
    "policies",
    "exchanges",
    "queues",
    "federationUpstreams",
    "topicPermissions",
    "shovels",
];
const IN_A_VHOST: &[&str] = &[
    "permissions",
    "policies",
    "exchanges",
    "queues",
    "bindings",
    "federationUpstreams",
    "topicPermissions",
    "shovels",
];
const WITH_A_USER: &[&str] = &["permissions", "topicPermissions"];
const WITH_A_PLUGIN: &[&str] = &["exchanges", "policies", "federationUpstreams", "shovels"];
const WITH_ARGUMENTS: &[&str] = &["policies", "queues"];

pub(super) fn exists(topology: &Topology, kind: DestinationType, vhost: &str, name: &str) -> bool {
    match kind {
        DestinationType::Queue => topology
            .queues
            .iter()
            .any(|queue| queue.name == name && queue.vhost == vhost),
        DestinationType::Exchange => {
            matches!(
                name.strip_prefix("amq."),
                Some("direct" | "fanout" | "headers" | "match" | "topic")
            ) || name.starts_with("amq.rabbitmq.")
                || topology
                    .exchanges
                    .iter()
                    .any(|exchange| exchange.name == name && exchange.vhost == vhost)
        }
    }
}

pub(super) const TOPOLOGY_ENTRIES_ARE_UNIQUE: Rule<Values> = Rule {
    id: "topology-entries-are-unique",
    allowed: "one entry per name and virtual host",
    hint: "remove or rename the duplicate",
    check: |subject| {
        let mut seen = BTreeSet::new();
        entries(subject.values, NAMED)
            .filter_map(|entry| {
                let field = if matches!(entry.list, "permissions" | "topicPermissions") {
                    "user"
                } else {
                    "name"
                };
                let exchange = if field == "user" {
                    entry.text("exchange")
                } else {
                    ""
                };
                let key = [entry.list, entry.text("vhost"), entry.text(field), exchange]
                    .map(str::to_owned);
                (!seen.insert(key)).then(|| entry.violation(field))
            })
            .collect()
    },
    template: r#"{{- $seen := dict }}
{{- $field := ternary "user" "name" (eq "<< section >>" "permissions" "topicPermissions") }}
{{- range $index, $entry := .Values.topology.<< section >> }}
{{- $key := list (default "/" .vhost) (get $entry $field) (and (eq $field "user") .exchange) | toJson }}
{{- if hasKey $seen $key }}
topology.<< section >>[{{ $index }}].{{ $field }}|{{ get $entry $field }}
{{- end }}
{{- $_ := set $seen $key true }}
{{- end }}"#,
    sections: NAMED,
    examples: &[
        accepted(
            r#"{"topology":{"vhosts":[{"name":"a"}],
                "queues":[{"name":"a"},{"name":"a","vhost":"a"}]}}"#,
        ),
        refused(
            r#"{"topology":{"queues":[{"name":"a"},{"name":"a","vhost":"/"}]}}"#,
            &["topology.queues[1].name"],
        ),
    ],
};

pub(super) const VHOSTS_ARE_DECLARED: Rule<Values> = Rule {
    id: "vhosts-are-declared",
    allowed: "/ or a name in topology.vhosts",
    hint: "correct the name, or add the virtual host to topology.vhosts",
    check: |subject| {
        let vhosts = &subject.values.topology.vhosts;
        entries(subject.values, IN_A_VHOST)
            .filter(|entry| {
                let name = entry.text("vhost");
                name != DEFAULT_VHOST && vhosts.iter().all(|vhost| vhost.name != name)
            })
            .map(|entry| entry.violation("vhost"))
            .collect()
    },
    template: r#"{{- $declared := dict "/" true }}
{{- range .Values.topology.vhosts }}{{ $_ := set $declared .name true }}{{ end }}
{{- range $index, $_ := .Values.topology.<< section >> }}
{{- if not (hasKey $declared (default "/" .vhost)) }}
topology.<< section >>[{{ $index }}].vhost|{{ .vhost }}
{{- end }}
{{- end }}"#,
    sections: IN_A_VHOST,
    examples: &[
        accepted(r#"{"topology":{"exchanges":[{"name":"a"}]}}"#),
        refused(
            r#"{"topology":{"exchanges":[{"name":"a","vhost":"shop"}]}}"#,
            &["topology.exchanges[0].vhost"],
        ),
    ],
};

pub(super) const USERS_ARE_DECLARED: Rule<Values> = Rule {
    id: "users-are-declared",
    allowed: "a name in topology.users",
    hint: "correct the name, or add the user to topology.users; the administrator needs no \
        entry",
    check: |subject| {
        let users = &subject.values.topology.users;
        entries(subject.values, WITH_A_USER)
            .filter(|entry| users.iter().all(|user| user.name != entry.text("user")))
            .map(|entry| entry.violation("user"))
            .collect()
    },
    template: r"{{- $declared := dict }}
{{- range .Values.topology.users }}{{ $_ := set $declared .name true }}{{ end }}
{{- range $index, $_ := .Values.topology.<< section >> }}
{{- if not (hasKey $declared .user) }}
topology.<< section >>[{{ $index }}].user|{{ .user }}
{{- end }}
{{- end }}",
    sections: WITH_A_USER,
    examples: &[
        accepted(
            r#"{"topology":{"users":[{"name":"a","secretName":"a"}],
                "permissions":[{"user":"a"}]}}"#,
        ),
        refused(
            r#"{"topology":{"permissions":[{"user":"a"}]}}"#,
            &["topology.permissions[0].user"],
        ),
    ],
};

pub(super) const BINDING_ENDS_ARE_DECLARED: Rule<Values> = Rule {
    id: "binding-ends-are-declared",
    allowed: "an exchange or queue that is declared in the binding's virtual host, or a \
        built-in exchange",
    hint: "correct the name, vhost or destinationType, or add the object to \
        topology.exchanges or topology.queues",
    check: |subject| {
        let topology = &subject.values.topology;
        let mut violations = Vec::new();
        for (index, binding) in topology.bindings.iter().enumerate() {
            for (field, kind, name) in [
                ("source", DestinationType::Exchange, &binding.source),
                (
                    "destination",
                    binding.destination_type,
                    &binding.destination,
                ),
            ] {
                if !exists(topology, kind, &binding.vhost, name) {
                    let path = format!("topology.bindings[{index}].{field}");
                    violations.push(Violation::new(path, name));
                }
            }
        }
        violations
    },
    template: r#"{{- $declared := dict }}
{{- range $kind, $list := dict "exchange" .Values.topology.exchanges "queue" .Values.topology.queues }}
{{- range $list }}{{ $_ := set $declared (list $kind (default "/" .vhost) .name | toJson) true }}{{ end }}
{{- end }}
{{- range $index, $binding := .Values.topology.bindings }}
{{- range $field, $kind := dict "source" "exchange" "destination" (default "queue" .destinationType) }}
{{- $name := get $binding $field }}
{{- $builtIn := and (eq $kind "exchange") (regexMatch "^amq[.](direct|fanout|headers|match|topic|rabbitmq[.].*)$" $name) }}
{{- if not (or $builtIn (hasKey $declared (list $kind (default "/" $binding.vhost) $name | toJson))) }}
topology.bindings[{{ $index }}].{{ $field }}|{{ $name }}
{{- end }}
{{- end }}
{{- end }}"#,
    sections: &[""],
    examples: &[
        accepted(
            r#"{"topology":{"queues":[{"name":"a"}],
                "bindings":[{"source":"amq.topic","destination":"a"}]}}"#,
        ),
        refused(
            r#"{"topology":{"queues":[{"name":"a"}],"exchanges":[{"name":"b"}],
                "bindings":[{"source":"a","destination":"b"}]}}"#,
            &[
                "topology.bindings[0].destination",
                "topology.bindings[0].source",
            ],
        ),
    ],
};

pub(super) const USERNAMES_ARE_NOT_RESERVED: Rule<Values> = Rule {
    id: "usernames-are-not-reserved",
    allowed: "a name that neither the internal user midships nor the administrator already has",
    hint: "choose another name",
    check: |subject| {
        let admin = subject.values.authentication.username.as_str();
        entries(subject.values, &["users"])
            .filter(|entry| [HOOK_USER, admin].contains(&entry.text("name")))
            .map(|entry| entry.violation("name"))
            .chain(one_if(admin == HOOK_USER, "authentication.username", admin))
            .collect()
    },
    template: r#"{{- if eq .Values.authentication.username "midships" }}
authentication.username|midships
{{- end }}
{{- range $index, $_ := .Values.topology.users }}
{{- if eq .name "midships" $.Values.authentication.username }}
topology.users[{{ $index }}].name|{{ .name }}
{{- end }}
{{- end }}"#,
    sections: &[""],
    examples: &[
        accepted(r#"{"authentication":{"username":"root"}}"#),
        refused(
            r#"{"authentication":{"username":"midships"}}"#,
            &["authentication.username"],
        ),
        refused(
            r#"{"topology":{"users":[{"name":"admin","secretName":"a"}]}}"#,
            &["topology.users[0].name"],
        ),
    ],
};

pub(super) const NAMES_ARE_NOT_RESERVED: Rule<Values> = Rule {
    id: "names-are-not-reserved",
    allowed: "a name of at most 255 bytes that does not begin with amq.",
    hint: "choose another name; built-in exchanges can be bound without declaring them",
    check: |subject| {
        entries(subject.values, &["exchanges", "queues"])
            .filter(|entry| {
                entry.text("name").starts_with("amq.") || entry.text("name").len() > 255
            })
            .map(|entry| entry.violation("name"))
            .collect()
    },
    template: r#"{{- range $index, $_ := .Values.topology.<< section >> }}
{{- if or (hasPrefix "amq." .name) (gt (len .name) 255) }}
topology.<< section >>[{{ $index }}].name|{{ .name }}
{{- end }}
{{- end }}"#,
    sections: &["exchanges", "queues"],
    examples: &[
        accepted(r#"{"topology":{"queues":[{"name":"amqp"}]}}"#),
        refused(
            r#"{"topology":{"exchanges":[{"name":"amq.topic"}]}}"#,
            &["topology.exchanges[0].name"],
        ),
    ],
};

pub(super) const ARGUMENTS_ARE_INTEGERS: Rule<Values> = Rule {
    id: "arguments-are-integers",
    allowed: "a non-negative integer, or -1 for no delivery limit",
    hint: "write durations in milliseconds and sizes in bytes, without a unit",
    check: |subject| {
        let mut violations = Vec::new();
        for entry in entries(subject.values, WITH_ARGUMENTS) {
            for field in ["arguments", "definition"] {
                for (key, value) in entry.fields[field].as_object().into_iter().flatten() {
                    let is_unlimited = key.ends_with("delivery-limit") && *value == -1;
                    if takes_integer(key) && !value.is_u64() && !is_unlimited {
                        let path = format!("{}.{field}.{key}", entry.path());
                        violations.push(Violation::new(path, value.to_string().trim_matches('"')));
                    }
                }
            }
        }
        violations
    },
    template: r#"{{- $field := ternary "definition" "arguments" (eq "<< section >>" "policies") }}
{{- $keys := include "<< chart >>.integerArguments" . | splitList " " }}
{{- range $index, $entry := .Values.topology.<< section >> }}
{{- range $key, $value := get $entry $field | default (dict) }}
{{- $text := toRawJson $value | trimAll `"` }}
{{- if and (has (trimPrefix "x-" $key) $keys) (not (regexMatch "^[+]?[0-9]+$" $text)) (not (and (hasSuffix "delivery-limit" $key) (eq $text "-1"))) }}
topology.<< section >>[{{ $index }}].{{ $field }}.{{ $key }}|{{ $text }}
{{- end }}
{{- end }}
{{- end }}"#,
    sections: WITH_ARGUMENTS,
    examples: &[
        accepted(
            r#"{"topology":{"queues":[{"name":"a",
                "arguments":{"x-message-ttl":86400000,"x-max-length":"5","x-delivery-limit":-1}}]}}"#,
        ),
        refused(
            r#"{"topology":{"queues":[{"name":"a","arguments":{"x-message-ttl":"60s"}}]}}"#,
            &["topology.queues[0].arguments.x-message-ttl"],
        ),
    ],
};

pub(super) const QUEUE_TYPE_IS_CONSISTENT: Rule<Values> = Rule {
    id: "queue-type-is-consistent",
    allowed: "the same value as the queue's type field, which defaults to quorum",
    hint: "remove the argument and set type instead",
    check: |subject| {
        entries(subject.values, &["queues"])
            .filter_map(|entry| {
                let kind = entry.fields["arguments"].get("x-queue-type")?;
                let path = format!("{}.arguments.x-queue-type", entry.path());
                (*kind != entry.fields["type"]).then(|| Violation::new(path, kind))
            })
            .collect()
    },
    template: r#"{{- range $index, $_ := .Values.topology.queues }}
{{- $type := default "quorum" .type }}
{{- $argument := dig "x-queue-type" $type (default (dict) .arguments) }}
{{- if ne (toString $argument) $type }}
topology.queues[{{ $index }}].arguments.x-queue-type|{{ toRawJson $argument }}
{{- end }}
{{- end }}"#,
    sections: &[""],
    examples: &[
        accepted(r#"{"topology":{"queues":[{"name":"a","arguments":{"x-queue-type":"quorum"}}]}}"#),
        refused(
            r#"{"topology":{"queues":[{"name":"a","arguments":{"x-queue-type":"stream"}}]}}"#,
            &["topology.queues[0].arguments.x-queue-type"],
        ),
    ],
};

pub(super) const POLICY_KEYS_ARE_VALID: Rule<Values> = Rule {
    id: "policy-keys-are-valid",
    allowed: "at least one key, none with the prefix x-, and mirroring keys (ha-*) only on \
        version 3.13",
    hint: "write message-ttl instead of x-message-ttl, and replace mirrored queues with \
        quorum queues",
    check: |subject| {
        let can_mirror = subject.values.version == Version::V3_13;
        let mut violations = Vec::new();
        for (index, policy) in subject.values.topology.policies.iter().enumerate() {
            let path = format!("topology.policies[{index}].definition");
            violations.extend(one_if(policy.definition.is_empty(), &path, "no keys"));
            for key in policy.definition.keys() {
                let wrong = key.starts_with("x-") || (key.starts_with("ha-") && !can_mirror);
                violations.extend(one_if(wrong, &format!("{path}.{key}"), key));
            }
        }
        violations
    },
    template: r#"{{- range $index, $_ := .Values.topology.policies }}
{{- range $key, $_ := .definition }}
{{- if or (hasPrefix "x-" $key) (and (hasPrefix "ha-" $key) (ne $.Values.version "3.13")) }}
topology.policies[{{ $index }}].definition.{{ $key }}|{{ $key }}
{{- end }}
{{- else }}
topology.policies[{{ $index }}].definition|no keys
{{- end }}
{{- end }}"#,
    sections: &[""],
    examples: &[
        accepted(
            r#"{"topology":{"policies":[{"name":"a","pattern":"a",
                "definition":{"max-length":1}}]}}"#,
        ),
        refused(
            r#"{"topology":{"policies":[{"name":"a","pattern":"a","definition":{}},
                {"name":"b","pattern":"b","definition":{"ha-mode":"all","x-expires":1}}]}}"#,
            &[
                "topology.policies[0].definition",
                "topology.policies[1].definition.ha-mode",
                "topology.policies[1].definition.x-expires",
            ],
        ),
    ],
};

pub(super) const UPSTREAMS_ARE_DECLARED: Rule<Values> = Rule {
    id: "upstreams-are-declared",
    allowed: "the name of an upstream in the policy's virtual host",
    hint: "correct the name, or add the upstream to topology.federationUpstreams",
    check: |subject| {
        let upstreams = &subject.values.topology.federation_upstreams;
        entries(subject.values, &["policies"])
            .filter_map(|entry| {
                let name = entry.fields["definition"].get("federation-upstream")?;
                let is_declared = upstreams.iter().any(|upstream| {
                    *name == upstream.name && upstream.vhost == entry.text("vhost")
                });
                let path = format!("{}.definition.federation-upstream", entry.path());
                (!is_declared).then(|| Violation::new(path, name))
            })
            .collect()
    },
    template: r#"{{- $declared := list }}
{{- range .Values.topology.federationUpstreams }}{{ $declared = append $declared (list (default "/" .vhost) .name) }}{{ end }}
{{- range $index, $_ := .Values.topology.policies }}
{{- $name := get .definition "federation-upstream" }}
{{- if and (hasKey .definition "federation-upstream") (not (has (list (default "/" .vhost) $name) $declared)) }}
topology.policies[{{ $index }}].definition.federation-upstream|{{ toRawJson $name }}
{{- end }}
{{- end }}"#,
    sections: &[""],
    examples: &[
        accepted(
            r#"{"plugins":["rabbitmq_federation"],
                "topology":{"federationUpstreams":[{"name":"b","secretName":"b"}],
                "policies":[{"name":"a","pattern":"a","definition":{"federation-upstream":"b"}}]}}"#,
        ),
        refused(
            r#"{"plugins":["rabbitmq_federation"],
                "topology":{"policies":[{"name":"a","pattern":"a",
                "definition":{"federation-upstream":"b"}}]}}"#,
            &["topology.policies[0].definition.federation-upstream"],
        ),
    ],
};

pub(super) const TOPOLOGY_PLUGINS_ARE_ENABLED: Rule<Values> = Rule {
    id: "topology-plugins-are-enabled",
    allowed: "entries whose plugin is enabled",
    hint: "add the named plugin to plugins",
    check: |subject| {
        let plugins = &subject.values.plugins;
        entries(subject.values, WITH_A_PLUGIN)
            .filter_map(|entry| {
                let federates = entry.list == "federationUpstreams"
                    || entry.fields["definition"]
                        .get("federation-upstream-set")
                        .is_some();
                let needed = if federates {
                    "rabbitmq_federation".to_owned()
                } else if entry.list == "shovels" {
                    "rabbitmq_shovel".to_owned()
                } else {
                    match entry.text("type").strip_prefix("x-")? {
                        "modulus-hash" if subject.values.version < Version::V4_3 => {
                            "rabbitmq_sharding".to_owned()
                        }
                        "modulus-hash" | "local-random" => return None,
                        "message-deduplication" => "rabbitmq_message_deduplication".to_owned(),
                        kind => format!("rabbitmq_{}_exchange", kind.replace('-', "_")),
                    }
                };
                let is_enabled = plugins.iter().any(|plugin| plugin.starts_with(&needed));
                let found = format!("an entry that needs {needed}");
                (!is_enabled).then(|| Violation::new(entry.path(), found))
            })
            .collect()
    },
    template: r#"{{- range $index, $_ := .Values.topology.<< section >> }}
{{- $needed := "" }}
{{- if or (eq "<< section >>" "federationUpstreams") (hasKey (default (dict) .definition) "federation-upstream-set") }}
{{- $needed = "rabbitmq_federation" }}
{{- else if eq "<< section >>" "shovels" }}
{{- $needed = "rabbitmq_shovel" }}
{{- else if and (eq (default "" .type) "x-modulus-hash") (semverCompare "<4.3" $.Values.version) }}
{{- $needed = "rabbitmq_sharding" }}
{{- else if eq (default "" .type) "x-modulus-hash" "x-local-random" }}
{{- else if eq (default "" .type) "x-message-deduplication" }}
{{- $needed = "rabbitmq_message_deduplication" }}
{{- else if hasPrefix "x-" (default "" .type) }}
{{- $needed = printf "rabbitmq_%s_exchange" (trimPrefix "x-" .type | replace "-" "_") }}
{{- end }}
{{- if not (contains (print " " $needed) (print " " (join " " $.Values.plugins))) }}
topology.<< section >>[{{ $index }}]|an entry that needs {{ $needed }}
{{- end }}
{{- end }}"#,
    sections: WITH_A_PLUGIN,
    examples: &[
        accepted(
            r#"{"plugins":["rabbitmq_consistent_hash_exchange"],
                "topology":{"exchanges":[{"name":"a","type":"x-consistent-hash"}]}}"#,
        ),
        accepted(
            r#"{"plugins":["rabbitmq_delayed_message_exchange"],"server":{"image":{"repository":"a"}},
            "topology":{"exchanges":[{"name":"a","type":"x-delayed-message"},
            {"name":"b","type":"x-modulus-hash"}]}}"#,
        ),
        refused(
            r#"{"version":"4.2","topology":{"exchanges":[{"name":"a","type":"x-modulus-hash"}],
            "shovels":[{"name":"a","sourceQueue":"a","destinationQueue":"b"}]}}"#,
            &["topology.exchanges[0]", "topology.shovels[0]"],
        ),
        refused(
            r#"{"topology":{"exchanges":[{"name":"a","type":"x-random"}],
                "federationUpstreams":[{"name":"b","secretName":"b"}]}}"#,
            &["topology.exchanges[0]", "topology.federationUpstreams[0]"],
        ),
    ],
};
