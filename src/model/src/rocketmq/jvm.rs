//! Additional JVM options.

use super::Values;
use crate::rules::shared::{accepted, refused};
use crate::rules::{Rule, Violation};

/// One option, or several separated by spaces. Start scripts split at spaces, so a value cannot contain any.
pub const OPTION_PATTERN: &str = "^-[!-~]+( +-[!-~]+)*$";

/// Options that would bypass the check that heap and direct memory fit the memory limit.
const MEMORY_OPTIONS: [&str; 5] = [
    "-Xmx",
    "-Xms",
    "-XX:MaxHeapSize",
    "-XX:MaxRAM",
    "-XX:MaxDirectMemorySize",
];

pub(super) const MEMORY_HAS_FIELDS: Rule<Values> = Rule {
    id: "jvm-memory-has-fields",
    allowed: "JVM options that do not size the heap or direct memory",
    hint: "set heapMegabytes, brokers.directMemoryMegabytes or resources.limits.memory instead",
    check: |subject| {
        let values = subject.values;
        let is_memory = |word: &str| MEMORY_OPTIONS.iter().any(|start| word.starts_with(start));
        let mut violations = Vec::new();
        for (section, options) in [
            ("nameServers", &values.name_servers.jvm_options),
            ("brokers", &values.brokers.jvm_options),
            ("controllers", &values.controllers.jvm_options),
            ("proxy", &values.proxy.jvm_options),
        ] {
            for (index, option) in options.iter().enumerate() {
                if option.split(' ').any(is_memory) {
                    let path = format!("{section}.jvmOptions[{index}]");
                    violations.push(Violation::new(path, option));
                }
            }
        }
        violations
    },
    template: r#"{{- range $index, $option := .Values.<< section >>.jvmOptions }}
{{- if regexMatch "(^| )-X(m[sx]|X:Max(HeapSize|RAM|DirectMemorySize))" $option }}
<< section >>.jvmOptions[{{ $index }}]|{{ $option }}
{{- end }}
{{- end }}"#,
    sections: &["nameServers", "brokers", "controllers", "proxy"],
    examples: &[
        accepted(r#"{"brokers":{"jvmOptions":["-Xmn256m","-XX:+UseParallelGC -Da=-Xmx"]}}"#),
        refused(
            r#"{"brokers":{"jvmOptions":["-Da=b","-Xss1m -Xmx4g"]}}"#,
            &["brokers.jvmOptions[1]"],
        ),
    ],
};
