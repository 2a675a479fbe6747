//! Schemas for Kubernetes types that the charts pass through. They list the top-level keys, so that a typo is refused instead of being
//! dropped by the API server.

use schemars::{Schema, SchemaGenerator, json_schema};
use serde_json::{Map, Value, json};

/// A string that can render to a manifest: it has a `kind` or a template action.
pub const MANIFEST_PATTERN: &str = r#"kind"?:|\{\{"#;

/// A mapping with a closed set of keys, given as space-separated names for each JSON type. It avoids `properties`, which would make the
/// field a group with a form control and a default for every key.
fn closed_mapping(keys: &[(&str, &str)]) -> Schema {
    let names: Vec<_> = keys
        .iter()
        .flat_map(|(_, names)| names.split(' '))
        .collect();
    let types = keys.iter().map(|(kind, names)| {
        let pattern = format!("^({})$", names.replace(' ', "|"));
        (pattern, json!({ "type": [kind, "null"] }))
    });
    let types: Map<String, Value> = types.collect();
    json_schema!({ "type": "object", "propertyNames": { "enum": names }, "patternProperties": types })
}

const PROFILES: &str = "appArmorProfile seLinuxOptions seccompProfile windowsOptions";

pub(super) fn pod_security_schema(_: &mut SchemaGenerator) -> Schema {
    closed_mapping(&[
        ("integer", "runAsUser runAsGroup fsGroup"),
        ("boolean", "runAsNonRoot"),
        (
            "string",
            "fsGroupChangePolicy seLinuxChangePolicy supplementalGroupsPolicy",
        ),
        ("array", "supplementalGroups sysctls"),
        ("object", PROFILES),
    ])
}

pub(super) fn container_security_schema(_: &mut SchemaGenerator) -> Schema {
    closed_mapping(&[
        ("integer", "runAsUser runAsGroup"),
        (
            "boolean",
            "runAsNonRoot allowPrivilegeEscalation privileged readOnlyRootFilesystem",
        ),
        ("string", "procMount"),
        ("object", "capabilities"),
        ("object", PROFILES),
    ])
}

pub(super) fn containers_schema(_: &mut SchemaGenerator) -> Schema {
    let mut container = closed_mapping(&[
        (
            "string",
            "name image imagePullPolicy restartPolicy workingDir",
        ),
        ("string", "terminationMessagePath terminationMessagePolicy"),
        ("array", "command args env envFrom ports volumeMounts"),
        ("array", "volumeDevices resizePolicy restartPolicyRules"),
        ("object", "resources securityContext lifecycle"),
        ("object", "livenessProbe readinessProbe startupProbe"),
        ("boolean", "stdin stdinOnce tty"),
    ])
    .to_value();
    container["required"] = json!(["name", "image"]);
    container["properties"] = json!({
        "name": {
            "type": "string", "pattern": "^[a-z0-9]([a-z0-9-]*[a-z0-9])?$", "maxLength": 63,
            "title": "Name", "description": "Container name.", "x-title-zh": "名称", "x-help-zh": "容器名称。"
        },
        "image": {
            "type": "string", "minLength": 1,
            "title": "Image", "description": "Full image reference.", "x-title-zh": "镜像", "x-help-zh": "完整的镜像引用。"
        }
    });
    json_schema!({ "type": "array", "items": container })
}

pub(super) fn manifests_schema(_: &mut SchemaGenerator) -> Schema {
    json_schema!({
        "type": "array",
        "items": {
            "type": ["string", "object"],
            "pattern": MANIFEST_PATTERN,
            "required": ["apiVersion", "kind", "metadata"]
        }
    })
}

pub(super) fn egress_rules_schema(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "type": "array", "items": closed_mapping(&[("array", "to ports")]) })
}

pub(crate) fn env_from_schema(_: &mut SchemaGenerator) -> Schema {
    let mut reference = closed_mapping(&[("string", "name"), ("boolean", "optional")]).to_value();
    reference["required"] = json!(["name"]);
    let mut source =
        closed_mapping(&[("string", "prefix"), ("object", "configMapRef secretRef")]).to_value();
    source["patternProperties"]["^(configMapRef|secretRef)$"] = reference;
    json_schema!({ "type": "array", "items": source })
}
