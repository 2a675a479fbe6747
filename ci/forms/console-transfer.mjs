// Moves a topic by the console's page as a person would, takes it back once half way, follows the log of a broker over a restart, and
// restarts it.
//
//   node console-transfer.mjs ADDRESS RELEASE TARGET TOPIC DIRECTORY
//
// The token is the first line of the input. What it has done is said line by line; after `taken back` it goes on when a line comes, after
// `following` the broker of the first group has to be restarted, and a line says that it serves again.
import { createInterface } from "node:readline";
import { browse, signIn } from "./browsing.mjs";

const [address, release, target, topic, directory] = process.argv.slice(2);
const LONGEST = 600_000;
// Beside what is always so: this user may not read files of nodes, and a log that is resumed may meet the moment between two pods.
const EXPECTED = /401|net::ERR_|403.*\/rotated-logs\/|404 .*\/log\?.*&follow=true/;
const lines = createInterface({ input: process.stdin })[Symbol.asyncIterator]();
const { value: token } = await lines.next();

await browse(directory, async ({ page, judge, tab, surely, faults }) => {
  // Chromium's note does not tell a log that is resumed from one that is opened.
  page.on("response", (answer) => {
    if (answer.status() === 404 && !answer.request().headers()["last-event-id"]) {
      faults.push(`404 ${answer.url()}`);
    }
  });
  await page.goto(address);
  await signIn(page, token);
  await page.locator(`a[href$="/${release}"]`).click();
  await tab("Operations");
  const transfer = page.locator('[data-operation="transfer_topic"]');
  await transfer.getByRole("button", { name: "Configure" }).click();
  const field = (path) => transfer.locator(`[data-path="root.${path}"] input`);
  await field("topic").fill("nowhere");
  await field("target.release").fill(target);
  await transfer.getByRole("button", { name: "Dry run" }).click();
  await transfer.getByText("would be refused").waitFor();
  console.log("a plan is refused");
  await field("topic").fill(topic);
  await transfer.getByRole("button", { name: "Dry run" }).click();
  await transfer.getByText("topic_in_target").waitFor();
  await judge("plan");

  await transfer.getByRole("button", { name: "Start" }).click();
  await page.getByText("topic_in_target: done").waitFor({ timeout: LONGEST });
  await judge("half-way");
  await surely("Roll back");
  await page.getByRole("row", { name: /transfer_topic Superseded/ }).waitFor({ timeout: LONGEST });
  console.log("taken back");
  await lines.next();

  await transfer.getByRole("button", { name: "Configure" }).click();
  await transfer.getByRole("button", { name: "Start" }).click();
  await page.getByText("topic_claimed: done").waitFor({ timeout: LONGEST });
  await tab("Events");
  await page.getByRole("table").waitFor();
  console.log("on its way");
  // The server is killed now, and nobody touches the page.
  await page.getByText("told while the console was away").waitFor({ timeout: LONGEST });
  await tab("Operations");
  for (const step of ["topic_deleted", "source_drained", "source_closed", "topic_in_target", "groups_in_target"]) {
    await page.getByText(`${step}: done`).waitFor({ timeout: LONGEST });
  }
  await page.getByRole("row", { name: /transfer_topic Done/ }).waitFor({ timeout: LONGEST });
  await judge("moved");
  console.log("moved");

  await tab("Topics");
  await page.getByRole("table").waitFor();
  await judge("topics");
  await page.getByRole("table").getByRole("button").first().click();
  await page.getByRole("dialog").getByRole("cell", { name: "read-write" }).first().waitFor();
  await page.keyboard.press("Escape");
  await tab("Consumer groups");
  await page.getByRole("table").waitFor();
  await judge("groups");
  await tab("Servers");
  await page.getByRole("figure", { name: "Replication topology" }).getByText(`${release}-broker-0-master`).waitFor();
  await page.getByRole("figure", { name: "Throughput per second" }).waitFor();
  await judge("brokers");

  const broker = `${release}-broker-0-master-0`;
  const started = (times) => page.waitForFunction(
    (least) => (document.querySelector("#log")?.textContent.match(/boot success/g) ?? []).length >= least, times, { timeout: LONGEST },
  );
  await tab("Logs");
  await page.getByLabel("Container").click();
  await page.getByRole("option", { name: `${broker}/broker` }).click();
  // This user may not read files of nodes.
  await page.getByText("Rotated logs require get permission on nodes/proxy").waitFor();
  await started(1);
  console.log("following");
  await started(2);
  const shown = (await page.locator("#log").textContent()).split("\n");
  if (new Set(shown).size < shown.length) {
    throw new Error("the log shows lines twice");
  }
  await judge("log-over-a-restart");
  await lines.next();

  await tab("Overview");
  await page.getByRole("combobox", { name: "Member" }).click();
  await page.getByRole("option", { name: broker }).click();
  await surely("Restart member");
  await page.getByRole("alert").filter({ hasText: ": Complete" }).waitFor({ timeout: LONGEST });
  await tab("Events");
  await page.getByRole("cell", { name: `Pod ${broker}` }).first().waitFor();
  console.log("restarted");
}, EXPECTED);
