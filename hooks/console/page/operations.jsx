// What operations do and did, from the journal.
import { useContext } from "react";
import { Alert, Box, LinearProgress, Paper, Typography } from "@mui/material";
import { operationNames } from "./chinese-words.js";
import { Rows, when } from "./parts.jsx";
import { Starting } from "./starting.jsx";
import { Language, useStates, useWords } from "./words.js";

/** How far each state of a step is; any other is shown as it is told. */
const marks = { holds: "✓", begun: "▶", failed: "✗", "not begun": "○" };

/** Returns the title of an operation: its name, which commands and logs use too, and its hook phase, if it can be part of an upgrade. */
function useTitles() {
  const state = useStates();
  const language = useContext(Language);
  return ({ operation, phase }) => [
    language !== "en" && operationNames[operation], operation, phase && !["transfer_topic", "switch_over"].includes(operation) && `(${state(phase)})`,
  ].filter(Boolean).join(" ");
}

function Progress({ last }) {
  const counted = last.progress;
  const told = counted ? `${last.why}, ${counted.done} / ${counted.total} ${counted.unit}` : last.why;
  const share = counted?.total > 0 ? (100 * counted.done) / counted.total : undefined;
  return (
    <Box sx={{ my: 2 }}>
      <LinearProgress variant={share === undefined ? "indeterminate" : "determinate"} value={share} aria-label={last.step} />
      <Typography variant="body2">{last.step}: {told}</Typography>
    </Box>
  );
}

function Obstacle({ problem }) {
  return problem ? <Alert severity="error" sx={{ my: 2 }}>{problem.object}: {problem.why}<br />{problem.remedy}</Alert> : null;
}

/** Whether it is known that no Job works on what a journal has open: it has failed, or somebody has stopped or deleted it. */
function isLeft({ jobs, transfers, fullName }, journal, open) {
  const isOfTransfers = ({ name }) => Boolean(transfers) && name === `${fullName}-transfer`;
  const works = (job) => job.state === "Running" && !/-(plan|backup-list|backup-verify|backup-keys)$/.test(job.name) && isOfTransfers(job) === (journal === transfers);
  // A self-healing Job does not resume the plan of an upgrade.
  const mayResume = ({ name }) => open.phase === "repair" || !/-after-\d+$/.test(name);
  return Boolean(jobs) && !jobs.filter(mayResume).some(works);
}

/** What runs or has been left open. */
function Open({ open, isUnattended }) {
  const titleOf = useTitles();
  const word = useWords();
  const state = useStates();
  const language = useContext(Language);
  return (
    <Paper variant="outlined" sx={{ p: 2, mb: 3 }}>
      <Typography variant="subtitle1" component="h3">{titleOf(open)}, {word(open.isReversible ? "reversible" : "forwardOnly")}</Typography>
      {isUnattended && <Alert severity="warning" sx={{ my: 2 }}>{word("left")} {when(open.last?.seen ?? open.made, language)}</Alert>}
      {!isUnattended && open.last && <Progress last={open.last} />}
      <Obstacle problem={open.problem} />
      <Box component="ol" sx={{ listStyle: "none", p: 0, m: 0 }}>
        {open.steps.map((step) => <li key={step.name}><span aria-hidden="true">{marks[step.state] ?? "·"}</span> {step.name}: {state(step.state)}</li>)}
      </Box>
    </Paper>
  );
}

export function Operations({ release, place }) {
  const word = useWords();
  const state = useStates();
  const language = useContext(Language);
  // Topics that were moved because a person asked for it have a journal of their own.
  const journals = [release.operations, release.transfers].filter(Boolean);
  const open = journals.flatMap((journal) => [journal.open, ...journal.alsoOpen].filter(Boolean).map((plan) => ({ journal, plan })));
  const finished = journals.flatMap((journal) => journal.finished).sort((one, other) => Date.parse(other.ended) - Date.parse(one.ended));
  const tasks = journals.flatMap((journal) => journal.tasks);
  const titleOf = useTitles();
  return (
    <>
      {journals.filter((journal) => journal.unreadable).map(({ unreadable }) => <Alert key={unreadable} severity="error">{unreadable}</Alert>)}
      <Typography variant="h6" component="h2">{word("open")}</Typography>
      {open.map(({ journal, plan }) => <Open key={plan.operation} open={plan} isUnattended={isLeft(release, journal, plan)} />)}
      {open.length === 0 && <Typography color="text.secondary" sx={{ mb: 3 }}>{word("noneOpen")}</Typography>}
      <Typography variant="h6" component="h2">{word("finished")}</Typography>
      <Rows label={word("finished")} rows={finished} pageSize={10} keyOf={(past) => past.made + past.operation} columns={[
        [word("operation"), (past) => titleOf(past)],
        [word("state"), (past) => state(past.ending)],
        [word("ended"), (past) => when(past.ended, language)],
        [word("seconds"), (past) => Math.round((new Date(past.ended) - new Date(past.made)) / 1000)],
        [word("problems"), (past) => past.problem && `${past.problem.object}: ${past.problem.why}`],
      ]} />
      {tasks.length > 0 && (
        <Box sx={{ mt: 2 }}>
          <Rows label={word("task")} rows={tasks} keyOf={({ task }) => task} columns={[
            [word("task"), ({ task }) => titleOf({ operation: task })],
            [word("state"), ({ status }) => status],
            [word("asOf"), ({ seen }) => when(seen, language)],
          ]} />
        </Box>
      )}
      <Typography variant="body2" color="text.secondary" sx={{ mt: 1 }}>{word("historyLimit")}</Typography>
      <Starting release={release} place={place} />
    </>
  );
}
