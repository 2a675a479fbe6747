//! Finds the Kubernetes objects in a document, including the items of a `List`, and their pod specs
//! and containers.

use midships_yaml::document::{Document, NodeId};
use midships_yaml::scalar;

/// The lists of containers in a pod's spec.
const CONTAINER_LISTS: [&str; 3] = ["initContainers", "containers", "ephemeralContainers"];

/// A Kubernetes object in a document.
#[derive(Clone, Debug)]
pub(crate) struct Object<'d> {
    /// The object's top-level mapping.
    pub(crate) id: NodeId,
    /// The API group and version, such as `apps/v1`.
    pub(crate) api_version: &'d str,
    /// The object's kind, such as `Deployment`.
    pub(crate) kind: &'d str,
    /// `metadata.name`, or else `metadata.generateName`.
    pub(crate) name: &'d str,
    /// `metadata.namespace`, if the manifest sets it.
    pub(crate) namespace: Option<&'d str>,
}

/// A node and its field path, relative to the object.
#[derive(Clone, Debug)]
pub(crate) struct LocatedNode {
    /// The field path for messages, such as `spec.containers[0]`.
    pub(crate) path: String,
    pub(crate) id: NodeId,
}

/// Finds all objects in a document. Mappings without an `apiVersion` or a `kind` are skipped.
pub(crate) fn objects<'d>(document: &'d Document<'_>) -> Vec<Object<'d>> {
    let mut found = Vec::new();
    if let Some(root) = document.root() {
        collect(document, root, None, &mut found);
    }
    found
}

/// The default `apiVersion` and `kind` for the items of a typed list, such as `PodList`.
type ListItemDefaults<'d> = Option<(&'d str, &'d str)>;

fn collect<'d>(
    document: &'d Document<'_>,
    id: NodeId,
    outer: ListItemDefaults<'d>,
    found: &mut Vec<Object<'d>>,
) {
    let text = |path: &[&str]| document.text_at(id, path);
    let api_version = text(&["apiVersion"]).or(outer.map(|outer| outer.0));
    let kind = text(&["kind"]).or(outer.map(|outer| outer.1));
    let (Some(api_version), Some(kind)) = (api_version, kind) else {
        return;
    };
    if let Some(item_kind) = kind.strip_suffix("List")
        && let Some(items) = document.get(id, "items")
    {
        let outer = (!item_kind.is_empty()).then_some((api_version, item_kind));
        for item in document.items(items) {
            collect(document, item, outer, found);
        }
        return;
    }
    found.push(Object {
        id,
        api_version,
        kind,
        name: text(&["metadata", "name"])
            .or_else(|| text(&["metadata", "generateName"]))
            .unwrap_or_default(),
        namespace: text(&["metadata", "namespace"]),
    });
}

impl Object<'_> {
    /// The path to the pod template of a built-in workload, which is empty for a Pod. The API group
    /// is checked too, because a custom resource can reuse a kind's name with another schema.
    pub(crate) fn template_path(&self) -> Option<&'static [&'static str]> {
        let group = self
            .api_version
            .split_once('/')
            .map_or("", |(group, _)| group);
        match (group, self.kind) {
            ("", "Pod") => Some(&[]),
            ("", "PodTemplate") => Some(&["template"]),
            ("", "ReplicationController")
            | ("apps" | "extensions", "Deployment" | "DaemonSet" | "ReplicaSet")
            | ("apps", "StatefulSet")
            | ("batch", "Job") => Some(&["spec", "template"]),
            ("batch", "CronJob") => Some(&["spec", "jobTemplate", "spec", "template"]),
            _ => None,
        }
    }

    /// The pod spec of a built-in workload.
    pub(crate) fn pod(&self, document: &Document<'_>) -> Option<LocatedNode> {
        let path = self.template_path()?;
        let id = document.get(document.find(self.id, path)?, "spec")?;
        let mut path = path.join(".");
        path = join_path(&path, "spec");
        Some(LocatedNode { path, id })
    }

    /// The pod specs that deny rules check. In a custom resource, every mapping that has a list of containers counts as
    /// a pod spec.
    pub(crate) fn pods(&self, document: &Document<'_>) -> Vec<LocatedNode> {
        if self.template_path().is_some() {
            return self.pod(document).into_iter().collect();
        }
        let mut found = Vec::new();
        let mut open = vec![LocatedNode {
            path: String::new(),
            id: self.id,
        }];
        while let Some(place) = open.pop() {
            let lists_containers = place
                .containers(document)
                .iter()
                .any(|container| document.entries(container.id).next().is_some());
            if lists_containers {
                found.push(place);
            } else {
                open.extend(place.members(document).into_iter().rev());
            }
        }
        found
    }

    /// The images that a custom resource names outside pod specs, at keys such as `image`, `imageName` and `exporterImage`.
    pub(crate) fn other_images(&self, document: &Document<'_>) -> Vec<LocatedNode> {
        let spec = document.get(self.id, "spec");
        let Some(id) = spec.filter(|_| self.template_path().is_none()) else {
            return Vec::new();
        };
        let pods = self.pods(document);
        let checked: Vec<NodeId> = pods
            .iter()
            .flat_map(|pod| pod.images(document))
            .map(|image| image.id)
            .collect();
        let mut found = Vec::new();
        let path = "spec".to_owned();
        let mut open = vec![LocatedNode { path, id }];
        while let Some(place) = open.pop() {
            for (key, id) in document.entries(place.id) {
                let key = document.text(key).unwrap_or_default();
                if (["image", "imageName"].contains(&key) || key.ends_with("Image"))
                    && document
                        .value(id)
                        .as_str()
                        .is_some_and(|text| !text.is_empty())
                    && !checked.contains(&id)
                {
                    let path = join_path(&place.path, key);
                    found.push(LocatedNode { path, id });
                }
            }
            open.extend(place.members(document).into_iter().rev());
        }
        found
    }

    /// Calls `function` with the attributes that selectors match. `namespace` is the default for an
    /// object without one.
    pub(crate) fn with_selector_attributes<R>(
        &self,
        document: &Document<'_>,
        namespace: Option<&str>,
        function: impl FnOnce(&SelectorAttributes<'_>) -> R,
    ) -> R {
        let label = |key: &str| {
            let value = document.find(self.id, &["metadata", "labels", key])?;
            document.text(value).map(ToOwned::to_owned)
        };
        function(&SelectorAttributes {
            api_version: self.api_version,
            kind: self.kind,
            name: self.name,
            namespace: self.namespace.or(namespace),
            label: &label,
        })
    }
}

impl LocatedNode {
    /// The mappings and sequences directly below this node.
    fn members(&self, document: &Document<'_>) -> Vec<Self> {
        let is_collection = |id| document.text(id).is_none();
        let entries = document
            .entries(self.id)
            .filter(|&(_, id)| is_collection(id));
        let entries = entries.map(|(key, id)| Self {
            path: join_path(&self.path, document.text(key).unwrap_or_default()),
            id,
        });
        let items = document.items(self.id).enumerate();
        let items = items
            .filter(|&(_, id)| is_collection(id))
            .map(|(number, id)| Self {
                path: format!("{}[{number}]", self.path),
                id,
            });
        entries.chain(items).collect()
    }

    /// The items of the list at a key.
    fn list(&self, document: &Document<'_>, key: &str) -> Vec<Self> {
        let items = document.get(self.id, key).into_iter();
        let items = items.flat_map(|id| document.items(id)).enumerate();
        let place = |(number, id)| Self {
            path: format!("{}[{number}]", join_path(&self.path, key)),
            id,
        };
        items.map(place).collect()
    }

    /// Every container of a pod spec.
    pub(crate) fn containers(&self, document: &Document<'_>) -> Vec<Self> {
        let lists = CONTAINER_LISTS.into_iter();
        lists.flat_map(|key| self.list(document, key)).collect()
    }

    /// Every image of a pod spec: those of containers and those that are mounted as volumes.
    pub(crate) fn images(&self, document: &Document<'_>) -> Vec<Self> {
        let below = |places: Vec<Self>, keys: &'static [&str]| {
            places.into_iter().filter_map(move |place| {
                let id = document.find(place.id, keys)?;
                let path = format!("{}.{}", place.path, keys.join("."));
                (!document.text(id)?.is_empty()).then_some(Self { path, id })
            })
        };
        below(self.containers(document), &["image"])
            .chain(below(
                self.list(document, "volumes"),
                &["image", "reference"],
            ))
            .collect()
    }
}

/// The attributes of an object that selectors match.
pub(crate) struct SelectorAttributes<'a> {
    /// The API group and version, such as `apps/v1`.
    pub(crate) api_version: &'a str,
    /// The object's kind, such as `Deployment`.
    pub(crate) kind: &'a str,
    /// `metadata.name`.
    pub(crate) name: &'a str,
    /// The namespace, if it is known.
    pub(crate) namespace: Option<&'a str>,
    /// Looks up a label's value by its key.
    pub(crate) label: &'a dyn Fn(&str) -> Option<String>,
}

/// Appends a key to a field path, in `["…"]` form if it needs quoting.
pub(crate) fn join_path(path: &str, name: &str) -> String {
    if !scalar::is_plain(name) || name.contains('.') {
        format!("{path}[\"{name}\"]")
    } else if path.is_empty() {
        name.to_owned()
    } else {
        format!("{path}.{name}")
    }
}
