//! Additional JVM options.

use crate::rules::prelude::*;

/// One option, or several separated by spaces. Start scripts split at spaces, so a value cannot contain any.
pub const OPTION_PATTERN: &str = "^-[!-~]+( +-[!-~]+)*$";

/// JVM options that would bypass the check that heap and direct memory fit the memory limit. The leading space makes each match only at the
/// start of an option.
const MEMORY_OPTIONS: [&str; 5] = [
    " -Xmx",
    " -Xms",
    " -XX:MaxHeapSize",
    " -XX:MaxRAM",
    " -XX:MaxDirectMemorySize",
];

pub(super) const MEMORY_HAS_FIELDS: Rule = Rule {
    id: "jvm-memory-has-fields",
    allowed: "JVM options that do not size the heap or direct memory",
    hint: "set heapMegabytes, brokers.directMemoryMegabytes or resources.limits.memory instead",
    check: each(
        "{section}.jvmOptions",
        &reject(ITEM).when(&[message!(" {}", ITEM).contains(&MEMORY_OPTIONS)]),
    ),
    sections: &["nameServers", "brokers", "controllers", "proxy"],
    examples: &[
        accepted(r#"{"brokers":{"jvmOptions":["-Xmn256m","-XX:+UseParallelGC -Da=-Xmx"]}}"#),
        refused(
            r#"{"brokers":{"jvmOptions":["-Da=b","-Xss1m -Xmx4g"]}}"#,
            &["brokers.jvmOptions[1]"],
        ),
    ],
};
