//! Field expressions that several rule modules share.

use crate::rules::prelude::*;

pub(super) const HAS_BROKERS: Bool = is_set("brokers.enabled");
pub(super) const HAS_CONTROLLERS: Bool = is_set("controllers.enabled");
pub(super) const HAS_PROXY: Bool = is_set("proxy.enabled");
pub(super) const REPLICAS: Int = int("brokers.replicasPerGroup");

/// An empty `secretName` selects generated keys while ACL is enforced.
pub(crate) const HAS_ACL: Bool = any(&[
    is_set("accessControl.secretName"),
    is_set("accessControl.enforced"),
]);
