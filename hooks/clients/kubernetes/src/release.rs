//! Reads and updates Helm's release record, the Secret `sh.helm.release.v1.NAME.vN`. Helm 3 and
//! Helm 4 use the same format.
//!
//! The key `release` holds gzipped JSON in base64 (Helm's `pkg/storage/driver/util.go`), and the
//! labels repeat the name, revision and status (`secrets.go`). Helm refuses an upgrade while the
//! newest revision is `pending-install`, `pending-upgrade` or `pending-rollback`
//! (`pkg/action/upgrade.go`).

use std::io::{Read, Write};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use flate2::Compression;
use flate2::read::GzDecoder;
use flate2::write::GzEncoder;
use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1 as core;
use kube::core::{ObjectList, PartialObjectMeta};
use serde_json::Value;

use crate::client::Client;
use crate::error::{Error, Result};
use crate::resources::AS_METADATA;

/// The size limit of an uncompressed record. A Secret holds at most 1 MiB, and charts compress
/// about tenfold.
const LARGEST: u64 = 64 << 20;

/// One revision of a Helm release.
#[derive(Clone, Debug)]
pub struct Revision {
    /// The release's name.
    pub release: String,
    /// The revision's number, from 1.
    pub number: u64,
    /// The revision's Helm status, such as `deployed` or `pending-upgrade`.
    pub status: String,
    /// The revision's description, as `helm history` shows it.
    pub description: String,
    secret: core::Secret,
    record: Value,
}

impl Revision {
    /// Whether Helm considers an operation to be in progress, and therefore refuses an upgrade.
    #[must_use]
    pub fn pending(&self) -> bool {
        matches!(
            self.status.as_str(),
            "pending-install" | "pending-upgrade" | "pending-rollback"
        )
    }

    /// The name of the revision's top-level chart.
    #[must_use]
    pub fn chart(&self) -> Option<&str> {
        self.record.pointer("/chart/metadata/name")?.as_str()
    }

    /// The objects that this revision applied, without hooks, as YAML documents.
    #[must_use]
    pub fn manifest(&self) -> &str {
        self.record["manifest"].as_str().unwrap_or_default()
    }

    /// When the API server created the revision's Secret, in milliseconds since 1970.
    #[must_use]
    pub fn created(&self) -> Option<u64> {
        let time = self.secret.metadata.creation_timestamp.as_ref()?;
        time.0.as_millisecond().try_into().ok()
    }

    /// Whether Helm 4 used server-side apply for this revision.
    #[must_use]
    pub fn is_server_side(&self) -> bool {
        self.record["apply_method"] == "ssa"
    }

    fn read(secret: core::Secret) -> Result<Self> {
        let object = format!(
            "Secret {}",
            secret.metadata.name.as_deref().unwrap_or_default()
        );
        let unreadable = |why: String| Error::Unreadable {
            object: object.clone(),
            why,
        };
        let packed = secret
            .data
            .as_ref()
            .and_then(|data| data.get("release"))
            .ok_or_else(|| {
                unreadable("not a Helm release Secret: it has no key release".to_owned())
            })?;
        let record = unpack(&packed.0).map_err(&unreadable)?;
        let text = |pointer: &str| {
            record
                .pointer(pointer)
                .and_then(Value::as_str)
                .map(str::to_owned)
        };
        let release =
            text("/name").ok_or_else(|| unreadable("the release record has no name".to_owned()))?;
        let status = text("/info/status")
            .ok_or_else(|| unreadable("the release record has no info.status".to_owned()))?;
        let description = text("/info/description").unwrap_or_default();
        let number = record
            .get("version")
            .and_then(Value::as_u64)
            .ok_or_else(|| unreadable("the release record has no version".to_owned()))?;
        Ok(Self {
            release,
            number,
            status,
            description,
            secret,
            record,
        })
    }

    fn failed(&self, description: &str) -> Result<core::Secret> {
        let mut secret = self.secret.clone();
        let object = format!(
            "Secret {}",
            secret.metadata.name.as_deref().unwrap_or_default()
        );
        let unreadable = |why: String| Error::Unreadable {
            object: object.clone(),
            why,
        };
        let mut record = self.record.clone();
        let information = record
            .get_mut("info")
            .and_then(Value::as_object_mut)
            .ok_or_else(|| unreadable("the release record has no info".to_owned()))?;
        information.insert("status".to_owned(), Value::from("failed"));
        information.insert("description".to_owned(), Value::from(description));
        let packed = pack(&record).map_err(unreadable)?;
        secret
            .data
            .get_or_insert_default()
            .insert("release".to_owned(), ByteString(packed));
        secret
            .metadata
            .labels
            .get_or_insert_default()
            .insert("status".to_owned(), "failed".to_owned());
        secret.metadata.managed_fields = None;
        Ok(secret)
    }
}

impl Client {
    /// The newest revision of a Helm release, or `None` if it has no Secret in this namespace. It
    /// is meant for the CLI, because the release's Jobs lack the RBAC permission to read Secrets.
    ///
    /// # Errors
    /// When a request fails, or the record cannot be read.
    pub async fn newest_revision(&self, release: &str) -> Result<Option<Revision>> {
        let Some((number, _)) = self.revisions(release).await?.pop() else {
            return Ok(None);
        };
        self.revision(release, number).await.map(Some)
    }

    /// One revision of a Helm release.
    ///
    /// # Errors
    /// When the revision does not exist, or its record cannot be read.
    pub async fn revision(&self, release: &str, number: u64) -> Result<Revision> {
        let name = format!("sh.helm.release.v1.{release}.v{number}");
        Revision::read(self.resources().get(&name).await?)
    }

    /// The number and the status of each revision that Helm keeps, oldest first.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn revisions(&self, release: &str) -> Result<Vec<(u64, String)>> {
        let secrets = self.resources::<core::Secret>();
        // List only metadata, because the records hold all the values of every revision.
        let list: ObjectList<PartialObjectMeta<core::Secret>> = secrets
            .about(format!("Helm Secrets of release {release}"))
            .list_as(&format!("owner=helm,name={release}"), AS_METADATA)
            .await?;
        let labels = list
            .items
            .into_iter()
            .filter_map(|item| item.metadata.labels);
        let mut revisions: Vec<_> = labels
            .filter_map(|mut labels| {
                Some((
                    labels.get("version")?.parse().ok()?,
                    labels.remove("status").unwrap_or_default(),
                ))
            })
            .collect();
        revisions.sort();
        Ok(revisions)
    }

    /// Marks a revision failed, if its record is still the one that was read.
    ///
    /// # Errors
    /// [`Error::Refused`] with code 409 when Helm wrote in between.
    pub async fn mark_failed(&self, revision: &Revision, description: &str) -> Result<()> {
        let secret = revision.failed(description)?;
        let name = secret.metadata.name.clone().unwrap_or_default();
        self.resources().replace(&name, &secret).await.map(drop)
    }
}

fn unpack(packed: &[u8]) -> std::result::Result<Value, String> {
    let zipped = STANDARD
        .decode(packed)
        .map_err(|error| format!("key `release` is not base64: {error}"))?;
    let mut text = Vec::new();
    GzDecoder::new(zipped.as_slice())
        .take(LARGEST + 1)
        .read_to_end(&mut text)
        .map_err(|error| format!("key `release` is not gzip: {error}"))?;
    if u64::try_from(text.len()).unwrap_or(u64::MAX) > LARGEST {
        return Err(format!("the release record is larger than {LARGEST} bytes"));
    }
    serde_json::from_slice(&text)
        .map_err(|error| format!("the release record is not JSON: {error}"))
}

fn pack(record: &Value) -> std::result::Result<Vec<u8>, String> {
    let text = serde_json::to_vec(record)
        .map_err(|error| format!("the release record cannot be written: {error}"))?;
    let mut encoder = GzEncoder::new(Vec::new(), Compression::best());
    let zipped = encoder
        .write_all(&text)
        .and_then(|()| encoder.finish())
        .map_err(|error| format!("the release record cannot be compressed: {error}"))?;
    Ok(STANDARD.encode(zipped).into_bytes())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn secret(record: &Value) -> core::Secret {
        let mut secret = core::Secret::default();
        secret.metadata.name = Some("sh.helm.release.v1.a.v2".to_owned());
        secret.metadata.resource_version = Some("7".to_owned());
        let labels = [
            ("name", "a"),
            ("owner", "helm"),
            ("status", "pending-upgrade"),
            ("version", "2"),
        ];
        secret.metadata.labels = Some(
            labels
                .iter()
                .map(|(key, value)| ((*key).to_owned(), (*value).to_owned()))
                .collect(),
        );
        secret.data = Some([("release".to_owned(), ByteString(pack(record).unwrap()))].into());
        secret
    }

    #[test]
    fn marking_failed_changes_status_and_description_only() {
        let record = json!({
            "name": "a",
            "info": {"first_deployed": "2026-01-01T00:00:00Z", "description": "Preparing upgrade", "status": "pending-upgrade", "notes": "n"},
            "chart": {"values": {"z": 1.5, "a": [1, null, "ü"]}},
            "config": {}, "manifest": "---\n", "version": 2, "namespace": "n"
        });
        let revision = Revision::read(secret(&record)).unwrap();
        assert!(revision.pending());
        assert_eq!((revision.release.as_str(), revision.number), ("a", 2));
        assert_eq!(revision.description, "Preparing upgrade");

        let failed = revision.failed("the client went away").unwrap();
        assert_eq!(
            failed.metadata.resource_version.as_deref(),
            Some("7"),
            "the precondition is kept"
        );
        assert_eq!(failed.metadata.labels.as_ref().unwrap()["status"], "failed");
        assert_eq!(failed.metadata.labels.as_ref().unwrap()["version"], "2");
        let mut expected = record;
        expected["info"]["status"] = json!("failed");
        expected["info"]["description"] = json!("the client went away");
        let written = unpack(&failed.data.as_ref().unwrap()["release"].0).unwrap();
        assert_eq!(
            written.to_string(),
            expected.to_string(),
            "same fields in the same order"
        );
        assert!(!Revision::read(failed).unwrap().pending());
    }

    #[test]
    fn a_record_that_is_not_helms_is_refused() {
        for (broken, expected) in [
            (
                json!({"info": {"status": "failed"}, "version": 1}),
                "no name",
            ),
            (json!({"name": "a", "version": 1}), "no info.status"),
            (
                json!({"name": "a", "info": {"status": "failed"}}),
                "no version",
            ),
        ] {
            let error = Revision::read(secret(&broken)).unwrap_err().to_string();
            assert!(error.contains(expected), "{error}");
        }
        let mut bare = secret(&json!({}));
        bare.data
            .as_mut()
            .unwrap()
            .insert("release".to_owned(), ByteString(b"%".to_vec()));
        assert!(
            Revision::read(bare.clone())
                .unwrap_err()
                .to_string()
                .contains("not base64")
        );
        bare.data
            .as_mut()
            .unwrap()
            .insert("release".to_owned(), ByteString(b"YWJj".to_vec()));
        assert!(
            Revision::read(bare.clone())
                .unwrap_err()
                .to_string()
                .contains("not gzip")
        );
        bare.data = None;
        assert!(
            Revision::read(bare)
                .unwrap_err()
                .to_string()
                .contains("no key release")
        );
    }

    #[test]
    fn only_pending_states_lock_a_release() {
        for (status, locked) in [
            ("pending-install", true),
            ("pending-upgrade", true),
            ("pending-rollback", true),
            ("deployed", false),
            ("failed", false),
            ("uninstalling", false),
        ] {
            let record = json!({"name": "a", "info": {"status": status}, "version": 2});
            assert_eq!(
                Revision::read(secret(&record)).unwrap().pending(),
                locked,
                "{status}"
            );
        }
    }
}
