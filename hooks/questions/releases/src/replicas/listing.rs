//! Lists the consume queues on a broker's volume, including those of deleted topics, which no request shows.

use std::collections::{BTreeMap, BTreeSet};

use midships_client_kubernetes::Client;
use midships_client_rocketmq::system::is_temporary;

use super::tables::BrokerMetadata;
use crate::api::Result;
use crate::commit_log::run;

const SCRIPT: &str = include_str!("listing.sh");
/// The maximum number of users passed to the script, because the arguments of `pods/exec` are part
/// of the request URL.
const MAX_USERS: usize = 200;

/// The consume queues and related state that `listing.sh` found on a broker's volume.
#[derive(Debug, Default)]
pub(super) struct VolumeListing {
    /// The IDs of each topic's queues that have a file.
    topics: BTreeMap<String, Vec<u32>>,
    /// The topics for which the last change to their directory was the removal of a consume queue.
    thinned: BTreeSet<String>,
    /// Whether the broker may store consume queues in `RocksDB` instead of in files.
    pub is_database: bool,
    /// The offset of the first commit log file that has not expired. Brokers expire a file by its
    /// own timestamp, not by those of its messages.
    pub retained_start: Option<u64>,
    /// The users, among those passed to the script, that the broker imports from its Secret at each
    /// start.
    pub imported: BTreeSet<String>,
}

impl VolumeListing {
    pub(crate) async fn read(
        client: &Client,
        pod: &str,
        tables: &BrokerMetadata,
        users: &BTreeSet<String>,
    ) -> Result<Self> {
        let hours = tables
            .settings
            .get("fileReservedTime")
            .and_then(|it| it.parse::<u16>().ok());
        let minutes = (u32::from(hours.unwrap_or(u16::MAX)) * 60).to_string();
        let mut words = vec!["sh", "-c", SCRIPT, "listing.sh", &minutes];
        words.extend(users.iter().take(MAX_USERS).map(String::as_str));
        Ok(Self::parse(&run(client, pod, &words).await?))
    }

    fn parse(output: &str) -> Self {
        let mut listing = Self::default();
        for line in output.lines().filter(|line| !is_temporary(line)) {
            match line.split(' ').collect::<Vec<_>>()[..] {
                ["database"] => listing.is_database = true,
                ["retained", file] => listing.retained_start = file.parse().ok(),
                ["imported", user] => drop(listing.imported.insert(user.to_owned())),
                [state @ ("topic" | "thinned"), topic, ref ids @ ..] => {
                    listing
                        .thinned
                        .extend((state == "thinned").then(|| topic.to_owned()));
                    listing
                        .topics
                        .entry(topic.to_owned())
                        .or_default()
                        .extend(ids.iter().filter_map(|id| id.parse::<u32>().ok()));
                }
                _ => {}
            }
        }
        listing
    }

    pub(crate) fn has(&self, topic: &str, id: u32) -> bool {
        self.topics.get(topic).is_some_and(|ids| ids.contains(&id))
    }

    /// The IDs of each topic's queues.
    pub(crate) fn topics(&self) -> &BTreeMap<String, Vec<u32>> {
        &self.topics
    }

    /// The queues that `other` lacks.
    pub(crate) fn beyond(&self, other: &Self) -> Vec<(&str, u32)> {
        let queues = self
            .topics
            .iter()
            .flat_map(|(topic, ids)| ids.iter().map(|id| (topic.as_str(), *id)));
        queues
            .filter(|(topic, id)| !other.has(topic, *id))
            .collect()
    }

    /// Whether a consume queue of `topic` was removed although the topic was not deleted. Before
    /// RocketMQ 5.2, an empty directory does not count, because deleting a topic can leave it
    /// behind.
    pub(crate) fn is_thinned(&self, topic: &str, tables: &BrokerMetadata) -> bool {
        self.thinned.contains(topic)
            && (tables.is_at_least(5, 2)
                || self.topics.get(topic).is_some_and(|ids| !ids.is_empty()))
    }
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::*;

    #[test]
    fn a_removed_queue_and_the_retained_files_are_told_by_their_times() {
        let store = r#"MIDSHIPS_STORE_VOLUME="$(mktemp -d)"; trap 'rm -r "$MIDSHIPS_STORE_VOLUME"' EXIT; cd "$MIDSHIPS_STORE_VOLUME"
            for it in commitlog consumequeue/whole/0 consumequeue/whole/1 consumequeue/cut/0 consumequeue/cut/1; do
              mkdir -p store/$it; touch store/$it/00
            done
            find store -exec touch -t 202001010000 {} +
            touch store/commitlog/16 store/commitlog/32; rm -r store/consumequeue/cut/1"#;
        let output = Command::new("sh")
            .args(["-c", &format!("{store}\n{SCRIPT}"), "sh", "60"])
            .output()
            .unwrap();
        let listing = VolumeListing::parse(std::str::from_utf8(&output.stdout).unwrap());
        assert_eq!(listing.retained_start, Some(16));
        assert_eq!(
            listing.beyond(&VolumeListing::default()),
            [("cut", 0), ("whole", 0), ("whole", 1)]
        );
        assert_eq!(
            ["cut", "whole"].map(|topic| listing.is_thinned(topic, &BrokerMetadata::default())),
            [true, false]
        );
    }
}
