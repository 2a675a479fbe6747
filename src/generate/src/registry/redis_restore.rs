//! The operation chart `redis-restore`: one Job that restores a backup into another release.

use midships_model::model::ChartModel;
use midships_model::redis::authentication::PASSWORD_KEY;
use midships_model::redis_restore::Values;
use serde_json::{Value, json};

use super::entry::{ChartEntry, sources};
use super::facts::{
    ChartKind, ChartTemplateVariables, OperationChartFacts, reference, requested, secret_of_tls,
    version,
};

pub(super) const ENTRY: ChartEntry = ChartEntry {
    model: ChartModel::of::<Values>(),
    kind: ChartKind::Operation(OperationChartFacts {
        job: "run",
        joins_target: true,
        stops_at_uninstall: false,
    }),
    title: "Redis restore",
    about: "Restores a backup or RDB files into a running Redis or Valkey release of any mode.",
    keywords: &["redis", "valkey", "backup", "restore", "operation"],
    icon: include_str!("../templates/redis/icon.svg"),
    sources: sources!(
        "redis-restore":
        "about.md",
        "Chart.yaml",
        "templates/NOTES.txt",
        "templates/_names.tpl",
        "templates/desired.yaml",
        "templates/operations.yaml",
        "templates/restore.yaml",
    ),
    read_by_the_hook: &[
        "allowMissingSlots",
        "backup",
        "files",
        "liveSource.authentication.username",
        "liveSource.port",
        "release",
        "skipMemoryCheck",
    ],
    facts,
    workloads: |_| Vec::new(),
    rule_tables: || json!({}),
    warnings: |_| Vec::new(),
};

fn facts(values: &Value) -> Result<ChartTemplateVariables, serde_json::Error> {
    let values: Values = serde_json::from_value(values.clone())?;
    let hook = &values.hook;
    let (requested_cpu, requested_memory) = requested(&[(1, &hook.resources)]);
    Ok(ChartTemplateVariables {
        product: "Redis",
        app_version: version(&hook.image).to_owned(),
        what_notes_say: "the result and how to resume",
        what_test_does: None,
        who_asks: "Resource requests of the Job",
        requested_cpu,
        requested_memory,
        credentials: json!({
            "secret": "(include \"redis-restore.passwordSecret\" $)",
            "items": [{ "key": "{{ $.Values.authentication.secretKey | quote }}", "path": PASSWORD_KEY }],
        }),
        own: json!({
            "tls": secret_of_tls(),
            "hookImage": reference(&values.image_registry, &hook.image),
        }),
    })
}
