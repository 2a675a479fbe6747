//! Creates, watches and deletes the probe pod.

use std::time::Duration;

use midships_client_kubernetes::dynamic::Kind;
use midships_client_kubernetes::objects::CLUSTER_LABEL;
use midships_client_kubernetes::{Client, Error};
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use super::evidence::{self, Evidence};
use super::pods::{self, Replacement};
use crate::late_secrets::MOUNT_SECONDS;
use crate::objects::label;
use crate::{deployer, log};

const POLL: Duration = Duration::from_millis(500);
/// Autoscalers look for Pending pods about every 10 seconds.
const AUTOSCALER_SECONDS: u64 = 45;
/// The kubelet retries a failed pull after 10 seconds.
const PULL_SECONDS: u64 = 25;
/// A pull that runs this long without an error is only slow.
const UNDECIDED_SECONDS: u64 = 60;

/// The one pod that the Role allows.
pub struct Probe<'a> {
    pub client: &'a Client,
    pub name: String,
    /// The Job, so that the pod of a killed run is deleted too.
    pub owners: Vec<Value>,
    /// Whether the apply may still create or change objects that the pod depends on.
    pub is_early: bool,
}

impl Probe<'_> {
    /// Deletes the pod if it exists.
    pub async fn remove(&self) -> Result<(), Error> {
        self.client
            .objects(Kind::POD)
            .delete(&json!({"metadata": {"name": self.name}}))
            .await
    }

    /// Returns the message if the pod is rejected.
    async fn create(&self, mut pod: Value, dry_run: bool) -> Result<Option<String>, Error> {
        pod["apiVersion"] = json!("v1");
        pod["kind"] = json!("Pod");
        pod["metadata"]["name"] = json!(self.name);
        pod["metadata"]["ownerReferences"] = json!(self.owners);
        match self.client.objects(Kind::POD).apply(&pod, dry_run).await {
            Err(Error::Refused { message, .. }) => Ok(Some(message)),
            result => result.map(|_| None),
        }
    }

    /// Runs a pod until there is evidence. A failure counts only when it has lasted the `patience` for its reason, in seconds.
    async fn watch(
        &self,
        pod: Value,
        assess: impl Fn(&Value, &[Value]) -> Option<Evidence>,
        patience: impl Fn(&str) -> u64,
    ) -> Result<Evidence, Error> {
        if let Some(message) = self.create(pod, false).await? {
            return Ok(Evidence::Unknown(message));
        }
        let (started, mut failing_since) = (Instant::now(), None);
        let evidence = loop {
            sleep(POLL).await;
            let Some(pod) = self.client.objects(Kind::POD).get(&self.name).await? else {
                break Evidence::Unknown("the probe pod was deleted".to_owned());
            };
            match assess(&pod, &self.client.events_of(&pod).await?) {
                Some(Evidence::No(finding)) => {
                    let seconds = patience(&finding.reason);
                    if failing_since.is_none() && seconds > 0 {
                        log::note(&format!(
                            "waiting up to {seconds} s: {}: {}",
                            finding.reason, finding.message
                        ));
                    }
                    if failing_since
                        .get_or_insert_with(Instant::now)
                        .elapsed()
                        .as_secs()
                        >= seconds
                    {
                        break Evidence::No(finding);
                    }
                }
                Some(evidence) => break evidence,
                None if started.elapsed().as_secs() < UNDECIDED_SECONDS => {}
                None => break Evidence::Unknown(format!("no result after {UNDECIDED_SECONDS} s")),
            }
        };
        self.remove().await?;
        Ok(evidence)
    }

    /// Creates the complete pod as a dry run. `current` is the live template.
    pub async fn admit(
        &self,
        new: &Replacement<'_>,
        current: Option<&Value>,
    ) -> Result<Evidence, Error> {
        let Some(message) = self.create(pods::complete(&new.template), true).await? else {
            return Ok(Evidence::Yes);
        };
        let is_definite = if message.contains("exceeded quota") {
            if !evidence::exceeds_quota(&message, |side| new.freed(side)) {
                return Ok(Evidence::Yes);
            }
            // The same sync may raise the quota, so the post-upgrade Job decides.
            !(self.is_early && deployer::is_offline() && current.is_some())
        } else if evidence::is_rejected_for_everyone(&message) {
            let lacks_object = ["no PriorityClass", "error looking up service account"]
                .iter()
                .any(|phrase| message.contains(phrase));
            !(self.is_early && lacks_object)
        } else if let Some(current) = current {
            // A policy that also rejects the live template may only object to pods that a Job creates.
            self.create(pods::complete(current), true)
                .await?
                .is_none_or(|control| control.contains("exceeded quota"))
        } else {
            false
        };
        Ok(if is_definite {
            Evidence::no("FailedCreate", &message)
        } else {
            Evidence::Unknown(message)
        })
    }

    /// Looks for room on the current node, then on any other, including one that an autoscaler would add.
    pub async fn schedule(&self, new: &Replacement<'_>) -> Result<Evidence, Error> {
        if new.old["spec"]["priority"]
            .as_i64()
            .is_some_and(i64::is_negative)
        {
            return Ok(Evidence::Unknown(
                "a probe pod could preempt the servers, whose priority is negative".to_owned(),
            ));
        }
        let may_preempt = new.template["spec"]["priorityClassName"].is_string();
        let assess = |pod: &Value, events: &[Value]| evidence::scheduling(pod, events, may_preempt);
        let mut evidence = Evidence::Yes;
        if let Some(pod) = new.in_place() {
            evidence = self.watch(pod, assess, |_| 0).await?;
            if !matches!(evidence, Evidence::No(_)) {
                return Ok(evidence);
            }
        }
        let claims = self
            .client
            .objects(Kind::CLAIM)
            .list(&format!(
                "{CLUSTER_LABEL}={}",
                label(&new.template, CLUSTER_LABEL)
            ))
            .await?;
        match new.elsewhere(&claims) {
            Some(pod) => self.watch(pod, assess, |_| AUTOSCALER_SECONDS).await,
            None => Ok(evidence),
        }
    }

    /// Pulls the images and, with `mounts`, waits for the Secrets and ConfigMaps.
    pub async fn start(&self, new: &Replacement<'_>, mounts: bool) -> Result<Evidence, Error> {
        let Some(pod) = new.starting(mounts) else {
            return Ok(Evidence::Yes);
        };
        if self.is_early && new.has_new_pull_secret() {
            return Ok(Evidence::Unknown(
                "the pull Secret may not exist yet".to_owned(),
            ));
        }
        let awaits_secret = mounts && new.has_new_pull_secret();
        self.watch(pod, evidence::starting, |reason| {
            if reason.contains("Image") && !awaits_secret {
                PULL_SECONDS
            } else {
                MOUNT_SECONDS
            }
        })
        .await
    }
}
