//! What a running cluster node does not do by itself.

use std::collections::BTreeMap;

use midships_client_redis::{Health, NodeId, Slots};

use super::site;
use crate::files;
use crate::outcome::Result;
use crate::redis::image::Version;
use crate::redis::session::{Replication, Session};
use crate::redis::settings::Settings;
use crate::redis::{nodes_file, shards};

pub(in crate::redis) struct NodeUpkeep {
    /// Before Redis 8.10, the time series module learns of other shards only by a command. Without it, queries across keys silently
    /// return the results of one shard.
    refreshes_time_series: bool,
    /// The masters that it was last told of.
    topology: BTreeMap<NodeId, (String, Slots)>,
}

impl NodeUpkeep {
    pub(in crate::redis) fn new() -> Self {
        let has_module = Settings::running()
            .values("loadmodule")
            .any(|module| module.contains("timeseries"));
        Self {
            refreshes_time_series: has_module
                && Version::of_image().is_ok_and(|it| it.series < (8, 10)),
            topology: BTreeMap::new(),
        }
    }

    pub(in crate::redis) async fn round(&mut self, server: &Session) -> Result {
        let info = server.info(&["INFO", "replication"]).await?;
        files::write(site::ANSWERED, "")?;
        if site::is_standby() {
            return Ok(());
        }
        let copied = nodes_file::keep_copy(server).await;
        let upstream = info.text("master_host").filter(|_| !info.is_linked());
        if upstream.is_none() && !self.refreshes_time_series {
            return copied;
        }
        let nodes = server.nodes().await?;
        // If a replica learns its master's new address from a third node, it updates its node table but keeps replicating from the old one.
        if let Some(master) =
            shards::master_of(&nodes).filter(|it| it.health == Health::Well && !it.host.is_empty())
            && upstream.is_some_and(|upstream| upstream != master.host)
        {
            server
                .tell(&["CLUSTER", "REPLICATE", master.id.as_str()])
                .await?;
        }
        let masters = nodes.all().filter(|node| node.is_master());
        let topology = masters
            .map(|node| (node.id.clone(), (node.host.clone(), node.slots.clone())))
            .collect();
        if self.refreshes_time_series && topology != self.topology {
            server.tell(&["timeseries.REFRESHCLUSTER"]).await?;
            self.topology = topology;
        }
        copied
    }
}
