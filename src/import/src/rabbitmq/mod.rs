//! Mappings for the RabbitMQ charts, operators and definitions exports.

pub(crate) mod bitnami;
pub(crate) mod cloudpirates;
mod conf;
pub(crate) mod definitions;
mod entry;
mod nodes;
pub(crate) mod operator;
pub(crate) mod references;
mod topology;

use crate::prelude::*;

pub(crate) use entry::keep_classic_default;

/// The chart refuses an Ingress without a certificate unless the values allow it.
fn allow_plaintext_ingress(draft: &mut ValuesDraft, ingress: &InputKey) {
    if draft
        .assignments
        .iter()
        .all(|it| it.field != "ingress.tlsSecretName")
    {
        draft.defer("ingress.allowPlaintext", true, &ingress.child("enabled"));
    }
}
