//! Constructors for the default values of the shared field groups.

use std::collections::BTreeMap;

use super::PassThroughObject;
use super::claims::PvcFields;
use super::hook::{HookJobSettings, HookLogOutputPolicy};
use super::pod::SecurityContexts;
use super::{
    AccessMode, ByteQuantity, Cpu, Image, Limits, PullPolicy, PvcRetention, Requests, Resources,
    Storage, StorageMode,
};

pub(crate) fn image(repository: &str, tag: &str) -> Image {
    Image {
        repository: repository.to_owned(),
        tag: tag.to_owned(),
        pull_policy: PullPolicy::IfNotPresent,
    }
}

pub(crate) fn resources(cpu: &str, memory: &str, memory_limit: &str) -> Resources {
    Resources {
        requests: Requests {
            cpu: Cpu(cpu.to_owned()),
            memory: ByteQuantity(memory.to_owned()),
            other: PassThroughObject::new(),
        },
        limits: Limits {
            cpu: Cpu(String::new()),
            memory: ByteQuantity(memory_limit.to_owned()),
            other: PassThroughObject::new(),
        },
    }
}

pub(crate) fn storage(size: &str) -> Storage {
    Storage {
        mode: StorageMode::StorageClass,
        size: ByteQuantity(size.to_owned()),
        class_name: String::new(),
        access_mode: AccessMode::ReadWriteOnce,
        host_path: String::new(),
        lost_nodes: Vec::new(),
        on_scale_in: PvcRetention::Retain,
        on_uninstall: PvcRetention::Retain,
        claims: PvcFields::default(),
    }
}

/// The default settings of the hook Jobs.
pub(crate) fn hook() -> HookJobSettings {
    HookJobSettings {
        image: image("midships/hook", env!("CARGO_PKG_VERSION")),
        resources: resources("20m", "32Mi", "128Mi"),
        deadline_seconds: 0,
        output_logs: HookLogOutputPolicy::Auto,
        labels: BTreeMap::new(),
        annotations: BTreeMap::new(),
        node_selector: BTreeMap::new(),
        tolerations: Vec::new(),
        security: SecurityContexts::default(),
    }
}
