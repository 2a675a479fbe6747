// Uses the console's page as from behind a proxy that signs people in, and looks at texts that would like to be scripts.
//
//   node console-behind-proxy.mjs ADDRESS HEADER RELEASE MARKUP DIRECTORY
//
// The token is the first line of the input. A key, its value, a line of the log and an Event have the markup behind a word for each.
import { createInterface } from "node:readline";
import { browse } from "./browsing.mjs";

const [address, header, release, markup, directory] = process.argv.slice(2);
const { value: token } = await createInterface({ input: process.stdin })[Symbol.asyncIterator]().next();

await browse(directory, async ({ page, judge, tab, faults }) => {
  page.on("dialog", (dialog) => {
    faults.push(`a script has run: ${dialog.message()}`);
    dialog.dismiss();
  });
  const shown = async (word) => {
    await page.getByText(`${word} ${markup}`).first().waitFor();
    await judge(word);
  };
  await page.setExtraHTTPHeaders({ [header]: token });
  await page.goto(address);
  await page.locator(`a[href$="/${release}"]`).click();
  await tab("Keys");
  await page.getByLabel("Pattern").fill("key *");
  await page.getByRole("button", { name: "Find" }).click();
  await page.getByRole("button", { name: `key ${markup}` }).click();
  await shown("value");
  await tab("Logs");
  await shown("log");
  await tab("Events");
  await shown("event");

  // The release has one pod with a PVC, so a restart means downtime but no data loss.
  await tab("Settings");
  const limit = page.locator('[data-path="root.server.resources.limits.memory"]');
  await limit.locator("input").fill("384Mi");
  await page.locator('[data-risk="downtime"]').getByText("server.resources.limits.memory").waitFor();
  await limit.getByText("Downtime", { exact: true }).waitFor();
  await page.locator('[data-risk="data-loss"]').waitFor({ state: "detached" });
  await judge("downtime");

  await page.locator('header a[href="#/"]').click();
  await page.getByRole("link", { name: "New release" }).click();
  await page.locator('a[href="#/_new/rabbitmq"]').click();
  await page.locator("#download:enabled").waitFor();
  await judge("new-release");
}, /403.*\/rotated-logs\//);
