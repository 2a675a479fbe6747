//! The operation chart `rocketmq-topic-transfer`: a Job that moves a topic, and a Job that rolls
//! the move back.

use midships_model::model::ChartModel;
use midships_model::rocketmq_topic_transfer::{self as transfer, Values};
use serde_json::{Value, json};

use super::entry::{ChartEntry, sources};
use super::facts::{
    ChartKind, ChartTemplateVariables, OperationChartFacts, administrator, reference, requested,
    secret_of_tls, version,
};

pub(super) const ENTRY: ChartEntry = ChartEntry {
    model: ChartModel::of::<Values>(),
    kind: ChartKind::Operation(OperationChartFacts {
        job: "transfer",
        joins_target: false,
        stops_at_uninstall: true,
    }),
    title: "RocketMQ topic transfer",
    about: "Transfers a RocketMQ topic to other brokers without stopping producers or consumers.",
    keywords: &[
        "rocketmq",
        "topic",
        "migration",
        "message queue",
        "operation",
    ],
    icon: include_str!("../templates/rocketmq-topic-transfer/icon.svg"),
    sources: sources!(
        "rocketmq-topic-transfer":
        "about.md",
        "Chart.yaml",
        "templates/NOTES.txt",
        "templates/_names.tpl",
        "templates/network-policy.yaml",
        "templates/operations.yaml",
        "templates/transfer.yaml",
    ),
    read_by_the_hook: &[
        "afterwards",
        "clientsHaveAccess",
        "clusterDomain",
        "consumers.broadcasting",
        "consumers.pop",
        "messages.deadLetters",
        "messages.delayed",
        "messages.half",
        "messages.retry",
        "nameServers.addresses",
        "orderedTopics",
        "source.cluster",
        "source.groups",
        "source.namespace",
        "source.release",
        "target.cluster",
        "target.groups",
        "target.namespace",
        "target.release",
    ],
    facts,
    workloads: |_| Vec::new(),
    rule_tables: || json!({}),
    warnings: |_| Vec::new(),
};

/// Computes the chart's template variables from its complete values and the model's constants.
fn facts(values: &Value) -> Result<ChartTemplateVariables, serde_json::Error> {
    let values: Values = serde_json::from_value(values.clone())?;
    let hook = &values.hook;
    let (requested_cpu, requested_memory) = requested(&[(1, &hook.resources)]);
    Ok(ChartTemplateVariables {
        product: "RocketMQ",
        app_version: version(&hook.image).to_owned(),
        what_notes_say: "the result and how to roll back",
        what_test_does: None,
        who_asks: "Resource requests of the Job",
        requested_cpu,
        requested_memory,
        credentials: json!({ "secret": "true", "projected": true, "items": administrator()["items"] }),
        own: json!({
            "tls": secret_of_tls(),
            "hookImage": reference(&values.image_registry, &hook.image),
            "transferSeconds": transfer::TRANSFER_SECONDS,
            "looksAtRoutes": transfer::LOOKS_AT_ROUTES,
            "deadlineMargin": transfer::DEADLINE_MARGIN_SECONDS,
        }),
    })
}
