//! Server images and pull Secrets.

use crate::prelude::*;
use crate::version::{Product, Series, numbers, split_image};

pub(crate) const OFFICIAL: &str = "replaced by the official image of the same series";
pub(crate) const OWN_EXPORTER: &str = "the chart has its own exporter image; see metrics.image";

/// Sets the server version from the image in an operator's resource. The generated values keep using that image, unless
/// it is built specifically for the operator.
pub(crate) fn server(
    draft: &mut ValuesDraft,
    context: &ImportContext<'_>,
    image: &InputKey,
    product: Product,
    assumed: Series,
) -> Series {
    let text = image.text();
    let (repository, tag) = split_image(&text);
    let stated = product.series(&numbers(tag));
    let series = context.set_version(draft, product, image, stated, assumed);
    let is_official = is_one_of(
        repository
            .trim_start_matches("docker.io/")
            .trim_start_matches("library/"),
        "redis rabbitmq valkey/valkey",
    );
    let is_exact = stated == Some(series)
        && numbers(tag).len() > 1
        && product.offered().iter().any(|row| row.0 == series);
    if is_one_of(repository, "*opstree* *ot-container-kit* *bitnami*") {
        if is_exact {
            image.revise(crate::report::KeyImportStatus::Changed, "version", OFFICIAL);
        }
    } else if !repository.is_empty() {
        if !is_official {
            draft.set("server.image.repository", repository, image);
            draft.step("Check that server.image is built from the official image, and has a tag for the version.");
        }
        if is_exact || (!is_official && stated.is_none() && !tag.is_empty() && tag != "latest") {
            draft.set("server.image.tag", tag, image);
        }
    }
    series
}

/// Maps image pull Secrets, which may be given as names or as `{name: NAME}` references.
pub(crate) fn pull_secrets(draft: &mut ValuesDraft, key: &InputKey, _: &str) {
    for item in key.items() {
        draft.set(
            "imagePullSecrets[]",
            item.child("name").or(item.text()).text(),
            &item,
        );
    }
}
