// Replaces a form's values with those of a file, or with the initial ones. Both can be undone.
import { useRef, useState } from "react";
import { Alert, AlertTitle, Box, Button } from "@mui/material";
import { order } from "./api.js";
import { LineFinding } from "./form-findings.jsx";
import { Wrong } from "./parts.jsx";
import { useWords } from "./words.js";

/**
 * @typedef {import("./form-model.js").Values} Values
 * @typedef {{ name?: string, before?: Values, findings?: import("./form-review.jsx").Finding[], problem?: { message: string } }} Outcome
 */

/** Below the server's limit for a request, in Base64. Helm cannot store larger values either. */
const MAX_BYTES = 750_000;

/** The bytes go to the server as they are, because it detects their encoding. @param {File} file */
async function base64(file) {
  return btoa(Array.from(new Uint8Array(await file.arrayBuffer()), (byte) => String.fromCharCode(byte)).join(""));
}

/**
 * `children` is the heading beside the buttons.
 * @param {{ chart: string, values: Values, initial: Values, onReplace: (values: Values) => void, children: import("react").ReactNode }} props
 */
export function LoadValues({ chart, values, initial, onReplace, children }) {
  const word = useWords();
  const input = useRef(/** @type {HTMLInputElement | null} */ (null));
  const [{ name, before, findings = [], problem }, setOutcome] = useState(/** @type {Outcome} */ ({}));
  /** @type {(next: Values, outcome: Outcome) => void} */
  const replace = (next, outcome) => {
    onReplace(next);
    setOutcome(outcome);
  };
  /** @param {File} file */
  const load = async (file) => {
    if (file.size > MAX_BYTES) {
      return setOutcome({ problem: { message: word("fileTooLarge") } });
    }
    const answer = await base64(file).then((content) => order(`charts/${chart}/load`, { content })).catch((error) => ({ problem: error }));
    return answer.value ? replace(answer.value, { name: file.name, before: values }) : setOutcome({ name: file.name, ...answer });
  };
  return (
    <Box sx={{ mb: 2 }}>
      <Box sx={{ display: "flex", flexWrap: "wrap", alignItems: "baseline", columnGap: 2 }}>
        {children}
        <Box sx={{ ml: "auto" }}>
          <Button id="load" size="small" onClick={() => input.current?.click()}>{word("loadValues")}</Button>
          <Button id="reset" size="small" onClick={() => replace(initial, { before: values })}>{word("resetForm")}</Button>
        </Box>
      </Box>
      <input ref={input} type="file" hidden onChange={({ target }) => {
        [...target.files ?? []].forEach(load);
        // Otherwise the same file, once corrected, could not be chosen again.
        target.value = "";
      }} />
      <Wrong problem={problem} />
      {findings.length > 0 && (
        <Alert id="unloaded" severity="error" onClose={() => setOutcome({})} closeText={word("dismiss")} sx={{ mt: 1 }}>
          <AlertTitle>{word("notLoaded").replace("{}", () => name ?? "")}</AlertTitle>
          <Box tabIndex={0} sx={{ maxHeight: 160, overflow: "auto" }}>
            {findings.map((finding, index) => <div key={index} data-rule={finding.rule}><LineFinding finding={finding} /></div>)}
          </Box>
        </Alert>
      )}
      {before && (
        <Alert id="loaded" severity="success" sx={{ mt: 1, py: 0 }} action={(
          <>
            <Button size="small" color="inherit" onClick={() => replace(before, {})}>{word("undo")}</Button>
            <Button size="small" color="inherit" onClick={() => setOutcome({})}>{word("dismiss")}</Button>
          </>
        )}>
          {name ? word("loaded").replace("{}", () => name) : word("wasReset")}
        </Alert>
      )}
    </Box>
  );
}
