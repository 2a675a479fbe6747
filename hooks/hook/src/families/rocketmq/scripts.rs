//! `send` and `encrypted`: the requests that pod scripts make through this program when the servers use TLS.

use std::collections::BTreeSet;
use std::time::Duration;

use clap::{Args, ValueEnum};
use midships_client_rocketmq::{CallError, Client, Reply, Request, Timeouts};
use midships_engine::step::Problem;
use midships_model::rocketmq::pause;
use midships_operations_rocketmq::view::{OPEN, PERMISSION_SETTING, READ_ONLY};
use tokio::time::Instant;

use super::credentials;
use super::tls;
use crate::input::arguments::{SecretMounts, address};
use crate::kubernetes::connection::run_command;
use crate::output::exit::Exit;
use crate::output::log::{self, format_problem};

/// The options of `encrypted`, which select the brokers whose certificates are awaited.
#[derive(Args, Debug)]
pub(crate) struct AwaitTlsArguments {
    /// The name servers that list the brokers
    #[arg(value_delimiter = ';', value_parser = address, required = true, value_name = "HOST:PORT[;HOST:PORT]")]
    pub name_servers: Vec<String>,
    /// RocketMQ cluster name
    #[arg(long, value_name = "NAME")]
    pub cluster: String,
    /// Timeout in seconds
    #[arg(long, value_name = "SECONDS")]
    pub seconds: u64,
    /// The credentials and certificates for connecting to the servers
    #[command(flatten)]
    pub access: SecretMounts,
}

/// The options of `send`, which describe the request that a pod script sends.
#[derive(Args, Debug)]
pub(crate) struct SendArguments {
    /// Server address
    #[arg(value_name = "HOST:PORT", value_parser = address)]
    pub address: String,
    /// Request code
    #[arg(value_enum, value_name = "CODE")]
    pub command: RequestCode,
    /// Broker group, for requests to a controller
    #[arg(long, value_name = "NAME", required_if_eq_any = [("command", "1002"), ("command", "1006")])]
    pub group: Option<String>,
    /// Part of a name server's key-value table
    #[arg(long, value_name = "NAMESPACE [KEY VALUE]", required_if_eq_any = [("command", "100"), ("command", "219")])]
    pub entry: Option<String>,
    /// Require TLS; never fall back to plaintext
    #[arg(long, requires = "tls")]
    pub only_tls: bool,
    /// The credentials and certificates for connecting to the server
    #[command(flatten)]
    pub access: SecretMounts,
}

/// The RocketMQ request codes that pod scripts may send.
#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
pub(crate) enum RequestCode {
    /// Make a broker read-only
    #[value(name = "25")]
    Close,
    /// Make a broker writable (also request code 25)
    Open,
    /// Make a master read-only for the restart of its only replica
    Pause,
    /// End that pause
    Resume,
    /// Get a broker's configuration
    #[value(name = "26")]
    BrokerConfiguration,
    /// Get a broker's runtime information
    #[value(name = "28")]
    RuntimeInformation,
    /// Set a key on a name server
    #[value(name = "100")]
    PutKeyValue,
    /// List the brokers registered with a name server
    #[value(name = "106")]
    ClusterInfo,
    /// List the keys of a namespace on a name server
    #[value(name = "219")]
    KeyValues,
    /// Get a broker's replication status (RocketMQ 5)
    #[value(name = "907")]
    ReplicationStatus,
    /// Have a controller replace or clear a group's master, unless it is alive
    #[value(name = "1002")]
    Reelect,
    /// Get a group's master and in-sync brokers from a controller
    #[value(name = "1006")]
    Elections,
}

/// The timeout of a request. It matches that of the scripts' own plaintext client.
const LIMIT: Duration = Duration::from_secs(5);
/// How long a restarted name server may take to list all brokers. They register every 10 s.
const REGISTRATION: Duration = Duration::from_secs(25);
/// The interval between two polls of the brokers.
const LOOK: Duration = Duration::from_secs(2);
/// The offset of the header in a response frame, after the frame length and the header length.
const HEADER: usize = 8;

/// Sends a request, and prints the header and body of the response regardless of its code.
pub(crate) fn send(arguments: &SendArguments) -> Exit {
    let request = request(arguments);
    with_client(
        &arguments.access,
        arguments.only_tls,
        async |client| match client.ask(&arguments.address, &request).await {
            Ok(answer) => {
                let text = answer.get(HEADER..).unwrap_or_default();
                log::say(&String::from_utf8_lossy(text));
                Exit::Done
            }
            Err(error) => {
                log::complain(&error.to_string());
                Exit::Failed
            }
        },
    )
}

/// Waits until all registered brokers present trusted certificates. Unreachable brokers are
/// skipped.
pub(crate) fn encrypted(arguments: &AwaitTlsArguments) -> Exit {
    with_client(&arguments.access, false, async |client| {
        let end = Instant::now() + Duration::from_secs(arguments.seconds);
        let (mut known, mut said) = (BTreeSet::new(), None);
        let mut since = Instant::now();
        loop {
            // Accumulate the brokers across polls, because a name server lists none for a while
            // after a restart.
            known.extend(listed(client, arguments).await);
            let lacking = untrusted(client, &known).await;
            let now = Instant::now();
            if known.is_empty() || !lacking.is_empty() {
                since = now;
            }
            if now - since >= REGISTRATION {
                return Exit::Done;
            }
            if now >= end {
                log::complain("timed out waiting for all brokers to present trusted certificates");
                return Exit::Failed;
            }
            if said.as_ref() != Some(&lacking) {
                for why in &lacking {
                    log::complain(why);
                }
                log::say("waiting for all brokers to present trusted certificates");
                said = Some(lacking);
            }
            tokio::time::sleep(LOOK).await;
        }
    })
}

/// The brokers of the cluster that the name servers list.
async fn listed(client: &Client, arguments: &AwaitTlsArguments) -> BTreeSet<String> {
    let mut addresses = BTreeSet::new();
    for server in &arguments.name_servers {
        if let Ok(answer) = client.call(server, &Request::ClusterInfo).await
            && let Reply::ClusterInfo(list) = answer.reply
        {
            let groups = list.brokers.into_values();
            let own = groups.filter(|group| group.cluster == arguments.cluster);
            addresses.extend(own.flat_map(|group| group.addresses.into_values()));
        }
    }
    addresses
}

/// Returns the certificate errors of the reachable brokers that are not trusted.
async fn untrusted(client: &Client, addresses: &BTreeSet<String>) -> BTreeSet<String> {
    let mut lacking = BTreeSet::new();
    for address in addresses {
        if let Err(error @ CallError::Untrusted { .. }) = client.certificate(address).await {
            lacking.insert(error.to_string());
        }
    }
    lacking
}

/// Creates a client from the mounted Secrets, and runs `work` with it.
pub(super) fn with_client(
    access: &SecretMounts,
    only_tls: bool,
    work: impl AsyncFnOnce(&Client) -> Exit,
) -> Exit {
    let client = match client(access, only_tls) {
        Ok(client) => client,
        Err(problem) => {
            log::complain(&format_problem(&problem));
            return Exit::Usage;
        }
    };
    run_command(async { Ok(work(&client).await) })
}

/// Builds the RocketMQ request that the arguments describe.
fn request(arguments: &SendArguments) -> Request {
    let group = arguments.group.clone().unwrap_or_default();
    let mut entry = arguments.entry.as_deref().unwrap_or_default().split(' ');
    let mut word = || entry.next().unwrap_or_default().to_owned();
    let set = |settings: &[(&str, &str)]| Request::UpdateBrokerConfiguration {
        properties: settings
            .iter()
            .map(|&(name, value)| (name.to_owned(), value.to_owned()))
            .collect(),
    };
    match arguments.command {
        RequestCode::Close => set(&[(PERMISSION_SETTING, READ_ONLY)]),
        RequestCode::Open => set(&[(PERMISSION_SETTING, OPEN)]),
        RequestCode::Pause => set(&[
            (PERMISSION_SETTING, READ_ONLY),
            (pause::SETTING, pause::BEGUN),
        ]),
        RequestCode::Resume => set(&[
            (PERMISSION_SETTING, OPEN),
            (pause::SETTING, pause::POSSIBLE),
        ]),
        RequestCode::BrokerConfiguration => Request::BrokerConfiguration,
        RequestCode::RuntimeInformation => Request::RuntimeInformation,
        RequestCode::ReplicationStatus => Request::ReplicationStatus,
        RequestCode::ClusterInfo => Request::ClusterInfo,
        RequestCode::KeyValues => Request::KeyValues { namespace: word() },
        RequestCode::PutKeyValue => Request::PutKeyValue {
            namespace: word(),
            key: word(),
            value: word(),
        },
        RequestCode::Reelect => Request::ElectMaster {
            // Controllers look the group up by its name alone.
            cluster: String::new(),
            group,
            id: -1,
        },
        RequestCode::Elections => Request::Elections {
            groups: [group].into(),
        },
    }
}

fn client(access: &SecretMounts, only_tls: bool) -> Result<Client, Problem> {
    let credentials = credentials::read(access.credentials.as_deref())?;
    let encryption = tls::encryption(access.tls.as_deref(), only_tls)?;
    let timeouts = Timeouts {
        connect: LIMIT,
        call: LIMIT,
    };
    Ok(Client::new(timeouts)
        .signing_with(credentials)
        .encrypting_with(encryption))
}
