//! Lets a Job that has given up the lease to a newer pre-upgrade Job continue, if that upgrade is
//! refused.

use std::time::{Duration, Instant};

use k8s_openapi::api::batch::v1::Job;

use super::JobRuntime;
use crate::engine::succession::JobTrigger;
use crate::output::log;

const POLL: Duration = Duration::from_secs(1);
/// How long this Job waits for a pre-upgrade Job that has no pod. After that it stops waiting,
/// because its own pod may be using the `ResourceQuota` that the other Job needs.
const WITHOUT_POD: Duration = Duration::from_secs(10);

impl JobRuntime {
    /// Waits for the pre-upgrade Job, and returns its creation time if it was refused. This Job
    /// must then continue, because no other Job finishes the work.
    pub(crate) fn await_refusal(&self) -> Option<u64> {
        let tenure = self.tenure.get()?;
        let own = (tenure.succession()).filter(|job| job.trigger != JobTrigger::Schedule)?;
        let (name, mut had_pod) = (format!("{}-before", self.full_name), Instant::now());
        log::note(&format!("waiting for Job {name}, in case it is refused"));
        loop {
            let (is_running, job) = self
                .request(async |client| {
                    Ok((
                        own.has_successor(client).await,
                        client.get::<Job>(&name).await,
                    ))
                })
                .ok()?;
            if !is_running {
                return own.refusal_since_start(&tenure.marks());
            }
            if job.is_ok_and(|job| job.and_then(|job| job.status?.active) > Some(0)) {
                had_pod = Instant::now();
            } else if had_pod.elapsed() > WITHOUT_POD {
                return None;
            }
            std::thread::sleep(POLL);
        }
    }
}
