//! Resolves the references of Topology Operator resources to clusters and Secrets, within their namespaces.

use crate::deployment::{SourceDeployment, may_be_same, namespace_of, resolve};
use crate::options::SourceFormat;
use crate::prelude::*;

pub(super) const KINDS: &str = "Vhost User Permission TopicPermission Policy OperatorPolicy Exchange Queue SuperStream Binding Federation Shovel SchemaReplication";

const ALLOWED_NAMESPACES: &str = "rabbitmq.com/topology-allowed-namespaces";

/// The RabbitMQ cluster that a Topology Operator resource refers to: a `RabbitmqCluster`, or the
/// Secret with the connection settings of another cluster.
pub(crate) struct ClusterReference {
    pub name: String,
    /// The namespace of the referenced cluster, or empty if the manifests do not state it.
    pub namespace: String,
}

impl ClusterReference {
    pub(crate) fn defined_by(object: &InputKey) -> Self {
        Self {
            name: object.at("metadata.name").text(),
            namespace: namespace_of(object),
        }
    }

    /// The cluster that a resource of the Topology Operator belongs to.
    pub(crate) fn of(object: &InputKey) -> Option<Self> {
        let reference = object.at("spec.rabbitmqClusterReference");
        let stated = Some(reference.child("namespace").text()).filter(|name| !name.is_empty());
        (reference.is_given() && is_one_of(&object.child("kind").text(), KINDS)).then(|| Self {
            name: reference.at("name connectionSecret.name").text(),
            namespace: stated.unwrap_or_else(|| namespace_of(object)),
        })
    }

    pub(crate) fn may_be(&self, other: &Self) -> bool {
        self.name == other.name && may_be_same(&self.namespace, &other.namespace)
    }

    pub(crate) fn is(&self, deployment: &SourceDeployment) -> bool {
        self.name == deployment.name && may_be_same(&self.namespace, &deployment.namespace)
    }
}

/// The Topology Operator resources in the input that belong to the imported RabbitMQ cluster.
pub(super) fn accepted<'a>(context: &ImportContext<'a>) -> Vec<&'a InputKey> {
    let deployment = context.deployment;
    let all = context.objects.iter();
    let mut resources: Vec<_> = all
        .filter_map(|one| Some((ClusterReference::of(one)?, one)))
        .collect();
    if matches!(
        deployment.source,
        SourceFormat::RabbitmqOperator | SourceFormat::TopologyOperator
    ) {
        resources.retain(|(cluster, _)| cluster.is(deployment));
    } else {
        // Helm values do not name their cluster, and a connection Secret can point anywhere, so
        // pick the most likely reference.
        let likeliest = resources.iter().min_by_key(|(cluster, _)| {
            let is_near = may_be_same(&cluster.namespace, &deployment.namespace);
            (
                !is_near,
                context
                    .name()
                    .is_none_or(|name| !cluster.name.contains(name)),
            )
        });
        let own = likeliest.and_then(|(_, object)| ClusterReference::of(object));
        resources.retain(|(cluster, _)| own.as_ref().is_some_and(|own| own.may_be(cluster)));
    }
    let own = resolve(
        context.objects,
        "RabbitmqCluster",
        &deployment.name,
        &deployment.namespace,
    );
    let allowed = own
        .at("metadata.annotations")
        .child(ALLOWED_NAMESPACES)
        .text();
    resources.retain(|(cluster, object)| {
        let namespace = namespace_of(object);
        let is_allowed = !own.is_given()
            || may_be_same(&namespace, &cluster.namespace)
            || allowed.split(',').any(|one| one == "*" || one == namespace);
        if !is_allowed {
            object.child("spec").unsupported(&format!(
                "the operator ignores this resource, because the cluster's annotation {ALLOWED_NAMESPACES} does not list its namespace"
            ));
        }
        is_allowed
    });
    resources.into_iter().map(|(_, object)| object).collect()
}

/// The namespace of a resource, if it differs from the new release's. The release cannot read
/// Secrets in such a namespace.
fn foreign_namespace(context: &ImportContext<'_>, object: &InputKey) -> Option<String> {
    let home = Some(context.deployment.namespace.clone()).filter(|own| !own.is_empty());
    let home = home.or_else(|| Some(ClusterReference::of(object)?.namespace))?;
    Some(namespace_of(object)).filter(|namespace| !may_be_same(namespace, &home))
}

/// Replaces the name of a resource's Secret with that of a copy, if the Secret is in another namespace.
pub(super) fn localize(
    draft: &mut ValuesDraft,
    context: &ImportContext<'_>,
    object: &InputKey,
    secret: &mut Value,
) {
    if let Some((namespace, name)) = foreign_namespace(context, object).zip(secret.as_str()) {
        *secret = context.fetch_secret(draft, &namespace, name).into();
    }
}

/// Adds a report step that asks the user to copy a Secret, because the operator deletes it together
/// with its resource. Returns the name of the copy.
pub(super) fn copy(
    draft: &mut ValuesDraft,
    context: &ImportContext<'_>,
    object: &InputKey,
    secret: &str,
) -> String {
    match foreign_namespace(context, object) {
        Some(namespace) => context.fetch_secret(draft, &namespace, secret),
        None => context.copy_secret(draft, secret),
    }
}
