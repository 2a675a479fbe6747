//! A Helm revision, as Helm has stored it or as a dry run has planned it.

use std::env;
use std::io::Read;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use flate2::read::GzDecoder;
use midships_generate::read_yaml;
use midships_model::input::HookInput;
use serde_json::Value;

use super::tools::{ClusterCommandBuilder, json, problem, text};
use crate::commands::Error;

/// JSON pointers to the hook image and the console image in a chart's values.
pub(crate) const OWN_IMAGES: [&str; 2] = ["/hook/image", "/console/image"];

/// Helm's record of one revision, with its manifests parsed.
pub(crate) struct Revision {
    /// The chart, the supplied values in `config`, and the manifests as text.
    pub record: Value,
    /// The objects that Helm applies.
    pub objects: Vec<Value>,
    /// The objects of all Helm hooks.
    pub hooks: Vec<Value>,
}

impl Revision {
    /// Parses the manifests of a record.
    pub(crate) fn new(record: Value) -> Result<Self, Error> {
        let parse = |owner: &Value| match read_yaml(text(owner, "/manifest")) {
            Ok((objects, _)) => Ok(objects
                .into_iter()
                .filter(Value::is_object)
                .collect::<Vec<_>>()),
            Err(finding) => Err(problem(format!(
                "unable to parse the release's manifests: {finding}; use Helm itself"
            ))),
        };
        let mut hooks = Vec::new();
        for hook in record["hooks"].as_array().into_iter().flatten() {
            hooks.extend(parse(hook)?);
        }
        Ok(Self {
            objects: parse(&record)?,
            hooks,
            record,
        })
    }

    /// Reads a revision from Helm's Secret or ConfigMap. No Helm command prints the stored chart.
    pub(crate) fn stored(
        tools: &ClusterCommandBuilder,
        name: &str,
        number: &Value,
    ) -> Result<Self, Error> {
        let (kind, encodings) = match env::var("HELM_DRIVER").unwrap_or_default().as_str() {
            "" | "secret" | "secrets" => ("secret", 2),
            "configmap" | "configmaps" => ("configmap", 1),
            other => {
                return Err(problem(format!(
                    "HELM_DRIVER: cannot read releases from {other}; use `helm upgrade`"
                )));
            }
        };
        let object = format!("{kind}/sh.helm.release.v1.{name}.v{number}");
        let stored = json(tools.kubectl().args(["get", &object, "--output=json"]))?;
        let decode = || {
            let mut bytes = text(&stored, "/data/release").as_bytes().to_vec();
            for _ in 0..encodings {
                bytes = BASE64_STANDARD.decode(bytes).ok()?;
            }
            let mut record = Vec::new();
            GzDecoder::new(bytes.as_slice())
                .read_to_end(&mut record)
                .ok()?;
            serde_json::from_slice(&record).ok()
        };
        Self::new(decode().ok_or_else(|| {
            problem(format!(
                "{object} is not a Helm release; use `helm upgrade`"
            ))
        })?)
    }

    /// The values that the user has supplied.
    pub(crate) fn supplied(&self) -> &Value {
        &self.record["config"]
    }

    /// The chart's name.
    pub(crate) fn chart(&self) -> &str {
        text(&self.record, "/chart/metadata/name")
    }

    /// The chart's version.
    pub(crate) fn version(&self) -> &str {
        text(&self.record, "/chart/metadata/version")
    }

    /// The input of the hook Jobs, unless the chart has none or is too new for this program.
    pub(crate) fn input(&self) -> Option<HookInput> {
        self.objects.iter().chain(&self.hooks).find_map(hook_input)
    }

    /// The input of the hook Jobs of each subchart that has servers.
    pub(crate) fn inputs(&self) -> Vec<HookInput> {
        self.objects.iter().filter_map(hook_input).collect()
    }

    /// The revision's number.
    pub(crate) fn number(&self) -> &Value {
        &self.record["version"]
    }

    /// Whether the chart has subcharts, which Helm does not store.
    pub(crate) fn has_subcharts(&self) -> bool {
        let source = format!("# Source: {}/charts/", self.chart());
        let dependencies = self.record["chart"]["metadata"]["dependencies"].as_array();
        dependencies.is_some_and(|list| !list.is_empty())
            || text(&self.record, "/manifest").contains(&source)
    }

    /// Whether midships has generated the chart, or one of its subcharts. Other projects have charts named redis or rabbitmq too.
    pub(crate) fn is_generated(&self) -> bool {
        let mut objects = self.objects.iter().chain(&self.hooks);
        objects.any(|object| object["metadata"]["labels"]["midships/cluster"].is_string())
            || OWN_IMAGES
                .iter()
                .any(|at| self.record["chart"]["values"].pointer(at).is_some())
    }

    /// The Jobs among the hooks.
    pub(crate) fn jobs(&self) -> impl Iterator<Item = &Value> {
        self.hooks.iter().filter(|hook| hook["kind"] == "Job")
    }

    /// The names of the hook Jobs.
    pub(crate) fn hook_jobs(&self) -> Vec<String> {
        self.jobs()
            .map(|job| text(job, "/metadata/name").to_owned())
            .collect()
    }
}

/// Reads the input of the hook Jobs from an object, if it is their ConfigMap.
pub(crate) fn hook_input(object: &Value) -> Option<HookInput> {
    HookInput::read(&|key| object["data"][key].as_str().map(str::to_owned)).ok()
}
