//! Finds mistyped RocketMQ versions. Private builds can have any tag, so only the official repository is checked.

use midships_model::rocketmq::version::{NEWEST, OLDEST};
use midships_model::rules::Finding;
use serde_json::Value;

/// Returns an error for each tag of `apache/rocketmq` on Docker Hub that starts like a version, but lacks its three numbers.
pub(super) fn findings(values: &Value) -> Vec<Finding> {
    let is_public = values["imageRegistry"] == "";
    let sections = values.as_object().into_iter().flatten();
    let found = sections.filter_map(|(name, section)| {
        let (image, tag) = (&section["image"], section["image"]["tag"].as_str()?);
        let is_deployed = section["enabled"] == true || section["source"] == "Own";
        let is_official = is_public && image["repository"] == "apache/rocketmq";
        (is_deployed && is_official && is_mistyped(tag)).then(|| Finding {
            path: format!("{name}.image.tag"),
            rule: "image-tag-is-a-version".to_owned(),
            found: format!("\"{tag}\""),
            allowed: format!("a version with three numbers, such as {OLDEST} or {NEWEST}"),
            hint: format!("correct it, or set {name}.image.repository for your own build"),
            ..Finding::default()
        })
    });
    found.collect()
}

fn is_mistyped(tag: &str) -> bool {
    let numbers: Vec<&str> = tag.split('-').next().unwrap_or("").split('.').collect();
    let is_version = numbers.len() == 3 && numbers.iter().all(|it| it.parse::<u16>().is_ok());
    let mut start = tag.trim_start_matches(['v', 'V']).chars();
    // A digest selects the image, whatever the tag is.
    start.next().is_some_and(|first| first.is_ascii_digit()) && !is_version && !tag.contains('@')
}
