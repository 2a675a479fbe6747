// Builds the page of forms into built/, with the schemas of the checkout beside it.
import { cpSync, mkdirSync, rmSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";

const here = dirname(fileURLToPath(import.meta.url));
const built = resolve(here, "built");
/** @param {string} file */
const isOfPage = (file) => /\/console\/page\/[^/]+$/.test(file);
/** The form is that of the console's page, with the libraries of this folder. */
const libraries = {
  name: "libraries",
  setup({ onResolve, resolve: find }) {
    // This folder lacks the library of the console's own validator.
    onResolve({ filter: /^\.\/validator\.js$/ }, ({ importer, kind }) => (
      isOfPage(importer) ? find("@rjsf/validator-ajv8", { kind, resolveDir: here, pluginData: true }) : undefined
    ));
    onResolve({ filter: /^[^.]/ }, ({ path, kind, importer, pluginData }) => (
      isOfPage(importer) && !pluginData ? find(path, { kind, resolveDir: here, pluginData: true }) : undefined
    ));
  },
};

rmSync(built, { recursive: true, force: true });
mkdirSync(built, { recursive: true });
cpSync(resolve(here, "page/index.html"), resolve(built, "index.html"));
cpSync(resolve(here, "page/plain.html"), resolve(built, "plain.html"));
cpSync(resolve(here, "../../schemas"), resolve(built, "schemas"), { recursive: true });
await build({
  entryPoints: [resolve(here, "page/page.jsx"), resolve(here, "page/plain.jsx")],
  outdir: built,
  format: "esm",
  bundle: true,
  minify: true,
  jsx: "automatic",
  plugins: [libraries],
  define: { "process.env.NODE_ENV": '"production"' },
  logLevel: "warning",
});
