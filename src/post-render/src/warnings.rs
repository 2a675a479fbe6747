//! Finds the parts of a policy that can never apply, which would otherwise go unnoticed.

use std::collections::BTreeSet;

use crate::field::FieldPath;
use crate::image::{ImageReference, Mirror, has_registry};
use crate::pattern::{is_regex, matches, nearest};
use crate::policy::{DenyRule, Policy, Selector};

/// The built-in kinds that have pods.
const WORKLOADS: [&str; 9] = [
    "CronJob",
    "DaemonSet",
    "Deployment",
    "Job",
    "Pod",
    "PodTemplate",
    "ReplicaSet",
    "ReplicationController",
    "StatefulSet",
];
/// The other built-in kinds that charts commonly have.
const WITHOUT_PODS: [&str; 17] = [
    "ClusterRole",
    "ClusterRoleBinding",
    "ConfigMap",
    "CustomResourceDefinition",
    "HorizontalPodAutoscaler",
    "Ingress",
    "Namespace",
    "NetworkPolicy",
    "PersistentVolume",
    "PersistentVolumeClaim",
    "PodDisruptionBudget",
    "Role",
    "RoleBinding",
    "Secret",
    "Service",
    "ServiceAccount",
    "StorageClass",
];

const NO_REGEX: &str = "patterns are not regular expressions; use `*` for any text, and one list item for each alternative";

/// A part of a policy that selects or checks nothing.
#[derive(Debug)]
pub struct PolicyMistake {
    /// The policy entry, the problem and its fix.
    pub message: String,
    /// Whether it certainly keeps a deny rule from working, so that a forbidden object could pass.
    pub is_fatal: bool,
}

impl PolicyMistake {
    pub(crate) fn warning(message: String) -> Self {
        Self {
            message,
            is_fatal: false,
        }
    }
}

/// One mistake for each entry of the policy that selects or checks nothing.
pub(crate) fn of(policy: &Policy, has_namespace: bool, stream: &[u8]) -> Vec<PolicyMistake> {
    let mut mistakes = Vec::new();
    let selectors = selectors(policy);
    let text = if selectors
        .iter()
        .any(|(_, selector)| !selector.kinds.is_empty())
    {
        String::from_utf8_lossy(stream)
    } else {
        "".into()
    };
    let kinds: BTreeSet<&str> = WORKLOADS
        .into_iter()
        .chain(WITHOUT_PODS)
        .chain(kinds_in(&text))
        .collect();
    for (entry, selector) in selectors {
        let patterns = [
            &selector.api_versions,
            &selector.names,
            &selector.namespaces,
        ];
        let patterns = patterns
            .into_iter()
            .flatten()
            .chain(selector.labels.values());
        let mut add = |problem: String, is_certain: bool| {
            mistakes.push(PolicyMistake {
                message: format!("{entry}: {problem}"),
                is_fatal: is_certain && entry.starts_with("`deny`"),
            });
        };
        for pattern in patterns.filter(|pattern| is_regex(pattern)) {
            add(
                format!("the pattern `{pattern}` selects nothing; {NO_REGEX}"),
                true,
            );
        }
        for pattern in &selector.kinds {
            if let Some((problem, is_certain)) = wrong_kind(pattern, &kinds) {
                add(
                    format!("the kind `{pattern}` selects nothing; {problem}"),
                    is_certain,
                );
            }
        }
        for pattern in selector
            .api_versions
            .iter()
            .filter(|pattern| *pattern != "v1" && !pattern.contains(['/', '*']))
        {
            add(
                format!(
                    "the API version `{pattern}` selects nothing; write `{pattern}/*` for a group"
                ),
                true,
            );
        }
        if !selector.namespaces.is_empty() && !has_namespace {
            add("`namespaces` skips objects without a namespace; pass --namespace or set HELM_NAMESPACE".to_owned(), false);
        }
    }
    for rule in &policy.deny {
        let problems = of_checks(rule, &policy.images.mirrors).into_iter();
        mistakes.extend(problems.map(|(problem, is_fatal)| PolicyMistake {
            message: format!("`deny`, rule `{}`: {problem}", rule.name),
            is_fatal,
        }));
    }
    mistakes
}

/// Returns one message for each check of a rule that can never match, and whether that is certain.
fn of_checks(rule: &DenyRule, mirrors: &[Mirror]) -> Vec<(String, bool)> {
    let (mut problems, mut paths) = (Vec::new(), Vec::new());
    if checks_absent_pods(rule) {
        problems.push("it checks pods, but the selected kinds have none; select workloads, or remove `match.kinds`".to_owned());
    }
    for check in rule.forbidden.iter().chain(&rule.required) {
        let fix = FieldPath::read(&check.path)
            .and_then(|field| crate::kubernetes::correction(&field, &rule.selector));
        paths.extend(fix.map(|(fix, is_typo)| {
            (
                format!("the path `{}` finds nothing; {fix}", check.path),
                is_typo,
            )
        }));
    }
    for pattern in rule.images.allowed.iter().chain(&rule.images.forbidden) {
        let fix = if is_regex(pattern) {
            Some(NO_REGEX.to_owned())
        } else {
            image_correction(pattern).map(|fix| format!("write `{fix}`"))
        };
        problems
            .extend(fix.map(|fix| format!("the image pattern `{pattern}` matches nothing; {fix}")));
    }
    let forbidden = &rule.images.forbidden;
    for pattern in forbidden {
        if let Some(fix) = mirrored_pattern(pattern, mirrors)
            && !forbidden.iter().any(|other| matches(other, &fix))
        {
            problems.push(format!("the image pattern `{pattern}` misses mirrored images, because rules see the rewritten name; add `{fix}`"));
        }
    }
    paths.extend(problems.into_iter().map(|problem| (problem, true)));
    paths
}

/// Rewrites a valid image pattern to the name that its images have after mirroring. A pattern for a
/// whole registry is not rewritten, because its purpose is only to forbid bypassing the mirror.
fn mirrored_pattern(pattern: &str, mirrors: &[Mirror]) -> Option<String> {
    let host = pattern.strip_suffix("/*");
    let is_registry = host.is_some_and(|host| !host.contains('/') && has_registry(host));
    if is_registry
        || pattern.starts_with('*')
        || is_regex(pattern)
        || image_correction(pattern).is_some()
    {
        return None;
    }
    Some(ImageReference::read(pattern).mirrored(mirrors)?.short())
}

/// Suggests a valid pattern in place of a URL, or of a bare registry, directory or tag.
fn image_correction(pattern: &str) -> Option<String> {
    let mut fixed = pattern
        .split_once("://")
        .map_or(pattern, |(_, rest)| rest)
        .to_owned();
    if fixed.starts_with([':', '@']) {
        fixed.insert(0, '*');
    } else if fixed.ends_with('/') || fixed.contains('.') && !fixed.contains(['/', '*', ':', '@']) {
        fixed = format!("{}/*", fixed.trim_end_matches('/'));
    }
    (fixed != pattern).then_some(fixed)
}

/// Each selector in the policy, with the name of the policy entry that it belongs to.
fn selectors(policy: &Policy) -> Vec<(String, &Selector)> {
    fn named<'a, T>(
        key: &str,
        entries: &'a [T],
        selector: fn(&T) -> &Selector,
    ) -> Vec<(String, &'a Selector)> {
        let entries = entries.iter().enumerate();
        entries
            .map(|(number, entry)| (format!("`{key}[{number}]`"), selector(entry)))
            .collect()
    }
    let rules = policy.deny.iter();
    [
        named("labels", &policy.labels, |entry| &entry.selector),
        named("annotations", &policy.annotations, |entry| &entry.selector),
        named("pullSecrets", &policy.pull_secrets, |entry| &entry.selector),
        named("placement", &policy.placement, |entry| &entry.selector),
        named("keep", &policy.keep, |selector| selector),
        rules
            .map(|rule| (format!("`deny`, rule `{}`", rule.name), &rule.selector))
            .collect(),
    ]
    .concat()
}

/// Finds the object kinds in a manifest stream, as the capitalized words after `kind:`. They are only used to suggest
/// corrections, so a text search is enough and saves parsing the stream twice.
fn kinds_in(text: &str) -> impl Iterator<Item = &str> {
    text.split("kind").skip(1).filter_map(|rest| {
        let value = rest.trim_start_matches(['"', '\'']).strip_prefix(':')?;
        let mut words = value
            .trim_start_matches([' ', '"', '\''])
            .split(|letter: char| !letter.is_ascii_alphanumeric());
        words
            .next()
            .filter(|word| word.starts_with(char::is_uppercase))
    })
}

/// Whether a text mentions a kind that is not one of the common built-in ones.
pub(crate) fn has_custom_kind(text: &str) -> bool {
    kinds_in(text).any(|kind| !WORKLOADS.contains(&kind) && !WITHOUT_PODS.contains(&kind))
}

/// Suggests a fix for a selector's kind pattern that is a regular expression, misspelled, in the wrong letter case or
/// in the plural, and says whether the mistake is certain. A similar name can be a kind of its own, as `PodMonitoring` is beside `PodMonitor`.
fn wrong_kind(pattern: &str, kinds: &BTreeSet<&str>) -> Option<(String, bool)> {
    if is_regex(pattern) || pattern.contains(".*") {
        return Some((NO_REGEX.to_owned(), true));
    }
    if kinds.iter().any(|kind| matches(pattern, kind)) {
        return None;
    }
    let lower = pattern.to_lowercase();
    let alike = kinds.iter().copied().find(|kind| {
        [kind.to_lowercase(), kind.to_lowercase() + "s"]
            .iter()
            .any(|kind| matches(&lower, kind))
    });
    let is_lower = pattern.starts_with(char::is_lowercase);
    match alike.or_else(|| nearest(pattern, kinds.iter().copied())) {
        Some(kind) => {
            let is_slip = (pattern.len() > 4 && strsim::osa_distance(pattern, kind) == 1)
                || pattern
                    .strip_suffix("ies")
                    .is_some_and(|stem| kind.strip_suffix('y') == Some(stem));
            Some((
                format!("write `{kind}`"),
                alike.is_some() || is_lower || is_slip,
            ))
        }
        None => is_lower.then(|| {
            (
                "write it as in the `kind` field of a manifest, with its capitals".to_owned(),
                true,
            )
        }),
    }
}

fn checks_absent_pods(rule: &DenyRule) -> bool {
    let kinds = &rule.selector.kinds;
    let mut paths = rule
        .forbidden
        .iter()
        .chain(&rule.required)
        .filter_map(|check| FieldPath::read(&check.path));
    !kinds.is_empty()
        && kinds
            .iter()
            .all(|kind| WITHOUT_PODS.contains(&kind.as_str()))
        && (rule.checks_images() || paths.any(|path| path.needs_pod()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn warnings(policy: &str) -> Vec<String> {
        let stream = br#"{"apiVersion": "example.org/v1", "kind": "ServiceMonitor"}"#;
        let mistakes = of(&Policy::read(policy).unwrap(), false, stream);
        mistakes.into_iter().map(|it| it.message).collect()
    }

    #[test]
    fn only_a_deny_rule_that_certainly_fails_is_fatal() {
        for (policy, is_fatal) in [
            (
                "deny: [{name: a, match: {kinds: [clusterrolebinding]}}]",
                true,
            ),
            (
                "deny: [{name: a, match: {kinds: [ClusterRoleBindng]}}]",
                true,
            ),
            ("deny: [{name: a, match: {names: ['^a.*$']}}]", true),
            ("deny: [{name: a, match: {kinds: [Scret]}}]", true),
            ("deny: [{name: a, match: {kinds: [NetworkPolicies]}}]", true),
            (
                "deny: [{name: a, forbidden: [{path: pod.fieldOfALaterKubernetes}]}]",
                false,
            ),
            ("deny: [{name: a, match: {apiVersions: [apps]}}]", true),
            (
                "deny: [{name: a, forbidden: [{path: container.securityContext.priviledged}]}]",
                true,
            ),
            ("deny: [{name: a, images: {forbidden: [':latest']}}]", true),
            ("deny: [{name: a, match: {kinds: [CronTab]}}]", false),
            (
                "deny: [{name: a, match: {kinds: [ServiceEntry, DeploymentConfig, PodTemplateSet]}}]",
                false,
            ),
            ("deny: [{name: a, match: {namespaces: [b]}}]", false),
            ("keep: [{kinds: [secret]}]", false),
        ] {
            let mistakes = of(&Policy::read(policy).unwrap(), false, b"");
            assert_eq!(mistakes.iter().any(|it| it.is_fatal), is_fatal, "{policy}");
        }
    }

    #[test]
    fn a_kind_in_another_case_gets_a_fix_that_draws_no_warning() {
        let entries = [
            "keep: [{kinds: [KIND]}]",
            "deny: [{name: a, match: {kinds: [KIND]}}]",
            "labels: [{set: {a: b}, match: {kinds: [KIND]}}]",
            "annotations: [{set: {a: b}, match: {kinds: [KIND]}}]",
            "pullSecrets: [{names: [a], match: {kinds: [KIND]}}]",
            "placement: [{match: {kinds: [KIND]}}]",
        ];
        for entry in entries {
            for kind in WORKLOADS
                .into_iter()
                .chain(WITHOUT_PODS)
                .chain(["ServiceMonitor"])
            {
                for wrong in [kind.to_lowercase(), kind.to_uppercase()] {
                    let found = warnings(&entry.replace("KIND", &wrong));
                    assert!(
                        found.len() == 1 && found[0].ends_with(&format!("write `{kind}`")),
                        "{found:?}"
                    );
                }
                assert_eq!(warnings(&entry.replace("KIND", kind)), [""; 0]);
            }
        }
    }

    #[test]
    fn paths_are_checked_to_their_full_depth() {
        for (kinds, path, advice) in [
            (
                "",
                "container.securityContext.priviledged",
                "write `privileged`",
            ),
            (
                "",
                "pod.securityContext.privileged",
                "of PodSecurityContext",
            ),
            ("", "pod.volumes.hostPath.pathh", "write `path`"),
            ("", "pod.hostPID[*]", "not a list"),
            (
                "",
                "metadata.annotations.example.org/debug",
                "key with dots",
            ),
            (
                "",
                "container.resources.limits.nvidia.com/gpu",
                "key with dots",
            ),
            ("", "spec.template.spec.hostNetwrok", "write `hostNetwork`"),
            ("Deployment", "spec.hostNetwork", "of DeploymentSpec"),
            ("", "container", ""),
            ("", "container.resources.limits.memory", ""),
            ("", "container.securityContext.capabilities.add[*]", ""),
            ("", "pod.volumes[0].hostPath", ""),
            ("", "metadata.labels[\"example.org/team\"]", ""),
            ("", "spec.endpoints[*].interval", ""),
            ("Deployment, Pod", "spec.hostNetwork", ""),
            ("Deployment, Rollout", "spec.strategy.canary", ""),
            ("Secret", "data.password", ""),
        ] {
            let found = warnings(&format!(
                "deny: [{{name: a, match: {{kinds: [{kinds}]}}, forbidden: [{{path: '{path}'}}]}}]"
            ));
            assert_eq!(
                found.len(),
                usize::from(!advice.is_empty()),
                "{path}: {found:?}"
            );
            assert!(found.concat().contains(advice), "{path}: {found:?}");
        }
    }

    #[test]
    fn a_pattern_behind_a_mirror_gets_a_fix_that_draws_no_warning() {
        let with = |patterns: &str| {
            warnings(&format!(
                "images: {{mirrors: [{{from: docker.io, to: m.test/hub}}]}}\ndeny: [{{name: a, images: {{forbidden: [{patterns}]}}}}]"
            ))
        };
        for (pattern, fix) in [
            ("old/*", "m.test/hub/old/*"),
            ("nginx:1.*", "m.test/hub/library/nginx:1.*"),
        ] {
            let found = with(&format!("'{pattern}', '*:latest'"));
            assert!(
                found.len() == 1 && found[0].ends_with(&format!("add `{fix}`")),
                "{found:?}"
            );
            assert_eq!(with(&format!("'{pattern}', '{fix}'")), [""; 0]);
        }
        assert_eq!(with("'docker.io/*', 'quay.io/old/*', '*/old/*'"), [""; 0]);
    }

    #[test]
    fn other_rules_that_cannot_apply_are_reported() {
        for (rule, count) in [
            ("match: {kinds: [rollout]}", 1),
            (
                "match: {kinds: [Deploymnet, ServiceMontior, 'Job|Pod', 'Cron.*']}",
                4,
            ),
            ("match: {names: ['^web', 'web-.*', 'web-*']}", 2),
            (
                "images: {forbidden: ['.*:latest', 'old/.*', 'nginx:1.*']}",
                2,
            ),
            (
                "match: {kinds: [Deployments], apiVersions: [apps, v1, 'batch/*']}",
                2,
            ),
            (
                "images: {forbidden: [quay.io, quay.io/, 'https://quay.io/*', ':latest']}",
                4,
            ),
            (
                "images: {forbidden: ['quay.io/*', '*:latest', 'nginx:1.27', nginx]}",
                0,
            ),
            (
                "forbidden: [{path: pod.spec.hostPID}, {path: Pod.hostPID}, {path: containers.name}, {path: container.securitycontext}]",
                4,
            ),
            ("match: {kinds: [Rollout, '*Set']}", 0),
            ("match: {namespaces: [shop]}", 1),
            ("match: {kinds: [Service]}, images: {allowed: [a]}", 1),
            (
                "match: {kinds: [Service]}, required: [{path: container.name}]",
                1,
            ),
            (
                "match: {kinds: [Service]}, required: [{path: spec.type}]",
                0,
            ),
        ] {
            assert_eq!(
                warnings(&format!("deny: [{{name: a, {rule}}}]")).len(),
                count,
                "{rule}"
            );
        }
    }
}
