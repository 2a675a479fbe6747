// Polls every cluster of a fleet, so that a slow one delays no other.
import { useEffect, useState } from "react";
import { ask } from "./api.js";
import { allClusters, isSignedIn } from "./clusters.js";

/**
 * @typedef {Error & { status?: number }} Problem
 * @typedef {{ list?: any, checked?: any, inventory?: any, survey?: any, problem?: Problem, seen?: string }} Report
 */

const LISTED_EVERY = 5000;
/** A list that takes longer is repeated in the slow lane. */
const FAST = 2500;
/** The other parts of a report, with their paths and periods. @type {[keyof Report, string, number][]} */
const DETAILS = [["inventory", "inventory", 30_000], ["survey", "sites", 15_000], ["checked", "releases?check=true", 30_000]];

/**
 * Limits concurrent requests. Over HTTP/1.1 a browser opens six connections, which unreachable clusters would otherwise occupy.
 * @param {number} width
 */
function lane(width) {
  /** @type {(() => void)[]} */
  const waiting = [];
  let free = width;
  return async (/** @type {() => Promise<any>} */ request) => {
    if (free > 0) {
      free -= 1;
    } else {
      await new Promise((resolve) => waiting.push(() => resolve(undefined)));
    }
    try {
      return await request();
    } finally {
      const next = waiting.shift();
      free += next ? 0 : 1;
      next?.();
    }
  };
}

const [slowLane, detailLane] = [lane(2), lane(2)];

/** @type {(name: string, signal: AbortSignal, update: (part: Report) => void) => Promise<void>} */
async function poll(name, signal, update) {
  /** When each detail is next due. @type {Map<string, number>} */
  const due = new Map();
  let isSlow = false;
  const get = (/** @type {string} */ path, until = signal) => ask(`@${name}/${path}`, { signal: until });
  const slowly = () => slowLane(() => get("releases"));
  while (!signal.aborted) {
    const begun = Date.now();
    try {
      const limit = AbortSignal.any([signal, AbortSignal.timeout(FAST)]);
      const list = await (isSlow ? slowly() : get("releases", limit).catch((error) => (limit.aborted ? slowly() : Promise.reject(error))));
      isSlow = Date.now() - begun > FAST;
      update({ list, problem: undefined, seen: new Date().toISOString() });
      for (const [part, path, every] of DETAILS.filter(([key]) => Date.now() >= (due.get(key) ?? 0))) {
        due.set(part, Infinity);
        detailLane(() => get(path)).catch((/** @type {Problem} */ error) => ({ unknown: [{ part: path, why: error.message }] }))
          .then((answer) => update({ [part]: answer }))
          .finally(() => due.set(part, Date.now() + every));
      }
    } catch (problem) {
      isSlow = true;
      due.clear();
      // Old data must not confirm a health or a safe switchover.
      update({ problem: /** @type {Problem} */ (problem), checked: undefined, survey: undefined });
    }
    await new Promise((resolve) => setTimeout(resolve, LISTED_EVERY));
  }
}

/**
 * The latest report of each cluster that the user has signed in to. Polling starts again when `signIns` changes.
 * @param {number} signIns
 */
export function useReports(signIns) {
  const [reports, setReports] = useState(/** @type {Record<string, Report>} */ ({}));
  useEffect(() => {
    const ending = new AbortController();
    for (const { name } of allClusters().filter(isSignedIn)) {
      poll(name, ending.signal, (part) => {
        if (!ending.signal.aborted) {
          setReports((before) => ({ ...before, [name]: { ...before[name], ...part } }));
        }
      });
    }
    return () => ending.abort();
  }, [signIns]);
  return reports;
}
