// The home page of a fleet: its clusters, the links between sites, and all releases.
import { useContext, useState } from "react";
import { Box, Button, Chip, Dialog, MenuItem, TextField, Typography } from "@mui/material";
import { allClusters, isSignedIn } from "./clusters.js";
import { familyOf } from "./families.js";
import { useReports } from "./fleet-polling.js";
import { Missing, Rows, when } from "./parts.jsx";
import { Heading, ReleaseTable, confirmed, matches } from "./releases.jsx";
import { SignIn } from "./sign-in.jsx";
import { SiteFindings, Sites, useGroups } from "./sites.jsx";
import { Language, useWords } from "./words.js";

/**
 * @typedef {import("./clusters.js").Cluster} Cluster
 * @typedef {import("./fleet-polling.js").Report} Report
 * @typedef {Record<string, any>} Row
 */

const FILTERS = ["site", "family", "version", "health"];
/** As in `doctor`. */
const EXPIRY_NOTICE = 7 * 86_400_000;
/** @type {[Intl.RelativeTimeFormatUnit, number][]} */
const UNITS = [["day", 86_400_000], ["hour", 3_600_000], ["minute", 60_000], ["second", 1000]];

/** The releases of a cluster with their facts. Those of an unreachable one keep their place. @type {(cluster: Cluster, report: Report) => Row[]} */
function rowsOf({ name, site }, { list, checked, inventory, problem }) {
  const key = (/** @type {Row} */ { namespace, fullName }) => `${namespace}/${fullName}`;
  const facts = new Map((inventory?.releases ?? []).map((/** @type {Row} */ one) => [key(one), one]));
  return confirmed(list?.releases ?? [], checked?.releases ?? []).map((/** @type {Row} */ release) => ({
    ...(facts.get(key(release)) ?? {}),
    ...release,
    ...(problem && { health: "Unknown", pods: null, cause: null, pending: [] }),
    cluster: name,
    site,
    family: familyOf(release.chart)?.name,
  }));
}

/** A time relative to now. @param {{ time: string, isUrgent?: boolean }} props */
function Relative({ time, isUrgent = false }) {
  const language = useContext(Language);
  const distance = Date.parse(time) - Date.now();
  const [unit, length] = UNITS.find(([, size]) => Math.abs(distance) >= size) ?? UNITS[UNITS.length - 1];
  const text = new Intl.RelativeTimeFormat(language).format(Math.trunc(distance / length), unit);
  return <Box component="time" dateTime={time} title={when(time, language)} sx={{ color: isUrgent ? "error.main" : undefined }}>{text}</Box>;
}

/** The clusters that show no current data, each with the cause. @param {{ reports: Record<string, Report>, onSignIn: (one: Cluster) => void }} props */
function Absent({ reports, onSignIn }) {
  const word = useWords();
  const language = useContext(Language);
  const absent = allClusters().filter((cluster) => !isSignedIn(cluster) || reports[cluster.name]?.problem);
  const cause = (/** @type {Cluster} */ cluster) => {
    const { problem, seen } = reports[cluster.name] ?? {};
    return (
      <>
        {problem ? problem.message || word("unreached") : word("notSignedIn")}
        {seen && ` (${word("lastKnown")} ${when(seen, language)})`}
        {(!problem || problem.status === 401 || problem.status === 403) && (
          <Button size="small" aria-label={`${word("signIn")}: ${cluster.name}`} onClick={() => onSignIn(cluster)}>{word("signIn")}</Button>
        )}
      </>
    );
  };
  return absent.length > 0 && (
    <Box sx={{ mb: 2 }}>
      <Rows label={word("absentClusters")} rows={absent} keyOf={(/** @type {Cluster} */ { name }) => name} columns={[
        [word("cluster"), (/** @type {Cluster} */ { name }) => name],
        [word("site"), (/** @type {Cluster} */ { site }) => site],
        [word("absentCause"), cause],
      ]} />
    </Box>
  );
}

/** One chip for each cluster, with its number of releases. @param {{ reports: Record<string, Report> }} props */
function Overview({ reports }) {
  return (
    <Box sx={{ display: "flex", flexWrap: "wrap", gap: 1, mb: 2 }}>
      {allClusters().map(({ name }) => {
        const { list, problem } = reports[name] ?? {};
        const color = list ? "success" : "default";
        return <Chip key={name} variant="outlined" color={problem ? "error" : color} label={`${name}: ${list && !problem ? list.releases.length : "?"}`} />;
      })}
    </Box>
  );
}

export function Fleet() {
  const word = useWords();
  const [signIns, setSignIns] = useState(0);
  const [signingIn, setSigningIn] = useState(/** @type {Cluster | undefined} */ (undefined));
  const [search, setSearch] = useState("");
  const [chosen, setChosen] = useState(/** @type {Record<string, string>} */ ({}));
  const reports = useReports(signIns);
  const all = allClusters().flatMap((cluster) => rowsOf(cluster, reports[cluster.name] ?? {}));
  const releases = all.filter((row) => FILTERS.every((field) => !chosen[field] || row[field] === chosen[field])
    && matches(search, [row.name, row.cluster, row.namespace, row.chart, ...FILTERS.map((field) => row[field])]));
  const links = useGroups(allClusters().map(({ name }) => reports[name]?.survey), releases);
  const unknown = Object.entries(reports).filter(([, { problem }]) => !problem).flatMap(([name, { list, inventory, survey }]) => (
    [list, inventory, survey].flatMap((answer) => answer?.unknown ?? []).map(({ part, why }) => ({ part: `${name}: ${part}`, why }))
  ));
  const backup = (/** @type {Row} */ { hasBackups, lastBackup }) => (
    lastBackup ? <Relative time={lastBackup} /> : word(hasBackups ? "noBackupYet" : "–")
  );
  const expiry = (/** @type {Row} */ { hasTls, certificateExpiry: time }) => (
    time ? <Relative time={time} isUrgent={Date.parse(time) - Date.now() < EXPIRY_NOTICE} /> : word(hasTls ? "Unknown" : "–")
  );
  const signedIn = () => {
    setSigningIn(undefined);
    setSignIns(signIns + 1);
  };
  return (
    <>
      <Heading title={word("fleet")} search={search} onSearch={setSearch} />
      <Overview reports={reports} />
      <Absent reports={reports} onSignIn={setSigningIn} />
      <SiteFindings groups={links.groups} />
      <Missing unknown={[...new Map(unknown.map((one) => [one.part + one.why, one])).values()]} />
      <Box sx={{ display: "flex", flexWrap: "wrap", gap: 2, alignItems: "center", mb: 2 }}>
        <Typography variant="h6" component="h2" sx={{ flexGrow: 1 }}>{word("releases")}</Typography>
        {FILTERS.map((field) => (
          <TextField key={field} select label={word(field)} value={chosen[field] ?? ""} sx={{ minWidth: 140 }}
            onChange={({ target }) => setChosen({ ...chosen, [field]: target.value })}>
            <MenuItem value="">{word("anyValue")}</MenuItem>
            {[...new Set([...all, chosen].map((row) => row[field]))].filter(Boolean).sort().map((value) => (
              <MenuItem key={value} value={value}>{field === "health" ? word(value) : value}</MenuItem>
            ))}
          </TextField>
        ))}
      </Box>
      <Box sx={{ "& td, & th": { px: 1 }, "& td:not(:last-of-type), & th": { whiteSpace: "nowrap" } }}>
        <ReleaseTable releases={releases}
          where={["cluster", "site"].map((field) => [word(field), (/** @type {Row} */ row) => row[field]])}
          more={[[word("version"), (/** @type {Row} */ row) => row.version], [word("lastBackupTime"), backup], [word("expiry"), expiry]]} />
      </Box>
      <Sites groups={links.groups} problem={links.problem} />
      <Dialog open={Boolean(signingIn)} onClose={() => setSigningIn(undefined)} slotProps={{ paper: { "aria-label": word("signIn") } }}>
        {signingIn && <SignIn wanted={signingIn} onDone={signedIn} />}
      </Dialog>
    </>
  );
}
