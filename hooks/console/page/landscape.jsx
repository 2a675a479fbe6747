// The servers of a release as a drawing of who copies whom, and how much they do, as long as the view is open.
import { useEffect, useState } from "react";
import { Global } from "@emotion/react";
import { Box, Paper, Typography, useTheme } from "@mui/material";
import { LineChart } from "@mui/x-charts/LineChart";
import { Handle, Position, ReactFlow } from "@xyflow/react";
import looks from "@xyflow/react/dist/base.css";
import { PodName } from "./parts.jsx";
import { useStates, useWords } from "./words.js";

const WIDTH = 230;
const HEIGHT = 130;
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

/** Places servers: who watches or lists others above, and below it each master with its replicas. */
function placed(above, masters, replicasOf) {
  const row = (servers, y) => servers.map((server, x) => ({ server, x, y }));
  const top = above.length > 0 ? 1 : 0;
  const columns = masters.flatMap((master, x) => [
    { server: master, x, y: top },
    ...replicasOf(master).map((server, index) => ({ server, x, y: top + 1 + index })),
  ]);
  return [...row(above, 0), ...columns];
}

function ofRocketmq({ nameServers, brokers }) {
  const above = nameServers.map(({ address, version }) => ({ id: address, title: short(address), text: version ?? "?", isWell: version !== null }));
  const shown = brokers.map((broker) => ({
    id: broker.address,
    title: short(broker.address),
    text: `${broker.role ?? "?"} ${broker.permission ?? ""}\n${broker.inPerSecond ?? "?"} / ${broker.outPerSecond ?? "?"} /s`,
    isWell: broker.role !== null,
    group: broker.broker,
    isMaster: broker.id === 0,
    isLinked: broker.behindBytes !== null,
  }));
  const masters = shown.filter((broker) => broker.isMaster);
  const replicasOf = ({ group }) => shown.filter((broker) => broker.group === group && !broker.isMaster);
  const edges = masters.flatMap((master) => replicasOf(master).map((replica) => ({ from: replica, to: master })));
  return { servers: placed(above, masters, replicasOf), edges };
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
  const masters = shown.filter((server) => !shown.some((other) => other.id === server.master));
  const replicasOf = ({ id }) => shown.filter((server) => server.master === id);
  const edges = masters.flatMap((master) => replicasOf(master).map((replica) => ({ from: replica, to: master })));
  return { servers: placed(above, masters, replicasOf), edges };
}

function Server({ data }) {
  const word = useWords();
  const { server, pod, isForeign } = data;
  const known = server.isWell ? "success.main" : "error.main";
  return (
    <Paper variant="outlined" sx={{ p: 1, width: WIDTH - 30, borderColor: isForeign ? "text.secondary" : known, borderWidth: 2 }}>
      <Handle type="target" position={Position.Bottom} isConnectable={false} style={unseen} />
      <Typography variant="subtitle2" sx={{ overflowWrap: "anywhere", lineHeight: 1.2 }}><PodName name={pod?.name ?? server.title} /></Typography>
      <Typography variant="caption" component="div" sx={{ whiteSpace: "pre-line" }}>{isForeign ? word("foreign") : server.text}{pod?.node && `\n${pod.node}`}</Typography>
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
  const { servers, edges } = answer.brokers ? ofRocketmq(answer) : ofRedis(answer, word, state);
  const shown = servers.map(({ server, x, y }) => {
    const pod = podAt(pods, server.id);
    // Releases that share their name servers see each other there, and ask their own servers only.
    const isForeign = Boolean(pods) && !pod && !server.isWell;
    return { id: server.id, type: "server", position: { x: x * WIDTH, y: y * HEIGHT }, data: { server, pod, isForeign } };
  });
  const lines = edges.map(({ from, to }) => ({
    id: `${from.id} ${to.id}`, source: from.id, target: to.id, animated: !from.isLinked, focusable: false,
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
  const [moments, setMoments] = useState([]);
  useEffect(() => {
    setMoments((before) => [...before, { at: new Date(), ...rates(answer) }].slice(-MOST_MOMENTS));
  }, [answer]);
  const names = Object.keys(rates(answer));
  return moments.length > 1 && (
    <Box role="figure" aria-label={word("rates")} sx={{ my: 2 }}>
      <Typography variant="h6" component="h2">{word("rates")}</Typography>
      <LineChart height={220} dataset={moments} skipAnimation series={names.map((name) => ({ dataKey: name, label: word(name), showMark: false, curve: "linear" }))}
        xAxis={[{ dataKey: "at", scaleType: "time", tickNumber: 5, valueFormatter: (at) => at.toLocaleTimeString() }]}
        yAxis={[{ width: 60, domainLimit: (_, most) => ({ min: 0, max: Math.max(most, 10) }) }]} />
    </Box>
  );
}
