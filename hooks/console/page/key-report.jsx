// The largest keys of the newest Redis backup, and its memory by type and prefix.
import { useContext, useState } from "react";
import { Alert, Box, Button, LinearProgress, MenuItem, TextField, Typography } from "@mui/material";
import { RunStatus, useJobs } from "./backups.jsx";
import { Rows, Wrong } from "./parts.jsx";
import { bytes, formats } from "./units.js";
import { Language, useWords } from "./words.js";

/**
 * @typedef {{ prefix?: string, type: string, keys: number, memoryBytes: number, uncountedBytes: number }} Group
 * @typedef {{ key: string, isKeyCut: boolean, type: string, memoryBytes: number, length: number | null, database: number, expires: boolean, file: string }} Large
 * @typedef {{ id: string, keys: number, memoryBytes: number, types: Group[], prefixes: Group[], largest: Large[] }} Report
 */

/** @param {{ report: Report }} props */
function Tables({ report }) {
  const word = useWords();
  const count = new Intl.NumberFormat(useContext(Language)).format;
  const name = (/** @type {string} */ text) => <Box component="code" sx={{ overflowWrap: "anywhere" }}>{text}</Box>;
  const least = (/** @type {Group} */ { uncountedBytes }) => (uncountedBytes > 0 ? "≥ " : "");
  /** @type {[string, (row: Group & Large) => import("react").ReactNode][]} */
  const [type, keys, memory, share] = [
    [word("queueType"), (row) => row.type],
    [word("keyCount"), (row) => least(row) + count(row.keys)],
    [word("estimatedMemory"), (row) => least(row) + bytes(row.memoryBytes)],
    [word("share"), ({ memoryBytes }) => (
      <Box sx={{ minWidth: 120 }}>
        {formats.ratio(memoryBytes / report.memoryBytes)}
        <LinearProgress aria-hidden variant="determinate" value={(100 * memoryBytes) / report.memoryBytes} />
      </Box>
    )],
  ];
  /** @type {[string, object[], (typeof type)[]][]} */
  const tables = [
    ["byType", report.types, [type, keys, memory, share]],
    ["byPrefix", report.prefixes, [[word("prefix"), ({ prefix }) => (prefix ? name(prefix) : word("noPrefix"))], type, keys, memory, share]],
    ["largestKeys", report.largest, [
      [word("name"), ({ key, isKeyCut }) => name(isKeyCut ? `${key}…` : key)], type, memory,
      [word("keyLength"), ({ length }) => (length === null ? "–" : count(length))],
      ["TTL", ({ expires }) => (expires ? "✓" : "")], [word("database"), ({ database }) => database], [word("serverFile"), ({ file }) => file],
    ]],
  ];
  return (
    <>
      <Typography>{word("run.Create")}: {report.id} · {word("keyCount")}: {count(report.keys)} · {word("estimatedMemory")}: {bytes(report.memoryBytes)}</Typography>
      {report.largest.length < report.keys && <Typography color="text.secondary">{word("largestOnly")}</Typography>}
      {tables.map(([title, rows, columns]) => (
        <div key={title}>
          <Typography variant="h6" component="h2" sx={{ mt: 3 }}>{word(title)}</Typography>
          <Rows label={word(title)} rows={rows} keyOf={(/** @type {object} */ row) => rows.indexOf(row)} columns={columns} />
        </div>
      ))}
    </>
  );
}

/** @param {{ place: string }} props */
export function KeyReport({ place }) {
  const word = useWords();
  const [depth, setDepth] = useState(1);
  const { answer, seen, problem, refusal, isStarting, start } = useJobs(`${place}/key-report`);
  if (!answer) {
    return problem ? <Wrong problem={problem} /> : <LinearProgress aria-label={word("keyReport")} />;
  }
  if (!answer.hasBackups) {
    return <Alert severity="info">{word("keyReportHelp")} {word("backupsDisabled")}</Alert>;
  }
  return (
    <>
      <Typography color="text.secondary">{word("keyReportHelp")}</Typography>
      <Box sx={{ display: "flex", gap: 1, my: 2 }}>
        <TextField select size="small" label={word("prefixDepth")} value={depth} onChange={({ target }) => setDepth(Number(target.value))} sx={{ minWidth: 140 }}>
          {[1, 2, 3, 4].map((parts) => <MenuItem key={parts} value={parts}>{parts}</MenuItem>)}
        </TextField>
        <Button variant="contained" disabled={isStarting || answer.run?.state === "Running"} onClick={() => start({ depth })}>{word("start.Keys")}</Button>
      </Box>
      <Wrong problem={problem} seen={seen} />
      <Wrong problem={refusal} />
      {answer.run && <RunStatus run={{ ...answer.run, action: "Keys" }} />}
      {answer.run?.result?.largest && <Tables report={answer.run.result} />}
    </>
  );
}
