// The words of the install and upgrade forms, in English and Chinese.

export const formWords = {
  newRelease: ["New release", "新建 Release"],
  install: ["Install", "安装"],
  otherChart: ["Choose another chart", "选择其他 Chart"],
  offeringOf: ["Offering based on ", "服务方案，基于 "],
  essentials: ["Essentials", "基本配置"],
  general: ["General", "常规"],
  sections: ["Sections", "配置分类"],
  searchSettings: ["Search all settings", "搜索全部配置项"],
  searchResults: ["Search results", "搜索结果"],
  noSettings: ["No settings found.", "没有找到配置项。"],
  moreResults: ["More settings match. Add a word to narrow the search.", "还有更多匹配项，请增加关键词以缩小范围。"],
  showAdvanced: ["Show advanced settings", "显示高级配置"],
  hideAdvanced: ["Hide advanced settings", "隐藏高级配置"],
  showChoices: ["Show choices", "显示选项"],
  defaultChoice: ["Default", "默认"],
  dependsOn: ["To use this setting, first change ", "如需使用此项，请先修改："],
  required: ["Required.", "必填项。"],
  allowed: ["Allowed: ", "允许的值："],
  releaseName: ["Release name", "Release 名称"],
  releaseNameRule: ["Use up to 53 lowercase letters, digits and dashes. Start with a letter.", "最多 53 个小写字母、数字或连字符，以字母开头。"],
  namespaceRule: ["Use up to 63 lowercase letters, digits and dashes.", "最多 63 个小写字母、数字或连字符。"],
  nameTooLong: ["Too long for this chart's object names.", "名称过长，无法用于此 Chart 的对象名。"],
  totalCpu: ["CPU cores", "CPU 核数"],
  totalMemory: ["Memory", "内存"],
  totalStorage: ["Storage", "存储"],
  totalsHelp: ["Reserved in total. Memory use can reach ", "以上为预留总量。内存用量最高可达 "],
  fixErrors: ["Fix the errors to get the install command.", "修正错误后即可获得安装命令。"],
  installCommand: [
    "Set `CHARTS` to the `oci://` address of your published charts, then run:",
    "将 `CHARTS` 设为已发布 Chart 的 `oci://` 地址，然后执行：",
  ],
  copyCommand: ["Copy command", "复制命令"],
  connectWithSecret: ["Connection details will be in the Secret ", "连接信息将保存在 Secret 中："],
  connectWithNotes: ["Helm prints the next steps when it finishes.", "Helm 完成后会输出后续步骤。"],
};

/** In the order of the chart list. @type {Record<string, string[]>} */
export const chartSummaries = {
  redis: ["A single Redis or Valkey server", "单节点 Redis 或 Valkey"],
  "redis-sentinel": ["Redis or Valkey with replicas and automatic failover", "带副本和自动故障转移的 Redis 或 Valkey"],
  "redis-cluster": ["Redis or Valkey, sharded over several masters", "分片到多个主节点的 Redis 或 Valkey"],
  rabbitmq: ["A RabbitMQ cluster", "RabbitMQ 集群"],
  rocketmq: ["A RocketMQ cluster", "RocketMQ 集群"],
  "redis-restore": ["Restore data into a Redis release", "将数据恢复到 Redis Release"],
  "rocketmq-topic-transfer": ["Move topics between RocketMQ clusters", "在 RocketMQ 集群之间迁移主题"],
  "nfs-storage": ["A StorageClass on your NFS server", "基于 NFS 服务器的 StorageClass"],
  "midships-console": ["The web console for releases", "管理 Release 的 Web 控制台"],
};

/** What each upgrade operation does. The API's own text covers both directions of a change. @type {Record<string, string[]>} */
export const operationSummaries = {
  add_brokers: ["Adds broker groups and copies the topics to them.", "添加 Broker 组，并将主题复制到新组。"],
  remove_brokers: ["Removes brokers once their messages are consumed or held by a master.", "在消息已被消费或已存于主节点后移除 Broker。"],
  add_nodes: ["Adds nodes and places queue replicas on them.", "添加节点，并在其上创建队列副本。"],
  remove_nodes: ["Moves queue replicas off the nodes, then removes the nodes.", "先迁出队列副本，再移除节点。"],
  rebalance_slots: ["Adds shards and migrates slots to them online.", "添加分片，并在线迁入槽。"],
  drain_shards: ["Migrates slots off the shards online, then removes the shards.", "先在线迁出槽，再移除分片。"],
  change_name_servers: ["Updates the name server list of every broker.", "更新每个 Broker 的 NameServer 列表。"],
  change_replicas: ["Changes the number of replicas.", "调整副本数量。"],
  change_sentinels: ["Changes the number of Sentinels without a failover.", "调整 Sentinel 数量，不触发故障转移。"],
  change_role: ["Changes this site's replication role.", "更改本站点的复制角色。"],
  grow_volumes: ["Expands the PVCs online.", "在线扩容 PVC。"],
};

/** Validation messages are in English. These translate the rules that the short forms can violate. @type {Record<string, string>} */
export const chineseRules = {
  "wrong-type": "类型不正确。",
  "wrong-form": "格式不正确。",
  "out-of-range": "超出范围。",
  "requests-are-within-limits": "预留量（请求量）不能超过上限。请降低预留量或提高上限。",
  "version-is-maintained": "此版本已不再获得安全修复，建议选择仍在维护的版本。",
  "volume-holds-data": "存储容量不足以保存内存中的数据。请增大存储容量（默认配置下约需内存的两倍）或减小内存。",
  "replicas-are-odd": "节点数必须是 1、3、5 或 7。",
  "replicas-for-a-write-exist": "写入所需的副本数不能超过副本总数。",
  "volume-exceeds-free-limit": "存储容量至少应为磁盘剩余空间下限的两倍。",
  "commit-log-fits-volume": "存储容量至少应为 CommitLog 文件大小的五倍。",
  "metrics-are-of-version-5-1": "监控指标需要 Broker 5.1 或更高版本。",
  "proxy-serves-brokers-of-version-5": "Proxy 须为 5.1.1 或更高版本，且本 Release 须包含 5.0 或更高版本的 Broker。",
};
