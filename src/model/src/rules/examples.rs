//! Constructors for the examples of a rule.

use super::RuleTestCase;

/// The default release name of an example.
pub(crate) const RELEASE: &str = "orders";

/// An example that every rule accepts.
#[must_use]
pub(crate) const fn accepted(values: &'static str) -> RuleTestCase {
    named(RELEASE, values, &[])
}

/// An example that a rule refuses, at these paths.
#[must_use]
pub(crate) const fn refused(values: &'static str, paths: &'static [&'static str]) -> RuleTestCase {
    named(RELEASE, values, paths)
}

/// An example with a custom release name, for rules about object names.
#[must_use]
pub(crate) const fn named(
    release: &'static str,
    values: &'static str,
    paths: &'static [&'static str],
) -> RuleTestCase {
    RuleTestCase {
        release,
        values,
        paths,
    }
}
