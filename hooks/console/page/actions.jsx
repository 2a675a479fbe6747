// Starts a switchover, rebalance, rebuild or restart of one member, and shows the state of its Job.
import { useState } from "react";
import { Alert, Box, MenuItem, TextField, Typography } from "@mui/material";
import { order } from "./api.js";
import { Sure, Wrong } from "./parts.jsx";
import { useStates, useWords } from "./words.js";

const MEMBERS = new Set(["server", "sentinel", "broker", "controller", "name-server"]);
/** @type {Record<string, import("@mui/material").AlertColor>} */
const colors = { Running: "info", Complete: "success", Failed: "error" };

/**
 * @typedef {{ chart: string, values: any, pods?: { name: string, component: string }[], jobs?: { name: string, state: string }[] }} Release
 * @param {{ release: Release, place: string }} props
 */
export function Actions({ release, place }) {
  const word = useWords();
  const state = useStates();
  const [pod, setPod] = useState("");
  const [result, setResult] = useState(/** @type {{ job?: string, problem?: Error }} */ ({}));
  /** @param {string} action @param {string} [target] */
  const start = (action, target) => order(`${place}/actions`, { action, pod: target }).then(setResult, (problem) => setResult({ problem }));
  const hasSwitchover = ["redis-sentinel", "redis-cluster"].includes(release.chart) || release.values.controllers?.enabled;
  const job = release.jobs?.find(({ name }) => name === result.job);
  return (
    <>
      <Typography variant="h6" component="h2" sx={{ mt: 3 }}>{word("memberActions")}</Typography>
      <Box sx={{ display: "flex", flexWrap: "wrap", gap: 1, my: 1 }}>
        <TextField select size="small" label={word("member")} value={pod} onChange={(event) => setPod(event.target.value)} sx={{ minWidth: 280 }}>
          {(release.pods ?? []).filter(({ component }) => MEMBERS.has(component)).map(({ name }) => <MenuItem key={name} value={name}>{name}</MenuItem>)}
        </TextField>
        {[...(hasSwitchover ? ["switchover"] : []), "restart", "rebuild"].map((action) => (
          <Sure key={action} variant="outlined" disabled={!pod} label={word(`${action}Member`)} what={`${pod}: ${word(`${action}MemberHelp`)}`}
            onSure={() => start(action, pod)} />
        ))}
        {release.chart === "rabbitmq" && <Sure variant="outlined" label={word("rebalance")} what={word("rebalanceHelp")} onSure={() => start("rebalance")} />}
      </Box>
      <Wrong problem={result.problem} />
      {job && <Alert severity={colors[job.state]}>{job.name}: {state(job.state)}{job.state === "Failed" && `. ${word("actionFailed")}`}</Alert>}
    </>
  );
}
