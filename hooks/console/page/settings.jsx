// The values of a release in its form, with what a change of them will do before anybody does it.
import { useContext, useEffect, useMemo, useState } from "react";
import { Alert, AlertTitle, Box, Button, Chip, LinearProgress, Paper, Typography } from "@mui/material";
import { preview, save } from "./api.js";
import { CopyButton } from "./command.jsx";
import { patchOf } from "./edits.js";
import { Prose } from "./form-field.jsx";
import { LostSecrets } from "./form-lost.jsx";
import { withDefaults, withoutHiddenEdits } from "./form-model.js";
import { Totals, useReview } from "./form-review.jsx";
import { operationSummaries } from "./form-words.js";
import { toYaml } from "./form-yaml.js";
import { Wrong } from "./parts.jsx";
import { useSettingsDraft } from "./settings-draft.js";
import { ValuesForm, useChartForm } from "./values-form.jsx";
import { Language, useStates, useWords } from "./words.js";

const colours = { refused: "error", online: "success", restart: "warning", rollout: "warning", nothing: "default" };
const severities = { "data-loss": "error", downtime: "warning", irreversible: "warning", precondition: "info" };
/** So long after the last letter it is asked what a change takes. */
const PAUSE = 400;

/** The values that a chart has; that of an offering leaves out most of those of the chart that it is made from. */
function within(values, schema) {
  const entries = Object.entries(values).filter(([name]) => schema.properties[name]).map(([name, value]) => {
    const own = schema.properties[name];
    return [name, own.properties && value && typeof value === "object" ? within(value, own) : value];
  });
  return Object.fromEntries(entries);
}

/** What a change takes, in a word. */
function Taken({ change, risks }) {
  const state = useStates();
  // The server lists the most severe risks first.
  const risk = risks.find(({ kind, paths }) => kind !== "precondition" && paths.includes(change.path));
  return (
    <>
      {risk && <><Chip size="small" color={severities[risk.kind]} label={state(risk.kind)} />{" "}</>}
      {!change.operation && <Chip size="small" color={colours[change.effect]} label={state(change.effect)} />}
    </>
  );
}

/** A warning about data loss, downtime or a pre-upgrade check, with the fields that cause it. */
function Risk({ risk }) {
  const state = useStates();
  const language = useContext(Language);
  return (
    <Alert severity={severities[risk.kind]} data-risk={risk.kind} sx={{ my: 1, overflowWrap: "anywhere" }}>
      <AlertTitle>{state(risk.kind)}</AlertTitle>
      <div><Prose text={language === "en" ? risk.text : risk.textZh} /></div>
      <code>{risk.paths.join(", ")}</code>
    </Alert>
  );
}

/** What a change does with these values. Risks are shown separately. */
function Impact({ change }) {
  const index = useContext(Language) === "en" ? 0 : 1;
  const text = operationSummaries[change.operation]?.[index] ?? [change.text, change.textZh][index];
  // The chip says all there is to an online change, and operation names mean nothing here.
  return change.effect !== "online" && (
    <Typography variant="body2" color="text.secondary"><Prose text={text.replace(/ ?[(（][a-z]+_[a-z_]+[)）]/g, "")} /></Typography>
  );
}

/** The same below an edited field, with its previous value. */
function FieldImpact({ path, preview: { changes, risks } }) {
  const word = useWords();
  const change = changes.find((one) => one.path === path);
  return change && (
    <Typography variant="body2" component="div" data-impact={change.operation ?? change.effect} sx={{ mt: 1 }}>
      <Taken change={change} risks={risks} /> {word("was")} {JSON.stringify(change.old)}
      {change.effect !== "refused" && <Impact change={change} />}
    </Typography>
  );
}

function Effect({ answer }) {
  const word = useWords();
  if (answer.findings.length > 0) {
    return <Alert severity="error">{word("refused")}:{answer.findings.map(({ why }) => <div key={why}>{why}</div>)}</Alert>;
  }
  const { changes, risks } = answer.changes;
  if (changes.length === 0) {
    return <Typography color="text.secondary">{word("noChanges")}</Typography>;
  }
  return (
    <>
      {risks.map((risk) => <Risk key={risk.text + risk.paths} risk={risk} />)}
      {changes.map((change) => (
        <Box key={change.path} sx={{ my: 1 }}>
          <Taken change={change} risks={risks} /> <code>{change.path}</code>: {JSON.stringify(change.old)} → {JSON.stringify(change.new)}
          <Impact change={change} />
        </Box>
      ))}
    </>
  );
}

export function Settings({ release, cluster }) {
  const word = useWords();
  const { offering } = release;
  const chart = offering?.chart ?? release.chart;
  const { form: files, problem } = useChartForm(chart);
  if (problem?.status === 404 && offering) {
    return <Alert severity="info">{word("unknownOffering")} {chart}</Alert>;
  }
  if (!files) {
    return <><Wrong problem={problem} />{!problem && <LinearProgress aria-label={word("settings")} />}</>;
  }
  return <Edited release={release} cluster={cluster} chart={chart} files={files} />;
}

function Edited({ release, cluster, chart, files }) {
  const word = useWords();
  // The release's stream repeats unchanged values.
  const stored = JSON.stringify(release.offering ? within({ ...release.values, ...release.offering.values }, files.model) : release.values);
  const old = useMemo(() => withDefaults(files.fields, JSON.parse(stored)), [stored, files]);
  const key = `release:${cluster ?? ""}/${release.namespace}/${release.fullName}`;
  const { values: entered, generation, conflicts, lost, setValue, discard } = useSettingsDraft(key, files, old);
  const values = useMemo(() => withoutHiddenEdits(files.fields, old, entered), [files, old, entered]);
  const [answer, setAnswer] = useState();
  const [problem, setProblem] = useState();
  useEffect(() => {
    // What comes after the next change is of no interest.
    let isOver = false;
    const show = (next, wrong) => {
      if (!isOver) {
        setAnswer(next);
        setProblem(wrong);
      }
    };
    const timer = setTimeout(() => preview(chart, old, values).then((next) => show(next), (wrong) => show(undefined, wrong)), PAUSE);
    return () => {
      isOver = true;
      clearTimeout(timer);
    };
  }, [chart, old, values]);
  const review = useReview(chart, { values: JSON.stringify(values), before: JSON.stringify(old) });
  const patch = patchOf(old, values);
  const hasEdits = Object.keys(patch).length > 0;
  const file = `${release.name}-changes.yaml`;
  const command = `midships upgrade ${release.name} --namespace ${release.namespace}${cluster ? ` --kube-context ${cluster}` : ""} --values ${file}`;
  const text = `# ${word("onlyChanges")}\n${toYaml(release.valuesPath.reduceRight((inner, name) => ({ [name]: inner }), patch))}`;
  const locked = (path) => release.partialValues.includes(path) && word("partialList");
  return (
    <Box sx={{ display: "grid", gridTemplateColumns: { xs: "minmax(0, 1fr)", lg: "minmax(0, 1fr) 380px" }, gap: 2, alignItems: "start" }}>
      <ValuesForm key={generation} form={files} values={entered} findings={review.findings} onChange={setValue} locked={locked}
        note={(path) => answer?.changes && <FieldImpact path={path} preview={answer.changes} />} />
      <Box sx={{ position: { lg: "sticky" }, top: 16, minWidth: 0, overflowWrap: "anywhere" }} id="effect">
        <LostSecrets lost={lost} />
        {(release.offering?.version ?? release.chartVersion) !== files.chart.version && <Alert severity="info" sx={{ mb: 2 }}>{word("otherVersion")}</Alert>}
        {release.comingRevision && <Alert severity="warning" sx={{ mb: 2 }}>{word("upgradePending")}</Alert>}
        {conflicts && (
          <Alert severity={conflicts.length > 0 ? "warning" : "info"} sx={{ mb: 2, overflowWrap: "anywhere" }}>
            <AlertTitle>{word("releaseChanged")} ({word("revision")} {release.revision})</AlertTitle>
            {word("editsKept")}
            {conflicts.length > 0 && <div>{word("conflicts")} <code>{conflicts.join(", ")}</code></div>}
          </Alert>
        )}
        <Totals totals={review.totals} />
        <Typography variant="h6" component="h2" sx={{ mt: 2 }}>{word("changes")}</Typography>
        <Wrong problem={problem ?? review.problem} />
        {answer && <Effect answer={answer} />}
        {hasEdits && (
          <>
            <Typography sx={{ mt: 3 }}>{word("command")}</Typography>
            <Paper variant="outlined" component="pre" tabIndex={0} sx={{ p: 1.5, fontSize: 12, whiteSpace: "pre-wrap" }}>{command}</Paper>
            <Button disabled={!review.isValid} onClick={() => save(new Blob([text], { type: "application/yaml" }), file)}>{word("download")} {file}</Button>
            <CopyButton text={command} />
            <Button onClick={discard}>{word("discard")}</Button>
            <Paper variant="outlined" component="pre" tabIndex={0} sx={{ p: 1.5, fontSize: 12, maxHeight: "40vh", overflow: "auto" }}>{text}</Paper>
          </>
        )}
      </Box>
    </Box>
  );
}
