//! Connects switchover and rebuild to Kubernetes and to a family's servers.

use std::collections::BTreeMap;
use std::rc::Rc;

use futures::future::LocalBoxFuture;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use midships_actions::successors;
use midships_client_kubernetes::fields::{condition, has_condition, main_container};
use midships_client_kubernetes::inventory::{self, CREATED_TOGETHER, WorkloadChange};
use midships_client_kubernetes::objects::CLUSTER_LABEL;
use midships_client_kubernetes::{Client, Error, nodes};
use midships_engine::step::{Moment, RequestFailure};
use midships_engine::world::CommandFault;
use midships_operations_guards::objects::ObjectMetadataAccess;
use midships_operations_members::{Command, GroupMember, ReplicationGroup, ServerInstruction};

use super::adapter::{Adapter, PodRemoval, evict};
use crate::output::log::format_problem;

/// A family's queries and commands for switchover and rebuild.
pub(crate) trait ReplicaGroupClient {
    /// The release's groups, with only the names of their pods.
    fn groups(&self) -> Vec<ReplicationGroup>;

    /// Fills in the state that the servers of a group report. A server that does not respond stays
    /// unknown.
    fn observe<'a>(
        &'a self,
        group: &'a mut ReplicationGroup,
    ) -> LocalBoxFuture<'a, Result<(), RequestFailure>>;

    /// Compares the data in a pod's group, if [`Self::observe`] cannot determine whether it has
    /// diverged. This may take minutes.
    fn compare<'a>(&'a self, _client: &'a Client, _pod: &'a str) -> LocalBoxFuture<'a, ()> {
        Box::pin(async {})
    }

    /// Compares the state that a pod's group stores outside its replicated log. `is_leaving` is
    /// true for a master that is about to switch over.
    fn compare_state<'a>(
        &'a self,
        _client: &'a Client,
        _pod: &'a str,
        _is_leaving: bool,
    ) -> LocalBoxFuture<'a, ()> {
        Box::pin(async {})
    }

    /// Searches for data that only this pod has, if that is too slow for [`Self::observe`]. It runs
    /// before every decision about the pod's volume.
    fn inspect<'a>(&'a self, _client: &'a Client, _pod: &'a str) -> LocalBoxFuture<'a, ()> {
        Box::pin(async {})
    }

    /// Sends an order, such as a promotion or a fence, to the server of a pod.
    fn order<'a>(
        &'a self,
        pod: &'a str,
        order: ServerInstruction,
    ) -> LocalBoxFuture<'a, Result<(), CommandFault>>;
}

/// Returns the fault for an order that was not executed.
pub(crate) fn declined(pod: &str, why: impl std::fmt::Display) -> CommandFault {
    CommandFault::Declined(RequestFailure {
        object: format!("pod {pod}"),
        why: format!("{why}"),
    })
}

/// The engine adapter for switchover and rebuild in one release.
pub(crate) struct SwitchoverAndRebuildAdapter {
    /// The release's full name.
    pub cluster: String,
    /// The family's access to the release's servers.
    pub servers: Rc<dyn ReplicaGroupClient>,
    /// The pods that the operation may evict.
    pub evicted: Vec<String>,
    /// The pods that earlier Jobs have recorded as in sync.
    pub in_sync: InSyncRecord,
    /// Whether this is a preview. A preview treats the replicas as already repaired, because the
    /// real run repairs them first.
    pub is_preview: bool,
    /// Whether a PVC is deleted only if the new pod and the new PVC would be admitted.
    pub checks_admission: bool,
}

/// For each pod, the time that [`unbroken_since`] returned when the pod's whole group was last seen
/// in sync. If that time is still the same, the pod has lost no data since.
pub(crate) type InSyncRecord = BTreeMap<String, Moment>;

/// The time since which a server has provably lost no data in a restart.
pub(crate) fn unbroken_since(member: &GroupMember) -> Option<Moment> {
    member.intact_since.or(member.ready_since)
}

/// Whether a member has kept all its data since its group was seen in sync.
pub(crate) fn was_seen(in_sync: &InSyncRecord, member: &GroupMember) -> bool {
    unbroken_since(member).is_some_and(|start| in_sync.get(&member.pod) == Some(&start))
}

fn moment(time: Option<&Time>) -> Option<Moment> {
    time?.0.as_millisecond().try_into().ok()
}

/// Fills in a member from its pod. `member.volume_created` must already be set.
fn describe_pod(member: &mut GroupMember, pod: &Pod) {
    let history = inventory::ObservedPod::from(pod.clone());
    let is_first_pod = history.created <= member.volume_created + CREATED_TOGETHER;
    member.uid = (!pod.is_terminating()).then(|| pod.uid().to_owned());
    member.is_ready = member.uid.is_some() && has_condition(pod, "Ready");
    if member.is_ready {
        let name = pod
            .spec
            .as_ref()
            .and_then(|spec| Some(&main_container(spec)?.name));
        let mut containers = pod
            .status
            .iter()
            .flat_map(|it| it.container_statuses.iter().flatten());
        let server = containers.find(|it| Some(&it.name) == name);
        member.ready_since = server.and_then(|server| {
            moment(server.state.as_ref()?.running.as_ref()?.started_at.as_ref())
        });
        member.has_kept_writes = is_first_pod && server.is_some_and(|it| it.restart_count == 0);
    } else if history.was_ready {
        member.down_since =
            moment(condition(pod, "Ready").and_then(|it| it.last_transition_time.as_ref()));
    }
    member.is_unschedulable = nodes::is_unschedulable(pod);
    member.unreachable_node = pod
        .spec
        .as_ref()
        .filter(|_| nodes::is_cut_off(pod))
        .and_then(|spec| spec.node_name.clone());
}

impl SwitchoverAndRebuildAdapter {
    /// Fills in the members of these groups from their pods and PVCs.
    pub(crate) async fn read_objects(
        client: &Client,
        cluster: &str,
        groups: &mut [ReplicationGroup],
    ) -> Result<(), Error> {
        let selector = format!("{CLUSTER_LABEL}={cluster}");
        let names: Vec<_> = groups
            .iter()
            .flat_map(|group| &group.members)
            .map(|member| member.pod.clone())
            .collect();
        let pods = client
            .list_with(&selector, |pod: Pod| {
                names.iter().any(|name| name == pod.name()).then_some(pod)
            })
            .await?;
        let claims = client.list::<PersistentVolumeClaim>(&selector).await?;
        for member in groups.iter_mut().flat_map(|group| &mut group.members) {
            if let Some(claim) = nodes::data_claim(&member.pod, &claims) {
                member.is_claim_deleted = claim.is_terminating();
                member.volume_created =
                    moment(claim.metadata.creation_timestamp.as_ref()).unwrap_or(0);
                member.claim = Some(claim.clone().into());
            }
            if let Some(pod) = pods.iter().find(|pod| pod.name() == member.pod) {
                describe_pod(member, pod);
            }
        }
        Ok(())
    }
}

impl Adapter for SwitchoverAndRebuildAdapter {
    type Query = String;
    type Answer = ReplicationGroup;
    type Command = Command;

    async fn ask(
        &self,
        client: &Client,
        name: &String,
    ) -> Result<ReplicationGroup, RequestFailure> {
        let group = self
            .servers
            .groups()
            .into_iter()
            .find(|group| group.name == *name);
        let mut group = group.ok_or_else(|| RequestFailure {
            object: name.clone(),
            why: "is not in the values".to_owned(),
        })?;
        Self::read_objects(client, &self.cluster, std::slice::from_mut(&mut group))
            .await
            .map_err(|error| error.unanswered())?;
        self.servers.observe(&mut group).await?;
        for member in &mut group.members {
            member.was_seen_in_sync = was_seen(&self.in_sync, member);
            member.mismatch.take_if(|_| self.is_preview);
        }
        // Check the eviction last, so that the result is as fresh as possible when the PVC is
        // deleted.
        for member in group
            .members
            .iter_mut()
            .filter(|member| self.evicted.contains(&member.pod))
        {
            if let Some(uid) = &member.uid
                && let Err(CommandFault::Declined(fault) | CommandFault::Unanswered(fault)) =
                    client.check_eviction(&member.pod, uid).await
            {
                member.eviction_refusal = Some(format!("it cannot be evicted: {}", fault.why));
            }
            // Check that the replacement pod and PVC would be admitted, unless the old PVC is
            // already being deleted. After that point, only the eviction check above applies.
            if self.checks_admission
                && member.eviction_refusal.is_none()
                && !member.is_claim_deleted
            {
                let refusal = successors::check_rebuild(client, &self.cluster, &member.pod).await;
                // Do not fail the query: the group's state is needed to make a fenced master
                // writable again.
                member.eviction_refusal = match refusal {
                    Ok(denial) => denial.as_ref().map(format_problem),
                    Err(error) => Some(format!("its replacement cannot be checked: {error}")),
                };
            }
        }
        Ok(group)
    }

    fn removed_pods(command: &Command) -> PodRemoval {
        match command {
            Command::Evict(pod, _) => PodRemoval::Evicted(pod.clone()),
            _ => PodRemoval::NONE,
        }
    }

    async fn perform(&self, client: &Client, command: &Command) -> Result<(), CommandFault> {
        match command {
            Command::Server(pod, order) => self.servers.order(pod, *order).await,
            Command::DeleteClaim(claim) => {
                client
                    .change(&WorkloadChange::DeleteClaim(claim.clone()))
                    .await
            }
            Command::Evict(pod, uid) => evict(client, pod, uid).await,
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    const VOLUME_CREATED: &str = "2026-01-01T00:00:00Z";
    const LATER: &str = "2026-01-02T00:00:00Z";

    fn described(created: &str, status: &Value) -> GroupMember {
        let pod = json!({"metadata": {"uid": "a", "creationTimestamp": created}, "spec": {"containers": [{"name": "server"}]}, "status": status});
        let mut member = GroupMember {
            volume_created: moment(Some(&Time(VOLUME_CREATED.parse().unwrap()))).unwrap(),
            ..GroupMember::default()
        };
        describe_pod(&mut member, &serde_json::from_value(pod).unwrap());
        member
    }

    #[test]
    fn the_age_of_a_replacement_pod_is_not_the_time_at_which_its_server_went_down() {
        let unready = json!([{"type": "Ready", "status": "False", "lastTransitionTime": LATER}]);
        let pending = json!({"conditions": [{"type": "PodScheduled", "status": "False", "lastTransitionTime": LATER}]});
        for status in [pending, json!({"startTime": LATER, "conditions": unready})] {
            assert_eq!(described(LATER, &status).down_since, None);
        }
        let failed = json!({"startTime": VOLUME_CREATED, "conditions": unready});
        assert!(described(VOLUME_CREATED, &failed).down_since.is_some());
    }

    #[test]
    fn only_the_first_container_on_a_volume_has_never_restarted() {
        for (created, restarts, expected) in [
            (VOLUME_CREATED, 0, true),
            (VOLUME_CREATED, 1, false),
            (LATER, 0, false),
        ] {
            let container = json!({"name": "server", "restartCount": restarts, "ready": true, "image": "", "imageID": ""});
            let status = json!({"conditions": [{"type": "Ready", "status": "True"}], "containerStatuses": [container]});
            assert_eq!(described(created, &status).has_kept_writes, expected);
        }
    }
}
