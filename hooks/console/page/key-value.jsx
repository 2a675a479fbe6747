// The value of one Redis key, as text or as a table.
import { useContext } from "react";
import { Alert, Box, Paper, Typography } from "@mui/material";
import { order } from "./api.js";
import { escaped, joined, readable } from "./bytes.js";
import { More, distinct, usePages } from "./pages.jsx";
import { Rows } from "./parts.jsx";
import { bytes, duration } from "./units.js";
import { Language, useWords } from "./words.js";

/** @typedef {import("./bytes.js").Bytes} Bytes */

const ROWS = 8;
const TEXT = /** @type {const} */ ({ m: 0, fontFamily: "monospace", whiteSpace: "pre-wrap", overflowWrap: "anywhere", overflow: "auto" });

/** The column titles of each kind of collection, and the cells of an element. @type {Record<string, [string[], (element: any, index: number) => string[]]>} */
const COLLECTIONS = {
  hash: [["field", "value"], ({ field, value }) => [escaped(field), readable(value)]],
  list: [["index", "value"], (element, index) => [String(index), readable(element)]],
  set: [["member"], (member) => [readable(member)]],
  sortedSet: [["member", "score"], ({ member, score }) => [readable(member), score]],
  stream: [["ID", "value"], ({ id, fields }) => [id, fields.map((/** @type {Record<string, Bytes>} */ one) => `${escaped(one.field)}: ${readable(one.value)}`).join("\n")]],
};

/** @param {{ paged: import("./pages.jsx").Paged, length: number }} props */
function Content({ paged, length }) {
  const word = useWords();
  const [kind] = Object.keys(paged.pages[0].content);
  const parts = paged.pages.flatMap((page) => page.content?.[kind] ?? []);
  if (kind === "string") {
    const whole = joined(parts, Boolean(paged.next));
    const text = readable(whole.bytes);
    return (
      <>
        <More paged={paged}>{word("moreBytes", { count: whole.length, of: length })}</More>
        {text !== whole.bytes && <Typography variant="caption" color="text.secondary">{word("binaryValue")}</Typography>}
        <Box component="pre" tabIndex={0} sx={{ ...TEXT, p: 1, maxHeight: "45vh", bgcolor: "action.hover" }}>{text}</Box>
      </>
    );
  }
  const [titles, cellsOf] = COLLECTIONS[kind];
  const all = parts.map((element, index) => ({ id: JSON.stringify(kind === "list" ? index : element.field ?? element), cells: cellsOf(element, index) }));
  const rows = distinct(all, ({ id }) => id);
  /** @typedef {(typeof rows)[number]} Row */
  const cell = (/** @type {string} */ text) => <Box tabIndex={text.length > 200 ? 0 : undefined} sx={{ ...TEXT, minWidth: 60, maxHeight: text.length > 200 ? 160 : undefined }}>{text}</Box>;
  return (
    <>
      <More paged={paged}>{word("moreElements", { count: rows.length, of: length })}</More>
      <Rows label={word("value")} rows={rows} pageSize={ROWS} keyOf={(/** @type {Row} */ { id }) => id}
        columns={titles.map((title, column) => [word(title), (/** @type {Row} */ { cells }) => cell(cells[column])])} />
    </>
  );
}

/** Brings the value into view where it is below the list, as on a phone. @param {HTMLElement | null} element */
function reveal(element) {
  element?.scrollIntoView({ block: "nearest" });
}

/** `name` is the escaped key. @param {{ place: string, name: string, database: number }} props */
export function KeyValue({ place, name, database }) {
  const word = useWords();
  const language = useContext(Language);
  const paged = usePages((cursor = "0") => order(`${place}/value`, { key: name, database, cursor }));
  const { type, server, content, length, encoding, memoryBytes, timeLeftMilliseconds: left } = paged.pages[0] ?? {};
  const facts = type && [
    `${word("queueType")}: ${type}`,
    length !== null && `${word("length")}: ${length}`,
    `TTL: ${left === null ? word("noExpiry") : duration(left / 1000, language)}`,
    memoryBytes !== null && `${word("memory")}: ${bytes(memoryBytes)}`,
    encoding && `${word("encoding")}: ${encoding}`,
  ];
  const isAbsent = server && !type && paged.pages[0].problems[0]?.why === "does not exist";
  return (
    <Paper ref={reveal} variant="outlined" component="section" id="value" aria-label={word("value")} sx={{ p: 2, position: "sticky", top: 8 }}>
      <Typography variant="subtitle1" component="h2" tabIndex={0} sx={{ ...TEXT, maxHeight: 100 }}>{name || word("emptyKey")}</Typography>
      {facts && <Typography variant="body2" color="text.secondary" sx={{ mb: 1 }}>{facts.filter(Boolean).join(" · ")}</Typography>}
      {content && <Content paged={paged} length={length} />}
      {!content && !isAbsent && <More paged={paged}>{null}</More>}
      {isAbsent && <Alert severity="info">{word("noSuchKey", { database })}</Alert>}
      {type && !content && paged.pages[0].problems.length === 0 && <Alert severity="info">{word("moduleValue")}</Alert>}
    </Paper>
  );
}
