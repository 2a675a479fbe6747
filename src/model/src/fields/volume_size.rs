//! The field `minimumVolumeSize`, and its effect on the sizes of PVCs.

use serde_json::Value;

use crate::fields::quantity::thousandths;

/// Raises the `storage.size` of each section that has PVCs to `minimumVolumeSize`, as the templates do.
#[must_use]
pub fn with_minimum_volume_size(mut values: Value) -> Value {
    let amount = |value: &Value| thousandths(value.as_str()?);
    let minimum = values["minimumVolumeSize"].clone();
    let sections = values.as_object_mut().into_iter().flatten();
    for storage in sections.filter_map(|(_, section)| section.get_mut("storage")) {
        let sizes = amount(&storage["size"]).zip(amount(&minimum));
        if storage["mode"] == "StorageClass" && sizes.is_some_and(|(own, least)| own < least) {
            storage["size"] = minimum.clone();
        }
    }
    values
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_smaller_claims_are_raised() {
        for (mode, size, expected) in [
            ("StorageClass", "64Mi", "20Gi"),
            ("StorageClass", "21G", "20Gi"),
            ("StorageClass", "20480Mi", "20480Mi"),
            ("StorageClass", "1Ti", "1Ti"),
            ("EmptyDir", "64Mi", "64Mi"),
        ] {
            let values = json!({"minimumVolumeSize": "20Gi", "a": {"storage": {"mode": mode, "size": size}}});
            let raised = with_minimum_volume_size(values);
            assert_eq!(raised["a"]["storage"]["size"], expected);
        }
    }
}
