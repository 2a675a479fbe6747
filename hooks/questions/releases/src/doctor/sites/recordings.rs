//! The link between a primary and a standby Redis Cluster. The primary uploads a log of its writes,
//! called a recording, to a bucket that the standby reads.

use midships_model::backup::Location;
use midships_model::backup::location::StoreType;
use midships_model::desired::DesiredRelease;
use midships_model::redis_cluster::replication::ClusterReplication;
use serde_json::{Value, json};

use super::site::{LinkKind, Recordings, RemoteAddress, Role, Site};
use crate::access::text;
use crate::doctor::cluster_standby;
use crate::doctor::observation::ReleaseSnapshot;

/// The fields of a backup location that address the storage. [`LOGIN`] has the credential fields.
const PLACE: [&str; 7] = [
    "type",
    "prefix",
    "claimName",
    "s3.bucket",
    "s3.endpoint",
    "s3.region",
    "s3.addressing",
];
const LOGIN: [&str; 7] = [
    "s3.authentication",
    "s3.secretName",
    "s3.roleArn",
    "s3.stsEndpoint",
    "s3.audience",
    "s3.caSecretName",
    "s3.proxyUrl",
];

/// Returns the URL that identifies a release's recorded write log in the bucket. The endpoint is
/// left out, because each site may reach the storage under another name.
fn place(location: &Location, release: &str) -> String {
    let root = match location.kind {
        StoreType::S3 => format!("s3://{}", location.s3.bucket),
        StoreType::Pvc => format!("pvc://{}", location.claim_name),
    };
    let parts = [root.as_str(), location.prefix.trim_matches('/'), release];
    parts
        .into_iter()
        .filter(|part| !part.is_empty())
        .collect::<Vec<_>>()
        .join("/")
}

/// Builds the `FIELD=VALUE` assignments that copy `fields` of a backup location into
/// `replication.source`.
fn assignments(fields: &[&str], location: &Location, keeps_default: bool) -> Vec<String> {
    let (location, default) = (json!(location), json!(Location::default()));
    let assign = |field: &&str| {
        let pointer = format!("/{}", field.replace('.', "/"));
        let value = text(&location, &pointer);
        (value != text(&default, &pointer) || (keeps_default && *field == "prefix"))
            .then(|| format!("replication.source.{field}={value}"))
    };
    fields.iter().filter_map(assign).collect()
}

/// Fills in where a Redis Cluster stores its write log and which other site's log it reads, from
/// its Helm values.
pub(super) fn describe(desired: &DesiredRelease<Value>, site: &mut Site) {
    let (values, backup) = (desired.view(), desired.view().backup());
    let replication: ClusterReplication = values.replication().parse().unwrap_or_default();
    let destination = backup.destination().unwrap_or_default();
    let own = format!("{}/{}", desired.namespace, desired.full_name);
    let has_source = replication.source != Location::default();
    let mut recordings = Recordings {
        own: if backup.enabled() {
            place(&destination, &own)
        } else {
            String::new()
        },
        source: place(
            &replication.source,
            &replication.release(&desired.namespace, &desired.full_name),
        ),
        location: assignments(&PLACE, &destination, true),
        is_encrypted: !backup.encryption().recipients().is_empty(),
        has_key: !replication.identity_secret_name.is_empty(),
        shards: values.shards().count().unwrap_or(0),
        ..Recordings::default()
    };
    recordings
        .location
        .push(format!("replication.primaryRelease={own}"));
    // If no `replication.source` is configured yet, assume that the site can read the other site's
    // bucket with its own backup credentials.
    if !has_source {
        recordings.credentials = assignments(&LOGIN, &destination, false);
    }
    let key = backup.encryption().identity_secret_name();
    if !recordings.has_key && !key.is_empty() {
        recordings
            .credentials
            .push(format!("replication.identitySecretName={key}"));
        recordings.has_key = true;
    }
    let source = has_source.then(|| RemoteAddress {
        kind: LinkKind::Replication,
        host: recordings.source.clone(),
        port: 0,
        is_up: None,
    });
    match site.role {
        Role::Standby => site.peers.extend(source),
        _ => site.former_primary = source,
    }
    if !replication.promote_at.is_empty() {
        site.confirmations.push("replication.promoteAt".to_owned());
    }
    site.recordings = Some(recordings);
}

/// Fills in a standby's replication state from the status of its feeder, the process that reads the
/// primary's writes from the bucket. The servers' own state shows only their connection to that
/// process.
pub(super) fn add_status(seen: &ReleaseSnapshot, site: &mut Site) {
    let (Some(recordings), Some(replication)) = (&mut site.recordings, &mut site.replication)
    else {
        return;
    };
    let (status, is_standby) = (cluster_standby::status(seen), site.role == Role::Standby);
    if seen.map(crate::recorder::SUFFIX).is_none() {
        site.obstacles.push(
            "no site could follow it; set backup.enabled and backup.continuous.enabled".to_owned(),
        );
    }
    let followed = if is_standby {
        &recordings.source
    } else {
        &recordings.own
    };
    replication.histories = Vec::from_iter((!followed.is_empty()).then(|| followed.clone()));
    // Use 1 as the offset if this site has replicated the other site's demotion, and 0 otherwise.
    // After an unfinished switchover, the site with the higher offset is the one to promote.
    replication.offset = status
        .as_ref()
        .is_some_and(|it| it.is_primary_demoted)
        .into();
    recordings.lag_seconds = status.as_ref().and_then(cluster_standby::age_seconds);
    for peer in &mut site.peers {
        peer.is_up = Some(
            status
                .as_ref()
                .is_some_and(|it| it.is_synced && it.trouble.is_none()),
        );
    }
}

/// Returns the values that make `site` a standby of `primary`.
pub(super) fn follow(site: &Recordings, primary: &Recordings) -> Vec<String> {
    let mut values = vec!["replication.role=Standby".to_owned()];
    if site.source != primary.own {
        values.extend(primary.location.iter().cloned());
    }
    values.extend(site.credentials.iter().cloned());
    values
}

/// Returns why `primary` could not replicate from `standby` after a switchover, if it could not.
pub(super) fn obstacle(primary: &Site, standby: &Site) -> Option<String> {
    let (old, new) = (primary.recordings.as_ref()?, standby.recordings.as_ref()?);
    if old.shards != new.shards {
        return Some(format!(
            "the primary has {} shards and the standby {}; set the same shards.count",
            old.shards, new.shards
        ));
    }
    (new.is_encrypted && !old.has_key)
        .then(|| format!("{} could not decrypt the new primary's recording; set its replication.identitySecretName", primary.label()))
}
