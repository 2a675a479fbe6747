// The order in which Logs and Terminal offer a release's pods.
import { podAt } from "./landscape.jsx";
import { useRenewed } from "./releases.jsx";

/** @typedef {{ name: string, component: string | null, runningContainers: string[] }} Pod */

/** Whether any member can become a master, so that only the servers know which is. @param {{ chart: string, values: any }} release */
export const hasSwitchover = ({ chart, values }) => ["redis-sentinel", "redis-cluster"].includes(chart) || Boolean(values.controllers?.enabled);

/**
 * The pods: masters, other servers, helpers, and last those of Jobs. `isSettled` once the servers have named the masters, or have failed to.
 * @type {(release: { chart: string, values: any, pods: Pod[] | null }, place: string) => { pods: Pod[], isSettled: boolean }}
 */
export function useOrderedPods(release, place) {
  const path = hasSwitchover(release) && `${place}/topology`;
  const { answer, problem } = useRenewed(path, 0, undefined);
  /** @type {{ address: string, part?: string, id?: number | string }[]} */
  const servers = answer?.servers ?? answer?.brokers ?? [];
  const masters = servers.filter(({ part, id }) => part === "master" || id === 0).map(({ address }) => podAt(release.pods, address));
  /** @type {Record<string, number>} */
  const ranks = { server: 1, broker: 1, hook: 3 };
  const rank = (/** @type {Pod} */ pod) => (masters.includes(pod) ? 0 : ranks[pod.component ?? ""] ?? 2);
  return { pods: [...(release.pods ?? [])].sort((one, other) => rank(one) - rank(other)), isSettled: !path || Boolean(answer ?? problem) };
}
