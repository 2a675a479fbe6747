// What `doctor` finds for a release, worst first.
import { useContext } from "react";
import { Alert, AlertTitle, Box, Chip, LinearProgress, Stack, Typography } from "@mui/material";
import { chineseAdvice } from "./advice-words.js";
import { Command } from "./command.jsx";
import { Problems, Wrong } from "./parts.jsx";
import { useRenewed } from "./releases.jsx";
import { Language, useStates, useWords } from "./words.js";

/** Findings that end by themselves, and must not outlast their cause on the page. */
const PASSING = ["helm-pending", "operation-running"];
const pauseAfter = (/** @type {{ findings: Finding[] } | undefined} */ answer) => (answer?.findings.some(({ id }) => PASSING.includes(id)) ? 5000 : 30_000);
/** @type {Record<string, import("@mui/material").AlertColor>} */
const colors = { critical: "error", warning: "warning", notice: "info" };

/**
 * @typedef {{ id: string, severity: string, title: string, titleZh: string, evidence: string[], pods: string[], advice: string,
 *   command: string }} Finding
 */

/** @type {(finding: Finding, language: string) => string} */
export const titleOf = (finding, language) => (language === "en" ? finding.title : finding.titleZh);

/** The worst finding about a pod in a topology. @type {(answer: { findings?: Finding[] }, pod?: string) => Finding | undefined} */
export const findingOf = ({ findings }, pod = "") => findings?.find(({ pods }) => pods.includes(pod));

/** The color of a server: that of its finding, or else whether it is up. @type {(finding: Finding | undefined, isUp: boolean) => import("@mui/material").AlertColor} */
export const colorOf = (finding, isUp) => (isUp ? colors[finding?.severity ?? ""] ?? "success" : "error");

/** A server's finding, or else the state that it reports. @param {{ finding?: Finding, state: string }} props */
export function Condition({ finding, state }) {
  const language = useContext(Language);
  const label = useStates();
  const isUp = ["well", "running"].includes(state);
  const color = state === "other site" ? "default" : colorOf(finding, isUp);
  return <Chip component="span" size="small" color={color} label={finding && isUp ? titleOf(finding, language) : label(state)} />;
}

/** @param {{ finding: Finding }} props */
function Found({ finding }) {
  const language = useContext(Language);
  return (
    <Alert role="listitem" severity={colors[finding.severity]} sx={{ "& .MuiAlert-message": { width: "100%" } }}>
      <AlertTitle>{titleOf(finding, language)}</AlertTitle>
      {finding.evidence.map((line) => <Box key={line} sx={{ overflowWrap: "anywhere" }}>{line}</Box>)}
      <Box sx={{ mt: 1 }}>{language === "en" ? finding.advice : chineseAdvice(finding.advice)}</Box>
      {finding.command && <Command text={finding.command} />}
    </Alert>
  );
}

/** The findings in a topology, and its further problems. @param {{ answer: { findings?: Finding[], problems?: { object: string, why: string }[] } }} props */
export function ServerFindings({ answer: { findings = [], problems = [] } }) {
  const word = useWords();
  return (
    <>
      {findings.length > 0 && (
        <Stack role="list" aria-label={word("findings")} spacing={1} sx={{ mb: 2 }}>
          {findings.map((finding) => <Found key={finding.id + finding.evidence[0]} finding={finding} />)}
        </Stack>
      )}
      <Problems problems={problems.filter(({ object }) => !findings.some(({ id }) => id === object))} />
    </>
  );
}

/**
 * Examines the release periodically, and at once when `trigger` changes.
 * @param {{ place: string, trigger: string }} props
 */
export function Findings({ place, trigger }) {
  const word = useWords();
  const { answer, seen, problem } = useRenewed(`${place}/diagnosis`, pauseAfter, trigger);
  if (!answer) {
    return problem ? <Wrong problem={problem} /> : <LinearProgress aria-label={word("findings")} />;
  }
  /** @type {{ findings: Finding[], unknown: { part: string, why: string }[], hasQueriedServers: boolean }} */
  const { findings, unknown, hasQueriedServers } = answer;
  return (
    <>
      <Wrong problem={problem} seen={seen} />
      <Stack role="list" aria-label={word("findings")} spacing={1}>
        {findings.every(({ severity }) => severity === "notice") && (
          <Alert role="listitem" severity={hasQueriedServers ? "success" : "info"}>{word(hasQueriedServers ? "noFindings" : "noObjectFindings")}</Alert>
        )}
        {findings.map((finding) => <Found key={finding.id} finding={finding} />)}
      </Stack>
      {unknown.length > 0 && (
        <Typography component="details" variant="body2" color="text.secondary" sx={{ mt: 1, overflowWrap: "anywhere" }}>
          <summary>{word("notChecked")}: {[...new Set(unknown.map(({ part }) => part))].join(", ")}</summary>
          {unknown.map(({ part, why }) => <div key={part + why}>{part}: {why}</div>)}
        </Typography>
      )}
    </>
  );
}
