// Finds a RocketMQ message by its key, and resends the dead letters of a group.
//
//   node console-messages.mjs ADDRESS RELEASE TOPIC KEY GROUP WAITING DIRECTORY
//
// The token is the first line of the input. After `cancelled`, it continues when another line comes.
import assert from "node:assert/strict";
import { browse } from "./browsing.mjs";
import { checkChinese, nextLine, openRelease } from "./console-session.mjs";

const [address, release, topic, key, group, waiting, directory] = process.argv.slice(2);

await browse(directory, async (/** @type {import("./console-session.mjs").Browser} */ { page, judge, tab }) => {
  const button = (/** @type {string} */ name) => page.getByRole("button", { name, exact: true });
  /** @type {(name: string, value: string) => Promise<void>} */
  const choose = async (name, value) => {
    await page.getByRole("combobox", { name }).fill(value);
    await page.keyboard.press("Tab");
  };
  /** With pages of two, the list continues until it has every dead letter, or says that it has passed over some. */
  const checkPaging = async () => {
    await page.route("**/dead-letters?*", (route) => route.continue({ url: route.request().url().replace("limit=200", "limit=2") }));
    await button("Find").click();
    await page.getByText("Only the oldest 2 are loaded.").waitFor();
    while (await button("Load more").count() > 0) {
      await button("Load more").click();
      await page.getByRole("progressbar").waitFor({ state: "detached" });
    }
    const isWhole = await page.getByRole("row").count() === Number(waiting) + 1 || await page.getByText(`of ${waiting}`).count() > 0;
    assert.ok(isWhole || await page.getByText("may be missing").count() > 0, "dead letters are missing without a notice");
    await page.unroute("**/dead-letters?*");
  };
  await openRelease(page, address, release, await nextLine());
  await tab("Consumer groups");
  await page.getByLabel("Search").fill(group);
  await button(group).click();
  await page.getByRole("dialog").getByLabel("Queues").getByRole("cell", { name: topic, exact: true }).first().waitFor();
  assert.doesNotMatch(await page.locator("body").innerText(), /\{"|\[object/, "raw JSON in the group's tables");
  await judge("group");
  await button("Close").click();
  await tab("Messages");
  await page.getByRole("textbox", { name: "Message key" }).fill(key);
  await choose("Topic", topic);
  await button("Find").click();
  const found = page.getByRole("row").filter({ hasText: key }).filter({ hasText: topic }).first();
  await found.waitFor();
  assert.equal(await page.getByRole("columnheader", { name: "Body" }).count(), 0, "a body is shown without a request");
  await page.getByLabel("Show bodies").check();
  await button("Find").click();
  assert.notEqual(await found.locator("code").innerText(), "", "the body is empty");
  assert.equal(await found.locator("code *").count(), 0, "the body became HTML");
  await judge("message-search");

  await tab("Dead letters");
  await choose("Consumer group", group);
  await button("Find").click();
  await page.getByText(`${group} · Waiting: ${waiting} ·`).waitFor();
  await page.getByRole("columnheader", { name: "Stored" }).waitFor();
  await checkPaging();
  await button("Resend").click();
  await page.getByRole("dialog").getByText(`resends ${waiting} dead letters`).waitFor();
  await judge("resend-preview");
  await button("Cancel").click();
  console.log("cancelled");
  await nextLine();
  await button("Resend").click();
  await button("Confirm").click();
  const ended = page.getByRole("alert").filter({ hasText: /: (Complete|Failed)/ });
  assert.match(await ended.innerText(), /: Complete/);
  await page.getByText(`${group} · Waiting: 0 ·`).waitFor();
  await judge("resent");
  await button("中文").click();
  await page.getByText(`${group} · 待处理: 0 ·`).waitFor();
  await button("English").click();
  await checkChinese({ page, judge, tab });
}, /401|403.*rotated-logs|net::ERR_/);
