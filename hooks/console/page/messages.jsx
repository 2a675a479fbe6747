// RocketMQ message search, and the dead letters of a group with their resend.
import { useContext, useState } from "react";
import {
  Alert, Autocomplete, Box, Button, Checkbox, Dialog, DialogActions, DialogContent, DialogContentText, DialogTitle, FormControlLabel, LinearProgress,
  MenuItem, TextField, Typography,
} from "@mui/material";
import { StartedJob } from "./actions.jsx";
import { ask, order } from "./api.js";
import { Problems } from "./data.jsx";
import { Rows, Wrong, when } from "./parts.jsx";
import { useRenewed } from "./releases.jsx";
import { Language, useWords } from "./words.js";

/**
 * @typedef {{ id: string, topic: string, broker: string, queue: number, offset: number, stored: string, tag: string, keys: string,
 *   groups?: Record<string, string>, body?: string, isBodyCut?: boolean, properties?: Record<string, string> }} Message
 * @typedef {{ broker: string, queue: number, start: number, end: number, retryTopics: string[] }} Span
 * @typedef {{ count: number, details: { group: string, queues: Span[] } }} Preview
 */

const FORM = { display: "flex", flexWrap: "wrap", alignItems: "center", gap: 2, mb: 2 };

/** A text field that suggests the release's topics or groups. @param {{ place: string, name: "topic" | "group", required: boolean }} props */
function NameField({ place, name, required }) {
  const word = useWords();
  const { answer } = useRenewed(`${place}/${name}s`, 0, undefined);
  const names = new Set((answer?.[`${name}s`] ?? []).map((/** @type {Record<string, string>} */ row) => row[name]));
  return (
    <Autocomplete freeSolo size="small" options={[...names]} sx={{ minWidth: 260 }}
      renderInput={(input) => <TextField {...input} name={name} label={word(name)} required={required} />} />
  );
}

/** The fields of a form that are filled in, as a query. @param {import("react").FormEvent} event */
function queryOf(event) {
  event.preventDefault();
  const fields = [...new FormData(/** @type {HTMLFormElement} */ (event.currentTarget))].map(([name, value]) => [name, String(value).trim()]);
  const zoned = (/** @type {string[]} */ [name, value]) => [name, ["since", "until"].includes(name) ? new Date(value).toISOString() : value];
  return new URLSearchParams(fields.filter(([, value]) => value).map(zoned));
}

function Submit() {
  const word = useWords();
  return (
    <>
      <FormControlLabel control={<Checkbox name="body" value="true" />} label={word("showBodies")} />
      <Button type="submit" variant="contained">{word("find")}</Button>
    </>
  );
}

/** @param {{ answer?: { messages: Message[], problems: object[] }, problem?: Error }} props */
function MessageTable({ answer, problem }) {
  const word = useWords();
  const language = useContext(Language);
  if (problem || !answer) {
    return problem ? <Wrong problem={problem} /> : <LinearProgress aria-label={word("messages")} />;
  }
  const place = (/** @type {Message} */ { broker, queue, offset }) => `${broker}/${queue}/${offset}`;
  /** @type {[keyof Message, (message: Message) => import("react").ReactNode][]} */
  const columns = [
    ["stored", ({ stored }) => <span title={stored}>{when(stored, language)}</span>],
    ["id", ({ id }) => <Box sx={{ overflowWrap: "anywhere", minWidth: 140 }}>{id}</Box>],
    ["topic", ({ topic }) => topic],
    ["tag", ({ tag }) => tag],
    ["keys", ({ keys }) => keys],
    ["offset", place],
    ["groups", ({ groups = {} }) => Object.entries(groups).map(([group, state]) => <div key={group}>{group}: {word(`consumption.${state}`)}</div>)],
    ["body", ({ body, isBodyCut, properties = {} }) => (
      <Box tabIndex={0} sx={{ minWidth: 240, maxHeight: 200, overflow: "auto", overflowWrap: "anywhere" }}>
        <code>{body}</code>{isBodyCut && word("bodyCut")}
        <details><summary>{word("properties")}</summary>{Object.entries(properties).map(([name, value]) => <div key={name}>{name}: {value}</div>)}</details>
      </Box>
    )],
  ];
  const shown = columns.filter(([name]) => answer.messages.some((message) => name in message));
  return (
    <>
      <Problems problems={answer.problems} />
      <Rows label={word("messages")} rows={answer.messages} keyOf={(/** @type {Message} */ message) => `${message.topic}/${place(message)}`}
        columns={shown.map(([name, show]) => [word(`message.${name}`), show])} />
    </>
  );
}

/** @param {{ path: string }} props */
function Matches({ path }) {
  const word = useWords();
  const { answer, problem } = useRenewed(path, 0, undefined);
  return <><MessageTable answer={answer} problem={problem} />{answer?.isCutOff && <Alert severity="info" sx={{ my: 2 }}>{word("moreMessages")}</Alert>}</>;
}

/** @param {{ place: string }} props */
export function Messages({ place }) {
  const word = useWords();
  const [by, setBy] = useState("key");
  const [search, setSearch] = useState(/** @type {{ query: URLSearchParams, time: number } | undefined} */ (undefined));
  return (
    <>
      <Box component="form" onSubmit={(event) => setSearch({ query: queryOf(event), time: event.timeStamp })} sx={FORM}>
        <TextField select size="small" label={word("searchBy")} value={by} onChange={({ target }) => setBy(target.value)} sx={{ minWidth: 140 }}>
          {["key", "id", "time"].map((name) => <MenuItem key={name} value={name}>{word(`by.${name}`)}</MenuItem>)}
        </TextField>
        {by !== "time" && <TextField key={by} required size="small" name={by} label={word(`by.${by}`)} />}
        <NameField place={place} name="topic" required={by === "time"} />
        {["since", "until"].map((name) => (
          <TextField key={name} size="small" type="datetime-local" name={name} label={word(name)} required={by === "time" && name === "since"}
            slotProps={{ inputLabel: { shrink: true }, htmlInput: { max: "9999-12-31T23:59" } }} />
        ))}
        <Submit />
      </Box>
      {search && <Matches key={search.time} path={`${place}/messages?${search.query}`} />}
    </>
  );
}

/** @param {{ preview: Preview, onCancel: () => void, onConfirm: () => void }} props */
function ResendDialog({ preview: { count, details }, onCancel, onConfirm }) {
  const word = useWords();
  return (
    <Dialog open onClose={onCancel} aria-labelledby="resend">
      <DialogTitle id="resend">{word("resend")}: {details.group}</DialogTitle>
      <DialogContent>
        <DialogContentText sx={{ mb: 2 }}>{word("resendHelp").replace("{count}", String(count))}</DialogContentText>
        <Rows label={word("deadLetters")} rows={details.queues} keyOf={(/** @type {Span} */ { broker, queue }) => `${broker}/${queue}`}
          columns={[
            ["Broker", (/** @type {Span} */ { broker }) => broker],
            [word("deadLetters"), (/** @type {Span} */ { start, end }) => end - start],
            [word("retryTopics"), (/** @type {Span} */ { retryTopics }) => retryTopics.join(", ")],
          ]} />
      </DialogContent>
      <DialogActions>
        <Button onClick={onCancel}>{word("no")}</Button>
        <Button onClick={onConfirm} variant="contained" disabled={count === 0}>{word("yes")}</Button>
      </DialogActions>
    </Dialog>
  );
}

/** @param {{ release: import("./actions.jsx").Release, place: string, query: URLSearchParams }} props */
function GroupLetters({ release, place, query }) {
  const word = useWords();
  const [step, setStep] = useState(/** @type {{ isBusy?: boolean, preview?: Preview, job?: string, warning?: string, problem?: Error }} */ ({}));
  const state = release.jobs?.find(({ name }) => name === step.job)?.state;
  const { answer, problem } = useRenewed(`${place}/dead-letters?${query}`, 0, state);
  const advance = (/** @type {Promise<object>} */ request) => {
    setStep({ isBusy: true });
    request.then(setStep, (error) => setStep({ problem: error }));
  };
  const preview = () => advance(ask(`${place}/resend?${new URLSearchParams({ group: answer.group })}`, {}).then((found) => ({ preview: found })));
  return (
    <>
      {answer && (
        <Box sx={FORM}>
          <Typography>{answer.group} · {word("lettersWaiting")}: {answer.waiting} · {word("consumption.resent")}: {answer.resent}</Typography>
          <Button variant="outlined" disabled={answer.waiting === 0 || step.isBusy || state === "Running"} onClick={preview}>{word("resend")}</Button>
        </Box>
      )}
      {step.preview && <ResendDialog preview={step.preview} onCancel={() => setStep({})} onConfirm={() => advance(order(`${place}/resend`, step.preview?.details))} />}
      <Wrong problem={step.problem} />
      {step.warning && <Alert severity="warning" sx={{ my: 2 }}>{word("noEvent")} {step.warning}</Alert>}
      <StartedJob release={release} name={step.job} />
      <MessageTable answer={answer} problem={problem} />
      {answer?.messages.length > 0 && answer.waiting > answer.messages.length && <Alert severity="info" sx={{ my: 2 }}>{word("oldestLetters")}</Alert>}
    </>
  );
}

/** @param {{ release: import("./actions.jsx").Release, place: string }} props */
export function DeadLetters({ release, place }) {
  const [search, setSearch] = useState(/** @type {{ query: URLSearchParams, time: number } | undefined} */ (undefined));
  return (
    <>
      <Box component="form" onSubmit={(event) => setSearch({ query: queryOf(event), time: event.timeStamp })} sx={FORM}>
        <NameField place={place} name="group" required />
        <Submit />
      </Box>
      {search && <GroupLetters key={search.time} release={release} place={place} query={search.query} />}
    </>
  );
}
