//! `rocketmq`: runs a query and prints the response.

use std::time::Duration;

use midships_client_rocketmq::{Client, Timeouts};
use midships_model::rocketmq::CHART;
use midships_questions_releases::families::rocketmq::connect;
use midships_questions_rocketmq::masters::BrokerTransport;
use midships_questions_rocketmq::{Clusters, ConsumerLag, Groups, Offsets, QueryScope, Topics};

use super::arguments::{CommonOptions, QueryCommand, RocketmqArguments};
use super::credentials;
use super::messages::{self, TargetRelease};
use super::tls;
use crate::kubernetes::connection::run_command;
use crate::kubernetes::lookup;
use crate::output::exit::Exit;
use crate::output::response::{print, unusable};

/// How long one call may take. The offsets of all groups of a large broker are some megabytes.
const TIMEOUTS: Timeouts = Timeouts {
    connect: Duration::from_secs(3),
    call: Duration::from_secs(10),
};

/// Runs a query and prints the response.
pub(crate) fn ask(arguments: &RocketmqArguments) -> Exit {
    let CommonOptions {
        release,
        namespace,
        access,
        name_servers,
        ..
    } = arguments.question.common();
    if let Some(release) = release {
        return lookup::with_family(
            CHART,
            namespace.as_deref(),
            release,
            async |person, place, access| {
                let (pods, scope) = connect(access)?;
                Ok(run_query(&pods, scope, &arguments.question, Some((person, place))).await)
            },
        );
    }
    let credentials = match credentials::read(access.credentials.as_deref()) {
        Ok(credentials) => credentials,
        Err(problem) => return unusable("--credentials", &problem),
    };
    let encryption = match tls::encryption(access.tls.as_deref(), true) {
        Ok(encryption) => encryption,
        Err(problem) => return unusable("--tls", &problem),
    };
    let client = Client::reusing_connections(TIMEOUTS)
        .signing_with(credentials)
        .encrypting_with(encryption);
    let scope = QueryScope {
        name_servers: name_servers.clone(),
        ..QueryScope::default()
    };
    run_command(async { Ok(run_query(&client, scope, &arguments.question, None).await) })
}

async fn run_query(
    brokers: &dyn BrokerTransport,
    mut scope: QueryScope,
    question: &QueryCommand,
    release: TargetRelease<'_>,
) -> Exit {
    let servers = &brokers;
    let CommonOptions {
        cluster, output, ..
    } = question.common();
    scope.cluster = cluster.clone().or(scope.cluster);
    match question {
        QueryCommand::Cluster { .. } => print(&Clusters::ask(servers, &scope).await, *output),
        QueryCommand::Topics { topic, system, .. } => {
            (scope.topic, scope.system) = (topic.clone(), *system);
            print(&Topics::ask(servers, &scope).await, *output)
        }
        QueryCommand::Groups { group, system, .. } => {
            (scope.group, scope.system) = (group.clone(), *system);
            print(&Groups::ask(servers, &scope).await, *output)
        }
        QueryCommand::Progress {
            group,
            topic,
            system,
            ..
        } => {
            (scope.group, scope.topic, scope.system) = (group.clone(), topic.clone(), *system);
            print(&ConsumerLag::ask(servers, &scope).await, *output)
        }
        QueryCommand::Offsets { group, topic, .. } => {
            (scope.group, scope.topic) = (Some(group.clone()), topic.clone());
            print(&Offsets::ask(servers, &scope).await, *output)
        }
        QueryCommand::Message(find) => messages::find(brokers, scope, find).await,
        QueryCommand::DeadLetters(list) => messages::dead_letters(brokers, &scope, list).await,
        QueryCommand::Resend(resend) => messages::resend(brokers, &scope, resend, release).await,
        QueryCommand::ResetOffset(reset) => messages::reset(brokers, scope, reset, release).await,
    }
}
