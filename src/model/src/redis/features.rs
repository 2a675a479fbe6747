//! The features of the selected Redis version, as conditions for rules.

use serde::Deserialize;

use super::version::Version;
use crate::rules::expression::{Bool, Operator, Text, call, text};

pub(crate) const VERSION: Text = text("version");

/// Builds a rule condition for a feature of the Redis version. Rust evaluates it with the
/// [`Version`] method `$method`, and Helm reads `$key` from the named template `CHART.implied`.
macro_rules! feature {
    ($method:ident, $key:literal) => {{
        const FEATURE: Operator = Operator {
            template: concat!(r#"(include "<< chart >>.implied" $ | fromYaml)."#, $key),
            evaluate: |operands| Some(Version::deserialize(&operands[0]).ok()?.$method().into()),
        };
        call(&FEATURE, &[&VERSION.0])
    }};
}

pub(crate) const HAS_BUNDLED_MODULES: Bool = feature!(has_bundled_modules, "hasBundledModules");
pub(crate) const HAS_HOSTNAMES: Bool = feature!(has_hostnames, "hasHostnames");
pub(crate) const HAS_SENTINEL_NAMES: Bool = feature!(has_sentinel_names, "hasSentinelNames");
pub(crate) const HAS_THREADS: Bool = feature!(has_threads, "hasThreads");
pub(crate) const HAS_TLS: Bool = feature!(has_tls, "hasTls");
pub(crate) const HAS_USERS: Bool = feature!(has_users, "hasUsers");
