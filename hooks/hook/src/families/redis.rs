//! Registers the Redis and Valkey charts.

mod agent;
mod check;
mod preflight;

use std::time::Duration;

use clap::Subcommand;
use midships_engine::step::Problem;
use midships_model::redis::authentication::{PASSWORD_KEY, PREVIOUS_PASSWORD_KEY, PREVIOUS_PREFIX};
use midships_model::redis::replication::Role;
use midships_model::{redis, redis_cluster, redis_sentinel};
use midships_operations_redis::{Desired, Shown};
use serde_json::Value;

use crate::backup_subject::Subject;
use crate::clock::Clock;
use crate::desired::{Error, File};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::operate::{runtime, world};
use crate::redis::{Redis, RedisWork};
use crate::registration::{
    Chart, Commands, Context, FamilyCommand, Registration, Release, Workload,
};
use crate::secrets::{SecretReference, text_at};
use crate::session::{self, Session};
use crate::{arguments, certificates, late_secrets, questions, redis_source, signing};

/// The registry entry.
pub const FAMILY: Registration = Registration {
    charts: &[
        Chart::cluster::<redis::Values>(|file| Ok(Box::new(standalone(file)?))),
        Chart::cluster::<redis_cluster::Values>(|file| Ok(Box::new(cluster(file)?))),
        Chart::cluster::<redis_sentinel::Values>(|file| Ok(Box::new(sentinel(file)?))),
    ],
    secret,
    commands: Commands::of::<RedisCommand>(),
};

/// The Redis subcommands.
#[derive(Debug, Subcommand)]
pub enum RedisCommand {
    /// Query the topology, keys and clients of any Redis or Valkey server (read-only without `--write`).
    Redis(arguments::redis::Redis),
    /// Run the agent that keeps a Redis standby from syncing with a primary that has lost its data.
    #[command(name = "redis-agent")]
    Agent(agent::Arguments),
    /// Check every server of a Redis release, then write and read a key on each master (`helm test`).
    #[command(name = "redis-check")]
    Check(agent::Arguments),
}

impl FamilyCommand for RedisCommand {
    fn run(self) -> Exit {
        match self {
            Self::Redis(arguments) => questions::redis::ask(&arguments),
            Self::Check(arguments) => run_check(&arguments)
                .unwrap_or_else(|failure| failure.conclude(Clock::start(), None)),
            Self::Agent(arguments) => run_agent(&arguments).map_or_else(
                |failure| failure.conclude(Clock::start(), None),
                |()| Exit::Done,
            ),
        }
    }
}

fn run_agent(arguments: &agent::Arguments) -> Result<(), Failure> {
    let file = File::read(&arguments.desired)?;
    let read = if file.chart() == redis::CHART {
        standalone
    } else {
        sentinel
    };
    agent::run(&read(&file)?, &arguments.access)
}

fn run_check(arguments: &agent::Arguments) -> Result<Exit, Failure> {
    let file = File::read(&arguments.desired)?;
    let desired = match file.chart() {
        redis::CHART => standalone(&file),
        redis_cluster::CHART => cluster(&file),
        _ => sentinel(&file),
    }?;
    check::run(&desired, &arguments.access)
}

fn standalone(file: &File) -> Result<Desired, Error> {
    Ok(Desired::of_single(&file.typed()?, file.revision))
}

fn cluster(file: &File) -> Result<Desired, Error> {
    Ok(Desired::of(&file.typed()?, file.revision))
}

fn sentinel(file: &File) -> Result<Desired, Error> {
    Ok(Desired::of_watched(&file.typed()?, file.revision))
}

fn secret(values: &Value) -> Option<SecretReference> {
    if text_at(values, "/authentication/source") != Some("Secret") {
        return None;
    }
    let name = text_at(values, "/authentication/secretName")?;
    let key = text_at(values, "/authentication/secretKey")?;
    Some(
        SecretReference::new("authentication.secretName", name)
            .required(key, PASSWORD_KEY)
            .optional(&format!("{PREVIOUS_PREFIX}{key}"), PREVIOUS_PASSWORD_KEY),
    )
}

impl Release for Desired {
    fn addresses(&self) -> Vec<String> {
        let sentinels = self.watch().into_iter().flat_map(|watch| &watch.sentinels);
        let replication = &self.requirements.replication;
        let primary = format!("{}:{}", replication.primary_host, replication.primary_port);
        self.servers()
            .chain(sentinels)
            .map(|server| server.address.clone())
            .chain((replication.role == Role::Standby).then_some(primary))
            .collect()
    }

    fn workloads(&self) -> Vec<Workload> {
        let servers = self.shards.iter().map(|shard| {
            Workload::new(
                "server",
                self.stateful_set(shard.number),
                shard.servers.len(),
            )
        });
        servers
            .chain(
                self.watch().map(|watch| {
                    Workload::new("sentinel", &watch.stateful_set, watch.sentinels.len())
                }),
            )
            .collect()
    }

    fn missing_secret(&self, access: &arguments::Access) -> Option<String> {
        let is_standby = self.requirements.replication.role == Role::Standby;
        late_secrets::missing(access)
            .or_else(|| redis_source::missing_secret().filter(|_| is_standby))
    }

    fn preflight(&self, values: &Value, access: &arguments::Access) -> Result<(), Failure> {
        // A parent chart may create the Secrets in the same install.
        let Ok(client) =
            redis_source::of_takeover(self).unwrap_or_else(|| crate::redis::client(access))
        else {
            return Ok(());
        };
        let disabled: Vec<String> =
            serde_json::from_value(values["tuning"]["disabledCommands"].clone())
                .unwrap_or_default();
        let refusal = runtime()
            .map_err(Failure::Crash)?
            .block_on(preflight::refusal(&client, self, &disabled));
        refusal.map_or(Ok(()), |problem| Err(problem.into()))
    }

    fn backup_subject(&self, access: &arguments::Access) -> Result<Subject, Problem> {
        // The Job's mounts follow other values than the running servers do: those of an upgrade, or of redis-restore.
        let uses_tls = self.port == redis::TLS_PORT;
        if uses_tls && access.tls.is_none() {
            return Err(Problem::new(
                "tls.secretName",
                "empty, but the running servers use TLS",
                "set it to their TLS Secret",
            ));
        }
        let access = arguments::Access {
            credentials: access
                .credentials
                .clone()
                .filter(|it| it.join(PASSWORD_KEY).exists()),
            tls: access.tls.clone().filter(|_| uses_tls),
        };
        let addresses = self.servers().map(|server| server.address.clone());
        Subject::redis(addresses.collect(), &access, Duration::from_mins(1))
    }

    fn connect(self: Box<Self>, context: &Context<'_>) -> Result<Box<dyn Session>, Failure> {
        let credentials = signing::of_redis(context.access.credentials.as_deref())?;
        let encryption = certificates::of_redis(context.access.tls.as_deref())?;
        let desired = self.showing(shown(credentials.as_ref()));
        let world = world(
            runtime().map_err(Failure::Crash)?,
            context.clock,
            (&*desired.namespace, &*desired.full_name),
            Redis::new(credentials, encryption).with_source(&desired),
        )?;
        Ok(session::new(world, move |phase| {
            RedisWork::new(desired.clone(), phase)
        }))
    }
}

/// Which passwords there are to be shown.
fn shown(credentials: Option<&midships_client_redis::Credentials>) -> Shown {
    match credentials.map(|credentials| &credentials.previous) {
        None => Shown::Nothing,
        Some(None) => Shown::Alone,
        Some(Some(_)) => Shown::WithPrevious,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::desired::tests::file;

    #[test]
    fn sentinels_are_known_by_their_pods_and_with_tls_by_its_port() {
        let mut values = redis_sentinel::Values::default();
        "carts-tls".clone_into(&mut values.tls.secret_name);
        let document = json!({
            "format": 1, "chart": "redis-sentinel", "chartVersion": "0.1.0", "release": "carts", "namespace": "shop",
            "fullName": "carts-redis-sentinel", "templates": {}, "values": values
        });
        let desired = sentinel(&file(&document)).unwrap();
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
    fn each_chart_has_its_own_server_addresses() {
        for (chart, read, values, address) in [
            (
                "redis",
                standalone as fn(&File) -> Result<Desired, Error>,
                json!(redis::Values::default()),
                "carts-redis-server-0.carts-redis-server.shop.svc:6379",
            ),
            (
                "redis-cluster",
                cluster,
                json!(redis_cluster::Values::default()),
                "carts-redis-cluster-shard-0-0.carts-redis-cluster-servers.shop.svc.cluster.local:6379",
            ),
            (
                "redis-sentinel",
                sentinel,
                json!(redis_sentinel::Values::default()),
                "carts-redis-sentinel-server-0.carts-redis-sentinel-server-pods.shop.svc.cluster.local:6379",
            ),
        ] {
            let document = json!({
                "format": 1, "chart": chart, "chartVersion": "0.1.0", "release": "carts", "namespace": "shop",
                "fullName": format!("carts-{chart}"), "templates": {"server": "s"}, "values": values
            });
            let desired = read(&file(&document)).unwrap();
            assert!(crate::families::release(&file(&document)).is_ok());
            let first = desired
                .servers()
                .next()
                .map(|server| server.address.as_str());
            assert_eq!(first, Some(address));
        }
    }
}
