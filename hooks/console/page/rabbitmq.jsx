// The RabbitMQ tabs: cluster membership and queues.
import { useState } from "react";
import { Box, Chip, LinearProgress, Paper, TablePagination, TextField, Typography } from "@mui/material";
import { Problems } from "./data.jsx";
import { Rows, Wrong } from "./parts.jsx";
import { useRenewed } from "./releases.jsx";
import { bytes } from "./units.js";
import { useStates, useWords } from "./words.js";

/**
 * @typedef {{ name: string, state: string, version: string | null, alarms: string[], usedMemoryBytes: number | null,
 *   memoryLimitBytes: number | null, freeDiskBytes: number | null, members: string[], runningMembers: string[], partitions: string[] }} Member
 * @typedef {{ vhost: string, name: string, type: string, state: string, messages: number | null, messagesReady: number | null,
 *   messagesUnacknowledged: number | null, consumers: number | null, leader: string, members: string[], online: string[] }} Queue
 */

const PAGE_SIZE = 50;
/** The pod in a node name such as `rabbit@POD.SERVICE`. */
const podOf = (/** @type {string} */ node) => node.replace(/^.*@/, "").split(".")[0];
const size = (/** @type {number | null} */ value) => (value === null ? "?" : bytes(value));

/**
 * How one node sees another.
 * @param {Member} from
 * @param {string} to
 */
function link(from, to) {
  if (!from.members.includes(to)) {
    return from.members.length === 0 ? "unknown" : "not a member";
  }
  return from.runningMembers.includes(to) && !from.partitions.includes(to) ? "connected" : "disconnected";
}

/** @param {{ member: Member, peers: Member[], host?: string }} props */
function MemberCard({ member, peers, host }) {
  const word = useWords();
  const state = useStates();
  const color = member.state === "running" && member.alarms.length === 0 ? "success" : "error";
  return (
    <Paper variant="outlined" sx={{ p: 2, borderWidth: 2, borderColor: `${color}.main`, overflowWrap: "anywhere" }}>
      <Typography variant="subtitle2" component="h3" title={member.name} gutterBottom>
        {podOf(member.name)} <Chip component="span" size="small" color={color} label={state(member.state)} />
      </Typography>
      <Typography variant="body2">RabbitMQ {member.version ?? "?"}{host && ` · ${host}`}</Typography>
      <Typography variant="body2">{word("memory")}: {size(member.usedMemoryBytes)} / {size(member.memoryLimitBytes)}</Typography>
      <Typography variant="body2" gutterBottom>{word("freeDisk")}: {size(member.freeDiskBytes)}</Typography>
      {peers.map(({ name }) => (
        <Typography key={name} variant="body2" color={link(member, name) === "connected" ? "success" : "error"}>
          → {podOf(name)}: {state(link(member, name))}
        </Typography>
      ))}
    </Paper>
  );
}

/** @param {{ release: { pods: { name: string, node?: string }[] | null }, place: string }} props */
export function Members({ release, place }) {
  const word = useWords();
  const { answer, seen, problem } = useRenewed(`${place}/topology`, 5000);
  /** @type {Member[]} */
  const members = answer?.nodes ?? [];
  return (
    <>
      <Wrong problem={problem} seen={seen} />
      {!answer && !problem && <LinearProgress aria-label={word("servers")} />}
      <Problems problems={answer?.problems} />
      <Box role="figure" aria-label={word("membership")} sx={{ display: "grid", gridTemplateColumns: "repeat(auto-fill, minmax(320px, 1fr))", gap: 2 }}>
        {members.map((member) => (
          <MemberCard key={member.name} member={member} peers={members.filter((peer) => peer !== member)}
            host={release.pods?.find((pod) => pod.name === podOf(member.name))?.node} />
        ))}
      </Box>
    </>
  );
}

/** @param {{ place: string }} props */
export function Queues({ place }) {
  const word = useWords();
  const state = useStates();
  const { answer, seen, problem } = useRenewed(`${place}/queues`, 15_000);
  const [search, setSearch] = useState("");
  const [wantedPage, setPage] = useState(0);
  const queues = /** @type {Queue[]} */ (answer?.queues ?? [])
    .filter((queue) => `${queue.vhost} ${queue.name} ${queue.type} ${queue.state}`.toLowerCase().includes(search.toLowerCase()))
    .sort((one, other) => (other.messages ?? 0) - (one.messages ?? 0));
  const page = Math.min(wantedPage, Math.max(Math.ceil(queues.length / PAGE_SIZE) - 1, 0));
  /** @type {[string, (queue: Queue) => import("react").ReactNode][]} */
  const columns = [
    [word("vhost"), (queue) => queue.vhost],
    [word("name"), (queue) => queue.name],
    [word("queueType"), (queue) => queue.type],
    [word("state"), (queue) => state(queue.state)],
    [word("messagesReady"), (queue) => queue.messagesReady ?? "–"],
    [word("unacknowledged"), (queue) => queue.messagesUnacknowledged ?? "–"],
    [word("consumers"), (queue) => queue.consumers ?? "–"],
    [word("replicasOnline"), ({ online, members }) => (members.length > 0 ? `${online.length}/${members.length}` : "–")],
    [word("leader"), (queue) => podOf(queue.leader)],
  ];
  return (
    <>
      <TextField type="search" label={word("search")} value={search} onChange={(event) => setSearch(event.target.value)} sx={{ mb: 2 }} />
      <Wrong problem={problem} seen={seen} />
      {!answer && !problem && <LinearProgress aria-label={word("queues")} />}
      <Problems problems={answer?.problems} />
      {answer && (
        <Rows label={word("queues")} rows={queues.slice(page * PAGE_SIZE, (page + 1) * PAGE_SIZE)} columns={columns}
          keyOf={(/** @type {Queue} */ queue) => JSON.stringify([queue.vhost, queue.name])} />
      )}
      {queues.length > PAGE_SIZE && (
        <TablePagination component="div" count={queues.length} page={page} rowsPerPage={PAGE_SIZE} rowsPerPageOptions={[PAGE_SIZE]}
          onPageChange={(_, next) => setPage(next)} />
      )}
    </>
  );
}
