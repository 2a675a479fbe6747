// Uses a fleet of two clusters with a Redis pair.
//
//   node console-fleet.mjs ADDRESS DIRECTORY
//
// The tokens for east and west are the first two lines of the input.
import assert from "node:assert/strict";
import { browse } from "./browsing.mjs";
import { nextLine } from "./console-session.mjs";

/** @typedef {import("./console-session.mjs").Browser} Browser */

const [address, directory] = process.argv.slice(2);
const TABS = ["Overview", "Operations", "Servers", "Keys", "Backups", "Settings", "Logs", "Terminal", "Events"];

/** @type {(browser: Browser) => Promise<void>} */
async function signInToBoth({ page, judge }) {
  await page.goto(address);
  await page.getByLabel("Token").fill(await nextLine());
  await judge("sign-in");
  await page.getByRole("button", { name: "Sign in" }).click();
  await page.getByRole("row", { name: "west Chengdu You are not signed in." }).getByRole("button").click();
  await page.getByLabel("Token").fill(await nextLine());
  await page.getByRole("dialog").getByRole("button", { name: "Sign in" }).click();
  await page.getByRole("dialog").waitFor({ state: "detached" });
}

/** @type {(browser: Browser) => Promise<void>} */
async function useRemoteRelease({ page, judge, tab }) {
  await page.getByRole("row", { name: "orders west" }).getByRole("link").click();
  await page.getByText("No problem found.").waitFor();
  await judge("remote-overview");
  await tab("Servers");
  await page.getByRole("row", { name: /orders-redis-server-0.*replica/ }).waitFor();
  assert.doesNotMatch(await page.getByRole("table").first().innerText(), /✗|unreachable/);
  await judge("remote-servers");
  await tab("Keys");
  await page.getByRole("button", { name: "Find" }).click();
  await page.getByRole("button", { name: "cart:1" }).click();
  await page.locator("#value").getByText("apples").waitFor();
  await tab("Logs");
  await page.getByText("MASTER <-> REPLICA sync").first().waitFor();
  await tab("Terminal");
  await page.getByRole("button", { name: "Connect", exact: true }).click();
  await page.locator(".xterm-rows").getByText("$").first().waitFor();
  await page.keyboard.type("echo $((6 * 7))x\n");
  await page.locator(".xterm-rows").getByText("42x").waitFor();
  await tab("Backups");
  await page.getByRole("button", { name: "Back up now" }).click();
  await page.getByText("Backup: Complete").waitFor();
  await judge("remote-backup");
  await page.getByRole("button", { name: "中文" }).click();
  for (const [index, name] of TABS.entries()) {
    await page.getByRole("tab").nth(index).click();
    await page.getByRole("progressbar").waitFor({ state: "detached" });
    await page.waitForTimeout(1000);
    await judge(`${name.toLowerCase()}-zh`);
  }
  await page.locator('a[href="#/"]').first().click();
  await page.getByText("现在可以安全切换").click();
  await judge("fleet-zh");
  await page.getByRole("button", { name: "English" }).click();
}

await browse(directory, async (/** @type {Browser} */ browser) => {
  const { page, judge } = browser;
  page.setDefaultTimeout(90_000);
  await signInToBoth(browser);
  const row = (/** @type {RegExp} */ name) => page.getByRole("row", { name });
  const diagram = page.getByRole("figure", { name: "Links between sites" });
  await row(/orders east Shanghai .* Serving 1\/1 Redis 8.8/).waitFor();
  await row(/orders west Chengdu .* Serving 2\/2 Redis 8.8 None yet/).waitFor();
  await diagram.getByText("west · Chengdu · Standby").waitFor();
  await diagram.getByText(/Replication · up · lag \d+ bytes/).waitFor();
  // The line starts at the standby, which receives the data.
  await diagram.locator("path[marker-start]:not([marker-end])").waitFor({ state: "attached" });
  await page.getByRole("combobox", { name: "Site" }).click();
  await page.getByRole("option", { name: "Chengdu" }).click();
  await row(/orders east/).waitFor({ state: "detached" });
  await useRemoteRelease(browser);
  await row(/orders west .* ago/).waitFor();
  await page.getByText(/replication.role=Primary .*--context west/).waitFor();
  await diagram.getByText("east · Shanghai · Primary").waitFor();
  await judge("fleet");

  console.log("switch over");
  await nextLine();
  await diagram.getByText("west · Chengdu · Primary").waitFor();
  await diagram.getByText("east · Shanghai · Standby").waitFor();
  console.log("stop west");
  await nextLine();
  await row(/west Chengdu .*Kubernetes API request failed/).waitFor();
  await row(/orders west .* Unknown/).waitFor();
  await row(/orders east .* Serving/).waitFor();
  await page.getByText("Safe now").waitFor({ state: "detached" });
  await judge("outage");
}, /401|403 .*rotated-logs|502 .*clusters\/west|net::ERR_/);
