// Checks one group of a release's tabs.
//
//   node console-views.mjs rabbitmq|backups|monitoring ADDRESS RELEASE DIRECTORY
//
// The token is the first line of the input.
import assert from "node:assert/strict";
import { browse } from "./browsing.mjs";
import { checkKeys } from "./console-keys.mjs";
import { checkChinese, nextLine, openRelease } from "./console-session.mjs";

/** @typedef {import("./console-session.mjs").Browser} Browser */

const [group, address, release, directory] = process.argv.slice(2);

/** @type {Record<string, (browser: Browser) => Promise<void>>} */
const groups = {
  async rabbitmq({ page, judge, tab }) {
    await tab("Servers");
    await page.getByText(`→ ${release}-server-2: connected`).nth(1).waitFor();
    await judge("members");
    await tab("Queues");
    await page.getByRole("row", { name: "orders quorum running 1 0 0 3/3" }).waitFor();
    await judge("queues");
    await page.getByLabel("Search").fill("stream");
    await page.getByRole("cell", { name: "orders" }).waitFor({ state: "detached" });
    await page.getByRole("cell", { name: "events" }).waitFor();
    // More queues than one response holds, made of those that exist.
    await page.route("**/queues?*", async (route) => {
      const answer = await (await route.fetch({ url: route.request().url().split("?")[0] })).json();
      const isFirst = route.request().url().endsWith("cursor=1");
      await route.fulfill({ json: isFirst ? { ...answer, queues: answer.queues.slice(0, 1), next: 21 } : { ...answer, queues: answer.queues.slice(1) } });
    });
    await tab("Overview");
    await tab("Queues");
    await page.getByText("The search covers only this part.").waitFor();
    await page.getByRole("button", { name: "Next part" }).click();
    await page.getByRole("cell", { name: "orders" }).waitFor();
    console.log("healthy");
    await nextLine();
    await tab("Servers");
    await page.getByText(`${release}-server-2 is down`).first().waitFor();
    await page.getByRole("list", { name: "Findings" }).getByText(`${release}-server-2`).first().waitFor();
    await page.getByText(`→ ${release}-server-2: disconnected`).nth(1).waitFor();
    await judge("member-down");
    await tab("Overview");
    await page.getByText("Not ready", { exact: true }).waitFor();
    await checkChinese({ page, judge, tab });
  },

  async backups({ page, judge, tab }) {
    await tab("Backups");
    let starts = 0;
    page.on("request", (request) => {
      starts += Number(request.method() === "POST");
    });
    await page.getByRole("button", { name: "Back up now" }).dblclick();
    await page.getByText("Backup: Complete").waitFor();
    assert.equal(starts, 1, "requests of a double click");
    await page.getByRole("button", { name: "List backups" }).click();
    await page.getByRole("row", { name: /manual/ }).getByRole("button").click();
    await page.getByText("Verification: Complete").waitFor();
    await page.getByText("The backup is intact.").waitFor();
    await judge("backups");
    await tab("Key report");
    await page.getByRole("button", { name: "Analyze newest backup" }).click();
    await page.getByLabel("Largest keys").getByRole("row", { name: /^cart string \d+ B 6 / }).waitFor();
    await page.getByLabel("Memory by prefix").getByRole("row", { name: "<img src=x>: hash 1 " }).waitFor();
    await judge("key-report");
    await tab("Backups");
    console.log("verified");
    await nextLine();
    await page.getByRole("button", { name: "Verify newest" }).click();
    await page.getByText("Verification: Failed").waitFor();
    await page.getByText("Verification failed.").waitFor();
    await judge("damaged-backup");
    console.log("write keys");
    await nextLine();
    await checkKeys({ page, judge, tab });
    await page.getByRole("link", { name: "All releases" }).click();
    await page.getByRole("row", { name: "redis Serving 1/1" }).waitFor();
    await page.getByRole("row", { name: "redis-restore Completed –" }).waitFor();
    await judge("releases");
  },

  async monitoring({ page, judge, tab }) {
    await tab("Monitoring");
    await page.getByText("No alert is firing.").waitFor();
    await page.getByRole("figure").getByText(/: \d/).first().waitFor();
    console.log("healthy");
    await nextLine();
    await page.getByRole("alert").filter({ hasText: "RedisMemory" }).getByRole("link", { name: "Runbook" }).first().waitFor();
    await judge("monitoring");
  },
};

await browse(directory, async (/** @type {Browser} */ browser) => {
  await openRelease(browser.page, address, release, await nextLine());
  await groups[group](browser);
}, /401|403.*rotated-logs|net::ERR_/);
