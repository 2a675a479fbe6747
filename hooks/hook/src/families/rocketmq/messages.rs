//! The commands that find and resend messages and reset offsets, and the Job of a resend.

use std::time::Duration;

use midships_actions::rocketmq::resend::Resend;
use midships_actions::rocketmq::reset::{OffsetReset, ResetTarget};
use midships_client_kubernetes::{ContextSelection, ReleaseRef, UserFacingError};
use midships_client_rocketmq::{Client, Timeouts};
use midships_engine::step::Problem;
use midships_engine::task::TaskOptions;
use midships_model::rocketmq::Values;
use midships_model::rocketmq::names::ReleaseObjectNames;
use midships_questions_rocketmq::QueryScope;
use midships_questions_rocketmq::dead_letters::DeadLetters;
use midships_questions_rocketmq::masters::BrokerTransport;
use midships_questions_rocketmq::search::{SearchCriteria, SearchResult};

use super::arguments::{self, CommonOptions};
use super::backup;
use crate::input::arguments::JobInput;
use crate::kubernetes::job_log::{cluster_flags, quoted};
use crate::kubernetes::lookup::UserKubernetesClient;
use crate::kubernetes::write::{ConfirmedWrite, WriteResult};
use crate::kubernetes::{admission, connection};
use crate::output::exit::Exit;
use crate::output::failure::Failure;
use crate::output::log::{self, note};
use crate::output::response::print;
use crate::tasks::job::{ReleaseSettings, mismatch};

/// The release, unless the name servers are given by address.
pub(crate) type TargetRelease<'a> = Option<(&'a UserKubernetesClient, &'a ReleaseRef)>;

/// The resend yields the lease to an upgrade, because that upgrade may repair the brokers.
const TASK: TaskOptions = TaskOptions {
    name: "resend",
    yields: true,
    log: note,
};
/// The call timeout allows for a synchronous master, which may wait 5 seconds for its replicas.
const TIMEOUTS: Timeouts = Timeouts {
    connect: Duration::from_secs(3),
    call: Duration::from_secs(10),
};

pub(crate) async fn find(
    brokers: &dyn BrokerTransport,
    mut scope: QueryScope,
    find: &arguments::FindArguments,
) -> Exit {
    if find
        .since
        .zip(find.until)
        .is_some_and(|(since, until)| since >= until)
    {
        log::complain("--until: it is not after --since; swap them");
        return Exit::Usage;
    }
    scope.topic.clone_from(&find.topic);
    let mut search = SearchCriteria::default();
    (search.id, search.key) = (find.id.clone(), find.key.clone());
    [search.since, search.until] =
        [find.since, find.until].map(|time| time.map(jiff::Timestamp::as_millisecond));
    (search.limit, search.with_content) = (find.listing.limit, find.listing.body);
    print(
        &SearchResult::ask(brokers, &scope, &search).await,
        find.common.output,
    )
}

pub(crate) async fn dead_letters(
    brokers: &dyn BrokerTransport,
    scope: &QueryScope,
    list: &arguments::DeadLettersArguments,
) -> Exit {
    let found = DeadLetters::ask(
        brokers,
        scope,
        &list.group,
        list.listing.limit,
        list.listing.body,
    );
    print(&found.await, list.common.output)
}

pub(crate) async fn resend(
    brokers: &dyn BrokerTransport,
    scope: &QueryScope,
    resend: &arguments::ResendArguments,
    release: TargetRelease<'_>,
) -> Exit {
    let plan = Resend::plan_for(
        brokers,
        scope,
        &resend.group,
        resend.again,
        resend.consumer_type,
    )
    .await;
    let start = async {
        let (person, place) = release
            .ok_or_else(|| UserFacingError::conflict("a resend runs as a Job; name the release"))?;
        let request = serde_json::json!(plan.clone()?);
        Ok(WriteResult::Job(
            midships_actions::start_task(person, place, &request).await?,
        ))
    };
    let write = ConfirmedWrite {
        release,
        approval: &resend.approval,
        output: resend.common.output,
    };
    write
        .run(plan.clone().map(|plan| plan.preview()), start)
        .await
}

pub(crate) async fn reset(
    brokers: &dyn BrokerTransport,
    mut scope: QueryScope,
    reset: &arguments::ResetOffsetArguments,
    release: TargetRelease<'_>,
) -> Exit {
    scope.topic.clone_from(&reset.topic);
    let target = reset
        .to
        .clone()
        .unwrap_or_else(|| ResetTarget::Offsets(reset.offsets.clone()));
    let plan = OffsetReset::plan(brokers, &scope, &reset.group, &target).await;
    let preview = plan.clone().map(|plan| {
        let offsets: Vec<_> = plan.undo().iter().map(ToString::to_string).collect();
        let (servers, group) = (same_servers(&reset.common, release), quoted(&reset.group));
        let program = if release.is_some() {
            "kubectl midships"
        } else {
            "midships-hook"
        };
        plan.preview(&format!(
            "{program} rocketmq reset-offset {servers} --group {group} --offsets {}",
            quoted(&offsets.join(","))
        ))
    });
    let apply = async { Ok(WriteResult::Done(plan?.apply(brokers, &scope).await?)) };
    let write = ConfirmedWrite {
        release,
        approval: &reset.approval,
        output: reset.common.output,
    };
    write.run(preview, apply).await
}

/// The arguments with which a printed command reaches the same brokers.
fn same_servers(common: &CommonOptions, release: TargetRelease<'_>) -> String {
    let mut words = match (&common.release, release) {
        (Some(name), Some((_, place))) => vec![
            quoted(name),
            cluster_flags(&place.namespace, &ContextSelection::current()),
        ],
        _ => vec![format!(
            "--name-servers {}",
            quoted(&common.name_servers.join(";"))
        )],
    };
    for (flag, path) in [
        ("credentials", &common.access.credentials),
        ("tls", &common.access.tls),
    ] {
        words.extend(
            path.iter()
                .map(|path| format!("--{flag} {}", quoted(&path.to_string_lossy()))),
        );
    }
    words.extend(
        common
            .cluster
            .iter()
            .map(|name| format!("--cluster {}", quoted(name))),
    );
    words.join(" ")
}

/// Runs a resend under the release's lease.
pub(crate) fn resend_in_job(source: &JobInput, request: &str) -> Result<(), Failure> {
    let resend: Resend = serde_json::from_str(request).map_err(mismatch)?;
    let settings = ReleaseSettings::read(&source.desired)?;
    let file = settings.file.typed::<Values>()?;
    let names = ReleaseObjectNames {
        full_name: file.full_name.clone(),
        namespace: file.namespace.clone(),
        cluster_domain: file.values.cluster_domain.clone(),
    };
    let scope = QueryScope {
        name_servers: file.values.name_server_addresses(&names),
        ..QueryScope::default()
    };
    admission::wait(&scope.name_servers);
    settings.release.run(&TASK, &|control| {
        let client = backup::client(Client::reusing_connections(TIMEOUTS), &file, &source.access)?;
        let runtime = connection::runtime().map_err(|why| Problem::new("resend", why, "retry"))?;
        runtime.block_on(resend.run(&client, &scope, control))
    })
}
