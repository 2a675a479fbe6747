//! The resources of the Apache RocketMQ Operator.

mod cluster;
mod conf;
mod transfer;

use crate::prelude::*;

pub(crate) fn import(context: &ImportContext<'_>) -> Result<ValuesDraft, Error> {
    if context.deployment.alias == "TopicTransfer" {
        transfer::import(context)
    } else {
        cluster::import(context)
    }
}
