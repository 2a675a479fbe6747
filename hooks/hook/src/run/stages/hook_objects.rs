//! Cleans up after hooks, whose objects Helm does not manage.

use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::{ConfigMap, ServiceAccount};
use k8s_openapi::api::rbac::v1::{Role, RoleBinding};
use midships_client_kubernetes::Error;
use midships_model::input::INIT_PASSWORD;
use midships_operations_guards::HelmRollout;
use midships_operations_guards::objects::reference;
use serde_json::{Value, json};

use crate::run::environment::{Environment, Kubernetes};

type Patch<E> = fn(&E, &str, Value) -> Result<(), Error>;

/// Sets owner references on hook objects, because Helm does not delete them at an uninstall. The
/// pre-upgrade Job owns its ConfigMap and RBAC objects. The journal owns the post-install Job,
/// which would otherwise outlive an install that Helm has undone.
pub(crate) fn set_owners<E: Environment>(env: &E, rollout: &HelmRollout) -> Result<(), Error> {
    if !rollout.rendering.owns_hook_objects {
        return Ok(());
    }
    let (name, kinds, owner): (_, &[Patch<E>], _) = if rollout.applied.is_some() {
        let job = env.get::<Job>(&rollout.object("before"))?;
        (
            "before",
            &[
                E::patch::<ConfigMap>,
                E::patch::<ServiceAccount>,
                E::patch::<Role>,
                E::patch::<RoleBinding>,
            ],
            job.as_ref().map(reference),
        )
    } else {
        let journal = env.get::<ConfigMap>(&rollout.object("journal"))?;
        ("after", &[E::patch::<Job>], journal.as_ref().map(reference))
    };
    for patch in kinds.iter().filter(|_| owner.is_some()) {
        let owners = json!({"metadata": {"ownerReferences": [owner]}});
        if let Err(error) = patch(env, &rollout.object(name), owners) {
            env.log(&format!(
                "WARNING: an uninstall may leave this object: {error}"
            ));
        }
    }
    Ok(())
}

/// Revokes the permissions of the Job that has created the password during an install.
pub(crate) fn revoke_password_job(
    env: &impl Kubernetes,
    rollout: &HelmRollout,
) -> Result<(), Error> {
    let name = rollout.object(INIT_PASSWORD);
    if rollout.rendering.disabled_jobs.contains(&name) {
        env.delete::<RoleBinding>(&name)?;
        env.delete::<Role>(&name)?;
        env.delete::<ServiceAccount>(&name)?;
    }
    Ok(())
}
