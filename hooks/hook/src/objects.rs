//! Reads common fields of Kubernetes objects in JSON form.

use midships_client_kubernetes::dynamic::name_of;
use serde_json::{Value, json};

/// The pod label that names the StatefulSet revision.
pub const REVISION: &str = "controller-revision-hash";
/// The StatefulSet annotation with the digest of the pod template.
pub const DIGEST: &str = "midships/template";

/// A string, or an empty one.
pub fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// The items of a list that may be absent.
pub fn items(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

/// A label, or an empty string.
pub fn label<'a>(object: &'a Value, key: &str) -> &'a str {
    text(&object["metadata"]["labels"][key])
}

/// An annotation, or an empty string.
pub fn annotation<'a>(object: &'a Value, key: &str) -> &'a str {
    text(&object["metadata"]["annotations"][key])
}

/// Whether the object is being deleted.
pub fn is_terminating(object: &Value) -> bool {
    object["metadata"]["deletionTimestamp"].is_string()
}

/// A status condition, or null.
pub fn condition<'a>(object: &'a Value, kind: &str) -> &'a Value {
    items(&object["status"]["conditions"])
        .iter()
        .find(|condition| condition["type"] == kind)
        .unwrap_or(&Value::Null)
}

/// Whether a pod is ready and not terminating.
pub fn is_ready(pod: &Value) -> bool {
    condition(pod, "Ready")["status"] == "True" && !is_terminating(pod)
}

/// The number in an object name of the form `PREFIX-NUMBER`.
pub fn ordinal(object: &Value, prefix: &str) -> Option<usize> {
    name_of(object)
        .strip_prefix(prefix)?
        .strip_prefix('-')?
        .parse()
        .ok()
}

/// An owner reference to an object that was read by name.
pub fn reference(owner: &Value) -> Value {
    json!({"apiVersion": owner["apiVersion"], "kind": owner["kind"], "name": name_of(owner), "uid": owner["metadata"]["uid"]})
}

/// Whether a pod's Events show that Cluster Autoscaler or Karpenter is adding a node for it.
pub fn is_scaling_up(events: &[Value]) -> bool {
    events
        .iter()
        .any(|event| matches!(text(&event["reason"]), "TriggeredScaleUp" | "Nominated"))
}
