// The tabs that each product family adds to a release.
import { Data } from "./data.jsx";
import { KeyReport } from "./key-report.jsx";
import { DeadLetters, Messages } from "./messages.jsx";
import { Members, Queues } from "./rabbitmq.jsx";

const FAMILIES = [
  { name: "RocketMQ", charts: ["rocketmq"], views: { servers: Data, topics: Data, groups: Data, messages: Messages, deadLetters: DeadLetters }, backsUpData: false },
  { name: "Redis", charts: ["redis", "redis-sentinel", "redis-cluster"], views: { servers: Data, keys: Data, keyReport: KeyReport }, backsUpData: true },
  { name: "RabbitMQ", charts: ["rabbitmq"], views: { servers: Members, queues: Queues }, backsUpData: false },
];

/**
 * The family of a chart that installs servers.
 * @param {string} chart
 */
export function familyOf(chart) {
  return FAMILIES.find((family) => family.charts.includes(chart));
}
