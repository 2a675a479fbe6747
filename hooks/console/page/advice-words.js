// The advice of `doctor` in Chinese. A test fails if `doctor` has a sentence that is missing here.

/** Each text as its Rust source has it. `$1` and `$2` stand for its placeholders. */
export const ADVICE = [
  [
    "Bring the missing pods back with their volumes, and the start continues by itself. If they are gone for good, this command starts WITHOUT the data that only they have.",
    "恢复缺失的 Pod 及其存储卷后，启动会自动继续。如果它们已无法找回，此命令将在【丢失仅存于这些 Pod 的数据】的情况下启动。",
  ],
  [
    "When the old site is a standby again, set replication.forcePromotion to false and clear replication.promoteAt.",
    "待原站点重新成为备用站点后，将 replication.forcePromotion 设为 false，并清空 replication.promoteAt。",
  ],
  ["Get the feeder running. The servers keep their data.", "让 feeder 恢复运行。服务器会保留其数据。"],
  ["The feeder's log shows its progress.", "可在 feeder 的日志中查看进度。"],
  ["An upgrade has begun to promote this site. Finish it.", "有一次升级已开始提升此站点，请将其完成。"],
  [
    "A promotion that loses no write needs the feeder, which runs only in a standby. Return to that role, then promote with hooks.",
    "不丢失写入的提升需要 feeder，而它只在备用站点中运行。请先恢复备用角色，再通过 Hook 提升。",
  ],
  [
    "Only a hook Job changes the role. If the values are right, run it; otherwise correct replication.role.",
    "只有 Hook Job 才会改变角色。如果 values 正确，请运行它；否则请更正 replication.role。",
  ],
  ["If its PreSync hook fails, sync only these objects.", "如果其 PreSync Hook 失败，请只同步这些对象。"],
  ["Use the tool that deploys the release.", "请使用部署此 Release 的工具。"],
  ["Use the tool that deploys the release, with its hooks.", "请使用部署此 Release 的工具，并运行其 Hook。"],
  ["Set {field} to {value} in the values, and deploy them.", "在 values 中将 $1 设为 $2，然后部署。"],
  ["Expand the volumes.", "扩容存储卷。"],
  ["The data is on the node's own disk. Free space there.", "数据位于节点自身的磁盘上，请在节点上释放空间。"],
  ["Raise the memory limit.", "提高内存上限。"],
  ["It runs again. Its previous log gives the cause.", "容器已恢复运行，原因见其上一次的日志。"],
  [
    "Replace its volume from its peers. The Job refuses, and names the data, if that would lose any.",
    "从其他成员重建其存储卷。如果这会丢失数据，Job 将拒绝执行并指出相关数据。",
  ],
  ["In that case, `{command}` starts the pod from its remaining files.", "此时可用 `$1` 以剩余文件启动该 Pod。"],
  [
    "Keep the volume. A file system becomes read-only after I/O errors, so check the storage, then mount it again.",
    "请保留存储卷。文件系统会在 I/O 错误后变为只读，请检查存储，然后重新挂载。",
  ],
  [
    "The data may be intact, so keep the volume. Restore the file that the log names from a snapshot of the volume. RabbitMQ creates an empty meta.dets again once it is deleted.",
    "数据可能完好，请保留存储卷。从存储卷快照中恢复日志所指的文件。删除 meta.dets 后，RabbitMQ 会重新创建一个空文件。",
  ],
  [
    "The data may be intact, but nothing proves that. Restore a backup, or run this to start from the remaining files, and then check the data.",
    "数据可能完好，但无法证实。请恢复备份；或运行此命令以剩余文件启动，然后检查数据。",
  ],
  [
    "No other pod has the data. Restore a backup, or run this to start WITHOUT the writes that only the lost file had.",
    "其他 Pod 没有这些数据。请恢复备份；或运行此命令，在【丢失仅存于该文件的写入】的情况下启动。",
  ],
  [
    "The data is intact, so keep the volume. Give the pod's user{} access to all files; change a wrong owner on the storage server.",
    "数据完好，请保留存储卷。授予 Pod 的用户$1访问所有文件的权限；如果属主有误，请在存储服务器上修改。",
  ],
  [
    "No other pod has the data. Repair or remove the file that its log names, or restore a backup.",
    "其他 Pod 没有这些数据。请修复或删除其日志所指的文件，或恢复备份。",
  ],
  ["No other pod has the data. Restore a backup, or run this to {loss}.", "其他 Pod 没有这些数据。请恢复备份；或运行此命令，$1。"],
  ["Do not restart it: its data is only in memory. Have it write its AOF again.", "请勿重启：其数据仅存在于内存中。让它重新写入 AOF。"],
  ["Do not restart it. Replace its volume from its peers.", "请勿重启。从其他成员重建其存储卷。"],
  ["Do not restart it before its messages are consumed: no other pod has them.", "在其消息被消费完之前请勿重启：其他 Pod 没有这些消息。"],
  ["It works as it is. To move it, allow new PVCs.", "目前可正常使用。如需迁移，请允许创建新的 PVC。"],
  ["It works as it is. To replace it, deploy the values again.", "目前可正常使用。如需替换，请重新部署 values。"],
  [
    "It holds messages that the master lost, and lacks later ones. Copy what you need from it: this command discards them.",
    "它保存着主节点已丢失的消息，但缺少之后的消息。请先从中复制所需内容：此命令会丢弃这些消息。",
  ],
  ["Copy them to the replica, which then restarts once.", "将它们复制到从节点，从节点随后会重启一次。"],
  ["Restore the master from the replica, before it accepts more messages.", "在主节点接收更多消息之前，用从节点恢复主节点。"],
  ["Apply the release again.", "重新应用此 Release。"],
  ["Undo the change. To keep it, put it in the values.", "撤销该变更。如需保留，请将其写入 values。"],
  [
    "Put the change into the values. The Jobs leave it, because undoing it can delete data. To accept that, run:",
    "请将该变更写入 values。撤销它可能删除数据，因此 Job 不会处理。如果接受这一后果，请运行：",
  ],
  [
    "Exclude the hook Jobs from the injection with hook.labels or hook.annotations, or inject a native sidecar. Then delete the Job, and retry.",
    "通过 hook.labels 或 hook.annotations 使 Hook Job 不被注入，或改为注入原生 Sidecar。然后删除该 Job 并重试。",
  ],
  [
    "An admission webhook has probably lowered it, so a server reduces its memory settings when it starts. Set the real limit, or raise the request if the webhook copies that.",
    "该值可能被准入 Webhook 调低，因此服务器启动时会降低内存配置。请设置实际的上限；如果 Webhook 复制的是 request，请提高 request。",
  ],
  ["Replace it while another pod has the data.", "趁其他 Pod 仍有数据时替换它。"],
  [
    "Kubernetes removes the pods of this node within about a minute. Then run this again.",
    "Kubernetes 会在约一分钟内移除此节点上的 Pod，之后请重新运行此命令。",
  ],
  [
    "Restore the node. Only if it is powered off for good, declare it out of service with this command, then run doctor again.",
    "恢复该节点。仅当它已永久关机时，才用此命令将其标记为停止服务，然后重新运行 doctor。",
  ],
  [
    "If the node will not return, give these pods new volumes. The rebuild refuses to discard data that no other pod holds.",
    "如果该节点不会恢复，请为这些 Pod 分配新的存储卷。重建不会丢弃其他 Pod 没有的数据。",
  ],
  ["If the node will not return, give up the data on it.", "如果该节点不会恢复，请放弃其上的数据。"],
  [
    "If the release is used in production, see \"From defaults to production\" in the manual.",
    "如果此 Release 用于生产环境，请参阅手册中的“从默认配置到生产环境”。",
  ],
  [
    "If all clients resolve cluster DNS names, announce names. No pod restarts.",
    "如果所有客户端都能解析集群 DNS 名称，请改为公布名称。不会重启任何 Pod。",
  ],
  ["Restore the internal user of the hook.", "恢复 Hook 的内部用户。"],
  ["Read its log.", "查看其日志。"],
  ["Check DNS and ports 4369 and 25672 between the pods.", "检查 DNS，以及 Pod 之间的 4369 和 25672 端口。"],
  ["Let the post-upgrade Job correct the members.", "让 post-upgrade Job 更正成员。"],
  ["Bring the missing nodes back. Do not delete their PVCs.", "恢复缺失的节点，请勿删除它们的 PVC。"],
  ["Consume long queues, or raise the memory limit.", "消费积压的队列，或提高内存上限。"],
  ["If the maintenance is over, revive it.", "如果维护已结束，请恢复该节点。"],
  ["Bring back the nodes that hold them.", "恢复保存这些队列的节点。"],
  ["Read the logs of the named nodes.", "查看所列节点的日志。"],
  ["If that is not intended, remove it.", "如果并非有意如此，请将其移除。"],
  ["If that is not intended, lift the limit.", "如果并非有意如此，请解除该限制。"],
  [
    "It is immutable, and upgrades are refused. Declare it as it is, or drain and delete it, and run `reconcile`.",
    "该属性不可修改，升级会被拒绝。请按现状声明；或清空并删除它，然后运行 `reconcile`。",
  ],
  ["Close leaked connections.", "关闭泄漏的连接。"],
  [
    "Find the blocked consumer. Restart it, or run `rabbitmq close-connection`.",
    "找出被阻塞的消费者并重启它，或运行 `rabbitmq close-connection`。",
  ],
  [
    "Correct the consumer that requeues them, and set a delivery limit with a dead-letter exchange.",
    "修正反复将消息重新入队的消费者，并设置投递上限和死信交换机。",
  ],
  ["Add consumers, or raise its length limit.", "增加消费者，或提高队列的长度上限。"],
  ["Add consumers.", "增加消费者。"],
  [
    "Find out why they failed. Then move them back with `rabbitmq redrive`, or run `rabbitmq purge`.",
    "查明失败原因，然后用 `rabbitmq redrive` 将其移回，或运行 `rabbitmq purge`。",
  ],
  ["Start the consumers.", "启动消费者。"],
  [
    "Give them a dead-letter target, or lift the limit as docs/rabbitmq/topology.md describes.",
    "为其设置死信目标，或按 docs/rabbitmq/topology.md 所述解除该限制。",
  ],
  ["Correct the routing key or the bindings, or configure an alternate exchange.", "更正路由键或绑定，或配置备用交换机。"],
  [
    "Correct its URIs or credentials, or restore the other cluster. It reconnects by itself.",
    "更正其 URI 或凭据，或恢复对端集群。它会自动重连。",
  ],
  [
    "All servers run, so let the post-upgrade Job assign the slots. It refuses if the cluster has keys. In that case, restore the server that owned the slots, or give up their keys with shards.discardLostSlots.",
    "所有服务器都在运行，请让 post-upgrade Job 分配槽位。如果集群中有键，Job 会拒绝执行；此时请恢复原先持有这些槽位的服务器，或通过 shards.discardLostSlots 放弃其中的键。",
  ],
  [
    "Set server.image.exactTag to true, or server.image.tag to the newest of them, so that every node runs the same version.",
    "将 server.image.exactTag 设为 true，或将 server.image.tag 设为其中最新的版本，使所有节点运行同一版本。",
  ],
  [
    "A failed master would not be replaced. Restore the Sentinels and the network between them.",
    "主节点故障后将无法被替换。请恢复 Sentinel 及它们之间的网络。",
  ],
  ["Let the post-upgrade Job repair it.", "让 post-upgrade Job 修复。"],
  ["If nobody is performing a failover, end the pause.", "如果没有人在执行故障转移，请解除暂停。"],
  ["Close leaked connections, or raise tuning.maxClients.", "关闭泄漏的连接，或提高 tuning.maxClients。"],
  [
    "End it. If it has already written, that is refused: delete the pod, which loses the script's writes and, without an AOF or a replica, all writes since the last snapshot.",
    "终止该脚本。如果它已写入数据，终止会被拒绝：此时请删除 Pod，这会丢失脚本的写入；若没有 AOF 或副本，还会丢失上次快照之后的全部写入。",
  ],
  [
    "No Job can connect, so first stop some clients or close leaked connections. Then raise the limit. If maxclients was lowered by hand, delete the pod instead.",
    "Job 无法连接，请先停止部分客户端或关闭泄漏的连接，再提高上限。如果 maxclients 是被手动调低的，请改为删除 Pod。",
  ],
  [
    "New clients cannot log in. Put the old password in the Secret's key previous-password, then apply the new one. Until a server restarts, its file /run/redis/password has the password that it started with.",
    "新客户端无法登录。请将旧密码写入 Secret 的 previous-password 键，再应用新密码。服务器重启之前，其 /run/redis/password 文件中保存着启动时的密码。",
  ],
  ["Delete keys, or raise the memory limit.", "删除部分键，或提高内存上限。"],
  ["Do not restart it: recent data may exist only in memory. Its log gives the cause.", "请勿重启：最近的数据可能仅存在于内存中。原因见其日志。"],
  ["Its log gives the cause.", "原因见其日志。"],
  ["Restore a replica.", "恢复一个副本。"],
  [
    "Restore a replica. To take sends until then, of which only this master has a copy, run this command.",
    "恢复一个副本。如需在此之前继续接收消息（这些消息只保存在该主节点上），请运行此命令。",
  ],
  ["Its log names the pods that it waits for, after about a minute.", "约一分钟后，其日志会列出它所等待的 Pod。"],
  [
    "Its log gives the reason. If that is a password that was changed by hand, run `reconcile`.",
    "原因见其日志。如果是密码被手动修改，请运行 `reconcile`。",
  ],
  ["Check its CPU, its network and slow commands.", "检查其 CPU、网络和慢命令。"],
  ["Restore the missing servers with their volumes.", "恢复缺失的服务器及其存储卷。"],
  [
    "All servers respond, so the Sentinels must elect one. Restore a majority of them and their network, and read their logs. Do not run REPLICAOF NO ONE.",
    "所有服务器都有响应，因此需要由 Sentinel 选出主节点。请恢复多数 Sentinel 及其网络，并查看它们的日志。请勿运行 REPLICAOF NO ONE。",
  ],
  ["All servers respond. Their logs say why none has taken over.", "所有服务器都有响应。没有服务器接管的原因见其日志。"],
  ["Restore a majority of the masters, and the cluster bus between them.", "恢复多数主节点，以及它们之间的集群总线。"],
  [
    "All but one will lose their recent writes. Save what you need from them, and restore the network.",
    "除其中一个外，其余都将丢失最近的写入。请先从中保存所需数据，再恢复网络。",
  ],
  [
    "Move the clients to the release that took over. Run this command only to go back, without the writes since the cutover.",
    "将客户端迁到已接管的 Release。仅在需要回退时运行此命令，切换之后的写入不会保留。",
  ],
  ["Restart the pod, which creates the declared users.", "重启该 Pod，它会创建已声明的用户。"],
  ["Create it again with the application's password, and restart no pod until then.", "用应用的密码重新创建它，在此之前请勿重启任何 Pod。"],
  [
    "A changed Secret reaches the pod within about a minute. Otherwise, restart the pod.",
    "Secret 的变更会在约一分钟内同步到 Pod，否则请重启该 Pod。",
  ],
  ["Restore the keys in the Secret, then run the post-upgrade Job.", "恢复 Secret 中的密钥，然后运行 post-upgrade Job。"],
  ["Check its disk, and its connection to the master.", "检查其磁盘，以及它与主节点的连接。"],
  ["Make the masters writable.", "将主节点设为可写。"],
  ["Get its brokers running with their volumes.", "让其 Broker 带着存储卷恢复运行。"],
  ["Make it writable again.", "将其恢复为可写。"],
  ["Look for a blocked consumer or a failing ordered message.", "检查是否有被阻塞的消费者，或反复失败的顺序消息。"],
  ["Start the consumers, or delete the group if it is retired.", "启动消费者；如果该消费组已弃用，请将其删除。"],
  ["Add consumers, up to the number of queues.", "增加消费者，最多不超过队列数。"],
  [
    "These servers read the certificate only at their start. Restart them, or let selfHealing.restarts do that.",
    "这些服务器只在启动时读取证书。请重启它们，或交由 selfHealing.restarts 处理。",
  ],
  [
    "Finish the conversion to controllers. This restarts the brokers and keeps their messages.",
    "完成向 Controller 模式的转换。这会重启 Broker，并保留其消息。",
  ],
  [
    "If the controllers are new or have lost their volumes, register the group. This restarts its brokers and keeps their messages.",
    "如果 Controller 是新建的或丢失了存储卷，请注册该组。这会重启其 Broker，并保留其消息。",
  ],
  [
    "Move it to the start of that queue before its consumers connect. It may then receive messages twice; `rocketmq reset-offset` can choose a later time.",
    "在消费者连接之前，将其位点移到该队列的开头。之后可能收到重复消息；可用 `rocketmq reset-offset` 选择更晚的时间。",
  ],
  [
    "Create the topic again before the messages expire, then restore its settings, such as its message type. Repeat `doctor` for further topics. A failover or a restart can also bring back the queues of a topic that was deleted on purpose. In that case, create it and delete it again.",
    "请在消息过期前重新创建该主题，再恢复其消息类型等设置。重复运行 `doctor` 以查找其他主题。故障转移或重启也可能带回已被有意删除的主题的队列；此时请创建后再次删除。",
  ],
  [
    "Give every broker the declared users. Copy any other user from the replica with `mqadmin copyUser` and `copyAcl`, or delete it there if it was revoked.",
    "为每个 Broker 配置已声明的用户。其他用户请用 `mqadmin copyUser` 和 `copyAcl` 从从节点复制；如果已被撤销，请在从节点上删除。",
  ],
  ["Restore the master from the replica, before that queue gets new messages.", "在该队列收到新消息之前，用从节点恢复主节点。"],
  [
    "Each has something that the other lacks. Copy what you need from the replica: this command discards it. To keep the replica's version, rebuild the master instead.",
    "双方各有对方缺少的内容。请先从从节点复制所需内容：此命令会将其丢弃。如需保留从节点的版本，请改为重建主节点。",
  ],
  [
    "Copy the master's queues and metadata to the replica, which then restarts. If the master lacks messages of a topic that nobody has deleted, it has lost the topic's directory: run `sh /scripts/salvage.sh reindex` in its pod instead.",
    "将主节点的队列和元数据复制到从节点，从节点随后会重启。如果主节点缺少某个未被删除的主题的消息，说明它丢失了该主题的目录：请改为在其 Pod 中运行 `sh /scripts/salvage.sh reindex`。",
  ],
  [
    "Restart the broker to index its commit log again, before that queue gets new messages. Messages of deleted topics can return. After `mqadmin cleanExpiredCQ`, no repair is needed, and this finding ends with the queue's next message.",
    "在该队列收到新消息之前，重启 Broker 以重建 CommitLog 的索引。已删除主题的消息可能重新出现。如果执行过 `mqadmin cleanExpiredCQ`，则无需修复，该队列收到下一条消息后此项即消失。",
  ],
  ["Register the group with the controllers again.", "重新向 Controller 注册该组。"],
  ["Restore the network between the brokers and the controllers.", "恢复 Broker 与 Controller 之间的网络。"],
  ["Restore the declared topic.", "恢复已声明的主题。"],
  ["Open it again. If it is meant to be closed, declare its permission in topics.", "重新开放它。如果有意关闭，请在 topics 中声明其权限。"],
  ["Create the declared topic.", "创建已声明的主题。"],
  ["Restore the route.", "恢复路由。"],
  ["Register the topic again.", "重新注册该主题。"],
  [
    "Resume it. If it is meant to be paused, declare that in consumerGroups.",
    "恢复其消费。如果有意暂停，请在 consumerGroups 中声明。",
  ],
  ["A crash of its node would lose them. Check the speed of its disk.", "所在节点崩溃时这些消息会丢失。请检查磁盘速度。"],
  ["Correct the consumer that fails, then run `rocketmq resend`.", "修正失败的消费者，然后运行 `rocketmq resend`。"],
  ["Its Events give the reason, such as a ResourceQuota or an admission policy.", "原因见其事件，例如 ResourceQuota 或准入策略。"],
  ["Follow its progress.", "跟踪其进度。"],
  [
    "Read the reason and the fix at the end of its log. If that is already fixed, delete the Job.",
    "原因和解决办法见其日志末尾。如果已经解决，请删除该 Job。",
  ],
  [
    "Run the post-upgrade Job. If the values removed servers, restore their number first.",
    "运行 post-upgrade Job。如果 values 减少了服务器，请先恢复其数量。",
  ],
  ["Use the midships version that wrote the journal.", "请使用写入该操作日志的 midships 版本。"],
  ["Remove the cause, then finish or undo the plan.", "排除原因，然后完成或撤销该计划。"],
  ["Repeat the action.", "重新执行该操作。"],
  [
    "Helm is probably still running. If it has been stopped, mark the revision as failed.",
    "Helm 很可能仍在运行。如果它已被中止，请将该修订版本标记为失败。",
  ],
  ["It blocks upgrades. If no Helm command is running, mark it as failed.", "它会阻止升级。如果没有 Helm 命令在运行，请将其标记为失败。"],
  [
    "No revision has worked yet. Remove the cause or correct the values, then upgrade.",
    "尚无成功的修订版本。请排除原因或更正 values，然后升级。",
  ],
  ["Apply the revision that is in the cluster again.", "重新应用集群中当前的修订版本。"],
  [
    "A field was changed by hand. Repeat the upgrade with --force-conflicts, or return to the last revision that worked.",
    "有字段被手动修改。请加上 --force-conflicts 重新升级，或回到上一个成功的修订版本。",
  ],
  ["Correct the values and upgrade, or return to the last revision that worked.", "更正 values 后升级，或回到上一个成功的修订版本。"],
  ["Perform the rolling restart now.", "立即执行滚动重启。"],
  ["They get the new image at their next restart.", "它们会在下次重启时使用新镜像。"],
  ["Write it again.", "重新写入它。"],
  ["Create it, or correct its name in the values.", "创建它，或在 values 中更正其名称。"],
  [
    "A Job generates it. If that Job has failed, remove the cause in its log, then run the install again as an upgrade.",
    "它由 Job 生成。如果该 Job 已失败，请排除其日志中的原因，再以升级方式重新安装。",
  ],
  ["Run the Job that generates it.", "运行生成它的 Job。"],
  ["Create it again with the same content, and restart no pod until then.", "用相同内容重新创建它，在此之前请勿重启任何 Pod。"],
  ["Do not restart the pods: they still have its content. Copy it back.", "请勿重启 Pod：它们仍保有其内容。请将内容复制回来。"],
  ["Compare its selector and its ports with those of the pods.", "将其选择器和端口与 Pod 的进行比对。"],
  ["Check both releases, and the network between the sites.", "检查两个 Release，以及站点之间的网络。"],
  ["Check the primary's recorder, the storage, and the standby's findings.", "检查主站点的记录器、存储，以及备用站点的诊断结果。"],
  ["Check the network between the sites, and the standby's findings.", "检查站点之间的网络，以及备用站点的诊断结果。"],
  [
    "Follow that release's own findings before you change a role or discard any data.",
    "在变更角色或丢弃任何数据之前，先处理该 Release 自身的诊断结果。",
  ],
  [
    "Each site takes writes that the other lacks. Cut clients off from the one to give up, and save what you need from it. Then make it a standby with replication.discardLocalData, which replaces its data.",
    "每个站点都在接收对方没有的写入。请断开要放弃的站点的客户端，并从中保存所需数据。然后通过 replication.discardLocalData 将其变为备用站点，这会替换其数据。",
  ],
  [
    "A switchover was not finished, so no site accepts writes. Promote one; the Job verifies that it has every write.",
    "切换尚未完成，因此没有站点接受写入。请提升其中一个；Job 会验证它拥有全部写入。",
  ],
  [
    "Restore the primary or the link to it. If the primary is lost, promote a standby with replication.forcePromotion.",
    "恢复主站点或到主站点的链路。如果主站点已丢失，请通过 replication.forcePromotion 提升一个备用站点。",
  ],
  [
    "Check the link to the primary. If the primary has lost data, decide which copy to keep.",
    "检查到主站点的链路。如果主站点丢失了数据，请决定保留哪一份。",
  ],
  ["Plan an upgrade, and back up first.", "请规划升级，并事先备份。"],
  ["Read its log, and check the destination.", "查看其日志，并检查存储位置。"],
  ["Resume it.", "将其恢复。"],
  ["Take a backup now.", "立即备份。"],
  ["Read the recorder's log, and check the destination.", "查看记录器的日志，并检查存储位置。"],
  ["See which times can be restored.", "查看可恢复的时间范围。"],
  ["Issue a new certificate, and run this in the directory with its files.", "签发新证书，并在证书文件所在目录运行此命令。"],
  [
    "Use a CA issuer whose CA lasts for years and keeps its key, then renew the certificate.",
    "改用有效期达数年且保留密钥的 CA 签发者，然后续期证书。",
  ],
  ["Nodes are cordoned. When their maintenance is over, uncordon them.", "有节点被封锁（cordon）。维护结束后请解除封锁。"],
  ["Or return to the last revision that worked.", "或回到上一个成功的修订版本。"],
  [
    "If it points to the volume, `rebuild` refills that from the other pods, and refuses to lose data.",
    "如果问题在于存储卷，`rebuild` 会从其他 Pod 重新同步数据，且在会丢失数据时拒绝执行。",
  ],
  ["Keep its volume: no other ready pod has the data.", "请保留其存储卷：其他就绪的 Pod 都没有这些数据。"],
  ["Refill it from its peers.", "从其他成员重新同步数据。"],
  ["Read its Events.", "查看其事件。"],
  ["Apply the current revision again.", "重新应用当前修订版本。"],
  ["Scale it back.", "恢复其副本数。"],
  ["Get these pods running, and keep their volumes.", "让这些 Pod 恢复运行，并保留其存储卷。"],
  ["It was scaled to zero. Start it again.", "它已被缩容到零，请重新启动。"],
  [
    "A node failure takes all of them. Add nodes, set antiAffinity to Hard, and move one copy.",
    "一个节点故障就会使它们全部不可用。请增加节点，将 antiAffinity 设为 Hard，并迁移一个副本。",
  ],
  [
    "Fix the other findings first. If there are none, check DNS and the network between the pods.",
    "先解决其他问题。如果没有其他问题，请检查 DNS 和 Pod 之间的网络。",
  ],
  [
    "Restore the volumes or a backup if you need that data. Then acknowledge this finding, while the release runs.",
    "如果需要这些数据，请恢复存储卷或备份。然后在 Release 运行期间确认此项。",
  ],
  ["Start the release.", "启动此 Release。"],
  ["Tell the producers, so that they can send these messages again after the start.", "通知生产者，以便它们在启动后重新发送这些消息。"],
  ["keep a copy of the file and DISCARD all writes after the damage", "保留该文件的副本，并【丢弃损坏位置之后的全部写入】"],
  ["start WITHOUT the messages that were cut off and those in later files", "在【丢失被截断的消息及后续文件中的消息】的情况下启动"],
  ["start WITHOUT the messages of the missing file", "在【丢失缺失文件中的消息】的情况下启动"],
];

/** The longest come first, because a text can contain a shorter one. */
const PATTERNS = [...ADVICE].sort(([one], [other]) => other.length - one.length).map(([english, chinese]) => ({
  pattern: new RegExp(`${english.replace(/[.*+?^$()|[\]\\]/g, "\\$&").replace(/\{\w*\}/g, "(.*?)")} ?`),
  chinese,
}));

/** Translates advice, which may consist of several texts. An unknown one stays in English. @param {string} advice */
export function chineseAdvice(advice) {
  return PATTERNS.reduce((text, { pattern, chinese }) => text.replace(pattern, chinese), advice);
}
