//! Recognizes the Jobs that the self-healing schedule creates.

/// Whether `job` names a scheduled Job of the release. Kubernetes appends the scheduled time, in minutes, to the `CronJob` name.
#[must_use]
pub fn is_scheduled_job(full_name: &str, job: &str) -> bool {
    job.strip_prefix(full_name)
        .and_then(|rest| rest.strip_prefix("-after-"))
        .is_some_and(|minutes| minutes.parse::<u64>().is_ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn helm_manual_and_dry_run_jobs_are_not_scheduled() {
        assert!(is_scheduled_job("carts", "carts-after-29974070"));
        for job in [
            "carts-after",
            "carts-after-",
            "carts-after-plan",
            "carts-before",
            "other-after-29974070",
        ] {
            assert!(!is_scheduled_job("carts", job), "{job}");
        }
    }
}
