//! The parameters with which the alert `VolumeFullSoon` and `doctor` predict when a volume stops writes.
//!
//! Usage rises and falls with AOF rewrites and RocketMQ's daily clean-up. It counts as growing only if both its peak and its trough are
//! higher than one window earlier.

/// The volume usage in percent below which no forecast is made. Such a volume has room for an AOF, which at most doubles before it is
/// rewritten.
pub const FROM_PERCENT: u64 = 50;

/// The time ranges for forecasting a product's volume usage.
#[derive(Clone, Copy, Debug)]
pub struct VolumeForecastWindows {
    /// The length in hours of the windows whose usage is compared. The product frees disk space at least once in each window.
    pub window_hours: u64,
    /// How far ahead a full volume is reported.
    pub horizon_hours: u64,
}

impl VolumeForecastWindows {
    /// The Prometheus query for the seconds until a volume is too full for writes, if that is within `horizon_hours`. The chart fills in
    /// the placeholders for the space that the product keeps free.
    pub(super) fn query(self) -> String {
        let (window, horizon) = (self.window_hours, self.horizon_hours);
        let series = |name: &str| format!("kubelet_volume_stats_{name}_bytes{{@serverVolumes@}}");
        let now = |name| format!("max by (persistentvolumeclaim) ({})", series(name));
        let extreme = |kind: &str, offset: &str| {
            let used = series("used");
            format!(
                "{kind} by (persistentvolumeclaim) ({kind}_over_time({used}[{window}h]{offset}))"
            )
        };
        let earlier = format!(" offset {window}h");
        let (peak, size) = (
            extreme("max", ""),
            format!("({} + {})", now("used"), now("available")),
        );
        let room = format!(
            "clamp_min({size} * (1 - @reservedPercent@ / 100) - @reservedMebibytes@ * 2^20 - {peak}, 0)"
        );
        let seconds = |kind| {
            let growth = format!("{} - {} > 0", extreme(kind, ""), extreme(kind, &earlier));
            format!("({room} / ({growth}) * {window} * 3600 < {horizon} * 3600)")
        };
        format!(
            "{} and {} and 100 * {peak} / {size} > {FROM_PERCENT}",
            seconds("max"),
            seconds("min")
        )
    }
}
