// The editor for a map. RJSF's own takes a key only when it loses the focus, renames duplicates and fills new rows with sample text.
import { useContext, useState } from "react";
import { Box, FormHelperText, IconButton } from "@mui/material";
import Remove from "@mui/icons-material/Remove";
import { canonical } from "./edits.js";
import { FieldInput } from "./form-field.jsx";
import { FieldFindings, Messages, useFindings } from "./form-findings.jsx";
import { RowsFrame } from "./form-rows.jsx";
import { useWords } from "./words.js";

/** @typedef {[string, unknown]} Row */

/** With a duplicate key, the value is a list of the entries, which keeps them all and fails validation. @param {Row[]} rows */
function valueOf(rows) {
  const filled = rows.filter(([key, value]) => key !== "" || value !== "");
  const map = Object.fromEntries(filled);
  return Object.keys(map).length === filled.length ? map : filled.map((row) => Object.fromEntries([row]));
}

/** Text becomes a number or boolean if the map takes one, and if that is written back as the same text. @type {(text: unknown, types: string[]) => unknown} */
function typedValue(text, types) {
  const readings = /^-?[\d.]{1,15}$/.test(String(text)) ? [Number(text)] : [true, false];
  return readings.find((one) => String(one) === text && types.includes(typeof one)) ?? text;
}

/** @param {import("./form-field.jsx").Props} props */
export function MapInput({ field: { path, schema }, value, onChange }) {
  const word = useWords();
  const { findings } = useContext(FieldFindings);
  // The value lacks empty rows, and does not keep the order of numeric keys.
  const [typed, setTyped] = useState(/** @type {Row[]} */ ([]));
  const rows = canonical(valueOf(typed)) === canonical(value ?? {}) ? typed : [value ?? {}].flat().flatMap(Object.entries);
  /** @type {(next: Row[]) => void} */
  const change = (next) => {
    setTyped(next);
    onChange(valueOf(next));
  };
  const ofMap = useFindings(path).filter((finding) => rows.every(([key]) => finding.path !== `${path}.${key}`));
  const { type } = schema.additionalProperties;
  const keySchema = { type: "string", title: word("mapKey"), enum: schema.propertyNames?.enum, maxLength: 317 };
  const valueSchema = { ...schema.additionalProperties, title: word("mapValue"), description: "" };
  return (
    <>
      <RowsFrame schema={schema} onAdd={() => setTyped([...rows, ["", ""]])}>
        {rows.map(([key, own], index) => {
          const ofRow = findings.filter((finding) => finding.path === `${path}.${key}`);
          const isRepeated = key !== "" && rows.findIndex(([other]) => other === key) < index;
          const errors = ofRow.filter(({ isError }) => isError).map(({ rule }) => /key|known|owned|managed|once|reserved|hooks/.test(rule));
          return (
            <div key={index} data-path={`root.${path}.${key}`}>
              <Box sx={{ display: "grid", gridTemplateColumns: "1fr 1fr auto", gap: 1, alignItems: "start" }}>
                <FieldInput field={{ path: `${path}:${index}:key`, schema: keySchema }} value={key} hasError={isRepeated || errors.includes(true)}
                  onChange={(text) => change(rows.with(index, [String(text), own]))} />
                <FieldInput field={{ path: `${path}:${index}:value`, schema: valueSchema }} value={own} hasError={errors.includes(false)}
                  onChange={(text) => change(rows.with(index, [key, typedValue(text, [type].flat())]))} />
                <IconButton size="small" color="error" title={word("removeRow")} onClick={() => change(rows.toSpliced(index, 1))} sx={{ mt: 0.5 }}>
                  <Remove fontSize="small" />
                </IconButton>
              </Box>
              {isRepeated && <FormHelperText error role="alert" data-rule="repeated-key">{word("repeatedKey")}</FormHelperText>}
              <Messages path={`${path}.${key}`} findings={ofRow} />
            </div>
          );
        })}
      </RowsFrame>
      {!Array.isArray(value) && <Messages path={path} findings={ofMap} />}
    </>
  );
}
