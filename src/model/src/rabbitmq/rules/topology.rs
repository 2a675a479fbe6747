//! Rules for the declared topology. Helm does not fill in the defaults of list entries, so the rules apply those defaults themselves.

use serde_json::{Value, json};

use super::cluster::IS_VERSION_3;
use crate::rabbitmq::arguments::takes_integer;
use crate::rabbitmq::security::HOOK_USER;
use crate::rabbitmq::topology::DEFAULT_VHOST;
use crate::rabbitmq::values::Values;
use crate::rabbitmq::version::Version;
use crate::rules::Violation;
use crate::rules::prelude::*;

/// An entry of any topology list, for the rules that apply to several lists.
struct TopologyEntry {
    list: &'static str,
    index: usize,
    fields: Value,
}

impl TopologyEntry {
    fn text(&self, field: &str) -> &str {
        self.fields[field].as_str().unwrap_or_default()
    }

    fn path(&self) -> String {
        format!("topology.{}[{}]", self.list, self.index)
    }
}

fn entries(
    values: &Values,
    lists: &'static [&'static str],
) -> impl Iterator<Item = TopologyEntry> + use<> {
    let topology = json!(values.topology);
    lists.iter().flat_map(move |&list| {
        let items = topology[list].as_array().cloned().unwrap_or_default();
        items
            .into_iter()
            .enumerate()
            .map(move |(index, fields)| TopologyEntry {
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

pub(super) const VHOST: Text = text("{item}.vhost").or(&literal(DEFAULT_VHOST));
pub(super) const QUEUE_TYPE: Text = text("{item}.type").or(&literal("quorum"));
const USER: Text = text("{item}.user");
const ADMIN: Text = text("authentication.username");

/// Joins the list item's virtual host and a name into one lookup key. The separator is a line break, which neither can contain.
macro_rules! in_vhost {
    ($name:expr) => {
        message!("{}\n{}", VHOST, $name)
    };
}
pub(super) use in_vhost;

const VHOSTS: ListKeyIndex = ListKeyIndex {
    name: "vhosts",
    list: "topology.vhosts",
    key: ITEM_NAME,
};
const USERS: ListKeyIndex = ListKeyIndex {
    name: "users",
    list: "topology.users",
    key: ITEM_NAME,
};
const EXCHANGES: ListKeyIndex = ListKeyIndex {
    name: "exchanges",
    list: "topology.exchanges",
    key: in_vhost!(ITEM_NAME),
};
pub(super) const QUEUES: ListKeyIndex = ListKeyIndex {
    name: "queues",
    list: "topology.queues",
    key: in_vhost!(ITEM_NAME),
};

pub(super) const TOPOLOGY_ENTRIES_ARE_UNIQUE: Rule = Rule {
    id: "topology-entries-are-unique",
    allowed: "one entry per name and virtual host",
    hint: "remove or rename the duplicate",
    check: each_keyed(
        "topology.{section}",
        in_vhost!(ITEM_NAME.or(&message!("{}\n{}", USER, text("{item}.exchange")))),
        &first_of(&[
            reject(USER).when(&[SECTION.is_in(WITH_A_USER)]),
            reject(ITEM_NAME),
        ])
        .when(&[IS_REPEATED]),
    ),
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

pub(super) const VHOSTS_ARE_DECLARED: Rule = Rule {
    id: "vhosts-are-declared",
    allowed: "/ or a name in topology.vhosts",
    hint: "correct the name, or add the virtual host to topology.vhosts",
    check: each(
        "topology.{section}",
        &report("{item}.vhost", VHOST)
            .when(&[VHOST.is(DEFAULT_VHOST).not(), VHOSTS.contains(&VHOST).not()]),
    ),
    sections: IN_A_VHOST,
    examples: &[
        accepted(r#"{"topology":{"exchanges":[{"name":"a"}]}}"#),
        refused(
            r#"{"topology":{"exchanges":[{"name":"a","vhost":"shop"}]}}"#,
            &["topology.exchanges[0].vhost"],
        ),
    ],
};

pub(super) const USERS_ARE_DECLARED: Rule = Rule {
    id: "users-are-declared",
    allowed: "a name in topology.users",
    hint: "correct the name, or add the user to topology.users; the administrator needs no \
        entry",
    check: each(
        "topology.{section}",
        &reject(USER).when(&[USERS.contains(&USER).not()]),
    ),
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

const END: Text = text("{item}.{section}");
const END_IS_EXCHANGE: Bool = any(&[
    SECTION.is("source"),
    text("{item}.destinationType").is("exchange"),
]);
const EXCHANGE_EXISTS: Bool = any(&[
    EXCHANGES.contains(&in_vhost!(END)),
    END.is_in(&[
        "amq.direct",
        "amq.fanout",
        "amq.headers",
        "amq.match",
        "amq.topic",
    ]),
    END.starts_with(&["amq.rabbitmq."]),
]);
const END_EXISTS: Bool =
    END_IS_EXCHANGE.select(&EXCHANGE_EXISTS, &QUEUES.contains(&in_vhost!(END)));

pub(super) const BINDING_ENDS_ARE_DECLARED: Rule = Rule {
    id: "binding-ends-are-declared",
    allowed: "an exchange or queue that is declared in the binding's virtual host, or a \
        built-in exchange",
    hint: "correct the name, vhost or destinationType, or add the object to \
        topology.exchanges or topology.queues",
    check: each("topology.bindings", &reject(END).when(&[END_EXISTS.not()])),
    sections: &["source", "destination"],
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

pub(super) const USERNAMES_ARE_NOT_RESERVED: Rule = Rule {
    id: "usernames-are-not-reserved",
    allowed: "a name that neither the internal user midships nor the administrator already has",
    hint: "choose another name",
    check: group(&[
        each(
            "topology.users",
            &reject(ITEM_NAME).when(&[any(&[ITEM_NAME.is(HOOK_USER), ITEM_NAME.equals(&ADMIN)])]),
        ),
        reject(ADMIN).when(&[ADMIN.is(HOOK_USER)]),
    ]),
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

pub(super) const NAMES_ARE_NOT_RESERVED: Rule = Rule {
    id: "names-are-not-reserved",
    allowed: "a name of at most 255 bytes that does not begin with amq.",
    hint: "choose another name; built-in exchanges can be bound without declaring them",
    check: each(
        "topology.{section}",
        &reject(ITEM_NAME).when(&[any(&[
            ITEM_NAME.starts_with(&["amq."]),
            ITEM_NAME.length().above(&number(255)),
        ])]),
    ),
    sections: &["exchanges", "queues"],
    examples: &[
        accepted(r#"{"topology":{"queues":[{"name":"amqp"}]}}"#),
        refused(
            r#"{"topology":{"exchanges":[{"name":"amq.topic"}]}}"#,
            &["topology.exchanges[0].name"],
        ),
    ],
};

pub(super) const ARGUMENTS_ARE_INTEGERS: Rule = Rule {
    id: "arguments-are-integers",
    allowed: "a non-negative integer, or -1 for no delivery limit",
    hint: "write durations in milliseconds and sizes in bytes, without a unit",
    check: custom(
        |subject| {
            let values: &Values = subject.typed()?;
            let mut violations = Vec::new();
            for entry in entries(values, WITH_ARGUMENTS) {
                for field in ["arguments", "definition"] {
                    for (key, value) in entry.fields[field].as_object().into_iter().flatten() {
                        let is_unlimited = key.ends_with("delivery-limit") && *value == -1;
                        if takes_integer(key) && !value.is_u64() && !is_unlimited {
                            let path = format!("{}.{field}.{key}", entry.path());
                            violations
                                .push(Violation::new(path, value.to_string().trim_matches('"')));
                        }
                    }
                }
            }
            Some(violations)
        },
        r#"{{- $field := ternary "definition" "arguments" (eq "<< section >>" "policies") }}
{{- $keys := $.midships.rules.tables.integerArguments }}
{{- range $index, $entry := .Values.topology.<< section >> }}
{{- range $key, $value := get $entry $field | default (dict) }}
{{- $text := toRawJson $value | trimAll `"` }}
{{- if and (has (trimPrefix "x-" $key) $keys) (not (regexMatch "^[+]?[0-9]+$" $text)) (not (and (hasSuffix "delivery-limit" $key) (eq $text "-1"))) }}
topology.<< section >>[{{ $index }}].{{ $field }}.{{ $key }}|{{ $text }}
{{- end }}
{{- end }}
{{- end }}"#,
    ),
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

const ARGUMENTS: Json = json("{item}.arguments");
const TYPE_ARGUMENT: Text = ARGUMENTS.get(&literal("x-queue-type")).encoded();

pub(super) const QUEUE_TYPE_IS_CONSISTENT: Rule = Rule {
    id: "queue-type-is-consistent",
    allowed: "the same value as the queue's type field, which defaults to quorum",
    hint: "remove the argument and set type instead",
    check: each(
        "topology.queues",
        &report("{item}.arguments.x-queue-type", TYPE_ARGUMENT).when(&[
            ARGUMENTS.has_key(&literal("x-queue-type")),
            TYPE_ARGUMENT.equals(&message!("\"{}\"", QUEUE_TYPE)).not(),
        ]),
    ),
    sections: &[""],
    examples: &[
        accepted(r#"{"topology":{"queues":[{"name":"a","arguments":{"x-queue-type":"quorum"}}]}}"#),
        refused(
            r#"{"topology":{"queues":[{"name":"a","arguments":{"x-queue-type":"stream"}}]}}"#,
            &["topology.queues[0].arguments.x-queue-type"],
        ),
    ],
};

pub(super) const POLICY_KEYS_ARE_VALID: Rule = Rule {
    id: "policy-keys-are-valid",
    allowed: "at least one key, none with the prefix x-, and mirroring keys (ha-*) only on \
        version 3.13",
    hint: "write message-ttl instead of x-message-ttl, and replace mirrored queues with \
        quorum queues",
    check: each(
        "topology.policies",
        &group(&[
            report("{item}.definition", literal("no keys"))
                .when(&[is_set("{item}.definition").not()]),
            each_entry(
                "{item}.definition",
                &reject(KEY).when(&[any(&[
                    KEY.starts_with(&["x-"]),
                    all(&[KEY.starts_with(&["ha-"]), IS_VERSION_3.not()]),
                ])]),
            ),
        ]),
    ),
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

const DEFINITION: Json = json("{item}.definition");
/// The upstream is compared as JSON, so that a number does not match a name.
const UPSTREAM: Text = DEFINITION.get(&literal("federation-upstream")).encoded();
const UPSTREAMS: ListKeyIndex = ListKeyIndex {
    name: "upstreams",
    list: "topology.federationUpstreams",
    key: in_vhost!(json("{item}.name").encoded()),
};

pub(super) const UPSTREAMS_ARE_DECLARED: Rule = Rule {
    id: "upstreams-are-declared",
    allowed: "the name of an upstream in the policy's virtual host",
    hint: "correct the name, or add the upstream to topology.federationUpstreams",
    check: each(
        "topology.policies",
        &report("{item}.definition.federation-upstream", UPSTREAM).when(&[
            DEFINITION.has_key(&literal("federation-upstream")),
            UPSTREAMS.contains(&in_vhost!(UPSTREAM)).not(),
        ]),
    ),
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

pub(super) const TOPOLOGY_PLUGINS_ARE_ENABLED: Rule = Rule {
    id: "topology-plugins-are-enabled",
    allowed: "entries whose plugin is enabled",
    hint: "add the named plugin to plugins",
    check: custom(
        |subject| {
            let values: &Values = subject.typed()?;
            let plugins = &values.plugins;
            Some(
                entries(values, WITH_A_PLUGIN)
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
                                "modulus-hash" if values.version < Version::V4_3 => {
                                    "rabbitmq_sharding".to_owned()
                                }
                                "modulus-hash" | "local-random" => return None,
                                "message-deduplication" => {
                                    "rabbitmq_message_deduplication".to_owned()
                                }
                                kind => format!("rabbitmq_{}_exchange", kind.replace('-', "_")),
                            }
                        };
                        let is_enabled = plugins.iter().any(|plugin| plugin.starts_with(&needed));
                        let found = format!("an entry that needs {needed}");
                        (!is_enabled).then(|| Violation::new(entry.path(), found))
                    })
                    .collect(),
            )
        },
        r#"{{- range $index, $_ := .Values.topology.<< section >> }}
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
    ),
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
