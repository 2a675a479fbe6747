//! Connects switchover and rebuild to Kubernetes and to a family's servers.

use std::rc::Rc;

use futures::future::LocalBoxFuture;
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use midships_client_kubernetes::inventory::Change;
use midships_client_kubernetes::{Answer, Client, Query};
use midships_engine::step::Unanswered;
use midships_engine::world::CommandFault;
use midships_operations_members::{Command, Group, Order};

use super::adapter::{Adapter, evict};

/// What a family provides for switchover and rebuild.
pub trait Servers {
    /// The release's groups, with only the names of their pods.
    fn groups(&self) -> Vec<Group>;

    /// Adds what the servers of a group report. A server that does not respond stays unknown.
    fn observe<'a>(&'a self, group: &'a mut Group) -> LocalBoxFuture<'a, Result<(), Unanswered>>;

    /// Carries out an order for the server of a pod.
    fn order<'a>(
        &'a self,
        pod: &'a str,
        order: Order,
    ) -> LocalBoxFuture<'a, Result<(), CommandFault>>;
}

/// An order that was not carried out.
pub fn declined(pod: &str, why: impl std::fmt::Display) -> CommandFault {
    CommandFault::Declined(Unanswered {
        object: format!("pod {pod}"),
        why: format!("{why}"),
    })
}

/// The members of one release.
pub struct Members {
    /// The release's full name.
    pub cluster: String,
    /// Its servers.
    pub servers: Rc<dyn Servers>,
}

impl Adapter for Members {
    type Query = String;
    type Answer = Group;
    type Command = Command;

    async fn ask(&self, client: &Client, name: &String) -> Result<Group, Unanswered> {
        let group = self
            .servers
            .groups()
            .into_iter()
            .find(|group| group.name == *name);
        let mut group = group.ok_or_else(|| Unanswered {
            object: name.clone(),
            why: "is not in the values".to_owned(),
        })?;
        let pods = match client
            .ask(&Query::Pods {
                cluster: self.cluster.clone(),
            })
            .await
            .map_err(|error| error.unanswered())?
        {
            Answer::Pods(pods) => pods,
            _ => Vec::new(),
        };
        let selector = format!("midships/cluster={}", self.cluster);
        let claims = client
            .list::<PersistentVolumeClaim>(&selector)
            .await
            .map_err(|error| error.unanswered())?;
        for member in &mut group.members {
            let pod = pods
                .iter()
                .find(|pod| pod.name == member.pod && !pod.terminating);
            let claim = claims
                .iter()
                .find(|claim| claim.metadata.name == Some(format!("data-{}", member.pod)));
            (member.uid, member.is_ready) = (
                pod.map(|pod| pod.uid.clone()),
                pod.is_some_and(|pod| pod.ready),
            );
            member.is_claim_deleted =
                claim.is_some_and(|claim| claim.metadata.deletion_timestamp.is_some());
            member.claim = claim.cloned().map(Into::into);
        }
        self.servers.observe(&mut group).await?;
        Ok(group)
    }

    fn removed_pods(command: &Command) -> Vec<String> {
        match command {
            Command::Evict(pod, _) => vec![pod.clone()],
            _ => Vec::new(),
        }
    }

    async fn perform(&self, client: &Client, command: &Command) -> Result<(), CommandFault> {
        match command {
            Command::Server(pod, order) => self.servers.order(pod, *order).await,
            Command::DeleteClaim(claim) => client.change(&Change::DeleteClaim(claim.clone())).await,
            Command::Evict(pod, uid) => evict(client, pod, uid).await,
        }
    }
}
