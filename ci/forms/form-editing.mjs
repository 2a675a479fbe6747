// Edits values in `midships form` as a user does: drafts, files, YAML, the keyboard, errors, search and Chinese.
//
//   node form-editing.mjs OFFERING_URL SCREENSHOTS
//
// The URL is the one that `midships form --offering docs/offerings/order-queue.yaml` prints. SCREENSHOTS/values.yaml is the download of
// the form in which YAML was typed.
import assert from "node:assert/strict";
import { readFileSync, readdirSync } from "node:fs";
import { chineseFormat } from "../../hooks/console/page/form-formats-zh.js";
import { withValue } from "../../hooks/console/page/form-model.js";
import { toYaml } from "../../hooks/console/page/form-yaml.js";
import { browse } from "./browsing.mjs";

const [address, directory] = process.argv.slice(2);
const SCHEMAS = new URL("../../schemas/", import.meta.url);
/** Strings that some YAML version reads as something else, or that are hard to write. */
const AWKWARD = [
  "0400", "0X1F", "0o7", "1_000", "1e3", "+.5", "12:30", "2026-01-01", "y", "Off", "~", "", " a ", "a: b", "#a", "<<", "a\n", "a\n\n", " a\nb",
  "a\n\n b \nc", "a\r\nb", "a\u0085b\u2028", "a\n\tb\n", "中文😀",
];

/** Values that break the schema of every text field. @type {(schema: Record<string, any>) => unknown} */
function malformed(schema) {
  if (schema.properties) {
    return Object.fromEntries(Object.entries(schema.properties).map(([name, own]) => [name, malformed(own)]));
  }
  if (schema.additionalProperties?.type) {
    return { "!": malformed(schema.additionalProperties) };
  }
  return schema.items ? [malformed(schema.items)] : '!"\n ';
}

await browse(directory, async (/** @type {import("./console-session.mjs").Browser} */ { page, judge }) => {
  const { keyboard } = page;
  /** @type {(path: string) => import("playwright-core").Locator} */
  const field = (path) => page.locator(`[data-path="root.${path}"]`);
  /** @type {(path: string, rule: string) => Promise<void>} */
  const refused = (path, rule) => field(path).locator(`> [data-rule="${rule}"]`).waitFor();
  /** @type {(text: string) => Promise<void>} */
  const shows = (text) => page.waitForFunction((wanted) => document.querySelector("#values")?.textContent?.includes(wanted), text).then(() => {});
  const valid = () => page.locator("#download:enabled").waitFor();
  const output = () => page.locator("#values").innerText();
  const search = page.locator("[type=search]");
  /** @param {string} chart */
  const open = async (chart) => {
    await page.goto(new URL(`#/_new/${chart}`, address).href);
    await page.getByRole("heading", { name: new RegExp(` ${chart}$`) }).waitFor();
  };
  /** @type {(path: string, text: string) => Promise<void>} */
  const type = async (path, text) => {
    await search.fill(path);
    await field(path).locator("input, textarea").first().fill(text);
  };
  /** Adds a row with the keyboard, and types in its inputs. @type {(path: string, ...texts: string[]) => Promise<void>} */
  const addRow = async (path, ...texts) => {
    await field(path).getByRole("button", { name: /^(Add|添加)$/ }).last().press("Enter");
    for (const text of texts) {
      await keyboard.type(text);
      await keyboard.press("Tab");
    }
  };
  /** @param {Buffer | string} content */
  const load = (content) => page.locator("[type=file]").setInputFiles({ name: "values.yaml", mimeType: "text/yaml", buffer: Buffer.from(content) });
  /** @type {(path: string, data: object) => Promise<any>} */
  const post = async (path, data) => (await page.request.post(new URL(`api/v1/${path}`, address).href, { data })).json();

  async function offering() {
    await page.goto(address);
    await page.getByRole("heading", { name: "Install Order queue" }).waitFor();
    await page.getByText("A RocketMQ cluster for one team").waitFor();
    await search.fill("maxMessageSize");
    await page.getByText("not available in this form").first().waitFor();
    await page.goto(new URL("#/_new/rabbit", address).href);
    await page.getByText("There is no chart with this name.").waitFor();
    await page.getByRole("link", { name: "Choose another chart" }).click();
    await page.getByRole("heading", { name: "Order queue", exact: true }).waitFor();
    assert.equal(await page.locator("main a").count(), 1);
  }

  async function keyboardAndMaps() {
    await open("redis");
    await search.fill("tuning.configuration");
    await addRow("tuning.configuration", "hz", "20");
    await shows("hz: 20\n");
    await addRow("tuning.configuration", "hz", "30");
    await field("tuning.configuration").getByText("Another row has this key.").waitFor();
    await page.getByText("Fix the errors").waitFor();
    await keyboard.press("Enter");
    assert.equal(await page.locator(":focus").innerText(), "Add");
    await addRow("tuning.configuration", "loglevel", "loud");
    await refused("tuning.configuration.loglevel", "directive-value-parses");
    await judge("map");
    await keyboard.press("Enter");
    await search.fill("networkPolicy.clients");
    await addRow("networkPolicy.clients");
    await addRow("networkPolicy.clients[0].pods", "app.kubernetes.io/name", "007");
    await shows('app.kubernetes.io/name: "007"');
    await valid();
  }

  async function typedYaml() {
    await type("server.pod.volumes", "- name: a\n  name: b");
    await field("server.pod.volumes").getByText("Line 2").waitFor();
    assert.ok(await page.locator("#download").isDisabled());
    const volumes = "# Read-only\n- {name: a, configMap: {name: a, defaultMode: 0400}}";
    await type("server.pod.volumes", volumes);
    await shows("defaultMode: 256");
    for (const [template, rule] of [["{{ .Release.Name", "template-parses"], ['{{ include "fullname" . }}', "template-is-defined"]]) {
      await type("extraManifests", `- |\n  kind: ConfigMap\n  metadata:\n    name: ${template}`);
      await refused("extraManifests", rule);
      await field("extraManifests").getByText("only the syntax of templates").waitFor();
      assert.ok(await page.locator("#download").isDisabled());
    }
    await judge("yaml");
    await type("extraManifests", "- {apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: {since: 2026-01-01}}");
    await shows('since: "2026-01-01"');
    await valid();
    const [download] = await Promise.all([page.waitForEvent("download"), page.locator("#download").click()]);
    await download.saveAs(`${directory}/values.yaml`);
    await page.reload();
    await search.fill("server.pod.volumes");
    assert.equal(await field("server.pod.volumes").getByRole("textbox").inputValue(), volumes);
    const awkward = { list: AWKWARD, map: Object.fromEntries(AWKWARD.map((text) => [text, text])) };
    assert.deepEqual((await post("yaml", { text: toYaml(awkward) })).value, awkward);
  }

  async function drafts() {
    await page.locator("#release").fill("carts");
    const withoutSecrets = await output();
    await search.fill("server.pod.env");
    await addRow("server.pod.env", "MODE", "hunter1");
    await type("extraManifests", "- {apiVersion: v1, kind: Secret, metadata: {name: a}, stringData: {a: hunter2}}");
    await search.fill("tuning.configuration");
    await addRow("tuning.configuration", "tls-key-file-pass", "hunter3");
    await search.fill("extraManifests");
    await shows("a: hunter2\n");
    const whole = await output();
    await open("rabbitmq");
    assert.doesNotMatch(await output(), /hz/);
    await open("redis");
    assert.equal(await output(), whole);
    assert.doesNotMatch(await page.evaluate(() => JSON.stringify([{ ...sessionStorage }, { ...localStorage }])), /hunter/);
    await page.reload();
    for (const path of ["server.pod.env[0].value", "extraManifests[0].stringData", "tuning.configuration.tls-key-file-pass"]) {
      await page.locator("#lost", { hasText: path }).waitFor();
    }
    assert.equal(await page.locator("#release").inputValue(), "carts");
    await search.fill("extraManifests");
    assert.match(await field("extraManifests").locator("textarea").first().inputValue(), /kind: Secret/);
    for (const text of [withoutSecrets, await output()]) {
      assert.match(text, /defaultMode: 256[^]*hz: 20/);
    }
    await judge("restored");
  }

  async function files() {
    await open("rabbitmq");
    const initial = await output();
    const text = "# 集群\nreplicas: 5\nversion: 4.2\nimagePullSecrets: [{name: mirror}]\n";
    const windows = `\ufeff${text.replaceAll("\n", "\r\n")}`;
    for (const content of [text, windows, Buffer.from(windows, "utf16le"), Buffer.from(windows, "utf16le").swap16()]) {
      await load(content);
      await shows("replicas: 5");
      assert.match(await output(), /version: "4.2"[^]*- mirror/);
      await valid();
      await page.getByRole("button", { name: "Undo" }).click();
      assert.equal(await output(), initial);
    }
    /** @type {[Buffer | string, string][]} */
    const unreadable = [
      ["replicas: 5\nreplica: 3", "unknown-field"], ["a:\n\tb: 1", "yaml-tab"], [Buffer.from("# caf\xe9", "latin1"), "yaml-encoding"], ["replicas: [5]", "wrong-type"],
    ];
    for (const [content, rule] of unreadable) {
      await load(content);
      await page.locator(`#unloaded [data-rule="${rule}"]`, { hasText: "Line" }).waitFor();
      assert.equal(await output(), initial);
    }
    await judge("unloaded");
    await load("replicas: 2\nserver: {pod: {sidecars: [{name: a, image: a, resources: {requests: {memory: 64Gi}}}]}}");
    await refused("replicas", "replicas-are-odd");
    await field("replicas").locator("input").fill("3");
    await page.getByText("memory use has no maximum").waitFor();
    await page.locator("#reset").click();
    assert.equal(await output(), initial);
  }

  async function settingNames() {
    for (const [chart, name, path] of [
      ["rabbitmq", "vm_memory_high_watermark.relative", "tuning.memoryPercent"], ["rabbitmq", "disk_free_limit.absolute", "tuning.diskFreeLimit"],
      ["redis-cluster", "lazyfree-lazy-eviction", "tuning.lazyFreeing"], ["rocketmq", "flushDiskType", "brokers.flush"],
    ]) {
      await open(chart);
      await search.fill(name);
      await field(path).waitFor();
    }
    await search.fill("listenPort");
    await page.locator('[data-setting="brokers.configuration.listenPort"]', { hasText: "managed by the chart" }).waitFor();
    for (const [chart, map, name] of [
      ["rocketmq", "brokers", "maxMessageSize"], ["rabbitmq", "tuning", "heartbeat"], ["rabbitmq", "tuning", "log.file.rotation.count"],
    ]) {
      await open(chart);
      await search.fill(name);
      await judge(`search-${name}`);
      await page.locator(`[data-setting="${map}.configuration.${name}"]`).getByRole("button", { name: `Add ${name}` }).press("Enter");
      await keyboard.type("30");
      await shows(`${name}: 30\n`);
      await valid();
    }
  }

  async function errorsAtInputs() {
    await open("rocketmq");
    await field("brokers.image.tag").locator("input").fill("5.40");
    await refused("brokers.image.tag", "image-tag-is-a-version");
    await open("redis-sentinel");
    await search.fill("authentication.users");
    await addRow("authentication.users");
    await field("authentication.users[0].name").getByText("Required.").waitFor();
    await field("authentication.users[0].rules").getByText("ACL SETUSER").waitFor();
    await keyboard.type("shop");
    await field("authentication.users[0].rules").locator("input").fill("read only");
    await field("authentication.users[0].secretName").locator("input").fill("shop");
    await addRow("authentication.users", "shop", "~* +@read", "shop");
    await refused("authentication.users[0].rules", "acl-rules-parse");
    await field("authentication.users[1].name").getByText("no other user has").waitFor();
    assert.equal(await field("authentication.users").locator('[aria-invalid="true"]').count(), 2);
    await judge("list");
    await search.fill("");
    await page.getByRole("button", { name: "ACL users › #2 › Name" }).click();
    await field("authentication.users[1].name").locator("input:focus").waitFor();
  }

  async function chinese() {
    await page.getByRole("button", { name: "中文" }).click();
    await page.reload();
    await search.fill("authentication.users");
    await refused("authentication.users[0].rules", "acl-rules-parse");
    const texts = await field("authentication.users").locator("label, legend, button, [role=alert]")
      .evaluateAll((elements) => elements.map((element) => element.textContent || element.getAttribute("title") || ""));
    assert.deepEqual(texts.filter((text) => !/\p{Script=Han}/u.test(text)), []);
    await judge("list-zh");
    const untranslated = new Set();
    for (const file of readdirSync(SCHEMAS).filter((name) => /^[\w-]+\.model\.json$/.test(name))) {
      const { properties } = JSON.parse(readFileSync(new URL(file, SCHEMAS), "utf8"));
      const values = withValue(/** @type {object} */ (malformed({ properties })), "global", {});
      const { findings } = await post(`charts/${file.split(".")[0]}/check`, { values: toYaml(values) });
      assert.ok(findings.length > 20, file);
      for (const { rule, allowed } of findings) {
        if (rule.startsWith("wrong-") && (chineseFormat(allowed) === "" || allowed.startsWith("^"))) {
          untranslated.add(allowed);
        }
      }
    }
    assert.deepEqual([...untranslated], []);
  }

  await page.setViewportSize({ width: 1366, height: 768 });
  for (const step of [offering, keyboardAndMaps, typedYaml, drafts, files, settingNames, errorsAtInputs, chinese]) {
    await step();
    console.log(`passed: ${step.name}`);
  }
});
