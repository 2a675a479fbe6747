// A chart's form as KubeSphere draws it: its own AppConfigForm, with stand-ins for the widgets and the API.

import { createRequire } from "node:module";
import { build } from "esbuild";
import yaml from "js-yaml";
import _ from "lodash";
import React from "react";
import renderer from "react-test-renderer";

const require = createRequire(import.meta.url);
const component = require.resolve("@ks-console/shared/lib/components/Apps/AppForms/AppConfigForm/index.js");
const ownFiles = { name: "own", setup: (on) => on.onResolve({ filter: /^([@a-z]|\.\.)/ }, ({ path }) => ({ path, external: true })) };
const [bundle] = (await build({ entryPoints: [component], bundle: true, format: "cjs", write: false, plugins: [ownFiles] })).outputFiles;

const element = React.createElement;
const Changes = React.createContext(null);
const box = ({ children }) => element("div", null, children);
const styled = new Proxy(() => () => box, { get: () => () => box });
const widgets = {
  ...Object.fromEntries(["Input", "InputNumber", "Textarea", "Field"].map((name) => [name, "input"])),
  ...Object.fromEntries(["Alert", "Loading", "Switch"].map((name) => [name, box])),
  useForm: () => [],
  Form: ({ onValuesChange, children }) => element(Changes.Provider, { value: onValuesChange }, children),
  FormItem: function FormItem({ name, children }) {
    const report = React.useContext(Changes);
    return React.cloneElement(children, { id: name.join("."), onChange: (value) => report(_.set({}, name, value)) });
  },
};

/** Opens the form. */
export function open(schema, values) {
  const files = { "values.yaml": yaml.dump(values), "values.schema.json": JSON.stringify(schema) };
  const handle = React.createRef();
  let current = values;
  const rest = {
    yaml: { load: yaml.load, getValue: yaml.dump },
    parser: { safeParseJSON: JSON.parse },
    openpitrixStore: { fileStore: { useQueryFiles: () => ({ data: files, isLoading: false }) } },
    CodeEditor: box,
    useCacheStore: () => [current],
  };
  const modules = { react: React, lodash: _, "styled-components": { default: styled, __esModule: true }, "@kubed/components": widgets };
  const module = {};
  new Function("module", "require", "t", bundle.text)(module, (name) => modules[name] ?? rest, String);
  const form = () => element(module.exports.default, { ref: handle, appName: "chart", versionID: "1" });
  let page;
  renderer.act(() => void (page = renderer.create(form())));
  const inputs = () => page.root.findAll((node) => typeof node.type === "string" && node.props.id);
  const submit = () => {
    renderer.act(() => page.update(form()));
    return yaml.load(handle.current.conf);
  };
  return {
    inputs: () => inputs().map((node) => node.props.id),
    edit(wanted, value) {
      renderer.act(() => inputs().find((node) => node.props.id === wanted).props.onChange(value));
      current = submit();
      submit();
    },
    submit,
  };
}
