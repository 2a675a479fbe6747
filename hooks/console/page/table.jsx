// A table of the fields that servers report, with their headings and units.
import { useContext } from "react";
import { Box, Typography } from "@mui/material";
import { Rows, when } from "./parts.jsx";
import { bytes, duration, formats } from "./units.js";
import { Language, englishFields, fields, useStates } from "./words.js";

/** @typedef {Record<string, any>} Row */

/** Fields that hold enum values, which are shown by their labels. */
const ENUMS = ["part", "role", "model", "permission"];
const TIMES = ["started", "updated", "consumed"];
/** @type {Record<string, (value: number, language: string) => string>} */
const UNITS = { behindBytes: bytes, uptimeSeconds: duration, diskUsed: formats.ratio };

/** `inPerSecond` as a heading. @type {(name: string, language: string) => string} */
function heading(name, language) {
  /** @type {Record<string, string>} */
  const labels = language === "en" ? englishFields : fields;
  const words = name.replace(/([A-Z])/g, " $1").toLowerCase();
  return labels[name] ?? words[0].toUpperCase() + words.slice(1);
}

/**
 * Shows the fields in `columns`, except those that no row has. `cells` replaces the cells of some.
 * @param {{ name: string, rows: Row[], columns: string[], cells?: Record<string, (row: Row) => import("react").ReactNode>, hasTitle?: boolean,
 *   onChoose?: (row: Row) => void }} props
 */
export function Table({ name, rows, columns, cells = {}, hasTitle = false, onChoose }) {
  const language = useContext(Language);
  const state = useStates();
  /** @type {(column: string, value: any) => string} */
  const text = (column, value) => {
    if (value === null || value === undefined) {
      return "–";
    }
    if (typeof value === "object") {
      return (Array.isArray(value) ? value : Object.entries(value).map((pair) => pair.join("="))).join(", ") || "–";
    }
    if (typeof value === "number") {
      return UNITS[column]?.(value, language) ?? value.toLocaleString(language);
    }
    if (typeof value === "boolean") {
      return state(value ? "yes" : "no");
    }
    return TIMES.includes(column) ? when(value, language) : (ENUMS.includes(column) && state(value)) || value;
  };
  const shown = columns.filter((column) => rows.some((row) => row[column] !== null));
  return (
    <Box sx={{ my: 2, "& td, & th": { px: 1 } }}>
      {hasTitle && <Typography variant="h6" component="h2">{heading(name, language)}</Typography>}
      <Rows label={heading(name, language)} rows={rows.map((row, index) => ({ ...row, index }))} keyOf={(/** @type {Row} */ row) => row.index} onChoose={onChoose}
        columns={shown.map((column) => [heading(column, language), cells[column] ?? ((/** @type {Row} */ row) => text(column, row[column]))])} />
    </Box>
  );
}
