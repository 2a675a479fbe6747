//! `redis kill-client|kill-script|unpause`.

use std::time::Duration;

use clap::{ArgGroup, Args, Subcommand};
use k8s_openapi::api::core::v1::Pod;
use midships_actions::redis::{ClientSelector, Connect, Intervention, ProtectedClients};
use midships_client_kubernetes::ReleaseRef;
use midships_client_redis::{Client, Timeouts};
use midships_model::redis::CHART;
use midships_questions_releases::families::redis::connect_with;

use super::arguments::CommonOptions;
use super::queries::network;
use crate::kubernetes::connection::run_command;
use crate::kubernetes::lookup::{self, UserKubernetesClient};
use crate::kubernetes::write::{ApprovalFlags, ConfirmedWrite, WriteResult};
use crate::output::exit::Exit;
use crate::output::log;

/// The timeouts exceed 5 seconds, because by default a server responds to no request during the
/// first 5 seconds of a script.
const TIMEOUTS: Timeouts = Timeouts {
    connect: Duration::from_secs(8),
    answer: Duration::from_secs(8),
};

/// The subcommands that close a client connection, kill a script or end a pause.
#[derive(Debug, Subcommand)]
pub(crate) enum InterventionCommand {
    /// Close the client connections that match, on all servers. Replication links are never closed.
    #[command(group(ArgGroup::new("selector").required(true).multiple(true)))]
    KillClient {
        #[command(flatten)]
        options: InterventionOptions,
        /// The client's address, as `redis clients` shows it
        #[arg(long, group = "selector", value_parser = client_address, value_name = "IP[:PORT]")]
        address: Option<String>,
        /// The client's name
        #[arg(long, group = "selector", value_name = "NAME")]
        name: Option<String>,
        /// The client's ACL user
        #[arg(long, group = "selector", value_name = "NAME")]
        user: Option<String>,
        /// Also close the connections of Sentinels and of the release's own pods
        #[arg(long)]
        include_own: bool,
    },
    /// Kill the scripts and functions that block a server, unless they have written.
    KillScript(InterventionOptions),
    /// End `CLIENT PAUSE … WRITE` on all servers.
    Unpause {
        #[command(flatten)]
        options: InterventionOptions,
        /// Also end a pause that a backup may have started. This can make the backup inconsistent
        #[arg(long)]
        include_own: bool,
    },
}

/// The options that `kill-client`, `kill-script` and `unpause` share.
#[derive(Args, Debug)]
#[command(mut_arg("servers", |servers| servers.help("Server addresses (repeatable). Only these servers are contacted")))]
pub(crate) struct InterventionOptions {
    #[command(flatten)]
    common: CommonOptions,
    #[command(flatten)]
    approval: ApprovalFlags,
}

impl InterventionCommand {
    /// Previews the change, and applies it once it is approved.
    pub(crate) fn run(self) -> Exit {
        match self {
            Self::KillClient {
                options,
                address,
                name,
                user,
                include_own,
            } => {
                let mut selector = ClientSelector::default();
                (selector.address, selector.name, selector.user) = (address, name, user);
                options.run(&Intervention::KillClient(selector), include_own)
            }
            Self::KillScript(options) => options.run(&Intervention::KillScript, true),
            Self::Unpause {
                options,
                include_own,
            } => options.run(&Intervention::Unpause, include_own),
        }
    }
}

impl InterventionOptions {
    /// Runs an intervention. All connections stay in database 0, because a busy server refuses
    /// `SELECT`.
    fn run(&self, intervention: &Intervention, includes_own: bool) -> Exit {
        let asked = &self.common.asked;
        let protect = |pods: &[Pod]| {
            if includes_own {
                ProtectedClients::of(pods).essential()
            } else {
                ProtectedClients::of(pods)
            }
        };
        let Some(release) = &asked.release else {
            return network(asked, TIMEOUTS, 0).map_or_else(
                |exit| exit,
                |network| {
                    run_command(async {
                        let connect: Connect = &|address| Box::pin(network.connection(address));
                        Ok(self
                            .write(intervention, &asked.servers, connect, &protect(&[]), None)
                            .await)
                    })
                },
            );
        };
        if let Err(why) = asked.require_no_addresses() {
            log::complain(&why);
            return Exit::Usage;
        }
        lookup::with_family(
            CHART,
            asked.namespace.as_deref(),
            release,
            async |person, place, access| {
                let client = Client {
                    timeouts: TIMEOUTS,
                    ..Client::default()
                };
                let (pods, scope) = connect_with(access, client)?;
                let protection = protect(&place.objects::<Pod>(person).await?);
                let connect: Connect = &|address| Box::pin(pods.connection(address));
                Ok(self
                    .write(
                        intervention,
                        &scope.servers,
                        connect,
                        &protection,
                        Some((person, place)),
                    )
                    .await)
            },
        )
    }

    async fn write<'a>(
        &self,
        intervention: &'a Intervention,
        servers: &'a [String],
        connect: Connect<'a>,
        protection: &'a ProtectedClients,
        release: Option<(&UserKubernetesClient, &ReleaseRef)>,
    ) -> Exit {
        let plan = intervention.plan(servers, connect, protection).await;
        let write = ConfirmedWrite {
            release,
            approval: &self.approval,
            output: self.common.output,
        };
        write
            .run(plan.preview(), async {
                plan.apply().await.map(WriteResult::Done)
            })
            .await
    }
}

fn client_address(text: &str) -> Result<String, &'static str> {
    let is_ip = text
        .trim_matches(['[', ']'])
        .parse::<std::net::IpAddr>()
        .is_ok();
    (is_ip || text.parse::<std::net::SocketAddr>().is_ok())
        .then(|| text.to_owned())
        .ok_or("expected an IP address, with or without a port, as `redis clients` shows it")
}
