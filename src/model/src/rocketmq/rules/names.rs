//! The rule that limits the length of object names. Its Rust check and its Helm template are
//! written separately, so that each can call the code that builds the names.

use crate::rocketmq::names::{BrokerRole, ReleaseObjectNames};
use crate::rocketmq::{NameServerSource, Values};
use crate::rules::Rule;
use crate::rules::checks::custom;
use crate::rules::shared::{LONGEST_STATEFUL_SET, named, one_if};

pub(super) const FIT: Rule = Rule {
    id: "names-fit",
    allowed: "StatefulSet names of at most 52 characters",
    hint: "choose a shorter release name; the suffix -rocketmq is omitted if the name already contains rocketmq",
    check: custom(
        |subject| {
            let longest = longest_name(subject.typed()?, subject.full_name.clone()?);
            let found = format!("{longest} with {} characters", longest.len());
            Some(one_if(
                longest.len() > LONGEST_STATEFUL_SET,
                "Release.Name",
                found,
            ))
        },
        r#"{{- $longest := "" }}
{{- if eq .Values.nameServers.source "Own" }}
{{- $longest = printf "%s-name-server" (include "rocketmq.fullName" .) }}
{{- end }}
{{- if .Values.brokers.enabled }}
{{- $of := dict "root" . "number" (int .Values.brokers.replicasPerGroup) }}
{{- $broker := printf "%s-broker-%d-%s" (include "rocketmq.fullName" .) (sub (int .Values.brokers.groups) 1) (include "rocketmq.brokerRole" $of) }}
{{- $longest = ternary $broker $longest (gt (len $broker) (len $longest)) }}
{{- end }}
{{- if gt (len $longest) 52 }}
Release.Name|{{ $longest }} with {{ len $longest }} characters
{{- end }}"#,
    ),
    sections: &[""],
    examples: &[
        named("twenty-four-characters-1", "{}", &[]),
        named("twenty-five-characters-12", "{}", &["Release.Name"]),
        named("rocketmq-of-thirty-three-letters1", "{}", &[]),
        named(
            "twenty-four-characters-1",
            r#"{"brokers":{"groups":11}}"#,
            &["Release.Name"],
        ),
        named(
            "twenty-five-characters-12",
            r#"{"brokers":{"replicasPerGroup":0}}"#,
            &[],
        ),
        named(
            "thirty-one-characters-123456789",
            r#"{"controllers":{"enabled":true}}"#,
            &[],
        ),
        named(
            "thirty-two-characters-1234567890",
            r#"{"controllers":{"enabled":true}}"#,
            &["Release.Name"],
        ),
        named(
            "name-servers-with-thirty-chars",
            r#"{"brokers":{"enabled":false}}"#,
            &[],
        ),
        named(
            "name-servers-with-more-than-thirty-chars",
            r#"{"brokers":{"enabled":false}}"#,
            &["Release.Name"],
        ),
    ],
};

fn longest_name(values: &Values, full_name: String) -> String {
    let names = ReleaseObjectNames {
        full_name,
        namespace: String::new(),
        cluster_domain: values.cluster_domain.clone(),
    };
    let brokers = &values.brokers;
    let mut longest = match values.name_servers.source {
        NameServerSource::Own => names.name_servers(),
        NameServerSource::Release | NameServerSource::Addresses => String::new(),
    };
    if brokers.enabled {
        let role = BrokerRole::of(brokers.replicas_per_group, values.numbers_brokers());
        let broker = names.broker(brokers.groups - 1, role);
        if broker.len() > longest.len() {
            longest = broker;
        }
    }
    longest
}
