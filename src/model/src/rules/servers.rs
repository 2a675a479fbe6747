//! Building blocks for the rules of the charts with servers. The macros expect `rules::prelude` to be in scope.

use super::prelude::*;

pub(crate) const PREFIX: Text = message!("{}-", FULL_NAME);
pub(crate) const ROLE: Text = text("{item}.role");

/// Whether a name is `FULLNAME-WORD` or starts with `FULLNAME-WORD-`, for one of the given words.
macro_rules! is_owned {
    ($name:expr, $words:expr) => {{
        const REST: Text = $name.trim_prefix(&$crate::rules::servers::PREFIX);
        all(&[
            REST.equals(&$name).not(),
            REST.before(&literal("-")).is_in($words),
        ])
    }};
}

/// Refuses duplicate and reserved names in `extraServices`. `$role` is any role of the chart, and `$owned` the condition that `ITEM_NAME`
/// is one of the chart's own Services.
macro_rules! service_names_are_free {
    ($role:literal, $owned:expr) => {
        Rule {
            id: "service-names-are-free",
            allowed: "each name once, and none that the chart uses for its own Services",
            hint: "remove the entry or choose another name; to free the name in a new release, set fullnameOverride",
            check: each_keyed("extraServices", ITEM_NAME, &reject(ITEM_NAME).when(&[any(&[IS_REPEATED, $owned])])),
            sections: &[""],
            examples: &[
                accepted(concat!(r#"{"fullnameOverride":"a","extraServices":[{"name":"a-master","role":""#, $role, r#""}]}"#)),
                refused(
                    concat!(r#"{"fullnameOverride":"a","extraServices":[{"name":"a-metrics","role":""#, $role, r#""}]}"#),
                    &["extraServices[0].name"],
                ),
                refused(
                    concat!(r#"{"extraServices":[{"name":"a","role":""#, $role, r#""},{"name":"a","role":""#, $role, r#""}]}"#),
                    &["extraServices[1].name"],
                ),
            ],
        }
    };
}

pub(crate) const IS_FULL_NAME: Bool = ITEM_NAME.equals(&FULL_NAME);

const ACCOUNT: Text = text("serviceAccount.name");
const IS_JOB_ACCOUNT: Bool = is_owned!(
    ACCOUNT,
    &[
        "after",
        "backup",
        "before",
        "failure",
        "make",
        "pre",
        "preflight",
        "restore",
        "standby",
        "transfer"
    ]
);
pub(crate) const SERVICE_ACCOUNT_IS_FREE: Rule = Rule {
    id: "service-account-is-free",
    allowed: "a name that the chart does not use for its Jobs",
    hint: "choose another name, or leave it empty",
    check: reject(ACCOUNT).when(&[IS_JOB_ACCOUNT]),
    sections: &[""],
    examples: &[
        accepted(r#"{"serviceAccount":{"name":"backup"}}"#),
        refused(
            r#"{"fullnameOverride":"a","serviceAccount":{"name":"a-after"}}"#,
            &["serviceAccount.name"],
        ),
    ],
};

pub(crate) const ENV_FROM_HAS_ONE_SOURCE: Rule = Rule {
    id: "env-from-has-one-source",
    allowed: "either configMapRef or secretRef in each entry",
    hint: "write one entry for each ConfigMap or Secret",
    check: each(
        "{section}.pod.envFrom",
        &report(
            "{item}",
            is_set("{item}.secretRef").select(&literal("two sources"), &literal("no source")),
        )
        .when(&[is_set("{item}.secretRef").equals(&is_set("{item}.configMapRef"))]),
    ),
    sections: &["server"],
    examples: &[
        accepted(r#"{"server":{"pod":{"envFrom":[{"secretRef":{"name":"a"}}]}}}"#),
        refused(
            r#"{"server":{"pod":{"envFrom":[{"prefix":"A"}]}}}"#,
            &["server.pod.envFrom[0]"],
        ),
    ],
};

/// Refuses `stopped: true` if that would lose data. `$volatile` is the condition under which data is lost, `$related` lists the fields that
/// it reads, and `$example` has example values that meet it.
macro_rules! stop_keeps_data {
    ($volatile:expr, $related:expr, $example:literal) => {
        Rule {
            id: "stop-keeps-data",
            allowed: "true only if the data is on volumes that outlive the pods",
            hint: "keep the release running, or set allowDataLossOnStop to true to start empty later",
            check: reject(is_set("stopped"))
                .when(&[is_set("stopped"), is_set("allowDataLossOnStop").not(), $volatile])
                .because($related),
            sections: &[""],
            examples: &[
                accepted(r#"{"stopped":true}"#),
                accepted(concat!(r#"{"stopped":true,"allowDataLossOnStop":true,"#, $example, "}")),
                refused(concat!(r#"{"stopped":true,"#, $example, "}"), &["stopped"]),
            ],
        }
    };
}

pub(crate) const IS_EMPTY_DIR: Bool = text("persistence.storage.mode").is("EmptyDir");

pub(crate) const CONNECTION_USER: Text = text("connectionSecret.user");

/// Requires the connection Secret's user to be declared. `$is_usable` is the condition that the user can log in, and `$example` values that
/// declare the user `a`.
macro_rules! connection_user_is_declared {
    ($allowed:literal, $is_usable:expr, $example:literal) => {
        Rule {
            id: "connection-user-is-declared",
            allowed: $allowed,
            hint: "correct the name or declare the user; leave it empty for the administrator",
            check: reject(CONNECTION_USER)
                .when(&[is_set("connectionSecret.user"), $is_usable.not()]),
            sections: &[""],
            examples: &[
                accepted(concat!(
                    r#"{"connectionSecret":{"enabled":true,"user":"a"},"#,
                    $example,
                    "}"
                )),
                refused(
                    concat!(
                        r#"{"connectionSecret":{"enabled":true,"user":"b"},"#,
                        $example,
                        "}"
                    ),
                    &["connectionSecret.user"],
                ),
            ],
        }
    };
}

const ISSUER_KIND: Text = text("tls.issuerRef.kind");
pub(crate) const ISSUER_KIND_EXISTS: Rule = Rule {
    id: "issuer-kind-exists",
    allowed: "Issuer or ClusterIssuer in the group cert-manager.io",
    hint: "correct the kind, or set tls.issuerRef.group to that of the external issuer",
    check: reject(ISSUER_KIND).when(&[
        text("tls.issuerRef.group").is_in(&["", "cert-manager.io"]),
        ISSUER_KIND.is_in(&["Issuer", "ClusterIssuer"]).not(),
    ]),
    sections: &[""],
    examples: &[
        accepted(
            r#"{"tls":{"issuerRef":{"name":"a","kind":"StepIssuer","group":"certmanager.step.sm"}}}"#,
        ),
        refused(
            r#"{"tls":{"issuerRef":{"name":"a","kind":"Clusterissuer"}}}"#,
            &["tls.issuerRef.kind"],
        ),
    ],
};

pub(crate) use {connection_user_is_declared, is_owned, service_names_are_free, stop_keeps_data};
