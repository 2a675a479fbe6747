//! The Kubernetes API of a simulated Job.

use std::cell::RefMut;
use std::rc::Rc;

use k8s_openapi::api::core::v1::{Event, PersistentVolumeClaim, Pod};
use midships_client_kubernetes::client::NamespacedResource;
use midships_client_kubernetes::diagnosis::PodStartProblem;
use midships_client_kubernetes::exec::Output;
use midships_client_kubernetes::growth::ClaimExpansionRequest;
use midships_client_kubernetes::inventory::zones::PodZones;
use midships_client_kubernetes::nodes::StrandedPod;
use midships_client_kubernetes::{ApplyMode, Error, Reason};
use midships_engine::world::{CommandFault, StoreFault, StoredJournal};
use midships_operations_guards::objects::ObjectMetadataAccess;
use midships_operations_guards::{ReleaseObjectSnapshot, SnapshotQuery};
use midships_operations_members::ReplicationGroup;
use serde_json::{Value, json};

use super::objects::{SimulatedObjects, forbidden, parse};
use super::servers::{self, declined};
use super::world::SimulatedJobPod;
use crate::run::environment::Kubernetes;

fn is_selected(object: &Value, selector: &str) -> bool {
    let label = |key: &str| &object["metadata"]["labels"][key];
    selector
        .split_terminator(',')
        .all(|term| match (term.split_once("!="), term.split_once('=')) {
            (Some((key, value)), _) => label(key) != value,
            (_, Some((key, value))) => label(key) == value,
            _ => !label(term).is_null(),
        })
}

impl SimulatedJobPod {
    /// The objects, unless the process has been killed.
    fn objects(&self) -> Result<RefMut<'_, SimulatedObjects>, Error> {
        if self.is_killed.get() {
            let why = "killed".to_owned();
            return Err(Error::Unusable { why });
        }
        Ok(self.release.objects())
    }

    fn write<K: NamespacedResource>(
        &self,
        verb: &str,
        name: &str,
    ) -> Result<RefMut<'_, SimulatedObjects>, Error> {
        self.release
            .record(format!("{verb} {} {name}", K::kind(&())));
        self.objects()
    }
}

impl Kubernetes for Rc<SimulatedJobPod> {
    fn get<K: NamespacedResource>(&self, name: &str) -> Result<Option<K>, Error> {
        Ok(self
            .objects()?
            .find(&K::kind(&()), name)
            .cloned()
            .map(parse))
    }

    fn list_with<K: NamespacedResource, T>(
        &self,
        labels: &str,
        convert: impl Fn(K) -> Option<T>,
    ) -> Result<Vec<T>, Error> {
        let objects = self.objects()?;
        let all: Vec<Value> = match &*K::kind(&()) {
            "Pod" => parse(json!(objects.live.pods)),
            "PersistentVolumeClaim" => parse(json!(objects.live.claims)),
            kind => {
                let own = objects.stored.iter().filter(|(key, _)| key.0 == kind);
                own.map(|(_, object)| object.clone()).collect()
            }
        };
        let selected = all.into_iter().filter(|it| is_selected(it, labels));
        Ok(selected.map(parse).filter_map(convert).collect())
    }

    fn apply<K: NamespacedResource>(&self, object: Value, mode: ApplyMode) -> Result<K, Error> {
        let (kind, name) = (K::kind(&()), object["metadata"]["name"].as_str().unwrap());
        let mut objects = self.write::<K>("apply", name)?;
        if object.to_string().contains(objects.denied_text) {
            objects.admit(&kind)?;
        }
        if mode != ApplyMode::DryRun {
            objects.store(&kind, name, object.clone());
        }
        Ok(parse(object))
    }

    fn patch<K: NamespacedResource>(&self, name: &str, patch: Value) -> Result<(), Error> {
        let (mut objects, kind) = (self.write::<K>("patch", name)?, K::kind(&()));
        if let Some(object) = objects.stored.get_mut(&(kind.into(), name.to_owned()))
            && let Some(mut data) = patch["data"].as_object().cloned()
        {
            data.remove("$patch");
            object["data"] = data.into();
        }
        Ok(())
    }

    fn delete<K: NamespacedResource>(&self, name: &str) -> Result<(), Error> {
        let key = (K::kind(&()).into(), name.to_owned());
        self.write::<K>("delete", name)?.stored.remove(&key);
        Ok(())
    }

    fn expand(&self, _: &ClaimExpansionRequest) -> Result<(), CommandFault> {
        Err(CommandFault::Declined(declined("volumes cannot grow")))
    }

    /// Simulates `du`, and always reports 1 MiB for a running pod.
    fn exec(&self, pod: &str, _: &str, _: &[String]) -> Result<Output, Error> {
        if self.release.servers().get(pod).pod != servers::PodState::Running {
            return Err(forbidden(pod, "the container is not running"));
        }
        Ok(Output {
            failure: None,
            stdout: "1024\t/data".to_owned(),
            stderr: String::new(),
        })
    }

    fn events(&self, _: &str) -> Result<Vec<Event>, Error> {
        Ok(Vec::new())
    }

    fn publish(&self, _: Reason, _: &[String]) {}

    fn snapshot(&self, _: &SnapshotQuery) -> Result<ReleaseObjectSnapshot, Error> {
        Ok(self.objects()?.live.clone())
    }

    fn describe_members(&self, groups: &mut [ReplicationGroup]) -> Result<(), Error> {
        for group in groups {
            *group = self.release.servers().observe(&group.name);
        }
        Ok(())
    }

    fn diagnose(&self) -> Vec<PodStartProblem> {
        Vec::new()
    }

    /// The cluster has one zone.
    fn zones(&self) -> Result<PodZones, Error> {
        let zone = |pod: &Pod| (pod.name().to_owned(), Some("a".to_owned()));
        Ok(self.objects()?.live.pods.iter().map(zone).collect())
    }

    fn stranded(&self, _: &[Pod], _: &[PersistentVolumeClaim]) -> Result<Vec<StrandedPod>, Error> {
        Ok(self.release.servers().stranded())
    }

    fn journal(&self, section: &'static str) -> Result<StoredJournal, StoreFault> {
        Ok(self.release.journal(section))
    }
}
