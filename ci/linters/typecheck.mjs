// Type-checks the named files. Unlike the tsc command, it reports nothing in the exempt files that they import.
import { resolve } from "node:path";
import ts from "typescript";

const files = process.argv.slice(2).map((name) => resolve(name));
const types = resolve(import.meta.dirname, "node_modules/@types");
/** @type {ts.CompilerOptions} */
const options = {
  allowJs: true,
  checkJs: true,
  strict: true,
  noEmit: true,
  jsx: ts.JsxEmit.Preserve,
  module: ts.ModuleKind.Preserve,
  target: ts.ScriptTarget.ESNext,
  typeRoots: [types],
  paths: { "js-yaml": [resolve(types, "js-yaml/index.d.ts")] },
  types: ["node"],
};
const host = ts.createCompilerHost(options);
const program = ts.createProgram(files, options, host);
const problems = files.flatMap((name) => ts.getPreEmitDiagnostics(program, program.getSourceFile(name)));
process.stdout.write(ts.formatDiagnostics(problems, host));
process.exitCode = problems.length > 0 ? 1 : 0;
