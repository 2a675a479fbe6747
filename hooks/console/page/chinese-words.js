// Chinese for what the API reports only in English, or by an identifier.

/** What an error means. Its details come from Kubernetes or the servers. @type {Record<string, string>} */
export const statuses = {
  400: "输入无效", 401: "令牌无效或已过期，请重新登录", 403: "没有权限", 404: "未找到", 409: "当前状态不允许此请求", 413: "请求过大", 422: "输入无效",
  429: "请求过于频繁，请稍后重试", 502: "上游服务出错", 503: "服务暂不可用", 504: "请求超时，请重试", other: "请求失败",
};

/** The operations and tasks of the journal. @type {Record<string, string>} */
export const operationNames = {
  abandon_restore: "放弃恢复", add_brokers: "添加 Broker", add_nodes: "添加节点", announce_addresses: "更新对外地址", await_pods: "等待 Pod 就绪",
  await_standby: "等待备用站点", change_name_servers: "变更 NameServer", change_replicas: "变更副本数", change_role: "变更角色",
  change_site_role: "变更站点角色", check_access: "检查访问凭据", check_broker_names: "检查 Broker 名称", check_data: "检查数据",
  check_lost_volumes: "检查丢失的存储卷", configure_servers: "配置服务器", copy_definitions: "复制定义", create_backup: "创建备份", create_cluster: "创建集群",
  declare_topics: "声明主题", declare_topology: "声明拓扑", delete_blank_claims: "删除空白 PVC", delete_leftovers: "删除残留对象",
  delete_removed_objects: "删除已移除的对象", discard_volume: "丢弃存储卷", drain_shards: "迁空分片", enable_controllers: "启用 Controller",
  enable_feature_flags: "启用功能标志", enable_khepri: "启用 Khepri", force_recovery: "强制恢复", form_promoted_cluster: "组建提升后的集群",
  grant_access: "授予访问权限", grow_queues: "增加队列副本", grow_volumes: "扩容存储卷", keep_pods: "保留 Pod", label_claims: "标记 PVC", limit_joins: "限制节点加入",
  migrate: "迁移", pin_host_paths: "固定主机路径", pin_pods: "固定 Pod", prepare_apply: "准备应用变更", protect_members: "保护成员", raise_memory: "提高内存",
  rebalance_leaders: "均衡 Leader", rebalance_slots: "均衡槽位", recover_controllers: "恢复 Controller", recreate_stateful_sets: "重建 StatefulSet",
  redrive: "重新投递死信", refill_member: "为成员同步数据", remove_brokers: "移除 Broker", remove_leftovers: "清理残留对象", remove_nodes: "移除节点",
  renew_pods: "更新 Pod", reopen_brokers: "恢复 Broker 写入", reopen_masters: "恢复主节点写入", repair_members: "修复成员", repair_slots: "修复槽位",
  replace_nodes: "替换节点", replace_pods: "替换 Pod", replace_unmanaged_pods: "替换未托管的 Pod", replace_volumes: "替换存储卷", resend: "重发死信",
  reset_stateful_sets: "重置 StatefulSet", resize_pods: "调整 Pod 资源", restart_brokers: "重启 Broker", restart_name_servers: "重启 NameServer",
  restart_nodes: "重启节点", restart_servers: "重启服务器", restore_at_install: "安装时恢复", restore_backup: "恢复备份", restore_key_values: "恢复 KV 配置",
  restore_keys: "恢复部分键", restore_masters: "恢复主节点", restore_messages: "恢复消息", rewind_offsets: "回退消费位点", rotate_cookie: "轮换 Cookie",
  rotate_passwords: "轮换密码", seed_replicas: "初始化副本数据", spread_masters: "分散主节点", stop_writes: "停止写入", switch_over: "主从切换", transfer_topic: "迁移主题",
};
