//! Compares two sets of values, and reports how an upgrade applies each changed field.
//!
//! | mutability | effect of changing the field |
//! | --- | --- |
//! | `create-only` | refused: the field is immutable after the install |
//! | `while-stopped` | refused, unless the release is stopped before or after the change |
//! | `increase-only` | an increase is applied by the upgrade; a decrease is refused |
//! | `online` | applied by the upgrade without a restart |
//! | `restart` | a rolling restart during the upgrade; map keys listed in `x-online-keys` are treated as `online` |
//! | `rollout` | applied by the upgrade, which replaces the pods |
//! | a name with underscores | applied by the operation of that name |
//! | two of these, separated by `/` | the first applies to an increase, the second to a decrease |

use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

use crate::condition::at;
use crate::description::{ChartDescription, is_within};
use crate::fields::ByteQuantity;
use crate::view::{ReleaseValues, User};

/// The name of the operation that expands PVCs. A field that is applied by this operation can only
/// be increased.
pub const GROW_VOLUMES: &str = "grow_volumes";
/// The operation that gives pods new PVCs. It requires `replaceVolumes` in the same group as the changed field.
pub(crate) const REPLACE_VOLUMES: &str = "replace_volumes";

/// The effect of changing a field.
#[derive(Clone, Debug, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case", tag = "effect", content = "operation")]
pub enum ChangeEffect {
    /// The upgrade is refused.
    Refused,
    /// Applied without a restart.
    Online,
    /// Pods are restarted one at a time during the upgrade.
    Restart,
    /// Kubernetes replaces the pods in a rolling update.
    Rollout,
    /// The named operation applies the change.
    Operation(String),
    /// No effect: the field is unused with both the old and the new values.
    Nothing,
}

/// A field whose value changes.
#[derive(Clone, Debug, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "Change")]
pub struct FieldChange {
    /// The field's path.
    pub path: String,
    /// Its title in English.
    pub title: String,
    /// The old value.
    pub old: Value,
    /// The new value.
    pub new: Value,
    /// The effect of the change.
    #[serde(flatten)]
    pub effect: ChangeEffect,
    /// The effect in English, or the reason for a refusal.
    pub text: String,
    /// The same in Chinese.
    pub text_zh: String,
}

/// The fields that change between two sets of values, defaults included, in the order of the model.
#[must_use]
pub fn changes(description: &ChartDescription, old: &Value, new: &Value) -> Vec<FieldChange> {
    let fields = description.fields().into_iter().filter_map(|field| {
        let before = at(old, field.path).unwrap_or(field.default);
        let after = at(new, field.path).unwrap_or(field.default);
        (before != after).then(|| {
            let matters = field.visible.holds(old) || field.visible.holds(new);
            let mutability = match description.mutability_while(&field) {
                _ if is_within(field.path, "tls")
                    && [old, new]
                        .into_iter()
                        .any(|values| ReleaseValues::of(values).stopped()) =>
                {
                    "online"
                }
                Some((condition, other)) if condition.holds(old) && condition.holds(new) => other,
                _ if is_online(&field.schema["x-online-keys"], before, after) => "online",
                _ if field.path == "authentication.users"
                    && restarting_users(old).eq(restarting_users(new)) =>
                {
                    "online"
                }
                _ => field.schema["x-mutability"].as_str().unwrap_or_default(),
            };
            let (mutability, effect) = match effect(mutability, before, after) {
                _ if !matters => (mutability, ChangeEffect::Nothing),
                ChangeEffect::Refused
                    if [GROW_VOLUMES, REPLACE_VOLUMES].contains(&mutability)
                        && replaces_volumes(field.path, new) =>
                {
                    let operation = ChangeEffect::Operation(REPLACE_VOLUMES.to_owned());
                    (REPLACE_VOLUMES, operation)
                }
                effect => (mutability, effect),
            };
            let (text, text_zh) = match effect {
                ChangeEffect::Nothing => NOTHING,
                ChangeEffect::Restart => RESTARTS,
                _ => words(mutability),
            };
            FieldChange {
                path: field.path.to_owned(),
                title: field.schema["title"]
                    .as_str()
                    .unwrap_or_default()
                    .to_owned(),
                old: before.clone(),
                new: after.clone(),
                effect,
                text: text.to_owned(),
                text_zh: text_zh.to_owned(),
            }
        })
    });
    fields.collect()
}

/// Whether `replaceVolumes`, which allows replacing PVCs, is true in the `storage` group that contains the field at `path`.
fn replaces_volumes(path: &str, values: &Value) -> bool {
    path.rsplit_once('.').is_some_and(|(group, _)| {
        at(values, &format!("{group}.replaceVolumes")) == Some(&Value::Bool(true))
    })
}

/// Whether two maps differ only in the keys listed in `keys`.
fn is_online(keys: &Value, before: &Value, after: &Value) -> bool {
    let (Some(keys), Some(before), Some(after)) =
        (keys.as_array(), before.as_object(), after.as_object())
    else {
        return false;
    };
    let all = before.keys().chain(after.keys());
    all.filter(|key| before.get(*key) != after.get(*key))
        .all(|key| keys.iter().any(|online| online == key))
}

fn effect(mutability: &str, before: &Value, after: &Value) -> ChangeEffect {
    if let Some((growing, shrinking)) = mutability.split_once('/') {
        let one = if is_less(after, before) {
            shrinking
        } else {
            growing
        };
        return effect(one, before, after);
    }
    match mutability {
        "create-only" | "while-stopped" | REPLACE_VOLUMES => ChangeEffect::Refused,
        "increase-only" if is_less(after, before) => ChangeEffect::Refused,
        "increase-only" | "online" => ChangeEffect::Online,
        "restart" => ChangeEffect::Restart,
        "rollout" => ChangeEffect::Rollout,
        GROW_VOLUMES if shrinks(before, after) => ChangeEffect::Refused,
        operation => ChangeEffect::Operation(operation.to_owned()),
    }
}

/// Whether a storage size decreases.
fn shrinks(before: &Value, after: &Value) -> bool {
    let mebibytes = |value: &Value| ByteQuantity(value.as_str()?.to_owned()).mebibytes();
    mebibytes(after) < mebibytes(before)
}

fn is_less(one: &Value, other: &Value) -> bool {
    one.as_i64() < other.as_i64()
}

const NOTHING: (&str, &str) = (
    "This field has no effect with these values.",
    "在当前取值下该字段不起作用。",
);

/// The message for a change that is known to restart pods. [`crate::risk`] adds the consequences.
pub(crate) const RESTARTS: (&str, &str) = (
    "Restarts the affected pods one at a time, closing their client connections.",
    "逐个重启受影响的 Pod，其客户端连接会断开。",
);

/// Describes the effect of changing a field, in English and in Chinese. It uses only the field's schema, because forms do not know the
/// other values.
#[must_use]
pub fn field_words(schema: &Value) -> (&'static str, &'static str) {
    match schema["x-restarts"].as_str().unwrap_or_default() {
        "redis-standalone" => (
            "Changing this restarts the only Redis pod, which causes downtime. With EmptyDir \
             storage or no persistence, all data is lost.",
            "更改会重启唯一的 Redis Pod，造成服务中断。使用 EmptyDir \
             存储或未持久化时，全部数据将丢失。",
        ),
        "redis-replicated" => (
            "Changing this triggers a rolling restart with failover. Without a spare replica it \
             causes downtime, and data that is neither replicated nor persisted is lost.",
            "更改会触发滚动重启和主从切换。没有多余副本时会造成服务中断，\
             既无副本又未持久化的数据将丢失。",
        ),
        "rabbitmq" => (
            "Changing this triggers a rolling restart, with downtime for classic queues and for a \
             single node. With EmptyDir storage, all data is lost.",
            "更改会触发滚动重启，经典队列和单节点部署会中断服务。使用 EmptyDir \
             存储时，全部数据将丢失。",
        ),
        "sentinels" => (
            "Changing this triggers a rolling restart of the Sentinels only.",
            "更改只会触发 Sentinel 的滚动重启。",
        ),
        "name-servers" => (
            "Changing this triggers a rolling restart of the name servers. With only one, it \
             causes downtime for new clients.",
            "更改会触发 NameServer 的滚动重启。只有一个时，期间新客户端无法启动。",
        ),
        "brokers" => (
            "Changing this triggers a rolling restart, with downtime for topics on a single \
             broker group or without replicas. With EmptyDir broker storage it is refused, to \
             prevent data loss.",
            "更改会触发滚动重启，仅位于一个 Broker 组或没有副本的主题会中断服务。Broker 使用 \
             EmptyDir 存储时，为避免数据丢失，更改会被拒绝。",
        ),
        "brokers-with-tls" => (
            "With TLS enabled, changing this triggers a rolling restart of brokers and proxies, \
             with downtime for topics on a single broker group or without replicas.",
            "启用 TLS 时，更改会触发 Broker 和 Proxy 的滚动重启，仅位于一个 Broker \
             组或没有副本的主题会中断服务。",
        ),
        _ => words(schema["x-mutability"].as_str().unwrap_or_default()),
    }
}

/// Describes, in English and Chinese, the effect of changing a field, given its `x-mutability`
/// value such as `restart`.
#[must_use]
pub fn words(mutability: &str) -> (&'static str, &'static str) {
    match mutability {
        "create-only" => ("Cannot be changed after installation.", "安装后不能更改。"),
        "while-stopped" => (
            "Can only be changed together with `stopped`, or while the release is stopped.",
            "只能与 stopped 一起更改，或在 Release 停止期间更改。",
        ),
        "enable_controllers" => (
            "Enabling this later needs `brokers.naming: Roles`, and restarts one broker group at \
             a time (enable_controllers). It cannot be disabled again.",
            "安装后启用需要设置 brokers.naming: Roles，并会逐组重启 Broker（enable_controllers）。\
             启用后不能再关闭。",
        ),
        "increase-only" => (
            "Can only be increased after installation.",
            "安装后只能增大。",
        ),
        "online" => (
            "Changes apply without a restart.",
            "更改随升级生效，不重启任何 Pod。",
        ),
        "restart" => (
            "Changing this restarts pods one at a time. Without replicas it causes downtime, and \
             data that is only in memory or on an EmptyDir is lost unless the upgrade is refused.",
            "更改会逐个重启 Pod。没有副本时会造成服务中断；除非升级被拒绝，仅存于内存或 EmptyDir \
             的数据将丢失。",
        ),
        "rollout" => (
            "Changing this replaces the pods in a rolling update, closing their connections.",
            "更改会以滚动更新的方式替换 Pod，其连接会断开。",
        ),
        "stop_or_start" => (
            "Changing this stops or starts all pods. Clients cannot connect while the release is stopped.",
            "更改会停止或启动所有 Pod。Release 停止期间客户端无法连接。",
        ),
        operation => operation_words(operation),
    }
}

/// Describes the effect of an operation, in English and in Chinese.
fn operation_words(operation: &str) -> (&'static str, &'static str) {
    match operation {
        "change_name_servers" => (
            "Changing this updates the name server list of every broker (change_name_servers). \
             Brokers before 4.9.4 need a rolling restart.",
            "更改会更新每个 Broker 的 NameServer 列表（change_name_servers）。4.9.4 之前的 Broker \
             需要滚动重启。",
        ),
        "add_brokers/remove_brokers" => (
            "Scale-out copies topics to the new groups (add_brokers). Scale-in drains groups, \
             then removes them (remove_brokers).",
            "扩容会将主题复制到新组（add_brokers）。缩容会先排空再移除组（remove_brokers）。",
        ),
        "online/remove_brokers" => (
            "Replicas are added without a restart. Before replicas are removed, remove_brokers \
             verifies that the masters have all messages.",
            "增加副本无需重启。移除副本之前，remove_brokers 会确认主节点拥有全部消息。",
        ),
        "rebalance_slots/drain_shards" => (
            "Changing this migrates slots online: to new shards (rebalance_slots), or off the \
             shards being removed (drain_shards).",
            "更改会在线迁移槽：迁入新分片（rebalance_slots），\
             或迁出将被移除的分片（drain_shards）。",
        ),
        "add_nodes/remove_nodes" => (
            "Scale-out adds queue replicas to the new nodes (add_nodes). Scale-in moves replicas \
             off nodes before it removes them (remove_nodes).",
            "扩容会在新节点上添加队列副本（add_nodes）。\
             缩容会先迁出副本再移除节点（remove_nodes）。",
        ),
        "change_replicas" => (
            "Changing this adds or removes replicas (change_replicas), with a switchover if a \
             removed pod is a master.",
            "更改会增加或移除副本（change_replicas）；被移除的 Pod 若为主节点，会先进行主从切换。",
        ),
        "change_role" => (
            "Changing this promotes or demotes the site (change_role); a standby rejects writes. \
             With Sentinel, changing the role from or to None triggers a rolling restart.",
            "更改会提升或降级站点（change_role），备站点拒绝写入。使用 Sentinel 时，角色在 None \
             与其他值之间更改会触发滚动重启。",
        ),
        "change_site_role" => (
            "Changing this promotes or demotes the site (change_site_role), which restarts every \
             server at once; a standby serves no clients.",
            "更改会提升或降级站点（change_site_role），所有服务器将同时重启；备站点不为客户端提供服务。",
        ),
        "change_sentinels" => (
            "Changing this adds or removes Sentinels (change_sentinels) without a failover.",
            "更改会增加或移除 Sentinel（change_sentinels），不触发故障转移。",
        ),
        "restore_backup" => (
            "Changing this starts another restore, which replaces data if `overwrite` allows it.",
            "更改会再次执行恢复；若 overwrite 允许，将覆盖已有数据。",
        ),
        "transfer_topic" => (
            "Changing this plans a new transfer. An unfinished transfer is first completed or \
             rolled back.",
            "更改会重新规划迁移。未完成的迁移会先完成或回滚。",
        ),
        GROW_VOLUMES => (
            "Increasing this expands the PVCs online (grow_volumes). A smaller size needs replaceVolumes.",
            "增大会在线扩容 PVC（grow_volumes）。缩小需要启用 replaceVolumes。",
        ),
        REPLACE_VOLUMES => (
            "Changing this needs replaceVolumes and a second copy of the data: one pod at a time \
             gets a new PVC (replace_volumes).",
            "更改需要启用 replaceVolumes，且数据须另有一份拷贝：将逐个为 Pod 更换 PVC（replace_volumes）。",
        ),
        _ => ("", ""),
    }
}

/// The Redis ACL users whose changes need a restart.
fn restarting_users(values: &Value) -> impl Iterator<Item = Option<Value>> {
    let group = ReleaseValues::of(values).authentication();
    let users = group.users().into_iter();
    users
        .filter(move |user| user.secret_name() != group.users_secret_name())
        .map(User::parse)
}
