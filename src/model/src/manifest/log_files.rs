//! Log files on the data volume, for the charts whose servers otherwise log only to standard output.

use schemars::JsonSchema;
use serde::Serialize;

/// Top-level fields.
#[derive(Default, JsonSchema, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct LogFilesRoot {
    /// A copy of the server log on the data volume, which outlives the pod.
    #[schemars(title = "Log files")]
    #[schemars(extend("x-title-zh" = "日志文件", "x-help-zh" = "在数据卷上保留一份服务器日志，Pod 删除后仍然存在。"))]
    log_files: LogFiles,
}

#[derive(JsonSchema, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct LogFiles {
    /// Also write the server log to rotated files on the data volume. `kubectl logs` keeps working.
    #[schemars(title = "Write log files")]
    #[schemars(extend("x-title-zh" = "写入日志文件", "x-help-zh" = "同时将服务器日志写入数据卷上的轮转文件。kubectl logs 仍然可用。", "x-level" = "advanced", "x-since" = "0.3.0"))]
    enabled: bool,
    /// Space that each server's log files can take on its data volume. The oldest quarter is deleted when it is used up.
    #[schemars(title = "Total size", range(min = 4, max = 256))]
    #[schemars(extend("x-title-zh" = "总大小", "x-help-zh" = "每个服务器的日志文件在其数据卷上最多占用的空间。用满后删除最旧的四分之一。", "x-level" = "advanced", "x-unit" = "MB", "x-visible-if" = ".enabled == true", "x-since" = "0.3.0"))]
    size_megabytes: u32,
}

impl Default for LogFiles {
    fn default() -> Self {
        Self {
            enabled: false,
            size_megabytes: 32,
        }
    }
}
