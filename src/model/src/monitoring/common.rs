//! Alerts and panels that Redis, RabbitMQ and RocketMQ share. They read kube-state-metrics, the
//! kubelet and the certificate exporter.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::catalog::AlertTrigger::When;
use super::catalog::Severity::{Critical, Warning};
use super::catalog::{Alert, Panel, Unit};

/// Fires when the latest writes are not yet restorable. Only products with continuous backup
/// include it.
pub(super) const RECORDING_BEHIND: Alert = Alert {
    name: "RecordingBehind",
    severity: Warning,
    duration: "5m",
    requires: "recorder",
    trigger: When(
        r#"absent(midships_recorder_recoverable_timestamp_seconds{@scope@,pod=~"@fullName@-recorder-.+"} > time() - 120)"#,
    ),
    summary: "The continuous backup is behind",
    description: "The latest writes cannot be restored. The Deployment @fullName@-recorder is down, or cannot reach the servers or the store.",
};

/// Fires for an hour after a gap in the continuous backup. Only products with continuous backup
/// include it.
pub(super) const RECORDING_GAP: Alert = Alert {
    name: "RecordingGap",
    severity: Warning,
    duration: "1m",
    requires: "recorder",
    trigger: When(
        r#"max(midships_recorder_gap_timestamp_seconds{@scope@,pod=~"@fullName@-recorder-.+"}) > time() - 3600"#,
    ),
    summary: "The continuous backup has a gap",
    description: "A period up to {{ $value | humanizeTimestamp }} cannot be restored.",
};

/// Thresholds of the shared alerts.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct CommonThresholds {
    /// Memory in use, as a percentage of its limit.
    #[schemars(title = "Memory usage", range(min = 1, max = 99))]
    #[schemars(extend("x-unit" = "%", "x-title-zh" = "内存使用率", "x-help-zh" = "已用内存占其上限的百分比。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub memory_percent: u32,
    /// Space in use, as a percentage of the PVC's capacity.
    #[schemars(title = "Volume usage", range(min = 1, max = 99))]
    #[schemars(extend("x-unit" = "%", "x-title-zh" = "存储卷使用率", "x-help-zh" = "已用空间占 PVC 容量的百分比。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub volume_percent: u32,
    /// Time since the last successful backup. Must exceed the interval of the backup schedule.
    #[schemars(title = "Backup age", range(min = 1, max = 9000))]
    #[schemars(extend("x-unit" = "h", "x-title-zh" = "备份间隔", "x-help-zh" = "距上次成功备份的时间。须大于备份计划的间隔。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub backup_age_hours: u32,
    /// Remaining validity of the TLS certificate below which a warning fires. Keep it shorter than the issuer's renewal period.
    #[schemars(title = "Certificate warning", range(min = 1, max = 9000))]
    #[schemars(extend("x-unit" = "h", "x-title-zh" = "证书到期警告", "x-help-zh" = "TLS 证书剩余有效期低于此值时发出警告。应短于签发方提前续期的时间。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.3.0"))]
    pub certificate_warning_hours: u32,
    /// Remaining validity of the TLS certificate below which a critical alert fires. With 0, it fires once the certificate has expired.
    #[schemars(title = "Certificate critical alert", range(min = 0, max = 9000))]
    #[schemars(extend("x-unit" = "h", "x-title-zh" = "证书到期严重告警", "x-help-zh" = "TLS 证书剩余有效期低于此值时发出严重告警。设为 0 则在证书过期后才告警。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.3.0"))]
    pub certificate_critical_hours: u32,
}

impl Default for CommonThresholds {
    fn default() -> Self {
        Self {
            memory_percent: 90,
            volume_percent: 80,
            backup_age_hours: 26,
            certificate_warning_hours: 14 * 24,
            certificate_critical_hours: 24,
        }
    }
}

pub(super) const ALERTS: &[Alert] = &[
    Alert {
        name: "VolumeFillingUp",
        severity: Warning,
        duration: "5m",
        requires: "",
        trigger: When(
            "100 * max by (persistentvolumeclaim) (
            1 - kubelet_volume_stats_available_bytes{@volumes@}
            / kubelet_volume_stats_capacity_bytes{@volumes@}) > @volumePercent@",
        ),
        summary: "A volume is almost full",
        description: "PVC {{ $labels.persistentvolumeclaim }} is {{ $value | humanize }}% full.",
    },
    Alert {
        name: "VolumeFullSoon",
        severity: Warning,
        duration: "15m",
        requires: "",
        trigger: When("@secondsUntilFull@"),
        summary: "A volume will stop writes soon",
        description: "At the present rate, PVC {{ $labels.persistentvolumeclaim }} stops writes in \
                      {{ $value | humanizeDuration }}. Expand it.",
    },
    Alert {
        name: "ContainerMemoryHigh",
        severity: Warning,
        duration: "10m",
        requires: "",
        trigger: When(
            r#"100 * max by (pod) (container_memory_rss{@servers@,container!=""})
            / (@memoryLimitMebibytes@ * 2^20) > @memoryPercent@"#,
        ),
        summary: "A server is close to being OOM-killed",
        description: "{{ $labels.pod }} uses {{ $value | humanize }}% of its container memory \
                      limit.",
    },
    Alert {
        name: "PodRestarting",
        severity: Warning,
        duration: "1m",
        requires: "",
        trigger: When(
            "max by (pod) (increase(kube_pod_container_status_restarts_total{@pods@}[30m])) >= 3",
        ),
        summary: "A pod keeps restarting",
        description: "A container of {{ $labels.pod }} restarted at least 3 times in 30 minutes.",
    },
    Alert {
        name: "BackupTooOld",
        severity: Warning,
        duration: "5m",
        requires: "backup",
        trigger: When(
            r#"time() - max(kube_cronjob_status_last_successful_time{@scope@,cronjob="@fullName@-backup"})
            > @backupAgeHours@ * 3600"#,
        ),
        summary: "The last backup is too old",
        description: "The last successful backup finished {{ $value | humanizeDuration }} ago.",
    },
    Alert {
        name: "BackupNeverSucceeded",
        severity: Warning,
        duration: "5m",
        requires: "backup",
        trigger: When(
            r#"time() - max(kube_cronjob_created{@scope@,cronjob="@fullName@-backup"}) > @backupAgeHours@ * 3600
            unless max(kube_cronjob_status_last_successful_time{@scope@,cronjob="@fullName@-backup"})"#,
        ),
        summary: "No backup has succeeded",
        description: "Backups were scheduled {{ $value | humanizeDuration }} ago, but none has \
                      succeeded.",
    },
    // Helm updates the ConfigMap `FULLNAME-after` in an upgrade, and a successful post-upgrade Job
    // then updates `FULLNAME-synced`. If the first is newer, that Job has not succeeded.
    Alert {
        name: "HooksSkipped",
        severity: Warning,
        duration: "5m",
        requires: "",
        trigger: When(
            r#"max(kube_configmap_metadata_resource_version{@scope@,configmap="@fullName@-after"})
            > max(kube_configmap_metadata_resource_version{@scope@,configmap="@fullName@-synced"})
            unless max(kube_job_status_active{@scope@,job_name=~"@fullName@-(before|after)"}) > 0"#,
        ),
        summary: "Values were applied without their hook Jobs",
        description: "No post-upgrade Job has succeeded since the values changed. If they removed servers, those were not drained.",
    },
    // Ignore a failed Job once its CronJob has succeeded again, because a CronJob keeps its last failed Job. The name pattern also matches
    // on-demand Jobs, which end in `now` or a generated suffix.
    Alert {
        name: "OperationFailed",
        severity: Warning,
        duration: "1m",
        requires: "",
        trigger: When(
            r#"max by (job_name) (kube_job_failed{@scope@,condition="true",
            job_name=~"@fullName@-(before|after|preflight|make-[a-z]+|[a-z]+-nodes|transfer|(pre-)?backup|drill|restore|replay)(-([0-9]+|now|[b-df-hj-np-tv-z0-9]{5}))?"}) == 1
            unless on (job_name) (
            label_replace(kube_job_status_start_time{@scope@}, "cronjob", "$1", "job_name", "(.+)-[a-z0-9]+")
            < on (cronjob) group_left () max by (cronjob) (kube_cronjob_status_last_successful_time{@scope@}))"#,
        ),
        summary: "An operation failed",
        description: "Job {{ $labels.job_name }} failed. Its log gives the reason and the remedy.",
    },
    // If the threshold exceeds a third of the certificate's lifetime, the alert would fire before
    // every regular renewal. It then fires when a quarter of the lifetime is left instead.
    Alert {
        name: "CertificateExpiring",
        severity: Warning,
        duration: "5m",
        requires: "certificate",
        trigger: When(
            r#"min(midships_certificate_expiry_timestamp_seconds{@scope@,pod=~"@fullName@-expiry-.+"}
            unless midships_certificate_expiry_timestamp_seconds{@scope@,pod=~"@fullName@-expiry-.+"} - time()
            > (midships_certificate_lifetime_seconds{@scope@,pod=~"@fullName@-expiry-.+"} < 3 * @certificateWarningHours@ * 3600) / 4)
            < time() + @certificateWarningHours@ * 3600"#,
        ),
        summary: "The TLS certificate is due for renewal",
        description: "A certificate in the TLS Secret is valid only until {{ $value | humanizeTimestamp }}.",
    },
    Alert {
        name: "CertificateExpiryImminent",
        severity: Critical,
        duration: "1m",
        requires: "certificate",
        trigger: When(
            r#"min(midships_certificate_expiry_timestamp_seconds{@scope@,pod=~"@fullName@-expiry-.+"}
            unless midships_certificate_expiry_timestamp_seconds{@scope@,pod=~"@fullName@-expiry-.+"} - time()
            > (midships_certificate_lifetime_seconds{@scope@,pod=~"@fullName@-expiry-.+"} < 3 * @certificateCriticalHours@ * 3600) / 10)
            < time() + @certificateCriticalHours@ * 3600"#,
        ),
        summary: "The TLS certificate is about to expire or has expired",
        description: "New TLS connections fail from {{ $value | humanizeTimestamp }}.",
    },
    Alert {
        name: "CertificateUnmonitored",
        severity: Warning,
        duration: "15m",
        requires: "certificate",
        trigger: When(
            r#"absent(midships_certificate_expiry_timestamp_seconds{@scope@,pod=~"@fullName@-expiry-.+"})"#,
        ),
        summary: "The expiry of the TLS certificate is unknown",
        description: "The Deployment @fullName@-expiry is down, is not scraped, or cannot read the TLS Secret.",
    },
];

pub(super) const PANELS: &[Panel] = &[
    Panel {
        title: "Firing alerts",
        description: "Alerts of this release. Requires alerts.enabled.",
        unit: Unit::Count,
        legend: "{{alertname}}",
        query: r#"count by (alertname) (ALERTS{@release@,alertstate="firing"})"#,
    },
    Panel {
        title: "Volume usage",
        description: "Used share of each PVC. Requires kubelet metrics.",
        unit: Unit::Ratio,
        legend: "{{persistentvolumeclaim}}",
        query: "max by (persistentvolumeclaim) (1 - kubelet_volume_stats_available_bytes{@volumes@}
            / kubelet_volume_stats_capacity_bytes{@volumes@})",
    },
    Panel {
        title: "Container memory",
        description: "Resident memory of the largest container in each pod. Requires kubelet \
                      metrics.",
        unit: Unit::Bytes,
        legend: "{{pod}}",
        query: r#"max by (pod) (container_memory_rss{@pods@,container!=""})"#,
    },
];
