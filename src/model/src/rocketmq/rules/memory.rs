//! Rules that fit each JVM into its memory limit.

use crate::rocketmq::console::CONSOLE_MEMORY_BESIDE_HEAP;
use crate::rocketmq::controllers::CONTROLLER_MEMORY_BESIDE_HEAP;
use crate::rocketmq::{
    BROKER_MEMORY_BESIDE_HEAP, LEAST_HEAP, NAME_SERVER_MEMORY_BESIDE_HEAP,
    PROXY_MEMORY_BESIDE_HEAP, Values,
};
use crate::rules::prelude::*;

const HEAP: Int = helper("heap.{section}");
const DIRECT: Int = helper("directMemory.{section}");
const LIMIT: Text = text("{section}.resources.limits.memory");
const FOUND: Text = message!(
    "a heap of {} MB and {} MB of direct memory with a limit of {}",
    HEAP,
    DIRECT,
    LIMIT
);

/// Checks that the heap is large enough, and fits the memory limit together with direct memory and overhead. A violation is reported at the
/// first field that is set: `heapMegabytes`, the optional size field `$field`, or else the memory limit.
macro_rules! heap_fits {
    ($direct:expr, $overhead:expr, $found:expr $(, $field:literal)?) => {
        first_of(&[
            report("{section}.heapMegabytes", $found).when(&[int("{section}.heapMegabytes").is_set()]),
            $(report($field, $found).when(&[int($field).is_set()]),)?
            report("{section}.resources.limits.memory", $found),
        ])
        .when(&[any(&[
            HEAP.below(&number(LEAST_HEAP)),
            HEAP.plus(&$direct).plus(&number($overhead)).above(&LIMIT.mebibytes()),
        ])])
        .because(&["{section}.heapMegabytes", $($field,)? "{section}.resources.limits.memory"])
    };
}

pub(super) const NAME_SERVER_HEAP_FITS: Rule = Rule {
    id: "name-server-heap-fits",
    allowed: "a heap of at least 32 MB; heap and direct memory together at most the memory limit minus 72 MB",
    hint: "raise nameServers.resources.limits.memory or lower nameServers.heapMegabytes",
    check: heap_fits!(DIRECT, NAME_SERVER_MEMORY_BESIDE_HEAP, FOUND),
    sections: &["nameServers"],
    examples: &[
        accepted(r#"{"nameServers":{"heapMegabytes":416}}"#),
        accepted(
            r#"{"nameServers":{"resources":{"requests":{"memory":"64Mi"},"limits":{"memory":"192Mi"}}}}"#,
        ),
        refused(
            r#"{"nameServers":{"heapMegabytes":417}}"#,
            &["nameServers.heapMegabytes"],
        ),
        refused(
            r#"{"nameServers":{"heapMegabytes":8}}"#,
            &["nameServers.heapMegabytes"],
        ),
        refused(
            r#"{"nameServers":{"resources":{"requests":{"memory":"64Mi"},"limits":{"memory":"128Mi"}}}}"#,
            &["nameServers.resources.limits.memory"],
        ),
    ],
};

pub(super) const BROKER_MEMORY_FITS: Rule = Rule {
    id: "broker-memory-fits",
    allowed: "a heap of at least 32 MB; heap and direct memory together at most the memory limit minus 160 MB",
    hint: "raise brokers.resources.limits.memory, or lower brokers.heapMegabytes or brokers.directMemoryMegabytes",
    check: heap_fits!(
        DIRECT,
        BROKER_MEMORY_BESIDE_HEAP,
        FOUND,
        "brokers.directMemoryMegabytes"
    ),
    sections: &["brokers"],
    examples: &[
        accepted(r#"{"brokers":{"heapMegabytes":1376,"directMemoryMegabytes":512}}"#),
        accepted(
            r#"{"brokers":{"resources":{"requests":{"memory":"256Mi"},"limits":{"memory":"512Mi"}}}}"#,
        ),
        refused(
            r#"{"brokers":{"heapMegabytes":4096}}"#,
            &["brokers.heapMegabytes"],
        ),
        refused(
            r#"{"brokers":{"heapMegabytes":16}}"#,
            &["brokers.heapMegabytes"],
        ),
        refused(
            r#"{"brokers":{"directMemoryMegabytes":2000}}"#,
            &["brokers.directMemoryMegabytes"],
        ),
        refused(
            r#"{"brokers":{"resources":{"requests":{"memory":"256Mi"},"limits":{"memory":"256Mi"}}}}"#,
            &["brokers.resources.limits.memory"],
        ),
    ],
};

pub(super) const PROXY_MEMORY_FITS: Rule = Rule {
    id: "proxy-memory-fits",
    allowed: "a heap of at least 32 MB; heap and direct memory together at most the memory limit minus 160 MB",
    hint: "raise proxy.resources.limits.memory or lower proxy.heapMegabytes",
    check: heap_fits!(
        DIRECT.times(&number(2)),
        PROXY_MEMORY_BESIDE_HEAP,
        message!(
            "a heap of {} MB and twice {} MB of direct memory with a limit of {}",
            HEAP,
            DIRECT,
            LIMIT
        )
    ),
    sections: &["proxy"],
    examples: &[
        accepted(r#"{"proxy":{"enabled":true,"heapMegabytes":608}}"#),
        refused(
            r#"{"proxy":{"enabled":true,"heapMegabytes":609}}"#,
            &["proxy.heapMegabytes"],
        ),
        refused(
            r#"{"proxy":{"enabled":true,"resources":{"requests":{"memory":"64Mi"},"limits":{"memory":"256Mi"}}}}"#,
            &["proxy.resources.limits.memory"],
        ),
    ],
};

pub(super) const CONTROLLER_MEMORY_FITS: Rule = Rule {
    id: "controller-memory-fits",
    allowed: "a heap of at least 32 MB; heap and direct memory together at most the memory limit minus 96 MB",
    hint: "raise controllers.resources.limits.memory or lower controllers.heapMegabytes",
    check: heap_fits!(DIRECT, CONTROLLER_MEMORY_BESIDE_HEAP, FOUND),
    sections: &["controllers"],
    examples: &[
        accepted(r#"{"controllers":{"enabled":true,"heapMegabytes":384}}"#),
        refused(
            r#"{"controllers":{"enabled":true,"heapMegabytes":385}}"#,
            &["controllers.heapMegabytes"],
        ),
        refused(
            r#"{"controllers":{"enabled":true,"resources":{"requests":{"memory":"64Mi"},"limits":{"memory":"128Mi"}}}}"#,
            &["controllers.resources.limits.memory"],
        ),
    ],
};

pub(super) const CONSOLE_MEMORY_FITS: Rule = Rule {
    id: "console-memory-fits",
    allowed: "a heap of at least 32 MB; heap and direct memory together at most the memory limit minus 160 MB",
    hint: "raise console.resources.limits.memory or lower console.heapMegabytes",
    check: heap_fits!(DIRECT, CONSOLE_MEMORY_BESIDE_HEAP, FOUND),
    sections: &["console"],
    examples: &[
        accepted(r#"{"console":{"enabled":true,"usersSecretName":"people","heapMegabytes":554}}"#),
        refused(
            r#"{"console":{"enabled":true,"usersSecretName":"people","heapMegabytes":555}}"#,
            &["console.heapMegabytes"],
        ),
        refused(
            r#"{"console":{"enabled":true,"usersSecretName":"people","resources":{"requests":{"memory":"64Mi"},"limits":{"memory":"256Mi"}}}}"#,
            &["console.resources.limits.memory"],
        ),
    ],
};

/// Computes the numbers that the rules read with `helper(NAME)`. In the chart, Helm named templates compute the same numbers.
pub(super) fn helpers(values: &Values, name: &str) -> Option<u64> {
    let (kind, section) = name.split_once('.')?;
    let (set, resources) = match (kind, section) {
        ("heap", "brokers") => return values.brokers.heap(),
        ("heap", "proxy") => return values.proxy.heap(),
        ("directMemory", "brokers") => return values.brokers.direct_memory(),
        ("directMemory", "proxy") => return values.proxy.direct_memory(),
        (_, "nameServers") => (
            values.name_servers.heap_megabytes,
            &values.name_servers.resources,
        ),
        (_, "controllers") => (
            values.controllers.heap_megabytes,
            &values.controllers.resources,
        ),
        (_, "console") => (values.console.heap_megabytes, &values.console.resources),
        _ => return None,
    };
    let limit = resources.limits.memory.mebibytes()?;
    let heap = if set == 0 { limit / 2 } else { set.into() };
    let direct = limit.saturating_sub(heap).div_ceil(4);
    Some(if kind == "heap" { heap } else { direct })
}
