//! Keeps a server from starting on data that its version would damage. The agent applies this, so it needs no hook.

use midships_model::rabbitmq::version::Version;

use crate::agent::{AgentReport, MembershipState, VolumeRecord};
use crate::formation::FormationDecision;

/// Replaces a decision to start the server with [`FormationDecision::Hold`] if the RabbitMQ release series
/// `image` cannot use the data on the volume.
///
/// `flags` is the content of the file in which the server lists its enabled feature flags, if that
/// exists.
pub fn guard(
    decision: FormationDecision,
    own: &AgentReport,
    image: Version,
    flags: Option<&str>,
) -> FormationDecision {
    let starts = own.server.is_none()
        && matches!(
            decision,
            FormationDecision::Serve | FormationDecision::Run(_)
        );
    obstacle(&own.record, image, flags)
        .filter(|_| starts)
        .map_or(decision, FormationDecision::Hold)
}

/// The RabbitMQ release series that wrote the data. If the agent has recorded no version, the
/// enabled feature flags give a lower bound.
fn writer(record: &VolumeRecord, flags: Option<&str>) -> Option<Version> {
    Version::of(&record.version).or_else(|| {
        let flags = flags
            .filter(|_| record.role == MembershipState::Member && record.cluster.is_empty())?;
        let is_enabled =
            |series: &Version| flags.contains(&format!("rabbitmq_{}.0", series.name()));
        Some(
            Version::ALL
                .into_iter()
                .rfind(is_enabled)
                .unwrap_or(Version::V3_13),
        )
    })
}

fn obstacle(record: &VolumeRecord, image: Version, flags: Option<&str>) -> Option<String> {
    if !record.version.is_empty() && Version::of(&record.version).is_none() {
        return Some(format!(
            "RabbitMQ {} must not start on data that was written by {}, which this chart version does not support; \
             the data is unchanged, so upgrade with the chart version and the image that wrote it",
            image.name(),
            record.version
        ));
    }
    let written = writer(record, flags).filter(|written| *written != image)?;
    let why = match flags.map(|flags| flags.contains("khepri_db")) {
        _ if image < written => "downgrades are not supported",
        _ if !written.upgrades_to(image) => "the upgrade must go through 4.2",
        Some(false) if !image.supports_mnesia() => "it must be migrated to Khepri first",
        Some(true) if written == Version::V3_13 => "it is in the experimental Khepri format",
        None => "its feature flags cannot be read",
        Some(_) => return None,
    };
    let (written, image) = (written.name(), image.name());
    Some(format!(
        "RabbitMQ {image} must not start on data that was written by {written}, because {why}; \
         the data is unchanged, so upgrade with `version` \"{written}\""
    ))
}

#[cfg(test)]
mod tests {
    use super::Version::{V3_13, V4_1, V4_2, V4_3};
    use super::*;

    #[test]
    fn only_supported_upgrades_start() {
        for (version, flags, image, starts) in [
            ("3.13.7", "[]", V4_2, true),
            ("3.13.7", "[]", V4_3, false),
            ("3.13.7", "[khepri_db]", V4_2, false),
            ("3.13.7", "[khepri_db]", V3_13, true),
            ("4.2.5", "[]", V4_3, false),
            ("4.2.5", "[khepri_db]", V4_3, true),
            ("4.2.5", "[]", V4_1, false),
            ("9.0.0", "[khepri_db]", V4_3, false),
            ("", "[]", V4_3, false),
            ("", "['rabbitmq_4.1.0','rabbitmq_4.2.0']", V4_1, false),
        ] {
            let record = VolumeRecord {
                role: MembershipState::Member,
                version: version.to_owned(),
                ..VolumeRecord::default()
            };
            assert_eq!(
                obstacle(&record, image, Some(flags)).is_none(),
                starts,
                "{version} {flags} {image:?}"
            );
        }
    }

    #[test]
    fn without_its_feature_flags_only_the_same_series_starts() {
        let record = VolumeRecord {
            version: "4.2.5".to_owned(),
            ..VolumeRecord::default()
        };
        assert!(obstacle(&record, V4_3, None).is_some());
        assert!(obstacle(&record, V4_2, None).is_none());
    }
}
