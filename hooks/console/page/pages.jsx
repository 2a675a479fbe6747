// Lists that the API returns page by page, with the notice that more is left.
import { useEffect, useState } from "react";
import { Alert, Button, LinearProgress } from "@mui/material";
import { Problems, Wrong } from "./parts.jsx";
import { useWords } from "./words.js";

/** @typedef {{ pages: any[], next?: string, isLoading?: boolean, problem?: Error, more: () => void }} Paged */

/**
 * Loads the first page, and on `more` the one at the last page's `next`. For another search, give the component a new key.
 * @type {(load: (cursor: string | undefined) => Promise<object>) => Paged}
 */
export function usePages(load) {
  const [state, setState] = useState(/** @type {Omit<Paged, "more">} */ ({ pages: [], isLoading: true }));
  const { pages } = state;
  const next = pages.at(-1)?.next;
  const more = () => {
    setState({ pages, isLoading: true });
    load(next).then((page) => setState({ pages: [...pages, page] }), (problem) => setState({ pages, problem }));
  };
  useEffect(more, []);
  return { ...state, next, more };
}

/** Says that a list is loading, has failed or is incomplete. `children` say what is missing. @param {{ paged: Paged, children: import("react").ReactNode }} props */
export function More({ paged: { pages, next, isLoading, problem, more }, children }) {
  const word = useWords();
  const button = <Button size="small" color="inherit" disabled={isLoading} onClick={more} sx={{ flexShrink: 0 }}>{word(problem ? "retry" : "loadMore")}</Button>;
  return (
    <>
      <Wrong problem={problem} action={button} />
      <Problems problems={pages.flatMap((page) => page.problems)} />
      {next && !problem && <Alert severity="info" action={button} sx={{ mb: 1 }}>{children}</Alert>}
      {isLoading && <LinearProgress aria-label={word("load")} sx={{ mb: 1 }} />}
    </>
  );
}

/** The items without repeats, since a scan may return one twice. @type {<T>(items: T[], keyOf: (item: T) => string) => T[]} */
export const distinct = (items, keyOf) => [...new Map(items.map((item) => [keyOf(item), item])).values()];
