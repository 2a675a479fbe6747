// The server's findings in the page's language, and the input at which each one appears.
import { createContext, useContext } from "react";
import { FormHelperText } from "@mui/material";
import { Prose } from "./form-field.jsx";
import { chineseFormat } from "./form-formats-zh.js";
import { isWithin } from "./form-model.js";
import { chineseRules } from "./form-rules-zh.js";
import { Language, useWords } from "./words.js";

/**
 * @typedef {import("./form-review.jsx").Finding} Finding
 * @typedef {(path: string) => import("react").ReactNode} LinkTo Renders the path of a field that a message mentions.
 */

/** The findings about the field that is being rendered. */
export const FieldFindings = createContext({ findings: /** @type {Finding[]} */ ([]), link: /** @type {LinkTo} */ ((path) => <code>{path}</code>) });

/** The rules of the schema. Their hints are about YAML syntax, so only what they allow is shown. */
const OF_SCHEMA = ["wrong-type", "wrong-form", "wrong-key", "wrong-length", "wrong-choice", "out-of-range"];

/** @param {{ finding: Finding }} props */
export function FindingText({ finding: { path, rule, found, allowed, hint } }) {
  const word = useWords();
  const { link } = useContext(FieldFindings);
  const isEnglish = useContext(Language) === "en";
  if (["required", "missing-field"].includes(rule) || (OF_SCHEMA.includes(rule) && found === '""')) {
    return <>{word("required")}</>;
  }
  if (rule === "acl-users-are-valid" && path.endsWith(".name")) {
    return <>{word("userNameTaken")}</>;
  }
  if (OF_SCHEMA.includes(rule) || (rule === "forbidden-change" && !isEnglish)) {
    const values = isEnglish ? allowed : chineseFormat(allowed);
    return <Prose text={`${isEnglish ? "" : chineseRules[rule]}${values && word("allowed")}${values}`} />;
  }
  const guess = /^did you mean `?(.*?)`?\?$/.exec(hint)?.[1];
  const text = isEnglish || !chineseRules[rule]
    ? `Found ${found}. Allowed: ${allowed}.${guess ? ` Did you mean ${guess}?` : hint && ` To fix it, ${hint.replace(/\.$/, "")}.`}`
    : `${chineseRules[rule]}${guess ? `是否应为 ${guess}？` : ""}`;
  const parts = text.replaceAll("`", "").split(/\b([a-z]\w*(?:\.[a-z]\w*)+)/);
  return <>{parts.map((part, index) => (index % 2 === 1 ? <span key={index}>{link(part)}</span> : part))}</>;
}

/** A finding in YAML that the user wrote, with its line. @param {{ finding: Finding }} props */
export function LineFinding({ finding }) {
  const word = useWords();
  const { line, path } = finding;
  return <>{line && word("atLine").replace("{}", String(line))}{path && <><code>{path}</code>: </>}<FindingText finding={finding} /></>;
}

/** The findings about a value, except those about the parts that have inputs of their own. @type {(path: string, parts?: string[]) => Finding[]} */
export function useFindings(path, parts = []) {
  const { findings } = useContext(FieldFindings);
  return findings.filter((finding) => isWithin(finding.path, path) && !parts.some((part) => isWithin(finding.path, part)));
}

/** The messages below the input for `path`. @param {{ path: string, findings: Finding[] }} props */
export function Messages({ path, findings }) {
  const word = useWords();
  const { link } = useContext(FieldFindings);
  /** @type {LinkTo} */
  const place = (other) => {
    const [, index, rest] = /^(?:\[(\d+)\])?\.?(.*)$/s.exec(other.slice(path.length)) ?? [];
    const item = index && word("listItem").replace("{}", String(Number(index) + 1));
    return isWithin(other, path) ? <>{item}{item && rest && " › "}<code>{rest}</code></> : link(other);
  };
  return findings.map((finding, index) => (
    <FormHelperText key={index} role="alert" data-rule={finding.rule} sx={{ color: finding.isError ? "error.main" : "warning.main" }}>
      {finding.path !== path && <>{place(finding.path)}: </>}<FindingText finding={finding} />
    </FormHelperText>
  ));
}
