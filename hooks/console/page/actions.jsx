// Starts a switchover, rebalance, rebuild or restart of one member, and shows the state of its Job.
import { useState } from "react";
import { Alert, Box, MenuItem, TextField, Typography } from "@mui/material";
import { ask, order } from "./api.js";
import { prefixOf } from "./clusters.js";
import { Sure, Wrong } from "./parts.jsx";
import { hasSwitchover } from "./pod-order.js";
import { useStates, useWords } from "./words.js";

/** The components that a Job restarts in a safe order. Other pods need no order, and are evicted. */
const ORDERED = new Set(["server", "sentinel", "broker", "name-server"]);
const MEMBERS = new Set([...ORDERED, "controller"]);
/** @type {Record<string, import("@mui/material").AlertColor>} */
const colors = { Running: "info", Complete: "success", Failed: "error" };

/**
 * @typedef {{ name: string, uid: string, component: string }} Pod
 * @typedef {{ chart: string, namespace: string, values: any, pods?: Pod[], jobs?: { name: string, state: string }[] }} Release
 */

/** The state of a Job that the page has started. @param {{ release: Release, name?: string }} props */
export function StartedJob({ release, name }) {
  const word = useWords();
  const state = useStates();
  const job = release.jobs?.find((one) => one.name === name);
  return job && <Alert severity={colors[job.state]} sx={{ my: 1 }}>{job.name}: {state(job.state)}{job.state === "Failed" && `. ${word("actionFailed")}`}</Alert>;
}

/** @param {{ release: Release, cluster: string, place: string }} props */
export function Actions({ release, cluster, place }) {
  const word = useWords();
  const [name, setName] = useState("");
  const [result, setResult] = useState(/** @type {{ job?: string, problem?: Error }} */ ({}));
  const show = (/** @type {Promise<object>} */ request) => request.then(setResult, (problem) => setResult({ problem }));
  /** @param {string} action @param {string} [pod] */
  const start = (action, pod) => show(order(`${place}/actions`, { action, pod }));
  const pods = (release.pods ?? []).filter(({ component }) => component !== "hook");
  const { uid = "", component = "" } = pods.find((pod) => pod.name === name) ?? {};
  const evict = () => show(ask(`${prefixOf(cluster)}namespaces/${release.namespace}/pods/${name}?${new URLSearchParams({ uid })}`, { method: "DELETE" }));
  return (
    <>
      <Typography variant="h6" component="h2" sx={{ mt: 3 }}>{word("memberActions")}</Typography>
      <Box sx={{ display: "flex", flexWrap: "wrap", gap: 1, my: 1 }}>
        <TextField select size="small" label={word("member")} value={uid && name} onChange={(event) => setName(event.target.value)} sx={{ minWidth: 280 }}>
          {pods.map((pod) => <MenuItem key={pod.name} value={pod.name}>{pod.name}</MenuItem>)}
        </TextField>
        <Sure variant="outlined" disabled={!uid} label={word("restartMember")} what={`${name}: ${word(ORDERED.has(component) ? "restartMemberHelp" : "restartPodHelp")}`}
          onSure={ORDERED.has(component) ? () => start("restart", name) : evict} />
        {[...(hasSwitchover(release) ? ["switchover"] : []), "rebuild"].map((action) => (
          <Sure key={action} variant="outlined" disabled={!MEMBERS.has(component)} label={word(`${action}Member`)} what={`${name}: ${word(`${action}MemberHelp`)}`}
            onSure={() => start(action, name)} />
        ))}
        {release.chart === "rabbitmq" && <Sure variant="outlined" label={word("rebalance")} what={word("rebalanceHelp")} onSure={() => start("rebalance")} />}
      </Box>
      <Wrong problem={result.problem} />
      <StartedJob release={release} name={result.job} />
    </>
  );
}
