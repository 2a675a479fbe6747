// What the server tells of again whenever it changes.
import { useEffect, useState } from "react";
import { watch } from "./api.js";

/** The last that was told, when that was, and what is wrong since. */
export function useWatched(path) {
  const [known, setKnown] = useState({});
  useEffect(() => {
    const ending = new AbortController();
    const broken = (problem) => setKnown((before) => ({ ...before, problem }));
    const told = (name, data) => (name === "problem" ? broken({ message: data.detail }) : setKnown({ answer: data, seen: new Date().toISOString() }));
    watch(path, ending.signal, told, broken);
    return () => ending.abort();
  }, [path]);
  return known;
}
