//! Mappings for the Kubernetes fragments that all sources embed.

pub(crate) mod image;
pub(crate) mod pod;
pub(crate) mod scheduling;
pub(crate) mod service;
pub(crate) mod storage;
