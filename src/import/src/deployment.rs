//! A Helm release or custom resource that was found in the input files, and the other input that is
//! needed to import it.

use snafu::ensure;

use crate::draft::ValuesDraft;
use crate::error::{Error, InvalidOptionSnafu};
use crate::key::InputKey;
use crate::options::{Options, SourceFormat};
use crate::version::{Product, Series, numbers};

/// A deployment that can be imported: the values of one Helm release, or one custom resource.
pub(crate) struct SourceDeployment {
    pub source: SourceFormat,
    /// The value of the `--key` option that selects this deployment.
    pub id: String,
    pub root: InputKey,
    /// The name of the release or resource.
    pub name: String,
    pub namespace: String,
    /// The name of the chart, or its alias in an umbrella chart.
    pub alias: String,
    pub chart_version: InputKey,
    /// Whether the detected chart is uncertain, because another chart also has all the keys that
    /// identified it.
    pub is_ambiguous: bool,
    /// Whether the chart was taken to be Valkey's rather than Redis's only because of key names
    /// such as `primary`.
    pub is_product_assumed: bool,
    /// Whether this release is a subchart. Its parent chart may then set defaults that the input
    /// does not show.
    pub is_subchart: bool,
}

impl SourceDeployment {
    pub(crate) fn is_disabled(&self) -> bool {
        self.root.at("enabled install deploy").boolean() == Some(false)
    }

    /// Entries for the import report that ask the user to confirm what was guessed about the input,
    /// such as its chart.
    pub(crate) fn confirmation_steps(&self) -> Vec<String> {
        let name = self.source.name();
        let other = self.source.bitnami_chart().filter(|_| self.is_ambiguous);
        let source = other.map(|other| {
            format!("Confirm that the source is {name}. cloudpirates-{other} has the same keys but other defaults; to choose, pass --from.")
        });
        let product = self.is_product_assumed.then(|| {
            "Confirm that the source runs Valkey. Only keys such as `primary` suggest it; for Redis, pass --from bitnami-redis.".to_owned()
        });
        let parent = self.is_subchart.then(|| {
            "The parent chart can have its own defaults for this subchart, such as a password or a master name. \
             If the input lacks them, import the output of `helm get values --all`.".to_owned()
        });
        source.into_iter().chain(product).chain(parent).collect()
    }
}

/// Whether two namespaces can be the same. An empty namespace matches any, because a manifest
/// without a namespace can be applied to any.
pub(crate) fn may_be_same(one: &str, other: &str) -> bool {
    one.is_empty() || other.is_empty() || one == other
}

pub(crate) fn namespace_of(object: &InputKey) -> String {
    object.at("metadata.namespace").text()
}

/// Resolves a reference from `namespace` to an object. An object in exactly that namespace is
/// preferred to one without a namespace.
pub(crate) fn resolve(objects: &[InputKey], kind: &str, name: &str, namespace: &str) -> InputKey {
    let candidates = objects.iter().filter(|object| {
        object.child("kind").is(kind)
            && object.at("metadata.name").is(name)
            && may_be_same(&namespace_of(object), namespace)
    });
    let closest = candidates.min_by_key(|object| namespace_of(object) != namespace);
    closest.cloned().unwrap_or_default()
}

/// The phrase that every report note must contain if it is about a referenced object that the input
/// lacks. The `protection` module searches for it, because the missing object could set a password.
pub(crate) const NOT_IN_INPUT: &str = "not in the input";

/// Everything that an import reads: the selected release or resource, the other objects in the
/// input files, and the options.
pub(crate) struct ImportContext<'a> {
    pub deployment: &'a SourceDeployment,
    pub objects: &'a [InputKey],
    pub options: &'a Options,
    /// The server version from `--source-version`, or empty.
    pub server_version: Vec<u32>,
    /// The chart version, or empty.
    pub chart_version: Vec<u32>,
}

/// Whether text is a Kubernetes name, and therefore safe in a suggested command.
pub(crate) fn is_name(text: &str) -> bool {
    text.starts_with(|c: char| c.is_ascii_alphanumeric())
        && text
            .chars()
            .all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || "-.".contains(c))
}

fn kubectl(namespace: &str) -> String {
    if is_name(namespace) {
        format!("kubectl -n {namespace}")
    } else {
        "kubectl".to_owned()
    }
}

impl<'a> ImportContext<'a> {
    pub(crate) fn new(
        deployment: &'a SourceDeployment,
        objects: &'a [InputKey],
        options: &'a Options,
    ) -> Result<Self, Error> {
        ensure!(
            options.release.as_deref().is_none_or(is_name),
            InvalidOptionSnafu {
                option: "--release",
                expected: "a Helm release name"
            }
        );
        let mut context = Self {
            deployment,
            objects,
            options,
            server_version: Vec::new(),
            chart_version: numbers(&deployment.chart_version.text()),
        };
        if let Some(text) = &options.source_version {
            let version = numbers(
                text.trim_start_matches(|c: char| c.is_ascii_alphabetic() || " -".contains(c)),
            );
            let is_server = match deployment.source {
                _ if text.starts_with("chart") => false,
                SourceFormat::RocketmqOperator => matches!(version[..], [4 | 5, ..]),
                SourceFormat::OtRedisOperator
                | SourceFormat::Spotahome
                | SourceFormat::RedisConf => [Product::Redis, Product::Valkey]
                    .iter()
                    .any(|product| product.series(&version).is_some()),
                source => Product::of(&format!("{} {}", source.name(), deployment.alias))
                    .series(&version)
                    .is_some(),
            };
            let is_chart = deployment.source.is_chart() && !version.is_empty();
            ensure!(
                is_server || is_chart,
                InvalidOptionSnafu {
                    option: "--source-version",
                    expected: "the version that the server reports, or a chart version such as chart-18.6.2"
                }
            );
            if is_server {
                context.server_version = version;
            } else {
                context.chart_version = version;
            }
        }
        Ok(context)
    }

    pub(crate) fn root(&self) -> &'a InputKey {
        &self.deployment.root
    }

    /// The name of the source's release or resource, if known.
    pub(crate) fn name(&self) -> Option<&'a str> {
        let release = self
            .options
            .release
            .as_deref()
            .filter(|_| self.deployment.source.is_chart());
        Some(release.unwrap_or(&self.deployment.name)).filter(|name| is_name(name))
    }

    /// Whether an object may be in the imported deployment's namespace: the namespaces are equal,
    /// or one of them is not stated.
    pub(crate) fn is_near(&self, object: &InputKey) -> bool {
        may_be_same(&self.deployment.namespace, &namespace_of(object))
    }

    /// The objects of a kind that can be in the deployment's namespace.
    pub(crate) fn all(&self, kind: &str) -> Vec<InputKey> {
        self.objects
            .iter()
            .filter(|object| object.child("kind").is(kind) && self.is_near(object))
            .cloned()
            .collect()
    }

    /// The data of the ConfigMap that an input key names. If the input lacks that ConfigMap, the
    /// key is reported as unsupported.
    pub(crate) fn config_map(&self, name: &InputKey) -> InputKey {
        let namespace = &self.deployment.namespace;
        let found = resolve(self.objects, "ConfigMap", &name.text(), namespace);
        if found.is_given() {
            name.not_needed("the content of the ConfigMap is imported");
        }
        name.unsupported(&format!(
            "the ConfigMap is {NOT_IN_INPUT}; pass its manifest as another file"
        ));
        found.child("data")
    }

    /// The start of a suggested `kubectl` command, with the imported deployment's namespace.
    pub(crate) fn kubectl(&self) -> String {
        kubectl(&self.deployment.namespace)
    }

    /// Adds a step to the report that asks the user to copy a Secret, because uninstalling the old
    /// deployment deletes it. Returns the name of the copy.
    pub(crate) fn copy_secret(&self, draft: &mut ValuesDraft, secret: &str) -> String {
        let copy = format!("{}-imported", secret.trim_start_matches("RELEASE-"));
        let command = self.copy_command(&self.deployment.namespace, secret, &copy);
        draft.step(format!(
            "Copy the source's Secret, which is deleted with the source:\n{command}"
        ));
        copy
    }

    /// Adds a report step that asks the user to copy a Secret from another namespace. Returns the name of the copy,
    /// which includes that namespace.
    pub(crate) fn fetch_secret(
        &self,
        draft: &mut ValuesDraft,
        namespace: &str,
        secret: &str,
    ) -> String {
        let copy = format!("{secret}.{namespace}");
        if is_name(&copy) {
            let command = self.copy_command(namespace, secret, &copy);
            draft.step(format!(
                "Copy a Secret into the release's namespace:\n{command}"
            ));
        }
        copy
    }

    fn copy_command(&self, namespace: &str, secret: &str, copy: &str) -> String {
        format!(
            "{} get secret {secret} -o json | jq '{{apiVersion, kind, type, data, metadata: {{name: \"{copy}\"}}}}' | {} create -f -",
            kubectl(namespace),
            self.kubectl()
        )
    }

    /// Sets `version` in the generated values. The imported server's version comes from
    /// `--source-version`, or else from `stated`, which was read from `key`, or else is `assumed`.
    /// Returns that major and minor version.
    pub(crate) fn set_version(
        &self,
        draft: &mut ValuesDraft,
        product: Product,
        key: &InputKey,
        stated: Option<Series>,
        assumed: Series,
    ) -> Series {
        let known = product.series(&self.server_version).or(stated);
        let series = known.unwrap_or(assumed);
        let offered = product.offered();
        let Some(&(chosen, name)) = offered
            .iter()
            .find(|row| row.0 >= series)
            .or(offered.last())
        else {
            return series;
        };
        let note = if known.is_none() {
            draft.step(format!("Check the server version. The input does not state it, so {name} is assumed; if it differs, import again with --source-version."));
            "assumed, because the input does not state the server version".to_owned()
        } else if chosen != series {
            format!(
                "the chart does not run {}.{}; the nearest series is {name}",
                series.0, series.1
            )
        } else if known != stated {
            "from --source-version".to_owned()
        } else {
            String::new()
        };
        if chosen < series {
            key.unsupported(&note);
        }
        draft.change("version", name, key, &note);
        series
    }
}
