//! The `TopicTransfer` resource. Transfers between the same clusters become one release.

use super::conf;
use crate::prelude::*;

const SIDES: Table = &[
    ("sourceCluster", To("source.cluster")),
    ("targetCluster", To("target.cluster")),
];

pub(super) fn import(context: &ImportContext<'_>) -> Result<ValuesDraft, Error> {
    let mut draft = ValuesDraft::new("rocketmq-topic-transfer", context.name())?;
    let mut specs = vec![context.root().clone()];
    if !context
        .options
        .key
        .as_ref()
        .is_some_and(|key| key.contains(&context.deployment.name))
    {
        specs = context
            .all("TopicTransfer")
            .iter()
            .map(|object| object.child("spec"))
            .collect();
        specs.retain(|spec| {
            SIDES
                .iter()
                .all(|(side, _)| spec.child(side).value() == context.root().child(side).value())
        });
    }
    for spec in &specs {
        let topic = spec.child("topic");
        draft.set(
            if specs.len() == 1 {
                "topic"
            } else {
                "topics[]"
            },
            topic.text(),
            &topic,
        );
        apply(&mut draft, spec, SIDES, "");
        finish(spec);
    }
    let objects = context
        .all("Broker")
        .into_iter()
        .chain(context.all("NameService"));
    if let Some(known) = objects
        .map(|object| object.at("spec.nameServers status.nameServers"))
        .find(|key| !key.is_empty())
    {
        conf::addresses(&mut draft, &known, "nameServers.addresses");
    } else {
        draft.assume(
            "nameServers.addresses[]",
            "name-server.invalid:9876",
            "a placeholder, because the resource does not name its name servers",
        );
        draft.step(format!("Replace the placeholder in nameServers.addresses with the output of:\n{} get nameservices -o jsonpath='{{..status.nameServers}}'", context.kubectl()));
    }
    draft.step("Check source.cluster and target.cluster with `mqadmin clusterList`. If NAME-0 is a broker group there, set cluster to NAME and groups to [NAME-0].");
    Ok(draft)
}
