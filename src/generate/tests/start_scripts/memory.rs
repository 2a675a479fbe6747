//! The memory settings of a node under a lowered limit.

use super::*;

/// A pod whose cgroup has this memory limit, in the files of either cgroup version.
fn limited(limit: &str, is_unified: bool, files: &[(&str, &str)]) -> Pod {
    let file = if is_unified {
        "sys/fs/cgroup/memory.max"
    } else {
        "sys/fs/cgroup/memory/memory.limit_in_bytes"
    };
    Pod::new(&[files, &[(file, &format!("{limit}\n"))]].concat())
}

#[test]
fn a_node_reduces_its_memory_settings_only_under_a_lowered_limit() {
    let reader =
        include_str!("../../src/templates/rabbitmq/scripts/memory.sh").replace("/sys/", "./sys/");
    let files = [(
        "etc/rabbitmq/rabbitmq.conf",
        "total_memory_available_override_value = 2147483648\nvm_memory_high_watermark.absolute = 300000000\n",
    )];
    for (limit, is_unified, is_lowered) in [
        ("max", true, false),
        ("9223372036854771712", false, false),
        ("2147483648", true, false),
        ("1073741824", true, true),
        ("1073741824", false, true),
    ] {
        let pod = limited(limit, is_unified, &files);
        let lines = pod.run_with(
            &reader,
            "charts/rabbitmq/scripts/start.sh",
            "memory_lines",
            "memory_lines",
        );
        let expected = if is_lowered {
            "total_memory_available_override_value = 1073741824\nvm_memory_high_watermark.absolute = 188743680\n"
        } else {
            ""
        };
        assert_eq!(printed(&lines), expected, "{limit}");
    }
}
