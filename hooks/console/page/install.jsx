// A new release: choose a chart, fill in its form, and get values.yaml with the Helm command.
import { useContext, useMemo } from "react";
import { Alert, Box, Button, Card, CardActionArea, LinearProgress, Link, Paper, Stack, TextField, Typography } from "@mui/material";
import { save } from "./api.js";
import { CopyButton } from "./command.jsx";
import { useDraft } from "./drafts.js";
import { Prose } from "./form-field.jsx";
import { LoadValues } from "./form-load.jsx";
import { LostSecrets } from "./form-lost.jsx";
import { editsOf, fieldsOf, initialValues, installValues, withEdits, withValue } from "./form-model.js";
import { Totals, useReview } from "./form-review.jsx";
import { chartSummaries } from "./form-words.js";
import { toYaml } from "./form-yaml.js";
import { Wrong } from "./parts.jsx";
import { useRenewed } from "./releases.jsx";
import { ValuesForm, useChartForm } from "./values-form.jsx";
import { Language, useWords } from "./words.js";

const RELEASE_NAME = /^[a-z]([a-z0-9-]{0,51}[a-z0-9])?$/;
const NAMESPACE = /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/;
const CODE = { p: 1.5, fontSize: 12, whiteSpace: "pre-wrap", overflow: "auto", overflowWrap: "anywhere" };

/** The offerings and charts that can be installed. @param {{ prefersOfferings: boolean }} props */
export function ChartList({ prefersOfferings }) {
  const word = useWords();
  const index = useContext(Language) === "en" ? 0 : 1;
  const { answer, problem } = useRenewed("charts");
  /** @type {import("./values-form.jsx").Chart[]} */
  const all = answer ?? [];
  // Whoever opens the form for an offering has not chosen to offer the unrestricted charts.
  const charts = all.filter(({ base }) => base || !prefersOfferings || all.every((one) => !one.base));
  const order = Object.keys(chartSummaries);
  charts.sort((one, other) => order.indexOf(one.name) - order.indexOf(other.name));
  return (
    <>
      <Typography variant="h5" component="h1" sx={{ mb: 2 }}>{word("newRelease")}</Typography>
      <Wrong problem={problem} />
      <Box sx={{ display: "grid", gridTemplateColumns: "repeat(auto-fill, minmax(300px, 1fr))", gap: 2 }}>
        {charts.map(({ name, title, description }) => (
          <Card key={name} variant="outlined">
            <CardActionArea href={`#/_new/${name}`} sx={{ p: 2, height: "100%" }}>
              <Typography variant="h6" component="h2">{title ?? name}</Typography>
              <Typography variant="body2" color="text.secondary">{description ?? chartSummaries[name]?.[index]}</Typography>
            </CardActionArea>
          </Card>
        ))}
      </Box>
    </>
  );
}

/** @param {{ form: import("./values-form.jsx").Form }} props */
function InstallForm({ form }) {
  const word = useWords();
  const { chart, fields, short } = form;
  const initial = useMemo(() => initialValues([...fields, ...(short ? fieldsOf(short) : [])]), [fields, short]);
  // The draft holds only edits, so that it never brings back the defaults of an older chart.
  const [draft, setDraft, lost] = useDraft(`install:${chart.name}`, { values: {}, release: `my-${chart.name}`, namespace: "default" });
  const { release, namespace } = draft;
  const values = useMemo(() => withEdits(fields, initial, draft.values), [fields, initial, draft.values]);
  /** @type {(part: Partial<typeof draft>) => void} */
  const update = (part) => setDraft((now) => ({ ...now, ...part }));
  const [isReleaseValid, isNamespaceValid] = [RELEASE_NAME.test(release), NAMESPACE.test(namespace)];
  const hasNames = isReleaseValid && isNamespaceValid;
  const text = toYaml(installValues(fields, values));
  const review = useReview(chart.name, { values: text, ...(hasNames && { release, namespace }) });
  const nameFinding = review.findings.find(({ path }) => path === "Release.Name");
  const hasErrors = !hasNames || review.findings.some(({ isError }) => isError);
  const isReady = hasNames && review.isValid;
  const command = [
    `helm install ${release}`, `$CHARTS/${chart.name} --version ${chart.version}`, `--namespace ${namespace}`, "--values values.yaml --timeout 15m",
  ].join(" \\\n  ");
  const hasSecret = values.connectionSecret?.enabled && review.fullName;
  return (
    <>
      <LoadValues chart={chart.name} values={values} initial={initial} onReplace={(next) => update({ values: editsOf(fields, initial, next) })}>
        <Typography variant="h5" component="h1">{word("install")} {chart.title ?? chart.name}</Typography>
        {chart.base ? <Typography color="text.secondary">{chart.description}</Typography> : <Link href="#/_new" variant="body2">{word("otherChart")}</Link>}
      </LoadValues>
      <LostSecrets lost={lost} />
      <Box sx={{ display: "grid", gridTemplateColumns: { xs: "minmax(0, 1fr)", lg: "minmax(0, 1fr) 380px" }, gap: 2, alignItems: "start" }}>
        <ValuesForm form={form} values={values} findings={review.findings.filter((finding) => finding !== nameFinding)}
          onChange={(path, value) => setDraft((now) => ({ ...now, values: withValue(now.values, path, value) }))} />
        <Stack id="output" component={Paper} variant="outlined" spacing={1.5} sx={{ p: 2, position: { lg: "sticky" }, top: 16 }}>
          <Stack direction="row" spacing={1.5}>
            <TextField id="release" fullWidth label={word("releaseName")} value={release} onChange={({ target }) => update({ release: target.value.trim() })}
              error={!isReleaseValid || Boolean(nameFinding)} helperText={isReleaseValid ? nameFinding && word("nameTooLong") : word("releaseNameRule")} />
            <TextField id="namespace" fullWidth label={word("namespace")} value={namespace} onChange={({ target }) => update({ namespace: target.value.trim() })}
              error={!isNamespaceValid} helperText={!isNamespaceValid && word("namespaceRule")} />
          </Stack>
          <Totals totals={review.totals} />
          <Wrong problem={review.problem} />
          <Paper id="values" variant="outlined" component="pre" tabIndex={0} sx={{ ...CODE, maxHeight: 200 }}>{`# values.yaml\n${text}`}</Paper>
          <Button id="download" variant="contained" disabled={!isReady} onClick={() => save(new Blob([text], { type: "application/yaml" }), "values.yaml")}>
            {word("download")} values.yaml
          </Button>
          {hasErrors ? <Alert severity="error">{word("fixErrors")}</Alert> : (
            <>
              <Typography variant="body2"><Prose text={word("installCommand")} /></Typography>
              <Paper id="command" variant="outlined" component="pre" tabIndex={0} sx={CODE}>{command}</Paper>
              <CopyButton text={command} variant="outlined" disabled={!isReady} />
              <Typography id="connection" variant="body2">
                {hasSecret ? <>{word("connectWithSecret")}<Box component="code" sx={{ display: "block" }}>{review.fullName}-connection</Box></> : word("connectWithNotes")}
              </Typography>
              <Typography id="unchecked" variant="caption" color="text.secondary">{word("unchecked")}</Typography>
            </>
          )}
        </Stack>
      </Box>
    </>
  );
}

/** @param {{ chart: string }} props */
export function Install({ chart }) {
  const word = useWords();
  const { form, problem } = useChartForm(chart);
  if (problem?.status === 404) {
    return <Alert severity="warning">{word("unknownChart")} <Link href="#/_new">{word("otherChart")}</Link></Alert>;
  }
  return form ? <InstallForm form={form} /> : <><Wrong problem={problem} />{!problem && <LinearProgress aria-label={word("install")} />}</>;
}
