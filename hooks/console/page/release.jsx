// One release, as it changes: its pods on their nodes, its operations, and what else can be asked.
import { useContext, useState } from "react";
import { Box, Button, Card, CardContent, Chip, Link, Tab, Tabs, Typography } from "@mui/material";
import { Actions } from "./actions.jsx";
import { order } from "./api.js";
import { Backups } from "./backups.jsx";
import { prefixOf } from "./clusters.js";
import { Events } from "./events.jsx";
import { familyOf } from "./families.js";
import { Findings } from "./findings.jsx";
import { Logs } from "./logs.jsx";
import { Monitoring } from "./monitoring.jsx";
import { Operations } from "./operations.jsx";
import { Missing, PageError, PodName, Rows, Sure, Wrong, when } from "./parts.jsx";
import { useRenewed } from "./releases.jsx";
import { Settings } from "./settings.jsx";
import { Terminal } from "./terminal.jsx";
import { useWatched } from "./watched.js";
import { Language, useStates, useWords } from "./words.js";

/** Pods by the nodes that they run on: what is lost with a node is seen at once. */
function Nodes({ pods }) {
  const state = useStates();
  const word = useWords();
  const nodes = Map.groupBy(pods, (pod) => pod.node ?? word("notScheduled"));
  return (
    <Box sx={{ display: "grid", gridTemplateColumns: "repeat(auto-fill, minmax(240px, 1fr))", gap: 2, my: 2 }}>
      {[...nodes].sort().map(([node, own]) => (
        <Card key={node} variant="outlined">
          <CardContent>
            <Typography variant="subtitle2" component="h3" gutterBottom>{node}</Typography>
            {own.map((pod) => (
              <Box key={pod.name} sx={{ display: "flex", alignItems: "center", gap: 1, my: 0.5 }}>
                <Chip size="small" variant={pod.isReady ? "filled" : "outlined"} color={pod.isReady || pod.state === "Succeeded" ? "success" : "warning"} label={state(pod.state === "Running" && !pod.isReady ? "NotReady" : pod.state)} />
                <Typography variant="body2" sx={{ overflowWrap: "anywhere", flexGrow: 1 }}><PodName name={pod.name} />{pod.restarts > 0 && ` (${word("restarts")}: ${pod.restarts})`}</Typography>
              </Box>
            ))}
          </CardContent>
        </Card>
      ))}
    </Box>
  );
}

/** A table under its title, where it has rows. */
function Section({ title, rows, columns }) {
  return rows?.length > 0 && (
    <>
      <Typography variant="h6" component="h2" sx={{ mt: 3 }}>{title}</Typography>
      <Rows label={title} rows={rows} keyOf={(row) => row.name} columns={columns} />
    </>
  );
}

function Overview({ release, family, cluster, place, onView }) {
  const word = useWords();
  const state = useStates();
  const language = useContext(Language);
  const [problem, setProblem] = useState();
  const asked = (answer) => answer.then(() => setProblem(undefined), setProblem);
  return (
    <>
      <Wrong problem={problem} />
      {family && <Findings place={place} trigger={JSON.stringify([release.revision, release.workloads, release.jobs])} />}
      {release.pods && <Nodes pods={release.pods} />}
      <Box sx={{ display: "flex", flexWrap: "wrap", gap: 1 }}>
        {family && release.operations && (
          <Sure variant="outlined" label={word("restartAll")} what={word("restartAllHelp")} onSure={() => asked(order(`${place}/restart`, {}))} />
        )}
        <Button variant="outlined" onClick={() => onView("settings")}>{word("scale")}</Button>
      </Box>
      {family && <Actions release={release} cluster={cluster} place={place} />}
      <Section title={word("workloads")} rows={release.workloads} columns={[
        [word("name"), (workload) => workload.name],
        [word("kind"), (workload) => workload.kind],
        [word("pods"), ({ pods }) => `${pods.ready}/${pods.wanted}`],
      ]} />
      <Section title={word("jobs")} rows={release.jobs} columns={[
        [word("name"), (job) => job.name],
        [word("state"), (job) => state(job.state)],
        [word("started"), (job) => when(job.started, language)],
      ]} />
      <Section title={word("volumes")} rows={release.volumes} columns={[
        [word("name"), (volume) => volume.name],
        [word("state"), (volume) => state(volume.phase)],
        [word("size"), ({ size, wanted }) => (size === wanted ? size : `${size ?? "?"} → ${wanted}`)],
        [word("storageClass"), (volume) => volume.storageClass],
      ]} />
    </>
  );
}

export function Release({ cluster, namespace, fullName }) {
  const word = useWords();
  const language = useContext(Language);
  const place = `${prefixOf(cluster)}namespaces/${namespace}/releases/${fullName}`;
  const { answer: release, seen, problem } = useWatched(`${place}/events`);
  const { answer: features } = useRenewed(`${prefixOf(cluster)}features`, 60_000);
  const [selected, setView] = useState();
  const family = familyOf(release?.chart);
  // An operation chart has no servers, so it opens on its operation.
  const first = !family && release?.operations ? "operations" : "overview";
  const views = {
    overview: Overview,
    ...(release?.operations || release?.unknown.length > 0 ? { operations: Operations } : {}),
    ...family?.views,
    ...(family && features?.monitoring && { monitoring: Monitoring }),
    ...(family && { backups: Backups }),
    settings: Settings,
    logs: Logs,
    ...(family && features?.terminal && { terminal: Terminal }),
    events: Events,
  };
  const view = selected in views ? selected : first;
  const View = views[view];
  return (
    <>
      <Link href="#/">← {word("back")}</Link>
      <Typography variant="h5" component="h1" sx={{ mt: 1, overflowWrap: "anywhere" }}>{release?.name ?? fullName}{cluster && <Chip label={cluster} color="primary" variant="outlined" sx={{ ml: 1.5 }} />}</Typography>
      {release && (
        <Typography color="text.secondary">
          {release.namespace} · {release.offering && `${release.offering.chart} ${release.offering.version} · `}{release.chart} {release.chartVersion} · {word("revision")} {release.revision}
          {release.comingRevision && `, ${word("coming")} ${release.comingRevision}`} · {word("asOf")} {when(seen, language)}
        </Typography>
      )}
      <Wrong problem={problem} seen={seen} />
      <Missing unknown={release?.unknown} />
      {release && (
        <PageError.Provider value={problem?.message}>
          <Tabs value={view} onChange={(_, next) => setView(next)} variant="scrollable" allowScrollButtonsMobile sx={{ mb: 2 }}>
            {Object.keys(views).map((name) => <Tab key={name} value={name} label={word(name)} />)}
          </Tabs>
          <View key={view} release={release} family={family} view={view} onView={setView} cluster={cluster} place={place} />
        </PageError.Provider>
      )}
    </>
  );
}
