//! Prints the log of a Job that this command has started, and ends as the Job does.

use std::time::Duration;

use midships_client_kubernetes::Client;
use midships_client_kubernetes::job::manual::Run;

use crate::output::exit::Exit;
use crate::output::failure::Failure;
use crate::output::log;

/// Follows a Job until it ends.
pub async fn follow(client: &Client, job: &str) -> Result<Exit, Failure> {
    log::complain(&format!("started Job {job}"));
    let (mut printed, mut reason, mut errors) = (String::new(), String::new(), 0);
    loop {
        tokio::time::sleep(Duration::from_secs(1)).await;
        let run = client.job_run(job).await;
        errors = if run.is_ok() { 0 } else { errors + 1 };
        match run {
            Err(error) if errors > 10 => return Err(error.into()),
            Ok(Run::Lost) => {
                return Err(Failure::Crash(format!(
                    "Job {job} was deleted, evicted or timed out"
                )));
            }
            Ok(Run::Pending(why)) if why != reason => {
                log::complain(&format!("waiting: {why}"));
                reason = why;
            }
            Ok(Run::Started { log, exit_code }) => {
                // A retry has a log of its own.
                let news = log.strip_prefix(printed.as_str()).unwrap_or(&log);
                news.lines().for_each(log::say);
                printed = log;
                let known = [
                    Exit::Done,
                    Exit::Failed,
                    Exit::Refused,
                    Exit::Stuck,
                    Exit::Unwound,
                    Exit::Superseded,
                    Exit::Usage,
                    Exit::Bug,
                ];
                if let Some(exit) = known
                    .into_iter()
                    .find(|exit| Some(exit.code()) == exit_code)
                {
                    return Ok(exit);
                }
                if exit_code.is_some() && !client.job_unfinished(job).await? {
                    return Ok(Exit::Crash);
                }
            }
            Ok(Run::Pending(_)) | Err(_) => {}
        }
    }
}
