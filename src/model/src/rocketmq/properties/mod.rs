//! Checks the `configuration` maps against the properties that RocketMQ has.
//!
//! RocketMQ ignores an unknown property without a log line, and a broker does the same with a value that it cannot parse
//! (`MixAll.properties2Object`). The lists cover all supported versions together.

use super::Values;
use crate::rules::checks::custom;
use crate::rules::shared::{accepted, refused};
use crate::rules::{Rule, Violation};

/// The image tag prefixes of the RocketMQ versions that this module's property lists cover. Later versions can have more properties.
const COVERED: [&str; 8] = [
    "4.", "5.0.", "5.1.", "5.2.", "5.3.", "5.4.0", "5.5.0", "5.5.1",
];

/// The ID of the rule about misspelled keys.
pub const KEY_IS_KNOWN: &str = "configuration-key-is-known";

/// The name and Java type of each property of the section `brokers`, `nameServers` or `proxy`; none for other sections.
pub fn of_section(section: &str) -> impl Iterator<Item = (&'static str, &'static str)> {
    let list = match section {
        "brokers" => include_str!("broker.txt"),
        "nameServers" => include_str!("name-server.txt"),
        "proxy" => include_str!("proxy.txt"),
        _ => "",
    };
    let lines = list.lines().filter(|line| !line.starts_with('#'));
    lines.filter_map(|line| line.split_once(' '))
}

pub(super) const ADVISORIES: &[Rule] = &[
    super::outside::EXTERNAL_ACCESS_IS_RESTRICTED,
    Rule {
        id: KEY_IS_KNOWN,
        allowed: "RocketMQ property names, which are case-sensitive",
        hint: "correct or remove the key; for a build with additional properties, use an image \
               tag that contains -custom",
        check: custom(
            |subject| {
                let values: &Values = subject.typed()?;

                Some(find(values, |tag, kind, _| {
                    let is_covered = COVERED.iter().any(|prefix| tag.starts_with(prefix))
                        && !tag.contains("-custom");
                    (is_covered && kind.is_none())
                        .then(|| "an unknown key, which RocketMQ ignores".to_owned())
                }))
            },
            r#"{{- $section := .Values.<< section >> }}
{{- $tag := $section.image.tag }}
{{- if and (or $section.enabled (eq (toString $section.source) "Own")) (regexMatch "^(4\\.|5\\.[0-3]\\.|5\\.[45]\\.0)" $tag) (not (contains "-custom" $tag)) }}
{{- range $key, $_ := $section.configuration }}
{{- if not (dig "<< section >>" $key "" $.midships.rules.tables.propertyTypes) }}
<< section >>.configuration.{{ $key }}|an unknown key, which RocketMQ ignores
{{- end }}
{{- end }}
{{- end }}"#,
        ),
        sections: &["brokers", "nameServers", "proxy"],
        examples: &[
            accepted(
                r#"{"brokers":{"image":{"tag":"5.4.0-custom"},"configuration":{"extra":1}},"proxy":{"enabled":true,"image":{"tag":"5.6.0"},"configuration":{"extra":1}}}"#,
            ),
            refused(
                r#"{"nameServers":{"configuration":{"orderMessageEnabled":true}}}"#,
                &["nameServers.configuration.orderMessageEnabled"],
            ),
            accepted(r#"{"proxy":{"configuration":{"extra":1}}}"#),
            refused(
                r#"{"brokers":{"configuration":{"autoCreateTopicEnabled":true}},"proxy":{"enabled":true,"configuration":{"fileReservedTime":1}}}"#,
                &[
                    "brokers.configuration.autoCreateTopicEnabled",
                    "proxy.configuration.fileReservedTime",
                ],
            ),
        ],
    },
    Rule {
        id: "configuration-value-parses",
        allowed: "true or false for a boolean, and a number without a unit for an int (up to \
                  2147483647), long or double",
        hint: "convert the value to the property's unit, such as 168 (hours) for 7d or 8388608 \
               (bytes) for 8M",
        check: custom(
            |subject| {
                let values: &Values = subject.typed()?;

                Some(find(values, |_, kind, text| {
                    let kind = kind.filter(|kind| !parses(kind, text))?;
                    Some(format!("\"{text}\", which RocketMQ cannot parse as {kind}"))
                }))
            },
            r#"{{- $patterns := dict "boolean" "(?i)^(true|false)$" "int" "^[+-]?[0-9]+$" "long" "^[+-]?[0-9]+$" "double" "^[+-]?([0-9]+\\.?[0-9]*|\\.[0-9]+)([eE][+-]?[0-9]+)?[dDfF]?$" }}
{{- $limits := dict "int" 2147483647.0 "long" 9223372036854775807.0 }}
{{- $section := .Values.<< section >> }}
{{- if (or $section.enabled (eq (toString $section.source) "Own")) }}
{{- range $key, $value := .Values.<< section >>.configuration }}
{{- $type := dig "<< section >>" $key "" $.midships.rules.tables.propertyTypes }}
{{- $text := ternary $value (toJson $value) (kindIs "string" $value) }}
{{- $limit := get $limits $type }}
{{- if or (not (regexMatch (get $patterns $type) $text)) (and $limit (or (gt (float64 $text) $limit) (lt (float64 $text) (subf -1 $limit)))) }}
<< section >>.configuration.{{ $key }}|"{{ $text }}", which RocketMQ cannot parse as {{ $type }}
{{- end }}
{{- end }}
{{- end }}"#,
        ),
        sections: &["brokers", "nameServers", "proxy"],
        examples: &[
            accepted(
                r#"{"brokers":{"configuration":{"maxMessageSize":2147483647,"fileReservedTime":"048","deleteWhen":"04;05","traceTopicEnable":"TRUE","consumerFallbehindThreshold":17179869184}}}"#,
            ),
            refused(
                r#"{"brokers":{"configuration":{"diskMaxUsedSpaceRatio":0.75,"fileReservedTime":"7d","maxMessageSize":2147483648,"traceTopicEnable":"yes"}},"proxy":{"enabled":true,"configuration":{"maxMessageSize":"8M"}}}"#,
                &[
                    "brokers.configuration.diskMaxUsedSpaceRatio",
                    "brokers.configuration.fileReservedTime",
                    "brokers.configuration.maxMessageSize",
                    "brokers.configuration.traceTopicEnable",
                    "proxy.configuration.maxMessageSize",
                ],
            ),
        ],
    },
];

/// Calls `problem` with the image tag, the property's type and the value of each configured key.
fn find(
    values: &Values,
    problem: fn(&str, Option<&str>, &str) -> Option<String>,
) -> Vec<Violation> {
    let mut violations = Vec::new();
    for (section, image, configuration) in [
        (
            "brokers",
            &values.brokers.image,
            &values.brokers.configuration,
        ),
        (
            "nameServers",
            &values.name_servers.image,
            &values.name_servers.configuration,
        ),
        ("proxy", &values.proxy.image, &values.proxy.configuration),
    ] {
        for (key, value) in configuration {
            let kind = of_section(section).find_map(|(name, kind)| (name == key).then_some(kind));
            if let Some(found) = problem(&image.tag, kind, &value.to_string()) {
                violations.push(Violation::new(
                    format!("{section}.configuration.{key}"),
                    found,
                ));
            }
        }
    }
    violations
}

fn parses(kind: &str, text: &str) -> bool {
    match kind {
        // Accept only `true` and `false`, because Java reads every other word, even `yes`, as false.
        "boolean" => text.eq_ignore_ascii_case("true") || text.eq_ignore_ascii_case("false"),
        "int" => text.parse::<i32>().is_ok(),
        "long" => text.parse::<i64>().is_ok(),
        "double" => {
            let number = text.strip_suffix(['d', 'D', 'f', 'F']).unwrap_or(text);
            number.parse().is_ok_and(f64::is_finite)
        }
        _ => true,
    }
}

/// For each key that the chart derives from a field: the key's path, and that field.
pub(super) fn managed_keys() -> Vec<(String, String)> {
    let fields = [
        (
            "brokers",
            "allAckInSyncStateSet brokerRole",
            "brokers.replication",
        ),
        ("brokers", "brokerIP1", "outside.advertise"),
        ("brokers", "brokerName", "brokers.namePrefix"),
        ("brokers", "brokerClusterName", "brokers.clusterName"),
        (
            "brokers",
            "controllerAddr enableControllerMode enableDLegerCommitLog",
            "controllers.enabled",
        ),
        ("brokers", "flushDiskType", "brokers.flush"),
        (
            "brokers",
            "mappedFileSizeCommitLog mappedFileSizeTimerLog maxHashSlotNum maxIndexNum",
            "brokers.commitLogFileMegabytes",
        ),
        (
            "brokers",
            "namesrvAddr fetchNamesrvAddrByAddressServer fetchNameSrvAddrByDnsLookup",
            "nameServers.source",
        ),
        (
            "brokers",
            "storePathRootDir storePathCommitLog",
            "brokers.storage",
        ),
        ("brokers", "useTLS", "tls.secretName"),
        (
            "proxy",
            "enableAclRpcHookForClusterMode",
            "accessControl.secretName",
        ),
        (
            "proxy",
            "heartbeatSyncerTopicClusterName rocketMQClusterName",
            "brokers.clusterName",
        ),
        (
            "proxy",
            "namesrvAddr namesrvDomain namesrvDomainSubgroup",
            "nameServers.source",
        ),
        ("proxy", "remotingAccessAddr", "proxy.remotingHost"),
        (
            "proxy",
            "tlsCertPath tlsKeyPath tlsTestModeEnable",
            "tls.secretName",
        ),
    ];
    let paths = fields.into_iter().flat_map(|(section, keys, field)| {
        keys.split(' ')
            .map(move |key| (format!("{section}.configuration.{key}"), field.to_owned()))
    });
    paths.collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rocketmq::settings::ONLINE;

    #[test]
    fn runtime_settings_are_known_and_their_defaults_parse() {
        for (key, default) in ONLINE {
            let (_, kind) = of_section("brokers")
                .find(|(name, _)| *name == key)
                .unwrap();
            assert!(parses(kind, default), "{key}");
        }
    }
}
