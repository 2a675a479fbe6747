// Starts a switchover on a Sentinel release's Overview, finds it in the History, and then sees a replica lose its link.
//
//   node console-actions.mjs ADDRESS RELEASE POD DIRECTORY
//
// The input has an editor's token. After `unlink a replica`, it continues when another line comes.
import assert from "node:assert/strict";
import { browse } from "./browsing.mjs";
import { checkChinese, nextLine, openRelease } from "./console-session.mjs";

const [address, release, pod, directory] = process.argv.slice(2);
const editor = await nextLine();

await browse(directory, async (/** @type {import("./console-session.mjs").Browser} */ { page, judge, tab }) => {
  await openRelease(page, address, release, editor);
  await page.getByRole("combobox", { name: "Member" }).click();
  await page.getByRole("option", { name: pod }).click();
  await page.getByRole("button", { name: "Make master" }).click();
  await page.getByRole("dialog").getByRole("button").last().click();
  await page.getByRole("alert").filter({ hasText: /Complete/ }).waitFor({ timeout: 180_000 });
  await judge("switchover");
  await tab("Operations");
  await page.getByRole("row", { name: /^switch_over Done/ }).first().waitFor();
  await tab("Logs");
  await page.getByRole("combobox", { name: "Container" }).getByText(`${pod}/server`).waitFor();

  await tab("Servers");
  const servers = page.getByLabel("Servers", { exact: true });
  await servers.getByRole("row", { name: new RegExp(`^${pod} .*master healthy .* MiB \\d+\\.\\d+\\.\\d+`) }).waitFor();
  await page.getByLabel("Sentinels").getByRole("row", { name: `healthy mymaster ${pod} master` }).nth(2).waitFor();
  const replicas = page.locator(".react-flow__node", { hasText: "replica" });
  await replicas.nth(1).waitFor();
  const [left, right] = await Promise.all([0, 1].map((index) => replicas.nth(index).boundingBox()));
  assert.equal(left?.y, right?.y, "two replicas of one master are not side by side");
  await judge("sentinel-servers");
  console.log("unlink a replica");
  await nextLine();
  await servers.getByRole("row", { name: new RegExp(`A replica is not replicating ${pod} disconnected \\d+ \\w+ –`) }).waitFor();
  assert.equal(await replicas.filter({ hasText: "A replica is not replicating" }).count(), 1, "replicas that are drawn as broken");
  await judge("unlinked");
  await checkChinese({ page, judge, tab });
  await tab("Overview");
  await page.getByRole("button", { name: "中文" }).click();
  await page.getByRole("listitem").filter({ hasText: "副本未在复制" }).getByText("原因见其日志").waitFor();
  await judge("unlinked-chinese");
}, /401|403.*rotated-logs|net::ERR_/);
