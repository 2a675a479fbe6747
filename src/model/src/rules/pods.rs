//! Rules for the variables, volumes and mounts that users add to a pod. Each chart supplies the names that it reserves.

use super::prelude::*;

/// Refuses duplicate and reserved environment variables. `$is_reserved` is a condition on `ITEM_NAME`.
macro_rules! environment_is_distinct {
    ($allowed:literal, $sections:expr, $examples:expr $(, $is_reserved:expr)? $(,)?) => {
        Rule {
            id: "environment-is-distinct",
            allowed: $allowed,
            hint: "remove or rename the variable",
            check: each_keyed(
                "{section}.pod.env",
                ITEM_NAME,
                &report("{item}", ITEM_NAME).because(&["{first}"]).when(&[any(&[
                    IS_REPEATED,
                    ITEM_NAME.starts_with(&["MIDSHIPS_"]),
                    $($is_reserved,)?
                    all(&[
                        json("{item}").has_key(&literal("value")),
                        json("{item}").has_key(&literal("valueFrom")),
                    ]),
                ])]),
            ),
            sections: $sections,
            examples: $examples,
        }
    };
}

macro_rules! volumes_are_distinct {
    ($reserved:expr, $sections:expr, $examples:expr $(,)?) => {
        Rule {
            id: "volumes-are-distinct",
            allowed: "each name once, and none of the reserved names ",
            hint: "rename the volume and its mounts",
            check: each_keyed(
                "{section}.pod.volumes",
                ITEM_NAME,
                &report("{item}", ITEM_NAME)
                    .when(&[any(&[IS_REPEATED, ITEM_NAME.is_in($reserved)])]),
            )
            .listing($reserved),
            sections: $sections,
            examples: $examples,
        }
    };
}

macro_rules! mounts_are_not_owned {
    ($reserved:expr, $sections:expr, $examples:expr $(,)?) => {{
        const PATH: Text = text("{item}.mountPath");
        Rule {
            id: "mounts-are-not-owned",
            allowed: "directories other than ",
            hint: "change mountPath; the chart already mounts a volume there",
            check: each(
                "{section}.pod.volumeMounts",
                &report("{item}", PATH).when(&[PATH.trim_trailing_slashes().is_in($reserved)]),
            )
            .listing($reserved),
            sections: $sections,
            examples: $examples,
        }
    }};
}

pub(crate) use {environment_is_distinct, mounts_are_not_owned, volumes_are_distinct};

const VOLUMES: ListKeyIndex = ListKeyIndex {
    name: "volumes",
    list: "{section}.pod.volumes",
    key: ITEM_NAME,
};

pub(crate) const MOUNTED_VOLUMES_EXIST: Rule = Rule {
    id: "mounted-volumes-exist",
    allowed: "the name of a volume in pod.volumes",
    hint: "add the volume to pod.volumes",
    check: each(
        "{section}.pod.volumeMounts",
        &report("{item}", ITEM_NAME).when(&[VOLUMES.contains(&ITEM_NAME).not()]),
    ),
    sections: &[],
    examples: &[],
};
