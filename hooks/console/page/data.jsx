// What servers say of themselves: brokers or servers, topics, groups, keys.
import { useContext, useState } from "react";
import { Alert, Box, Button, LinearProgress, Paper, TextField, Typography } from "@mui/material";
import { ask } from "./api.js";
import { Drawing, Rates, podAt } from "./landscape.jsx";
import { PodName, Rows, Wrong } from "./parts.jsx";
import { useRenewed } from "./releases.jsx";
import { Language, englishFields, fields, useStates, useWords } from "./words.js";

const MOST_COLUMNS = 9;
/** Columns that hold enum values, which are shown by their labels. */
const ENUMS = ["part", "state"];
/** Columns that hold the address of a server, which is shown as its pod. */
const ADDRESSES = ["address", "master"];

/** Whether a value is the healthy default. A cross there would look like a fault. */
const isQuiet = (column, value) => column === "isSynchronizing" && !value;

/** Lists in an answer, whatever the product calls them. */
function lists(answer) {
  return Object.entries(answer).filter(([name, value]) => name !== "problems" && Array.isArray(value) && value.length > 0 && typeof value[0] === "object");
}

/** A value in a cell; of the name of a pod in the cluster what stands before the first dot, with the rest for who points at it. */
function shown(value) {
  if (typeof value === "string" && /\.svc\./.test(value)) {
    return <span title={value}>{value.split(".")[0]}</span>;
  }
  if (typeof value === "string" && /^[0-9a-f]{40}$/.test(value)) {
    return <span title={value}>{value.slice(0, 8)}</span>;
  }
  if (typeof value === "boolean") {
    return value ? "✓" : "✗";
  }
  return value !== null && typeof value === "object" ? JSON.stringify(value) : String(value ?? "");
}

/** `behindBytes` as people write it. */
function heading(name, language) {
  const label = (language === "en" ? englishFields : fields)[name];
  if (label) {
    return label;
  }
  const words = name.replace(/([A-Z])/g, " $1").toLowerCase().replace(/^is /, "");
  return words[0].toUpperCase() + words.slice(1);
}

/** A table of what was answered; where there is more to tell of a row, its first cell asks for it. */
function Table({ name, rows, pods, onChoose }) {
  const language = useContext(Language);
  const names = Object.keys(rows[0]).filter((column) => rows.some((row) => row[column] !== null && !isQuiet(column, row[column])));
  const state = useStates();
  const text = (row, column) => {
    const value = row[column];
    const pod = ADDRESSES.includes(column) && value && podAt(pods, value);
    if (pod) {
      return <><PodName name={pod.name} />{column === "address" && <Typography variant="caption" component="div" color="text.secondary">{pod.address}</Typography>}</>;
    }
    if (column === "isSynchronizing") {
      return value ? state("begun") : "";
    }
    return ENUMS.includes(column) ? state(value) : shown(value);
  };
  const cell = (column) => (row) => (
    onChoose && column === names[0] ? <Button size="small" sx={{ textTransform: "none" }}>{text(row, column)}</Button> : text(row, column)
  );
  return (
    <Box sx={{ my: 2 }}>
      <Rows label={heading(name, language)} rows={rows.map((row, index) => ({ ...row, index }))} keyOf={(row) => row.index} onChoose={onChoose}
        columns={names.slice(0, MOST_COLUMNS).map((column) => [heading(column, language), cell(column)])} />
    </Box>
  );
}

export function Problems({ problems }) {
  const word = useWords();
  return problems?.length > 0 && (
    <Alert severity="warning" sx={{ my: 2 }}>
      {word("problems")}:
      <Box tabIndex={0} sx={{ maxHeight: 200, overflow: "auto" }}>{problems.map(({ object, why }) => <div key={object + why}>{object} {why}</div>)}</Box>
    </Alert>
  );
}

function Answer({ answer, pods, onChoose }) {
  return <><Problems problems={answer.problems} />{lists(answer).map(([name, rows]) => <Table key={name} name={name} rows={rows} pods={pods} onChoose={onChoose} />)}</>;
}

function Keys({ place }) {
  const word = useWords();
  const [pattern, setPattern] = useState("*");
  const [answer, setAnswer] = useState();
  const [value, setValue] = useState();
  const [problem, setProblem] = useState();
  const [isAsked, setIsAsked] = useState(false);
  const look = async (path, set) => {
    setIsAsked(true);
    setProblem(undefined);
    try {
      set(await ask(`${place}/${path}`));
    } catch (error) {
      setProblem(error);
    }
    setIsAsked(false);
  };
  const find = (event) => {
    event.preventDefault();
    setValue(undefined);
    look(`keys?${new URLSearchParams({ pattern })}`, setAnswer);
  };
  const text = (key) => (typeof key === "string" ? key : JSON.stringify(key));
  return (
    <>
      <Box component="form" onSubmit={find} sx={{ display: "flex", gap: 2, mb: 2 }}>
        <TextField size="small" label={word("pattern")} value={pattern} onChange={(event) => setPattern(event.target.value)} />
        <Button type="submit" variant="contained" disabled={isAsked}>{word("find")}</Button>
      </Box>
      {isAsked && <LinearProgress aria-label={word("find")} />}
      <Wrong problem={problem} />
      {answer && <Problems problems={answer.problems} />}
      {answer && (
        <Rows label={word("keys")} rows={answer.keys} keyOf={(row) => text(row.key ?? row)}
          onChoose={(row) => look(`value?${new URLSearchParams({ key: text(row.key ?? row) })}`, setValue)}
          columns={[[word("keys"), (row) => <Button size="small" sx={{ textTransform: "none" }}>{text(row.key ?? row)}</Button>]]} />
      )}
      {value && <Paper variant="outlined" component="pre" id="value" tabIndex={0} sx={{ p: 2, overflow: "auto" }}>{JSON.stringify(value, null, 2)}</Paper>}
    </>
  );
}

export function Data({ release, place, view }) {
  if (view === "keys") {
    return <Keys place={place} />;
  }
  if (view === "groups") {
    return <Groups place={place} />;
  }
  return view === "servers" ? <Servers release={release} path={`${place}/topology`} /> : <Told path={`${place}/${view}`} />;
}

function Told({ path, onChoose }) {
  const { answer, seen, problem } = useRenewed(path, 10000);
  return <><Wrong problem={problem} seen={seen} />{answer ? <Answer answer={answer} onChoose={onChoose} /> : !problem && <LinearProgress aria-label={path} />}</>;
}

/** Groups, and where the one that is chosen is in each queue. */
function Groups({ place }) {
  const [group, setGroup] = useState();
  return (
    <>
      <Told path={`${place}/groups`} onChoose={(row) => setGroup(row.group)} />
      {group && <Typography variant="h6" component="h2">{group}</Typography>}
      {group && <Told key={group} path={`${place}/offsets?${new URLSearchParams({ group })}`} />}
    </>
  );
}

/** The other site of a Redis pair is never queried from this release, which is no fault. */
function withoutOtherSite(answer, { values }) {
  if (!answer?.servers || !["Primary", "Standby"].includes(values.replication?.role)) {
    return answer;
  }
  const others = ["127.0.0.1:1", `${values.replication.primaryHost}:${values.replication.primaryPort}`];
  return {
    ...answer,
    servers: answer.servers.map((server) => (others.includes(server.address) ? { ...server, state: "other site" } : server)),
    problems: answer.problems.filter(({ object }) => !others.includes(object)),
  };
}

function Servers({ release, path }) {
  const { answer: found, seen, problem } = useRenewed(path, 5000);
  const answer = withoutOtherSite(found, release);
  return (
    <>
      <Wrong problem={problem} seen={seen} />
      {!answer && !problem && <LinearProgress aria-label={path} />}
      {answer && <><Drawing answer={answer} pods={release.pods} /><Rates answer={found} /><Answer answer={answer} pods={release.pods} /></>}
    </>
  );
}
