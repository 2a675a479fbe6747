//! The supported server versions as text for chart READMEs and `Chart.yaml`.

use midships_model::{rabbitmq, redis, rocketmq};
use serde_json::{Value, json};

/// The supported versions of each product, for the template variable `supportedVersions`.
pub(crate) fn supported() -> Value {
    let tags = |is_valkey: bool| {
        let versions = redis::version::Version::SUPPORTED.iter().copied();
        let versions = versions.filter(|version| version.is_valkey() == is_valkey);
        list(
            &versions
                .map(redis::version::Version::tag)
                .collect::<Vec<_>>(),
        )
    };
    json!({
        "redis": tags(false),
        "valkey": tags(true),
        "rabbitmq": list(&rabbitmq::version::Version::ALL.map(rabbitmq::version::Version::name)),
        "rocketmq": format!("{} to {}", rocketmq::version::OLDEST, rocketmq::version::NEWEST),
    })
}

/// Joins names as in `a, b and c`.
fn list(names: &[&str]) -> String {
    match names {
        [first @ .., last] if !first.is_empty() => format!("{} and {last}", first.join(", ")),
        _ => names.concat(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lists_read_as_english() {
        assert_eq!(list(&["a"]), "a");
        assert_eq!(list(&["a", "b"]), "a and b");
        assert_eq!(list(&["a", "b", "c"]), "a, b and c");
    }
}
