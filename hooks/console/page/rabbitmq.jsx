// The RabbitMQ tabs: cluster membership and queues.
import { useState } from "react";
import { Alert, Box, Button, LinearProgress, Paper, TextField, Typography } from "@mui/material";
import { Condition, ServerFindings, colorOf, findingOf } from "./findings.jsx";
import { Problems, Rows, Wrong } from "./parts.jsx";
import { matches, useRenewed } from "./releases.jsx";
import { bytes } from "./units.js";
import { useStates, useWords } from "./words.js";

/**
 * @typedef {{ name: string, state: string, version: string | null, alarms: string[], usedMemoryBytes: number | null,
 *   memoryLimitBytes: number | null, freeDiskBytes: number | null, members: string[], runningMembers: string[], partitions: string[] }} Member
 * @typedef {{ vhost: string, name: string, type: string, state: string, messages: number | null, messagesReady: number | null,
 *   messagesUnacknowledged: number | null, consumers: number | null, leader: string, members: string[], online: string[] }} Queue
 */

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

/** @param {{ member: Member, peers: Member[], host?: string, finding?: import("./findings.jsx").Finding }} props */
function MemberCard({ member, peers, host, finding }) {
  const word = useWords();
  const state = useStates();
  const color = colorOf(finding, member.state === "running");
  return (
    <Paper variant="outlined" sx={{ p: 2, borderWidth: 2, borderColor: `${color}.main`, overflowWrap: "anywhere" }}>
      <Typography variant="subtitle2" component="h3" title={member.name} gutterBottom>
        {podOf(member.name)} <Condition finding={finding} state={member.state} />
      </Typography>
      <Typography variant="body2">RabbitMQ {member.version ?? "?"}{host && ` · ${host}`}</Typography>
      <Typography variant="body2">{word("memory")}: {size(member.usedMemoryBytes)} / {size(member.memoryLimitBytes)}</Typography>
      <Typography variant="body2" gutterBottom>{word("freeDisk")}: {size(member.freeDiskBytes)}</Typography>
      {member.alarms.map((alarm) => <Typography key={alarm} variant="body2" color="error">{word(`alarm.${alarm}`)}</Typography>)}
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
      {answer && <ServerFindings answer={answer} />}
      <Box role="figure" aria-label={word("membership")} sx={{ display: "grid", gridTemplateColumns: "repeat(auto-fill, minmax(320px, 1fr))", gap: 2 }}>
        {members.map((member) => (
          <MemberCard key={member.name} member={member} peers={members.filter((peer) => peer !== member)}
            finding={findingOf(answer, podOf(member.name))} host={release.pods?.find((pod) => pod.name === podOf(member.name))?.node} />
        ))}
      </Box>
    </>
  );
}

/** @param {{ place: string }} props */
export function Queues({ place }) {
  const word = useWords();
  const state = useStates();
  const [cursor, setCursor] = useState(1);
  const { answer, seen, problem } = useRenewed(`${place}/queues?cursor=${cursor}`, 15_000);
  const [search, setSearch] = useState("");
  const queues = /** @type {Queue[]} */ (answer?.queues ?? [])
    .filter((queue) => matches(search, [queue.vhost, queue.name, queue.type, state(queue.type), queue.state, state(queue.state)]))
    .sort((one, other) => (other.messages ?? 0) - (one.messages ?? 0));
  /** @type {[string, (queue: Queue) => import("react").ReactNode][]} */
  const columns = [
    [word("vhost"), (queue) => queue.vhost],
    [word("name"), (queue) => queue.name],
    [word("queueType"), (queue) => state(queue.type)],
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
      {(answer?.next || cursor > 1) && (
        <Alert severity="info" sx={{ mb: 2 }}>
          {word("moreQueues")}
          <Button size="small" disabled={cursor === 1} onClick={() => setCursor(1)}>{word("firstPart")}</Button>
          <Button size="small" disabled={!answer?.next} onClick={() => setCursor(answer.next)}>{word("nextPart")}</Button>
        </Alert>
      )}
      <Problems problems={answer?.problems.filter((/** @type {{ object: string }} */ { object }) => object !== "the list")} />
      {answer && <Rows label={word("queues")} rows={queues} columns={columns} keyOf={(/** @type {Queue} */ queue) => JSON.stringify([queue.vhost, queue.name])} />}
    </>
  );
}
