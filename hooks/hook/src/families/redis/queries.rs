//! `redis`: runs a query, or changes one key with `--write`, and prints the response.

use std::cell::Cell;
use std::io::IsTerminal;
use std::path::Path;
use std::time::{Duration, Instant};

use midships_client_redis::{Client, Timeouts};
use midships_model::redis::CHART;
use midships_questions_redis::big_keys::SamplingOptions;
use midships_questions_redis::keys::KeySearch;
use midships_questions_redis::value::FetchLimits;
use midships_questions_redis::{
    BigKeys, Bytes, ChangeOutcome, Clients, Distribution, KeyChange, KeyListing, NetworkClient,
    ScanProgress, ScanRateLimit, SlowLog, TargetServers, Topology, Value, WritableServers,
};
use midships_questions_releases::families::redis::connect_with;

use super::arguments::{ConnectionOptions, QueryCommand};
use super::credentials;
use super::tls;
use crate::input::arguments::TopologyFormat;
use crate::kubernetes::connection::run_command;
use crate::kubernetes::lookup;
use crate::output::context::OutputFormat;
use crate::output::exit::Exit;
use crate::output::log;
use crate::output::response::{draw, print, unusable};

/// How long one call may take.
const TIMEOUTS: Timeouts = Timeouts {
    connect: Duration::from_secs(3),
    answer: Duration::from_secs(5),
};
/// The minimum interval between two updates of the progress line.
const PROGRESS_EVERY: Duration = Duration::from_millis(500);

/// Runs a query and prints the response.
pub(crate) fn ask(question: &QueryCommand) -> Exit {
    let asked = question.asked();
    let (release, key) = match question.subject() {
        Ok(subject) => subject,
        Err(why) => {
            log::complain(&why);
            return Exit::Usage;
        }
    };
    if let Some(release) = release {
        return lookup::query_family(CHART, asked.namespace.as_deref(), release, async |access| {
            let (pods, scope) = connect_with(
                access,
                Client {
                    timeouts: TIMEOUTS,
                    database: asked.database,
                    ..Client::default()
                },
            )?;
            Ok(run_query(&pods, &scope, question, key).await)
        });
    }
    let network = match network(asked, TIMEOUTS, asked.database) {
        Ok(network) => network,
        Err(exit) => return exit,
    };
    let scope = TargetServers {
        servers: asked.servers.clone(),
        set: asked.set.clone(),
    };
    run_command(async { Ok(run_query(&network, &scope, question, key).await) })
}

/// Builds the connection settings for servers that are given by address.
pub(super) fn network(
    asked: &ConnectionOptions,
    timeouts: Timeouts,
    database: u16,
) -> Result<NetworkClient, Exit> {
    let credentials = |option: &str, directory: Option<&Path>| {
        credentials::read(directory).map_err(|problem| unusable(option, &problem))
    };
    let of_sentinels = asked.sentinel_credentials.as_deref();
    let of_sentinels = credentials("--sentinel-credentials", of_sentinels)?;
    let encryption =
        tls::encryption(asked.tls.as_deref()).map_err(|problem| unusable("--tls", &problem))?;
    let client = Client {
        timeouts,
        credentials: credentials("--credentials", asked.credentials.as_deref())?,
        encryption,
        most_bytes: None,
        database,
    };
    Ok(NetworkClient::new(client, of_sentinels))
}

async fn run_query(
    network: &impl WritableServers,
    scope: &TargetServers,
    question: &QueryCommand,
    key: Bytes,
) -> Exit {
    match question {
        QueryCommand::Topology { output, .. } => {
            let topology = Topology::ask(network, scope).await;
            match output {
                TopologyFormat::Text | TopologyFormat::Wide => print(&topology, OutputFormat::Text),
                TopologyFormat::Json => print(&topology, OutputFormat::Json),
                TopologyFormat::Graphviz => draw(&topology.graph(), &topology),
            }
        }
        QueryCommand::Slots {
            common,
            keys,
            limit,
        } => {
            let fullest = keys.then_some(*limit);
            print(
                &Distribution::ask(network, scope, fullest).await,
                common.output,
            )
        }
        QueryCommand::Keys {
            common,
            pattern,
            kind,
            limit,
            pace,
        } => {
            let wanted = KeySearch {
                pattern: pattern.clone(),
                kind: kind.clone(),
                limit: *limit,
                rate: ScanRateLimit::of(pace.rate),
                time: Duration::MAX,
            };
            let progress = ProgressPrinter::new();
            let keys =
                KeyListing::ask(network, scope, &wanted, &|looked| progress.update(looked)).await;
            progress.end();
            print(&keys, common.output)
        }
        QueryCommand::Value {
            common,
            limit,
            bytes,
            ..
        } => {
            let limits = FetchLimits {
                elements: *limit,
                bytes: *bytes,
            };
            print(
                &Value::ask(network, scope, &key, limits).await,
                common.output,
            )
        }
        QueryCommand::BigKeys {
            common,
            prefix_separator,
            separators,
            sample,
            limit,
            pace,
        } => {
            let sample = SamplingOptions {
                keys: *sample,
                rate: ScanRateLimit::of(pace.rate),
                separator: separators.as_ref().unwrap_or(prefix_separator).clone(),
                limit: *limit,
            };
            let progress = ProgressPrinter::new();
            let told = |looked| progress.update(looked);
            let big = BigKeys::ask(network, scope, &sample, &told).await;
            progress.end();
            print(&big, common.output)
        }
        QueryCommand::SlowLog { common, limit } => {
            print(&SlowLog::ask(network, scope, *limit).await, common.output)
        }
        QueryCommand::Clients { common, limit } => {
            print(&Clients::ask(network, scope, *limit).await, common.output)
        }
        QueryCommand::Delete { common, write, .. } => {
            let change = KeyChange::Delete(key);
            apply_change(network, scope, &change, *write, common.output).await
        }
        QueryCommand::Expire {
            seconds,
            common,
            write,
            ..
        } => {
            let change = KeyChange::Expire(key, *seconds);
            apply_change(network, scope, &change, *write, common.output).await
        }
    }
}

async fn apply_change(
    network: &impl WritableServers,
    scope: &TargetServers,
    change: &KeyChange,
    is_wanted: bool,
    output: OutputFormat,
) -> Exit {
    if !is_wanted {
        log::complain(
            "this command modifies a key; add --yes or --write to confirm; nothing was changed",
        );
        return Exit::Refused;
    }
    print(&ChangeOutcome::make(network, scope, change).await, output)
}

/// Shows the progress of a key scan on a terminal.
struct ProgressPrinter {
    is_shown: bool,
    told: Cell<Option<Instant>>,
}

impl ProgressPrinter {
    fn new() -> Self {
        Self {
            is_shown: std::io::stderr().is_terminal(),
            told: Cell::new(None),
        }
    }

    fn update(&self, looked: ScanProgress) {
        let is_due = |told: Instant| told.elapsed() >= PROGRESS_EVERY;
        if self.is_shown && self.told.get().is_none_or(is_due) {
            self.told.set(Some(Instant::now()));
            let ScanProgress { keys, of } = looked;
            log::progress(&format!("scanned {keys} of {of} keys"));
        }
    }

    /// Clears the line.
    fn end(&self) {
        if self.told.get().is_some() {
            log::progress("");
        }
    }
}
