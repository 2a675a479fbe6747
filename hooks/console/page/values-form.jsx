// A chart's form: the essentials first, and all other fields by section or search.
import { Fragment, useContext, useEffect, useMemo, useState } from "react";
import { Alert, Box, Button, FormHelperText, Link, ListItemButton, Paper, TextField, Typography } from "@mui/material";
import ExpandMore from "@mui/icons-material/ExpandMore";
import { Problem, ask } from "./api.js";
import { Editor, isCollection } from "./form-editor.jsx";
import { Prose } from "./form-field.jsx";
import { FieldFindings, FindingText, Messages } from "./form-findings.jsx";
import {
  at, breadcrumb, essentials, fieldsOf, helpOf, innerTitles, isVisible, isWithin, search, searchSettings, titleOf, unmetConditions, withDefaults,
} from "./form-model.js";
import { RETRY_MILLISECONDS } from "./form-review.jsx";
import { focusInput } from "./form-rows.jsx";
import { categorize } from "./form-sections.js";
import { SettingResults } from "./form-settings.jsx";
import { Language, useWords } from "./words.js";

/**
 * @typedef {import("./form-model.js").Field} Field
 * @typedef {import("./form-model.js").Schema} Schema
 * @typedef {import("./form-review.jsx").Finding} Finding
 * @typedef {{ name: string, version: string, base: string | null, title: string | null, description: string | null, files: string[] }} Chart
 * @typedef {{ chart: Chart, model: Schema, short?: Schema, ui: Record<string, Schema>, fields: Field[], first: Field[],
 *   settings: import("./form-model.js").Setting[] }} Form
 */

const ESSENTIALS = "essentials";
const MAX_RESULTS = 40;
/** A form with more sections shows them by category. */
const MAX_UNGROUPED = 12;

/** @type {(name: string) => Promise<Form>} */
async function load(name) {
  /** @type {(kind: string) => Promise<Schema>} */
  const file = (kind) => ask(`forms/${name}.${kind}.json`);
  const chart = (await ask("charts")).find((/** @type {Chart} */ one) => one.name === name);
  if (!chart) {
    throw new Problem({ status: 404, detail: `chart ${name} not found` });
  }
  const [model, en, zh, short, settings] = await Promise.all([
    file("model"), file("rjsf.ui.en"), file("rjsf.ui.zh-CN"),
    chart.files.includes(`${name}.short.model.json`) ? file("short.model") : undefined, ask(`charts/${name}/settings`),
  ]);
  const fields = fieldsOf(model);
  return { chart, model, short, settings, ui: { en, "zh-CN": zh }, fields, first: essentials(fields, short, Boolean(chart.base)) };
}

/** Loads the form of a chart or offering. @param {string} name */
export function useChartForm(name) {
  const [state, setState] = useState(/** @type {{ form?: Form, problem?: Error & { status: number } }} */ ({}));
  useEffect(() => {
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    let timer;
    // A console that has just started on a slow machine is still generating its forms.
    const attempt = () => load(name).then((form) => setState({ form }), (problem) => {
      setState({ problem });
      timer = problem.status === 504 ? setTimeout(attempt, RETRY_MILLISECONDS) : undefined;
    });
    attempt();
    return () => clearTimeout(timer);
  }, [name]);
  return state;
}

/** @param {{ sections: Map<string, string>, current: string, withErrors: string[], onChoose: (section: string) => void }} props */
function Sections({ sections, current, withErrors, onChoose }) {
  const word = useWords();
  const names = [...sections.keys()].filter((name) => name !== ESSENTIALS);
  const mark = <Box component="span" role="img" aria-label={word("refused")} sx={{ ml: 1, color: "error.main" }}>●</Box>;
  const style = { py: 0.25, px: 1, flexShrink: 0, borderRadius: 0.5, fontSize: 13 };
  /** @type {(name: string, more?: object) => import("react").ReactNode} */
  const item = (name, more) => (
    <ListItemButton key={name} selected={name === current} aria-current={name === current} data-section={name} onClick={() => onChoose(name)}
      sx={{ ...style, ...more }}>
      {sections.get(name)}{withErrors.includes(name) && mark}
    </ListItemButton>
  );
  return (
    <Box component="nav" aria-label={word("sections")} sx={{ display: { xs: "flex", md: "block" }, maxHeight: "calc(100vh - 180px)", overflow: "auto" }}>
      {item(ESSENTIALS, { fontWeight: 600 })}
      {names.length <= MAX_UNGROUPED ? names.map((name) => item(name)) : categorize(names).map(([category, own]) => {
        const isOpen = own.includes(current);
        return (
          <Fragment key={category}>
            <ListItemButton aria-expanded={isOpen} data-category={category} onClick={() => onChoose(own[0])} sx={{ ...style, fontWeight: 600 }}>
              <Box component="span" sx={{ flexGrow: 1 }}>{word(category)}{!isOpen && own.some((name) => withErrors.includes(name)) && mark}</Box>
              <ExpandMore fontSize="small" sx={{ rotate: isOpen ? "0deg" : "-90deg" }} />
            </ListItemButton>
            {isOpen && own.map((name) => item(name, { pl: 2.5 }))}
          </Fragment>
        );
      })}
    </Box>
  );
}

/** Fields in two columns, with a heading wherever the group changes. @param {{ fields: Field[], depth: number, render: (field: Field) => import("react").ReactNode }} props */
function FieldGrid({ fields, depth, render }) {
  const language = useContext(Language);
  /** @type {(field: Field) => string} */
  const heading = ({ groups }) => breadcrumb(groups.slice(depth), language);
  return (
    <Box sx={{ display: "grid", gridTemplateColumns: { xs: "1fr", sm: "1fr 1fr" }, gap: 2.5, mt: 2.5 }}>
      {[...new Set(["", ...fields.map(heading)])].map((title) => (
        <Fragment key={title}>
          {title && <Typography component="h3" variant="subtitle2" sx={{ gridColumn: "1 / -1", fontWeight: 600 }}>{title}</Typography>}
          {fields.filter((field) => heading(field) === title).map((field) => (
            <Box key={field.path} sx={{ minWidth: 0, overflowWrap: "anywhere", gridColumn: isCollection(field.schema) ? "1 / -1" : "auto" }}>
              {render(field)}
            </Box>
          ))}
        </Fragment>
      ))}
    </Box>
  );
}

/**
 * `note` returns extra content for a field, such as the impact of an edit. `locked` returns why a field cannot be edited, if it cannot.
 * @param {{ form: Form, values: import("./form-model.js").Values, findings: Finding[], onChange: (path: string, value: unknown) => void,
 *   note?: (path: string) => import("react").ReactNode, locked?: (path: string) => string | false }} props
 */
export function ValuesForm({ form: { model, ui, fields, first, settings }, values: given, findings, onChange, note, locked }) {
  const word = useWords();
  const language = useContext(Language);
  const start = { section: ESSENTIALS, query: "", isExpanded: false, focus: "" };
  const [view, setView] = useState(start);
  useEffect(() => {
    const places = [...document.querySelectorAll("[data-path]")];
    const place = places.findLast((one) => isWithin(`root.${view.focus}`, one.getAttribute("data-path") ?? ""));
    // In a row of a map, the key is already there.
    focusInput(place?.querySelector(":scope > * > :has([id$=':value'])") ?? place);
  }, [view]);
  const values = useMemo(() => withDefaults(fields, given), [fields, given]);
  const query = view.query.trim();
  const visible = fields.filter((field) => isVisible(field, values));
  const sections = new Map([[ESSENTIALS, word(ESSENTIALS)]]);
  for (const { schema, groups } of first.length < fields.length ? visible : []) {
    sections.set(schema["x-group"], groups.length > 0 ? titleOf(groups[0], language) : word("general"));
  }

  const inSection = visible.filter(({ schema }) => schema["x-group"] === view.section);
  const level = ["basic", "advanced", "expert"].find((one) => inSection.some(({ schema }) => schema["x-level"] === one));
  const main = inSection.filter(({ schema }) => schema["x-level"] === level || schema["x-required"]);
  const more = query ? [] : inSection.filter((field) => !main.includes(field));
  const titled = query ? search(first, query).flatMap(({ path }) => fields.filter((field) => field.path === path)) : [];
  const { matches, isExact } = query ? searchSettings(settings, query) : { matches: [], isExact: false };
  const bySetting = fields.filter(({ path }) => isExact && matches.some(({ field, map }) => field === path && field !== map));
  const results = query ? [...new Set([...bySetting, ...search(fields, query), ...titled])] : [];
  const browsed = view.section === ESSENTIALS ? first.filter((field) => isVisible(field, values)) : main;
  const listed = query ? results.slice(0, MAX_RESULTS) : browsed;
  const shown = view.isExpanded ? [...listed, ...more] : listed;

  /** @type {(path: string, among: Field[]) => Field | undefined} */
  const fieldAt = (path, among) => among.find((field) => isWithin(path, field.path) || isWithin(field.path, path));
  /** @type {(path: string) => import("react").ReactNode} */
  const linkTo = (path) => {
    const field = fieldAt(path, first) ?? fieldAt(path, fields);
    if (!field || !isVisible(field, values)) {
      return <code>{path}</code>;
    }
    const section = first.includes(field) ? ESSENTIALS : field.schema["x-group"];
    return (
      <Link component="button" color="inherit" sx={{ font: "inherit", verticalAlign: "baseline", textAlign: "left" }}
        onClick={() => setView({ ...start, section, isExpanded: true, focus: isWithin(path, field.path) ? path : field.path })}>
        {[breadcrumb([...field.groups, field.schema], language), ...innerTitles(field.schema, path.slice(field.path.length), language)].join(" › ")}
      </Link>
    );
  };
  // A finding goes to its own field or, if that is not on the screen, to another field involved.
  const placed = findings.map((finding) => ({ finding, field: [finding.path, ...finding.related].map((path) => fieldAt(path, shown)).find(Boolean) }));

  /** @type {(field: Field) => import("react").ReactNode} */
  const render = (field) => {
    const { path, schema } = field;
    const [unmet] = unmetConditions(field, values);
    const obstacle = unmet ? <>{word("dependsOn")}{linkTo(unmet)}</> : locked?.(path);
    if (obstacle) {
      return <><Typography variant="body2">{titleOf(schema, language)}</Typography><FormHelperText>{obstacle}</FormHelperText></>;
    }
    const own = placed.filter((one) => one.field === field).map(({ finding }) => finding);
    const ofOthers = own.filter((finding) => !isWithin(finding.path, path));
    const hasError = findings.some((one) => one.isError && (ofOthers.includes(one) || (one.rule !== "required" && one.related.includes(path))));
    return (
      <Editor field={field} ui={at(ui[language], path)} value={at(values, path)} hasError={hasError} onChange={(value) => onChange(path, value)}>
        <Messages path={path} findings={ofOthers} />
        {note?.(path)}
      </Editor>
    );
  };

  /** @type {(map: string, name: string) => void} */
  const addSetting = (map, name) => {
    const entries = at(values, map);
    onChange(map, Array.isArray(entries) ? [...entries, { [name]: "" }] : { ...entries, [name]: entries[name] ?? "" });
    setView({ ...start, section: map.split(".")[0], isExpanded: true, focus: `${map}.${name}` });
  };
  const settingResults = (
    <SettingResults settings={matches} fields={fields} link={linkTo} canEdit={(path) => visible.some((field) => field.path === path)} onAdd={addSetting} />
  );

  const group = !query && model.properties[view.section];
  const withErrors = findings.filter(({ isError }) => isError).map(({ path }) => fieldAt(path, fields)?.schema["x-group"]);
  return (
    <Box id="form" sx={{ display: "grid", gridTemplateColumns: { xs: "minmax(0, 1fr)", md: "190px minmax(0, 1fr)" }, gap: 2, alignItems: "start" }}>
      <Sections sections={sections} current={query ? "" : view.section} withErrors={withErrors} onChoose={(section) => setView({ ...start, section })} />
      <FieldFindings value={{ findings, link: linkTo }}>
        <Paper variant="outlined" sx={{ p: 2 }}>
          <Box sx={{ display: "flex", alignItems: "center", justifyContent: "space-between", gap: 2 }}>
            <Typography variant="h6" component="h2">{query ? word("searchResults") : sections.get(view.section)}</Typography>
            <TextField type="search" label={word("searchSettings")} value={view.query}
              onChange={({ target }) => setView({ ...view, query: target.value, focus: "" })} />
          </Box>
          {group && <FormHelperText><Prose text={helpOf(group, language)} /></FormHelperText>}
          {placed.filter(({ field }) => !field).map(({ finding }, index) => (
            <Alert key={index} severity={finding.isError ? "error" : "warning"} data-rule={finding.rule} sx={{ mt: 1 }}>
              {finding.path && <>{linkTo(finding.path)}: </>}<FindingText finding={finding} />
            </Alert>
          ))}
          {isExact && settingResults}
          <FieldGrid fields={listed} depth={group ? 1 : 0} render={render} />
          {!isExact && settingResults}
          {listed.length + matches.length === 0 && <Typography color="text.secondary">{word("noSettings")}</Typography>}
          {results.length > MAX_RESULTS && <Typography color="text.secondary" sx={{ mt: 2 }}>{word("moreResults")}</Typography>}
          {more.length > 0 && (
            <Button aria-expanded={view.isExpanded} sx={{ mt: 2 }} onClick={() => setView({ ...view, isExpanded: !view.isExpanded, focus: "" })}>
              {word(view.isExpanded ? "hideAdvanced" : "showAdvanced")} ({more.length})
            </Button>
          )}
          {view.isExpanded && more.length > 0 && <FieldGrid fields={more} depth={1} render={render} />}
        </Paper>
      </FieldFindings>
    </Box>
  );
}
