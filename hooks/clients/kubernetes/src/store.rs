//! Stores a release's journal, which records the progress of its operations, and its lease, which
//! lets only one operation run at a time. Each is a ConfigMap.
//!
//! Helm creates both empty, under fixed names. Every write is conditional on the last observed
//! `resourceVersion`.
//!
//! The lease is not a Kubernetes Lease. Argo CD excludes that kind by default, so the chart's Lease
//! would be missing, and the hook has no permission to create one. The engine's lease protocol
//! needs only conditional updates, which work on any object.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1 as core;
use k8s_openapi::jiff::{Timestamp, Unit};
use kube::ResourceExt;
use midships_engine::world::{LeaseRecord, StoreFault, StoredJournal};

use crate::client::Client;
use crate::error::{Error, Result};

/// The ConfigMap keys of the lease. The values are plain text, so that users can read them.
mod key {
    /// The identity of the process that holds the lease. Absent if the lease is free.
    pub(super) const HOLDER: &str = "holder";
    /// The number of times that the lease has been acquired.
    pub(super) const EPOCH: &str = "epoch";
    /// How long the lease is valid after a renewal.
    pub(super) const DURATION: &str = "durationMilliseconds";
    /// The time of acquisition, by the holder's clock.
    pub(super) const TAKEN: &str = "takenTime";
    /// The time of the last write, by the writer's clock.
    pub(super) const RENEWAL: &str = "renewTime";
}

/// The mark of the time at which a post-upgrade Job last succeeded, in Unix milliseconds. It is
/// stored as an annotation, because listing releases reads only object metadata.
pub const UPGRADE_FINISHED: &str = "midships/upgrade-finished";

type ConfigMapData = BTreeMap<String, String>;

/// Access to the journal and the lease of one release.
///
/// It caches the objects as last read or written, because an update must preserve Helm's labels and
/// annotations, which the engine does not see.
#[derive(Debug)]
pub struct JournalAndLeaseStore {
    client: Client,
    journal: CachedConfigMap,
    lease: CachedConfigMap,
    /// Extra ConfigMap keys and values that are written along with every update of the lease.
    marks: ConfigMapData,
    /// The prefix of this journal's keys in a ConfigMap that several journals share. Empty for the
    /// main journal.
    section: &'static str,
}

/// The name of a ConfigMap, and its last observed content.
#[derive(Debug)]
struct CachedConfigMap {
    name: String,
    seen: Option<core::ConfigMap>,
}

/// The reference from an Event to the journal's ConfigMap.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) struct JournalReference {
    pub(crate) name: String,
    pub(crate) uid: Option<String>,
}

impl CachedConfigMap {
    fn new(name: String) -> Self {
        Self { name, seen: None }
    }

    fn object(&self) -> String {
        format!("ConfigMap {}", self.name)
    }

    async fn read(&mut self, client: &Client) -> Result<StoredJournal, StoreFault> {
        let read: core::ConfigMap = client
            .resources()
            .get(&self.name)
            .await
            .map_err(|error| error.store_fault())?;
        let stored = stored(&read);
        self.seen = Some(read);
        Ok(stored)
    }

    /// Replaces the data if the object still has `version`, and returns the stored result.
    async fn replace(
        &mut self,
        client: &Client,
        version: &str,
        data: impl FnOnce(&ConfigMapData) -> Result<ConfigMapData>,
    ) -> Result<StoredJournal, StoreFault> {
        if self
            .seen
            .as_ref()
            .map(|seen| stored(seen).version)
            .as_deref()
            != Some(version)
        {
            self.read(client).await?;
        }
        let Some(seen) = &self.seen else {
            return Err(StoreFault::Missing {
                object: self.object(),
            });
        };
        let known = stored(seen);
        if known.version != version {
            return Err(StoreFault::Conflict);
        }
        let mut next = seen.clone();
        next.metadata.managed_fields = None;
        let mut data = data(&known.data).map_err(|error| error.store_fault())?;
        next.annotations_mut()
            .extend(data.remove_entry(UPGRADE_FINISHED));
        next.data = Some(data);
        let written = client
            .resources()
            .replace(&self.name, &next)
            .await
            .map_err(|error| error.store_fault())?;
        let stored = stored(&written);
        self.seen = Some(written);
        Ok(stored)
    }
}

impl Client {
    /// The UID of a ConfigMap, if it exists.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn config_map_uid(&self, name: &str) -> Result<Option<String>> {
        Ok(self
            .get::<core::ConfigMap>(name)
            .await?
            .and_then(|map| map.metadata.uid))
    }
}

impl JournalAndLeaseStore {
    /// Creates a store for the journal `<full_name>-journal` and the lease
    /// `<full_name>-operations`.
    #[must_use]
    pub fn new(client: Client, full_name: &str) -> Self {
        Self {
            client,
            journal: CachedConfigMap::new(format!("{full_name}-journal")),
            lease: CachedConfigMap::new(format!("{full_name}-operations")),
            marks: ConfigMapData::new(),
            section: "",
        }
    }

    /// Selects a second operation journal, which is stored in the same ConfigMap under keys with
    /// this prefix. Operations in the two journals do not block each other. Hook versions that do
    /// not know the prefix preserve its keys.
    #[must_use]
    pub fn section(mut self, prefix: &'static str) -> Self {
        self.section = prefix;
        self
    }

    /// The underlying client.
    #[must_use]
    pub fn client(&self) -> &Client {
        &self.client
    }

    pub(crate) fn journal_reference(&self) -> JournalReference {
        let seen = self.journal.seen.as_ref();
        JournalReference {
            name: self.journal.name.clone(),
            uid: seen.and_then(|journal| journal.metadata.uid.clone()),
        }
    }

    /// Reads the journal.
    ///
    /// # Errors
    /// [`StoreFault::Missing`] if the ConfigMap does not exist. Other faults depend on the API's
    /// response.
    pub async fn read_journal(&mut self) -> Result<StoredJournal, StoreFault> {
        let whole = self.journal.read(&self.client).await?;
        Ok(StoredJournal {
            data: section_of(whole.data, self.section),
            ..whole
        })
    }

    /// Replaces the journal's data if the journal still has the given version, and returns the new version.
    ///
    /// # Errors
    /// [`StoreFault::Conflict`] if the version has changed. Other faults depend on the API's
    /// response.
    pub async fn write_journal(&mut self, journal: &StoredJournal) -> Result<String, StoreFault> {
        let written = self
            .journal
            .replace(&self.client, &journal.version, |whole| {
                Ok(with_section(whole, self.section, &journal.data))
            })
            .await?;
        Ok(written.version)
    }

    /// Reads the lease. An empty one, as Helm creates it, is free and has epoch 0.
    ///
    /// # Errors
    /// [`StoreFault::Missing`] if the ConfigMap does not exist. Other faults depend on the API's
    /// response.
    pub async fn read_lease(&mut self) -> Result<LeaseRecord, StoreFault> {
        let stored = self.lease.read(&self.client).await?;
        record(&self.lease.name, &stored).map_err(|error| error.store_fault())
    }

    /// Replaces the lease if it still has the given version, updates its renewal time, and returns
    /// what is stored.
    ///
    /// # Errors
    /// [`StoreFault::Conflict`] if the version has changed. Other faults depend on the API's
    /// response.
    pub async fn write_lease(&mut self, lease: &LeaseRecord) -> Result<LeaseRecord, StoreFault> {
        let written = self
            .lease
            .replace(&self.client, &lease.version, |old| {
                let mut data = next_data(old, lease, Timestamp::now());
                data.extend(self.marks.clone());
                Ok(data)
            })
            .await?;
        record(&self.lease.name, &written).map_err(|error| error.store_fault())
    }

    /// Adds a key and value that every later update of the lease also writes to the lease's
    /// ConfigMap. Other writers preserve such keys.
    pub fn mark_lease(&mut self, key: &str, value: String) {
        self.marks.insert(key.to_owned(), value);
    }

    /// Writes an extra key to the lease's ConfigMap now, and returns whether the key has that value
    /// afterwards. Nothing is written while a process holds the lease, because the new
    /// `resourceVersion` would make that process lose it.
    ///
    /// # Errors
    /// As [`JournalAndLeaseStore::write_lease`].
    pub async fn mark_free_lease(&mut self, key: &str, value: &str) -> Result<bool, StoreFault> {
        let lease = self.read_lease().await?;
        if self.lease_mark(key) != Some(value) && lease.holder.is_none() {
            self.lease
                .replace(&self.client, &lease.version, |old| {
                    Ok(old
                        .clone()
                        .into_iter()
                        .chain([(key.to_owned(), value.to_owned())])
                        .collect())
                })
                .await?;
        }
        Ok(self.lease_mark(key) == Some(value))
    }

    /// The value of an extra key in the lease's ConfigMap, as last read or written.
    #[must_use]
    pub fn lease_mark(&self, key: &str) -> Option<&str> {
        let data = self.lease.seen.as_ref()?.data.as_ref()?;
        data.get(key).map(String::as_str)
    }

    /// Releases the lease if `holder` holds it and it is unchanged since this store last read or
    /// wrote it. Returns whether it was released.
    ///
    /// # Errors
    /// As [`JournalAndLeaseStore::write_lease`].
    pub async fn release_lease(&mut self, holder: &str) -> Result<bool, StoreFault> {
        let Some(seen) = &self.lease.seen else {
            return Ok(false);
        };
        let record =
            record(&self.lease.name, &stored(seen)).map_err(|error| error.store_fault())?;
        if record.holder.as_deref() != Some(holder) {
            return Ok(false);
        }
        self.write_lease(&LeaseRecord {
            holder: None,
            ..record
        })
        .await?;
        Ok(true)
    }
}

fn section_of(whole: ConfigMapData, prefix: &str) -> ConfigMapData {
    whole
        .into_iter()
        .filter_map(|(key, text)| Some((key.strip_prefix(prefix)?.to_owned(), text)))
        .collect()
}

fn with_section(whole: &ConfigMapData, prefix: &str, section: &ConfigMapData) -> ConfigMapData {
    let mut next = whole.clone();
    next.retain(|key, _| !key.starts_with(prefix));
    next.extend(
        section
            .iter()
            .map(|(key, text)| (format!("{prefix}{key}"), text.clone())),
    );
    next
}

fn stored(object: &core::ConfigMap) -> StoredJournal {
    StoredJournal {
        version: object.metadata.resource_version.clone().unwrap_or_default(),
        data: object.data.clone().unwrap_or_default(),
    }
}

/// Parses the stored lease into the engine's record.
fn record(name: &str, stored: &StoredJournal) -> Result<LeaseRecord> {
    Ok(LeaseRecord {
        version: stored.version.clone(),
        holder: stored
            .data
            .get(key::HOLDER)
            .filter(|holder| !holder.is_empty())
            .cloned(),
        epoch: number(name, &stored.data, key::EPOCH)?,
        duration: number(name, &stored.data, key::DURATION)?,
        renewal: stored.data.get(key::RENEWAL).cloned().unwrap_or_default(),
    })
}

/// A numeric key of the lease, or 0 if it is absent.
fn number(name: &str, data: &ConfigMapData, key: &str) -> Result<u64> {
    let Some(text) = data.get(key) else {
        return Ok(0);
    };
    text.parse().map_err(|_| Error::Unreadable {
        object: format!("ConfigMap {name}"),
        why: format!(
            "{key} is `{text}`, expected a non-negative integer; clear the ConfigMap's data while no hook Job of the release is running"
        ),
    })
}

/// The data of the lease after a write. Unknown keys are preserved.
fn next_data(old: &ConfigMapData, lease: &LeaseRecord, now: Timestamp) -> ConfigMapData {
    let mark = next_mark(old.get(key::RENEWAL), now).to_string();
    let epoch = lease.epoch.to_string();
    let mut data = old.clone();
    if old.get(key::EPOCH) != Some(&epoch) {
        data.insert(key::TAKEN.to_owned(), mark.clone());
    }
    match &lease.holder {
        Some(holder) => data.insert(key::HOLDER.to_owned(), holder.clone()),
        None => data.remove(key::HOLDER),
    };
    data.insert(key::EPOCH.to_owned(), epoch);
    data.insert(key::DURATION.to_owned(), lease.duration.to_string());
    data.insert(key::RENEWAL.to_owned(), mark);
    data
}

/// The timestamp of the next renewal. It is always later than the previous one, so that renewals
/// differ even if the runners' clocks disagree.
fn next_mark(old: Option<&String>, now: Timestamp) -> Timestamp {
    // Round the timestamp to microseconds so that it is easier to read. One microsecond is also the
    // minimum increment between renewals.
    let now = now.round(Unit::Microsecond).unwrap_or(now);
    match old.and_then(|old| old.parse::<Timestamp>().ok()) {
        Some(old) if old >= now => {
            Timestamp::from_microsecond(old.as_microsecond().saturating_add(1)).unwrap_or(now)
        }
        _ => now,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(microseconds: i64) -> Timestamp {
        Timestamp::from_microsecond(microseconds).unwrap()
    }

    fn taken(epoch: u64) -> LeaseRecord {
        LeaseRecord {
            version: "7".to_owned(),
            holder: Some("a-pod".to_owned()),
            epoch,
            duration: 15_000,
            renewal: String::new(),
        }
    }

    fn read(data: ConfigMapData) -> Result<LeaseRecord> {
        let version = "7".to_owned();
        record("a-operations", &StoredJournal { version, data })
    }

    #[test]
    fn a_section_is_invisible_to_the_main_journal_and_survives_its_writes() {
        use midships_engine::journal::{Journal, ProgressNote};

        let section = ConfigMapData::from([("plan".to_owned(), "of a later version".to_owned())]);
        let data = with_section(
            &ConfigMapData::from([("guards.old".to_owned(), String::new())]),
            "guards.",
            &section,
        );
        let main = Journal::verify(&StoredJournal {
            version: String::new(),
            data,
        })
        .unwrap();
        assert_eq!(main.open(), None);
        let note = ProgressNote {
            step: String::new(),
            undoing: false,
            why: String::new(),
            progress: None,
            moment: 1,
            epoch: 1,
        };
        let written = with_section(
            &ConfigMapData::new(),
            "",
            &main.with_note(&note).stored().data,
        );
        assert!(written.contains_key("progress"));
        assert_eq!(section_of(written, "guards."), section);
    }

    #[test]
    fn two_renewals_never_carry_the_same_mark() {
        let now = at(5_000_000);
        let (earlier, later) = (at(4_000_000).to_string(), at(6_000_000).to_string());
        assert_eq!(next_mark(None, now), now);
        assert_eq!(next_mark(Some(&"nonsense".to_owned()), now), now);
        assert_eq!(next_mark(Some(&earlier), now), now);
        assert_eq!(next_mark(Some(&now.to_string()), now), at(5_000_001));
        assert_eq!(next_mark(Some(&later), now), at(6_000_001));
        let fine = Timestamp::from_nanosecond(5_000_000_000_123_456).unwrap();
        assert_eq!(next_mark(None, fine).subsec_nanosecond() % 1_000, 0);
    }

    #[test]
    fn what_helm_creates_is_a_free_lease_of_epoch_0() {
        let free = read(ConfigMapData::new()).unwrap();
        assert_eq!((free.holder, free.epoch, free.duration), (None, 0, 0));
    }

    #[test]
    fn what_is_written_reads_back_and_what_others_wrote_stays() {
        let others = ConfigMapData::from([("note".to_owned(), "of a person".to_owned())]);
        let first = next_data(&others, &taken(1), at(1_000_000));
        assert_eq!(first["note"], "of a person");
        let record = read(first.clone()).unwrap();
        assert_eq!(record.renewal, at(1_000_000).to_string());
        assert_eq!(
            LeaseRecord {
                renewal: String::new(),
                ..record.clone()
            },
            taken(1)
        );
        let renewed = next_data(&first, &record, at(2_000_000));
        assert_eq!(renewed[key::TAKEN], first[key::TAKEN]);
        assert_ne!(renewed[key::RENEWAL], first[key::RENEWAL]);
        let again = next_data(&renewed, &taken(2), at(3_000_000));
        assert_eq!(again[key::TAKEN], at(3_000_000).to_string());
        let freed = next_data(
            &again,
            &LeaseRecord {
                holder: None,
                ..taken(2)
            },
            at(4_000_000),
        );
        let freed = read(freed).unwrap();
        assert_eq!((freed.holder, freed.epoch), (None, 2));
    }

    #[test]
    fn an_epoch_that_is_no_number_is_refused_with_its_name() {
        let broken = ConfigMapData::from([(key::EPOCH.to_owned(), "-1".to_owned())]);
        let error = read(broken).unwrap_err().to_string();
        assert!(
            error.starts_with("ConfigMap a-operations: epoch is `-1`"),
            "{error}"
        );
    }
}
