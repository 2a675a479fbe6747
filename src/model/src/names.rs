//! The prefix of the object names of a release.

/// The prefix of a release's object names: the release name if it contains the chart name, otherwise `RELEASE-CHART`.
///
/// If `release` has the form `RELEASE/FULLNAME`, which denotes a release with overridden names, the prefix is `FULLNAME`.
#[must_use]
pub fn full_name(chart: &str, release: &str) -> String {
    if let Some((_, full_name)) = release.split_once('/') {
        full_name.to_owned()
    } else if release.contains(chart) {
        release.to_owned()
    } else {
        format!("{release}-{chart}")
    }
}

/// Returns the release name, or `RELEASE/FULLNAME` if the `actual` name prefix is not the default, so that [`full_name`] returns `actual`.
#[must_use]
pub fn release_reference(chart: &str, release: &str, actual: &str) -> String {
    if full_name(chart, release) == actual {
        release.to_owned()
    } else {
        format!("{release}/{actual}")
    }
}
