// All words of the page, in both languages.
import { createContext, useContext } from "react";

const words = {
  title: ["Console", "控制台"],
  signIn: ["Sign in", "登录"],
  signOut: ["Sign out", "退出"],
  token: ["Token", "令牌"],
  tokenHelp: [
    "A token of the cluster's API server, such as `kubectl create token ACCOUNT` prints. It stays in this page's memory and is gone when you close it.",
    "集群 API 服务器的令牌，例如 `kubectl create token ACCOUNT` 的输出。它只保存在本页的内存中，关闭页面后即消失。",
  ],
  releases: ["Releases", "发布"],
  search: ["Search", "搜索"],
  name: ["Name", "名称"],
  namespace: ["Namespace", "命名空间"],
  chart: ["Chart", "Chart"],
  health: ["Health", "状态"],
  pods: ["Pods", "Pod"],
  Serving: ["Serving", "正常"],
  Operating: ["Operating", "操作中"],
  Degraded: ["Degraded", "降级"],
  Failed: ["Failed", "失败"],
  Unknown: ["Unknown", "未知"],
  none: ["None that you may see.", "没有您可以查看的内容。"],
  missing: ["Not everything could be looked at", "部分内容无法查看"],
  unreached: ["The server cannot be reached. What is shown may be older.", "无法连接服务器，显示的内容可能已过时。"],
  lastKnown: ["What is shown is as of", "显示的内容截至"],
  asOf: ["as of", "截至"],
  overview: ["Overview", "概览"],
  operations: ["Operations", "操作"],
  settings: ["Settings", "设置"],
  logs: ["Logs", "日志"],
  servers: ["Servers", "服务器"],
  keys: ["Keys", "键"],
  slots: ["Slots", "槽"],
  topics: ["Topics", "主题"],
  groups: ["Groups", "消费组"],
  node: ["Node", "节点"],
  notScheduled: ["On no node yet", "尚未调度"],
  state: ["State", "状态"],
  restarts: ["Restarts", "重启次数"],
  workloads: ["Workloads", "工作负载"],
  kind: ["Kind", "类型"],
  jobs: ["Jobs", "Job"],
  started: ["Started", "启动时间"],
  scale: ["Scale or change", "扩缩容或更改"],
  restartWorkload: ["Restart the pods of", "重启 Pod："],
  seconds: ["Seconds", "耗时（秒）"],
  was: ["was", "原值"],
  left: [
    "No Job works on this plan: it has failed, or was stopped or deleted. Start it again below, or run the upgrade again. Last heard of:",
    "没有 Job 在执行此计划：它已失败、被停止或被删除。请在下方再次启动，或再次执行升级。最后更新时间：",
  ],
  volumes: ["Volumes", "卷"],
  size: ["Size", "容量"],
  storageClass: ["Storage class", "存储类"],
  revision: ["Revision", "版本"],
  coming: ["an upgrade to revision", "正在升级到版本"],
  open: ["Running", "进行中"],
  unknownOffering: ["This console was not given the offering (console.offerings), and so has no form of it:", "控制台未获得该服务目录文件（console.offerings），无法显示其表单："],
  foreign: ["Not of this release", "不属于此发布"],
  noneOpen: ["No operation runs.", "没有正在进行的操作。"],
  finished: ["Finished, the newest first", "已结束（最新在前）"],
  step: ["Step", "步骤"],
  reversible: ["can still be taken back", "仍可撤销"],
  forwardOnly: ["can only go forward", "只能继续"],
  container: ["Container", "容器"],
  part: ["Part", "部分"],
  written: ["Being written", "正在写入"],
  previous: ["Before the last restart", "上次重启之前"],
  rotatedRefused: ["Rotated files need the right to get nodes/proxy", "查看已轮转的文件需要 nodes/proxy 的 get 权限"],
  followLog: ["Follow", "跟随"],
  filter: ["Filter", "过滤"],
  download: ["Download", "下载"],
  load: ["Load", "加载"],
  pattern: ["Pattern", "模式"],
  find: ["Find", "查找"],
  changes: ["What changes, and what it takes", "更改内容及其影响"],
  noChanges: ["Nothing is changed yet.", "尚无更改。"],
  refused: ["These values are refused", "这些取值被拒绝"],
  command: ["Save the values as values.yaml, then", "将取值保存为 values.yaml，然后执行"],
  operationsRun: ["Operations that the upgrade runs", "升级将执行的操作"],
  copy: ["Copy", "复制"],
  language: ["中文", "English"],
  dark: ["Dark or light", "深色或浅色"],
  back: ["All releases", "全部发布"],
  advanced: ["Advanced", "高级"],
  expert: ["Expert", "专家"],
  wrongYaml: ["is not YAML", "不是 YAML"],
  problems: ["Problems", "问题"],
  downloadAll: ["Download all logs", "下载全部日志"],
  yes: ["Yes", "是"],
  no: ["No", "否"],
  events: ["Events", "事件"],
  seen: ["Seen", "时间"],
  object: ["Object", "对象"],
  reason: ["Reason", "原因"],
  message: ["Message", "消息"],
  drawing: ["Who copies whom", "复制关系"],
  rates: ["Rates a second", "每秒速率"],
  in: ["Messages stored", "写入消息"],
  out: ["Messages handed out", "读出消息"],
  commands: ["Commands", "命令"],
  restartPod: ["Restart", "重启"],
  restartPodHelp: [
    "The pod drains itself and goes; another one takes its place. Kubernetes refuses it while too many others are away.",
    "该 Pod 会先排空再退出，由新的 Pod 接替。若其他 Pod 缺席过多，Kubernetes 会拒绝。",
  ],
  restartAll: ["Restart all pods", "重启全部 Pod"],
  restartAllHelp: [
    "All pods are renewed one at a time, in the order in which clients do not notice it. The view of operations tells how far it is.",
    "所有 Pod 将按客户端无感知的顺序逐个更新，进度见操作视图。",
  ],
  startable: ["What can be started", "可以启动的操作"],
  bring_about: ["Bring about what the values ask for", "使发布符合其取值"],
  bring_aboutHelp: [
    "What an upgrade does after Helm has applied it, again: what had failed goes on, what is broken is mended. Where all is well, nothing is done.",
    "再次执行升级后的操作：继续失败的步骤，修复损坏的部分。若一切正常则不做任何更改。",
  ],
  transfer_topic: ["Move a topic to other brokers", "将主题转移到其他 Broker"],
  transfer_topicHelp: [
    "Producers and consumers go on meanwhile. Until the topic is removed here, all of it can be taken back.",
    "转移期间生产者和消费者继续工作。在此处删除主题之前，可以全部撤回。",
  ],
  prepare: ["Prepare", "准备"],
  plan: ["Plan", "计划"],
  start: ["Start", "启动"],
  stop: ["Stop", "停止"],
  stopHelp: ["It stops where it is. What was done stays, and it can be started again or taken back.", "操作就地停止，已完成的部分保留，可以再次启动或撤回。"],
  takeBack: ["Take back", "撤回"],
  takeBackHelp: ["What was done is undone, step by step.", "逐步撤销已完成的部分。"],
};

/** What servers tell of themselves, in Chinese; in English the names of the fields say it. */
export const fields = {
  address: "地址", attributes: "属性", behindBytes: "落后字节数", broker: "Broker", brokerOffset: "Broker 位点", brokers: "Broker", clients: "客户端",
  cluster: "集群", configured: "已配置", consumed: "最近消费时间", consumeEnabled: "允许消费", consumerOffset: "消费位点", diskUsed: "磁盘使用率",
  epoch: "纪元", flags: "标志", group: "消费组", groups: "消费组", heardSeconds: "距上次通信（秒）", id: "ID", inPerSecond: "每秒写入", inToday: "今日写入",
  isAnswering: "有响应", isLinked: "已连接", isSynchronizing: "正在同步", keys: "键", lag: "堆积", language: "语言", master: "主节点",
  maximumMemoryBytes: "内存上限（字节）", maximumOffset: "最大位点", members: "成员", messages: "消息数", minimumOffset: "最小位点", model: "消费模式",
  name: "名称", nameServers: "名称服务器", offset: "复制位点", offsets: "有位点", operationsPerSecond: "每秒操作数", order: "顺序", otherSentinels: "其他 Sentinel",
  outPerSecond: "每秒读出", outToday: "今日读出", part: "角色", permission: "权限", product: "产品", pullOffset: "拉取位点", queue: "队列", queues: "队列",
  quorum: "法定数", readQueues: "读队列数", replicas: "副本", replicasInSync: "同步副本数", role: "角色", sentinels: "Sentinel", servers: "服务器", set: "集合",
  sets: "集合", slotCount: "槽数", slots: "槽", started: "启动时间", state: "状态", subscriptions: "订阅", topic: "主题", topics: "主题",
  unlinkedSeconds: "断开时长（秒）", updated: "更新时间", uptimeSeconds: "运行时长（秒）", usedMemoryBytes: "已用内存（字节）", version: "版本", writeQueues: "写队列数",
};

/** States of steps, plans and Jobs, and what changes take, in Chinese; in English the server's own words say it. */
const states = {
  "not begun": "未开始", begun: "进行中", holds: "已完成", failed: "失败", "taken back": "已撤回", "being taken back": "正在撤回", "to be taken back": "待撤回",
  "taken back or not begun": "已撤回或未开始", "could not be taken back": "无法撤回", before: "应用前", after: "应用后", Done: "完成", Unwound: "已回退",
  Superseded: "已被取代", Running: "运行中", Complete: "已完成", Failed: "失败", refused: "拒绝", online: "在线生效", restart: "重启", rollout: "滚动更新",
  operation: "操作", nothing: "无影响",
};

export const Language = createContext("en");

/** The words of the page in the language that is chosen. */
export function useWords() {
  const index = useContext(Language) === "en" ? 0 : 1;
  return (key) => words[key]?.[index] ?? key;
}

/** A state that the server tells, in the language that is chosen. */
export function useStates() {
  const isEnglish = useContext(Language) === "en";
  return (state) => (isEnglish ? state : states[state] ?? state);
}
