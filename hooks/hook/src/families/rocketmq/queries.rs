//! `rocketmq`: runs a query and prints the response.

use std::time::Duration;

use midships_client_rocketmq::{Client, Timeouts};
use midships_model::rocketmq::CHART;
use midships_questions_releases::families::rocketmq::connect;
use midships_questions_rocketmq::masters::Brokers;
use midships_questions_rocketmq::{Clusters, Groups, Offsets, Progress, Scope, Topics};

use super::arguments::{Common, Question, Rocketmq};
use super::credentials;
use super::messages::{self, Release};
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
pub fn ask(arguments: &Rocketmq) -> Exit {
    let Common {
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
                Ok(asked(&pods, scope, &arguments.question, Some((person, place))).await)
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
    let scope = Scope {
        name_servers: name_servers.clone(),
        ..Scope::default()
    };
    run_command(async { Ok(asked(&client, scope, &arguments.question, None).await) })
}

async fn asked(
    brokers: &dyn Brokers,
    mut scope: Scope,
    question: &Question,
    release: Release<'_>,
) -> Exit {
    let servers = &brokers;
    let Common {
        cluster, output, ..
    } = question.common();
    scope.cluster = cluster.clone().or(scope.cluster);
    match question {
        Question::Cluster { .. } => print(&Clusters::ask(servers, &scope).await, *output),
        Question::Topics { topic, system, .. } => {
            (scope.topic, scope.system) = (topic.clone(), *system);
            print(&Topics::ask(servers, &scope).await, *output)
        }
        Question::Groups { group, system, .. } => {
            (scope.group, scope.system) = (group.clone(), *system);
            print(&Groups::ask(servers, &scope).await, *output)
        }
        Question::Progress {
            group,
            topic,
            system,
            ..
        } => {
            (scope.group, scope.topic, scope.system) = (group.clone(), topic.clone(), *system);
            print(&Progress::ask(servers, &scope).await, *output)
        }
        Question::Offsets { group, topic, .. } => {
            (scope.group, scope.topic) = (Some(group.clone()), topic.clone());
            print(&Offsets::ask(servers, &scope).await, *output)
        }
        Question::Message(find) => messages::find(brokers, scope, find).await,
        Question::DeadLetters(list) => messages::dead_letters(brokers, &scope, list).await,
        Question::Resend(resend) => messages::resend(brokers, &scope, resend, release).await,
        Question::ResetOffset(reset) => messages::reset(brokers, scope, reset, release).await,
    }
}
