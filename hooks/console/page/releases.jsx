// The list of releases, renewed every few seconds.
import { useContext, useEffect, useState } from "react";
import { Box, Button, Link, TextField, Typography } from "@mui/material";
import { ask } from "./api.js";
import { prefixOf } from "./clusters.js";
import { Health, Missing, Rows, Wrong } from "./parts.jsx";
import { Language, useWords } from "./words.js";

const RENEWED_EVERY = 5000;
const CHECKED_EVERY = 30_000;

/**
 * Polls a path, if there is one, while the view is open, and at once when `trigger` changes. The last response is kept when a request
 * fails. `every` is a pause in milliseconds, or a function that chooses one for a response.
 * @returns {{ answer?: any, seen?: string, problem?: Error }}
 */
export function useRenewed(path, every, trigger) {
  const [found, setFound] = useState({});
  useEffect(() => {
    const ending = new AbortController();
    let timer;
    const renew = async () => {
      let answer;
      try {
        answer = await ask(path, { signal: ending.signal });
        setFound({ path, answer, seen: new Date().toISOString() });
      } catch (problem) {
        if (ending.signal.aborted) {
          return;
        }
        setFound((before) => ({ ...(before.path === path && before), path, problem }));
      }
      if (!ending.signal.aborted && every) {
        timer = setTimeout(renew, typeof every === "function" ? every(answer) : every);
      }
    };
    if (path) {
      renew();
    }
    return () => {
      ending.abort();
      clearTimeout(timer);
    };
  }, [path, every, trigger]);
  return found.path === path ? found : {};
}

// The states that only the slower check can tell apart.
const refinements = { Serving: "Degraded", Degraded: "Stopped" };

/** The fast list, with the last result from the servers where Kubernetes still reports the same state. */
export function confirmed(releases, checked) {
  const key = ({ namespace, fullName, pods }) => JSON.stringify([namespace, fullName, pods]);
  const results = new Map(checked.map((release) => [key(release), release]));
  return releases.map((release) => {
    const result = results.get(key(release));
    return result && (result.health === release.health || result.health === refinements[release.health]) ? result : release;
  });
}

/** The page address of a release. */
export const addressOf = ({ cluster, namespace, fullName }) => `#/${cluster ? prefixOf(cluster) : ""}${namespace}/${fullName}`;

/** Whether some fields together contain every word of a search. */
export function matches(search, fields) {
  const text = fields.join(" ").toLowerCase();
  return search.toLowerCase().split(" ").every((part) => text.includes(part));
}

/** The title of a list, with its search field. */
export function Heading({ title, search, onSearch }) {
  const word = useWords();
  return (
    <Box sx={{ display: "flex", flexWrap: "wrap", gap: 2, alignItems: "center", mb: 2 }}>
      <Typography variant="h5" component="h1" sx={{ flexGrow: 1 }}>{title}</Typography>
      <TextField type="search" size="small" label={word("search")} value={search} onChange={(event) => onSearch(event.target.value)} />
      <Button variant="contained" href="#/_new">{word("newRelease")}</Button>
    </Box>
  );
}

/**
 * Releases in pages. `where` are further columns after the name, and `more` before the details.
 * @param {{ releases: any[], where?: any[], more?: any[] }} props
 */
export function ReleaseTable({ releases, where = [], more = [] }) {
  const word = useWords();
  const language = useContext(Language);
  return (
    <Rows
      label={word("releases")}
      rows={releases}
      keyOf={addressOf}
      onChoose={(release) => { window.location.hash = addressOf(release); }}
      columns={[
        [word("name"), (release) => <Link href={addressOf(release)} onClick={(event) => event.stopPropagation()}>{release.name}</Link>],
        ...where,
        [word("namespace"), (release) => release.namespace],
        [word("chart"), (release) => release.chart],
        [word("health"), (release) => <Health health={release.health} />],
        [word("pods"), ({ pods }) => (pods ? `${pods.ready}/${pods.wanted}` : "–")],
        ...more,
        [word("healthDetails"), ({ cause, causeZh, pending, source, pods }) => [
          cause && (language === "en" ? cause : causeZh), ...pending.map((id) => word(id)), pods && source === "Kubernetes" && word("fromObjects"),
        ].filter(Boolean).join("; ")],
      ]}
    />
  );
}

export function Releases() {
  const word = useWords();
  const { answer, seen, problem } = useRenewed("releases", RENEWED_EVERY);
  const { answer: checked, problem: isUnchecked } = useRenewed("releases?check=true", CHECKED_EVERY);
  const [search, setSearch] = useState("");
  const releases = confirmed(answer?.releases ?? [], (!isUnchecked && checked?.releases) || [])
    .filter(({ namespace, name, chart, health }) => matches(search, [namespace, name, chart, health, word(health)]));
  return (
    <>
      <Heading title={word("releases")} search={search} onSearch={setSearch} />
      <Wrong problem={problem} seen={seen} />
      <Missing unknown={answer?.unknown} />
      {answer && <ReleaseTable releases={releases} />}
    </>
  );
}
