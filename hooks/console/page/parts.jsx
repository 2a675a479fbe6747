// Parts that several views have: tables, states, what went wrong.
import { createContext, useContext, useState } from "react";
import { Alert, Button, Chip, Dialog, DialogActions, DialogContent, DialogContentText, DialogTitle, Paper, Table, TableBody, TableCell, TableContainer, TableHead, TableRow, Typography } from "@mui/material";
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

/** A table: columns are pairs of a title and what to show of a row. */
export function Rows({ columns, rows, keyOf, onChoose = undefined, label }) {
  const word = useWords();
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
          {rows.map((row) => (
            <TableRow key={keyOf(row)} hover={Boolean(onChoose)} onClick={onChoose && (() => onChoose(row))} sx={onChoose ? { cursor: "pointer" } : {}}>
              {columns.map(([title, show]) => <TableCell key={title}>{show(row)}</TableCell>)}
            </TableRow>
          ))}
        </TableBody>
      </Table>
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

/**
 * The error message at the top of the page, which its panels do not repeat. A failed connection has an empty message.
 * @type {import("react").Context<string | undefined>}
 */
export const PageError = createContext(undefined);

/** What went wrong, and how old that is which is still shown. */
export function Wrong({ problem, seen = "" }) {
  const word = useWords();
  const language = useContext(Language);
  const shown = useContext(PageError);
  // A failed action is always shown beside its button, or the user would take it for done.
  return problem && (shown === undefined || problem.isAction || problem.message !== shown) ? (
    <Alert severity="error" sx={{ my: 2 }}>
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
          <Button onClick={act} variant="contained" autoFocus>{word("yes")}</Button>
        </DialogActions>
      </Dialog>
    </>
  );
}
