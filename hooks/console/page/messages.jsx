// RocketMQ message search, and the dead letters of a group with their resend.
import { useContext, useState } from "react";
import {
  Alert, Autocomplete, Box, Button, Checkbox, Dialog, DialogActions, DialogContent, DialogContentText, DialogTitle, FormControlLabel,
  MenuItem, TextField, Typography,
} from "@mui/material";
import { StartedJob } from "./actions.jsx";
import { ask, order } from "./api.js";
import { withNext } from "./message-pages.js";
import { More, distinct, usePages } from "./pages.jsx";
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
    <Autocomplete freeSolo disableClearable size="small" options={[...names]} sx={{ minWidth: 260 }}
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

/**
 * The pages of a list of messages. The broker's index of keys and IDs returns its newest matches, so such a search has no next page.
 * @type {(path: string, query: URLSearchParams) => import("./pages.jsx").Paged}
 */
function useMessages(path, query) {
  return usePages(async (since) => {
    const page = await ask(`${path}?${new URLSearchParams({ ...Object.fromEntries(query), limit: "200", ...(since && { since }) })}`, {});
    return query.has("key") || query.has("id") ? page : withNext(page);
  });
}

/** @param {{ paged: import("./pages.jsx").Paged }} props */
function MessageTable({ paged }) {
  const word = useWords();
  const language = useContext(Language);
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
  const keyOf = (/** @type {Message} */ message) => `${message.topic}/${place(message)}`;
  const messages = distinct(paged.pages.flatMap((page) => page.messages), keyOf);
  const shown = columns.filter(([name]) => messages.some((message) => name in message));
  return (
    <>
      <More paged={paged}>{word("oldestMessages", { count: messages.length })}</More>
      {paged.pages.at(-1)?.isCutOff && !paged.next && <Alert severity="info" sx={{ mb: 1 }}>{word("moreMessages")}</Alert>}
      {paged.pages.map(({ skipped }) => skipped && <Alert key={skipped} severity="warning" sx={{ mb: 1 }}>{word("skippedMessages", { time: skipped })}</Alert>)}
      {paged.pages.length > 0 && <Rows label={word("messages")} rows={messages} keyOf={keyOf} columns={shown.map(([name, show]) => [word(`message.${name}`), show])} />}
    </>
  );
}

/** @param {{ place: string, query: URLSearchParams }} props */
function Matches({ place, query }) {
  return <MessageTable paged={useMessages(`${place}/messages`, query)} />;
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
      {search && <Matches key={search.time} place={place} query={search.query} />}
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
        <DialogContentText sx={{ mb: 2 }}>{word("resendHelp", { count })}</DialogContentText>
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

/** @param {{ place: string, query: URLSearchParams, isBusy: boolean, onResend: (group: string) => void }} props */
function Letters({ place, query, isBusy, onResend }) {
  const word = useWords();
  const paged = useMessages(`${place}/dead-letters`, query);
  const answer = paged.pages.at(-1);
  return (
    <>
      {answer && (
        <Box sx={FORM}>
          <Typography>{answer.group} · {word("lettersWaiting")}: {answer.waiting} · {word("consumption.resent")}: {answer.resent}</Typography>
          <Button variant="outlined" disabled={answer.waiting === 0 || isBusy} onClick={() => onResend(answer.group)}>{word("resend")}</Button>
        </Box>
      )}
      <MessageTable paged={paged} />
    </>
  );
}

/** @param {{ release: import("./actions.jsx").Release, place: string, query: URLSearchParams }} props */
function GroupLetters({ release, place, query }) {
  const word = useWords();
  const [step, setStep] = useState(/** @type {{ isBusy?: boolean, preview?: Preview, job?: string, warning?: string, problem?: Error }} */ ({}));
  const state = release.jobs?.find(({ name }) => name === step.job)?.state;
  const advance = (/** @type {Promise<object>} */ request) => {
    setStep({ isBusy: true });
    request.then(setStep, (error) => setStep({ problem: error }));
  };
  const preview = (/** @type {string} */ group) => advance(ask(`${place}/resend?${new URLSearchParams({ group })}`, {}).then((found) => ({ preview: found })));
  return (
    <>
      {step.preview && <ResendDialog preview={step.preview} onCancel={() => setStep({})} onConfirm={() => advance(order(`${place}/resend`, step.preview?.details))} />}
      <Wrong problem={step.problem} />
      {step.warning && <Alert severity="warning" sx={{ my: 2 }}>{word("noEvent")} {step.warning}</Alert>}
      <StartedJob release={release} name={step.job} />
      <Letters key={state} place={place} query={query} isBusy={step.isBusy || state === "Running"} onResend={preview} />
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
