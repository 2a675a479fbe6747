//! The manifest fields for a move from another cluster.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::rocketmq::address::Address;

/// Fields of `nameServers` in the RocketMQ chart.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[non_exhaustive]
pub struct ExtraNameServers {
    /// Other name servers, as `host:port`, with which the brokers also register, such as those of a cluster that you are moving from.
    #[schemars(title = "Extra addresses", length(max = 32), extend("uniqueItems" = true))]
    #[schemars(extend("x-visible-if" = ".source == Own", "x-title-zh" = "附加地址", "x-help-zh" = "Broker 同时注册到的其他 NameServer（host:port），例如迁移源集群的 NameServer。", "x-level" = "advanced", "x-mutability" = "change_name_servers", "x-since" = "0.3.0"))]
    pub extra_addresses: Vec<Address>,
}
