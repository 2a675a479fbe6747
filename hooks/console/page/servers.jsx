// The Servers tab of Redis and RocketMQ: findings, topology, and what each server reports.
import { useContext } from "react";
import { LinearProgress, Typography } from "@mui/material";
import { Condition, ServerFindings, findingOf } from "./findings.jsx";
import { Drawing, Rates, podAt } from "./landscape.jsx";
import { PodName, Wrong } from "./parts.jsx";
import { useRenewed } from "./releases.jsx";
import { Table } from "./table.jsx";
import { bytes, duration } from "./units.js";
import { Language, useStates, useWords } from "./words.js";

/** @typedef {import("./table.jsx").Row} Row */

const COLUMNS = {
  servers: ["address", "part", "state", "master", "isLinked", "behindBytes", "slotCount", "keys", "clients", "usedMemoryBytes", "version", "uptimeSeconds"],
  sentinels: ["address", "state", "name", "master", "flags", "quorum", "otherSentinels", "replicas", "version", "uptimeSeconds"],
  brokers: ["address", "role", "state", "permission", "inPerSecond", "outPerSecond", "inToday", "diskUsed", "behindBytes", "replicasInSync", "version", "started"],
  nameServers: ["address", "state", "version"],
};

/** The rows of each table, all with a `state`. @type {(answer: Row) => Record<string, Row[]>} */
function rowsOf({ servers = [], sentinels = [], brokers = [], nameServers = [] }) {
  /** @type {(row: Row, responds: boolean) => Row} */
  const withState = (row, responds) => ({ ...row, state: responds ? "well" : "silent" });
  return {
    servers,
    sentinels: sentinels.flatMap((/** @type {Row} */ one) => (
      (one.sets.length > 0 ? one.sets : [{}]).map((/** @type {Row} */ set) => withState({ ...one, ...set }, one.isAnswering))
    )),
    brokers: brokers.map((/** @type {Row} */ one) => withState(one, one.role !== null)),
    nameServers: nameServers.map((/** @type {Row} */ one) => withState(one, one.version !== null)),
  };
}

/** The other site of a Redis pair is never queried from this release, which is no fault. @type {(answer: Row | undefined, release: Row) => Row | undefined} */
function withoutOtherSite(answer, { values }) {
  if (!answer?.servers || !["Primary", "Standby"].includes(values.replication?.role)) {
    return answer;
  }
  const others = ["127.0.0.1:1", `${values.replication.primaryHost}:${values.replication.primaryPort}`];
  return {
    ...answer,
    servers: answer.servers.map((/** @type {Row} */ server) => (others.includes(server.address) ? { ...server, state: "other site" } : server)),
    problems: answer.problems.filter((/** @type {Row} */ { object }) => !others.includes(object)),
  };
}

/** @param {{ answer: Row, pods: Row[] | null }} props */
function Tables({ answer, pods }) {
  const language = useContext(Language);
  const word = useWords();
  const state = useStates();
  const podName = (/** @type {string} */ address) => <span title={address}><PodName name={podAt(pods, address)?.name ?? address} /></span>;
  /** @type {Record<string, (row: Row) => import("react").ReactNode>} */
  const cells = {
    address: ({ address }) => <>{podName(address)}<Typography variant="caption" component="div" color="text.secondary">{podAt(pods, address)?.address}</Typography></>,
    master: ({ master }) => (master ? podName(master) : "–"),
    state: (row) => {
      const pod = podAt(pods, row.address);
      // Releases that share their name servers see each other there, and query their own servers only.
      const isForeign = answer.brokers && pods && !pod && row.state === "silent";
      return isForeign ? word("foreign") : <Condition finding={findingOf(answer, pod?.name)} state={row.state} />;
    },
    isLinked: ({ isLinked, isSynchronizing, unlinkedSeconds }) => {
      if (isLinked === false && !isSynchronizing) {
        return `${state("disconnected")} ${unlinkedSeconds === null ? "" : duration(unlinkedSeconds, language)}`;
      }
      return isLinked === null ? "–" : state(isLinked ? "connected" : "full sync");
    },
    usedMemoryBytes: ({ usedMemoryBytes: used, maximumMemoryBytes: most }) => (used === null ? "–" : [used, most].filter(Boolean).map(bytes).join(" / ")),
  };
  const rows = rowsOf(answer);
  return Object.entries(COLUMNS).map(([name, columns]) => (
    rows[name].length > 0 && <Table key={name} hasTitle name={name} rows={rows[name]} columns={columns} cells={cells} />
  ));
}

/** @param {{ release: Row, place: string }} props */
export function Servers({ release, place }) {
  const word = useWords();
  const { answer: found, seen, problem } = useRenewed(`${place}/topology`, 5000, undefined);
  const answer = withoutOtherSite(found, release);
  return (
    <>
      <Wrong problem={problem} seen={seen} />
      {!answer && !problem && <LinearProgress aria-label={word("servers")} />}
      {answer && (
        <>
          <ServerFindings answer={answer} />
          <Drawing answer={answer} pods={release.pods} />
          <Tables answer={answer} pods={release.pods} />
          <Rates answer={found} />
        </>
      )}
    </>
  );
}
