//! A `Broker` with the `NameService`, `Controller`, `Console` and ConfigMaps of its namespace.

use super::conf;
use crate::kubernetes::{pod, storage};
use crate::prelude::*;
use crate::version::{numbers, split_image};

/// Tags of `apache/rocketmq` that are known to exist; not every release has one. Versions before 4.9.4 are left out, because their
/// brokers must restart to leave the old name servers, and those before 4.9 cannot be upgraded to 5.
const PUBLISHED: [[u32; 3]; 10] = [
    [4, 9, 4],
    [4, 9, 6],
    [4, 9, 7],
    [5, 1, 0],
    [5, 2, 0],
    [5, 3, 0],
    [5, 3, 1],
    [5, 3, 2],
    [5, 4, 0],
    [5, 5, 0],
];

const BROKER: Table = &[
    ("size", To("brokers.groups")),
    (
        "replicaPerGroup slavePerGroup",
        To("brokers.replicasPerGroup"),
    ),
    (
        "replicationMode",
        With(replication_mode, "brokers.replication"),
    ),
    ("allowRestart", To("brokers.allowRestart")),
    ("scalePodName", With(source_group, "brokers.newGroupsFrom")),
    (
        "clusterMode",
        Only("STATIC", "expected STATIC or CONTROLLER"),
    ),
];

const NAME_SERVICE: Table = &[
    ("size", To("nameServers.count")),
    ("hostNetwork", With(host_network, "")),
];

const CONSOLE: Table = &[
    (
        "nameServers",
        NotNeeded("the dashboard uses the release's name servers"),
    ),
    (
        "consoleDeployment.spec.replicas",
        Only("1", "the chart runs one dashboard pod"),
    ),
    (
        "consoleDeployment.spec.template.spec.containers.0.image",
        Changed("replaced by RocketMQ Dashboard, which requires a login"),
    ),
    (
        "consoleDeployment.spec.template.spec.containers.0 consoleDeployment.spec.template.spec",
        Group(pod::POD, "console"),
    ),
    (
        "consoleDeployment.apiVersion consoleDeployment.kind consoleDeployment.metadata consoleDeployment.spec.selector \
      consoleDeployment.spec.template.metadata consoleDeployment.spec.template.spec.containers.0.name \
      consoleDeployment.spec.template.spec.containers.0.ports",
        NotNeeded("the chart creates the Deployment"),
    ),
];

pub(super) fn import(context: &ImportContext<'_>) -> Result<ValuesDraft, Error> {
    let mut draft = ValuesDraft::new("rocketmq", context.name())?;
    let spec_of = |kind: &str| match context.all(kind).first() {
        _ if context.deployment.alias == kind => context.root().clone(),
        object => object
            .map(|object| object.child("spec"))
            .unwrap_or_default(),
    };
    let names = spec_of("NameService");
    if names.is_given() {
        apply(&mut draft, &names, NAME_SERVICE, "");
        component(&mut draft, context, &names, "nameServers");
    }
    if context.deployment.alias == "Broker" {
        let addresses = context.root().child("nameServers");
        if addresses.is_empty() || names.is_given() {
            former_name_servers(&mut draft, context, &addresses);
        } else {
            conf::addresses(&mut draft, &addresses, "nameServers.addresses");
            draft.set("nameServers.source", "Addresses", &addresses);
        }
        controllers(&mut draft, context, &spec_of("Controller"));
        brokers(&mut draft, context);
    } else {
        spec_of("Controller").unsupported("controllers belong to the release of their brokers; import them together with the Broker");
        draft.assume("brokers.enabled", false, "no Broker is imported");
    }
    raise_versions_for_acl(&mut draft);
    let console = spec_of("Console");
    if console.is_given() {
        let secret = format!("{}-console-users", draft.name);
        draft.step(format!(
            "Create the Secret {secret}, with the dashboard logins under the key users.properties."
        ));
        draft.assume("console.enabled", true, "the input has a Console");
        draft.assume(
            "console.usersSecretName",
            secret,
            "the dashboard requires a login",
        );
        jvm(
            &mut draft,
            context,
            &console.at("consoleDeployment.spec.template.spec.containers.0"),
            "console",
        );
        apply(&mut draft, &console, CONSOLE, "");
        finish(&console);
    }
    Ok(draft)
}

/// Raises all RocketMQ components to 5.4.0 if the imported cluster uses ACL, and the chart cannot
/// enforce ACL on their current version.
fn raise_versions_for_acl(draft: &mut ValuesDraft) {
    let tags = ["nameServers", "controllers", "brokers"].map(|name| format!("{name}.image.tag"));
    let version =
        |draft: &ValuesDraft, tag: &str| numbers(draft.get(tag).as_str().unwrap_or_default());
    let has_acl = match version(draft, "brokers.image.tag")[..] {
        [4, ..] => draft.get("brokers.replicasPerGroup") == 0,
        ref stated => stated >= &[5, 3, 3][..],
    };
    let uses_acl = draft.assigned("accessControl.secretName").is_some();
    if !uses_acl && has_acl {
        draft.step("The release enforces generated keys. Give the clients those of its connection Secret before the move; see docs/rocketmq/migrate.md.");
    } else if !uses_acl {
        draft.adjust(
            "accessControl.enforced",
            false,
            "ACL needs RocketMQ 5.3.3 or later, or 4 without replicas",
        );
    } else if !has_acl {
        for tag in &tags {
            if draft.assigned(tag).is_some() {
                draft.adjust(
                    tag,
                    "5.4.0",
                    "ACL needs RocketMQ 5.3.3 or later, or 4 without replicas",
                );
            }
        }
    }
    if tags
        .iter()
        .any(|tag| version(draft, tag).first() == Some(&4))
    {
        draft.step("After the move, upgrade to RocketMQ 5 as in docs/rocketmq/upgrade.md. To start there, pass --source-version 5.4.0; the old brokers' version does not matter.");
    }
}

/// Adds the imported cluster's name servers to `nameServers.extraAddresses`. The new brokers then
/// register with them too, so that topics can be moved to the new brokers.
fn former_name_servers(draft: &mut ValuesDraft, context: &ImportContext<'_>, addresses: &InputKey) {
    let reported = context
        .all("NameService")
        .first()
        .map(|object| object.at("status.nameServers"))
        .unwrap_or_default();
    conf::addresses(
        draft,
        if addresses.is_empty() {
            &reported
        } else {
            addresses
        },
        "nameServers.extraAddresses",
    );
    if draft.assigned("nameServers.extraAddresses[]").is_none() {
        draft.step(format!(
            "To move topics from the running cluster, set nameServers.extraAddresses to its name servers, each with the port 9876:\n\
             {} get nameservices -o jsonpath='{{..status.nameServers}}'",
            context.kubectl()
        ));
    }
}

fn controllers(draft: &mut ValuesDraft, context: &ImportContext<'_>, spec: &InputKey) {
    let mode = context.root().child("clusterMode");
    if !mode.is("CONTROLLER") {
        return spec.not_needed("the brokers do not use controllers");
    }
    draft.set("controllers.enabled", true, &mode);
    if spec.is_given() {
        draft.copy("controllers.count", &spec.child("size"));
        component(draft, context, spec, "controllers");
    }
}

fn brokers(draft: &mut ValuesDraft, context: &ImportContext<'_>) {
    let spec = context.root();
    draft.assume("brokers.replicasPerGroup", 0, "");
    draft.assume("brokers.configuration/autoCreateTopicEnable", true, "");
    draft.assume(
        "brokers.configuration/cleanFileForciblyEnable",
        true,
        "as in the source, a full disk deletes unread messages; remove it to reject sends instead",
    );
    draft.assume("brokers.configuration/slaveReadEnable", false, "");
    apply(draft, spec, BROKER, "");
    // The operator mounts only the first volume, as the broker's configuration file.
    let volume = spec.at("volumes.0");
    let data = context.config_map(&volume.at("configMap.name"));
    conf::properties(
        draft,
        &data.child(
            &volume
                .at("configMap.items.0.key")
                .or("broker-common.conf")
                .text(),
        ),
    );
    if !volume.child("configMap").is_given() {
        volume
            .unsupported("only a ConfigMap is read; copy the properties to brokers.configuration");
    }
    if volume.is_given() && !data.is_given() {
        conf::access_control(draft, &InputKey::default(), "");
        draft.step("Pass the ConfigMap with the brokers' properties too. The values enforce ACL, because the missing properties may turn it on.");
    }
    spec.child("volumes")
        .not_needed("the chart mounts its own configuration");
    component(draft, context, spec, "brokers");
}

fn component(draft: &mut ValuesDraft, context: &ImportContext<'_>, spec: &InputKey, name: &str) {
    image(
        draft,
        context,
        &spec.at("brokerImage nameServiceImage controllerImage"),
        name,
    );
    jvm(draft, context, spec, name);
    let (mode, group) = (spec.child("storageMode"), format!("{name}.storage"));
    match mode.text().as_str() {
        kind @ ("StorageClass" | "NFS") => {
            let note = if kind == "NFS" {
                "current operators use a host path for this mode; the chart uses PVCs"
            } else {
                ""
            };
            draft.change(&format!("{group}.mode"), "StorageClass", &mode, note);
            apply(
                draft,
                &spec.at("volumeClaimTemplates.0"),
                storage::TEMPLATE,
                &group,
            );
        }
        "HostPath" => {
            draft.set(&format!("{group}.mode"), "HostPath", &mode);
            draft.copy(&format!("{group}.hostPath"), &spec.child("hostPath"));
        }
        "EmptyDir" => {
            storage::ephemeral(draft, &mode, &group);
        }
        _ => mode.unsupported("expected StorageClass, HostPath or EmptyDir"),
    }
    apply(
        draft,
        spec,
        &[
            (
                "hostPath volumeClaimTemplates",
                NotNeeded("not used with this storageMode"),
            ),
            (".", Group(pod::POD, ".")),
        ],
        name,
    );
    finish(spec);
}

/// Maps an image to the nearest official tag. The source's images are built for the operator, so
/// only their version is kept.
fn image(draft: &mut ValuesDraft, context: &ImportContext<'_>, key: &InputKey, component: &str) {
    let version = if context.server_version.is_empty() {
        numbers(split_image(&key.text()).1)
    } else {
        context.server_version.clone()
    };
    let has_controllers = draft.get("controllers.enabled") == true;
    let [major @ (4 | 5), minor, ref rest @ ..] = version[..] else {
        draft.step("Check the server version. The images do not state it, so the chart's default is used; to choose another, pass --source-version.");
        return key.changed("replaced by the chart's default image");
    };
    let stated = [major, minor, rest.first().copied().unwrap_or(0)];
    let wanted = match stated {
        _ if has_controllers => stated.max([5, 2, 0]),
        _ if stated < [4, 9, 4] => [4, 9, 7],
        _ => stated,
    };
    let series: Vec<_> = PUBLISHED
        .into_iter()
        .filter(|tag| tag[0] == wanted[0])
        .collect();
    let chosen = series
        .iter()
        .find(|tag| **tag >= wanted)
        .or(series.last())
        .copied()
        .unwrap_or(wanted);
    let note = if chosen == stated {
        "replaced by the official image of the same version"
    } else {
        "replaced by the nearest official image that the chart runs in this mode"
    };
    draft.change(
        &format!("{component}.image.tag"),
        chosen.map(|number| number.to_string()).join("."),
        key,
        note,
    );
}

fn jvm(draft: &mut ValuesDraft, context: &ImportContext<'_>, spec: &InputKey, component: &str) {
    for variable in spec
        .child("env")
        .items()
        .iter()
        .filter(|variable| is_one_of(&variable.child("name").text(), "*_MEM JAVA_OPT*"))
    {
        let reference = variable.at("valueFrom.configMapKeyRef");
        let options = if reference.is_given() {
            context
                .config_map(&reference.child("name"))
                .child(&reference.child("key").text())
        } else {
            variable
                .child("valueFrom")
                .unsupported("only a ConfigMap is read; set heapMegabytes and jvmOptions");
            variable.child("value")
        };
        conf::jvm_options(draft, &options, component);
        variable.not_needed("JVM options have their own fields");
    }
}

/// Maps the name of a broker pod, `NAME-GROUP-master-0` or `NAME-GROUP-replica-N-0`, to its group
/// index. New broker groups copy their topics from that group.
fn source_group(draft: &mut ValuesDraft, key: &InputKey, field: &str) {
    let text = key.text();
    let group = text
        .strip_prefix(&draft.name)
        .unwrap_or(&text)
        .split('-')
        .find_map(|part| part.parse::<u32>().ok());
    match group {
        Some(group) => draft.set(field, group, key),
        None => key.changed("new groups copy their topics from group 0"),
    }
}

fn replication_mode(draft: &mut ValuesDraft, key: &InputKey, field: &str) {
    if let Some((_, mode)) = conf::REPLICATION.iter().find(|row| key.is(row.0)) {
        draft.change(
            field,
            *mode,
            key,
            "applied here, although operators since 2020 read only brokerRole",
        );
    }
}

fn host_network(_: &mut ValuesDraft, key: &InputKey, _: &str) {
    if key.switch(false) {
        key.changed("name servers get stable DNS names instead of node IPs; for external clients, set outside.nodePorts");
    }
}
