//! Backs up and restores RocketMQ topics, consumer groups, name server key-value configuration,
//! users and ACLs.

pub mod accounts;
mod snapshot;
pub mod users;

use std::collections::{BTreeMap, BTreeSet};

use midships_backup::Result;
use midships_backup::metadata::{MetadataBackupProvider, MetadataExport, MetadataFile};
use midships_client_rocketmq::{Answer, Client, Credentials, ProductVersion, Reply, Request};
use midships_engine::step::Problem;
use midships_model::rocketmq::ORDER_CONFIGURATION;
use midships_operations_rocketmq::view::BrokerSettings;
use midships_operations_rocketmq::{Broker, DesiredRelease, metadata};
use serde_json::json;

use self::accounts::AccountStore;
use self::snapshot::{BrokerGroupMetadata, FORMAT, MetadataSnapshot};
use crate::{block_on, document};

/// Access to the servers of a RocketMQ release, for exporting and importing its metadata.
pub struct RocketmqMetadataClient {
    /// A client with the release's credentials and TLS settings.
    pub client: Client,
    /// The administrator's credentials, if the release has access control.
    pub credentials: Option<Credentials>,
    /// The release's brokers and name servers.
    pub desired: DesiredRelease,
}

/// The current master of a group.
struct Master<'a> {
    broker: &'a Broker,
    /// Whether the broker stores users itself. RocketMQ 4 reads them from the Secret.
    has_accounts: bool,
}

impl RocketmqMetadataClient {
    async fn call(&self, address: &str, request: &Request) -> Result<Answer> {
        let answer = self.client.call(address, request).await;
        answer.map_err(|error| unavailable(address, &error.after_address(address)))
    }

    /// Reads the metadata of every broker group from its master, and fails if a master is down. A
    /// replica may be stale, and a partial backup must not replace a complete one.
    async fn groups(&self) -> Result<(Vec<Master<'_>>, Vec<BrokerGroupMetadata>)> {
        let mut groups = Vec::new();
        for members in self
            .desired
            .brokers
            .chunk_by(|one, other| one.name == other.name)
        {
            groups.push(self.group(members).await?);
        }
        Ok(groups.into_iter().unzip())
    }

    async fn group<'a>(&self, members: &'a [Broker]) -> Result<(Master<'a>, BrokerGroupMetadata)> {
        let mut problem = unavailable(&members[0].name, "the group has no master");
        for broker in members {
            match self
                .call(&broker.address, &Request::BrokerConfiguration)
                .await
            {
                Ok(Answer {
                    version,
                    reply: Reply::Configuration(properties),
                }) => {
                    let settings = BrokerSettings {
                        version,
                        properties: &properties,
                    };
                    if settings.id() == Some(0) {
                        let provider = properties.get("authenticationMetadataProvider");
                        let has_accounts = version >= ProductVersion::FIRST_OF_FIVE
                            && provider.is_some_and(|name| !name.is_empty());
                        let group = self.read(broker, &settings).await?;
                        return Ok((
                            Master {
                                broker,
                                has_accounts,
                            },
                            group,
                        ));
                    }
                }
                Ok(_) => {}
                Err(error) => problem = error,
            }
        }
        Err(problem)
    }

    async fn read(
        &self,
        broker: &Broker,
        settings: &BrokerSettings<'_>,
    ) -> Result<BrokerGroupMetadata> {
        let topics = self
            .call(&broker.address, &Request::TopicConfigurations)
            .await?;
        let groups = self
            .call(&broker.address, &Request::SubscriptionGroups)
            .await?;
        let (Reply::TopicConfigurations(mut topics), Reply::SubscriptionGroups(mut groups)) =
            (topics.reply, groups.reply)
        else {
            return Err(unavailable(&broker.address, "unexpected response type"));
        };
        topics
            .topics
            .retain(|name, _| !metadata::is_system_topic(name, broker, settings));
        groups
            .groups
            .retain(|name, _| !metadata::is_system_group(name));
        Ok(BrokerGroupMetadata {
            name: broker.name.clone(),
            version: settings.version,
            topics: topics.topics,
            consumer_groups: groups.groups,
        })
    }

    async fn key_values(&self, server: &str, namespace: &str) -> Result<BTreeMap<String, String>> {
        let namespace = namespace.to_owned();
        match self
            .call(server, &Request::KeyValues { namespace })
            .await?
            .reply
        {
            Reply::KeyValues(values) => Ok(values),
            _ => Err(unavailable(server, "unexpected response type")),
        }
    }

    /// Reads a key-value namespace, merged over the name servers that respond. Backups must
    /// continue while another site is down.
    async fn merged_key_values(&self, namespace: &str) -> Result<BTreeMap<String, String>> {
        let mut merged: Option<BTreeMap<_, _>> = None;
        for server in &self.desired.name_servers {
            if let Ok(values) = self.key_values(server, namespace).await {
                merged.get_or_insert_default().extend(values);
            }
        }
        merged.ok_or_else(|| unavailable(&self.desired.list(), "no name server responds"))
    }

    fn accounts<'a>(&'a self, broker: &'a Broker) -> Option<AccountStore<'a>> {
        Some(AccountStore {
            client: &self.client,
            credentials: self.credentials.as_ref()?,
            address: &broker.address,
        })
    }

    async fn snapshot(&self) -> Result<MetadataSnapshot> {
        let (masters, broker_groups) = self.groups().await?;
        let mut snapshot = MetadataSnapshot {
            format: FORMAT,
            broker_groups,
            ..MetadataSnapshot::default()
        };
        for namespace in &self.desired.key_value_namespaces {
            let mut values = self.merged_key_values(namespace).await?;
            if namespace == ORDER_CONFIGURATION {
                // Keep only the entries of this release's topics, because shared name servers also
                // hold the entries of other releases.
                values.retain(|topic, _| {
                    snapshot
                        .broker_groups
                        .iter()
                        .any(|group| group.topics.contains_key(topic))
                });
            }
            snapshot.key_values.insert(namespace.clone(), values);
        }
        for master in masters.iter().filter(|master| master.has_accounts) {
            if let Some(store) = self.accounts(master.broker) {
                store.export(&mut snapshot.accounts).await?;
            }
        }
        Ok(snapshot)
    }

    fn require_user_store(&self, snapshot: &MetadataSnapshot, masters: &[Master]) -> Result<()> {
        if snapshot.accounts.count() > 0
            && (self.credentials.is_none() || masters.iter().any(|master| !master.has_accounts))
        {
            return Err(Problem::new(
                "accessControl.secretName",
                "the backup has users and ACLs, but the brokers have no user store",
                "set accessControl.secretName, with RocketMQ 5.3.3 or later",
            ));
        }
        Ok(())
    }

    /// Creates the metadata that the brokers lack, and returns the names of the accounts that were
    /// created.
    async fn restore(&self, snapshot: &MetadataSnapshot) -> Result<BTreeSet<String>> {
        let (masters, targets) = self.groups().await?;
        let plan = |targets: &[BrokerGroupMetadata]| -> Result<Vec<Vec<Request>>> {
            (0..targets.len())
                .map(|index| snapshot.missing(targets, index))
                .collect()
        };
        let requests = plan(&targets)?;
        self.require_user_store(snapshot, &masters)?;
        let mut created = BTreeSet::new();
        if snapshot.accounts.count() > 0 {
            // Import the users and ACLs into every broker. Replicas copy topics and consumer groups
            // from their master, but not accounts.
            for store in self
                .desired
                .brokers
                .iter()
                .filter_map(|broker| self.accounts(broker))
            {
                created.extend(store.import(&snapshot.accounts).await?);
            }
        }
        for (master, requests) in masters.iter().zip(&requests) {
            for request in requests {
                self.call(&master.broker.address, request).await?;
            }
        }
        // Verify the result, because a broker acknowledges a batch of topics without creating any
        // if one of them appeared meanwhile.
        let (_, restored) = self.groups().await?;
        if let Some(request) = plan(&restored)?.iter().flatten().next() {
            return Err(unavailable("brokers", &format!("{request} had no effect")));
        }
        for (namespace, values) in &snapshot.key_values_for(&restored) {
            // Do not contact the name servers without need, because those of another site may be
            // down.
            if values.is_empty() {
                continue;
            }
            for server in &self.desired.name_servers {
                let existing = self.key_values(server, namespace).await?;
                for (key, value) in values
                    .iter()
                    .filter(|(key, _)| !existing.contains_key(*key))
                {
                    let request = Request::PutKeyValue {
                        namespace: namespace.clone(),
                        key: key.clone(),
                        value: value.clone(),
                    };
                    self.call(server, &request).await?;
                }
            }
        }
        Ok(created)
    }
}

impl RocketmqMetadataClient {
    /// Exports a metadata document with only the users, ACLs and name server values. Restoring a
    /// broker's store does not restore these.
    ///
    /// # Errors
    /// When a master does not respond, or no name server does.
    pub fn export_accounts(&self) -> Result<String> {
        let mut snapshot = block_on(self.snapshot())?;
        for group in &mut snapshot.broker_groups {
            group.topics.clear();
            group.consumer_groups.clear();
        }
        Ok(json!(snapshot).to_string())
    }

    /// Checks that the brokers can store the users and ACLs of a metadata document, without
    /// changing anything.
    ///
    /// # Errors
    /// When the brokers have no user store, or a master does not respond.
    pub fn check_accounts(&self, documents: &[MetadataFile]) -> Result<()> {
        let snapshot = MetadataSnapshot::read(document::parse(documents)?)?;
        self.require_user_store(&snapshot, &block_on(self.groups())?.0)
    }
}

impl MetadataBackupProvider for RocketmqMetadataClient {
    fn export(&self) -> Result<MetadataExport> {
        let snapshot = block_on(self.snapshot())?;
        let versions = snapshot.broker_groups.iter().map(|group| group.version);
        Ok(MetadataExport {
            product: "rocketmq".to_owned(),
            version: versions.max().unwrap_or_default().to_string(),
            documents: vec![MetadataFile {
                name: "metadata.json".to_owned(),
                content: json!(snapshot).to_string().into_bytes(),
                items: snapshot.items() as u64,
            }],
        })
    }

    fn import(&self, documents: &[MetadataFile]) -> Result<String> {
        let snapshot = MetadataSnapshot::read(document::parse(documents)?)?;
        let created = block_on(self.restore(&snapshot))?;
        Ok(format!(
            "{} definitions; messages and offsets are not included, and are restored from a continuous backup with --to{}",
            snapshot.items(),
            users::restore_warning(&snapshot.accounts, &created)
        ))
    }
}

fn unavailable(object: &str, why: &str) -> Problem {
    Problem::new(
        object,
        why,
        "retry when every master and name server is ready",
    )
}
