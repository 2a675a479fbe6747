// The editor for free-form YAML. The server reads the text, so that it means what it means to Helm.
import { useContext, useEffect, useEffectEvent, useState } from "react";
import { FormHelperText, TextField } from "@mui/material";
import { order } from "./api.js";
import { useDraft } from "./drafts.js";
import { canonical } from "./edits.js";
import { Prose } from "./form-field.jsx";
import { LineFinding, Messages, useFindings } from "./form-findings.jsx";
import { helpOf, titleOf } from "./form-model.js";
import { RETRY_MILLISECONDS } from "./form-review.jsx";
import { toYaml } from "./form-yaml.js";
import { Wrong } from "./parts.jsx";
import { Language, useWords } from "./words.js";

const DEBOUNCE_MILLISECONDS = 100;

/**
 * Text that is invalid, or not yet read, is the field's value. Validation then fails instead of accepting an earlier value.
 * @param {import("./form-field.jsx").Props} props
 */
export function YamlInput({ field: { path, schema }, value, onChange }) {
  const word = useWords();
  const language = useContext(Language);
  const isList = schema.type === "array";
  // The text as typed, with its comments, is shown for as long as the value is the one read from it.
  const [typed, setTyped] = useDraft(`yaml${window.location.hash}:${path}`, { text: "", value: /** @type {unknown} */ (null) });
  const [refusal, setRefusal] = useState(/** @type {{ findings?: import("./form-review.jsx").Finding[], problem?: Error }} */ ({}));
  const unread = typeof value === "string" ? value : undefined;
  const accept = useEffectEvent((/** @type {string} */ text, /** @type {unknown} */ read) => {
    setTyped({ text, value: read });
    onChange(read);
  });
  useEffect(() => {
    let isCurrent = true;
    const read = async () => {
      const answer = await order("yaml", { text: unread }).catch((problem) => ({ problem }));
      if (!isCurrent) {
        return;
      }
      if (answer.problem) {
        timer = setTimeout(read, RETRY_MILLISECONDS);
      }
      const isRead = answer.findings?.length === 0 && typeof answer.value === "object";
      setRefusal(isRead ? {} : answer);
      if (isRead) {
        accept(unread ?? "", answer.value ?? (isList ? [] : {}));
      }
    };
    let timer = unread === undefined ? undefined : setTimeout(read, DEBOUNCE_MILLISECONDS);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [unread, isList]);

  const written = Object.keys(value ?? {}).length === 0 ? "" : toYaml(value);
  const text = unread ?? (canonical(typed.value) === canonical(value) ? typed.text ?? written : written);
  const ofValue = useFindings(path);
  const { findings: ofText, problem } = unread === undefined ? {} : refusal;
  const hasError = unread === undefined ? ofValue.some(({ isError }) => isError) : Boolean(ofText);
  const hasTemplates = path === "extraManifests" && Array.isArray(value) && value.some((one) => typeof one === "string");
  return (
    <>
      <TextField id={`root.${path}`} fullWidth multiline minRows={2} label={titleOf(schema, language)} value={text} error={hasError}
        placeholder={word(isList ? "yamlList" : "yamlMap")} helperText={<Prose text={helpOf(schema, language)} />}
        onChange={({ target }) => onChange(target.value || (isList ? [] : {}))}
        slotProps={{
          inputLabel: { shrink: true },
          htmlInput: { spellCheck: false, style: { fontFamily: "monospace" } },
          formHelperText: { error: false, sx: { mx: 0 } },
        }} />
      {ofText?.length === 0 && <FormHelperText error role="alert">{word("allowed")}{word(isList ? "yamlList" : "yamlMap")}</FormHelperText>}
      {ofText?.map((finding, index) => (
        <FormHelperText key={index} error role="alert" data-rule={finding.rule}><LineFinding finding={finding} /></FormHelperText>
      ))}
      {unread === undefined && <Messages path={path} findings={ofValue} />}
      {hasTemplates && <FormHelperText role="note" sx={{ color: "warning.main" }}><Prose text={word("templatesUnchecked")} /></FormHelperText>}
      <Wrong problem={problem} />
    </>
  );
}
