//! The policy file, with its rewrites and deny rules, and its validation.

use std::collections::{BTreeMap, BTreeSet};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use snafu::{OptionExt, Snafu, ensure};

use crate::field::FieldPath;
use crate::image::{Mirror, has_registry, rest};
use crate::object::SelectorAttributes;
use crate::pattern::{matches, matches_any};
use crate::yaml;

/// An error in a policy file.
#[derive(Debug, Snafu)]
pub enum PolicyError {
    /// The text is not YAML, or a field is unknown or has the wrong type.
    #[snafu(display("{message}"))]
    Form {
        /// The parser's message, with line and column.
        message: String,
    },
    /// A mirror's prefix has no registry host.
    #[snafu(display(
        "`images.mirrors`: `{prefix}` has no registry host; add one, for example `docker.io/{prefix}`"
    ))]
    NoRegistry {
        /// The rejected `from` or `to` value.
        prefix: String,
    },
    /// A mirror's prefix has a tag, a digest or invalid characters.
    #[snafu(display(
        "`images.mirrors`: `{prefix}` is not a valid image prefix; use HOST[:PORT][/PATH] without a tag, digest or wildcard"
    ))]
    Prefix {
        /// The rejected `from` or `to` value.
        prefix: String,
    },
    /// A prefix has two mirrors.
    #[snafu(display("`images.mirrors`: `{prefix}` is mirrored twice; remove one of the entries"))]
    Twice {
        /// The duplicate `from` value.
        prefix: String,
    },
    /// One mirror's target is under a prefix that another mirror rewrites.
    #[snafu(display(
        "`images.mirrors`: `{to}` is itself under the mirrored prefix `{from}`, but mirrors cannot be chained; set `to` to the final registry"
    ))]
    Chain {
        /// The target of the first mirror.
        to: String,
        /// The other mirror's prefix, which contains that target.
        from: String,
    },
    /// A label, annotation key, node selector or Secret name is not valid in Kubernetes.
    #[snafu(display("`{field}`: `{text}` is not allowed; {allowed}"))]
    Metadata {
        /// The policy field, such as `labels.set`.
        field: &'static str,
        /// The rejected key or value.
        text: String,
        /// Description of the allowed syntax.
        allowed: &'static str,
    },
    /// A check has an invalid field path.
    #[snafu(display(
        "`deny`, rule `{rule}`: `{path}` is not a valid field path; separate keys with dots, index lists with `[*]` or `[NUMBER]`, quote special keys as `[\"name\"]`, and optionally start with `pod` or `container`"
    ))]
    Path {
        /// Name of the deny rule.
        rule: String,
        /// The rejected path.
        path: String,
    },
    /// Two deny rules have the same name.
    #[snafu(display("`deny`: two rules are named `{name}`; rule names must be unique"))]
    Rule {
        /// The duplicate name.
        name: String,
    },
    /// A list or mapping that needs at least one item is empty.
    #[snafu(display("`{field}` is empty; add at least one item, or remove the entry"))]
    Empty {
        /// The policy field, such as `pullSecrets.names`.
        field: &'static str,
    },
}

/// Rewrites and deny rules for a release's manifests. An empty policy changes nothing.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
#[schemars(title = "midships post-render policy")]
pub struct Policy {
    /// Image rewrites for pods and pod templates.
    pub images: ImageRewrites,
    /// Labels to set on objects. Selectors and volumeClaimTemplates are never changed.
    pub labels: Vec<Labels>,
    /// Annotations to set on objects.
    pub annotations: Vec<Annotations>,
    /// `imagePullSecrets` to add to pods and pod templates.
    pub pull_secrets: Vec<PullSecrets>,
    /// Node selectors and tolerations to add to pods and pod templates.
    pub placement: Vec<PodPlacement>,
    /// Objects to annotate with `helm.sh/resource-policy: keep`, so that Helm never deletes them.
    pub keep: Vec<Selector>,
    /// Rules that fail the release.
    pub deny: Vec<DenyRule>,
}

/// Container image rewrites.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
#[schemars(rename = "Images")]
pub struct ImageRewrites {
    /// Registry mirrors. The longest matching prefix wins.
    pub mirrors: Vec<Mirror>,
    /// Digest pinning from the lock file (`--lock`).
    pub digests: DigestPinning,
}

/// Digest pinning from the lock file (`--lock`).
#[derive(Clone, Debug, Default, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
#[schemars(rename = "Digests")]
pub struct DigestPinning {
    /// How to handle an image that has no digest and is not in the lock file.
    pub unlocked: UnlockedImagePolicy,
}

/// How to handle an image that has no digest and is not in the lock file.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[schemars(rename = "Unlocked")]
pub enum UnlockedImagePolicy {
    /// Leave the image unpinned.
    #[default]
    Leave,
    /// Fail the release.
    Refuse,
}

/// Selects objects that match all given criteria. In patterns, `*` matches any text.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
pub struct Selector {
    /// Patterns for `apiVersion`: `apps/v1`, `batch/*`.
    pub api_versions: Vec<String>,
    /// Patterns for `kind`.
    pub kinds: Vec<String>,
    /// Patterns for `metadata.name`.
    pub names: Vec<String>,
    /// Patterns for the object's namespace, which defaults to the release namespace if known.
    pub namespaces: Vec<String>,
    /// Required labels, with a pattern for each value.
    pub labels: BTreeMap<String, String>,
}

/// Labels to set on objects.
#[derive(Clone, Debug, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Labels {
    /// Objects to select. Defaults to all.
    #[serde(default, rename = "match")]
    pub selector: Selector,
    /// Labels to set. Existing values are overwritten.
    pub set: BTreeMap<String, String>,
    /// Also label pod templates, keeping their existing values. A change restarts the pods.
    #[serde(default)]
    pub pod_templates: bool,
}

/// Annotations to set on objects.
#[derive(Clone, Debug, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Annotations {
    /// Objects to select. Defaults to all.
    #[serde(default, rename = "match")]
    pub selector: Selector,
    /// Annotations to set. Existing values are overwritten.
    pub set: BTreeMap<String, String>,
    /// Also annotate pod templates. A change restarts the pods.
    #[serde(default)]
    pub pod_templates: bool,
}

/// Image pull Secrets.
#[derive(Clone, Debug, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct PullSecrets {
    /// Pods and workloads to select. Defaults to all.
    #[serde(default, rename = "match")]
    pub selector: Selector,
    /// Secret names to add. Existing entries are kept.
    pub names: Vec<String>,
}

/// Pod scheduling constraints.
#[derive(Clone, Debug, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(rename = "Placement")]
pub struct PodPlacement {
    /// Pods and workloads to select. Defaults to all.
    #[serde(default, rename = "match")]
    pub selector: Selector,
    /// Entries to set in `nodeSelector`. Existing values are overwritten.
    #[serde(default)]
    pub node_selector: BTreeMap<String, String>,
    /// Tolerations to add. Existing entries are kept.
    #[serde(default)]
    pub tolerations: Vec<Toleration>,
}

/// A Kubernetes toleration.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
pub struct Toleration {
    /// Taint key. Omit to match all taints.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
    /// `Exists` or `Equal`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub operator: Option<String>,
    /// Taint value, for the `Equal` operator.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub value: Option<String>,
    /// `NoSchedule`, `PreferNoSchedule` or `NoExecute`. Omit to match all effects.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub effect: Option<String>,
    /// How long to tolerate a `NoExecute` taint, in seconds. Omit for no limit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub toleration_seconds: Option<i64>,
}

/// Fails the release if a selected object fails a check. A rule without checks denies every selected object.
/// Rules are evaluated after all rewrites.
#[derive(Clone, Debug, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(rename = "Deny")]
pub struct DenyRule {
    /// Unique rule name, shown in error messages.
    pub name: String,
    /// Suggested fix, shown in error messages.
    #[serde(default)]
    pub advice: String,
    /// Objects to select. Defaults to all.
    #[serde(default, rename = "match")]
    pub selector: Selector,
    /// Allowed and forbidden container images.
    #[serde(default)]
    pub images: ImageCheck,
    /// Fields that must be absent or, with `values`, must not have those values.
    #[serde(default)]
    pub forbidden: Vec<FieldCheck>,
    /// Fields that must be present and, with `values`, must have one of those values.
    #[serde(default)]
    pub required: Vec<FieldCheck>,
}

/// Image patterns. Images and patterns are compared by their full names: `docker.io/library/nginx` for `nginx`.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
pub struct ImageCheck {
    /// Every image must match one of these patterns. An empty list allows all images.
    pub allowed: Vec<String>,
    /// No image may match any of these patterns.
    pub forbidden: Vec<String>,
}

/// A check on one field.
#[derive(Clone, Debug, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(rename = "Check")]
pub struct FieldCheck {
    /// Field path: `spec.replicas`, `metadata.labels["example.org/team"]`, `spec.ports[*].nodePort`. A leading `pod`
    /// refers to the pod spec of any workload kind, and `container` to each of its containers.
    pub path: String,
    /// Values to match. An empty list matches any value.
    #[serde(default)]
    pub values: Vec<Value>,
}

impl Policy {
    /// Parses and validates a policy. Empty text gives an empty policy.
    ///
    /// # Errors
    /// When the text is not YAML, has unknown fields, or has invalid or conflicting entries.
    pub fn read(text: &str) -> Result<Self, PolicyError> {
        let policy: Option<Self> =
            yaml::read(text).map_err(|message| PolicyError::Form { message })?;
        let policy = policy.unwrap_or_default();
        policy.check_mirrors()?;
        policy.check_metadata()?;
        let mut names = BTreeSet::new();
        for rule in &policy.deny {
            ensure!(names.insert(&rule.name), RuleSnafu { name: &rule.name });
            for check in rule.forbidden.iter().chain(&rule.required) {
                let (rule, path) = (&rule.name, &check.path);
                FieldPath::read(path).context(PathSnafu { rule, path })?;
            }
        }
        Ok(policy)
    }

    /// Whether the policy has no effect. With a lock file (`locked`), even an empty policy has one:
    /// it pins images to their digests.
    pub(crate) fn is_empty(&self, locked: bool) -> bool {
        !locked && *self == Self::default()
    }

    fn check_mirrors(&self) -> Result<(), PolicyError> {
        let mirrors = &self.images.mirrors;
        for (number, mirror) in mirrors.iter().enumerate() {
            for prefix in [&mirror.from, &mirror.to] {
                // Check the prefix's syntax before its registry host. The error for a missing host
                // suggests a corrected prefix, which must itself be valid.
                ensure!(is_prefix(prefix), PrefixSnafu { prefix });
                ensure!(has_registry(prefix), NoRegistrySnafu { prefix });
            }
            for (other, another) in mirrors.iter().enumerate() {
                let (to, from) = (&mirror.to, &another.from);
                let same = mirror.from.trim_end_matches('/') == from.trim_end_matches('/');
                ensure!(number == other || !same, TwiceSnafu { prefix: from });
                ensure!(
                    number == other || rest(to, from).is_none() || rest(to, &another.to).is_some(),
                    ChainSnafu { to, from }
                );
            }
        }
        Ok(())
    }

    fn check_metadata(&self) -> Result<(), PolicyError> {
        for entry in &self.labels {
            check_keys("labels.set", &entry.set)?;
            check_label_values("labels.set", &entry.set)?;
        }
        for entry in &self.annotations {
            check_keys("annotations.set", &entry.set)?;
        }
        for entry in &self.placement {
            if !entry.node_selector.is_empty() {
                check_keys("placement.nodeSelector", &entry.node_selector)?;
                check_label_values("placement.nodeSelector", &entry.node_selector)?;
            }
        }
        for entry in &self.pull_secrets {
            let field = "pullSecrets.names";
            ensure!(!entry.names.is_empty(), EmptySnafu { field });
            for text in &entry.names {
                let allowed = "a Secret name consists of lowercase letters, digits, `-` and `.`";
                let good = !text.is_empty()
                    && text.bytes().all(|letter| {
                        letter.is_ascii_lowercase()
                            || letter.is_ascii_digit()
                            || b"-.".contains(&letter)
                    });
                ensure!(
                    good,
                    MetadataSnafu {
                        field,
                        text,
                        allowed
                    }
                );
            }
        }
        Ok(())
    }
}

impl Selector {
    /// Whether the object matches all criteria.
    pub(crate) fn selects(&self, object: &SelectorAttributes<'_>) -> bool {
        matches_any(&self.api_versions, object.api_version)
            && matches_any(&self.kinds, object.kind)
            && matches_any(&self.names, object.name)
            && (self.namespaces.is_empty()
                || object
                    .namespace
                    .is_some_and(|namespace| matches_any(&self.namespaces, namespace)))
            && self.labels.iter().all(|(key, pattern)| {
                (object.label)(key).is_some_and(|value| matches(pattern, &value))
            })
    }
}

fn is_prefix(text: &str) -> bool {
    let (host, path) = text.split_once('/').unwrap_or((text, ""));
    let letters = |part: &str, more: &[u8]| {
        part.bytes()
            .all(|letter| letter.is_ascii_alphanumeric() || more.contains(&letter))
    };
    letters(host, b".-:") && letters(path, b"._-/")
}

fn check_keys(field: &'static str, set: &BTreeMap<String, String>) -> Result<(), PolicyError> {
    ensure!(!set.is_empty(), EmptySnafu { field });
    for text in set.keys() {
        let allowed = "a key is NAME or DOMAIN/NAME; a name has at most 63 letters, digits, `-`, `_` and `.`, and must start and end with a letter or digit";
        let (domain, name) = text.split_once('/').unwrap_or(("domain", text));
        let letters = |part: &str, more: &[u8]| {
            part.bytes()
                .all(|letter| letter.is_ascii_alphanumeric() || more.contains(&letter))
        };
        let good = is_label_value(name)
            && !name.is_empty()
            && !domain.is_empty()
            && letters(domain, b"-.");
        ensure!(
            good,
            MetadataSnafu {
                field,
                text,
                allowed
            }
        );
    }
    Ok(())
}

fn check_label_values(
    field: &'static str,
    set: &BTreeMap<String, String>,
) -> Result<(), PolicyError> {
    for text in set.values() {
        let allowed = "a value has at most 63 letters, digits, `-`, `_` and `.`, and must start and end with a letter or digit";
        ensure!(
            is_label_value(text),
            MetadataSnafu {
                field,
                text,
                allowed
            }
        );
    }
    Ok(())
}

fn is_label_value(text: &str) -> bool {
    let end = |letter: char| letter.is_ascii_alphanumeric();
    text.is_empty()
        || (text.len() <= 63
            && text.starts_with(end)
            && text.ends_with(end)
            && text
                .bytes()
                .all(|letter| letter.is_ascii_alphanumeric() || b"-_.".contains(&letter)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_empty_text_is_a_policy_without_entries() {
        for text in ["", "# nothing\n", "{}\n", "---\n"] {
            assert!(Policy::read(text).unwrap().is_empty(false), "{text}");
        }
    }

    #[test]
    fn a_suggested_prefix_is_accepted() {
        let read = |from: &str| {
            Policy::read(&format!(
                "images: {{mirrors: [{{from: '{from}', to: m.test}}]}}"
            ))
        };
        let parts = ["", "a", "B", "*", "/", "_", "-", ".", ":1", "@x", " "];
        let mut suggestions = 0;
        for from in parts.iter().flat_map(|a| {
            parts
                .iter()
                .flat_map(move |b| parts.map(|c| format!("{a}{b}{c}")))
        }) {
            let message = read(&from)
                .err()
                .map(|error| error.to_string())
                .unwrap_or_default();
            if let Some((_, example)) = message.split_once("for example `") {
                assert!(read(example.trim_end_matches('`')).is_ok(), "{message}");
                suggestions += 1;
            }
        }
        assert!(suggestions > 20);
    }

    #[test]
    fn a_policy_with_a_mistake_is_refused_with_what_is_allowed() {
        let refused = |text: &str| {
            let error = Policy::read(text).unwrap_err().to_string();
            error.lines().next().unwrap_or_default().to_owned()
        };
        let texts = [
            "image: {}\n",
            "images: {mirrors: [{from: nginx, to: mirror.test}]}\n",
            "images: {mirrors: [{from: 'docker.io/a:1', to: mirror.test}]}\n",
            "images: {mirrors: [{from: a.test, to: b.test}, {from: b.test, to: c.test}]}\n",
            "images: {mirrors: [{from: a.test, to: b.test}, {from: a.test/, to: c.test}]}\n",
            "images: {digests: {unlocked: Forget}}\n",
            "labels: [{set: {}}]\n",
            "labels: [{set: {a/b/c: d}}]\n",
            "labels: [{set: {a: 'b c'}}]\n",
            "pullSecrets: [{names: [Upper]}]\n",
            "deny: [{name: a}, {name: a}]\n",
            "deny: [{name: a, required: [{path: 'spec..x'}]}]\n",
        ];
        let all: Vec<String> = texts.iter().map(|text| refused(text)).collect();
        insta::assert_snapshot!(all.join("\n"), @r#"
        line 1, column 1: `image`: unknown field `image`, expected one of images, labels, annotations, pullSecrets, placement, keep, deny
        `images.mirrors`: `nginx` has no registry host; add one, for example `docker.io/nginx`
        `images.mirrors`: `docker.io/a:1` is not a valid image prefix; use HOST[:PORT][/PATH] without a tag, digest or wildcard
        `images.mirrors`: `b.test` is itself under the mirrored prefix `b.test`, but mirrors cannot be chained; set `to` to the final registry
        `images.mirrors`: `a.test/` is mirrored twice; remove one of the entries
        line 1, column 30: `images.digests.unlocked`: unknown value `Forget`, expected one of Leave, Refuse
        `labels.set` is empty; add at least one item, or remove the entry
        `labels.set`: `a/b/c` is not allowed; a key is NAME or DOMAIN/NAME; a name has at most 63 letters, digits, `-`, `_` and `.`, and must start and end with a letter or digit
        `labels.set`: `b c` is not allowed; a value has at most 63 letters, digits, `-`, `_` and `.`, and must start and end with a letter or digit
        `pullSecrets.names`: `Upper` is not allowed; a Secret name consists of lowercase letters, digits, `-` and `.`
        `deny`: two rules are named `a`; rule names must be unique
        `deny`, rule `a`: `spec..x` is not a valid field path; separate keys with dots, index lists with `[*]` or `[NUMBER]`, quote special keys as `["name"]`, and optionally start with `pod` or `container`
        "#);
    }
}
