//! Rules about the console's list of clusters.

use crate::rules::prelude::*;

const PROMETHEUS: Text = text("{item}.prometheusUrl");
/// Identifies a cluster's metrics by Prometheus URL and token Secret, because a multi-tenant Prometheus selects the tenant by the token.
const SOURCE: Text = message!(
    "{} {}",
    PROMETHEUS.trim_trailing_slashes(),
    text("{item}.prometheusTokenSecretName")
);
const OWN_SOURCE: Text = message!(
    "{} {}",
    text("console.prometheus.url").trim_trailing_slashes(),
    text("console.prometheus.tokenSecretName")
);

pub(super) const RULES: &[Rule] = &[
    Rule {
        id: "cluster-names-are-distinct",
        allowed: "each name once, including fleet.name",
        hint: "rename the entry; the console's own cluster needs no entry",
        check: each_keyed(
            "fleet.clusters",
            ITEM_NAME,
            &reject(ITEM_NAME).when(&[any(&[IS_REPEATED, ITEM_NAME.equals(&text("fleet.name"))])]),
        ),
        sections: &[""],
        examples: &[
            accepted(
                r#"{"fleet":{"clusters":[{"name":"a","apiServer":"https://a"},{"name":"b","apiServer":"https://b"}]}}"#,
            ),
            refused(
                r#"{"fleet":{"clusters":[{"name":"local","apiServer":"https://a"},{"name":"b","apiServer":"https://b"},{"name":"b","apiServer":"https://c"}]}}"#,
                &["fleet.clusters[0].name", "fleet.clusters[2].name"],
            ),
        ],
    },
    Rule {
        id: "clusters-have-their-own-prometheus",
        allowed: "another URL or token for each cluster, because queries select by namespace and would mix the clusters' data",
        hint: "use the cluster's own Prometheus, or a proxy or tenant that returns only its series",
        check: each_keyed(
            "fleet.clusters",
            SOURCE,
            &reject(PROMETHEUS).when(&[
                PROMETHEUS.is_set(),
                any(&[IS_REPEATED, SOURCE.equals(&OWN_SOURCE)]),
            ]),
        ),
        sections: &[""],
        examples: &[
            accepted(
                r#"{"console":{"prometheus":{"url":"http://p"}},"fleet":{"clusters":[{"name":"a","apiServer":"https://a","prometheusUrl":"http://p","prometheusTokenSecretName":"a"}]}}"#,
            ),
            refused(
                r#"{"console":{"prometheus":{"url":"http://p"}},"fleet":{"clusters":[{"name":"a","apiServer":"https://a","prometheusUrl":"http://p/"}]}}"#,
                &["fleet.clusters[0].prometheusUrl"],
            ),
        ],
    },
];
