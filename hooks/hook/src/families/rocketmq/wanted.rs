//! The desired state of a release of either RocketMQ chart.

use std::ops::Deref;

use midships_model::manifest::values::ManifestValues;
use midships_model::{rocketmq, rocketmq_topic_transfer};
use midships_operations_rocketmq::Desired;

use crate::input::desired::{Error, File};

/// The validated values of a release of the chart `rocketmq`.
#[derive(Clone, Debug)]
pub struct Cluster {
    /// `desired.json`.
    pub file: rocketmq::Desired,
    /// The values that it lacks.
    pub manifest: ManifestValues,
    /// Whether the apply may create Secrets that the values name.
    pub creates_secrets: bool,
    /// The Helm revision, if known.
    pub revision: Option<u64>,
}

impl Cluster {
    /// Validates the values.
    pub fn read(file: &File) -> Result<Self, Error> {
        Ok(Self {
            file: file.typed()?,
            manifest: file.rendering.values.clone(),
            creates_secrets: file.rendering.creates_secrets,
            revision: file.revision,
        })
    }

    /// The servers and their addresses.
    pub fn desired(&self) -> Desired {
        Desired::named(&self.file, self.manifest.brokers.naming, self.revision)
    }
}

impl Deref for Cluster {
    type Target = rocketmq::Desired;

    fn deref(&self) -> &Self::Target {
        &self.file
    }
}

/// What is desired of a release of a chart of `RocketMQ`.
#[derive(Debug)]
pub enum Wanted {
    /// A cluster of `RocketMQ`.
    Rocketmq {
        /// The desired state.
        file: Box<Cluster>,
    },
    /// A topic of `RocketMQ` that goes from some brokers to others.
    TopicTransfer(Box<rocketmq_topic_transfer::Desired>),
}

impl Wanted {
    /// Whether servers are talked to by TLS.
    pub fn speaks_tls(&self) -> bool {
        let secret = match self {
            Self::Rocketmq { file } => &file.values.tls.secret_name,
            Self::TopicTransfer(file) => &file.values.tls.secret_name,
        };
        !secret.is_empty()
    }

    /// Whether servers are talked to by TLS only.
    pub fn requires_tls(&self) -> bool {
        match self {
            Self::Rocketmq { file } => file.values.tls.enforced,
            // Where the Secret is named, all the servers have certificates of its authorities.
            Self::TopicTransfer(_) => self.speaks_tls(),
        }
    }

    /// The namespace of the release, and the name from which the names of its objects are made.
    pub fn place(&self) -> (&str, &str) {
        match self {
            Self::Rocketmq { file } => (&file.namespace, &file.full_name),
            Self::TopicTransfer(file) => (&file.namespace, &file.full_name),
        }
    }
}
