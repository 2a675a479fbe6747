//! The commands that start a release's own Job and print its log.

use midships_client_kubernetes::Client;
use midships_questions_releases::{Place, Refusal};

use crate::input::arguments::Named;
use crate::kubernetes::job_log;
use crate::kubernetes::lookup::with_release;
use crate::output::clock::Clock;
use crate::output::exit::Exit;

/// Runs the post-upgrade Job with the applied values.
pub fn reconcile(named: &Named) -> Exit {
    with_release(
        named.namespace.as_deref(),
        &named.release,
        async |person, place| run(&person.0, place).await,
    )
}

async fn run(client: &Client, place: &Place) -> Result<Exit, Refusal> {
    let cron_job = format!("{}-after", place.full_name);
    let job = client.start_job(&cron_job, false, |_| ()).await?;
    let job = job.ok_or_else(|| {
        Refusal::absent(format!(
            "CronJob {cron_job} does not exist; deploy the release again"
        ))
    })?;
    Ok(job_log::follow(client, &job)
        .await
        .unwrap_or_else(|failure| failure.conclude(Clock::start(), None)))
}
