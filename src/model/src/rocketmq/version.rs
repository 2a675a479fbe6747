//! The range of RocketMQ releases that the charts support.

/// The oldest supported release.
pub const OLDEST: &str = "4.5.0";
/// The newest supported release.
pub const NEWEST: &str = "5.5.1";

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_property_lists_cover_the_supported_releases() {
        let header = include_str!("properties/broker.txt")
            .lines()
            .next()
            .unwrap();
        assert!(
            header.ends_with(&format!(" {OLDEST} to {NEWEST}.")),
            "{header}"
        );
    }
}
