//! Mappings for the Kubernetes settings that all imported charts and operators embed, such as pod,
//! Service and storage settings.

pub(crate) mod image;
pub(crate) mod pod;
pub(crate) mod scheduling;
pub(crate) mod service;
pub(crate) mod storage;
