//! Rules and checks that the charts of several products share. Each chart supplies its own sections
//! and examples.

use super::prelude::*;
use crate::fields::network::FIRST_NODE_PORT;

pub(crate) const LABELS_ARE_NOT_OWNED: Rule = Rule {
    id: "labels-are-not-owned",
    allowed: "keys other than app.kubernetes.io/name, app.kubernetes.io/instance, app.kubernetes.io/managed-by, helm.sh/* and midships/*",
    hint: "remove the label; the chart sets it",
    check: each_entry(
        "{section}",
        &reject(KEY).when(&[any(&[
            KEY.starts_with(&["helm.sh/", "midships/"]),
            KEY.is_in(&[
                "app.kubernetes.io/name",
                "app.kubernetes.io/instance",
                "app.kubernetes.io/managed-by",
            ]),
        ])]),
    ),
    sections: &[],
    examples: &[],
};

pub(crate) const ANNOTATIONS_ARE_NOT_HOOKS: Rule = Rule {
    id: "annotations-are-not-hooks",
    allowed: "keys that do not begin with helm.sh/ or argocd.argoproj.io/hook",
    hint: "remove the annotation; Helm and Argo CD reserve it for hooks and resource lifecycle",
    check: each_entry(
        "{section}",
        &reject(KEY).when(&[KEY.starts_with(&["helm.sh/", "argocd.argoproj.io/hook"])]),
    ),
    sections: &[],
    examples: &[],
};

pub(crate) const ENFORCED_WITHOUT_SECRET: RuleStatement =
    report("{section}.secretName", literal("no Secret"))
        .when(&[
            is_set("{section}.enforced"),
            is_set("{section}.secretName").not(),
        ])
        .because(&["{section}.enforced"]);

pub(crate) const TLS_HAS_CERTIFICATES: Rule = Rule {
    id: "tls-has-certificates",
    allowed: "a Secret with a certificate while tls.enforced is true",
    hint: "set tls.secretName or tls.issuerRef.name, or set tls.enforced to false",
    check: ENFORCED_WITHOUT_SECRET,
    sections: &["tls"],
    examples: &[],
};

pub(crate) const NETWORK_CLIENTS_SELECT: Rule = Rule {
    id: "network-clients-select",
    allowed: "namespace labels, pod labels or a CIDR",
    hint: "add labels under namespaces or pods, set cidr, or remove the entry; an empty networkPolicy.clients allows all pods in the cluster",
    check: each(
        "networkPolicy.clients",
        &report("{item}", literal("no labels")).when(&[
            is_set("{item}.namespaces").not(),
            is_set("{item}.pods").not(),
            is_set("{item}.cidr").not(),
        ]),
    ),
    sections: &[""],
    examples: &[],
};

pub(crate) const RELEASE_NAME_MAKES_SERVICES: Rule = Rule {
    id: "release-name-makes-services",
    allowed: "lower-case letters, digits and dashes, beginning with a letter",
    hint: "choose another release name; it must be valid as a Service name",
    check: reject(RELEASE_NAME).when(&[any(&[
        RELEASE_NAME.starts_with_lowercase().not(),
        RELEASE_NAME.contains(&["."]),
    ])]),
    sections: &[""],
    examples: &[],
};

/// The port field being checked. `{section}` is replaced with each field path that the rule is
/// applied to.
pub(crate) const PORT: Int = int("{section}");
/// Whether [`PORT`] is set but below the `NodePort` range. The schema enforces the upper bound.
pub(crate) const IS_BELOW_NODE_PORTS: Bool =
    all(&[PORT.is_set(), PORT.below(&number(FIRST_NODE_PORT as u64))]);

/// Rejects the release name if an object name that is derived from it is too long.
macro_rules! name_fits {
    ($name:expr, $limit:expr) => {{
        const FOUND: Text = message!("{} with {} characters", $name, $name.length());
        report("Release.Name", FOUND).when(&[$name.length().above(&number($limit as u64))])
    }};
}

/// Refuses a hook Job deadline below `$estimate`, the duration of the longest operation in seconds. `$related` lists the fields that
/// determine the estimate.
macro_rules! deadline_covers_estimate {
    ($estimate:expr, $related:expr, $examples:expr $(,)?) => {{
        const DEADLINE: Int = int("hook.deadlineSeconds");
        const FOUND: Text = message!("{} s with an estimate of {} s", DEADLINE, $estimate);
        Rule {
            id: "deadline-covers-estimate",
            allowed: "0, or at least the estimated duration of the longest operation",
            hint: "set hook.deadlineSeconds to 0 to derive it automatically",
            check: report("hook.deadlineSeconds", FOUND)
                .when(&[DEADLINE.is_set(), DEADLINE.below(&$estimate)])
                .because($related),
            sections: &[""],
            examples: $examples,
        }
    }};
}

pub(crate) use {deadline_covers_estimate, name_fits};
