//! Version numbers in image tags and in the output of programs.

/// The leading numbers of a version, tag or range such as `v7.0.15-alpine` or `~18.x`. Vectors compare as their versions do.
#[must_use]
pub fn numbers(text: &str) -> Vec<u32> {
    let text = text.trim_start_matches(['v', '^', '~', '=', ' ']);
    let digits = text.split(|it: char| !it.is_ascii_digit() && it != '.');
    let parts = digits.take(1).flat_map(|version| version.split('.'));
    parts.map_while(|part| part.parse().ok()).collect()
}
