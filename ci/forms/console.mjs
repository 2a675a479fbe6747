// Uses the console's page as a person would, and says line by line what it has seen.
//
//   node console.mjs ADDRESS RELEASE DIRECTORY
//
// The token is the first line of the input. After `watching` somebody has to make the release grow. Screenshots go to the directory.
import { createInterface } from "node:readline";
import assert from "node:assert/strict";
import { browse, signIn } from "./browsing.mjs";

const [address, release, directory] = process.argv.slice(2);
const GROWTH = 600_000;
const MANY = 500;
/** How often the key Tab is pressed at most to get somewhere. */
const MOST_TABS = 20;
const { value: token } = await createInterface({ input: process.stdin })[Symbol.asyncIterator]().next();

/** Presses the key Tab until something has the focus. */
async function reach(page, wanted) {
  for (let pressed = 0; !(await wanted.evaluate((element) => element === document.activeElement)); pressed += 1) {
    if (pressed === MOST_TABS) {
      throw new Error(`the keyboard does not reach ${wanted}`);
    }
    await page.keyboard.press("Tab");
  }
}

await browse(directory, async ({ page, judge, tab }) => {
  await page.goto(address);
  await page.getByLabel("Token").fill("令牌");
  await page.keyboard.press("Enter");
  await page.getByText("A token has only ASCII letters").waitFor();
  await page.getByLabel("Token").fill("wrong");
  await page.keyboard.press("Enter");
  await page.getByRole("alert").filter({ hasNotText: "ASCII" }).waitFor();
  await judge("sign-in");
  await signIn(page, token);
  await judge("releases");
  // By the keyboard alone: to the release, and on to its second view.
  await reach(page, page.locator(`a[href$="/${release}"]`));
  await page.keyboard.press("Enter");
  await page.getByText(`${release}-shard-0-0`, { exact: true }).waitFor();
  await page.getByRole("row", { name: `${release}-shard-0 StatefulSet 1/1` }).waitFor();
  await judge("overview");
  await reach(page, page.getByRole("tab", { name: "Overview" }));
  await page.keyboard.press("ArrowRight");
  await page.keyboard.press("Enter");
  await page.getByText("No operation is running.").waitFor();

  console.log("watching");
  await page.getByRole("heading", { name: "rebalance_slots (post-upgrade)" }).waitFor({ timeout: GROWTH });
  await page.getByText(/: in progress$/).waitFor({ timeout: GROWTH });
  await judge("operation");
  await page.getByRole("row", { name: /rebalance_slots \(post-upgrade\) Done/ }).waitFor({ timeout: GROWTH });
  await judge("operation-done");
  await tab("Overview");
  await page.getByText(`${release}-shard-3-0`, { exact: true }).waitFor();

  await tab("Servers");
  await page.getByRole("table").first().waitFor();
  await page.getByRole("figure", { name: "Replication topology" }).getByText(`${release}-shard-3-0`).waitFor();
  await page.getByRole("figure", { name: "Throughput per second" }).waitFor();
  await judge("servers");
  await tab("Keys");
  await page.getByLabel("Pattern").fill("cart:*");
  await page.getByRole("button", { name: "Find" }).click();
  await page.getByRole("button", { name: "cart:{1}" }).click();
  await page.getByText("three apples").waitFor();
  await judge("keys");

  await tab("Overview");
  await page.getByRole("button", { name: "Scale or configure" }).click();
  await page.getByLabel("Shards", { exact: true }).fill("6");
  await page.locator('[data-path="root.shards.count"] [data-impact="rebalance_slots"]', { hasText: "was 4" }).waitFor();
  // The release is of an offering that shows this field alone.
  assert.match(await page.locator("#effect pre").last().innerText(), /^#.*\nshards:\n {2}count: 6\n?$/);
  await page.getByLabel("Replicas per shard", { exact: true }).waitFor({ state: "detached" });
  await judge("settings");

  await tab("Logs");
  await page.waitForFunction(() => document.querySelector("#log")?.textContent.length > 100);
  await judge("logs");
  await page.getByLabel("Container").click();
  await page.getByRole("option", { name: `${release}-shard-1-0/server` }).click();
  await page.getByLabel("Log file").click();
  await page.getByRole("option", { name: /^0\.log\./ }).first().click();
  // A line of it is longer than all that the server has told before.
  await page.waitForFunction(() => document.querySelector("#log")?.textContent.includes("x".repeat(1000)));
  await page.getByText("Only the end of this log is shown").waitFor();

  const kept = page.waitForEvent("download");
  await page.getByRole("button", { name: "Download all logs" }).click();
  await (await kept).saveAs(`${directory}/logs.tar.gz`);
  await tab("Events");
  await page.getByRole("cell", { name: "OperationDone" }).first().waitFor();
  await judge("events");

  await page.getByRole("button", { name: "中文" }).click();
  await page.getByRole("tab", { name: "事件" }).waitFor();
  await page.getByRole("button", { name: "切换深色模式" }).click();
  await page.setViewportSize({ width: 390, height: 844 });
  await tab("概览");
  await judge("chinese-dark-phone");
  await tab("操作");
  await page.getByRole("row", { name: "rebalance_slots (升级后) 完成" }).waitFor();
  await judge("chinese-operations");

  // As many releases as a platform has, made of the one that is there.
  await page.route("**/api/v1/releases", async (route) => {
    const answer = await (await route.fetch()).json();
    const releases = Array.from({ length: MANY }, (_, number) => ({ ...answer.releases[0], name: `cache-${number}`, fullName: `cache-${number}` }));
    await route.fulfill({ json: { ...answer, releases } });
  });
  await page.setViewportSize({ width: 1280, height: 900 });
  await page.getByRole("button", { name: "English" }).click();
  await page.getByRole("link", { name: "All releases" }).click();
  await page.getByText(`1–50 of ${MANY}`).waitFor();
  await judge("many-releases");
  await page.getByLabel("Search").fill(`cache-${MANY - 1}`);
  await page.getByRole("link", { name: `cache-${MANY - 1}` }).waitFor();

  const plain = await page.context().browser().newPage({ javaScriptEnabled: false, ignoreHTTPSErrors: true });
  await plain.goto(address);
  await plain.locator("noscript code").waitFor();
});
