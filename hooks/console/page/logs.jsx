// Logs of the containers of a release.
import { useEffect, useRef, useState } from "react";
import { Alert, Box, Button, Checkbox, FormControlLabel, MenuItem, Paper, TextField } from "@mui/material";
import { ask, download, read, save, watch } from "./api.js";
import { prefixOf } from "./clusters.js";
import { Wrong } from "./parts.jsx";
import { useOrderedPods } from "./pod-order.js";
import { useWords } from "./words.js";

/** How many letters are kept: a log that is followed for days must not fill the browser. */
const MOST = 2_000_000;
/** The log before the last restart, beside the names of files that were rotated. */
const PREVIOUS = "previous";
/** Prefixes of the ID of a saved log, and of the name of a log file in the pod. */
const SAVED = "saved:";
const FILE = "file:";
/** How many lines are read from the end of a log, and for a download. */
const LINES = 10_000;
const ALL_LINES = 1_000_000;

/** The list in a field of a response, and the problem if there is none. It is read again when `version` changes. */
function useList(path, field, version) {
  const [list, setList] = useState({});
  useEffect(() => {
    const ending = new AbortController();
    const take = (items, problem) => ending.signal.aborted || setList({ path, items, problem });
    if (path) {
      ask(path, { signal: ending.signal }).then((answer) => take(answer[field]), (problem) => take([], problem));
    }
    return () => ending.abort();
  }, [path, field, version]);
  return path && list.path === path ? [list.items, list.problem] : [[]];
}

export function Logs({ release, cluster, place }) {
  const word = useWords();
  const { pods, isSettled } = useOrderedPods(release, place);
  // Running containers start with the main one.
  const there = pods.flatMap((pod) => [...new Set([...pod.runningContainers, ...pod.containers])].map((name) => `${pod.name}/${name}`));
  // The lists are read each time the menu opens. Listing files runs a command in the pod, so it waits for that.
  const [menu, setMenu] = useState({ opened: 0 });
  const [allSaved, savedProblem] = useList(`${place}/saved-logs`, "logs", menu.opened);
  const savedOf = (name) => allSaved.filter((log) => `${log.pod}/${log.container}` === name).reverse();
  const [wanted, setWanted] = useState("");
  const chosen = wanted || there[0] || "";
  // Stay with the first pod while it is replaced.
  useEffect(() => setWanted((name) => (isSettled && !name ? chosen : name)), [isSettled, chosen]);
  // One whose pod is being replaced comes back, and a deleted pod may have saved logs.
  const containers = [...new Set([...there, chosen, ...allSaved.map((log) => `${log.pod}/${log.container}`)])].filter(Boolean);
  const [isFollowed, setIsFollowed] = useState(true);
  const [part, setPart] = useState("");
  const [filter, setFilter] = useState("");
  const [text, setText] = useState("");
  const [problem, setProblem] = useState();
  const end = useRef(null);
  const [pod, container] = chosen.split("/");
  const ofPod = `${prefixOf(cluster)}namespaces/${release.namespace}/pods/${pod}`;
  const older = `${ofPod}/rotated-logs/${container}`;
  const [rotated, rotatedProblem] = useList(chosen && older, "files");
  const [files, filesProblem] = useList(menu.of === chosen && there.includes(chosen) && `${place}/pods/${pod}/log-files`, "files", menu.opened);
  const fileName = part.startsWith(FILE) && part.slice(FILE.length);
  const file = fileName && `${place}/pods/${pod}/log-file?${new URLSearchParams({ name: fileName })}`;
  const saved = part.startsWith(SAVED) && `${place}/saved-logs/${part.slice(SAVED.length)}`;
  const hint = ((file || saved) && word("maskedLog"))
    || (filesProblem && (filesProblem.status === 403 ? word("filesRefused") : filesProblem.message))
    || (rotatedProblem?.status === 403 && word("rotatedRefused"))
    || savedProblem?.message;
  const source = saved || file || (part && part !== PREVIOUS && `${older}/${part}`)
    || `${ofPod}/log?${new URLSearchParams({ container, previous: part === PREVIOUS })}`;
  const isTail = !saved && !source.startsWith(older);
  const isCut = text.length >= MOST || (isTail && text.split("\n", LINES + 1).length > LINES);
  useEffect(() => {
    if (!chosen) {
      return undefined;
    }
    const ending = new AbortController();
    const goesOn = isFollowed && !part;
    const log = isTail ? `${source}&lines=${LINES}${goesOn ? "&follow=true" : ""}` : source;
    const take = (more) => setText((before) => (before + more).slice(-MOST));
    setText("");
    setProblem(undefined);
    if (goesOn) {
      watch(log, ending.signal, (_, lines) => take(lines), setProblem, { isLog: true });
    } else {
      read(log, { signal: ending.signal }, () => {}, take).catch((error) => ending.signal.aborted || setProblem(error));
    }
    return () => ending.abort();
  }, [chosen, isFollowed, part, release.namespace]);
  const shown = filter ? text.split("\n").filter((line) => line.includes(filter)).join("\n") : text;
  useEffect(() => {
    if (isFollowed && end.current) {
      end.current.scrollTop = end.current.scrollHeight;
    }
  }, [shown, isFollowed]);
  const choose = (name) => {
    setWanted(name);
    // Files are those of one container, and a deleted pod has only saved logs.
    const [newest] = there.includes(name) ? [] : savedOf(name);
    setPart(newest ? SAVED + newest.id : "");
  };
  const keep = () => {
    const name = file ? `${pod}-${fileName.split("/").pop().replace(/\.gz$/, "")}` : `${chosen.replace("/", "-")}.log`;
    const whole = isTail && !file ? `${source}&lines=${ALL_LINES}` : source;
    return file || isCut ? download(whole, name).catch(setProblem) : save(new Blob([text], { type: "text/plain" }), name);
  };
  const openMenu = () => {
    setWanted(chosen);
    setMenu({ of: chosen, opened: menu.opened + 1 });
  };
  const keepAll = () => download(`${place}/logs`, `${release.fullName}.tar.gz`).catch(setProblem);
  return (
    <>
      <Box sx={{ display: "flex", flexWrap: "wrap", gap: 2, alignItems: "flex-start", mb: 2 }}>
        <TextField select size="small" label={word("container")} value={chosen} onChange={(event) => choose(event.target.value)} sx={{ minWidth: 260 }}>
          {containers.map((name) => <MenuItem key={name} value={name}>{name}</MenuItem>)}
        </TextField>
        <TextField select size="small" label={word("part")} value={part} onChange={(event) => setPart(event.target.value)} sx={{ minWidth: 220 }}
          helperText={hint} slotProps={{ select: { displayEmpty: true, onOpen: openMenu }, inputLabel: { shrink: true } }}>
          <MenuItem value="">{word("written")}</MenuItem>
          <MenuItem value={PREVIOUS}>{word("previous")}</MenuItem>
          {savedOf(chosen).map((log) => (
            <MenuItem key={log.id} value={SAVED + log.id}>{word("savedLog")} {log.time}{log.isPrevious && ` (${word("previous")})`}</MenuItem>
          ))}
          {files.filter((found) => found.container === container).map(({ name, bytes }) => (
            <MenuItem key={FILE + name} value={FILE + name}>{word("serverFile")} {name} ({Math.ceil(bytes / 1024)} KiB)</MenuItem>
          ))}
          {rotated.map((name) => <MenuItem key={name} value={name}>{name}</MenuItem>)}
        </TextField>
        <TextField size="small" label={word("filter")} value={filter} onChange={(event) => setFilter(event.target.value)} />
        <FormControlLabel control={<Checkbox checked={isFollowed} onChange={(_, checked) => setIsFollowed(checked)} />} label={word("followLog")} />
        <Button onClick={keep} disabled={!text}>{word("download")}</Button>
        <Button onClick={keepAll}>{word("downloadAll")}</Button>
      </Box>
      <Wrong problem={problem} />
      {isCut && <Alert severity="info" sx={{ mb: 1 }}>{word("logCut")}</Alert>}
      <Paper ref={end} variant="outlined" component="pre" role="region" id="log" tabIndex={0} aria-label={word("logs")}
        sx={{ p: 1.5, m: 0, height: "60vh", overflow: "auto", fontSize: 12, whiteSpace: "pre-wrap", overflowWrap: "anywhere" }}>{shown}</Paper>
    </>
  );
}
