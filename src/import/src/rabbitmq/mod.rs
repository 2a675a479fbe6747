//! The sources of RabbitMQ.

pub(crate) mod bitnami;
mod conf;
pub(crate) mod definitions;
mod nodes;
pub(crate) mod operator;
