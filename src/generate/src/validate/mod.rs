//! Validates a user's values: YAML syntax, then the schema and the model's rules. All findings are
//! reported together.

mod acl_rules;
pub(crate) mod advisories;
mod bitnami;
mod ignored;
mod image_tags;
mod judge;
mod locked;
mod merge;
mod misread;
mod nearest;
mod places;
mod redis;
mod refusals;
mod size;
mod target;
pub(crate) mod templates;
mod unit;

use midships_model::change::{ChangeEffect, GROW_VOLUMES, field_words};
use midships_model::condition::at;
use midships_model::description::OF_PARENTS;
use midships_model::pins;
use midships_model::rules::{self, Finding, HelmRelease, Severity};
use serde_json::Value;

use crate::normalize::globals;
use crate::yaml;
use crate::yaml::{LineIndex, Node};
use ignored::NO_EFFECT;
use locked::without_locked;
use places::with_positions;
use refusals::kind_of;

pub(crate) use judge::validate_document;
pub(crate) use merge::merged_with_defaults;
pub(crate) use nearest::nearest;
pub(crate) use places::{dotted, place_of, sorted};
pub use refusals::CHECKS;
pub use target::ValidateError;
pub(crate) use target::{CompiledValuesSchema, ValidationTarget, compiled};

/// Validates the text of a values file for a built-in chart. Returns the findings sorted by source
/// position; an empty list means that the values are valid. Rules about names need `release`.
///
/// # Errors
/// When no chart has that name.
pub fn validate(
    chart: &str,
    text: &str,
    release: Option<&HelmRelease>,
) -> Result<Vec<Finding>, ValidateError> {
    Ok(check(&ValidationTarget::named(chart)?, text, release))
}

/// Whether the values leave `version` to the built-in chart's default.
fn defaults_version(target: &ValidationTarget<'_>, given: &Value) -> bool {
    let schema = target.described().schema_at("version");
    given["version"].is_null() && schema.is_some_and(|schema| schema["x-pinned"] == true)
}

/// Validates a values file for a chart or offering. The findings are sorted by source position.
pub(crate) fn check(
    target: &ValidationTarget<'_>,
    text: &str,
    release: Option<&HelmRelease>,
) -> Vec<Finding> {
    let composed = yaml::compose(text);
    let mut findings = composed.findings;
    if composed.is_broken {
        return sorted(findings);
    }
    let root = composed.root;
    let given = match root.value() {
        given @ (Value::Object(_) | Value::Null) => given,
        other => return vec![document_finding(&root, &other, AS_VALUES)],
    };
    let defaults = target.described().defaults();
    let judged = target.fields.validate_document(&root, &given);
    findings.extend(judged.findings);
    let mut merged = judged.merged;
    globals::apply(target.described(), &mut merged);
    if let Some(values) = merged.as_object_mut() {
        values.retain(|key, _| !OF_PARENTS.contains(&key.as_str()));
    }
    let mut found = target.rules(&merged, release);
    if defaults_version(target, &given)
        && pins::must_state_version(target.entry.model.chart, &merged)
    {
        found.push(pins::unstated_standby_version());
    }
    // Drop rule findings about values that the schema rejected, including a list with a rejected
    // item: those were reset to their defaults.
    let found = found.into_iter().filter(|finding| {
        !judged.refused.iter().any(|path| {
            let rest = path.strip_prefix(&finding.path);
            rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('['))
        })
    });
    findings.extend(found.map(|finding| with_positions(finding, &root, defaults)));
    finished(target, findings.into_iter())
}

/// Sorts the findings by source position, and removes hints that name a field that the offering
/// locks.
fn finished(
    target: &ValidationTarget<'_>,
    findings: impl Iterator<Item = Finding>,
) -> Vec<Finding> {
    sorted(
        findings
            .map(|finding| without_locked(target, finding))
            .collect(),
    )
}

/// Warns about the values in a file that have no effect: fields that do not apply given the other
/// values, and values that violate an advisory, such as configuration that the server ignores.
///
/// # Errors
/// When no chart has that name.
pub fn without_effect(chart: &str, text: &str) -> Result<Vec<Finding>, ValidateError> {
    Ok(ineffective_values(&ValidationTarget::named(chart)?, text))
}

/// Like [`without_effect`], for a chart or an offering.
pub(crate) fn ineffective_values(target: &ValidationTarget<'_>, text: &str) -> Vec<Finding> {
    let root = yaml::compose(text).root;
    let values = merged_with_defaults(target.described(), text);
    let fields = target.described().fields().into_iter();
    let idle = fields.filter(|field| {
        let is_given = root.at_path(field.path).is_some();
        is_given && !field.visible.holds(&values) && at(&values, field.path) != Some(field.default)
    });
    let findings = idle.map(|field| {
        let terms = field.visible.terms.iter();
        let unmet = terms.filter(|term| {
            at(&values, &term.path).is_none_or(|value| !term.values.contains(value))
        });
        let switches: Vec<&str> = unmet.clone().map(|term| term.path.as_str()).collect();
        let finding = Finding {
            path: field.path.to_owned(),
            rule: NO_EFFECT.to_owned(),
            found: "a value that has no effect".to_owned(),
            allowed: format!("a value when {}", field.visible),
            hint: format!("remove the field, or change {}", switches.join(" and ")),
            related: unmet
                .map(|term| rules::because(term.path.clone()))
                .collect(),
            severity: Severity::Warning,
            ..Finding::default()
        };
        with_positions(finding, &root, target.described().defaults())
    });
    let overwritten = target.completion.overwritten_keys(&values).into_iter();
    let findings = findings.chain(overwritten.map(|(path, own)| {
        let finding = Finding {
            path,
            rule: NO_EFFECT.to_owned(),
            found: format!("a value that {own} replaces"),
            allowed: "keys that no field of the offering sets".to_owned(),
            hint: format!("remove the key, and set {own}"),
            severity: Severity::Warning,
            ..Finding::default()
        };
        with_positions(finding, &root, target.described().defaults())
    }));
    let findings = findings.chain(ignored::warnings(target.described(), &root, &values));
    let findings = findings.chain(
        size::warning(&target.complete(&values))
            .map(|finding| with_positions(finding, &root, target.described().defaults())),
    );
    finished(target, findings.chain(advisories::warnings(target, text)))
}

/// Finds the changes from `old` to `new` values that an upgrade would refuse. Source positions
/// refer to `new`.
///
/// # Errors
/// When no chart has that name.
pub fn forbidden_changes(chart: &str, old: &str, new: &str) -> Result<Vec<Finding>, ValidateError> {
    Ok(forbidden(&ValidationTarget::named(chart)?, old, new))
}

/// Like [`forbidden_changes`], for a chart or an offering.
pub(crate) fn forbidden(target: &ValidationTarget<'_>, old: &str, new: &str) -> Vec<Finding> {
    let before = target.complete(&merged_with_defaults(target.described(), old));
    forbidden_from(target, &before, new)
}

/// Like [`forbidden`], but takes the old values as complete values of the base chart, so that they
/// can come from another version of an offering.
pub(crate) fn forbidden_from(
    target: &ValidationTarget<'_>,
    before: &Value,
    new: &str,
) -> Vec<Finding> {
    let root = yaml::compose(new).root;
    let wanted = merged_with_defaults(target.described(), new);
    let refused = |wanted: &Value| {
        let mut changes = target
            .entry
            .model
            .assess(before, &target.complete(wanted), target.base)
            .changes;
        changes.retain(|change| change.effect == ChangeEffect::Refused);
        changes
    };
    let findings = refused(&wanted).into_iter().map(|change| {
        let (new, old) = (yaml::scalar(&change.new), yaml::scalar(&change.old));
        let field = target.base.schema_at(&change.path);
        let can_grow = field.is_some_and(|field| {
            ["increase-only", GROW_VOLUMES]
                .iter()
                .any(|word| field["x-mutability"] == *word)
        });
        // A size change can also be rejected because of the restart that it causes. A larger size
        // would not help then, so do not suggest one.
        let can_grow = can_grow && field.is_some_and(|field| field_words(field).0 == change.text);
        let mut finding = Finding {
            path: change.path.clone(),
            rule: FORBIDDEN_CHANGE.to_owned(),
            found: format!("{new}, but the release has {old}"),
            allowed: if can_grow {
                format!("at least {old}")
            } else {
                old
            },
            hint: format!(
                "{} Keep the current value, or install a new release.",
                change.text
            ),
            ..Finding::default()
        };
        let is_locked = target.described().schema_at(&change.path).is_none();
        if let Some(own) = target
            .completion
            .own_field_of(&change.path)
            .filter(|_| is_locked)
        {
            own.clone_into(&mut finding.path);
        } else if let Some(size) = target.completion.size_field().filter(|_| is_locked) {
            // The offering's size sets this field, so report the size and the sizes that are
            // allowed.
            let sizes = target.completion.sizes().into_iter().filter(|name| {
                let mut wanted = wanted.clone();
                wanted[size] = Value::String((*name).to_owned());
                refused(&wanted).is_empty()
            });
            finding.allowed = sizes.collect::<Vec<_>>().join(", ");
            finding.found = format!("{} {}", change.path, finding.found);
            size.clone_into(&mut finding.path);
        }
        with_positions(finding, &root, target.described().defaults())
    });
    finished(
        target,
        findings.chain(advisories::introduced(target, before, new)),
    )
}

/// The ID of the rule that reports changes which an upgrade would refuse.
pub(crate) const FORBIDDEN_CHANGE: &str = "forbidden-change";

/// Turns a file into text: UTF-8, or the UTF-16 that a byte order mark announces. The finding locates the first invalid byte.
#[must_use]
pub fn decode(bytes: &[u8]) -> (String, Option<Finding>) {
    let (text, _, is_invalid) = encoding_rs::UTF_8.decode(bytes);
    let invalid = text
        .find(char::REPLACEMENT_CHARACTER)
        .filter(|_| is_invalid);
    let finding = invalid.map(|at| Finding {
        rule: "yaml-encoding".to_owned(),
        found: "a byte that is not UTF-8".to_owned(),
        allowed: "UTF-8 text".to_owned(),
        hint: "save the file as UTF-8".to_owned(),
        place: Some(LineIndex::new(&text).character(at)),
        ..Finding::default()
    });
    (text.into_owned(), finding)
}

/// Merges a values file over the chart's defaults, as Helm does: mappings are merged, other values
/// are replaced, and `null` resets a field. A file that is not a mapping changes nothing.
///
/// # Errors
/// When no chart has that name.
pub fn merged(chart: &str, text: &str) -> Result<Value, ValidateError> {
    Ok(merged_with_defaults(
        ValidationTarget::named(chart)?.described(),
        text,
    ))
}

/// The hint for a values file that is not a mapping.
const AS_VALUES: &str = "write the values as in the chart's values.yaml";

/// Returns the finding for a document that is not a mapping.
pub(crate) fn document_finding(root: &Node, given: &Value, hint: &str) -> Finding {
    Finding {
        rule: "yaml-document".to_owned(),
        found: kind_of(given).to_owned(),
        allowed: "a mapping of fields".to_owned(),
        hint: hint.to_owned(),
        place: Some(root.place),
        ..Finding::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::registry;

    fn found(text: &str) -> Vec<String> {
        let release = HelmRelease {
            name: "orders".to_owned(),
            namespace: "shop".to_owned(),
        };
        let findings = validate("rocketmq", text, Some(&release)).unwrap();
        findings.iter().map(ToString::to_string).collect()
    }

    #[test]
    fn good_values_have_no_findings() {
        for text in [
            "",
            "# nothing\n",
            "---\n# nothing\n---\n",
            "\u{feff}brokers:\n  groups: 3\n",
            "brokers: {groups: 1e1, enabled: on}\n",
            "brokers: {pod: {volumes: [{name: x, configMap: {name: y, defaultMode: 0644}}]}}\n",
            "brokers:\n  groups: 3\n",
            "global: {a: 1}\nenabled: true\n",
        ] {
            assert_eq!(found(text), Vec::<String>::new(), "{text}");
        }
    }

    #[test]
    fn everything_wrong_is_found_at_once() {
        let text = "\
nameServers:
  count: -1
  storage: {mode: Cloud}
  adresses: []
brokers:
  groups: 0
  heapMegabytes: 9000
  image: {tag: 5.4}
  configuration: {namesrvAddr: x, brokerName: {}}
replica: 1
";
        insta::assert_snapshot!(found(text).join("\n"), @r#"
        nameServers.count: found -1; allowed: 1 to 9; the nearest allowed value is 1; the default is 2
        nameServers.storage.mode: found "Cloud"; allowed: EmptyDir, HostPath, StorageClass; the default is "StorageClass"
        nameServers.adresses: found an unknown field; allowed: source, count, release, addresses, keyValueNamespaces, configuration, image, resources, heapMegabytes, jvmOptions, storage, pod, extraAddresses; did you mean `addresses`?
        brokers.groups: found 0; allowed: 1 to 32; the nearest allowed value is 1; the default is 2
        brokers.heapMegabytes: found a heap of 9000 MB and 512 MB of direct memory with a limit of 2Gi; allowed: a heap of at least 32 MB; heap and direct memory together at most the memory limit minus 160 MB; raise brokers.resources.limits.memory, or lower brokers.heapMegabytes or brokers.directMemoryMegabytes
        brokers.image.tag: found 5.4 without quotes, which Helm reads as the number 5.4; allowed: a tag with an optional @sha256: digest; write it in quotes: "5.4"
        brokers.configuration.namesrvAddr: found namesrvAddr; allowed: keys that the chart does not manage; remove the key and set nameServers.source instead
        brokers.configuration.brokerName: found {}, a mapping; allowed: a single-line string
        replica: found an unknown field; allowed: imageRegistry, imagePullSecrets, clusterDomain, commonLabels, commonAnnotations, networkPolicy, nameServers, brokers, topics, consumerGroups, controllers, proxy, console, outside, accessControl, tls, metrics, alerts, grafanaDashboard, zones, selfHealing, backup, restore, hook, nameOverride, fullnameOverride, podSecurityContext, containerSecurityContext, extraManifests, serviceAccount, platform, checkReplacements, stopped, allowDataLossOnStop, nameLabel, extraServices, connectionSecret, podDisruptionBudget, minimumVolumeSize, clusterAutoscaler, spreadOverNodes; remove the field
        "#);
    }

    #[test]
    fn what_is_no_mapping_or_no_yaml_is_refused() {
        insta::assert_snapshot!(found("- a\n").join("\n"), @"found a list; allowed: a mapping of fields; write the values as in the chart's values.yaml");
        assert_eq!(found("a: [\n").len(), 1);
        assert_eq!(found("brokers: {groups: 1, groups: 2}\n").len(), 1);
        assert!(matches!(
            validate("kafka", "", None),
            Err(ValidateError::NoChart { .. })
        ));
    }

    #[test]
    fn each_mistake_is_found_once_and_in_words() {
        let text = "\
nameServers: {source: Addresses, addresses: [names]}
brokers:
  resources: {limits: {cpu: 500M}}
  configuration: {file-reserved-time: 48}
commonLabels: {a/b/c: d}
";
        insta::assert_snapshot!(found(text).join("\n"), @r#"
        nameServers.addresses[0]: found "names"; allowed: host:port with a port from 1 to 65535
        brokers.resources.limits.cpu: found "500M"; allowed: cores such as 0.5, millicores such as 500m, or empty; did you mean 500m?
        brokers.configuration.file-reserved-time: found the key `file-reserved-time`; allowed: keys of the form: letters, digits, underscores and dots, beginning with a letter; rename the key
        commonLabels.a/b/c: found the key `a/b/c`; allowed: keys of the form: a name of at most 63 letters, digits, dashes, underscores and dots, with an optional DNS prefix and slash; rename the key
        "#);
    }

    #[test]
    fn places_are_those_of_the_text_without_its_mark() {
        let text = "\u{feff}brokers:\n  # 组\n  pod: {labels: {组: a}, env: [{name: '1'}]}\n";
        let findings = validate("rocketmq", text, None).unwrap();
        let places: Vec<(&str, usize, usize)> = findings
            .iter()
            .filter_map(|finding| {
                let place = finding.place?;
                Some((finding.path.as_str(), place.line, place.column))
            })
            .collect();
        assert_eq!(
            places,
            [
                ("brokers.pod.labels.组", 3, 18),
                ("brokers.pod.env[0].name", 3, 38)
            ]
        );
    }

    #[test]
    fn an_empty_file_is_checked_for_its_release() {
        let release = HelmRelease {
            name: "1-orders".to_owned(),
            namespace: "shop".to_owned(),
        };
        let findings = validate("rocketmq", "", Some(&release)).unwrap();
        assert_eq!(findings[0].path, "Release.Name");
        assert_eq!(findings[0].place, None);
    }

    #[test]
    fn mistakes_about_nfs_are_found_in_words() {
        let text = "\
nfs: {server: 'nfs://nfs.example:2049', path: exports/../etc, mountOptions: [hard, 'nfsvers = 4']}
storageClass: {pathPattern: '${.PVC.namespace}/../${.PVC.name}', reclaimPolicy: Recycle}
provisioner: {replicas: 0, runAsUser: 0}
";
        let found = |text: &str| -> String {
            let findings = validate("nfs-storage", text, None).unwrap();
            let lines: Vec<String> = findings.iter().map(ToString::to_string).collect();
            lines.join("\n")
        };
        insta::assert_snapshot!(found(text), @r#"
        nfs.server: found "nfs://nfs.example:2049"; allowed: a host name or IP address without scheme, port or path; the default is ""
        nfs.path: found "exports/../etc"; allowed: an absolute path with no segment that starts with a dot; the default is ""
        nfs.mountOptions[1]: found "nfsvers = 4"; allowed: an option such as hard or nfsvers=4.1
        storageClass.pathPattern: found "${.PVC.namespace}/../${.PVC.name}"; allowed: ${.PVC.namespace}, one of / _ and ., and ${.PVC.name}, optionally after fixed directories; or empty; the default is ""
        storageClass.reclaimPolicy: found "Recycle"; allowed: Retain, Delete; the default is "Retain"
        provisioner.replicas: found 0; allowed: 1 to 3; the nearest allowed value is 1; the default is 1
        provisioner.runAsUser: found 0; allowed: 1 to 2147483647; the nearest allowed value is 1; the default is 65534
        "#);
        insta::assert_snapshot!(found(""), @r"
        nfs.path: found no value; allowed: a value; set the field
        nfs.server: found no value; allowed: a value; set the field
        ");
        let base = "nfs: {server: '2001:db8::1', path: /}\nstorageClass: {pathPattern: ";
        for good in [
            "''",
            "'${.PVC.namespace}/${.PVC.name}'",
            "'kubernetes/a.${.PVC.namespace}_${.PVC.name}'",
        ] {
            assert_eq!(found(&format!("{base}{good}}}")), "", "{good}");
        }
        // Claims of others could have the same directory, or a directory could be anywhere.
        for wrong in [
            "'${.PVC.name}'",
            "'${.PVC.namespace}'",
            "'${.PVC.namespace}-${.PVC.name}'",
            "'${.PVC.name}/${.PVC.namespace}'",
            "'${.PVC.annotations.path}'",
            "'../${.PVC.namespace}/${.PVC.name}'",
            "'/${.PVC.namespace}/${.PVC.name}'",
        ] {
            let found = found(&format!("{base}{wrong}}}"));
            assert!(found.starts_with("storageClass.pathPattern: "), "{found}");
        }
        for wrong in [
            "nfs.example:/exports",
            "nfs.example:2049",
            "[::1]",
            "a b",
            "-a",
        ] {
            let found = found(&format!("nfs: {{server: '{wrong}', path: /b}}"));
            assert!(found.starts_with("nfs.server: "), "{found}");
        }
        for wrong in ["b", "/b/", "/b/../c", "/.b", "//b", "/b c"] {
            let found = found(&format!("nfs: {{server: a, path: '{wrong}'}}"));
            assert!(found.starts_with("nfs.path: "), "{found}");
        }
    }

    #[test]
    fn a_managed_key_names_a_field_that_exists() {
        for model in registry::models() {
            let description = model.description().unwrap();
            for (path, hint) in model.hints("configuration-is-not-owned") {
                let field = hint.split(' ').nth_back(1).unwrap();
                assert!(description.schema_at(field).is_some(), "{hint}");
                let (section, key) = path.split_once(".configuration.").unwrap();
                let enabled = if section == "proxy" {
                    "enabled: true,"
                } else {
                    ""
                };
                let text = format!("{section}: {{{enabled} configuration: {{{key}: 1}}}}");
                let findings = validate(model.chart, &text, None).unwrap();
                assert!(
                    findings.iter().any(|finding| finding.hint == hint),
                    "{path}"
                );
            }
        }
    }

    #[test]
    fn schedules_are_those_that_a_cron_job_accepts() {
        let errors = |schedule| {
            found(&format!(
                "selfHealing: {{enabled: true, schedule: '{schedule}'}}"
            ))
            .len()
        };
        for schedule in [
            "* * * * *",
            "0,30 1-5/2 ? JAN mon-fri",
            "@hourly",
            "@every 1h30m",
        ] {
            assert_eq!(errors(schedule), 0, "{schedule}");
        }
        for schedule in [
            "",
            "5m",
            "* * * *",
            "0 * * * * *",
            "60 * * * *",
            "*/0 * * * *",
            "0 0 0 * *",
            "0 0 * * 7",
            "TZ=UTC 0 * * * *",
        ] {
            assert_eq!(errors(schedule), 1, "{schedule}");
        }
    }

    #[test]
    fn null_is_accepted_except_as_a_list_entry() {
        assert_eq!(
            found("{commonLabels: {team: null}, brokers: {groups: null}}").len(),
            0
        );
        assert_eq!(found("imagePullSecrets: [null]").len(), 1);
    }

    #[test]
    fn a_standby_states_its_version() {
        let standby = "replication: {role: Standby, primaryHost: a}";
        assert_eq!(validate("redis", standby, None).unwrap()[0].path, "version");
        assert_eq!(
            validate("redis", &format!("{standby}\nversion: Redis 7.2"), None).unwrap(),
            []
        );
    }

    #[test]
    fn the_examples_of_every_rule_are_found_through_yaml_too() {
        for model in registry::models() {
            for rule in model.rules() {
                for example in rule.examples {
                    let release = HelmRelease {
                        name: example.release.to_owned(),
                        namespace: "shop".to_owned(),
                    };
                    let mut findings =
                        validate(model.chart, example.values, Some(&release)).unwrap();
                    // That is about the file, and no rule of the merged values.
                    findings
                        .retain(|finding| finding.rule != pins::unstated_standby_version().rule);
                    let mut paths: Vec<&str> = findings
                        .iter()
                        .map(|finding| finding.path.as_str())
                        .collect();
                    paths.sort_unstable();
                    assert_eq!(paths, example.paths, "{}: {}", rule.id, example.values);
                }
            }
        }
    }
}
