//! The state of the servers and the recording, as the coordinator observes it at one tick.

use std::time::{Duration, Instant};

use midships_backup::Result;
use midships_backup::continuous::now;
use midships_client_redis::size::DataSetSize;
use midships_client_redis::{Client, InfoFields};
use midships_model::redis::cluster_standby::{DataOrigin, StandbyRecord, StandbyStatus};

use super::shared::{AppliedPosition, RecordingState, ReplicationLinkState, SharedState};
use super::site::{StandbyEnvironment, StandbyServer, StandbySettings};
use crate::connection::Connection;
use crate::threads::{self, locked};
use crate::topology::PROBES;
use crate::usage::MemoryUsage;

const PATIENCE: Duration = Duration::from_millis(1_500);
/// How many ticks a server may be without a replication connection before `REPLICAOF` forces it to
/// reconnect.
const RECONNECT: u32 = 5;

/// The data of a standby server that is not loading.
pub(super) struct DatasetState {
    pub info: InfoFields,
    /// The recorded stream that the data came from; `None` for data that did not come from a
    /// recording.
    pub stream: Option<DataOrigin>,
    pub offset: u64,
    pub size: DataSetSize,
}

pub(super) struct ObservedServer<'a> {
    pub member: &'a StandbyServer,
    /// The server's data; `None` while the server is down, is loading, or runs in cluster mode.
    pub data: Option<DatasetState>,
    pub link: ReplicationLinkState,
}

impl<'a> ObservedServer<'a> {
    /// Queries all servers, and forces those that have lost their link to reconnect.
    pub(crate) fn observe_all(shared: &SharedState<'a>) -> Vec<Self> {
        let (settings, client) = (shared.site.settings(), shared.site.client().ok());
        let observe = |index: usize, member: &'a StandbyServer| {
            let data = client
                .as_ref()
                .and_then(|client| query(shared, client, index).ok().flatten());
            let link = &mut locked(&shared.links)[index];
            if data
                .as_ref()
                .is_some_and(|it| it.info.value("unexpected_error_replies") > Some(0_u64))
            {
                link.diverged.get_or_insert_with(now);
            }
            Ok(Self {
                member,
                data,
                link: link.clone(),
            })
        };
        threads::map(&settings.members, PROBES, observe).unwrap_or_default()
    }

    /// The server's data, if it came from the server's own shard in the recording with the ID
    /// `chain`.
    pub(crate) fn holding(&self, chain: &str) -> Option<&DatasetState> {
        self.data
            .as_ref()
            .filter(|data| data.stream.as_ref().is_some_and(|it| it.chain == chain))
    }

    pub(crate) fn applied(&self, chain: &str) -> Option<&AppliedPosition> {
        self.link.applied.as_ref().filter(|it| it.chain == chain)
    }
}

fn query(shared: &SharedState, client: &Client, index: usize) -> Result<Option<DatasetState>> {
    let settings = shared.site.settings();
    let member = &settings.members[index];
    let mut connection = Connection::open_within(client, &member.address, Some(PATIENCE))?;
    let info = connection.info()?;
    let is_settled =
        info.truth("cluster_enabled") == Some(false) && info.truth("loading") == Some(false);
    let is_lost = {
        let link = &mut locked(&shared.links)[index];
        link.unlinked = (is_settled && link.socket.is_none())
            .then(|| link.unlinked.unwrap_or_else(Instant::now));
        link.unlinked
            .take_if(|since| since.elapsed() > settings.tick * RECONNECT)
            .is_some()
    };
    if is_lost {
        // The replication timeout is long, to allow for large bases, so a server does not notice
        // that the node of its previous master (the feeder pod) is gone. Switching its master away
        // and back forces a new connection.
        let (host, port) = (&settings.feeder.0, &settings.feeder.1.to_string());
        for words in [
            &["MULTI"][..],
            &["REPLICAOF", "127.0.0.1", "1"],
            &["REPLICAOF", host, port],
            &["EXEC"],
        ] {
            connection.call(words)?;
        }
    }
    let mut size = DataSetSize::of(&info);
    size.bytes = Some(MemoryUsage::of(&info).data);
    Ok(is_settled.then(|| DatasetState {
        stream: info
            .text("master_replid")
            .and_then(DataOrigin::parse)
            .filter(|it| it.shard == member.shard),
        offset: info.value("master_repl_offset").unwrap_or(0),
        size,
        info,
    }))
}

pub(super) struct StandbyObservation<'a> {
    pub site: &'a dyn StandbyEnvironment,
    pub now: i64,
    pub recording: &'a RecordingState,
    pub servers: &'a [ObservedServer<'a>],
    pub record: &'a StandbyRecord,
    /// The ID of the recording that the standby followed at the previous tick, which has passed the
    /// checks against data loss.
    pub approved: Option<&'a str>,
    /// The standby's status from the previous tick.
    pub status: &'a StandbyStatus,
}

impl<'a> StandbyObservation<'a> {
    pub(crate) fn settings(&self) -> &'a StandbySettings {
        self.site.settings()
    }

    /// The servers of a shard, with their indexes.
    pub(crate) fn shard(
        &self,
        shard: usize,
    ) -> impl Iterator<Item = (usize, &'a ObservedServer<'a>)> {
        self.servers
            .iter()
            .enumerate()
            .filter(move |(_, server)| server.member.shard == shard)
    }

    pub(crate) fn streams(&self) -> impl Iterator<Item = &'a DataOrigin> {
        self.servers
            .iter()
            .filter_map(|server| server.data.as_ref()?.stream.as_ref())
    }

    /// The newest of the primary's recorded streams whose data a standby server holds.
    pub(crate) fn held(&self) -> Option<&'a DataOrigin> {
        self.streams()
            .filter(|it| it.is_of(&self.settings().source))
            .max_by_key(|it| &it.chain)
    }

    /// The latest time in the recording that the standby may apply, given its configured
    /// replication delay.
    pub(crate) fn delayed(&self) -> i64 {
        match i64::try_from(self.settings().delay.as_micros()) {
            // Without a replication delay, set no limit. The local time is no valid limit, because
            // the clocks of the two sites differ.
            Ok(0) | Err(_) => i64::MAX,
            Ok(delay) => self.now - delay,
        }
    }

    /// The progress of the most advanced server of each shard. `None` if a shard has no link with confirmed progress.
    pub(crate) fn applied(&self, chain: &str, shards: usize) -> Option<Vec<&'a AppliedPosition>> {
        let best = |shard| {
            self.shard(shard)
                .filter_map(|(_, it)| it.applied(chain))
                .max_by_key(|it| it.time)
        };
        (0..shards).map(best).collect()
    }
}
