//! Compares a rendered object with the live one.
//!
//! `metadata.managedFields` says who wrote each field last. A default, or the work of an admission webhook or a post-renderer, belongs
//! to the tool that applied the object, and so is no difference.

use std::fmt;

use midships_model::fields::quantity::thousandths;
use serde_json::{Map, Value, json};

/// Field managers whose job is to change objects: the hook, Kubernetes with its autoscaler, and common add-ons.
const CONTROLLERS: [&str; 7] = [
    "midships",
    "kube-controller-manager",
    "keda",
    "vpa-",
    "Reloader",
    "cert-manager",
    "kyverno",
];
/// Labels and annotations that deployment tools and the hook set and remove.
const BOOKKEEPING: [&str; 3] = ["argocd.argoproj.io/", "helm.sh/", "app.kubernetes.io/"];
/// The longest value that is shown.
const MAX_SHOWN: usize = 80;

/// A field whose live value differs from the rendered manifest.
#[derive(Debug)]
pub(super) struct FieldDifference {
    /// The field as a JSON pointer into the live object.
    pub pointer: String,
    /// The field's path for display, with list items identified by name.
    path: String,
    /// The value in the rendered manifest, or null if the manifest lacks the field.
    wanted: Value,
    /// The value in the live object, or null if the field was removed.
    pub live: Value,
    manager: Option<String>,
}

impl FieldDifference {
    /// Returns the JSON Patch operation that restores the rendered value.
    pub(crate) fn undo(&self) -> Value {
        match (&self.wanted, &self.live) {
            (Value::Null, _) => json!({"op": "remove", "path": self.pointer}),
            (value, Value::Null) => json!({"op": "add", "path": self.pointer, "value": value}),
            (value, _) => json!({"op": "replace", "path": self.pointer, "value": value}),
        }
    }

    /// Whether the field was added to the live object, and is not in the rendered manifest.
    pub(crate) fn is_addition(&self) -> bool {
        self.wanted.is_null()
    }

    /// Whether applying the manifest again would keep this difference, or fail on it. An apply
    /// keeps added fields, and identifies ports and mounts by the keys listed here.
    pub(crate) fn survives_apply(&self) -> bool {
        let key = self.pointer.rsplit('/').next().unwrap_or_default();
        let is_identity = ["port", "containerPort", "protocol", "mountPath"].contains(&key);
        // A renamed list item counts too: an apply would add the item again under its old name, and
        // keep the renamed one.
        let is_identity = is_identity || key == "name";
        self.is_addition() || is_identity || self.pointer.ends_with("/ports/-")
    }

    /// Whether the live value is a number below the rendered one.
    pub(crate) fn is_lower(&self) -> bool {
        self.live
            .as_u64()
            .zip(self.wanted.as_u64())
            .is_some_and(|(live, wanted)| live < wanted)
    }

    /// Formats a value for display, unless it is long or may contain a password, as ConfigMap data,
    /// environment variables, arguments and annotations can.
    fn shown(&self, value: &Value) -> Option<String> {
        let is_private = ["/data", "/env", "/args", "/command", "/annotations"]
            .iter()
            .any(|part| self.pointer.contains(part));
        let text = value.to_string();
        (!is_private && text.len() <= MAX_SHOWN && !text.contains("\"env\"")).then_some(text)
    }
}

impl fmt::Display for FieldDifference {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let path = &self.path;
        match (self.shown(&self.live), self.shown(&self.wanted)) {
            _ if self.live.is_null() => write!(formatter, "{path} was removed"),
            (Some(live), _) if self.is_addition() => write!(formatter, "{path} was set to {live}"),
            (Some(live), Some(wanted)) => write!(formatter, "{path} is {live} instead of {wanted}"),
            _ => write!(formatter, "{path} was changed"),
        }?;
        self.manager
            .as_ref()
            .map_or(Ok(()), |manager| write!(formatter, " (by {manager})"))
    }
}

/// A field manager from `managedFields`, with the fields that it owns below the path being
/// compared. An empty set means that it owns everything below that path.
#[derive(Clone, Copy)]
struct FieldOwner<'a> {
    manager: &'a str,
    is_trusted: bool,
    fields: &'a Map<String, Value>,
}

/// A field path in both the rendered and the live object, with the field managers that own it.
#[derive(Clone)]
struct ObjectDiffCursor<'a> {
    pointer: String,
    path: String,
    claims: Vec<FieldOwner<'a>>,
}

impl<'a> ObjectDiffCursor<'a> {
    fn descend(&self, pointer: &str, path: &str, is_child: impl Fn(&str) -> bool) -> Self {
        let explicit = self.claims.iter().filter_map(|claim| {
            let (_, fields) = claim.fields.iter().find(|(key, _)| is_child(key))?;
            Some(FieldOwner {
                fields: fields.as_object()?,
                ..*claim
            })
        });
        let mut claims: Vec<_> = explicit.collect();
        // In `managedFields`, an empty field set means ownership of the whole map, but it also
        // remains when other managers have taken over every key. Use such owners only if no manager
        // lists the child explicitly.
        if claims.is_empty() {
            claims.extend(self.claims.iter().filter(|claim| claim.fields.is_empty()));
        }
        Self {
            pointer: format!(
                "{}/{}",
                self.pointer,
                pointer.replace('~', "~0").replace('/', "~1")
            ),
            path: format!("{}{path}", self.path),
            claims,
        }
    }

    fn field(&self, key: &str) -> Self {
        let dot = if self.path.is_empty() { "" } else { "." };
        self.descend(key, &format!("{dot}{key}"), |child| {
            child.strip_prefix("f:") == Some(key)
        })
    }

    fn item(&self, index: &str, item: &Value) -> Self {
        let name = item["name"].as_str().unwrap_or(index);
        self.descend(index, &format!("[{name}]"), |child| {
            let keys = child
                .strip_prefix("k:")
                .and_then(|keys| serde_json::from_str(keys).ok());
            keys.is_some_and(|keys: Map<String, Value>| {
                keys.iter()
                    .all(|(key, value)| item.get(key).is_none_or(|own| own == value))
            })
        })
    }

    fn is_trusted(&self) -> bool {
        self.claims.iter().any(|claim| claim.is_trusted)
    }

    fn untrusted_manager(&self) -> Option<&'a str> {
        let mut strangers = self.claims.iter().filter(|claim| !claim.is_trusted);
        strangers.next().map(|claim| claim.manager)
    }

    /// Whether a live field that the chart did not render counts as drift at this path. Third-party
    /// controllers add many harmless fields, but none to a selector or to a NetworkPolicy's rules.
    fn counts_additions(&self) -> bool {
        let is_exact = [
            "/spec/selector",
            "/spec/podSelector",
            "/spec/ingress",
            "/spec/egress",
        ]
        .iter()
        .any(|start| self.pointer.starts_with(start));
        let is_free = ["/metadata", "/protocol", "/nodePort"]
            .iter()
            .any(|part| self.pointer.contains(part));
        !is_free
            && self
                .untrusted_manager()
                .is_some_and(|manager| is_exact || manager.starts_with("kubectl"))
    }

    fn compare(&self, wanted: &Value, live: &Value, found: &mut Vec<FieldDifference>) {
        if wanted.is_null() && !self.counts_additions() {
            return;
        }
        // A subtree that a user added by hand is reported as one difference.
        let is_open = !wanted.is_null() || self.is_trusted();
        match (wanted, live) {
            (Value::Object(_) | Value::Null, Value::Object(fields)) if is_open => {
                let own = wanted.as_object().into_iter().flat_map(Map::keys);
                let added = fields.keys().filter(|key| wanted.get(key).is_none());
                for key in own.chain(added) {
                    if !(self.pointer.starts_with("/metadata")
                        && BOOKKEEPING.iter().any(|start| key.starts_with(start)))
                    {
                        self.field(key).compare(&wanted[key], &live[key], found);
                    }
                }
            }
            (Value::Array(wanted), Value::Array(live)) if has_names(wanted) && has_names(live) => {
                self.compare_named(wanted, live, found);
            }
            (Value::Null, Value::Array(live)) if is_open && has_names(live) => {
                self.compare_named(&[], live, found);
            }
            (Value::Array(wanted), Value::Array(live)) if wanted.len() == live.len() => {
                for (index, (wanted, live)) in wanted.iter().zip(live).enumerate() {
                    self.item(&index.to_string(), live)
                        .compare(wanted, live, found);
                }
            }
            _ if is_same(wanted, live) || self.is_trusted() => {}
            _ => found.push(FieldDifference {
                pointer: self.pointer.clone(),
                path: self.path.clone(),
                wanted: wanted.clone(),
                live: live.clone(),
                manager: self.untrusted_manager().map(str::to_owned),
            }),
        }
    }

    fn compare_named(&self, wanted: &[Value], live: &[Value], found: &mut Vec<FieldDifference>) {
        // A volume can be mounted several times, so repeated names are paired in order.
        let mut unpaired: Vec<_> = wanted.iter().collect();
        for (index, item) in live.iter().enumerate() {
            let renamed = wanted
                .get(index)
                .filter(|own| live.iter().all(|it| it["name"] != own["name"]));
            let position = |name: &Value| unpaired.iter().position(|own| own["name"] == *name);
            let own = position(&item["name"]).or_else(|| position(&renamed?["name"]));
            let own = own.map_or(&Value::Null, |position| unpaired.remove(position));
            self.item(&index.to_string(), item)
                .compare(own, item, found);
        }
        for item in unpaired {
            self.item("-", item).compare(item, &Value::Null, found);
        }
    }
}

fn has_names(items: &[Value]) -> bool {
    items.iter().all(|item| item["name"].is_string())
}

/// Compares two values, allowing for the API server omitting empty values and rewriting quantities.
fn is_same(wanted: &Value, live: &Value) -> bool {
    let quantity = |value: &Value| thousandths(value.to_string().trim_matches('"'));
    match (wanted, live) {
        (Value::Object(fields), Value::Null) => fields.values().all(|field| is_same(field, live)),
        (_, Value::Null) => {
            [json!(null), json!(false), json!(0), json!(""), json!([])].contains(wanted)
        }
        _ => {
            wanted == live || quantity(wanted).is_some_and(|amount| Some(amount) == quantity(live))
        }
    }
}

/// Returns the fields of `live` that were changed after the apply. If `wanted` is null, these are
/// the fields that a user wrote by hand.
///
/// With `is_from_helm`, kubectl does not count as the deployment tool, even if it created the
/// object.
pub(super) fn differences(
    wanted: &Value,
    live: &Value,
    is_from_helm: bool,
) -> Vec<FieldDifference> {
    let entries = live["metadata"]["managedFields"].as_array();
    let claims = entries.into_iter().flatten().filter_map(|entry| {
        let (manager, fields) = (entry["manager"].as_str()?, &entry["fieldsV1"]);
        let has_applied = !fields["f:metadata"]["f:labels"]["f:midships/cluster"].is_null();
        Some(FieldOwner {
            manager,
            is_trusted: (has_applied && !(is_from_helm && manager.starts_with("kubectl")))
                || CONTROLLERS.iter().any(|name| manager.starts_with(name)),
            fields: fields.as_object().filter(|fields| !fields.is_empty())?,
        })
    });
    let root = ObjectDiffCursor {
        pointer: String::new(),
        path: String::new(),
        claims: claims.collect(),
    };
    let mut found = Vec::new();
    for key in ["spec", "data", "rules", "subjects", "roleRef"] {
        // Do not compare the `data` of a ConfigMap that the chart renders empty, because the hook
        // fills it at run time.
        if key != "data" || wanted.is_null() || !wanted[key].is_null() {
            let cursor = root.field(key);
            match &live[key] {
                Value::Object(_) if wanted.is_null() => {
                    cursor.compare(&json!({}), &live[key], &mut found);
                }
                _ => cursor.compare(&wanted[key], &live[key], &mut found),
            }
        }
    }
    for key in ["labels", "annotations"] {
        let (wanted, live) = (&wanted["metadata"][key], &live["metadata"][key]);
        if live.is_object() {
            root.field("metadata")
                .field(key)
                .compare(wanted, live, &mut found);
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A live object whose label is Helm's. Each manager owns the given fields of the spec.
    fn live(spec: &Value, managers: &[(&str, Value)]) -> Value {
        let entries = managers.iter().map(|(manager, fields)| {
            let mut fields = json!({"f:spec": fields});
            if *manager == "helm" {
                fields["f:metadata"] = json!({"f:labels": {"f:midships/cluster": {}}});
            }
            json!({"manager": manager, "fieldsV1": fields})
        });
        json!({"metadata": {"managedFields": entries.collect::<Value>()}, "spec": spec})
    }

    fn told(wanted: &Value, live: &Value) -> Vec<String> {
        let found = differences(&json!({"spec": wanted}), live, true);
        found.iter().map(ToString::to_string).collect()
    }

    #[test]
    fn defaults_webhooks_and_controllers_are_no_drift() {
        let wanted = json!({"replicas": 2, "paused": false, "image": "redis", "memory": "1024Mi", "gated": "dropped"});
        let spec = json!({"replicas": 5, "image": "mirror/redis", "memory": "1Gi", "clusterIP": "10.0.0.1", "class": "nlb"});
        let managers = [
            ("helm", json!({"f:image": {}, "f:gated": {}})),
            ("kube-controller-manager", json!({"f:replicas": {}})),
            ("balancer", json!({"f:class": {}})),
            ("kubectl-patch", json!({"f:memory": {}})),
        ];
        assert_eq!(told(&wanted, &live(&spec, &managers)), [""; 0]);
    }

    #[test]
    fn changed_added_and_removed_fields_are_named_and_can_be_undone() {
        let wanted = json!({"selector": {"app": "a"}, "type": "ClusterIP", "ports": [{"name": "redis", "port": 6379}]});
        let spec = json!({"selector": {"app": "a", "x/y": "blue"}, "ports": [{"name": "redis", "port": 7000, "protocol": "TCP"}]});
        let port = r#"k:{"port":7000,"protocol":"TCP"}"#;
        let fields = json!({"f:selector": {}, "f:ports": {port: {"f:port": {}, "f:protocol": {}}}});
        let live = live(&spec, &[("helm", json!({"f:ports": {}})), ("k9s", fields)]);
        let mut found = differences(&json!({"spec": wanted}), &live, true);
        found.sort_by(|one, other| one.pointer.cmp(&other.pointer));
        assert_eq!(
            found
                .iter()
                .map(|it| (it.to_string(), it.undo(), it.survives_apply()))
                .collect::<Vec<_>>(),
            [
                (
                    "spec.ports[redis].port is 7000 instead of 6379 (by k9s)".to_owned(),
                    json!({"op": "replace", "path": "/spec/ports/0/port", "value": 6379}),
                    true
                ),
                (
                    "spec.selector.x/y was set to \"blue\" (by k9s)".to_owned(),
                    json!({"op": "remove", "path": "/spec/selector/x~1y"}),
                    true
                ),
                (
                    "spec.type was removed".to_owned(),
                    json!({"op": "add", "path": "/spec/type", "value": "ClusterIP"}),
                    false
                ),
            ]
        );
    }

    #[test]
    fn a_renamed_item_is_one_change() {
        let ports = |name| json!({"ports": [{"name": name, "port": 1}]});
        let managers = [(
            "kubectl-edit",
            json!({"f:ports": {r#"k:{"port":1}"#: {"f:name": {}}}}),
        )];
        assert_eq!(
            told(&ports("a"), &live(&ports("b"), &managers)),
            [r#"spec.ports[b].name is "b" instead of "a" (by kubectl-edit)"#]
        );
    }

    #[test]
    fn the_value_of_a_variable_is_never_shown() {
        let spec =
            json!({"env": [{"name": "A", "value": "1"}, {"name": "TOKEN", "value": "s3cret"}]});
        let managers = [
            ("helm", json!({"f:env": {r#"k:{"name":"A"}"#: {}}})),
            (
                "kubectl-set",
                json!({"f:env": {r#"k:{"name":"TOKEN"}"#: {"f:value": {}}}}),
            ),
        ];
        assert_eq!(
            told(
                &json!({"env": [{"name": "A", "value": "1"}]}),
                &live(&spec, &managers)
            ),
            ["spec.env[TOKEN] was changed (by kubectl-set)"]
        );
    }

    #[test]
    fn without_a_manifest_the_fields_that_a_person_wrote_are_found() {
        let spec = json!({"template": {"image": "typo", "user": 1}});
        let managers = [
            ("helm", json!({"f:template": {"f:user": {}}})),
            ("kubectl-edit", json!({"f:template": {"f:image": {}}})),
        ];
        let found = differences(&Value::Null, &live(&spec, &managers), false);
        let pointers: Vec<_> = found.iter().map(|it| it.pointer.as_str()).collect();
        assert_eq!(pointers, ["/spec/template/image"]);
    }
}
