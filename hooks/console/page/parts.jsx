// Parts that several views have: tables, states, what went wrong.
import { createContext, useContext, useState } from "react";
import { Alert, AlertTitle, Box, Button, Chip, Dialog, DialogActions, DialogContent, DialogContentText, DialogTitle, Paper, Table, TableBody, TableCell, TableContainer, TableHead, TablePagination, TableRow, Typography } from "@mui/material";
import { statuses } from "./chinese-words.js";
import { Language, useWords } from "./words.js";

const colours = { Serving: "success", Operating: "primary", Degraded: "warning", Failed: "error", Unknown: "default", Completed: "success" };

export function Health({ health }) {
  const word = useWords();
  return <Chip size="small" color={colours[health]} label={word(health)} />;
}

/** A pod name that never wraps between its last word and its ordinals. */
export function PodName({ name }) {
  const [, start, end] = /^(.*?)((?:(?:shard|broker)-\d+-)?[a-z]+(?:-\d+)+)$/.exec(name) ?? [name, name, ""];
  return <>{start}<span style={{ whiteSpace: "nowrap" }}>{end}</span></>;
}

/**
 * A table in pages: columns are pairs of a title and what to show of a row. `chosen` is the key of a row to highlight.
 * @param {{ columns: any[], rows: any[], keyOf: (row: any) => unknown, onChoose?: (row: any) => void, chosen?: string, label: string, pageSize?: number }} props
 */
export function Rows({ columns, rows, keyOf, onChoose, chosen, label, pageSize = 50 }) {
  const word = useWords();
  const [wantedPage, setPage] = useState(0);
  const page = Math.min(wantedPage, Math.ceil(rows.length / pageSize) - 1);
  if (rows.length === 0) {
    return <Typography color="text.secondary" sx={{ py: 2 }}>{word("none")}</Typography>;
  }
  return (
    <TableContainer component={Paper} variant="outlined" tabIndex={0} aria-label={label}>
      <Table size="small">
        <TableHead>
          <TableRow>{columns.map(([title]) => <TableCell key={title}>{title}</TableCell>)}</TableRow>
        </TableHead>
        <TableBody>
          {rows.slice(page * pageSize, (page + 1) * pageSize).map((row) => (
            <TableRow key={keyOf(row)} selected={keyOf(row) === chosen} hover={Boolean(onChoose)} onClick={onChoose && (() => onChoose(row))} sx={onChoose ? { cursor: "pointer" } : {}}>
              {columns.map(([title, show]) => <TableCell key={title}>{show(row)}</TableCell>)}
            </TableRow>
          ))}
        </TableBody>
      </Table>
      {rows.length > pageSize && (
        <TablePagination component="div" count={rows.length} page={page} rowsPerPage={pageSize} rowsPerPageOptions={[pageSize]} showFirstButton showLastButton
          labelDisplayedRows={(range) => word("rowRange", range)} getItemAriaLabel={(type) => word(`page.${type}`)} onPageChange={(_, next) => setPage(next)} />
      )}
    </TableContainer>
  );
}

/** What could not be looked at, and why. */
export function Missing({ unknown }) {
  const word = useWords();
  if (!unknown?.length) {
    return null;
  }
  return (
    <Alert severity="warning" sx={{ my: 2 }}>
      {word("missing")}:
      {unknown.map(({ part, why }) => <div key={part + why}>{part}: {why}</div>)}
    </Alert>
  );
}

/** The failed requests and the faults that a query reports. @param {{ problems?: { object: string, why: string }[] }} props */
export function Problems({ problems = [] }) {
  const word = useWords();
  const lines = new Set(problems.map(({ object, why }) => `${object} ${why}`));
  return lines.size > 0 && (
    <Alert severity="warning" sx={{ my: 2, overflowWrap: "anywhere" }}>
      {word("problems")}:
      <Box tabIndex={0} sx={{ maxHeight: 200, overflow: "auto" }}>{[...lines].map((line) => <div key={line}>{line}</div>)}</Box>
    </Alert>
  );
}

/**
 * The error message at the top of the page, which its panels do not repeat. A failed connection has an empty message.
 * @type {import("react").Context<string | undefined>}
 */
export const PageError = createContext(undefined);

/** What went wrong, and how old that is which is still shown. @param {{ problem: any, seen?: string, action?: import("react").ReactNode }} props */
export function Wrong({ problem, seen = "", action }) {
  const word = useWords();
  const language = useContext(Language);
  const shown = useContext(PageError);
  // A failed action is always shown beside its button, or the user would take it for done.
  return problem && (shown === undefined || problem.isAction || action || problem.message !== shown) ? (
    <Alert severity="error" action={action} sx={{ my: 2 }}>
      {language !== "en" && problem.status > 0 && <AlertTitle>{statuses[problem.status] ?? statuses.other}</AlertTitle>}
      {problem.message || word("unreached")}
      {seen && <div>{word("lastKnown")} {when(seen, language)}</div>}
    </Alert>
  ) : null;
}

export function when(instant, language) {
  return instant ? new Date(instant).toLocaleString(language) : "";
}

/** A button for what cannot be taken back by another click: it says what happens, and does it when told so again. */
export function Sure({ label, what, onSure, children = label, ...looks }) {
  const word = useWords();
  const [isAsked, setIsAsked] = useState(false);
  const act = () => {
    setIsAsked(false);
    onSure();
  };
  return (
    <>
      <Button {...looks} onClick={() => setIsAsked(true)}>{children}</Button>
      <Dialog open={isAsked} onClose={() => setIsAsked(false)} aria-labelledby="sure">
        <DialogTitle id="sure">{label}</DialogTitle>
        <DialogContent><DialogContentText>{what}</DialogContentText></DialogContent>
        <DialogActions>
          <Button onClick={() => setIsAsked(false)}>{word("no")}</Button>
          <Button onClick={act} disabled={!isAsked} variant="contained" autoFocus>{word("yes")}</Button>
        </DialogActions>
      </Dialog>
    </>
  );
}
