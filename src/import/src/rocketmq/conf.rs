//! Broker properties, JVM options and name server addresses.

use crate::directives::{self, TEMPLATED};
use crate::prelude::*;
use crate::table::apply_named;
use crate::units::size;

pub(super) const REPLICATION: &[(&str, &str)] = &[
    ("ASYNC_MASTER", "Asynchronous"),
    ("SYNC_MASTER", "Synchronous"),
    ("ASYNC", "Asynchronous"),
    ("SYNC", "Synchronous"),
];

const ACL: &str = "aclEnable authenticationEnabled authorizationEnabled";

/// The mapping table for broker properties. Those that it does not list go to
/// `brokers.configuration`.
const PROPERTIES: Table = &[
    ("brokerRole", Choice("brokers.replication", REPLICATION)),
    (
        "flushDiskType",
        Choice(
            "brokers.flush",
            &[
                ("ASYNC_FLUSH", "Asynchronous"),
                ("SYNC_FLUSH", "Synchronous"),
            ],
        ),
    ),
    (
        "mappedFileSizeCommitLog mapedFileSizeCommitLog",
        With(megabytes, "brokers.commitLogFileMegabytes"),
    ),
    (ACL, With(access_control, "")),
    (
        "brokerClusterName brokerName brokerId brokerIP* namesrvAddr storePath* listenPort haListenPort enableControllerMode controllerAddr",
        NotNeeded("the chart manages this property"),
    ),
];

pub(super) fn properties(draft: &mut ValuesDraft, key: &InputKey) {
    for directive in directives::parse(key, &['=', ':', ' ', '\t']) {
        if directive.is_templated {
            directive.key.unsupported(TEMPLATED);
            if is_one_of(&directive.name, ACL) {
                access_control(draft, &directive.key, "");
            }
        } else if !apply_named(draft, &directive.name, &directive.key, PROPERTIES) {
            draft.set(
                &format!("brokers.configuration/{}", directive.name),
                directive.key.text(),
                &directive.key,
            );
        }
    }
}

/// Enables ACL in the generated values unless the broker property is `false`. Any other value, such
/// as a placeholder, may enable ACL in the imported cluster.
pub(super) fn access_control(draft: &mut ValuesDraft, key: &InputKey, _: &str) {
    if key.boolean() == Some(false) {
        return key.not_needed("this value needs no setting");
    }
    let secret = format!("{}-administrator", draft.name);
    draft.step(format!(
        "Create the Secret {secret}, with an administrator's accessKey and secretKey, and the source's accounts in plain_acl.yml; see docs/rocketmq/secure.md."
    ));
    let note = "the accounts are read from a Secret";
    draft.change("accessControl.secretName", secret, key, note);
    draft.change("accessControl.enforced", true, key, note);
}

fn megabytes(draft: &mut ValuesDraft, key: &InputKey, field: &str) {
    match size(&key.text(), &[""]) {
        Some(megabytes) => draft.set(field, megabytes, key),
        None => key.unsupported("expected a size"),
    }
}

pub(super) fn jvm_options(draft: &mut ValuesDraft, key: &InputKey, component: &str) {
    for option in key.text().split_whitespace() {
        if let Some(heap) = option.strip_prefix("-Xmx") {
            megabytes(
                draft,
                &key.part("-Xmx", heap),
                &format!("{component}.heapMegabytes"),
            );
        } else if let Some(direct) = option.strip_prefix("-XX:MaxDirectMemorySize=") {
            megabytes(
                draft,
                &key.part("MaxDirectMemorySize", direct),
                &format!("{component}.directMemoryMegabytes"),
            );
        } else if is_one_of(option, "-Xms* -Xmn*") {
            key.part(&option[..4], option)
                .changed("the chart sizes the heap from heapMegabytes alone");
        } else if is_one_of(
            option,
            "-server -Drocketmq.namesrv.addr=* *sendMessageWithVIPChannel=false",
        ) {
            key.part("option", option)
                .not_needed("the chart manages this option");
        } else {
            draft.set(
                &format!("{component}.jvmOptions[]"),
                option,
                &key.part("option", option),
            );
        }
    }
}

pub(super) fn addresses(draft: &mut ValuesDraft, key: &InputKey, field: &str) {
    for list in key.items().iter().chain([key]) {
        for address in list
            .text()
            .split([';', ',', ' '])
            .filter(|address| !address.is_empty())
        {
            let port = if address.contains(':') { "" } else { ":9876" };
            draft.set(&format!("{field}[]"), format!("{address}{port}"), list);
        }
    }
}
