// The frame of a list or map: title, help, rows and a button that adds one. It keeps the focus where a keyboard user needs it.
import { useContext, useEffect, useRef } from "react";
import { Box, Button, FormHelperText, Stack, Typography } from "@mui/material";
import Add from "@mui/icons-material/Add";
import { Prose } from "./form-field.jsx";
import { helpOf, titleOf } from "./form-model.js";
import { Language, useWords } from "./words.js";

/** @param {Element | null | undefined} place */
export function focusInput(place) {
  /** @type {HTMLElement | null | undefined} */ (place?.querySelector("[role=combobox], input, textarea, button"))?.focus();
}

/** @param {{ schema: import("./form-model.js").Schema, canAdd?: boolean, onAdd: () => void, children: import("react").ReactNode[] }} props */
export function RowsFrame({ schema, canAdd = true, onAdd, children: rows }) {
  const word = useWords();
  const language = useContext(Language);
  const list = useRef(/** @type {HTMLDivElement | null} */ (null));
  const button = useRef(/** @type {HTMLButtonElement | null} */ (null));
  const before = useRef({ count: rows.length, isAdding: false });
  useEffect(() => {
    if (before.current.isAdding) {
      focusInput(list.current?.lastElementChild);
    } else if (rows.length < before.current.count && document.activeElement === document.body) {
      button.current?.focus();
    }
    before.current = { count: rows.length, isAdding: false };
  }, [rows.length]);
  const add = () => {
    before.current.isAdding = true;
    onAdd();
  };
  return (
    <Box component="fieldset" sx={{ m: 0, p: 0, border: 0, minWidth: 0 }}>
      <Typography component="legend" variant="body2" sx={{ p: 0, fontWeight: 600 }}>{titleOf(schema, language)}</Typography>
      <FormHelperText><Prose text={helpOf(schema, language)} /></FormHelperText>
      <Stack ref={list} spacing={1.5} sx={{ mt: rows.length > 0 ? 1.5 : 0 }}>{rows}</Stack>
      <Button ref={button} size="small" startIcon={<Add />} disabled={!canAdd} onClick={add} sx={{ mt: 0.5 }}>{word("addRow")}</Button>
    </Box>
  );
}
