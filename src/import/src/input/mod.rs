//! Reads the input files, finds the Helm releases and custom resources in them, and reports on the
//! keys that do not belong to the one being imported.

mod detect;
mod evidence;
mod parse;
mod vocabulary;
mod wrappers;

use std::collections::HashMap;

use snafu::{OptionExt, ensure};

use crate::deployment::{SourceDeployment, namespace_of};
use crate::error::{Error, NoMatchSnafu, UndetectedSnafu};
use crate::key::{InputKey, printable};
use crate::options::{Options, SourceFormat};
use crate::rabbitmq::definitions::is_definitions;
use crate::rabbitmq::references::ClusterReference;
use crate::redis::files::{CONFIGURATION, has_directives};
use crate::table::is_one_of;
use wrappers::{ExtractedRelease, ReleaseExtractor};

#[derive(Default)]
pub(crate) struct ParsedInput {
    /// The parsed documents, before any merging.
    pub documents: Vec<InputKey>,
    /// All input documents except Helm values files. Each Kubernetes `List` is unpacked, and
    /// documents for the same object, such as patches, are merged.
    pub objects: Vec<InputKey>,
    pub warnings: Vec<String>,
    /// Whether a file is empty, as the output of a failed command would be.
    pub has_empty_file: bool,
    releases: Vec<ExtractedRelease>,
    deployments: Vec<SourceDeployment>,
}

impl ParsedInput {
    pub(crate) fn read(files: &[(String, Vec<u8>)], options: &Options) -> Result<Self, Error> {
        let mut input = Self::default();
        for (name, bytes) in files {
            let documents = parse::file(name, bytes, &mut input.warnings)?;
            if documents.is_empty() && bytes.trim_ascii().is_empty() {
                input.has_empty_file = true;
                input.warnings.push(format!(
                    "Check why {name} is empty. If a command such as `helm get values` failed, import again."
                ));
            }
            input.documents.extend(documents);
        }
        let layers = input.collect_objects();
        let plain = layers
            .iter()
            .fold(InputKey::default(), |values, layer| values.merged(layer));
        let mut unwrapper = ReleaseExtractor {
            objects: &input.objects,
            plain: &plain,
            plain_count: layers.len(),
            warnings: &mut input.warnings,
        };
        for object in &input.objects {
            input.releases.extend(unwrapper.releases(object)?);
        }
        if input.releases.is_empty() && (plain.is_given() || input.objects.is_empty()) {
            input.releases.push(ExtractedRelease {
                values: plain,
                ..ExtractedRelease::default()
            });
        }
        input.deployments = input
            .releases
            .iter()
            .flat_map(|release| detect::deployments(release, options))
            .collect();
        if input.deployments.is_empty() {
            for layer in layers {
                layer.unsupported("not recognized as values, a Kubernetes object or definitions");
            }
        }
        input.collect_resources();
        input.deployments.sort_by_key(SourceDeployment::is_disabled);
        let ids: Vec<_> = input.deployments.iter().map(|one| one.id.clone()).collect();
        for deployment in &mut input.deployments {
            if !deployment.namespace.is_empty()
                && ids.iter().filter(|id| **id == deployment.id).count() > 1
            {
                deployment.id = format!("{}/{}", deployment.namespace, deployment.id);
            }
        }
        Ok(input)
    }

    /// Fills `objects`, and returns the remaining documents, which are Helm values files.
    fn collect_objects(&mut self) -> Vec<InputKey> {
        let mut plain = Vec::new();
        let mut known: HashMap<_, usize> = HashMap::new();
        for document in &self.documents {
            let is_list = document.child("kind").text().ends_with("List");
            for object in if is_list {
                document.child("items").items()
            } else {
                vec![document.clone()]
            } {
                if object.child("kind").is_given() && object.at("apiVersion metadata").is_given() {
                    let identity = ["kind", "metadata.namespace", "metadata.name"]
                        .map(|path| object.at(path).text());
                    let index = *known.entry(identity).or_insert(self.objects.len());
                    match self.objects.get_mut(index) {
                        Some(base) => *base = base.merged(&object),
                        None => self.objects.push(object),
                    }
                } else if is_definitions(&object)
                    || object.child(CONFIGURATION).is_given()
                    || object.at("helmCharts releases").value().is_array()
                {
                    self.objects.push(object);
                } else {
                    plain.push(object);
                }
            }
        }
        plain
    }

    fn collect_resources(&mut self) {
        let has_values = self.deployments.iter().any(|one| one.source.is_rabbitmq());
        let mut add = |object: &InputKey, source, kind: &str, root| {
            let name = object.at("metadata.name").text();
            self.deployments.push(SourceDeployment {
                source,
                id: format!("{kind}/{name}").trim_end_matches('/').to_owned(),
                root,
                name,
                namespace: namespace_of(object),
                alias: kind.to_owned(),
                chart_version: InputKey::default(),
                is_ambiguous: false,
                is_product_assumed: false,
                is_subchart: false,
            });
        };
        for (group, kinds, source) in detect::RESOURCES {
            for kind in kinds.split(' ') {
                for object in &self.objects {
                    if object.child("kind").is(kind)
                        && (!object.child("apiVersion").is_given()
                            || is_one_of(&object.child("apiVersion").text(), group))
                    {
                        add(object, *source, kind, object.child("spec"));
                    }
                }
            }
        }
        let texts: Vec<_> = self
            .objects
            .iter()
            .flat_map(|object| object.at("stringData data").fields())
            .collect();
        for (_, text) in texts {
            if let Ok(value) = serde_json::from_str::<serde_json::Value>(&text.text())
                && is_definitions(&InputKey::implied(value.clone()))
            {
                self.objects.push(text.parsed(value));
            }
        }
        for object in self.objects.iter().filter(|object| is_definitions(object)) {
            add(
                object,
                SourceFormat::RabbitmqDefinitions,
                "definitions",
                object.clone(),
            );
        }
        if let Some(file) = self
            .objects
            .iter()
            .find(|object| has_directives(&object.child(CONFIGURATION)))
        {
            add(file, SourceFormat::RedisConf, "conf", InputKey::default());
        }
        // Resources of the RabbitMQ Messaging Topology Operator are imported with their cluster if
        // it is in the input. Otherwise they are imported on their own.
        let mut clusters: Vec<_> = self
            .objects
            .iter()
            .filter(|object| object.child("kind").is("RabbitmqCluster"))
            .map(ClusterReference::defined_by)
            .collect();
        for cluster in self.objects.iter().filter_map(ClusterReference::of) {
            if !has_values && !clusters.iter().any(|known| known.may_be(&cluster)) {
                add(
                    &InputKey::implied(
                        serde_json::json!({"metadata": {"name": cluster.name, "namespace": cluster.namespace}}),
                    ),
                    SourceFormat::TopologyOperator,
                    "topology",
                    InputKey::default(),
                );
                clusters.push(cluster);
            }
        }
    }

    /// Selects the first deployment that matches `--from` and `--key`.
    pub(crate) fn select(&self, options: &Options) -> Result<&SourceDeployment, Error> {
        ensure!(!self.deployments.is_empty(), UndetectedSnafu);
        let selected = self
            .deployments
            .iter()
            .find(|one| is_selected(one, options))
            .with_context(|| {
                let found = self.deployments.iter().map(|one| {
                    format!("{} {}", one.source.name(), printable(&one.id))
                        .trim_end()
                        .to_owned()
                });
                NoMatchSnafu {
                    found: found.collect::<Vec<_>>().join(", "),
                }
            })?;
        let own = self
            .releases
            .iter()
            .filter(|release| release.name == selected.name && selected.id.contains(&release.id))
            .filter(|release| release.namespace == selected.namespace);
        for (key, reason) in own.flat_map(|release| &release.unread) {
            key.unsupported(reason);
        }
        Ok(selected)
    }

    /// Records a report status for the input keys that do not belong to the imported release or
    /// resource.
    pub(crate) fn finish(&self, options: &Options) {
        for other in &self.deployments {
            let note = format!(
                "belongs to another deployment; import each with --key, this one with --key {}",
                printable(&other.id)
            );
            if is_selected(other, options) && !other.is_disabled() {
                other.root.unsupported(&note);
            }
            other.root.not_needed(&note);
        }
        for release in &self.releases {
            release.values.not_needed("belongs to another chart");
        }
        for object in &self.objects {
            object.child("status").not_needed("observed state");
            for name in ["apiVersion", "kind", "metadata"] {
                object
                    .child(name)
                    .not_needed("describes the source's object");
            }
            let kind = object.child("kind").text();
            if object.at("metadata.ownerReferences").is_given() {
                object.not_needed("created by a controller");
            } else if is_one_of(&kind, "Helm* Application* *Repository Kustomization")
                || kind.is_empty()
            {
                object.not_needed("configures the deployment tool");
            } else if kind == "PodDisruptionBudget" {
                object.changed("the chart creates its own PodDisruptionBudget");
            } else if options.key.is_some() {
                object.not_needed("not selected by --key");
            } else if let Some(cluster) = ClusterReference::of(object) {
                let mut all = self.deployments.iter();
                let own = all.find(|one| one.source.is_rabbitmq() && cluster.is(one));
                object.unsupported(&own.map_or_else(
                    || "belongs to another cluster; import it separately".to_owned(),
                    |own| {
                        format!(
                            "belongs to another cluster; import it with --key {}",
                            printable(&own.id)
                        )
                    },
                ));
            } else if is_one_of(&kind, "Service Ingress *Route *Monitor NetworkPolicy") {
                object.unsupported(
                    "a separate object; if it targets the source, point it to the new release",
                );
            }
        }
        for document in &self.documents {
            document.not_needed("not part of the deployment's configuration");
        }
    }
}

fn is_selected(deployment: &SourceDeployment, options: &Options) -> bool {
    let id = format!("/{}/", deployment.id).to_lowercase();
    let namespace = format!("{}/", deployment.namespace);
    let is_named = |key: &str| id.contains(&format!("/{key}/"));
    options
        .from
        .is_none_or(|source| source == deployment.source)
        && options.key.as_ref().is_none_or(|key| {
            let key = key.to_lowercase();
            is_named(&key) || key.strip_prefix(&namespace).is_some_and(is_named)
        })
}
