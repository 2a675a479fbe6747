//! Reads the hook's input from its mounted or its applied ConfigMap, and validates the values.

use std::collections::BTreeMap;
use std::path::Path;

use midships_engine::journal::hash;
use midships_engine::remedy::Remedy::Upgrade;
use midships_engine::step::Problem;
use midships_model::desired::{ANNOTATION, DesiredRelease};
use midships_model::input::{self, DESIRED, HookInput, Keys, RenderTimeInput};
use midships_model::model::{ChartModel, ChartValues};
use midships_model::rules::HelmRelease;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use snafu::{ResultExt, Snafu, ensure};

use super::namespace;
use crate::output::failure::Failure;

/// Why a desired state cannot be used.
#[derive(Debug, Snafu)]
pub(crate) enum Error {
    /// The file cannot be read.
    #[snafu(display(
        "{path}: cannot read the file: {source}; pass the path of desired.json with --desired"
    ))]
    Unread {
        /// The path of `desired.json`.
        path: String,
        /// The I/O error.
        source: std::io::Error,
    },
    /// The file is empty. A manually started Job gets it from a pod annotation, which is missing.
    #[snafu(display(
        "{path}: the file is empty because the Job's pod has no annotation `{ANNOTATION}`"
    ))]
    Absent {
        /// The path of `desired.json`.
        path: String,
    },
    /// The file is not in a format that this version supports.
    #[snafu(display("{path}: {source}"))]
    Invalid {
        /// The path of `desired.json`.
        path: String,
        /// The parse error.
        source: input::Error,
    },
    /// The file names a chart that this version does not support.
    #[snafu(display(
        "{path}: chart is {found}; supported charts: `{}`", known.join("`, `")
    ))]
    UnknownChart {
        /// The path of `desired.json`.
        path: String,
        /// The chart name in the file, as JSON.
        found: String,
        /// The names of the supported charts.
        known: Vec<&'static str>,
    },
    /// The values do not match the fields of the chart's model.
    #[snafu(display("{path}: the values do not match this version of midships-hook: {source}"))]
    Unfit {
        /// The path of `desired.json`.
        path: String,
        /// The deserialization error.
        source: serde_json::Error,
    },
    /// The pod was copied from a release in another namespace.
    #[snafu(display("{}: {}; {}", problem.object, problem.why, problem.remedy))]
    Copied {
        /// The refusal, which names both namespaces.
        problem: Problem,
    },
    /// The values violate the chart's cross-field rules.
    #[snafu(display("{path}: {findings}"))]
    Broken {
        /// The path of `desired.json`.
        path: String,
        /// The violations, separated by semicolons.
        findings: String,
    },
}

impl Error {
    /// Converts the error to a refusal. Returns `None` for a usage error.
    pub(crate) fn problem(&self) -> Option<Problem> {
        let remedy = match self {
            Self::Unread { .. } => return None,
            Self::Copied { problem } => return Some(problem.clone()),
            Self::Absent { .. } => {
                "start the transfer from the console, or install the rocketmq-topic-transfer chart"
            }
            Self::Invalid {
                source: input::Error::NotJson { .. },
                ..
            }
            | Self::UnknownChart { .. } => "use the desired.json rendered by the chart",
            Self::Invalid { .. } | Self::Unfit { .. } => {
                "set `hook.image` to the same midships version as the chart"
            }
            Self::Broken { .. } => &format!("correct these values and {Upgrade} again"),
        };
        Some(Problem {
            object: "desired state".to_owned(),
            why: self.to_string(),
            remedy: remedy.to_owned(),
        })
    }
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        error
            .problem()
            .map_or_else(|| Self::Usage(error.to_string()), Self::Refused)
    }
}

/// A `desired.json` in a supported format, whose values are not validated yet.
#[derive(Clone, Debug)]
pub(crate) struct DesiredFile {
    path: String,
    /// The names and the values.
    pub desired: DesiredRelease<Value>,
    /// The hash of `desired.json` as it was read.
    pub digest: String,
    /// The Helm revision, if known.
    pub revision: Option<u64>,
    /// The facts about the release that the chart's templates computed at render time.
    pub rendering: RenderTimeInput,
}

impl DesiredFile {
    /// Whether the servers have a certificate, which their Jobs then mount.
    pub(crate) fn has_tls(&self) -> bool {
        self.desired.view().has_tls()
    }

    /// Reads `desired.json` and the other keys of its mounted ConfigMap.
    pub(crate) fn read(path: &Path) -> Result<Self, Error> {
        let name = path.display().to_string();
        let text = std::fs::read(path).context(UnreadSnafu { path: &name })?;
        let file = Self::parse(&name, &|key| match key {
            DESIRED => Some(String::from_utf8_lossy(&text).into_owned()),
            _ => std::fs::read_to_string(path.with_file_name(key)).ok(),
        })?;
        // Check the namespace only if the file is mounted from this pod's own namespace. The
        // kubelet creates the link `..data` in the volumes that it projects, so the link shows
        // that.
        if path.with_file_name("..data").exists() {
            namespace::check(&file.desired.namespace, namespace::own().as_deref())
                .map_err(|problem| Error::Copied { problem })?;
        }
        Ok(file)
    }

    /// Reads the data of a ConfigMap from the API server, unless it has no `desired.json`.
    pub(crate) fn applied(
        name: &str,
        data: &BTreeMap<String, String>,
    ) -> Result<Option<Self>, Error> {
        data.contains_key(DESIRED)
            .then(|| Self::parse(name, &|key| data.get(key).cloned()))
            .transpose()
    }

    /// Parses the keys of the hook's ConfigMap. `path` is only used in messages.
    fn parse(path: &str, key: Keys<'_>) -> Result<Self, Error> {
        let input = match HookInput::read(key) {
            Err(input::Error::Empty) => return AbsentSnafu { path }.fail(),
            read => read.context(InvalidSnafu { path })?,
        };
        Ok(Self {
            path: path.to_owned(),
            desired: input.desired,
            digest: hash(&input.text),
            revision: input.revision,
            rendering: input.rendering,
        })
    }

    /// The values, before validation.
    pub(crate) fn values(&self) -> &Value {
        &self.desired.values
    }

    /// Replaces the value at a JSON pointer, if it exists.
    pub(crate) fn set(&mut self, pointer: &str, value: Value) {
        if let Some(field) = self.desired.values.pointer_mut(pointer) {
            *field = value;
        }
    }

    /// The chart name.
    pub(crate) fn chart(&self) -> &str {
        &self.desired.chart
    }

    /// Deserializes the values and checks the chart's rules.
    pub(crate) fn typed<V: ChartValues>(&self) -> Result<DesiredRelease<V>, Error>
    where
        DesiredRelease<V>: DeserializeOwned,
    {
        if self.chart() != V::CHART {
            return Err(self.unknown_chart(vec![V::CHART]));
        }
        let (path, desired) = (&self.path, &self.desired);
        let typed = serde_json::from_value(json!(desired)).context(UnfitSnafu { path })?;
        let release = HelmRelease {
            name: desired.release.clone(),
            namespace: desired.namespace.clone(),
        };
        // Validate the release name only if the object names derive from it. Otherwise the chart has already checked them.
        let is_named =
            midships_model::model::full_name(V::CHART, &release.name) == desired.full_name;
        let check =
            |it| ChartModel::of::<V>().check(&desired.values, is_named.then_some(&release), it);
        let findings = midships_model::charts::description(V::CHART)
            .into_iter()
            .flat_map(check);
        let findings = findings
            .map(|it| it.to_string())
            .collect::<Vec<_>>()
            .join("; ");
        ensure!(findings.is_empty(), BrokenSnafu { path, findings });
        Ok(typed)
    }

    /// The error for a chart that is not one of `known`.
    pub(crate) fn unknown_chart(&self, known: Vec<&'static str>) -> Error {
        Error::UnknownChart {
            path: self.path.clone(),
            found: json!(self.chart()).to_string(),
            known,
        }
    }
}

/// Whether the chart was rendered without access to a cluster, as Argo CD renders it. There is then
/// no Helm release, and Helm's `lookup` function found nothing.
pub(crate) fn is_offline() -> bool {
    std::env::var_os("MIDSHIPS_RENDERED_OFFLINE").is_some()
}

#[cfg(test)]
pub(crate) mod tests {
    use midships_model::{rocketmq, rocketmq_topic_transfer};

    use super::*;

    fn parse_rocketmq(path: &str, text: &[u8]) -> Result<rocketmq::Desired, Error> {
        DesiredFile::parse(path, &|key| {
            (key == DESIRED).then(|| String::from_utf8_lossy(text).into_owned())
        })?
        .typed()
    }

    /// The desired state of a release with the chart's defaults.
    pub(crate) fn document() -> Value {
        json!({
            "format": 1, "chart": "rocketmq", "chartVersion": "0.1.0", "release": "orders", "namespace": "shop",
            "fullName": "orders-rocketmq", "templates": {"broker": "b"}, "values": rocketmq::Values::default()
        })
    }

    fn refusal(document: &Value) -> String {
        let error = parse_rocketmq("desired.json", document.to_string().as_bytes()).unwrap_err();
        assert!(error.problem().is_some());
        error.to_string()
    }

    #[test]
    fn the_charts_defaults_are_read_with_or_without_helms_global() {
        let mut document = document();
        let read = parse_rocketmq("desired.json", document.to_string().as_bytes()).unwrap();
        assert_eq!(read.values, rocketmq::Values::default());
        document["values"]["global"] = json!({"imageRegistry": "x"});
        assert_eq!(
            parse_rocketmq("desired.json", document.to_string().as_bytes()).unwrap(),
            read
        );
    }

    #[test]
    fn what_this_version_does_not_know_is_refused_with_its_name() {
        let changed = |pointer: &str, value: Value| {
            let mut document = document();
            *document.pointer_mut(pointer).unwrap() = value;
            refusal(&document)
        };
        assert!(changed("/format", json!(2)).contains("format is 2"));
        assert!(changed("/chart", json!("redis")).contains("chart is \"redis\""));
        assert!(changed("/values/nameServers/count", json!(-1)).contains("-1"));
        assert!(changed("/values/nameServers", json!({"counts": 1})).contains("counts"));
        let mut missing = document();
        missing.as_object_mut().unwrap().remove("format");
        assert!(refusal(&missing).contains("format is null"));
        assert!(
            parse_rocketmq("desired.json", b"{")
                .unwrap_err()
                .problem()
                .is_some()
        );
    }

    #[test]
    fn a_broken_rule_is_refused_with_its_path() {
        let mut document = document();
        document["values"]["nameServers"]["heapMegabytes"] = json!(100_000);
        assert!(
            refusal(&document).contains("nameServers.heapMegabytes"),
            "{}",
            refusal(&document)
        );
    }

    #[test]
    fn a_file_that_cannot_be_read_is_a_matter_of_the_command_line() {
        let error = DesiredFile::read(Path::new("/nonexistent/desired.json")).unwrap_err();
        assert!(error.problem().is_none());
        assert!(
            error
                .to_string()
                .starts_with("/nonexistent/desired.json: cannot read the file")
        );
    }

    /// The desired state of a release that moves a topic.
    pub(crate) fn transfer_document() -> Value {
        let mut values = rocketmq_topic_transfer::Values::default();
        "orders".clone_into(&mut values.topic);
        "old".clone_into(&mut values.source.release);
        "new".clone_into(&mut values.target.release);
        json!({
            "format": 1, "chart": "rocketmq-topic-transfer", "chartVersion": "0.1.0", "release": "move",
            "namespace": "shop", "fullName": "move-rocketmq-topic-transfer", "templates": {}, "values": values
        })
    }

    /// A document as the file of revision 3.
    pub(crate) fn file(document: &Value) -> DesiredFile {
        DesiredFile::parse("desired.json", &|key| match key {
            DESIRED => Some(document.to_string()),
            "revision" => Some("3".to_owned()),
            _ => None,
        })
        .unwrap()
    }

    #[test]
    fn each_chart_is_read_as_its_own_and_no_other_one() {
        assert_eq!(file(&document()).revision, Some(3));
        file(&transfer_document())
            .typed::<rocketmq_topic_transfer::Values>()
            .unwrap();
        let told = refusal(&transfer_document());
        assert!(
            told.contains("chart is \"rocketmq-topic-transfer\"; supported charts: `rocketmq`")
        );
    }
}
