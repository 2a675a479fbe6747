// A new release: choose a chart, fill in its form, and get values.yaml with the Helm command.
import { useContext, useState } from "react";
import { Alert, Box, Button, Card, CardActionArea, LinearProgress, Link, Paper, Stack, TextField, Typography } from "@mui/material";
import yaml from "js-yaml";
import { save } from "./api.js";
import { CopyButton } from "./command.jsx";
import { Prose } from "./form-field.jsx";
import { fieldsOf, initialValues, installValues, withValue } from "./form-model.js";
import { Totals, useReview } from "./form-review.jsx";
import { chartSummaries } from "./form-words.js";
import { Wrong } from "./parts.jsx";
import { useRenewed } from "./releases.jsx";
import { ValuesForm, useChartForm } from "./values-form.jsx";
import { Language, useWords } from "./words.js";

const RELEASE_NAME = /^[a-z]([a-z0-9-]{0,51}[a-z0-9])?$/;
const NAMESPACE = /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/;
const CODE = { p: 1.5, fontSize: 12, whiteSpace: "pre-wrap", overflow: "auto", overflowWrap: "anywhere" };

/** The charts and offerings that can be installed. */
export function ChartList() {
  const word = useWords();
  const index = useContext(Language) === "en" ? 0 : 1;
  const { answer, problem } = useRenewed("charts");
  /** @type {import("./values-form.jsx").Chart[]} */
  const charts = [...answer ?? []];
  const order = Object.keys(chartSummaries);
  charts.sort((one, other) => order.indexOf(one.name) - order.indexOf(other.name));
  return (
    <>
      <Typography variant="h5" component="h1" sx={{ mb: 2 }}>{word("newRelease")}</Typography>
      <Wrong problem={problem} />
      <Box sx={{ display: "grid", gridTemplateColumns: "repeat(auto-fill, minmax(300px, 1fr))", gap: 2 }}>
        {charts.map(({ name, base }) => (
          <Card key={name} variant="outlined">
            <CardActionArea href={`#/_new/${name}`} sx={{ p: 2, height: "100%" }}>
              <Typography variant="h6" component="h2">{name}</Typography>
              <Typography variant="body2" color="text.secondary">{base ? word("offeringOf") + base : chartSummaries[name]?.[index]}</Typography>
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
  const [values, setValues] = useState(() => initialValues([...fields, ...(short ? fieldsOf(short) : [])]));
  const [release, setRelease] = useState(`my-${chart.name}`);
  const [namespace, setNamespace] = useState("default");
  const [isReleaseValid, isNamespaceValid] = [RELEASE_NAME.test(release), NAMESPACE.test(namespace)];
  const hasNames = isReleaseValid && isNamespaceValid;
  const text = yaml.dump(installValues(fields, values), { noRefs: true });
  const review = useReview(chart.name, { values: text, ...(hasNames && { release, namespace }) });
  const nameFinding = review.findings.find(({ path }) => path === "Release.Name");
  const hasErrors = !hasNames || review.findings.some(({ isError }) => isError);
  const isReady = hasNames && review.isValid;
  const command = [
    `helm install ${release}`, `$CHARTS/${chart.name} --version ${chart.version}`, `--namespace ${namespace}`, "--values values.yaml --timeout 15m",
  ].join(" \\\n  ");
  const hasSecret = values.connectionSecret?.enabled && review.fullName;
  return (
    <Box sx={{ display: "grid", gridTemplateColumns: { xs: "minmax(0, 1fr)", lg: "minmax(0, 1fr) 380px" }, gap: 2, alignItems: "start" }}>
      <ValuesForm form={form} values={values} findings={review.findings.filter((finding) => finding !== nameFinding)}
        onChange={(path, value) => setValues((current) => withValue(current, path, value))} />
      <Stack id="output" component={Paper} variant="outlined" spacing={1.5} sx={{ p: 2, position: { lg: "sticky" }, top: 16 }}>
        <Stack direction="row" spacing={1.5}>
          <TextField id="release" fullWidth label={word("releaseName")} value={release} onChange={({ target }) => setRelease(target.value.trim())}
            error={!isReleaseValid || Boolean(nameFinding)} helperText={isReleaseValid ? nameFinding && word("nameTooLong") : word("releaseNameRule")} />
          <TextField id="namespace" fullWidth label={word("namespace")} value={namespace} onChange={({ target }) => setNamespace(target.value.trim())}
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
          </>
        )}
      </Stack>
    </Box>
  );
}

/** @param {{ chart: string }} props */
export function Install({ chart }) {
  const word = useWords();
  const { form, problem } = useChartForm(chart);
  return (
    <>
      <Box sx={{ display: "flex", alignItems: "baseline", gap: 2, mb: 2 }}>
        <Typography variant="h5" component="h1">{word("install")} {chart}</Typography>
        <Link href="#/_new" variant="body2">{word("otherChart")}</Link>
      </Box>
      <Wrong problem={problem} />
      {form ? <InstallForm form={form} /> : !problem && <LinearProgress aria-label={word("install")} />}
    </>
  );
}
