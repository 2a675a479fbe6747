//! Runs a switchover or a rebuild under the lease, in a journal section of its own.

use std::path::Path;
use std::rc::Rc;

use midships_client_kubernetes::{Client, Store};
use midships_engine::journal::Journal;
use midships_engine::runner;
use midships_engine::step::Problem;
use midships_model::desired::Desired;
use midships_operations_members::{MemberOperation, Request};
use midships_questions_releases::actions::ACTION_JOURNAL;
use serde_json::Value;

use crate::engine::execution::Execution;
use crate::engine::log_saver::LogSaver;
use crate::engine::members::{Members, Servers};
use crate::engine::world::RealWorld;
use crate::input::arguments::job_name;
use crate::output::failure::Failure;

/// Carries out a request.
pub fn run(
    request: Request,
    desired: &Desired<Value>,
    servers: Rc<dyn Servers>,
    credentials: Option<&Path>,
    execution: &Execution<'_>,
) -> Result<(), Failure> {
    let operation =
        MemberOperation::new(request, servers.groups(), &job_name().unwrap_or_default());
    let store = |client| Store::new(client, &desired.full_name).section(ACTION_JOURNAL);
    let mut world = RealWorld::connect(
        execution.clock,
        &desired.namespace,
        store,
        Members {
            cluster: desired.full_name.clone(),
            servers,
        },
    )?;
    world.log_saver = Some(LogSaver::new(&desired.full_name, credentials));
    execution.supervise(world, |world, identity| {
        runner::run(world, &operation, identity)
    })
}

/// Refuses to move masters under an unfinished plan, which may depend on where they are.
pub async fn require_no_plan(client: &Client, full_name: &str) -> Result<(), Failure> {
    let stored = Store::new(client.clone(), full_name)
        .read_journal()
        .await
        .ok();
    let journal = stored.and_then(|stored| Journal::verify(&stored).ok());
    match journal.as_ref().and_then(Journal::open) {
        Some(open) if open.plan.operation != "rebalance_leaders" => Err(Problem::new(
            format!("operation {}", open.plan.operation),
            "it is unfinished",
            "wait for its Job, or run `reconcile` first",
        )
        .into()),
        _ => Ok(()),
    }
}
