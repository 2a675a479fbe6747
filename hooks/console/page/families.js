// The tabs that each product family adds to a release.
import { KeyReport } from "./key-report.jsx";
import { Keys } from "./keys.jsx";
import { DeadLetters, Messages } from "./messages.jsx";
import { Members, Queues } from "./rabbitmq.jsx";
import { Servers } from "./servers.jsx";
import { Groups, Topics } from "./topics.jsx";

const FAMILIES = [
  { name: "RocketMQ", charts: ["rocketmq"], views: { servers: Servers, topics: Topics, groups: Groups, messages: Messages, deadLetters: DeadLetters }, backsUpData: false },
  { name: "Redis", charts: ["redis", "redis-sentinel", "redis-cluster"], views: { servers: Servers, keys: Keys, keyReport: KeyReport }, backsUpData: true },
  { name: "RabbitMQ", charts: ["rabbitmq"], views: { servers: Members, queues: Queues }, backsUpData: false },
];

/**
 * The family of a chart that installs servers.
 * @param {string} chart
 */
export function familyOf(chart) {
  return FAMILIES.find((family) => family.charts.includes(chart));
}
