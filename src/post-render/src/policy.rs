//! The policy file: what is changed and what is refused.

use std::collections::{BTreeMap, BTreeSet};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use snafu::{OptionExt, Snafu, ensure};

use crate::field::Field;
use crate::image::{Mirror, has_registry, rest};
use crate::object::Identity;
use crate::pattern::{matches, matches_any};
use crate::yaml;

/// Why a policy is refused.
#[derive(Debug, Snafu)]
pub enum PolicyError {
    /// It is no YAML document, or has a field that there is not, or one of another type.
    #[snafu(display("{message}"))]
    Form {
        /// What the reader said, with line and column.
        message: String,
    },
    /// The prefix of a mirror names no registry.
    #[snafu(display(
        "`images.mirrors`: `{prefix}` has no registry host; add one, for example `docker.io/{prefix}`"
    ))]
    NoRegistry {
        /// The prefix.
        prefix: String,
    },
    /// The prefix of a mirror has a tag, a digest, or letters that references have not.
    #[snafu(display(
        "`images.mirrors`: `{prefix}` is not a valid image prefix; use HOST[:PORT][/PATH] without a tag, digest or wildcard"
    ))]
    Prefix {
        /// The prefix.
        prefix: String,
    },
    /// A prefix has two mirrors.
    #[snafu(display("`images.mirrors`: `{prefix}` is mirrored twice; remove one of the entries"))]
    Twice {
        /// The prefix.
        prefix: String,
    },
    /// What a mirror gives would be mirrored once more.
    #[snafu(display(
        "`images.mirrors`: `{to}` is itself under the mirrored prefix `{from}`, but mirrors cannot be chained; set `to` to the final registry"
    ))]
    Chain {
        /// Where a mirror leads.
        to: String,
        /// The prefix of another one.
        from: String,
    },
    /// A label or annotation cannot be one.
    #[snafu(display("`{field}`: `{text}` is not allowed; {allowed}"))]
    Metadata {
        /// The field of the policy.
        field: &'static str,
        /// What is written.
        text: String,
        /// What is allowed.
        allowed: &'static str,
    },
    /// A path of a field cannot be read.
    #[snafu(display(
        "`deny`, rule `{rule}`: `{path}` is not a valid field path; separate keys with dots, index lists with `[*]` or `[NUMBER]`, quote special keys as `[\"name\"]`, and optionally start with `pod` or `container`"
    ))]
    Path {
        /// The rule.
        rule: String,
        /// The path.
        path: String,
    },
    /// Two rules have one name.
    #[snafu(display("`deny`: two rules are named `{name}`; rule names must be unique"))]
    Rule {
        /// The name.
        name: String,
    },
    /// A list that must name something is empty.
    #[snafu(display("`{field}` is empty; add at least one item, or remove the entry"))]
    Empty {
        /// The field.
        field: &'static str,
    },
}

/// Rewrites and deny rules for a release's manifests. An empty policy changes nothing.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
#[schemars(title = "midships post-render policy")]
pub struct Policy {
    /// Image rewrites for pods and pod templates.
    pub images: Images,
    /// Labels to set on objects. Selectors and volumeClaimTemplates are never changed.
    pub labels: Vec<Labels>,
    /// Annotations to set on objects.
    pub annotations: Vec<Annotations>,
    /// `imagePullSecrets` to add to pods and pod templates.
    pub pull_secrets: Vec<PullSecrets>,
    /// Node selectors and tolerations to add to pods and pod templates.
    pub placement: Vec<Placement>,
    /// Objects to annotate with `helm.sh/resource-policy: keep`, so that Helm never deletes them.
    pub keep: Vec<Selector>,
    /// Rules that fail the release.
    pub deny: Vec<Deny>,
}

/// Container image rewrites.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
pub struct Images {
    /// Registry mirrors. The longest matching prefix wins.
    pub mirrors: Vec<Mirror>,
    /// Digest pinning from the lock file (`--lock`).
    pub digests: Digests,
}

/// Digest pinning from the lock file (`--lock`).
#[derive(Clone, Debug, Default, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
pub struct Digests {
    /// How to handle an image that has no digest and is not in the lock file.
    pub unlocked: Unlocked,
}

/// How to handle an image that has no digest and is not in the lock file.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum Unlocked {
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
pub struct Placement {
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
pub struct Deny {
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
    pub forbidden: Vec<Check>,
    /// Fields that must be present and, with `values`, must have one of those values.
    #[serde(default)]
    pub required: Vec<Check>,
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
pub struct Check {
    /// Field path: `spec.replicas`, `metadata.labels["example.org/team"]`, `spec.ports[*].nodePort`. A leading `pod`
    /// refers to the pod spec of any workload kind, and `container` to each of its containers.
    pub path: String,
    /// Values to match. An empty list matches any value.
    #[serde(default)]
    pub values: Vec<Value>,
}

impl Policy {
    /// Reads a policy. An empty text is a policy without entries.
    ///
    /// # Errors
    /// When the text is not YAML, has fields that there are not, or entries that contradict themselves.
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
                Field::read(path).context(PathSnafu { rule, path })?;
            }
        }
        Ok(policy)
    }

    /// Whether it changes and refuses nothing.
    pub(crate) fn is_empty(&self, locked: bool) -> bool {
        !locked && *self == Self::default()
    }

    fn check_mirrors(&self) -> Result<(), PolicyError> {
        let mirrors = &self.images.mirrors;
        for (number, mirror) in mirrors.iter().enumerate() {
            for prefix in [&mirror.from, &mirror.to] {
                // The second error suggests a spelling, which must pass the first check.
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
    /// Whether an object is meant.
    pub(crate) fn selects(&self, object: &Identity<'_>) -> bool {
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
