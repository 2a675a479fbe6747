// The Backups tab. Each action starts a Job, whose progress and result are polled.
import { useContext, useState } from "react";
import { Alert, AlertTitle, Box, Button, LinearProgress, Typography } from "@mui/material";
import { order } from "./api.js";
import { Rows, Wrong, when } from "./parts.jsx";
import { useRenewed } from "./releases.jsx";
import { bytes } from "./units.js";
import { Language, useStates, useWords } from "./words.js";

/**
 * @typedef {{ id: string, createdAt: string, product: string, version: string, trigger: string, items: number | null, sizeBytes: number,
 *   encrypted: boolean }} Backup
 * @typedef {{ id?: string, from: string, to: string | null, keys?: number, groups?: number, cause?: string }} Period
 * @typedef {{ backups?: Backup[], windows?: Period[], gaps?: Period[], id?: string, ok?: boolean, contentChecked?: boolean, problems?: string[] }} Result
 * @typedef {{ action: string, job: string, state: keyof SEVERITIES, created: string, log: string, result: Result | null }} Run
 */

const REFRESH_MILLISECONDS = 3000;
const SEVERITIES = /** @type {const} */ ({ Running: "info", Complete: "success", Failed: "error" });

/**
 * Polls the Jobs at a path, and starts one there. `isStarting` lasts until the new Job is in the response, so a double click starts only one.
 * @param {string} path
 */
export function useJobs(path) {
  const [request, setRequest] = useState(/** @type {{ isSent?: boolean, started?: string, refusal?: Error }} */ ({}));
  const { answer, seen = "", problem } = useRenewed(path, REFRESH_MILLISECONDS, request.started);
  const start = (/** @type {object} */ wanted) => {
    setRequest({ isSent: true });
    order(path, wanted).then(() => setRequest({ started: new Date().toISOString() }), (refusal) => setRequest({ refusal }));
  };
  return { answer, seen, problem, refusal: request.refusal, isStarting: request.isSent || (request.started ?? "") > seen, start };
}

/** @param {{ run: Run }} props */
export function RunStatus({ run: { action, job, state, created, log, result } }) {
  const word = useWords();
  const label = useStates();
  const language = useContext(Language);
  return (
    <Alert severity={SEVERITIES[state]} data-action={action} sx={{ my: 1, overflowWrap: "anywhere" }}>
      <AlertTitle>{word(`run.${action}`)}: {label(state)} ({job}, {when(created, language)})</AlertTitle>
      {result?.id && action === "Verify" && <div>{result.id}: {word(result.ok ? "intact" : "notVerified")} {result.ok && !result.contentChecked && word("checksumsOnly")}</div>}
      {result?.problems?.map((problem) => <div key={problem}>{problem}</div>)}
      {!result && state !== "Complete" && <Box component="pre" sx={{ m: 0, whiteSpace: "pre-wrap", fontSize: 12 }}>{log}</Box>}
    </Alert>
  );
}

/** @param {{ backups: Backup[], isBusy: boolean, onVerify: (id: string) => void }} props */
function Stored({ backups, isBusy, onVerify }) {
  const word = useWords();
  const language = useContext(Language);
  /** @type {[string, (backup: Backup) => import("react").ReactNode][]} */
  const columns = [
    ["ID", ({ id }) => id],
    [word("created"), ({ createdAt }) => when(createdAt, language)],
    [word("trigger"), ({ trigger }) => word(`trigger.${trigger}`)],
    [word("version"), ({ product, version }) => `${product} ${version}`],
    [word("items"), ({ items }) => items],
    [word("size"), ({ sizeBytes }) => bytes(sizeBytes)],
    [word("encrypted"), ({ encrypted }) => (encrypted ? "✓" : "✗")],
    [word("verify"), ({ id }) => <Button size="small" disabled={isBusy} aria-label={`${word("verify")} ${id}`} onClick={() => onVerify(id)}>{word("verify")}</Button>],
  ];
  return <Rows label={word("storedBackups")} rows={backups} keyOf={(/** @type {Backup} */ { id }) => id} columns={columns} />;
}

/** @param {{ windows: Period[], gaps: Period[] }} props */
function Windows({ windows, gaps }) {
  const word = useWords();
  const language = useContext(Language);
  /** @type {[string, (period: Period) => import("react").ReactNode][]} */
  const columns = [
    ["ID", ({ id }) => id ?? <Box component="span" sx={{ color: "error.main" }}>{word("gap")}</Box>],
    [word("windowFrom"), ({ from }) => when(from, language)],
    [word("windowTo"), ({ to }) => (to ? when(to, language) : word("gapOpen"))],
    [word(windows.some(({ groups }) => groups) ? "windowGroups" : "windowKeys"), ({ keys, groups }) => keys ?? groups],
    [word("gapCause"), ({ cause }) => cause],
  ];
  const rows = [...gaps, ...windows].sort((one, other) => Date.parse(other.from) - Date.parse(one.from));
  return (
    <>
      <Typography variant="h6" component="h2" sx={{ mt: 3 }}>{word("windows")}</Typography>
      <Rows label={word("windows")} rows={rows} keyOf={(/** @type {Period} */ { id, from }) => id ?? from} columns={columns} />
    </>
  );
}

/** @param {{ place: string, family: { backsUpData: boolean } }} props */
export function Backups({ place, family }) {
  const word = useWords();
  const language = useContext(Language);
  const { answer, seen, problem, refusal, isStarting, start } = useJobs(`${place}/backups`);
  if (!answer) {
    return problem ? <Wrong problem={problem} /> : <LinearProgress aria-label={word("backups")} />;
  }
  /** @type {{ actions: string[], runs: Run[], schedule?: string, lastSuccess?: string }} */
  const { actions, runs, schedule, lastSuccess } = answer;
  if (actions.length === 0) {
    return <Alert severity="info">{word("backupsDisabled")}</Alert>;
  }
  const isRunning = (/** @type {string} */ action) => isStarting || runs.some((run) => run.action === action && run.state === "Running");
  const list = runs.find((run) => run.action === "List" && run.result?.backups);
  const isListStale = list && runs.some((run) => run.action === "Create" && run.state === "Complete" && (lastSuccess ?? run.created) > list.created);
  return (
    <>
      <Typography>{word("schedule")}: {schedule ? <code>{schedule}</code> : word("onDemand")} · {word("lastSuccess")}: {when(lastSuccess, language) || "–"}</Typography>
      {!family.backsUpData && <Alert severity="info" sx={{ my: 2 }}>{word(list?.result?.windows ? "messagesInWindows" : "metadataOnly")}</Alert>}
      <Box sx={{ display: "flex", flexWrap: "wrap", gap: 1, my: 2 }}>
        {actions.map((action) => (
          <Button key={action} variant={action === "Create" ? "contained" : "outlined"} disabled={isRunning(action)} onClick={() => start({ action })}>
            {word(`start.${action}`)}
          </Button>
        ))}
      </Box>
      <Wrong problem={problem} seen={seen} />
      <Wrong problem={refusal} />
      {runs.map((run) => <RunStatus key={run.action} run={run} />)}
      <Typography variant="h6" component="h2" sx={{ mt: 3 }}>{word("storedBackups")}</Typography>
      {(!list || isListStale) && <Typography color="text.secondary" sx={{ mb: 1 }}>{word(list ? "listStale" : "listHelp")}</Typography>}
      {list?.result?.backups && <Stored backups={list.result.backups} isBusy={isRunning("Verify")} onVerify={(backup) => start({ action: "Verify", backup })} />}
      {list?.result?.windows && <Windows windows={list.result.windows} gaps={list.result.gaps ?? []} />}
    </>
  );
}
