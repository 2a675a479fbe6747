//! Gives each chart's named templates a unique prefix.
//!
//! Helm has one namespace for the named templates of an umbrella chart and all its subcharts, and
//! silently picks one definition of each name. So a name includes everything in which two charts
//! can differ: `redis@1.2.3.labels`, or `plan@2.0.0-5f3a9c1e.labels` with a digest.

use std::collections::BTreeSet;
use std::fmt::Write;

use sha2::{Digest, Sha256};

/// The file that defines unversioned aliases of the chart's named templates. Its path is deep
/// because Helm prefers the definition with the shortest path. The aliases then never override the
/// templates of an older chart, which has only unversioned names.
pub(crate) const ALIASES: &str = "templates/names/0/0/0/0/0/0/0/0/_aliases.tpl";

/// The name prefix of the validation rule templates, which are included by a computed name.
const RULES: &str = "rule.";

/// The named templates of one chart.
pub(crate) struct TemplateNamespace<'a> {
    base: &'a str,
    prefix: String,
    names: BTreeSet<String>,
}

impl<'a> TemplateNamespace<'a> {
    /// Collects the named templates in `templates` whose names start with `base`. Set `is_variant`
    /// if another chart with the same name and version can have different templates; the prefix
    /// then includes a digest.
    pub(crate) fn new<'t>(
        base: &'a str,
        (chart, version): (&str, &str),
        is_variant: bool,
        templates: impl Iterator<Item = &'t str>,
    ) -> Self {
        let (mut names, mut digest) = (BTreeSet::new(), Sha256::new());
        let definition = format!("define \"{base}.");
        for text in templates {
            digest.update(text);
            let defined = text.split(&definition).skip(1);
            names.extend(defined.filter_map(|rest| Some(rest.split_once('"')?.0.to_owned())));
        }
        let mut prefix = format!("{chart}@{version}");
        if is_variant {
            prefix = format!("{prefix}-{}", hex::encode(&digest.finalize()[..4]));
        }
        Self {
            base,
            prefix,
            names,
        }
    }

    /// Returns the template text with the chart's unique prefix on its named templates. Other
    /// strings, such as `"rabbitmq.conf"`, are unchanged.
    pub(crate) fn apply(&self, text: &str) -> String {
        let start = format!("\"{}.", self.base);
        let mut parts = text.split(&start);
        let mut renamed = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            let name = part.split_once('"').map_or("", |(name, _)| name);
            // Rename only template references, because a value that an offering fixes can contain
            // the same string.
            let is_reference = ["include", "define", "template", "print"]
                .iter()
                .any(|word| renamed.trim_end().ends_with(word));
            if is_reference && (name == RULES || self.names.contains(name)) {
                let _ = write!(renamed, "\"{}.{part}", self.prefix);
            } else {
                renamed.extend([&start, part]);
            }
        }
        renamed
    }

    fn public_names(&self) -> impl Iterator<Item = &str> {
        let names = self.names.iter().map(String::as_str);
        names.filter(|name| !name.starts_with(RULES))
    }

    /// Returns the content of the file that defines unversioned aliases of the chart's named
    /// templates ([`ALIASES`]).
    pub(crate) fn aliases(&self, chart: &str) -> String {
        let mut text =
            "{{/* The names without a version, for the templates of a parent chart. */}}\n"
                .to_owned();
        for name in self.public_names() {
            let _ = writeln!(
                text,
                "{{{{- define \"{chart}.{name}\" }}}}{{{{ include \"{}.{name}\" . }}}}{{{{ end }}}}",
                self.prefix
            );
        }
        text
    }

    /// Returns a regular expression and its replacement, which add the chart's unique prefix to the
    /// names of the templates that a manifest in `extraManifests` includes.
    pub(crate) fn rewrite(&self, chart: &str) -> [String; 2] {
        let names: Vec<String> = self.public_names().map(regex::escape).collect();
        [
            format!(
                r#"\b(include|template)\s+"(?:{chart}|{})\.({})""#,
                self.base,
                names.join("|")
            ),
            format!("${{1}} \"{}.${{2}}\"", self.prefix),
        ]
    }
}
