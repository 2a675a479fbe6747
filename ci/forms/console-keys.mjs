// Opens the keys that `write_keys` of the scenario has written, on the Keys tab.
import assert from "node:assert/strict";

/** @param {import("./console-session.mjs").Browser} browser */
export async function checkKeys({ page, judge, tab }) {
  const button = (/** @type {string} */ name) => page.getByRole("button", { name, exact: true });
  const value = page.locator("#value");
  const find = async (/** @type {string} */ pattern) => {
    await page.getByLabel("Pattern").fill(pattern);
    await button("Find").click();
  };
  /** Loads the pages of a list until its notice is gone. @param {import("playwright-core").Locator} list */
  const loadAll = async (list) => {
    const more = list.getByRole("button", { name: "Load more" });
    await more.waitFor();
    while (await more.count() > 0) {
      await more.click();
      await page.getByRole("progressbar").waitFor({ state: "detached" });
    }
  };
  await tab("Keys");
  await find("many:*");
  await page.getByText(/More keys may match: \d+ found/).waitFor();
  // A page that fails keeps what was found, and can be repeated.
  await page.route("**/keys?*", (request) => request.abort(), { times: 1 });
  await button("Load more").click();
  await button("Try again").click();
  await loadAll(page.locator("main"));
  await page.getByText("of 3500").waitFor();
  await button("Last page").click();
  await button("many:999").click();
  const box = await value.getByText("value 999").boundingBox();
  assert.ok(box && box.y > 0 && box.y + box.height < (page.viewportSize()?.height ?? 0), "the value is outside the window");
  await judge("many-keys");

  await find("t:*");
  for (const [name, text] of [
    [String.raw`t:bin\x00\xff`, String.raw`\xfe\x01`], [String.raw`t:dir\\name`, "a directory"], [String.raw`t:back\\slash`, "<b>订单</b>"],
    [`t:long${"g".repeat(6000)}`, "a long name"],
  ]) {
    await button(name).click();
    await value.locator("pre").getByText(text, { exact: true }).waitFor();
  }
  for (const name of ["hash", "list", "set", "sorted", "stream"]) {
    await button(`t:${name}`).click();
    await loadAll(value);
    await value.getByText("1–8 of 700").waitFor();
  }
  await button("t:hash").click();
  await value.getByRole("row", { name: /^field (\d+) value \1$/ }).first().waitFor();
  await judge("hash");
  await button("t:text").click();
  await loadAll(value);
  assert.equal(await value.locator("pre").textContent(), "订".repeat(9000), "a text of several pages");

  await page.getByRole("combobox", { name: "Database" }).click();
  await page.getByRole("option", { name: "3 (keys: 1)" }).click();
  await button("t:third").click();
  await value.getByText("in database 3").waitFor();
  await page.getByLabel("Pattern").fill("t:hash");
  await button("Open as key").click();
  await value.getByText("Database 3 has no such key").waitFor();
}
