//! The memory settings of each family under a lowered limit.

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
fn each_family_reduces_its_memory_settings_only_under_a_lowered_limit() {
    let files = [
        (
            "config/server/redis.conf",
            "# memory-limit 2048\nmaxmemory 1228mb\nmaxmemory-policy noeviction\n",
        ),
        (
            "etc/rabbitmq/rabbitmq.conf",
            "total_memory_available_override_value = 2147483648\nvm_memory_high_watermark.absolute = 300000000\n",
        ),
    ];
    for (limit, is_unified, is_lowered) in [
        ("max", true, false),
        ("9223372036854771712", false, false),
        ("2147483648", true, false),
        ("1073741824", true, true),
        ("1073741824", false, true),
    ] {
        let pod = limited(limit, is_unified, &files);
        let lines = |chart| {
            let script = format!("charts/{chart}/scripts/start.sh");
            with_memory_limit(&pod, &script, "memory_lines", "memory_lines")
        };
        let java = with_memory_limit(
            &pod,
            "charts/rocketmq/scripts/java.sh",
            "fit_memory",
            "MIDSHIPS_HEAP_MEGABYTES=819 MIDSHIPS_DIRECT_MEMORY_MEGABYTES=512; fit_memory broker
            echo $MIDSHIPS_HEAP_MEGABYTES $MIDSHIPS_DIRECT_MEMORY_MEGABYTES",
        );
        let expected = if is_lowered {
            [
                "maxmemory 614mb\n",
                "total_memory_available_override_value = 1073741824\nvm_memory_high_watermark.absolute = 188743680\n",
                "409 256\n",
            ]
        } else {
            ["", "", "819 512\n"]
        };
        assert_eq!(
            [lines("redis"), lines("rabbitmq"), java],
            expected,
            "{limit}"
        );
    }
}

#[test]
fn the_memory_settings_of_redis_overwrite_no_variable_of_another_script() {
    let conf = [(
        "config/server/redis.conf",
        "# memory-limit 2\nmaxmemory 2mb\n",
    )];
    let pod = limited("1048576", true, &conf);
    let commands =
        "set >before; memory_lines >/dev/null; set | grep -v -x -F -f before | cut -d = -f 1";
    let assigned = with_memory_limit(
        &pod,
        "charts/redis/scripts/start.sh",
        "memory_lines",
        commands,
    );
    assert!(assigned.contains("memory_real"));
    let scripts = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../charts/redis-sentinel/scripts");
    for file in fs::read_dir(scripts).unwrap().map(|it| it.unwrap().path()) {
        let script = fs::read_to_string(&file).unwrap();
        for name in assigned.lines().filter(|name| name.len() > 1) {
            assert!(
                file.ends_with("start.sh") || !script.contains(&format!("{name}=")),
                "{name} in {file:?}"
            );
        }
    }
}
