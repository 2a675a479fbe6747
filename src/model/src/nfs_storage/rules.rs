//! The rule table of the chart `nfs-storage`.

use super::{CHART, Values};
use crate::model::ChartValues;
use crate::rules::prelude::*;
use crate::rules::text::text_is_printable;
use crate::rules::{common, shared};

/// The maximum length of the full name, which is used as a label value.
pub(crate) const LONGEST_FULL_NAME: usize = 63;

/// Example values with the required NFS server and path, and optionally more fields.
macro_rules! with_server {
    () => {
        r#"{"nfs":{"server":"nfs.example","path":"/exports"}}"#
    };
    ($more:literal) => {
        concat!(
            r#"{"nfs":{"server":"nfs.example","path":"/exports"},"#,
            $more,
            "}"
        )
    };
}

const PATH_PATTERN: Text = text("storageClass.pathPattern");
const ON_DELETE: Text = text("storageClass.onDelete");
const RECLAIMS: Bool = text("storageClass.reclaimPolicy").is("Delete");

/// The chart's cross-field validation rules, which run both in Rust and in its Helm templates.
pub(crate) const RULES: &[Rule] = &[
    Rule {
        id: "mount-options-are-distinct",
        allowed: "each option once",
        hint: "remove the duplicate option",
        check: each_keyed(
            "nfs.mountOptions",
            ITEM.before(&literal("=")),
            &reject(ITEM).when(&[IS_REPEATED]).because(&["{first}"]),
        ),
        sections: &[""],
        examples: &[
            accepted(
                r#"{"nfs":{"server":"nfs.example","path":"/exports","mountOptions":["nfsvers=4.1","hard"]}}"#,
            ),
            refused(
                r#"{"nfs":{"server":"nfs.example","path":"/exports","mountOptions":["nfsvers=4.1","hard","nfsvers=3"]}}"#,
                &["nfs.mountOptions[2]"],
            ),
        ],
    },
    Rule {
        id: "nested-directories-are-not-deleted",
        allowed: "a pattern without slashes while storageClass.onDelete is Delete",
        hint: "remove the slashes from storageClass.pathPattern, or set storageClass.onDelete to Retain; with a nested path the provisioner deletes the wrong directory",
        check: reject(PATH_PATTERN)
            .when(&[
                RECLAIMS,
                ON_DELETE.is("Delete"),
                PATH_PATTERN.contains(&["/"]),
            ])
            .because(&["storageClass.onDelete", "storageClass.reclaimPolicy"]),
        sections: &[""],
        examples: &[
            accepted(with_server!(
                r#""storageClass":{"pathPattern":"${.PVC.namespace}/${.PVC.name}"}"#
            )),
            accepted(with_server!(
                r#""storageClass":{"onDelete":"Delete","pathPattern":"${.PVC.namespace}/${.PVC.name}"}"#
            )),
            accepted(with_server!(
                r#""storageClass":{"reclaimPolicy":"Delete","onDelete":"Delete","pathPattern":"${.PVC.namespace}_${.PVC.name}"}"#
            )),
            refused(
                with_server!(
                    r#""storageClass":{"reclaimPolicy":"Delete","onDelete":"Delete","pathPattern":"${.PVC.namespace}/${.PVC.name}"}"#
                ),
                &["storageClass.pathPattern"],
            ),
        ],
    },
    Rule {
        id: "archives-have-names-of-their-own",
        allowed: "an empty pattern while storageClass.onDelete is Archive",
        hint: "clear storageClass.pathPattern, or set storageClass.onDelete to Retain; archiving a recreated PVC would collide with its earlier archive",
        check: reject(PATH_PATTERN)
            .when(&[RECLAIMS, ON_DELETE.is("Archive"), PATH_PATTERN.is_set()])
            .because(&["storageClass.onDelete", "storageClass.reclaimPolicy"]),
        sections: &[""],
        examples: &[
            accepted(with_server!(
                r#""storageClass":{"reclaimPolicy":"Delete","onDelete":"Archive"}"#
            )),
            refused(
                with_server!(
                    r#""storageClass":{"reclaimPolicy":"Delete","onDelete":"Archive","pathPattern":"${.PVC.namespace}_${.PVC.name}"}"#
                ),
                &["storageClass.pathPattern"],
            ),
        ],
    },
    shared::requests_are_within_limits(
        &["provisioner"],
        &[
            accepted(with_server!(
                r#""provisioner":{"resources":{"requests":{"memory":"128Mi"}}}"#
            )),
            refused(
                with_server!(
                    r#""provisioner":{"resources":{"requests":{"cpu":2,"memory":"1Gi"},"limits":{"cpu":"1500m"}}}"#
                ),
                &[
                    "provisioner.resources.requests.cpu",
                    "provisioner.resources.requests.memory",
                ],
            ),
        ],
    ),
    Rule {
        sections: &["commonLabels", "provisioner.pod.labels"],
        examples: &[
            accepted(with_server!(r#""commonLabels":{"team":"storage"}"#)),
            refused(
                with_server!(
                    r#""commonLabels":{"midships/cluster":"x"},"provisioner":{"pod":{"labels":{"helm.sh/chart":"x"}}}"#
                ),
                &[
                    "commonLabels.midships/cluster",
                    "provisioner.pod.labels.helm.sh/chart",
                ],
            ),
        ],
        ..common::LABELS_ARE_NOT_OWNED
    },
    Rule {
        sections: &["commonAnnotations", "provisioner.pod.annotations"],
        examples: &[
            accepted(with_server!(
                r#""provisioner":{"pod":{"annotations":{"sidecar.istio.io/inject":"false"}}}"#
            )),
            refused(
                with_server!(r#""commonAnnotations":{"helm.sh/hook":"pre-install"}"#),
                &["commonAnnotations.helm.sh/hook"],
            ),
        ],
        ..common::ANNOTATIONS_ARE_NOT_HOOKS
    },
    Rule {
        id: "names-fit",
        allowed: "a full name of at most 63 characters",
        hint: "choose a shorter release name; the suffix -nfs-storage is omitted if the name already contains nfs-storage",
        check: common::name_fits!(FULL_NAME, LONGEST_FULL_NAME),
        sections: &[""],
        examples: &[
            named(
                "fifty-one-characters-and-no-more-of-them-than-51-ok",
                with_server!(),
                &[],
            ),
            named(
                "fifty-two-characters-and-no-more-of-them-than-52-not",
                with_server!(),
                &["Release.Name"],
            ),
            named(
                "nfs-storage-of-more-than-fifty-characters-in-a-name-1",
                with_server!(),
                &[],
            ),
        ],
    },
    text_is_printable(&[
        accepted(with_server!(
            r#""commonAnnotations":{"a":"订单\n\tb\\u0085"}"#
        )),
        refused(
            with_server!(r#""commonAnnotations":{"a":"x\n\u2028b: c"}"#),
            &["commonAnnotations.a"],
        ),
    ]),
];

impl ChartValues for Values {
    const CHART: &'static str = CHART;
    const RULES: &'static [&'static [Rule]] = &[RULES];
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_rule_names_the_paths_of_its_examples_and_no_other_rule_does() {
        crate::rules::tests::examples_hold::<Values>();
    }
}
