//! The memory settings of the brokers under a lowered limit.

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

/// Runs commands after a function of a chart's script, which can read the memory limit.
fn with_memory_limit(pod: &Pod, file: &str, function: &str, commands: &str) -> String {
    let reader =
        include_str!("../../src/templates/shared/scripts/memory.sh").replace("/sys/", "./sys/");
    printed(&pod.run_with(&reader, file, Some(function), commands))
}

#[test]
fn each_broker_reduces_its_memory_settings_only_under_a_lowered_limit() {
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
        let rabbitmq = with_memory_limit(
            &pod,
            "charts/rabbitmq/scripts/start.sh",
            "memory_lines",
            "memory_lines",
        );
        let java = with_memory_limit(
            &pod,
            "charts/rocketmq/scripts/java.sh",
            "fit_memory",
            "MIDSHIPS_HEAP_MEGABYTES=819 MIDSHIPS_DIRECT_MEMORY_MEGABYTES=512; fit_memory broker
            echo $MIDSHIPS_HEAP_MEGABYTES $MIDSHIPS_DIRECT_MEMORY_MEGABYTES",
        );
        let expected = if is_lowered {
            [
                "total_memory_available_override_value = 1073741824\nvm_memory_high_watermark.absolute = 188743680\n",
                "409 256\n",
            ]
        } else {
            ["", "819 512\n"]
        };
        assert_eq!([rabbitmq, java], expected, "{limit}");
    }
}
