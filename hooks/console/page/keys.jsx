// The Keys tab: searches a Redis database, and opens a key beside the list.
import { useContext, useState } from "react";
import { Box, Button, Link, MenuItem, TextField, Typography } from "@mui/material";
import { ask } from "./api.js";
import { escaped } from "./bytes.js";
import { KeyValue } from "./key-value.jsx";
import { More, distinct, usePages } from "./pages.jsx";
import { Rows } from "./parts.jsx";
import { duration } from "./units.js";
import { Language, useWords } from "./words.js";

/** @typedef {{ name: string, type: string, timeLeftMilliseconds: number | null }} Key */

const ROWS = 10;

/**
 * @param {{ place: string, pattern: string, database: string, chosen?: string, onChoose: (name: string) => void,
 *   onDatabases: (keys: Record<string, number>) => void }} props
 */
function KeyList({ place, pattern, database, chosen, onChoose, onDatabases }) {
  const word = useWords();
  const language = useContext(Language);
  const paged = usePages(async (cursor = "0") => {
    const page = await ask(`${place}/keys?${new URLSearchParams({ pattern, database, cursor })}`, {});
    onDatabases(page.databases);
    return { ...page, keys: page.keys.map((/** @type {{ key: string }} */ key) => ({ ...key, name: escaped(key.key) })) };
  });
  /** @type {Key[]} */
  const keys = distinct(paged.pages.flatMap((page) => page.keys), ({ name }) => name).sort((one, other) => (one.name < other.name ? -1 : 1));
  const { keys: scanned, of } = paged.pages.at(-1)?.looked ?? {};
  /** @type {[string, (key: Key) => import("react").ReactNode][]} */
  const columns = [
    [word("keys"), ({ name }) => (
      <Link component="button" underline="hover" noWrap title={name} sx={{ display: "block", maxWidth: "min(360px, 45vw)", fontFamily: "monospace", whiteSpace: "pre" }}>
        {name || word("emptyKey")}
      </Link>
    )],
    [word("queueType"), ({ type }) => type],
    ["TTL", ({ timeLeftMilliseconds: left }) => (left === null ? "–" : duration(left / 1000, language))],
  ];
  return (
    <>
      <More paged={paged}>{word("moreKeys", { count: keys.length, scanned, of })}</More>
      {paged.pages.length > 0 && (keys.length > 0 || !paged.next) && (
        <Rows label={word("keys")} rows={keys} columns={columns} pageSize={ROWS} keyOf={(/** @type {Key} */ { name }) => name}
          chosen={chosen} onChoose={(/** @type {Key} */ { name }) => onChoose(name)} />
      )}
    </>
  );
}

/** @param {{ place: string }} props */
export function Keys({ place }) {
  const word = useWords();
  const [text, setText] = useState("*");
  const [search, setSearch] = useState({ pattern: "*", database: "0", number: 0 });
  const [databases, setDatabases] = useState(/** @type {Record<string, number>} */ ({}));
  const [opened, setOpened] = useState(/** @type {{ name?: string, number: number }} */ ({ number: 0 }));
  const open = (/** @type {string | undefined} */ name) => setOpened({ name, number: opened.number + 1 });
  const find = (/** @type {string} */ database) => {
    setSearch({ pattern: text || "*", database, number: search.number + 1 });
    open(undefined);
  };
  const submit = (/** @type {import("react").FormEvent} */ event) => {
    event.preventDefault();
    find(search.database);
  };
  return (
    <>
      <Box component="form" onSubmit={submit} sx={{ display: "flex", flexWrap: "wrap", alignItems: "center", gap: 2, mb: 2 }}>
        <TextField select label={word("database")} value={search.database} onChange={({ target }) => find(target.value)} sx={{ minWidth: 160 }}>
          {Object.entries({ 0: 0, [search.database]: 0, ...databases }).map(([number, count]) => (
            <MenuItem key={number} value={number}>{word("databaseKeys", { number, count })}</MenuItem>
          ))}
        </TextField>
        <TextField label={word("pattern")} value={text} onChange={({ target }) => setText(target.value)} sx={{ minWidth: 260 }} />
        <Button type="submit" variant="contained">{word("find")}</Button>
        <Button variant="outlined" onClick={() => open(text)}>{word("openKey")}</Button>
        <Typography variant="body2" color="text.secondary">{word("escapeHelp")}</Typography>
      </Box>
      <Box sx={{ display: "grid", gridTemplateColumns: { xs: "minmax(0, 1fr)", md: "minmax(0, 6fr) minmax(0, 7fr)" }, gap: 2, alignItems: "start" }}>
        <div><KeyList key={search.number} place={place} {...search} chosen={opened.name} onChoose={open} onDatabases={setDatabases} /></div>
        {opened.name === undefined
          ? <Typography color="text.secondary" sx={{ p: 2 }}>{word("chooseKey")}</Typography>
          : <KeyValue key={opened.number} place={place} name={opened.name} database={Number(search.database)} />}
      </Box>
    </>
  );
}
