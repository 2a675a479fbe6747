//! Extracts Helm releases from Flux, Argo CD, k3s, kustomize and helmfile documents.

use super::parse::embedded;
use crate::deployment::{namespace_of, resolve};
use crate::error::Error;
use crate::key::InputKey;

/// A Helm release that was found in the input: its chart and its merged values.
#[derive(Default)]
pub(super) struct ExtractedRelease {
    pub id: String,
    pub name: String,
    pub namespace: String,
    pub chart: String,
    /// The name or URL of the chart's repository.
    pub repository: String,
    pub version: InputKey,
    pub values: InputKey,
    /// Keys that affect the release but cannot be evaluated, with the reason.
    pub unread: Vec<(InputKey, &'static str)>,
}

const MISSING: &str = "these values are not in the input; pass them as another file, or import the output of `helm get values`";
const PATCHES: &str = "patches target the source's manifests; see docs/platform/post-render.md";

/// Extracts Helm releases from wrappers such as Flux and Argo CD resources, and resolves their
/// references against the rest of the input.
pub(super) struct ReleaseExtractor<'a> {
    pub objects: &'a [InputKey],
    /// The merged plain values files of the input. They stand in for the values files that a Flux,
    /// Argo CD or similar resource references.
    pub plain: &'a InputKey,
    pub plain_count: usize,
    pub warnings: &'a mut Vec<String>,
}

impl ReleaseExtractor<'_> {
    pub(crate) fn releases(&mut self, object: &InputKey) -> Result<Vec<ExtractedRelease>, Error> {
        let spec = object.at("spec.template.spec spec");
        match object.child("kind").text().as_str() {
            "HelmRelease" | "HelmChart" => Ok(vec![self.flux(object, &spec)?]),
            "Application" | "ApplicationSet" => {
                let mut sources = spec.child("sources").items();
                sources.push(spec.child("source"));
                sources.retain(|source| source.at("chart helm").is_given());
                sources
                    .iter()
                    .map(|source| self.argo(object, &spec, source))
                    .collect()
            }
            _ => object
                .at("helmCharts releases")
                .items()
                .iter()
                .map(|entry| self.listed(object, entry))
                .collect(),
        }
    }

    fn flux(&mut self, object: &InputKey, spec: &InputKey) -> Result<ExtractedRelease, Error> {
        let name = object.at("metadata.name").text();
        let target = spec.child("targetNamespace").text();
        let is_prefixed = !target.is_empty() && object.child("kind").is("HelmRelease");
        let mut release = ExtractedRelease {
            id: format!("{}/{name}", object.child("kind").text()),
            name: spec
                .child("releaseName")
                .or(if is_prefixed {
                    format!("{target}-{name}")
                } else {
                    name
                })
                .text(),
            namespace: object.at("spec.targetNamespace metadata.namespace").text(),
            chart: spec
                .at("chart.spec.chart chart.name chartRef.name chart")
                .text(),
            repository: {
                let name = spec.at("chart.spec.sourceRef.name repo chart.repository");
                self.object("HelmRepository", &spec.at("chart.spec.sourceRef"), object)
                    .at("spec.url")
                    .or(name.text())
                    .text()
            },
            version: spec.at("chart.spec.version chart.version version"),
            values: self.plain.clone(),
            unread: vec![(spec.child("postRenderers"), PATCHES)],
        };
        let repository = self.object("OCIRepository", &spec.child("chartRef"), object);
        if repository.is_given() {
            release.chart = repository.at("spec.url").text();
            release.version = repository.at("spec.ref.tag spec.ref.semver");
        }
        let mut files = spec.at("chart.spec.valuesFiles valuesSecrets").items();
        let mut targeted = Vec::new();
        for reference in spec.child("valuesFrom").items() {
            let data = self.object(&reference.child("kind").text(), &reference, object);
            let data = data.child(if reference.child("kind").is("Secret") {
                "stringData"
            } else {
                "data"
            });
            let content = data.child(&reference.child("valuesKey").or("values.yaml").text());
            let path = reference.child("targetPath");
            if path.is_empty() && content.is_given() {
                release.values = release.values.merged(&embedded(&content, self.warnings)?);
            } else if path.is_empty() {
                files.push(reference);
            } else if content.is_given() {
                targeted.push((path.text(), content));
            } else {
                // The referenced value is not in the input, so use a placeholder. The mapping
                // tables treat it like any other unresolved placeholder. If it stands for a
                // password, the import does not need the value.
                targeted.push((path.text(), path.parsed("${valuesFrom}".into())));
            }
        }
        // In k3s, the HelmChartConfig of the same name overrides the values of a HelmChart.
        let mut overrides = InputKey::default();
        if object.child("kind").is("HelmChart") {
            overrides = self
                .object("HelmChartConfig", &object.child("metadata"), object)
                .child("spec");
        }
        files.extend(overrides.child("valuesSecrets").items());
        self.require(&mut release, files);
        for layer in [spec, &overrides] {
            for name in ["valuesContent", "values"] {
                release.values = release
                    .values
                    .merged(&embedded(&layer.child(name), self.warnings)?);
            }
        }
        // Apply the `valuesFrom` references that have a `targetPath` last, because they override
        // even the inline values.
        for (path, value) in targeted.into_iter().chain(spec.child("set").fields()) {
            release.set(&path, &typed(&value));
        }
        Ok(release)
    }

    fn argo(
        &mut self,
        object: &InputKey,
        spec: &InputKey,
        source: &InputKey,
    ) -> Result<ExtractedRelease, Error> {
        let (helm, name) = (source.child("helm"), object.at("metadata.name").text());
        let is_packaged =
            source.child("chart").is_given() || source.child("repoURL").text().starts_with("oci:");
        let mut release = ExtractedRelease {
            id: format!("{}/{name}", object.child("kind").text()),
            name: helm.child("releaseName").or(name).text(),
            namespace: spec.at("destination.namespace").text(),
            chart: source
                .at(if is_packaged { "chart repoURL" } else { "path" })
                .text(),
            repository: source.child("repoURL").text(),
            version: if is_packaged {
                source.child("targetRevision")
            } else {
                InputKey::default()
            },
            // Argo CD ignores `values` if there is a `valuesObject`.
            values: self
                .plain
                .merged(&embedded(&helm.at("valuesObject values"), self.warnings)?),
            unread: vec![(helm.child("fileParameters"), MISSING)],
        };
        let mut files = helm.child("valueFiles").items();
        files.retain(|file| !(is_packaged && file.is("values.yaml")));
        self.require(&mut release, files);
        release.set_all(&helm.child("parameters"), false);
        Ok(release)
    }

    /// Reads a release from an entry of kustomize's `helmCharts` or helmfile's `releases`. In both, the file's top-level
    /// namespace overrides that of the entry.
    fn listed(&mut self, object: &InputKey, entry: &InputKey) -> Result<ExtractedRelease, Error> {
        let name = entry.at("releaseName name").text();
        let mut release = ExtractedRelease {
            id: format!("release/{name}"),
            name,
            namespace: object
                .child("namespace")
                .or(entry.child("namespace").text())
                .text(),
            chart: entry.at("chart name").text(),
            repository: entry.child("repo").text(),
            version: entry.child("version"),
            values: self
                .plain
                .merged(&embedded(&entry.child("valuesInline"), self.warnings)?),
            unread: vec![
                (entry.child("jsonPatches"), PATCHES),
                (entry.child("strategicMergePatches"), PATCHES),
            ],
        };
        let layers = ["values", "secrets", "additionalValuesFiles"]
            .into_iter()
            .flat_map(|name| entry.child(name).items());
        let (inline, files): (Vec<_>, Vec<_>) = layers
            .chain([entry.child("valuesFile")])
            .filter(InputKey::is_given)
            .partition(|layer| layer.value().is_object());
        release.values = inline
            .iter()
            .fold(release.values, |values, layer| values.merged(layer));
        self.require(&mut release, files);
        release.set_all(&entry.child("set"), false);
        release.set_all(&entry.child("setString"), true);
        Ok(release)
    }

    fn require(&self, release: &mut ExtractedRelease, files: Vec<InputKey>) {
        if files.len() > self.plain_count {
            release
                .unread
                .extend(files.into_iter().map(|file| (file, MISSING)));
        }
    }

    /// The object that a reference in `owner` names. It is in the owner's namespace, unless the reference states another.
    fn object(&self, kind: &str, reference: &InputKey, owner: &InputKey) -> InputKey {
        let namespace = reference.child("namespace").or(namespace_of(owner));
        let name = reference.child("name").text();
        resolve(self.objects, kind, &name, &namespace.text())
    }
}

/// The value of a `--set` parameter, where `false` is a Boolean and not a string.
fn typed(value: &InputKey) -> InputKey {
    if value.value().is_string() && value.text().eq_ignore_ascii_case("false") {
        value.parsed(false.into())
    } else {
        value.clone()
    }
}

impl ExtractedRelease {
    fn set_all(&mut self, parameters: &InputKey, are_strings: bool) {
        for parameter in parameters.items() {
            let value = parameter.at("value values");
            let is_string = are_strings || parameter.child("forceString").is("true");
            let value = match value.value().as_bool() {
                Some(switch) if is_string => value.parsed(switch.to_string().into()),
                _ if is_string => value,
                _ => typed(&value),
            };
            self.set(&parameter.child("name").text(), &value);
        }
    }

    /// Applies one `--set` parameter, in which `\.` is a literal dot.
    fn set(&mut self, path: &str, value: &InputKey) {
        if path.contains('[') {
            self.unread.push((value.clone(), "list indexes in parameters are not evaluated; import the output of `helm get values`"));
            return;
        }
        let path = path.replace("\\.", "\0");
        let layer = path.rsplitn(32, '.').fold(value.clone(), |key, name| {
            key.nested(&name.replace('\0', "."))
        });
        self.values = self.values.merged(&layer);
    }
}
