// The server's validation of a form's values: findings and resource totals.
import { useEffect, useState } from "react";
import { Box, Typography } from "@mui/material";
import { order } from "./api.js";
import { bytes } from "./units.js";
import { useWords } from "./words.js";

/**
 * @typedef {{ path: string, related: string[], rule: string, isError: boolean, found: string, allowed: string, hint: string, line?: number }} Finding
 * @typedef {{ pods: number, cpuMillicores: number, memoryBytes: number, memoryLimitBytes: number, isMemoryUnlimited: boolean,
 *   storageBytes: number }} Resources
 * @typedef {{ findings: Finding[], totals?: Resources | null, fullName?: string | null, problem?: Error }} Review
 */

const DEBOUNCE_MILLISECONDS = 300;
export const RETRY_MILLISECONDS = 3000;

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
      <Typography variant="caption" color="text.secondary">
        {!totals && word("totalsUnknown")}
        {totals && (totals.isMemoryUnlimited ? word("totalsUnlimited") : word("totalsHelp") + bytes(totals.memoryLimitBytes))}
      </Typography>
    </Box>
  );
}
