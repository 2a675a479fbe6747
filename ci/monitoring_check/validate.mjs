// Validates custom resources against their CRD schemas, and dashboards against the types of @grafana/schema.
// Usage: node validate.mjs PACKAGES_DIRECTORY DOCUMENTS_FILE
import { readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";

const [packages, file] = process.argv.slice(2);
const load = createRequire(join(packages, "package.json"));
const { Validator } = load("@cfworker/json-schema");
const ts = load("typescript");
const { schemas, resources, dashboards } = JSON.parse(readFileSync(file, "utf8"), (key, value) => {
  // The API server would drop unknown fields.
  if (value?.type === "object" && value.properties) return { additionalProperties: false, ...value };
  // JavaScript has no inline flags. Without the flag, a pattern accepts fewer values.
  return key === "pattern" && typeof value === "string" ? value.replace("(?i)", "") : value;
});
const problems = [];

for (const resource of resources) {
  const validator = new Validator(schemas[`${resource.apiVersion}/${resource.kind}`], "4");
  for (const { instanceLocation, error } of validator.validate(resource).errors) {
    problems.push(`${resource.kind} ${resource.metadata.name}: ${instanceLocation}: ${error}`);
  }
}

// JSON holds the values of string enums, which TypeScript does not accept in place of their members.
const source = join(dirname(file), "dashboards.ts");
const lines = [
  'import type { Dashboard } from "@grafana/schema";',
  "type Json<T> = T extends string ? `${T}` : T extends object ? { [K in keyof T]: Json<T[K]> } : T;",
  `export const dashboards: Json<Dashboard>[] = ${JSON.stringify(dashboards, null, 1)};`,
  "// @ts-expect-error: shows that the types are in effect",
  'export const invalid: Json<Dashboard> = { schemaVersion: 39, panels: [{ type: "stat", gridPos: 1 }] };',
];
writeFileSync(source, lines.join("\n"));
symlinkSync(join(packages, "node_modules"), join(dirname(file), "node_modules"));
const options = { strict: true, noEmit: true, skipLibCheck: true, types: [], lib: ["lib.es5.d.ts"], module: ts.ModuleKind.Preserve };
for (const { messageText } of ts.getPreEmitDiagnostics(ts.createProgram([source], options))) {
  problems.push(`dashboard: ${ts.flattenDiagnosticMessageText(messageText, "\n")}`);
}

for (const problem of problems) console.error(problem);
process.exitCode = problems.length > 0 ? 1 : 0;
