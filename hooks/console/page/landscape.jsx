// The servers of a release as a drawing of who copies whom, and how much they do, as long as the view is open.
import { useContext, useEffect, useState } from "react";
import { Global } from "@emotion/react";
import { Box, Paper, Typography, useTheme } from "@mui/material";
import { LineChart } from "@mui/x-charts/LineChart";
import { Handle, Position, ReactFlow } from "@xyflow/react";
import looks from "@xyflow/react/dist/base.css";
import { colorOf, findingOf, titleOf } from "./findings.jsx";
import { PodName } from "./parts.jsx";
import { Language, useStates, useWords } from "./words.js";

const WIDTH = 230;
const HEIGHT = 145;
/** How many moments of the rates are kept. */
const MOST_MOMENTS = 200;
/** What the library lacks: a note that can be read on any ground. */
const own = ".react-flow__attribution a { color: inherit; }";
/** Lines end at the middle of an edge, without a mark. */
const unseen = { opacity: 0 };

/** The name of the pod in an address. */
const short = (address) => (/^[0-9.[]/.test(address) ? address : address.split(".")[0].split(":")[0]);

/** The pod behind the address of a server. */
export function podAt(pods, server) {
  const host = short(server);
  return pods?.find(({ name, address }) => name === host || name === `${host}-0` || address === host.replace(/^\[|\]?:\d+$/g, ""));
}

/** Places servers: who watches or lists others above, below them the masters, and below each master its replicas side by side. */
function placed(above, servers) {
  const masters = servers.filter((server) => !servers.some(({ id }) => id === server.master));
  // A replica of a replica has no master in the first row, and gets a column of its own.
  const heads = servers.filter((server) => !masters.some(({ id }) => id === server.master));
  const top = above.length > 0 ? 1 : 0;
  let width = 0;
  const columns = heads.flatMap((head) => {
    const replicas = masters.includes(head) ? servers.filter(({ master }) => master === head.id) : [];
    const [left, span] = [width, Math.max(replicas.length, 1)];
    width += span;
    return [{ server: head, x: left + (span - 1) / 2, y: top }, ...replicas.map((server, index) => ({ server, x: left + index, y: top + 1 }))];
  });
  return {
    servers: [...above.map((server, index) => ({ server, x: index + (width - above.length) / 2, y: 0 })), ...columns],
    edges: servers.filter((server) => !masters.includes(server)),
  };
}

function ofRocketmq({ nameServers, brokers }, word, state) {
  const above = nameServers.map(({ address, version }) => ({ id: address, title: short(address), text: `NameServer ${version ?? "?"}`, isWell: version !== null }));
  const shown = brokers.map((broker) => ({
    id: broker.address,
    title: short(broker.address),
    text: `${state(broker.role ?? "unknown")}${broker.permission ? `, ${state(broker.permission)}` : ""}\n${word("inAndOut", { in: broker.inPerSecond ?? "?", out: broker.outPerSecond ?? "?" })}`,
    isWell: broker.role !== null,
    master: broker.id !== 0 && brokers.find((other) => other.broker === broker.broker && other.id === 0)?.address,
    isLinked: broker.behindBytes !== null,
  }));
  return placed(above, shown);
}

function ofRedis({ servers, sentinels }, word, state) {
  const above = sentinels.map((sentinel) => ({ id: sentinel.address, title: short(sentinel.address), text: "Sentinel", isWell: sentinel.isAnswering }));
  const shown = servers.map((server) => ({
    id: server.address,
    title: short(server.address),
    text: `${state(server.part)}${server.slotCount ? `, ${word("slots")}: ${server.slotCount}` : ""}\n${word("keys")}: ${server.keys ?? "?"}, ${server.operationsPerSecond ?? "?"} /s`,
    isWell: server.state === "well",
    master: server.master,
    isLinked: server.isLinked,
  }));
  return placed(above, shown);
}

function Server({ data }) {
  const word = useWords();
  const language = useContext(Language);
  const { server, pod, isForeign, finding } = data;
  const known = `${colorOf(finding, server.isWell)}.main`;
  return (
    <Paper variant="outlined" sx={{ p: 1, width: WIDTH - 30, borderColor: isForeign ? "text.secondary" : known, borderWidth: 2 }}>
      <Handle type="target" position={Position.Bottom} isConnectable={false} style={unseen} />
      <Typography variant="subtitle2" sx={{ overflowWrap: "anywhere", lineHeight: 1.2 }}><PodName name={pod?.name ?? server.title} /></Typography>
      <Typography variant="caption" component="div" sx={{ whiteSpace: "pre-line" }}>{isForeign ? word("foreign") : server.text}{pod?.node && `\n${pod.node}`}</Typography>
      {finding && <Typography variant="caption" component="div" color={known} sx={{ fontWeight: 600 }}>{titleOf(finding, language)}</Typography>}
      <Handle type="source" position={Position.Top} isConnectable={false} style={unseen} />
    </Paper>
  );
}

const kinds = { server: Server };

/** Nodes and lines that fit into a frame, and can only be looked at. */
export function Diagram({ label, height, nodes, edges, nodeTypes }) {
  const theme = useTheme();
  // React Flow hides a node that is passed again without its measured size.
  const [sizes, setSizes] = useState({});
  const sized = nodes.map((node) => ({ ...node, measured: sizes[node.id] }));
  const measure = (changes) => setSizes(Object.fromEntries(changes.applyTo(sized).map(({ id, measured }) => [id, measured])));
  return (
    <Box role="figure" aria-label={label} sx={{ height: Math.min(height, 600), my: 2, border: 1, borderColor: "divider", borderRadius: 1 }}>
      <Global styles={looks + own} />
      <ReactFlow key={nodes.length} nodes={sized} onNodesChange={measure}
        edges={edges} nodeTypes={nodeTypes} colorMode={theme.palette.mode} fitView fitViewOptions={{ maxZoom: 1.1 }}
        minZoom={0.1} nodesDraggable={false} nodesConnectable={false} nodesFocusable={false} elementsSelectable={false} preventScrolling={false} zoomOnScroll={false} />
    </Box>
  );
}

/** Who copies whom, with the node that each server is on. */
export function Drawing({ answer, pods }) {
  const word = useWords();
  const state = useStates();
  const theme = useTheme();
  const { servers, edges } = (answer.brokers ? ofRocketmq : ofRedis)(answer, word, state);
  const shown = servers.map(({ server, x, y }) => {
    const pod = podAt(pods, server.id);
    // Releases that share their name servers see each other there, and ask their own servers only.
    const isForeign = Boolean(pods) && !pod && !server.isWell;
    return { id: server.id, type: "server", position: { x: x * WIDTH, y: y * HEIGHT }, data: { server, pod, isForeign, finding: findingOf(answer, pod?.name) } };
  });
  const lines = edges.map((from) => ({
    id: from.id, source: from.id, target: from.master, animated: !from.isLinked, focusable: false,
    style: { stroke: from.isLinked ? theme.palette.success.main : theme.palette.error.main },
  }));
  const rows = 1 + Math.max(0, ...servers.map(({ y }) => y));
  return (
    <Diagram label={word("drawing")} height={rows * HEIGHT + 40} nodes={shown} edges={lines} nodeTypes={kinds} />
  );
}

/** How much all servers together do, by what they are asked for. */
function rates(answer) {
  const sum = (rows, name) => rows.reduce((total, row) => total + (row[name] ?? 0), 0);
  if (answer.brokers) {
    return { in: sum(answer.brokers.filter(({ id }) => id === 0), "inPerSecond"), out: sum(answer.brokers, "outPerSecond") };
  }
  return { commands: sum(answer.servers, "operationsPerSecond") };
}

/** What servers did since the view was opened. */
export function Rates({ answer }) {
  const word = useWords();
  const language = useContext(Language);
  const [moments, setMoments] = useState([]);
  useEffect(() => {
    setMoments((before) => [...before, { at: new Date(), ...rates(answer) }].slice(-MOST_MOMENTS));
  }, [answer]);
  const names = Object.keys(rates(answer));
  return moments.length > 1 && (
    <Box role="figure" aria-label={word("rates")} sx={{ my: 2 }}>
      <Typography variant="h6" component="h2">{word("rates")}</Typography>
      <LineChart height={220} dataset={moments} skipAnimation series={names.map((name) => ({ dataKey: name, label: word(name), showMark: false, curve: "linear" }))}
        xAxis={[{ dataKey: "at", scaleType: "time", tickNumber: 5, valueFormatter: (at) => at.toLocaleTimeString(language) }]}
        yAxis={[{ width: 60, domainLimit: (_, most) => ({ min: 0, max: Math.max(most, 10) }) }]} />
    </Box>
  );
}
