//! Registers the Redis and Valkey charts and their subcommands.

mod adapter;
mod agent;
mod arguments;
pub(crate) mod backup;
mod check;
mod counts;
pub(crate) mod credentials;
mod interventions;
mod live_settings;
mod members;
mod preflight;
mod queries;
mod release;
mod site_state;
pub(crate) mod source;
mod stopping;
mod takeover;
mod tls;

use clap::Subcommand;
use midships_model::{redis, redis_cluster, redis_sentinel};
use midships_operations_redis::DesiredRelease;

use super::registration::{
    Chart, DataLossOptInField, FamilyCommand, ProductFamily, SubcommandRegistration,
};
use crate::input::arguments::{JobInput, SecretMounts};
use crate::input::desired::{DesiredFile, Error};
use crate::output::clock::Clock;
use crate::output::exit::Exit;
use crate::output::failure::Failure;

const TAKEOVER: &str = "move the data there with `takeover` or a backup";

/// The Redis and Valkey entry in the registry of product families.
pub(crate) const FAMILY: ProductFamily = ProductFamily {
    charts: &[
        Chart {
            migration: TAKEOVER,
            ..Chart::cluster::<redis::Values>(|file| Ok(Box::new(desired(file)?)))
        },
        Chart {
            discard_fields: &[DataLossOptInField::for_loss("shards.discardLostSlots")],
            ..Chart::cluster::<redis_cluster::Values>(|file| Ok(Box::new(desired(file)?)))
        },
        Chart {
            migration: TAKEOVER,
            ..Chart::cluster::<redis_sentinel::Values>(|file| Ok(Box::new(desired(file)?)))
        },
    ],
    secret: release::secret,
    commands: SubcommandRegistration::of::<RedisCommand>(),
    task: None,
};

/// The Redis subcommands.
#[derive(Debug, Subcommand)]
pub(crate) enum RedisCommand {
    /// Query the topology, keys and clients of any Redis or Valkey server, or stop a client, a script or a pause.
    #[command(subcommand)]
    Redis(RedisSubcommand),
    /// Run the agent that keeps a Redis standby from syncing with a primary that has lost its data.
    #[command(name = "redis-agent", hide = true)]
    Agent(JobInput),
    /// Check every server of a Redis release, then write and read a key on each master (`helm test`).
    #[command(name = "redis-check", hide = true)]
    Check(JobInput),
}

/// The subcommands of `redis`.
#[derive(Debug, Subcommand)]
pub(crate) enum RedisSubcommand {
    #[command(flatten)]
    Question(arguments::QueryCommand),
    #[command(flatten)]
    Intervention(interventions::InterventionCommand),
}

impl FamilyCommand for RedisCommand {
    fn run(self) -> Exit {
        let in_job =
            |source: JobInput, run: fn(&DesiredRelease, &SecretMounts) -> Result<Exit, Failure>| {
                let read = DesiredFile::read(&source.desired)
                    .and_then(|file| desired(&file))
                    .map_err(Failure::from);
                read.and_then(|desired| run(&desired, &source.access))
                    .unwrap_or_else(|failure| failure.conclude(Clock::start(), None))
            };
        match self {
            Self::Redis(RedisSubcommand::Question(question)) => queries::ask(&question),
            Self::Redis(RedisSubcommand::Intervention(command)) => command.run(),
            Self::Check(source) => in_job(source, check::run),
            Self::Agent(source) => in_job(source, agent::run),
        }
    }
}

pub(crate) fn desired(file: &DesiredFile) -> Result<DesiredRelease, Error> {
    Ok(match file.chart() {
        redis::CHART => DesiredRelease::of_single(&file.typed()?, file.revision),
        redis_cluster::CHART => DesiredRelease::of(&file.typed()?, file.revision),
        _ => DesiredRelease::of_watched(&file.typed()?, file.revision),
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::input::desired::tests::file;

    #[test]
    fn sentinels_are_known_by_their_pods_and_with_tls_by_its_port() {
        let mut values = redis_sentinel::Values::default();
        "carts-tls".clone_into(&mut values.tls.secret_name);
        let document = json!({
            "format": 1, "chart": "redis-sentinel", "chartVersion": "0.1.0", "release": "carts", "namespace": "shop",
            "fullName": "carts-redis-sentinel", "templates": {}, "values": values
        });
        let desired = desired(&file(&document)).unwrap();
        let watch = desired.watch().unwrap();
        assert_eq!(watch.master_name, "mymaster");
        let last = watch.sentinels.last().unwrap();
        assert_eq!(
            last.address,
            "carts-redis-sentinel-sentinel-2.carts-redis-sentinel-sentinel-pods.shop.svc.cluster.local:26380"
        );
        let ports = desired
            .servers()
            .all(|server| server.address.ends_with(":6380"));
        assert!(ports);
    }

    #[test]
    fn each_chart_has_its_own_server_addresses_and_peers() {
        for (chart, values, address) in [
            (
                "redis",
                json!(redis::Values::default()),
                "carts-redis-server-0.carts-redis-server.shop.svc:6379",
            ),
            (
                "redis-cluster",
                json!(redis_cluster::Values::default()),
                "carts-redis-cluster-shard-0-0.carts-redis-cluster-servers.shop.svc.cluster.local:6379",
            ),
            (
                "redis-sentinel",
                json!(redis_sentinel::Values::default()),
                "carts-redis-sentinel-server-0.carts-redis-sentinel-server-pods.shop.svc.cluster.local:6379",
            ),
        ] {
            let document = json!({
                "format": 1, "chart": chart, "chartVersion": "0.1.0", "release": "carts", "namespace": "shop",
                "fullName": format!("carts-{chart}"), "templates": {"server": "s"}, "values": values
            });
            let desired = desired(&file(&document)).unwrap();
            let first = desired
                .servers()
                .next()
                .map(|server| server.address.as_str());
            assert_eq!(first, Some(address));
            for server in desired.servers() {
                assert_eq!(stopping::is_alone(&desired, server), chart == "redis");
            }
        }
    }
}
