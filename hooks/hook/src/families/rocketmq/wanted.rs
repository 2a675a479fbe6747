//! The desired state of a release of either RocketMQ chart.

use std::ops::Deref;

use midships_model::{rocketmq, rocketmq_topic_transfer};

use crate::input::desired::{DesiredFile, Error};

/// The validated values of a release of the chart `rocketmq`.
#[derive(Clone, Debug)]
pub(crate) struct ClusterValues {
    /// The typed contents of `desired.json`.
    pub file: rocketmq::Desired,
    /// Whether Secrets that the values name may be created only when Helm applies the manifests.
    pub creates_secrets: bool,
    /// The Helm revision, if known.
    pub revision: Option<u64>,
}

impl ClusterValues {
    /// Validates the values.
    pub(crate) fn read(file: &DesiredFile) -> Result<Self, Error> {
        Ok(Self {
            file: file.typed()?,
            creates_secrets: file.rendering.creates_secrets,
            revision: file.revision,
        })
    }

    /// The servers and their addresses.
    pub(crate) fn desired(&self) -> midships_operations_rocketmq::DesiredRelease {
        midships_operations_rocketmq::DesiredRelease::of(&self.file, self.revision)
    }
}

impl Deref for ClusterValues {
    type Target = rocketmq::Desired;

    fn deref(&self) -> &Self::Target {
        &self.file
    }
}

/// The desired state of a release of either RocketMQ chart.
#[derive(Debug)]
pub(crate) enum DesiredRelease {
    /// A RocketMQ cluster.
    Rocketmq {
        /// The validated values of the cluster.
        file: Box<ClusterValues>,
    },
    /// A transfer of topics from one set of brokers to another.
    TopicTransfer(Box<rocketmq_topic_transfer::Desired>),
}

impl DesiredRelease {
    /// Whether connections to the servers use TLS.
    pub(crate) fn speaks_tls(&self) -> bool {
        let secret = match self {
            Self::Rocketmq { file } => &file.values.tls.secret_name,
            Self::TopicTransfer(file) => &file.values.tls.secret_name,
        };
        !secret.is_empty()
    }

    /// Whether connections to the servers must never fall back to plaintext.
    pub(crate) fn requires_tls(&self) -> bool {
        match self {
            Self::Rocketmq { file } => file.values.tls.enforced,
            // If a transfer names a TLS Secret, all its servers must have certificates from the CAs
            // in it.
            Self::TopicTransfer(_) => self.speaks_tls(),
        }
    }

    /// The namespace and the full name of the release. The full name is the prefix of its objects'
    /// names.
    pub(crate) fn place(&self) -> (&str, &str) {
        match self {
            Self::Rocketmq { file } => (&file.namespace, &file.full_name),
            Self::TopicTransfer(file) => (&file.namespace, &file.full_name),
        }
    }
}
