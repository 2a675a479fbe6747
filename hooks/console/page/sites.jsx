// The links between sites on one diagram, with their findings and switchover plans.
import { useContext, useEffect, useState } from "react";
import { Accordion, AccordionDetails, AccordionSummary, Box, Chip, Link, Paper, Typography, useTheme } from "@mui/material";
import ExpandMore from "@mui/icons-material/ExpandMore";
import { Handle, MarkerType, Position } from "@xyflow/react";
import { order } from "./api.js";
import { allClusters } from "./clusters.js";
import { Command } from "./command.jsx";
import { ServerFindings } from "./findings.jsx";
import { Diagram } from "./landscape.jsx";
import { Wrong } from "./parts.jsx";
import { addressOf } from "./releases.jsx";
import { Language, useWords } from "./words.js";

/**
 * @typedef {{ label: string, cluster: string, namespace: string, fullName: string, chart: string, role: string }} Site
 * @typedef {{ kind: string, from: number, to: number, isUp: boolean | null, lag: { bytes?: number, messages?: number } | null,
 *   lagSeconds?: number }} SiteLink
 * @typedef {{ to: string, isSafe: boolean, obstacles: string[], steps: { site: string, values: string[], command: string | null }[] }} Plan
 * @typedef {{ nodes: Site[], links: SiteLink[], findings: import("./findings.jsx").Finding[], switchovers: Plan[] }} Group
 */

const WIDTH = 250;
/** Leaves room for the label of a link. */
const COLUMN = 560;
const ROW = 100;
/** The end of a link that its data reaches. A link starts at the site that connects. A shovel can work either way, so it has no arrow. */
const ARROWS = /** @type {Record<string, string>} */ ({ Replication: "markerStart", Federation: "markerStart", NameServer: "markerEnd" });

/** @param {{ data: { site: Site } }} props */
function SiteNode({ data: { site } }) {
  const word = useWords();
  const place = allClusters().find(({ name }) => name === site.cluster)?.site;
  const style = { opacity: 0 };
  return (
    <Paper variant="outlined" sx={{ p: 1, width: WIDTH, borderWidth: 2, borderStyle: site.chart ? "solid" : "dashed", pointerEvents: "all" }}>
      <Handle type="source" position={Position.Left} isConnectable={false} style={style} />
      <Typography variant="subtitle2" noWrap title={site.label}>
        {site.chart ? <Link href={addressOf(site)}>{site.namespace}/{site.fullName}</Link> : site.label}
      </Typography>
      <Typography variant="caption" component="div" noWrap>
        {site.chart ? [site.cluster, place, site.role === "None" ? site.chart : word(site.role)].filter(Boolean).join(" · ") : word("unknownSite")}
      </Typography>
      <Handle type="target" position={Position.Right} isConnectable={false} style={style} />
    </Paper>
  );
}

const nodeTypes = { site: SiteNode };

/** Each group takes rows of its own: on the left what is connected to, and on the right what connects. @param {{ groups: Group[] }} props */
function Drawing({ groups }) {
  const word = useWords();
  const language = useContext(Language);
  const { palette } = useTheme();
  let top = 0;
  const nodes = groups.flatMap((group, number) => {
    const heights = [top, top];
    const placed = group.nodes.map((site, index) => {
      const isTarget = group.links.some(({ to }) => to === index);
      const column = isTarget && site.role !== "Standby" ? 0 : 1;
      heights[column] += 1;
      return { id: `${number} ${index}`, type: "site", position: { x: column * COLUMN, y: (heights[column] - 1) * ROW }, data: { site } };
    });
    top = Math.max(...heights);
    return placed;
  });
  const edges = groups.flatMap(({ links }, number) => links.map(({ kind, from, to, isUp, lag, lagSeconds }, index) => {
    const states = /** @type {const} */ ({ true: ["linkUp", "success"], false: ["linkDown", "error"], null: ["Unknown", "info"] });
    const [state, color] = states[`${isUp}`];
    const lags = lagSeconds === undefined ? lag ?? {} : { seconds: lagSeconds };
    const amounts = Object.entries(lags).map(([unit, count]) => `${word("linkLag")} ${count.toLocaleString(language)} ${word(`${unit}Unit`)}`);
    return {
      id: `${number} link ${index}`, source: `${number} ${from}`, target: `${number} ${to}`, animated: isUp === false, focusable: false,
      label: [word(`${kind}Link`), word(state), ...amounts].join(" · "),
      style: { stroke: palette[color].main, strokeWidth: 2, animationDirection: ARROWS[kind] === "markerStart" ? "reverse" : "normal" },
      ...(kind in ARROWS && { [ARROWS[kind]]: { type: MarkerType.ArrowClosed, color: palette[color].main, orient: "auto-start-reverse" } }),
      labelStyle: { fill: palette.text.primary, fontSize: 12 },
      labelBgStyle: { fill: palette.background.default },
    };
  }));
  return <Diagram label={word("sites")} height={top * ROW + 40} nodes={nodes} edges={edges} nodeTypes={nodeTypes} />;
}

/** @param {{ plan: Plan }} props */
function Switchover({ plan: { to, isSafe, obstacles, steps } }) {
  const word = useWords();
  return (
    <Accordion variant="outlined" disableGutters>
      <AccordionSummary expandIcon={<ExpandMore />}>
        <Typography variant="body2" sx={{ mr: 2, alignSelf: "center" }}>{word("switchoverTo")}{to}</Typography>
        <Chip size="small" color={isSafe ? "success" : "warning"} label={word(isSafe ? "safeNow" : "notSafeNow")} />
      </AccordionSummary>
      <AccordionDetails sx={{ typography: "body2" }}>
        {isSafe && word("switchoverHelp")}
        <Box component={isSafe ? "ol" : "ul"} sx={{ pl: 3, my: 1 }}>
          {obstacles.map((why) => <li key={why}>{why}</li>)}
          {steps.map(({ site, values, command }) => (
            <li key={site}>{site}{!command && word("deployValues")}<Command text={command ?? values.join(", ")} /></li>
          ))}
        </Box>
      </AccordionDetails>
    </Accordion>
  );
}

/**
 * The groups that have one of the listed releases.
 * @param {({ sites?: object[] } | undefined)[]} surveys
 * @param {Record<string, any>[]} releases
 */
export function useGroups(surveys, releases) {
  const [{ groups = [], problem }, setResult] = useState(/** @type {{ groups?: Group[], problem?: Error }} */ ({}));
  const request = JSON.stringify({ sites: surveys.flatMap((survey) => survey?.sites ?? []) });
  useEffect(() => {
    let isCurrent = true;
    const wanted = JSON.parse(request);
    const joined = wanted.sites.length > 0 ? order("site-groups", wanted) : Promise.resolve([]);
    joined.then((found) => ({ groups: found }), (error) => ({ problem: error })).then((result) => isCurrent && setResult(result));
    return () => {
      isCurrent = false;
    };
  }, [request]);
  const listed = new Set(releases.map((release) => addressOf(/** @type {Site} */ (release))));
  return { groups: groups.filter(({ nodes }) => nodes.some((site) => listed.has(addressOf(site)))), problem };
}

/** @param {{ groups: Group[] }} props */
export function SiteFindings({ groups }) {
  return <ServerFindings answer={{ findings: groups.flatMap((group) => group.findings) }} />;
}

/** @param {{ groups: Group[], problem?: Error }} props */
export function Sites({ groups, problem }) {
  const word = useWords();
  return (groups.length > 0 || problem) && (
    <>
      <Typography variant="h6" component="h2" sx={{ mt: 3 }}>{word("sites")}</Typography>
      <Wrong problem={problem} />
      {groups.length > 0 && <Drawing groups={groups} />}
      {groups.flatMap((group) => group.switchovers).map((plan) => <Switchover key={plan.to} plan={plan} />)}
    </>
  );
}
