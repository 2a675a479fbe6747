// Logs of the containers of a release.
import { useEffect, useRef, useState } from "react";
import { Box, Button, Checkbox, FormControlLabel, MenuItem, Paper, TextField } from "@mui/material";
import { ask, download, read, save, watch } from "./api.js";
import { Wrong } from "./parts.jsx";
import { useWords } from "./words.js";

/** How many letters are kept: a log that is followed for days must not fill the browser. */
const MOST = 2_000_000;
/** The log before the last restart, beside the names of files that were rotated. */
const PREVIOUS = "previous";

/** The files of a container that its node has rotated away, and whether one may see them. */
function useRotated(place) {
  const [files, setFiles] = useState([]);
  const [isRefused, setIsRefused] = useState(false);
  useEffect(() => {
    const ending = new AbortController();
    const take = (found, refused) => {
      if (!ending.signal.aborted) {
        setFiles(found);
        setIsRefused(refused);
      }
    };
    take([], false);
    if (place) {
      ask(place, { signal: ending.signal }).then((answer) => take(answer.files, false), (problem) => take([], problem.status === 403));
    }
    return () => ending.abort();
  }, [place]);
  return [files, isRefused];
}

export function Logs({ release, place }) {
  const word = useWords();
  // Servers first: pods of operations come and go.
  const pods = [...(release.pods ?? [])].sort((one, other) => (one.component === "hook") - (other.component === "hook"));
  const there = pods.flatMap((pod) => pod.containers.map((container) => `${pod.name}/${container}`));
  const [wanted, setWanted] = useState(there[0] ?? "");
  const chosen = wanted || there[0] || "";
  // One whose pod is being replaced comes back.
  const containers = there.includes(chosen) || !chosen ? there : [chosen, ...there];
  const [isFollowed, setIsFollowed] = useState(true);
  const [part, setPart] = useState("");
  const [filter, setFilter] = useState("");
  const [text, setText] = useState("");
  const [problem, setProblem] = useState();
  const end = useRef(null);
  const [pod, container] = chosen.split("/");
  const ofPod = `namespaces/${release.namespace}/pods/${pod}`;
  const older = `${ofPod}/rotated-logs/${container}`;
  const [rotated, isRefused] = useRotated(chosen && older);
  useEffect(() => {
    if (!chosen) {
      return undefined;
    }
    const ending = new AbortController();
    const goesOn = isFollowed && !part;
    const query = new URLSearchParams({ container, previous: part === PREVIOUS, follow: goesOn });
    const log = part && part !== PREVIOUS ? `${older}/${part}` : `${ofPod}/log?${query}`;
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
    // Files are those of one container.
    setPart("");
  };
  const keep = () => save(new Blob([text], { type: "text/plain" }), `${chosen.replace("/", "-")}.log`);
  const keepAll = () => download(`${place}/logs`, `${release.fullName}.tar.gz`).catch(setProblem);
  return (
    <>
      <Box sx={{ display: "flex", flexWrap: "wrap", gap: 2, alignItems: "center", mb: 2 }}>
        <TextField select size="small" label={word("container")} value={chosen} onChange={(event) => choose(event.target.value)} sx={{ minWidth: 260 }}>
          {containers.map((name) => <MenuItem key={name} value={name}>{name}</MenuItem>)}
        </TextField>
        <TextField select size="small" label={word("part")} value={part} onChange={(event) => setPart(event.target.value)} sx={{ minWidth: 220 }}
          helperText={isRefused && word("rotatedRefused")} slotProps={{ select: { displayEmpty: true }, inputLabel: { shrink: true } }}>
          <MenuItem value="">{word("written")}</MenuItem>
          <MenuItem value={PREVIOUS}>{word("previous")}</MenuItem>
          {rotated.map((name) => <MenuItem key={name} value={name}>{name}</MenuItem>)}
        </TextField>
        <TextField size="small" label={word("filter")} value={filter} onChange={(event) => setFilter(event.target.value)} />
        <FormControlLabel control={<Checkbox checked={isFollowed} onChange={(_, checked) => setIsFollowed(checked)} />} label={word("followLog")} />
        <Button onClick={keep} disabled={!text}>{word("download")}</Button>
        <Button onClick={keepAll}>{word("downloadAll")}</Button>
      </Box>
      <Wrong problem={problem} />
      <Paper ref={end} variant="outlined" component="pre" id="log" tabIndex={0} aria-label={word("logs")}
        sx={{ p: 1.5, m: 0, height: "60vh", overflow: "auto", fontSize: 12, whiteSpace: "pre-wrap", overflowWrap: "anywhere" }}>{shown}</Paper>
    </>
  );
}
