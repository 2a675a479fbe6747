// Unsaved input that outlives its view. Memory has all of it; the browser tab's storage has it without secrets, for a reload.
import { useCallback, useEffect, useState } from "react";
import { withoutSecrets } from "./draft-secrets.js";

/**
 * @typedef {{ key: string, draft: any, lost: string[] }} Entry
 * @typedef {{ paths: string[], dismiss: () => void }} Lost The secrets that a reload erased. `LostSecrets` shows them.
 */

const PREFIX = "midships-draft:";
/** @type {Map<string, Entry>} */
const memory = new Map();

/** @type {(key: string, initial: unknown) => Entry} */
function restore(key, initial) {
  let stored;
  try {
    stored = JSON.parse(sessionStorage.getItem(PREFIX + key) ?? "null");
  } catch {
    // The browser forbids storage.
  }
  return memory.get(key) ?? { key, draft: stored?.kept ?? (typeof initial === "function" ? initial() : initial), lost: stored?.omitted ?? [] };
}

/** Whether a reload will bring the draft back. @type {(entry: Entry) => boolean} */
function store({ key, draft, lost }) {
  const { kept, omitted } = withoutSecrets(draft);
  try {
    // An older draft must not return if this one does not fit.
    sessionStorage.removeItem(PREFIX + key);
    sessionStorage.setItem(PREFIX + key, JSON.stringify({ kept, omitted: [...new Set([...lost, ...omitted])] }));
    return true;
  } catch {
    return false;
  }
}

/** Leaves only the stored drafts, as a reload does, so that the next person to sign in sees no secret. */
export function forgetSecrets() {
  memory.clear();
}

/**
 * Like `useState`, for JSON that survives unmounting, a new sign-in and a reload.
 * @template T
 * @param {string} key
 * @param {T | (() => T)} initial
 * @returns {[T, (next: T | ((draft: T) => T)) => void, Lost]}
 */
export function useDraft(key, initial) {
  const [state, setState] = useState(() => restore(key, initial));
  const entry = state.key === key ? state : restore(key, initial);
  if (entry !== state) {
    setState(entry);
  }
  useEffect(() => {
    memory.set(entry.key, entry);
    const listening = new AbortController();
    if (!store(entry)) {
      window.addEventListener("beforeunload", (event) => event.preventDefault(), { signal: listening.signal });
    }
    return () => listening.abort();
  }, [entry]);
  const setDraft = useCallback((/** @type {unknown} */ next) => {
    setState((now) => (now.key === key ? { ...now, draft: typeof next === "function" ? next(now.draft) : next } : now));
  }, [key]);
  return [entry.draft, setDraft, { paths: entry.lost, dismiss: () => setState((now) => ({ ...now, lost: [] })) }];
}
