// The RocketMQ tabs Topics and Consumer groups: a list with a search field, and the details of one entry.
import { useState } from "react";
import { Button, Dialog, DialogActions, DialogContent, DialogTitle, LinearProgress, Link, TextField } from "@mui/material";
import { Problems, Wrong } from "./parts.jsx";
import { matches, useRenewed } from "./releases.jsx";
import { Table } from "./table.jsx";
import { useWords } from "./words.js";

/** @typedef {import("./table.jsx").Row} Row */

/** Polls a path, and shows its response by `children`. @param {{ path: string, children: (answer: any) => import("react").ReactNode }} props */
function Polled({ path, children }) {
  const word = useWords();
  const { answer, seen, problem } = useRenewed(path, 10_000, undefined);
  return (
    <>
      <Wrong problem={problem} seen={seen} />
      {!answer && !problem && <LinearProgress aria-label={word("load")} />}
      <Problems problems={answer?.problems} />
      {answer && children(answer)}
    </>
  );
}

/**
 * The first column names an entry.
 * @param {{ place: string, name: string, columns: string[], cells: Record<string, (row: Row) => import("react").ReactNode>,
 *   details: (row: Row) => import("react").ReactNode }} props
 */
function Listing({ place, name, columns, cells, details }) {
  const word = useWords();
  const [search, setSearch] = useState("");
  const [chosen, setChosen] = useState("");
  const [field] = columns;
  const link = (/** @type {Row} */ row) => <Link component="button" underline="hover" sx={{ textAlign: "left", overflowWrap: "anywhere" }}>{row[field]}</Link>;
  const show = (/** @type {Row[]} */ rows) => {
    const opened = rows.find((row) => row[field] === chosen);
    return (
      <>
        <Table name={name} rows={rows.filter((row) => matches(search, [row[field]]))} columns={columns} cells={{ ...cells, [field]: link }}
          onChoose={(row) => setChosen(row[field])} />
        {opened && (
          <Dialog open fullWidth maxWidth="lg" onClose={() => setChosen("")} aria-labelledby="entry">
            <DialogTitle id="entry" sx={{ overflowWrap: "anywhere" }}>{chosen}</DialogTitle>
            <DialogContent>{details(opened)}</DialogContent>
            <DialogActions><Button onClick={() => setChosen("")}>{word("closeDetails")}</Button></DialogActions>
          </Dialog>
        )}
      </>
    );
  };
  return (
    <>
      <TextField type="search" label={word("search")} value={search} onChange={({ target }) => setSearch(target.value)} />
      <Polled path={`${place}/${name}`}>{(answer) => show(answer[name])}</Polled>
    </>
  );
}

/** Adds up a field of a topic over its brokers. @type {(field: string) => (topic: Row) => number} */
const total = (field) => ({ brokers }) => brokers.reduce((/** @type {number} */ sum, /** @type {Row} */ broker) => sum + broker[field], 0);
const brokerNames = (/** @type {Row} */ { brokers }) => brokers.map((/** @type {Row} */ { broker }) => broker).join(", ");

/** @param {{ place: string }} props */
export function Topics({ place }) {
  return (
    <Listing place={place} name="topics" columns={["topic", "messages", "readQueues", "writeQueues", "brokers"]}
      cells={{ readQueues: total("readQueues"), writeQueues: total("writeQueues"), brokers: brokerNames }}
      details={({ brokers }) => (
        <Table name="brokers" rows={brokers} columns={["broker", "readQueues", "writeQueues", "permission", "order", "attributes", "messages", "updated"]} />
      )} />
  );
}

/** @param {{ place: string }} props */
export function Groups({ place }) {
  const offsets = ["topic", "broker", "queue", "minimumOffset", "brokerOffset", "consumerOffset", "lag", "consumed"];
  return (
    <Listing place={place} name="groups" columns={["group", "members", "lag", "type", "model", "subscriptions", "brokers"]}
      cells={{ members: ({ members }) => members.length, brokers: brokerNames }}
      details={({ group, members, brokers }) => (
        <>
          <Polled path={`${place}/offsets?${new URLSearchParams({ group })}`}>
            {({ queues }) => <Table hasTitle name="queues" rows={queues} columns={offsets} />}
          </Polled>
          <Table hasTitle name="members" rows={members} columns={["id", "address", "language", "version"]} />
          <Table hasTitle name="brokers" rows={brokers} columns={["broker", "configured", "consumeEnabled", "offsets"]} />
        </>
      )} />
  );
}
