// The input for one text, number, choice or switch, with its help.
import { useContext, useState } from "react";
import { Autocomplete, Box, FormControlLabel, FormHelperText, ListItemText, MenuItem, Switch, TextField } from "@mui/material";
import { helpOf, titleOf } from "./form-model.js";
import { Language, useWords } from "./words.js";

/**
 * @typedef {import("./form-model.js").Schema} Schema
 * @typedef {{ field: { path: string, schema: Schema }, ui?: Schema, value: any, hasError?: boolean, onChange: (value: unknown) => void }} Props
 */

/** Text with its Markdown code spans rendered. @param {{ text: string }} props */
export function Prose({ text }) {
  return <>{text.split("`").map((part, index) => (index % 2 === 1 ? <code key={index}>{part}</code> : part))}</>;
}

/** An `input` element drops line breaks, so text that may have some needs a `textarea`. @type {(schema: Schema, value: unknown) => boolean} */
const isMultiline = ({ type, pattern, maxLength = Infinity }, value) => (
  String(value).includes("\n") || (type === "string" && (pattern ? pattern.includes("CERTIFICATE") : maxLength > 1000))
);

/** @param {Props} props */
export function FieldInput({ field: { path, schema }, ui, value, hasError, onChange }) {
  const language = useContext(Language);
  const word = useWords();
  const [isOpen, setIsOpen] = useState(false);
  // Decided once, because replacing the element would take the focus from it.
  const [isLong] = useState(() => isMultiline(schema, value));
  const id = `root.${path}`;
  const label = titleOf(schema, language);
  const help = helpOf(schema, language) && <Prose text={helpOf(schema, language)} />;
  if (schema.type === "boolean" && !schema.enum) {
    const input = { role: "switch", "aria-describedby": `${id}-help` };
    const control = <Switch id={id} size="small" checked={value === true} slotProps={{ input }} onChange={(_, isOn) => onChange(isOn)} />;
    return <><FormControlLabel label={label} control={control} sx={{ m: 0, gap: 0.5 }} /><FormHelperText id={`${id}-help`}>{help}</FormHelperText></>;
  }
  const slotProps = { inputLabel: { shrink: true }, formHelperText: { error: false, sx: { mx: 0 } } };
  const common = { id, label, helperText: help, error: hasError, required: schema["x-required"], fullWidth: true, slotProps };
  if (schema.enum) {
    const blank = schema.enum.includes("") ? word("defaultChoice") : "";
    /** @type {(choice: unknown) => string} */
    const name = (choice) => (typeof choice === "boolean" ? word(choice ? "switchOn" : "switchOff") : String(choice) || blank);
    const notes = schema[language === "en" ? "x-enum-help" : "x-enum-help-zh"] ?? [];
    // The notes of versions repeat the name or describe upgrade paths.
    const meaning = path === "version" ? "" : notes[schema.enum.indexOf(value)];
    return (
      <TextField {...common} select value={value} onChange={(event) => onChange(event.target.value)}
        helperText={(meaning || help) && <>{meaning && <Box component="span" sx={{ display: "block", color: "text.primary" }}><Prose text={meaning} /></Box>}{help}</>}
        slotProps={{ ...slotProps, select: { displayEmpty: true, renderValue: name } }}>
        {schema.enum.map((/** @type {string} */ choice, /** @type {number} */ index) => {
          // The note of a version starts with its name.
          const note = (notes[index] ?? "").replace(/^(Redis|Valkey) [\d.]+($|[,，。] ?)/, "");
          return (
            <MenuItem key={index} value={choice} dense sx={{ maxWidth: 480, whiteSpace: "normal" }}>
              <ListItemText primary={name(choice)} secondary={note && <Prose text={note} />} />
            </MenuItem>
          );
        })}
      </TextField>
    );
  }
  // Anything but a number stays text, so that validation reports it.
  /** @type {(text: string) => void} */
  const enter = (text) => onChange(schema.type === "integer" && /^-?\d{1,15}$/.test(text) ? Number(text) : text);
  if (schema.examples) {
    // Typing closes the list, which would cover the field's errors.
    return (
      <Autocomplete id={id} freeSolo forcePopupIcon disableClearable selectOnFocus size="small" options={schema.examples.map(String)}
        filterOptions={(options) => options} value={String(value)} inputValue={String(value)} openText={word("showChoices")}
        open={isOpen} onOpen={(event) => setIsOpen(event.type !== "change")} onClose={() => setIsOpen(false)}
        onInputChange={(event, text) => {
          if (event) {
            setIsOpen(false);
            enter(text);
          }
        }}
        renderInput={(input) => <TextField {...input} {...common} />} />
    );
  }
  // Publishing replaces this field's default, so the default is shown as empty.
  const placeholder = ui?.["ui:placeholder"];
  return (
    <TextField {...common} type={schema.type === "integer" ? "number" : "text"} placeholder={placeholder} multiline={isLong} maxRows={12}
      slotProps={{ ...slotProps, htmlInput: { min: schema.minimum, max: schema.maximum, spellCheck: false } }}
      value={placeholder && value === schema.default ? "" : value}
      onChange={({ target }) => enter(placeholder && target.value === "" ? schema.default : target.value)} />
  );
}
