//! Downtime and data loss of an upgrade, as far as the old and new values reveal them.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::change::{ChangeEffect, FieldChange, words};
use crate::description::is_within;

/// A message in English and in Chinese.
pub(crate) type Text<'a> = (&'a str, &'a str);

/// The kind of a risk, most severe first.
#[derive(
    Clone, Copy, Debug, Deserialize, Eq, JsonSchema, Ord, PartialEq, PartialOrd, Serialize,
)]
#[serde(rename_all = "kebab-case")]
pub enum RiskKind {
    /// Data is lost or can be lost.
    DataLoss,
    /// Some or all client requests fail.
    Downtime,
    /// A rollback cannot undo the change, or can be refused.
    Irreversible,
    /// The pre-upgrade Job checks the running release and can refuse the upgrade.
    Precondition,
}

/// A consequence of an upgrade to review before running it.
#[derive(Clone, Debug, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "Risk")]
pub struct UpgradeRisk {
    /// The kind of risk.
    pub kind: RiskKind,
    /// The changed fields that cause it.
    pub paths: Vec<String>,
    /// The explanation in English.
    pub text: String,
    /// The explanation in Chinese.
    pub text_zh: String,
}

/// The changes of an upgrade with their risks. Its methods select changes by the paths of fields or groups, and do nothing if
/// none of those changed.
#[derive(Clone, Debug, PartialEq)]
pub struct UpgradeAssessment {
    /// The changed fields, in the order of the model.
    pub changes: Vec<FieldChange>,
    /// The risks, most severe first.
    pub risks: Vec<UpgradeRisk>,
}

impl UpgradeAssessment {
    /// Builds an assessment of `changes`: runs the chart's own `assess`, then adds the risks of the fields that all charts share.
    pub(crate) fn of(changes: Vec<FieldChange>, assess: impl FnOnce(&mut Self)) -> Self {
        let mut assessment = Self {
            changes,
            risks: Vec::new(),
        };
        assess(&mut assessment);
        for change in assessment.changes.clone() {
            if let Some((kind, text)) = shared_risk(&change) {
                assessment.warn(kind, &[change.path], text);
            }
        }
        assessment.risks.sort_by_key(|risk| risk.kind);
        assessment
    }

    /// Adds the points of no return, given the assessment of the opposite change. They thus follow from the rules that refuse it.
    pub fn add_points_of_no_return(&mut self, rollback: &Self) {
        let refused = (rollback.changes.iter()).filter(|it| it.effect == ChangeEffect::Refused);
        for change in refused {
            let backup = if change.path == "version" || change.path.ends_with(".image.tag") {
                (" Take a backup first.", "请先备份。")
            } else {
                ("", "")
            };
            let (english, chinese) = (
                format!(
                    "This cannot be rolled back.{} The way back: {}",
                    backup.0, change.text
                ),
                format!("此更改无法回滚。{}反向更改：{}", backup.1, change.text_zh),
            );
            self.warn(
                RiskKind::Irreversible,
                &[&change.path],
                (&english, &chinese),
            );
        }
        for risk in &rollback.risks {
            if risk.kind == RiskKind::Precondition
                && self.risks.iter().all(|it| it.text != risk.text)
            {
                let (english, chinese) = (
                    format!("A rollback can be refused. The way back: {}", risk.text),
                    format!("回滚可能被拒绝。反向更改：{}", risk.text_zh),
                );
                self.warn(RiskKind::Irreversible, &risk.paths, (&english, &chinese));
            }
        }
        self.risks.sort_by_key(|risk| risk.kind);
    }

    /// The paths of the changed fields that restart pods, except for the fields within `group`.
    pub(crate) fn restarts_outside(&self, group: &str) -> Vec<String> {
        let restarts = self.changes.iter().filter(|change| {
            change.effect == ChangeEffect::Restart && !is_within(&change.path, group)
        });
        restarts.map(|change| change.path.clone()).collect()
    }

    /// Marks changes that the upgrade would refuse.
    pub(crate) fn refuse(&mut self, paths: &[impl AsRef<str>], reason: Text<'_>) {
        self.replace(paths, &ChangeEffect::Refused, reason);
    }

    /// Warns of the consent to lose data in a stop, when it is given and whenever a stop can use it.
    pub(crate) fn warn_of_lossy_stop(&mut self, stops: bool) {
        let paths = ["allowDataLossOnStop", "stopped"];
        self.warn(
            RiskKind::DataLoss,
            &paths[..=usize::from(stops)],
            (
                "A stop loses the data that is not saved on a volume, which is all data without persistence.",
                "停止时，未保存到卷上的数据将丢失；未启用持久化时即全部数据。",
            ),
        );
    }

    /// Refuses the changes that give pods new PVCs in a `storage` group whose data has no second copy to refill them from.
    pub(crate) fn refuse_new_volumes(&mut self, storage: &str) {
        let effect = ChangeEffect::Operation(crate::change::REPLACE_VOLUMES.to_owned());
        let changes = self
            .changes
            .iter()
            .filter(|change| change.effect == effect && is_within(&change.path, storage));
        let paths: Vec<String> = changes.map(|change| change.path.clone()).collect();
        self.refuse(
            &paths,
            (
                "A PVC cannot be replaced while it has the only copy of the data. Add a replica first, or migrate to a new release.",
                "PVC 中是数据的唯一副本，无法更换。请先添加副本，或迁移到新的 Release。",
            ),
        );
    }

    /// Marks the changes at `paths` as restarting pods, for fields that need a restart only in certain configurations.
    pub(crate) fn mark_restart(&mut self, paths: &[&str]) {
        self.replace(paths, &ChangeEffect::Restart, crate::change::RESTARTS);
    }

    /// Marks the changes at `paths` as needing no restart, for fields that restart pods only in other configurations.
    pub(crate) fn mark_online(&mut self, paths: &[&str]) {
        self.replace(paths, &ChangeEffect::Online, words("online"));
    }

    /// Records a risk. Each affected change mentions it too, for clients that show only a change's text.
    pub(crate) fn warn(&mut self, kind: RiskKind, paths: &[impl AsRef<str>], text: Text<'_>) {
        let summary = match kind {
            RiskKind::DataLoss => (" Risk of data loss.", "有数据丢失风险。"),
            RiskKind::Downtime => (" Causes downtime.", "会造成服务中断。"),
            RiskKind::Irreversible => (" Limits a rollback.", "会限制回滚。"),
            RiskKind::Precondition => (
                " The pre-upgrade Job can refuse it.",
                "可能被升级前 Job 拒绝。",
            ),
        };
        let mut affected = Vec::new();
        for change in self.select(paths) {
            if !change.text.contains(summary.0) {
                change.text += summary.0;
                change.text_zh += summary.1;
            }
            affected.push(change.path.clone());
        }
        if !affected.is_empty() {
            self.risks.push(UpgradeRisk {
                kind,
                paths: affected,
                text: text.0.to_owned(),
                text_zh: text.1.to_owned(),
            });
        }
    }

    fn replace(&mut self, paths: &[impl AsRef<str>], effect: &ChangeEffect, text: Text<'_>) {
        for change in self.select(paths) {
            change.effect = effect.clone();
            text.0.clone_into(&mut change.text);
            text.1.clone_into(&mut change.text_zh);
        }
    }

    fn select(&mut self, paths: &[impl AsRef<str>]) -> impl Iterator<Item = &mut FieldChange> {
        self.changes.iter_mut().filter(move |change| {
            !matches!(change.effect, ChangeEffect::Refused | ChangeEffect::Nothing)
                && paths
                    .iter()
                    .any(|path| is_within(&change.path, path.as_ref()))
        })
    }
}

/// The risk of a change to a field that has the same meaning in every chart, such as disabling an endpoint.
fn shared_risk(change: &FieldChange) -> Option<(RiskKind, Text<'static>)> {
    let FieldChange { path, old, new, .. } = change;
    let (group, name) = path.rsplit_once('.').unwrap_or(("", path));
    let removes_endpoint = match (group, name) {
        ("proxy" | "haproxy" | "ingress" | "route", "enabled")
        | ("shards", "announceHostnames")
        | ("outside", "loadBalancers" | "nodePorts") => *new == false,
        (_, "type") => *new == "ClusterIP" || *old == "LoadBalancer",
        _ => false,
    };
    if removes_endpoint {
        return Some((
            RiskKind::Downtime,
            (
                "An endpoint is removed. Clients that still use it cannot connect.",
                "一个访问入口将被移除，仍在使用它的客户端将无法连接。",
            ),
        ));
    }
    if name == "announceHostnames" && *new == true {
        return Some((
            RiskKind::Downtime,
            (
                "Clients that connect to pod IPs and cannot resolve cluster DNS names cannot follow redirects.",
                "直接连接 Pod IP 且无法解析集群 DNS 名称的客户端将无法跟随重定向。",
            ),
        ));
    }
    if path == "stopped" && *new == true {
        let text = (
            "All pods stop until the release is started again.",
            "所有 Pod 将停止，直到再次启动该 Release。",
        );
        return Some((RiskKind::Downtime, text));
    }
    if name == "enforced" && *new == true {
        let text = match group {
            "tls" => (
                "Plaintext clients are rejected. Move all clients to TLS first.",
                "明文客户端将被拒绝，请先将所有客户端迁到 TLS。",
            ),
            _ => (
                "Clients without valid credentials are rejected. Configure all clients first.",
                "没有有效凭据的客户端将被拒绝，请先配置所有客户端。",
            ),
        };
        return Some((RiskKind::Downtime, text));
    }
    let text = match name {
        "onScaleIn" if *new == "Delete" => (
            "A scale-in will delete the PVCs of the removed pods.",
            "缩容将删除被移除 Pod 的 PVC。",
        ),
        "onUninstall" if *new == "Delete" => (
            "Uninstalling the release will delete its PVCs.",
            "卸载 Release 将删除其 PVC。",
        ),
        "afterwards" if *new == "Delete" => (
            "The source topic is deleted, so its messages cannot be replayed.",
            "源主题将被删除，其消息无法再回溯。",
        ),
        "lostNodes" if !new.as_array()?.is_empty() => (
            "Pods whose data is on the listed nodes start empty on another node.",
            "数据位于所列节点上的 Pod 将在其他节点上以空数据启动。",
        ),
        "discardLostSlots" if *new == true => (
            "A shard that has lost all its volumes comes back empty.",
            "丢失全部卷的分片将以空数据恢复。",
        ),
        _ if (name.starts_with("discard") && group != "replication" && *new == true)
            || (group == "messages" && *new == "Discard")
            || (group == "consumers" && *new == "Ignore") =>
        {
            (
                "The selected messages no longer block a removal and are lost with it.",
                "所选消息不再阻止移除操作，并将随之丢失。",
            )
        }
        _ => return None,
    };
    Some((RiskKind::DataLoss, text))
}
