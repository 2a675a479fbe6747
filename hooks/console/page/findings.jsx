// What `doctor` finds for a release, worst first.
import { useContext } from "react";
import { Alert, AlertTitle, Box, LinearProgress, Stack, Typography } from "@mui/material";
import { Command } from "./command.jsx";
import { Wrong } from "./parts.jsx";
import { useRenewed } from "./releases.jsx";
import { Language, useWords } from "./words.js";

const EXAMINED_EVERY = 30_000;
/** @type {Record<string, import("@mui/material").AlertColor>} */
const colors = { critical: "error", warning: "warning", notice: "info" };

/**
 * @typedef {{ id: string, severity: string, title: string, titleZh: string, evidence: string[], advice: string, command: string }} Finding
 * @param {{ finding: Finding }} props
 */
export function Found({ finding }) {
  const language = useContext(Language);
  return (
    <Alert role="listitem" severity={colors[finding.severity]} sx={{ "& .MuiAlert-message": { width: "100%" } }}>
      <AlertTitle>{language.startsWith("zh") ? finding.titleZh : finding.title}</AlertTitle>
      {finding.evidence.map((line) => <Box key={line} sx={{ overflowWrap: "anywhere" }}>{line}</Box>)}
      <Box sx={{ mt: 1 }}>{finding.advice}</Box>
      {finding.command && <Command text={finding.command} />}
    </Alert>
  );
}

/**
 * Examines the release periodically, and at once when `trigger` changes.
 * @param {{ place: string, trigger: string }} props
 */
export function Findings({ place, trigger }) {
  const word = useWords();
  const { answer, seen, problem } = useRenewed(`${place}/diagnosis`, EXAMINED_EVERY, trigger);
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
      {unknown.map(({ part, why }) => (
        <Typography key={part + why} variant="body2" color="text.secondary" sx={{ mt: 1, overflowWrap: "anywhere" }}>
          {word("notChecked")}: {part}: {why}
        </Typography>
      ))}
    </>
  );
}
