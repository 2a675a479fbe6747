//! Keeps a master that returns from serving or replicating outdated data.

use std::io::ErrorKind;
use std::time::{Duration, Instant};

use futures::future::join_all;
use midships_client_redis::{CallError, ClusterNodes, Node, Role};
use midships_pod_decisions::redis::history::{Age, History};
use midships_pod_decisions::redis::shard::{Peer, ShardStart, ShardSurvey, Verdict};

use crate::outcome::Result;
use crate::redis::facts::Facts;
use crate::redis::session::{Call, Replication};
use crate::redis::settings::{Keeps, Settings};
use crate::redis::{nodes_file, shards};
use crate::status::{self, Told};
use crate::{absence, files, log};

/// The time between two failover attempts.
const ATTEMPT: Duration = Duration::from_secs(6);
/// For how long a replica's pod is asked for its position, before the times decide.
const FACTS_PATIENCE: Duration = Duration::from_secs(10);

/// A replica of the shard.
pub(super) struct Replica {
    pub age: Age,
    /// Its offset, unless it has restarted since it lost its master.
    live_offset: Option<u64>,
    pub told: Told<Facts>,
}

impl Replica {
    /// Returns `None` for a server that does not respond, or is a master.
    pub(super) async fn ask(pod: &str) -> Option<Self> {
        let info = shards::connect(pod)
            .await
            .ok()?
            .info(&["INFO", "replication"])
            .await
            .ok()
            .filter(|info| !info.is_master())?;
        let (down, told) = (
            shards::link_down_since(&info),
            status::ask::<Facts>(&shards::host(pod)).await,
        );
        let age = match (told.facts(), down) {
            (Some(facts), _) => {
                facts
                    .history
                    .live_age(info.id("master_replid"), info.offset(), facts.time())
            }
            (None, Some(seconds)) => Age {
                time: files::now().saturating_sub(seconds),
                position: None,
            },
            // A restarted replica of chart 0.7 has the time of its data there.
            (None, None) => Age {
                time: info
                    .value("slave_priority")
                    .filter(|time| *time > 1_000_000_000)
                    .unwrap_or(0),
                position: None,
            },
        };
        Some(Self {
            age,
            live_offset: down.map(|_| info.offset()),
            told,
        })
    }
}

/// What the other servers have said about this master.
struct Hearing<'a> {
    master: &'a Node,
    verdict: Verdict,
    /// A server that knows of the failover.
    informant: Option<Node>,
}

impl Hearing<'_> {
    fn hear(&mut self, response: &Call<ClusterNodes>) {
        let verdict = match response {
            Ok(theirs) => match theirs.others.get(&self.master.id) {
                Some(entry) if !entry.slots.is_empty() => Verdict::Listed,
                // An older list may predate this master's promotion.
                Some(entry) if entry.epoch >= self.master.epoch => {
                    self.informant = Some(theirs.myself.clone());
                    Verdict::Replaced
                }
                _ => Verdict::Unknown,
            },
            Err(CallError::Unreachable { source, .. })
                if source.kind() == ErrorKind::ConnectionRefused =>
            {
                Verdict::Starting
            }
            Err(_) => Verdict::Unknown,
        };
        self.verdict = self.verdict.max(verdict);
    }
}

/// A replica copies whatever its master loads: a restored volume or, without an AOF, the last snapshot. One with newer data therefore
/// takes over first.
pub(super) async fn yield_to_replica(
    master: &Node,
    history: &mut History,
    alive_at: u64,
    keeps: Keeps,
) -> Result {
    let (began, unused) = (Instant::now(), files::now().saturating_sub(alive_at));
    let mut hearing = Hearing {
        master,
        verdict: Verdict::Unknown,
        informant: None,
    };
    let (mut wait, mut attempts) = (absence::Wait::default(), Vec::<Instant>::new());
    for round in 0.. {
        let pods = shards::peers();
        let responses = join_all(pods.iter().map(|pod| survey_peer(pod, master))).await;
        for (_, nodes, _) in &responses {
            hearing.hear(nodes);
        }
        let peers: Vec<_> = responses.iter().map(|(peer, ..)| *peer).collect();
        let absent: Vec<_> = pods
            .iter()
            .zip(&peers)
            .filter(|(_, peer)| **peer == Peer::Silent)
            .map(|(pod, _)| pod.as_str())
            .collect();
        // The other shards know of a failover too. A round asks a few of them.
        let witnesses: Vec<_> = shards::others()
            .into_iter()
            .filter(|pod| !absent.is_empty() && !pods.contains(pod))
            .collect();
        let asked = witnesses
            .iter()
            .cycle()
            .skip(round * 4 % witnesses.len().max(1))
            .take(witnesses.len().min(4));
        join_all(asked.map(|pod| shards::nodes_of(pod)))
            .await
            .iter()
            .for_each(|nodes| hearing.hear(nodes));

        let replicas = || {
            responses
                .iter()
                .filter_map(|(.., replica)| replica.as_ref())
        };
        history.follow_terms(replicas().filter_map(|replica| Some(replica.told.facts()?.history)));
        let survey = ShardSurvey {
            own: history.age,
            has_aof: keeps == Keeps::AppendOnly,
            is_cache: keeps == Keeps::Nothing,
            peers: &peers,
            verdict: hearing.verdict,
            unused,
            waited: began.elapsed().as_secs(),
            node_timeout: Settings::declared()
                .number("cluster-node-timeout")
                .unwrap_or(15_000)
                .div_ceil(1000),
            is_given_up: absence::given_up() == absent,
        };
        match survey.decide() {
            _ if began.elapsed() < FACTS_PATIENCE
                && replicas().any(|replica| matches!(replica.told, Told::Nothing)) => {}
            ShardStart::Start => break,
            ShardStart::Await => {
                wait.announce(&absent, "they may have newer data than this volume");
            }
            ShardStart::Yield(heir)
                if attempts.last().is_none_or(|last| last.elapsed() >= ATTEMPT) =>
            {
                log::say(&format!(
                    "{} has newer data than this volume: failing over to it",
                    pods[heir]
                ));
                // The election needs a majority of the masters, which may all be waiting here, so the third attempt does without.
                let command = [
                    "CLUSTER",
                    "FAILOVER",
                    if attempts.len() < 2 {
                        "FORCE"
                    } else {
                        "TAKEOVER"
                    },
                ];
                attempts.push(Instant::now());
                log::Complaint::default().note(
                    async { Ok(shards::connect(&pods[heir]).await?.tell(&command).await?) }.await,
                );
            }
            ShardStart::Wait | ShardStart::Yield(_) => {}
        }
        tokio::time::sleep(Duration::from_millis(500)).await;
    }
    // A replaced master then learns of its successor in the two seconds for which it rejects all commands.
    if let Some(Node {
        id,
        host,
        port,
        bus_port,
        ..
    }) = hearing.informant.filter(|node| !node.host.is_empty())
    {
        drop(nodes_file::readdress(|other| {
            (other == id.as_str()).then(|| format!("{host}:{port}@{bus_port}"))
        }));
    }
    absence::end()
}

async fn survey_peer(pod: &str, master: &Node) -> (Peer, Call<ClusterNodes>, Option<Replica>) {
    let nodes = shards::nodes_of(pod).await;
    let follows = nodes.as_ref().is_ok_and(|it| {
        it.myself.role
            == Role::Replica {
                of: Some(master.id.clone()),
            }
    });
    let replica = if follows {
        Replica::ask(pod).await
    } else {
        None
    };
    let peer = match (&replica, &nodes) {
        (Some(replica), _) => Peer::Replica {
            age: replica.age,
            live_offset: replica.live_offset,
        },
        (None, Ok(_)) if !follows => Peer::Unrelated,
        (None, Err(error)) if error.to_string().contains("cluster support disabled") => {
            Peer::Unrelated
        }
        _ => Peer::Silent,
    };
    (peer, nodes, replica)
}
