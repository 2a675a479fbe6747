//! Checks field paths against the typed Kubernetes objects.
//!
//! Each `k8s_openapi` type passes its field names to the deserializer that reads it, so a custom deserializer can check a path. This
//! avoids the types' JSON Schemas, which would add every field's documentation to the binary.

use std::{fmt, iter};

use k8s_openapi::Resource;
use k8s_openapi::api::core::v1 as core_v1;
use k8s_openapi::api::{apps, autoscaling, batch, networking, policy, rbac, storage};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use serde::de::value::{MapDeserializer, SeqDeserializer};
use serde::de::{self, DeserializeOwned, Deserializer, IntoDeserializer, Visitor};

use crate::field::{FieldPath, PathRoot, PathSegment};
use crate::pattern::{matches_any, nearest};
use crate::policy::Selector;

/// A built-in Kubernetes kind, with the function that checks a field path against its type.
struct BuiltInKind {
    api_version: &'static str,
    name: &'static str,
    follow: fn(&[PathSegment]) -> Option<PathMismatch>,
}

const fn kind<T: Resource + DeserializeOwned>() -> BuiltInKind {
    BuiltInKind {
        api_version: T::API_VERSION,
        name: T::KIND,
        follow: follow::<T>,
    }
}

const KINDS: &[BuiltInKind] = &[
    kind::<apps::v1::DaemonSet>(),
    kind::<apps::v1::Deployment>(),
    kind::<apps::v1::ReplicaSet>(),
    kind::<apps::v1::StatefulSet>(),
    kind::<autoscaling::v1::HorizontalPodAutoscaler>(),
    kind::<autoscaling::v2::HorizontalPodAutoscaler>(),
    kind::<batch::v1::CronJob>(),
    kind::<batch::v1::Job>(),
    kind::<core_v1::ConfigMap>(),
    kind::<core_v1::Namespace>(),
    kind::<core_v1::PersistentVolume>(),
    kind::<core_v1::PersistentVolumeClaim>(),
    kind::<core_v1::Pod>(),
    kind::<core_v1::PodTemplate>(),
    kind::<core_v1::ReplicationController>(),
    kind::<core_v1::Secret>(),
    kind::<core_v1::Service>(),
    kind::<core_v1::ServiceAccount>(),
    kind::<networking::v1::Ingress>(),
    kind::<networking::v1::NetworkPolicy>(),
    kind::<policy::v1::PodDisruptionBudget>(),
    kind::<rbac::v1::ClusterRole>(),
    kind::<rbac::v1::ClusterRoleBinding>(),
    kind::<rbac::v1::Role>(),
    kind::<rbac::v1::RoleBinding>(),
    kind::<storage::v1::StorageClass>(),
];

/// The reason why a path does not exist in a Kubernetes type.
#[derive(Debug)]
pub(crate) struct PathMismatch {
    /// The problem and its fix.
    pub(crate) advice: String,
    /// The number of path segments that remained unresolved.
    left: usize,
    /// Whether the type has a field with nearly the same name, which suggests a typo.
    is_typo: bool,
}

/// Suggests a fix if a deny rule's field path cannot exist in any kind of object that the rule
/// selects, and says whether that is certain. A later Kubernetes can have a field that this program lacks.
pub(crate) fn correction(field: &FieldPath, selector: &Selector) -> Option<(String, bool)> {
    let mismatch = match field.start {
        PathRoot::Pod => in_pod(&field.parts),
        PathRoot::Container => in_container(&field.parts),
        PathRoot::Object => {
            if let Some(PathSegment::Name(first)) = field.parts.first()
                && let Some(meant) = ["pod", "container"]
                    .into_iter()
                    .find(|start| first.trim_end_matches('s').eq_ignore_ascii_case(start))
            {
                return Some((format!("start it with `{meant}`"), true));
            }
            in_object(selector, &field.parts)
        }
    };
    mismatch.map(|mismatch| (mismatch.advice, mismatch.is_typo))
}

/// Checks a path that starts at a pod spec.
fn in_pod(parts: &[PathSegment]) -> Option<PathMismatch> {
    follow::<core_v1::PodSpec>(parts)
}

/// Checks a path that starts at a container. It uses `EphemeralContainer`, because that type also
/// has all the fields of regular and init containers.
fn in_container(parts: &[PathSegment]) -> Option<PathMismatch> {
    follow::<core_v1::EphemeralContainer>(parts)
}

/// Checks a path that starts at the selected objects.
fn in_object(selector: &Selector, parts: &[PathSegment]) -> Option<PathMismatch> {
    if let [PathSegment::Name(first), rest @ ..] = parts
        && first == "metadata"
    {
        return follow::<ObjectMeta>(rest);
    }
    let selected = KINDS.iter().filter(|kind| {
        matches_any(&selector.kinds, kind.name)
            && matches_any(&selector.api_versions, kind.api_version)
    });
    let is_built_in = |name: &String| selected.clone().any(|kind| kind.name == name.as_str());
    let only_built_in = !selector.kinds.is_empty() && selector.kinds.iter().all(is_built_in);
    let mismatches: Option<Vec<PathMismatch>> = selected.map(|kind| (kind.follow)(parts)).collect();
    // If the rule can also select a custom resource, which may have any field, report the mismatch only if it is a
    // likely typo.
    mismatches?
        .into_iter()
        .min_by_key(|mismatch| (mismatch.left, !mismatch.is_typo))
        .filter(|mismatch| only_built_in || mismatch.is_typo)
}

fn follow<T: DeserializeOwned>(parts: &[PathSegment]) -> Option<PathMismatch> {
    T::deserialize(PathCheckDeserializer(parts)).err()?.0
}

/// The error with which the path-checking deserializer always stops. It holds `None` if the whole
/// field path exists in the type.
#[derive(Debug)]
struct PathCheckOutcome(Option<PathMismatch>);

impl fmt::Display for PathCheckOutcome {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("end of the path")
    }
}

impl std::error::Error for PathCheckOutcome {}

impl de::Error for PathCheckOutcome {
    fn custom<T: fmt::Display>(_: T) -> Self {
        Self(None)
    }
}

/// A deserializer that checks a field path against a Kubernetes type, by presenting a value that
/// contains only the remaining path segments.
#[derive(Clone, Copy)]
struct PathCheckDeserializer<'a>(&'a [PathSegment]);

impl PathCheckDeserializer<'_> {
    fn mismatch(self, advice: String, is_typo: bool) -> PathCheckOutcome {
        PathCheckOutcome(Some(PathMismatch {
            advice,
            left: self.0.len(),
            is_typo,
        }))
    }
}

impl IntoDeserializer<'_, PathCheckOutcome> for PathCheckDeserializer<'_> {
    type Deserializer = Self;

    fn into_deserializer(self) -> Self {
        self
    }
}

impl<'de> Deserializer<'de> for PathCheckDeserializer<'_> {
    type Error = PathCheckOutcome;

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, PathCheckOutcome> {
        let advice = match self.0.first() {
            None => return Err(PathCheckOutcome(None)),
            Some(PathSegment::Name(name)) => format!(
                "the value before `{name}` has no fields; write a key with dots as `[\"a.b/c\"]`"
            ),
            Some(_) => "remove the index from the field that is not a list".to_owned(),
        };
        Err(self.mismatch(advice, false))
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, PathCheckOutcome> {
        visitor.visit_some(self)
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, PathCheckOutcome> {
        // A field name that follows a list in the path applies to each item of the list.
        let item = match self.0 {
            [PathSegment::Item(_) | PathSegment::EveryItem, rest @ ..] => {
                PathCheckDeserializer(rest)
            }
            _ => self,
        };
        visitor.visit_seq(SeqDeserializer::<_, PathCheckOutcome>::new(iter::once(
            item,
        )))
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, PathCheckOutcome> {
        let [PathSegment::Name(name), rest @ ..] = self.0 else {
            return self.deserialize_any(visitor);
        };
        let entry = iter::once((name.as_str(), PathCheckDeserializer(rest)));
        visitor.visit_map(MapDeserializer::<_, PathCheckOutcome>::new(entry))
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        owner: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, PathCheckOutcome> {
        match self.0.first() {
            Some(PathSegment::Name(name)) if !fields.contains(&name.as_str()) => {
                let near = nearest(name, fields.iter().copied());
                let owner = owner.replace("EphemeralContainer", "Container");
                let advice = match near {
                    Some(near) => format!("write `{near}` instead of `{name}`"),
                    None => format!("`{name}` is not a known field of {owner}"),
                };
                Err(self.mismatch(advice, near.is_some()))
            }
            _ => self.deserialize_map(visitor),
        }
    }

    serde::forward_to_deserialize_any! {
        bool i8 i16 i32 i64 u8 u16 u32 u64 f32 f64 char str string bytes byte_buf unit unit_struct
        newtype_struct tuple tuple_struct enum identifier ignored_any
    }
}
