//! Upgrade paths and feature flags.

use midships_client_rabbitmq::FeatureFlag;
use midships_model::rabbitmq::Values;
use midships_model::rabbitmq::version::Version;
use midships_model::view::ReleaseValues;

use super::{JobKind, NOTHING, Plan, PlanContext};
use crate::PodQuery;
use crate::cluster::{Result, RunningServer, refuse};
use crate::names::listed;
use crate::steps::definitions::EnableFeatureFlagsStep;

const KHEPRI: &str = "khepri_db";

/// The deprecated RabbitMQ features whose use can be detected. Each entry has the feature's name,
/// the release series that stops supporting it by default, and whether that series can still be
/// configured to permit it.
const DROPPED: [(&str, Version, bool); 5] = [
    ("classic_queue_mirroring", Version::V4_0, false),
    ("ram_node_type", Version::V4_3, false),
    ("global_qos", Version::V4_3, true),
    ("queue_master_locator", Version::V4_3, true),
    ("transient_nonexcl_queues", Version::V4_3, true),
];

fn check_path(current: Version, target: Version) -> Result<()> {
    let (from, to) = (current.name(), target.name());
    if target < current {
        refuse(
            "version",
            format!(
                "a node has already run {from}, and RabbitMQ cannot downgrade its data to {to}"
            ),
            format!(
                "set `version` to \"{from}\"; to return to {to}, install a new release and migrate the messages"
            ),
        )
    } else if current.upgrades_to(target) {
        Ok(())
    } else {
        refuse(
            "version",
            format!("RabbitMQ cannot upgrade from {from} to {to} directly"),
            format!(
                "with \"{from}\" running, upgrade to \"4.2\" first, then to \"{to}\" with `featureFlags.khepri=true`"
            ),
        )
    }
}

/// The RabbitMQ release series that have written the members' data, oldest first.
fn series(context: &PlanContext<'_>) -> Vec<Version> {
    let reports = context
        .cluster
        .reports
        .values()
        .filter(|report| report.has_data());
    let mut found: Vec<_> = reports
        .filter_map(|report| Version::of(&report.record.version))
        .collect();
    found.sort();
    found.dedup();
    found
}

/// Validates the change of RabbitMQ version. It also runs in the post-upgrade Job, so that no pod
/// is restarted for values that bypassed the pre-upgrade Job.
pub(crate) fn check_version(context: &PlanContext<'_>) -> Plan {
    for current in series(context) {
        check_path(current, context.desired.values.version)?;
    }
    NOTHING
}

fn check_deprecated(entry: RunningServer<'_>, current: Version, values: &Values) -> Result<()> {
    for (feature, since, can_be_permitted) in DROPPED {
        let setting = format!("deprecated_features.permit.{feature}");
        let is_decided = can_be_permitted
            && (values.tuning.permit_deprecated_features
                || values.tuning.configuration.contains_key(&setting));
        if current >= since || values.version < since || is_decided {
            continue;
        }
        if entry
            .names(PodQuery::Deprecated)?
            .iter()
            .any(|used| used == feature)
        {
            let alternative = if can_be_permitted {
                ", or set `tuning.permitDeprecatedFeatures=true`, which older Celery and Spring AMQP clients need"
            } else {
                ""
            };
            return refuse(
                "version",
                format!(
                    "the cluster uses the deprecated feature {feature}, which RabbitMQ {} disables",
                    since.name()
                ),
                format!("stop using the feature before the upgrade{alternative}"),
            );
        }
    }
    Ok(())
}

/// The feature flags to enable before upgrading from the release series `current`.
fn required_flags(flags: &[FeatureFlag], current: Version, values: &Values) -> Result<Vec<String>> {
    let has_khepri = flags
        .iter()
        .any(|flag| flag.name == KHEPRI && flag.state == "enabled");
    if has_khepri && current == Version::V3_13 {
        return refuse(
            "version",
            "a 3.13 cluster with the experimental Khepri store cannot be upgraded in place",
            "install a new release and migrate the messages with federation",
        );
    }
    let disabled = flags.iter().filter(|flag| {
        flag.state != "enabled" && flag.stability != "experimental" && flag.name != KHEPRI
    });
    let mut names: Vec<String> = disabled.map(|flag| flag.name.clone()).collect();
    if !names.is_empty() && !values.feature_flags.enable_stable {
        return refuse(
            "featureFlags.enableStable",
            format!(
                "the upgrade needs these stable feature flags: {}",
                listed(&names)
            ),
            "set `featureFlags.enableStable=true`, or enable them with `rabbitmqctl enable_feature_flag`",
        );
    }
    if !has_khepri && !values.version.supports_mnesia() {
        if !values.feature_flags.khepri {
            return refuse(
                "featureFlags.khepri",
                format!(
                    "the cluster stores its metadata in Mnesia, but RabbitMQ {} requires Khepri",
                    values.version.name()
                ),
                "set `featureFlags.khepri=true`; the migration cannot be undone",
            );
        }
        names.push(KHEPRI.to_owned());
    }
    Ok(names)
}

pub(crate) fn enable_flags(context: &PlanContext<'_>) -> Plan {
    let values = &context.desired.values;
    let found = series(context);
    if found.contains(&values.version) {
        return NOTHING;
    }
    let (Ok(entry), [current]) = (context.cluster.entry(), found.as_slice()) else {
        if context.run != JobKind::Before || !context.has_served() {
            return NOTHING;
        }
        return match Version::of(ReleaseValues::of(&context.applied_values()?).version()) {
            Some(applied) if applied < values.version => refuse(
                "version",
                "feature flags cannot be checked, because the cluster is down or partly upgraded",
                format!(
                    "upgrade with `version` \"{}\" until all nodes are healthy, then change it",
                    applied.name()
                ),
            ),
            _ => NOTHING,
        };
    };
    check_deprecated(entry, *current, values)?;
    context.ensure(EnableFeatureFlagsStep {
        flags: required_flags(entry.flags()?, *current, values)?,
    })
}

pub(crate) fn enable_khepri(context: &PlanContext<'_>) -> Plan {
    if !context.desired.values.feature_flags.khepri {
        return NOTHING;
    }
    context.ensure(EnableFeatureFlagsStep {
        flags: vec![KHEPRI.to_owned()],
    })
}
