// All words of the page, in both languages.
import { createContext, useContext } from "react";

const words = {
  title: ["Console", "控制台"],
  signIn: ["Sign in", "登录"],
  signOut: ["Sign out", "退出"],
  token: ["Token", "令牌"],
  tokenHelp: [
    "A Kubernetes API bearer token, for example from `kubectl create token SERVICE_ACCOUNT`. It is kept in memory until you reload or close this page.",
    "Kubernetes API 的 Bearer 令牌，可通过 `kubectl create token SERVICE_ACCOUNT` 获取。令牌仅保存在内存中，刷新或关闭页面后即清除。",
  ],
  releases: ["Releases", "Release 列表"],
  search: ["Search", "搜索"],
  name: ["Name", "名称"],
  namespace: ["Namespace", "命名空间"],
  chart: ["Chart", "Chart"],
  health: ["Health", "健康状态"],
  pods: ["Pods", "Pod"],
  Serving: ["Serving", "正常"],
  Operating: ["Operating", "操作中"],
  Degraded: ["Degraded", "降级"],
  Failed: ["Failed", "失败"],
  Unknown: ["Unknown", "未知"],
  none: ["No results.", "暂无数据。"],
  missing: ["Some resources could not be read", "部分资源读取失败"],
  unreached: ["Cannot connect to the console server. The data shown may be out of date.", "无法连接控制台服务，显示的数据可能已过时。"],
  lastKnown: ["Last updated", "最后更新于"],
  asOf: ["Updated", "更新于"],
  overview: ["Overview", "概览"],
  operations: ["Operations", "操作"],
  settings: ["Settings", "设置"],
  logs: ["Logs", "日志"],
  servers: ["Servers", "服务器"],
  keys: ["Keys", "键"],
  slots: ["Slots", "槽位"],
  topics: ["Topics", "主题"],
  groups: ["Consumer groups", "消费组"],
  node: ["Node", "节点"],
  notScheduled: ["Not scheduled", "未调度"],
  state: ["State", "状态"],
  restarts: ["Restarts", "重启次数"],
  workloads: ["Workloads", "工作负载"],
  kind: ["Kind", "类型"],
  jobs: ["Jobs", "Job"],
  started: ["Started", "启动时间"],
  scale: ["Scale or configure", "扩缩容或修改配置"],
  restartWorkload: ["Rolling restart of", "滚动重启"],
  seconds: ["Duration (s)", "耗时（秒）"],
  was: ["was", "原值"],
  left: [
    "No Job is running this operation: the Job failed, was stopped or was deleted. To resume, select Start below or rerun the upgrade. Last activity:",
    "没有 Job 在执行此操作：Job 已失败、被停止或被删除。如需继续，请点击下方的“启动”或重新执行升级。最后活动时间：",
  ],
  volumes: ["Volumes (PVCs)", "存储卷（PVC）"],
  size: ["Size", "容量"],
  storageClass: ["Storage class", "存储类"],
  revision: ["Revision", "修订版本"],
  coming: ["upgrading to revision", "正在升级到修订版本"],
  open: ["In progress", "进行中"],
  unknownOffering: [
    "To show the form, add this offering to the ConfigMap named in console.offerings:",
    "如需显示表单，请将此 Offering 添加到 console.offerings 指定的 ConfigMap：",
  ],
  foreign: ["Not part of this release", "不属于此 Release"],
  noneOpen: ["No operation is running.", "没有正在进行的操作。"],
  finished: ["History", "历史记录"],
  operation: ["Operation", "操作"],
  ended: ["Finished", "结束时间"],
  step: ["Step", "步骤"],
  reversible: ["can be rolled back", "可回滚"],
  forwardOnly: ["cannot be rolled back", "不可回滚"],
  container: ["Container", "容器"],
  part: ["Log file", "日志文件"],
  written: ["Current", "当前日志"],
  previous: ["Previous container", "上一个容器"],
  rotatedRefused: ["Rotated logs require get permission on nodes/proxy", "查看轮转日志需要 nodes/proxy 的 get 权限"],
  followLog: ["Follow", "实时跟踪"],
  filter: ["Filter", "过滤"],
  download: ["Download", "下载"],
  load: ["Load", "加载"],
  pattern: ["Pattern", "匹配模式"],
  find: ["Find", "查找"],
  changes: ["Change preview", "变更预览"],
  noChanges: ["No changes.", "暂无变更。"],
  refused: ["Invalid values", "配置无效"],
  command: ["To apply the changes, download values.yaml and run:", "如需应用变更，请下载 values.yaml 并执行："],
  operationsRun: ["Upgrade operations", "升级将执行的操作"],
  copy: ["Copy", "复制"],
  language: ["中文", "English"],
  dark: ["Toggle dark mode", "切换深色模式"],
  back: ["All releases", "全部 Release"],
  advanced: ["Advanced", "高级"],
  expert: ["Expert", "专家"],
  wrongYaml: ["Invalid YAML", "YAML 格式错误"],
  problems: ["Problems", "问题"],
  downloadAll: ["Download all logs", "下载全部日志"],
  yes: ["Confirm", "确认"],
  no: ["Cancel", "取消"],
  events: ["Events", "事件"],
  seen: ["Last seen", "最近发生时间"],
  object: ["Object", "对象"],
  reason: ["Reason", "原因"],
  message: ["Message", "消息"],
  drawing: ["Replication topology", "复制拓扑"],
  rates: ["Throughput per second", "每秒吞吐量"],
  in: ["Messages in", "生产消息数"],
  out: ["Messages out", "消费消息数"],
  commands: ["Commands", "命令"],
  restartPod: ["Restart", "重启"],
  restartPodHelp: [
    "Evicts the pod, unless a PodDisruptionBudget prevents it. A server without a replica is down until its new pod is ready. Data that is neither on a persistent volume nor on a replica is lost.",
    "驱逐该 Pod（PodDisruptionBudget 不允许时会被拒绝）。没有副本的服务器在新 Pod 就绪前不可用。既未写入持久卷也没有副本的数据将丢失。",
  ],
  restartAll: ["Rolling restart", "滚动重启"],
  restartAllHelp: [
    "Restarts the pods one at a time. Clients must reconnect, and a server that cannot fail over is down while it restarts. Follow the progress on the Operations tab.",
    "逐个重启 Pod。客户端需要重新连接；无法故障转移的服务器在重启期间不可用。可在“操作”页查看进度。",
  ],
  startable: ["Actions", "手动操作"],
  bring_about: ["Reconcile", "调谐（Reconcile）"],
  bring_aboutHelp: [
    "Reruns the post-upgrade hook to resume failed operations and repair faults. Changes nothing if the release is healthy and matches its values.",
    "重新运行 post-upgrade 钩子，继续失败的操作并修复故障。若 Release 健康且与配置一致，则不做任何变更。",
  ],
  transfer_topic: ["Transfer topic", "迁移主题"],
  transfer_topicHelp: [
    "Moves a topic to other brokers while producers and consumers keep running. You can roll back until the source topic is deleted.",
    "将主题迁移到其他 Broker，期间生产者和消费者继续运行。删除源主题之前可以回滚。",
  ],
  prepare: ["Configure", "配置"],
  plan: ["Dry run", "试运行"],
  start: ["Start", "启动"],
  stop: ["Stop", "停止"],
  stopHelp: ["Stops the Job and keeps the completed steps. You can resume the operation later.", "停止 Job 并保留已完成的步骤，之后可以继续执行。"],
  takeBack: ["Roll back", "回滚"],
  takeBackHelp: ["Undoes the completed steps in reverse order.", "按相反顺序撤销已完成的步骤。"],
};

/** What servers tell of themselves, in Chinese; in English the names of the fields say it. */
export const fields = {
  address: "地址", attributes: "属性", behindBytes: "复制延迟（字节）", broker: "Broker", brokerOffset: "Broker 位点", brokers: "Broker", clients: "客户端",
  cluster: "集群", configured: "已配置", consumed: "最近消费时间", consumeEnabled: "允许消费", consumerOffset: "消费位点", diskUsed: "磁盘使用率",
  epoch: "纪元", flags: "标志", group: "消费组", groups: "消费组", heardSeconds: "距上次通信（秒）", id: "ID", inPerSecond: "每秒写入", inToday: "今日写入",
  isAnswering: "有响应", isLinked: "已连接", isSynchronizing: "正在同步", keys: "键", lag: "堆积", language: "语言", master: "主节点",
  maximumMemoryBytes: "内存上限（字节）", maximumOffset: "最大位点", members: "成员", messages: "消息数", minimumOffset: "最小位点", model: "消费模式",
  name: "名称", nameServers: "NameServer", offset: "复制位点", offsets: "有位点", operationsPerSecond: "每秒操作数", order: "顺序", otherSentinels: "其他 Sentinel",
  outPerSecond: "每秒读出", outToday: "今日读出", part: "角色", permission: "权限", product: "产品", pullOffset: "拉取位点", queue: "队列", queues: "队列",
  quorum: "仲裁数", readQueues: "读队列数", replicas: "副本", replicasInSync: "同步副本数", role: "角色", sentinels: "Sentinel", servers: "服务器", set: "主节点名称",
  sets: "监控的主节点", slotCount: "槽数", slots: "槽", started: "启动时间", state: "状态", subscriptions: "订阅", topic: "主题", topics: "主题",
  unlinkedSeconds: "断开时长（秒）", updated: "更新时间", uptimeSeconds: "运行时长（秒）", usedMemoryBytes: "已用内存（字节）", version: "版本", writeQueues: "写队列数",
};

/** English column headings for the JSON keys that do not read well as words. */
export const englishFields = {
  behindBytes: "Lag (bytes)", configured: "Configured on", consumed: "Last consumed", heardSeconds: "Last ACK (s)", id: "ID", isAnswering: "Reachable",
  isLinked: "Link up", isSynchronizing: "Full sync", maximumMemoryBytes: "maxmemory (bytes)", offsets: "Offsets on", order: "Ordered", part: "Role",
  set: "Master name", sets: "Monitored masters", unlinkedSeconds: "Link down (s)", uptimeSeconds: "Uptime (s)", usedMemoryBytes: "Used memory (bytes)",
};

/** English and Chinese labels for the API's enum values. */
const states = {
  // Steps
  "not begun": ["pending", "未开始"],
  begun: ["in progress", "进行中"],
  holds: ["done", "已完成"],
  failed: ["failed", "失败"],
  "taken back": ["rolled back", "已回滚"],
  "being taken back": ["rolling back", "正在回滚"],
  "to be taken back": ["rollback pending", "待回滚"],
  "taken back or not begun": ["rolled back or not started", "已回滚或未开始"],
  "could not be taken back": ["rollback failed", "回滚失败"],
  // Plans and Jobs
  before: ["pre-upgrade", "升级前"],
  after: ["post-upgrade", "升级后"],
  repair: ["self-healing", "自愈"],
  Done: ["Done", "完成"],
  Unwound: ["Rolled back", "已回滚"],
  Superseded: ["Superseded", "已被取代"],
  Running: ["Running", "运行中"],
  Complete: ["Complete", "已完成"],
  Failed: ["Failed", "失败"],
  // Effects of a values change
  refused: ["not allowed", "不允许"],
  online: ["applied online", "在线生效"],
  restart: ["restart", "重启"],
  rollout: ["rolling update", "滚动更新"],
  operation: ["operation", "操作"],
  nothing: ["no effect", "无影响"],
  // Risks of a values change
  "data-loss": ["Data loss", "数据丢失"],
  downtime: ["Downtime", "服务中断"],
  precondition: ["Checked before the upgrade", "升级前检查"],
  // Redis servers
  well: ["healthy", "健康"],
  loading: ["loading", "加载中"],
  suspected: ["suspected", "疑似下线"],
  silent: ["unreachable", "无法连接"],
  master: ["master", "主节点"],
  replica: ["replica", "副本"],
  unknown: ["unknown", "未知"],
};

export const Language = createContext("en");

/** The words of the page in the language that is chosen. */
export function useWords() {
  const index = useContext(Language) === "en" ? 0 : 1;
  return (key) => words[key]?.[index] ?? key;
}

/** A state that the server tells, in the language that is chosen. */
export function useStates() {
  const index = useContext(Language) === "en" ? 0 : 1;
  return (state) => states[state]?.[index] ?? state;
}
