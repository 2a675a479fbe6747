//! `report-failure`: repeats the reason of a failed Job in Argo CD's `SyncFail` phase.
//!
//! For a Job, the Application's status shows only the exit code. For a pod, it shows the termination message.

use k8s_openapi::api::core::v1::{Event, Pod};
use midships_operations_guards::objects::ObjectMetadataAccess;

use crate::kubernetes::connection::with_client;
use crate::output::clock::Clock;
use crate::output::exit::Exit;
use crate::output::log;

/// Fails with the message of the last of the named Jobs, if that Job failed.
pub(crate) fn report(namespace: &str, jobs: &[String]) -> Exit {
    let selector = format!("job-name in ({})", jobs.join(","));
    match with_client(namespace, async |client| {
        let warning = |event: Event| (event.type_.as_deref() == Some("Warning")).then_some(event);
        Ok((
            client.list(&selector).await?,
            client.list_with("", warning).await?,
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

/// Describes a Job that has reached its deadline. Such a Job has no pod left, so the cause comes
/// from Events.
fn timeout(jobs: &[String], pods: &[Pod], events: &[Event]) -> Option<String> {
    let timeouts = events
        .iter()
        .filter(|event| event.reason.as_deref() == Some("DeadlineExceeded"));
    let (job, _) = timeouts
        .filter_map(|event| {
            Some((
                event
                    .involved_object
                    .name
                    .as_ref()
                    .filter(|name| jobs.contains(name))?,
                &event.last_timestamp,
            ))
        })
        .max_by_key(|(_, time)| *time)
        .filter(|(_, time)| {
            pods.iter()
                .all(|pod| pod.metadata.creation_timestamp <= **time)
        })?;
    let own = events.iter().filter(|event| {
        event
            .involved_object
            .name
            .as_ref()
            .is_some_and(|name| name.starts_with(job))
    });
    let cause = own
        .filter_map(|event| event.message.as_ref())
        .max_by_key(|message| message.len())?;
    Some(format!(
        "Job {job} timed out. REASON: {cause}\nFIX: if its pod did not start, correct the image or placement; otherwise sync again"
    ))
}

fn reason(pods: &[Pod]) -> Option<String> {
    let has_failed = |pod: &Pod| {
        pod.status
            .as_ref()
            .and_then(|status| status.phase.as_deref())
            == Some("Failed")
    };
    let pod = pods
        .iter()
        .max_by_key(|pod| (&pod.metadata.creation_timestamp, has_failed(pod)))
        .filter(|pod| has_failed(pod))?;
    let container = pod
        .status
        .as_ref()?
        .container_statuses
        .as_ref()?
        .iter()
        .find(|container| container.name == "hook")?;
    let end = container
        .state
        .clone()
        .and_then(|state| state.terminated)
        .unwrap_or_default();
    let log = end.message.as_deref().unwrap_or_default().trim();
    let summary = log.find(">>> ").map_or_else(
        || format!("{}: {log}", end.reason.unwrap_or_default()),
        |start| log[start..].replace(">>> ", ""),
    );
    Some(format!("Job {} failed. {summary}", pod.label("job-name")))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn parse<K: serde::de::DeserializeOwned>(object: serde_json::Value) -> K {
        serde_json::from_value(object).unwrap()
    }

    fn at(second: &str) -> String {
        format!("2026-01-01T00:00:0{second}Z")
    }

    #[test]
    fn a_timeout_is_explained_until_another_job_runs() {
        let events = [
            json!({"reason": "DeadlineExceeded", "involvedObject": {"name": "r-preflight"}, "lastTimestamp": at("2")}),
            json!({"involvedObject": {"name": "r-preflight-x7k2p"}, "message": "no such image"}),
        ].map(parse);
        let after = |created| {
            timeout(
                &["r-preflight".to_owned()],
                &[parse(
                    json!({"metadata": {"creationTimestamp": at(created)}}),
                )],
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
            parse(json!({
                "metadata": {"creationTimestamp": at(created), "labels": {"job-name": "r-before"}},
                "status": {"phase": phase, "containerStatuses": [{"name": "hook", "state": {"terminated": end}}]},
            }))
        };
        assert_eq!(
            reason(&[pod("2", "Failed"), pod("1", "Succeeded")]).unwrap(),
            "Job r-before failed. REASON: too small\nFIX: raise it"
        );
        assert_eq!(reason(&[pod("1", "Failed"), pod("2", "Succeeded")]), None);
    }
}
