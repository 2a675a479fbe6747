//! Places the slots of a cluster evenly, with the steps and the client of the operations, and tells how long it took.
//!
//! `place-slots LEAVING SHARD…` where a shard is its servers' addresses with commas between, and the last LEAVING ones give up theirs.
//! For trials against servers on loopback: nothing is journaled, and no other process may change the cluster.

#![allow(clippy::print_stdout, reason = "a program for a person at a terminal")]

use std::collections::BTreeMap;
use std::error::Error;
use std::time::{Duration, Instant};

use midships_client_redis::migration::{LiveProgress, MigrationProgress, carry};
use midships_client_redis::{CallError, Client, NodeId, Request, Slots};
use midships_engine::step::{Direction, Memory, RequestFailure, Responses, Step, Verdict};
use midships_model::redis::persistence::FsyncPolicy;
use midships_operations_redis::flushing::FsyncPolicies;
use midships_operations_redis::layout;
use midships_operations_redis::steps::{RedisStep, ShardSlots};
use midships_operations_redis::view::{ClusterTopology, ObservationReader};
use midships_operations_redis::{Answer, Command, Query, Server, Shard};

/// How long one go takes.
const GO: Duration = Duration::from_secs(2);
/// How many times sources may refuse to move slots by themselves. A look may be older than the end of an atomic migration, so that its source is asked for slots
/// that it has just given; the engine then looks again, too.
const REFUSALS: u32 = 3;

type Failure = Box<dyn Error>;

/// Asks everything that a step wants to know.
async fn look(client: &Client, step: &RedisStep) -> Responses<Query, Answer> {
    let mut seen = Responses::new(0, Memory::new());
    loop {
        let queries = step.observe(Direction::Doing, &seen);
        if queries.is_empty() {
            return seen;
        }
        for query in queries {
            let Query::Redis { address, request } = &query else {
                continue;
            };
            let answer = client.call(address, request).await.map(Answer::Redis);
            let unanswered = |error: CallError| RequestFailure {
                object: address.clone(),
                why: error.to_string(),
            };
            let answer = answer.map_err(unanswered);
            seen.answers.insert(query, answer);
        }
    }
}

/// Returns the current and the desired slots of each shard.
fn places(landscape: &ClusterTopology<'_>, staying: usize) -> (Vec<ShardSlots>, Vec<ShardSlots>) {
    let masters = landscape.shards().iter().filter_map(|shard| {
        let master = landscape.master(shard)?.myself();
        Some((shard.number, master.id.clone(), master.slots.clone()))
    });
    let masters: Vec<(u32, NodeId, Slots)> = masters.collect();
    let owners: BTreeMap<NodeId, Slots> = masters
        .iter()
        .map(|(_, id, slots)| (id.clone(), slots.clone()))
        .collect();
    let ids: Vec<NodeId> = masters
        .iter()
        .take(staying)
        .map(|(_, id, _)| id.clone())
        .collect();
    let after = layout::after(&owners, &layout::moves(&owners, &ids));
    let of = |slots: &BTreeMap<NodeId, Slots>| {
        let placed = masters.iter().map(|(shard, id, _)| ShardSlots {
            shard: *shard,
            slots: slots.get(id).cloned().unwrap_or_default(),
        });
        placed.collect()
    };
    (of(&owners), of(&after))
}

async fn place(shards: Vec<Shard>, leaving: usize) -> Result<(), Failure> {
    let client = Client::default();
    let staying = shards
        .len()
        .checked_sub(leaving)
        .ok_or("more shards leave than there are")?;
    let first = RedisStep::NodesMet {
        shards: shards.clone(),
    };
    let seen = look(&client, &first).await;
    let (before, after) = match ObservationReader::new(&seen).landscape(&shards) {
        Ok(landscape) => places(&landscape, staying),
        Err(silent) => return Err(format!("{silent:?}").into()),
    };
    let step = RedisStep::SlotsPlaced {
        shards: shards.clone(),
        before,
        after,
        // As with the chart's defaults, whether or not these have replicas.
        flushing: Some(FsyncPolicies {
            moving: FsyncPolicy::Never,
            otherwise: FsyncPolicy::EverySecond,
        }),
    };
    let begun = Instant::now();
    let mut moved = MigrationProgress::default();
    let mut refusals = 0;
    loop {
        let seen = look(&client, &step).await;
        match step.assess(Direction::Doing, &seen) {
            Verdict::Done => break,
            Verdict::Wait { why, .. } => {
                println!("waits: {why}");
                tokio::time::sleep(Duration::from_millis(100)).await;
            }
            Verdict::Fail(problem) => return Err(format!("{problem:?}").into()),
            Verdict::Act { commands, why } => {
                println!("{:6.2} s  {why}", begun.elapsed().as_secs_f64());
                for command in commands {
                    match command {
                        Command::Move(tasks) => {
                            moved.add(&carry(&client, &tasks, GO, &LiveProgress::default()).await?);
                        }
                        Command::Redis { address, request } => {
                            match client.call(&address, &request).await {
                                Err(error @ CallError::Refused { .. })
                                    if refusals < REFUSALS
                                        && matches!(request, Request::MigrateSlots { .. }) =>
                                {
                                    refusals += 1;
                                    println!("looks again: {error}");
                                    break;
                                }
                                answer => drop(answer?),
                            }
                        }
                        Command::Order { .. }
                        | Command::Record { .. }
                        | Command::Restart(_)
                        | Command::GrowClaim(_)
                        | Command::MakeRoom(_)
                        | Command::Change(_) => {
                            return Err("moving slots changes nothing of Kubernetes".into());
                        }
                    }
                }
            }
        }
    }
    println!(
        "{} slots with {} keys moved in {:.2} s",
        moved.slots.len(),
        moved.keys,
        begun.elapsed().as_secs_f64()
    );
    Ok(())
}

fn main() -> Result<(), Failure> {
    let mut words = std::env::args().skip(1);
    let leaving = words
        .next()
        .ok_or("how many shards leave is missing")?
        .parse()?;
    let shards = words.zip(0..).map(|(addresses, number)| Shard {
        number,
        servers: addresses
            .split(',')
            .map(|address| Server {
                pod: address.to_owned(),
                address: address.to_owned(),
            })
            .collect(),
    });
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    runtime.block_on(place(shards.collect(), leaving))
}
