//! `report-failure`: repeats the reason of a failed Job in Argo CD's `SyncFail` phase.
//!
//! For a Job, the Application's status shows only the exit code. For a pod, it shows the termination message.

use midships_client_kubernetes::dynamic::Kind;
use serde_json::Value;

use crate::clock::Clock;
use crate::exit::Exit;
use crate::log;
use crate::objects::{items, label, text};
use crate::operate::with_client;

/// Fails with the message of the last of the named Jobs, if that Job failed.
pub fn report(namespace: &str, jobs: &[String]) -> Exit {
    let selector = format!("job-name in ({})", jobs.join(","));
    match with_client(namespace, async |client| {
        Ok((
            client.objects(Kind::POD).list(&selector).await?,
            client.warnings().await?,
        ))
    }) {
        Ok((pods, events)) => timeout(jobs, &pods, &events)
            .or_else(|| reason(&pods))
            .map_or(Exit::Done, |reason| {
                log::say(&reason);
                Exit::Failed
            }),
        Err(failure) => failure.conclude(Clock::start(), None),
    }
}

/// A Job that has reached its deadline has no pod left, so only Events explain it.
fn timeout(jobs: &[String], pods: &[Value], events: &[Value]) -> Option<String> {
    let is_timeout = |event: &&Value| {
        event["reason"] == "DeadlineExceeded"
            && jobs
                .iter()
                .any(|job| event["involvedObject"]["name"] == *job)
    };
    let last = events
        .iter()
        .filter(is_timeout)
        .max_by_key(|event| text(&event["lastTimestamp"]))?;
    if pods
        .iter()
        .any(|pod| text(&pod["metadata"]["creationTimestamp"]) > text(&last["lastTimestamp"]))
    {
        return None;
    }
    let job = text(&last["involvedObject"]["name"]);
    let own = events
        .iter()
        .filter(|event| text(&event["involvedObject"]["name"]).starts_with(job));
    let cause = own
        .map(|event| text(&event["message"]))
        .max_by_key(|message| message.len())?;
    Some(format!(
        "Job {job} timed out. REASON: {cause}\nFIX: if its pod did not start, correct the image or placement; otherwise sync again"
    ))
}

fn reason(pods: &[Value]) -> Option<String> {
    let has_failed = |pod: &Value| pod["status"]["phase"] == "Failed";
    let pod = pods
        .iter()
        .max_by_key(|pod| (text(&pod["metadata"]["creationTimestamp"]), has_failed(pod)))
        .filter(|pod| has_failed(pod))?;
    let end = &items(&pod["status"]["containerStatuses"])
        .iter()
        .find(|container| container["name"] == "hook")?["state"]["terminated"];
    let log = end["message"].as_str().unwrap_or_default().trim();
    let summary = log.find(">>> ").map_or_else(
        || format!("{}: {log}", text(&end["reason"])),
        |start| log[start..].replace(">>> ", ""),
    );
    Some(format!("Job {} failed. {summary}", label(pod, "job-name")))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_timeout_is_explained_until_another_job_runs() {
        let events = [
            json!({"reason": "DeadlineExceeded", "involvedObject": {"name": "r-preflight"}, "lastTimestamp": "2"}),
            json!({"involvedObject": {"name": "r-preflight-x7k2p"}, "message": "no such image"}),
        ];
        let after = |created| {
            timeout(
                &["r-preflight".to_owned()],
                &[json!({"metadata": {"creationTimestamp": created}})],
                &events,
            )
        };
        assert!(after("1").unwrap().contains("REASON: no such image"));
        assert_eq!(after("3"), None);
    }

    #[test]
    fn only_the_last_job_is_reported() {
        let pod = |created, phase| {
            let end = json!({"message": "planning\n>>> REASON: too small\n>>> FIX: raise it\n"});
            json!({
                "metadata": {"creationTimestamp": created, "labels": {"job-name": "r-before"}},
                "status": {"phase": phase, "containerStatuses": [{"name": "hook", "state": {"terminated": end}}]},
            })
        };
        assert_eq!(
            reason(&[pod("2", "Failed"), pod("1", "Succeeded")]).unwrap(),
            "Job r-before failed. REASON: too small\nFIX: raise it"
        );
        assert_eq!(reason(&[pod("1", "Failed"), pod("2", "Succeeded")]), None);
    }
}
