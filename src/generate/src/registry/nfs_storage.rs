//! The chart `nfs-storage`: a storage class over a directory of an NFS server, and its provisioner.

use midships_model::model::ChartModel;
use midships_model::nfs_storage::Values;
use serde_json::{Value, json};

use super::entry::{ChartEntry, sources};
use super::facts::{ChartKind, ChartTemplateVariables, reference, requested, version};
use crate::totals::count;

pub(super) const ENTRY: ChartEntry = ChartEntry {
    model: ChartModel::of::<Values>(),
    kind: ChartKind::Deployment,
    title: "NFS storage",
    about: "A StorageClass that provisions volumes on an existing NFS export and retains their data by default.",
    keywords: &["nfs", "storage", "storage class", "provisioner", "volumes"],
    icon: include_str!("../templates/nfs-storage/icon.svg"),
    sources: sources!(
        "nfs-storage":
        "about.md",
        "Chart.yaml",
        "templates/NOTES.txt",
        "templates/_names.tpl",
        "templates/desired.yaml",
        "templates/export.yaml",
        "templates/lock.yaml",
        "templates/network-policy.yaml",
        "templates/provisioner.yaml",
        "templates/rights.yaml",
        "templates/storage-class.yaml",
    ),
    read_by_the_hook: &[],
    facts,
    workloads: |values| vec![(count(values, "provisioner.replicas"), "provisioner", None)],
    rule_tables: || json!({}),
    warnings: |_| Vec::new(),
};

/// Computes the chart's template variables from its complete values.
fn facts(values: &Value) -> Result<ChartTemplateVariables, serde_json::Error> {
    let values: Values = serde_json::from_value(values.clone())?;
    let provisioner = &values.provisioner;
    let pods = [(provisioner.replicas, &provisioner.resources)];
    let (requested_cpu, requested_memory) = requested(&pods);
    let image = reference(&values.image_registry, &provisioner.image);
    Ok(ChartTemplateVariables {
        product: "nfs-subdir-external-provisioner",
        app_version: version(&provisioner.image).to_owned(),
        what_notes_say: "how to use the storage class and locate the data",
        what_test_does: None,
        who_asks: "Resource requests of the provisioner",
        requested_cpu,
        requested_memory,
        credentials: Value::Null,
        own: json!({ "provisionerImage": image }),
    })
}
