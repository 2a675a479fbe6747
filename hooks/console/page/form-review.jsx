// The server's validation of a form's values: findings and resource totals.
import { useContext, useEffect, useState } from "react";
import { Box, Typography } from "@mui/material";
import { order } from "./api.js";
import { Prose } from "./form-field.jsx";
import { chineseRules } from "./form-words.js";
import { bytes } from "./units.js";
import { Language, useWords } from "./words.js";

/**
 * @typedef {{ path: string, related: string[], rule: string, isError: boolean, found: string, allowed: string, hint: string }} Finding
 * @typedef {{ pods: number, cpuMillicores: number, memoryBytes: number, memoryLimitBytes: number, storageBytes: number }} Resources
 * @typedef {{ findings: Finding[], totals?: Resources | null, fullName?: string | null, problem?: Error }} Review
 */

const DEBOUNCE_MILLISECONDS = 300;
const RETRY_MILLISECONDS = 3000;

/**
 * Validates values as the user types. `isValid` is false until the response for the current values has arrived.
 * @param {string} chart
 * @param {{ values: string, before?: string, release?: string, namespace?: string }} request
 * @returns {Review & { isValid: boolean }}
 */
export function useReview(chart, request) {
  const body = JSON.stringify(request);
  const [review, setReview] = useState(/** @type {Review & { body?: string }} */ ({ findings: [] }));
  useEffect(() => {
    let isCurrent = true;
    const check = async () => {
      const next = await order(`charts/${chart}/check`, JSON.parse(body)).catch((problem) => ({ findings: [], problem }));
      if (isCurrent) {
        setReview({ ...next, body });
        if (next.problem) {
          timer = setTimeout(check, RETRY_MILLISECONDS);
        }
      }
    };
    let timer = setTimeout(check, DEBOUNCE_MILLISECONDS);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [chart, body]);
  return { ...review, isValid: review.body === body && !review.problem && !review.findings.some(({ isError }) => isError) };
}

/** `link` renders a field path that the message mentions. @param {{ finding: Finding, link: (path: string) => import("react").ReactNode }} props */
export function FindingText({ finding: { rule, found, allowed, hint }, link }) {
  const word = useWords();
  const language = useContext(Language);
  if (rule === "required") {
    return <>{word("required")}</>;
  }
  const summary = language === "en" ? "" : chineseRules[rule] ?? "";
  // The hints of these rules are about YAML syntax.
  if (["wrong-type", "wrong-form", "out-of-range"].includes(rule)) {
    return <Prose text={`${summary}${word("allowed")}${allowed}`} />;
  }
  if (summary) {
    return <>{summary}</>;
  }
  const parts = `Allowed: ${allowed}.${hint && ` To fix it, ${hint}.`}`.replaceAll("`", "").split(/\b([a-z]\w*(?:\.[a-z]\w*)+)/);
  return <>Found {found}. {parts.map((part, index) => (index % 2 === 1 ? <span key={index}>{link(part)}</span> : part))}</>;
}

/** @param {{ totals?: Resources | null }} props */
export function Totals({ totals }) {
  const word = useWords();
  if (totals?.pods === 0) {
    return null;
  }
  const figures = {
    pods: totals?.pods,
    totalCpu: totals && totals.cpuMillicores / 1000,
    totalMemory: totals && bytes(totals.memoryBytes),
    totalStorage: totals && bytes(totals.storageBytes),
  };
  return (
    <Box id="totals" sx={{ p: 1.5, borderRadius: 1, bgcolor: "action.hover" }}>
      <Box component="dl" sx={{ display: "flex", justifyContent: "space-between", gap: 1, m: 0 }}>
        {Object.entries(figures).map(([name, figure]) => (
          <div key={name}>
            <Typography component="dt" variant="caption">{word(name)}</Typography>
            <Typography component="dd" sx={{ fontWeight: 600 }}>{figure ?? "–"}</Typography>
          </div>
        ))}
      </Box>
      <Typography variant="caption" color="text.secondary">{word("totalsHelp")}{totals ? bytes(totals.memoryLimitBytes) : "–"}</Typography>
    </Box>
  );
}
