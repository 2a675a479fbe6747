//! Suggests the intended name for a misspelled one.

/// Returns the known name that is closest to `name`, if it is close enough to be a likely typo.
pub(crate) fn nearest<'a>(name: &str, known: &[&'a str]) -> Option<&'a str> {
    let name = bare(name);
    known
        .iter()
        .map(|candidate| (strsim::levenshtein(&name, &bare(candidate)), *candidate))
        .filter(|(distance, candidate)| *distance * 5 <= candidate.len().max(5) * 2)
        .min()
        .map(|(_, candidate)| candidate)
}

/// Whether two names differ in capitals, dashes and underscores only.
pub(super) fn is_alike(one: &str, other: &str) -> bool {
    bare(one) == bare(other)
}

fn bare(name: &str) -> String {
    name.to_lowercase().replace(['-', '_'], "")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn near_words_are_found_and_far_ones_are_not() {
        let known = ["groups", "replicasPerGroup", "storage"];
        assert_eq!(nearest("group", &known), Some("groups"));
        assert_eq!(
            nearest("replicas-per-group", &known),
            Some("replicasPerGroup")
        );
        assert_eq!(nearest("colour", &known), None);
        assert!(is_alike("Replicas_per_group", "replicasPerGroup"));
    }
}
