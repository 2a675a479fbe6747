// The Monitoring tab: firing alerts and the last hour of key metrics.
import { useContext } from "react";
import { Alert, AlertTitle, Box, LinearProgress, Link, Paper, Typography } from "@mui/material";
import { LineChart } from "@mui/x-charts/LineChart";
import { Wrong, when } from "./parts.jsx";
import { useRenewed } from "./releases.jsx";
import { formats } from "./units.js";
import { Language, useStates, useWords } from "./words.js";

/**
 * @typedef {{ name: string, severity: string, activeAt?: string, summary?: string, description?: string, runbookUrl?: string,
 *   labels: Record<string, string> }} Firing
 * @typedef {{ id: string, title: string, titleZh: string, unit: string, samples: [number, number][] }} Metric
 * @typedef {{ start: number, end: number, step: number, metrics: Metric[] }} History
 */

const REFRESH_MILLISECONDS = 15_000;
/** @type {Record<string, "error" | "warning">} */
const SEVERITIES = { critical: "error", warning: "warning" };

/** @param {{ alert: Firing }} props */
function FiringAlert({ alert }) {
  const state = useStates();
  const word = useWords();
  const language = useContext(Language);
  return (
    <Alert severity={SEVERITIES[alert.severity] ?? "info"} sx={{ my: 1, overflowWrap: "anywhere" }}>
      <AlertTitle>{[alert.name, state(alert.severity), alert.labels.pod].filter(Boolean).join(" · ")}</AlertTitle>
      <div>{alert.description ?? alert.summary}</div>
      {word("activeSince")} {when(alert.activeAt, language)}
      {alert.runbookUrl && <> · <Link href={alert.runbookUrl} target="_blank" rel="noreferrer" color="inherit">{word("runbook")}</Link></>}
    </Alert>
  );
}

/** @param {{ metric: Metric, history: History }} props */
function Chart({ metric, history: { start, end, step } }) {
  const word = useWords();
  const language = useContext(Language);
  const title = language === "en" ? metric.title : metric.titleZh;
  const format = (/** @type {number | null} */ value) => (value === null ? word("noData") : formats[metric.unit](value));
  const times = Array.from({ length: (end - start) / step + 1 }, (_, index) => start + index * step);
  // Missing samples stay gaps in the line. Query frontends may shift the times to a multiple of the step.
  const samples = new Map(metric.samples.map(([time, value]) => [Math.ceil((time - start) / step), value]));
  const data = times.map((_, index) => samples.get(index) ?? null);
  const clock = (/** @type {Date} */ time) => time.toLocaleTimeString(language, { timeStyle: "short", hourCycle: "h23" });
  return (
    <Paper variant="outlined" role="figure" aria-label={title} sx={{ p: 1.5, minWidth: 0 }}>
      <Typography variant="subtitle2" component="h3">{title}: {format(data.at(-1) ?? null)}</Typography>
      {samples.size > 0 && (
        <LineChart height={180} skipAnimation series={[{ data, showMark: false, curve: "linear", valueFormatter: format }]}
          xAxis={[{ data: times.map((time) => new Date(time * 1000)), scaleType: "time", tickNumber: 4, valueFormatter: clock }]}
          yAxis={[{ min: 0, max: data.some(Boolean) ? undefined : 1, width: 80, valueFormatter: format }]} />
      )}
    </Paper>
  );
}

/** @param {{ place: string }} props */
export function Monitoring({ place }) {
  const word = useWords();
  const alerts = useRenewed(`${place}/alerts`, REFRESH_MILLISECONDS);
  const metrics = useRenewed(`${place}/metrics`, REFRESH_MILLISECONDS);
  /** @type {History | undefined} */
  const history = metrics.answer;
  return (
    <>
      {history?.metrics.every(({ samples }) => samples.length === 0) && <Alert severity="warning" sx={{ mb: 2 }}>{word("notScraped")}</Alert>}
      <Typography variant="h6" component="h2">{word("alerts")}</Typography>
      <Wrong problem={alerts.problem} seen={alerts.seen} />
      {alerts.answer?.length === 0 && !alerts.problem && <Typography color="text.secondary">{word("noAlerts")}</Typography>}
      {alerts.answer?.map((/** @type {Firing} */ alert) => <FiringAlert key={JSON.stringify([alert.name, alert.severity, alert.labels])} alert={alert} />)}
      <Typography variant="h6" component="h2" sx={{ mt: 3, mb: 1 }}>{word("lastHour")}</Typography>
      <Wrong problem={metrics.problem} seen={metrics.seen} />
      {!history && !metrics.problem && <LinearProgress aria-label={word("lastHour")} />}
      <Box sx={{ display: "grid", gridTemplateColumns: "repeat(auto-fill, minmax(340px, 1fr))", gap: 2 }}>
        {history?.metrics.map((metric) => <Chart key={metric.id} metric={metric} history={history} />)}
      </Box>
    </>
  );
}
