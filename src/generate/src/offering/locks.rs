//! Warns the author of an offering about locked (unchangeable) fields that users would need for a
//! recovery, and about settable fields that can bypass such a lock.

use midships_model::condition::at;
use midships_model::description::ChartDescription;
use midships_model::rules::Severity;
use serde_json::Value;

use super::constraints::given_bounds;
use super::file::OfferingFile;
use super::findings::FindingCollector;
use super::states::{FieldExposure, FieldExposureTable};

/// Each entry has a field, the fields that can bypass a lock on it, and how they do. `*` matches
/// any path prefix, and `@` stands for the prefix that `*` matched in the first field.
const BYPASSES: [(&str, &[&str], &str); 11] = [
    (
        "*.pod.antiAffinity",
        &["@.pod.affinity"],
        "replaces the anti-affinity",
    ),
    (
        "servers.antiAffinity",
        &["server.pod.affinity"],
        "replaces the anti-affinity",
    ),
    (
        "shards.antiAffinity",
        &["server.pod.affinity"],
        "replaces the anti-affinity",
    ),
    (
        "outside.type",
        &[
            "haproxy.service.type",
            "proxy.service.type",
            "ingress.enabled",
            "extraServices",
            "*.pod.hostNetwork",
        ],
        "exposes the servers in another way",
    ),
    (
        "imageRegistry",
        &["*.image.repository"],
        "can name another registry",
    ),
    (
        "version",
        &[
            "server.image.repository",
            "server.image.tag",
            "server.image.digest",
        ],
        "selects another image",
    ),
    (
        "*.storage.mode",
        &["@.pod.volumes", "server.pod.volumes"],
        "can mount any volume, such as a hostPath",
    ),
    ("*.storage.size", &["minimumVolumeSize"], "raises the size"),
    (
        "*.heapMegabytes",
        &["@.jvmOptions"],
        "can set another heap size",
    ),
    (
        "tls.secretName",
        &["tls.enforced"],
        "allows connections without TLS",
    ),
    (
        "accessControl.secretName",
        &["accessControl.enforced"],
        "turns off access control",
    ),
];

/// Returns the prefix of `path` that `*` matches in a pattern of [`BYPASSES`].
fn matched<'a>(pattern: &str, path: &'a str) -> Option<&'a str> {
    match pattern.strip_prefix('*') {
        Some(suffix) => path.strip_suffix(suffix),
        None => (pattern == path).then_some(""),
    }
}

/// Warns about each field that the offering locks although a recovery needs it, or whose lock
/// another field can bypass.
pub(super) fn check(
    file: &OfferingFile,
    base: &ChartDescription,
    states: &FieldExposureTable<'_>,
    findings: &mut FindingCollector,
) {
    let fields = base.fields();
    let is_open = |path: &str| match states.of(path) {
        Some(FieldExposure::Hidden) => true,
        Some(FieldExposure::Exposed(entry)) => entry.path != path || entry.choices.is_empty(),
        _ => false,
    };
    for field in &fields {
        let Some(steps) = place_of_limit(file, field.path) else {
            continue;
        };
        let steps: Vec<&str> = steps.iter().map(String::as_str).collect();
        let is_fixed = matches!(
            states.of(field.path),
            Some(FieldExposure::Locked(_) | FieldExposure::Sized(_))
        );
        if is_fixed && field.schema["x-recovery"] == true {
            findings.add(
                &steps,
                "offering-locks-recovery",
                format!("a lock on {}, which operators must set in some recoveries", field.path),
                "recovery fields that values can set".to_owned(),
                "move it to presets; with the lock, such a recovery needs a new version of the offering".to_owned(),
            );
            findings.set_severity(Severity::Warning);
        }
        for (pattern, others, how) in BYPASSES {
            let Some(start) = matched(pattern, field.path) else {
                continue;
            };
            let undoes = |path: &&str| {
                let mut others = others.iter().map(|other| other.replace('@', start));
                is_open(path) && others.any(|other| matched(&other, path).is_some())
            };
            let open: Vec<&str> = fields
                .iter()
                .map(|field| field.path)
                .filter(undoes)
                .collect();
            if !open.is_empty() {
                let open = open.join(", ");
                findings.add(
                    &steps,
                    "offering-open-lock",
                    format!(
                        "a limit on {}, but users can set {open}, which {how}",
                        field.path
                    ),
                    "limits that no open field undoes".to_owned(),
                    format!("lock {open} too"),
                );
                findings.set_severity(Severity::Warning);
            }
        }
    }
}

/// Returns the path in the offering file that locks or constrains a field explicitly.
fn place_of_limit(file: &OfferingFile, path: &str) -> Option<Vec<String>> {
    let mut excerpts = file.excerpts().into_iter();
    let set = excerpts.find(|(steps, excerpt)| {
        steps[0] != "presets" && at(&Value::Object((*excerpt).clone()), path).is_some()
    });
    if let Some((mut steps, _)) = set {
        steps.extend(path.split('.').map(str::to_owned));
        return Some(steps);
    }
    let mut exposed = file.exposed.iter();
    let index = exposed.position(|entry| {
        entry.path == path && given_bounds(entry).iter().any(|bound| *bound != "required")
    })?;
    Some(vec!["exposed".to_owned(), index.to_string()])
}
