// Continues a list of RocketMQ messages, oldest first, after the store time of its last one.

/** @typedef {{ messages: { stored: string }[], isCutOff: boolean }} Page */

/**
 * The page with the `since` of the next one. That repeats the last millisecond, in which more messages may have been stored. If a
 * single millisecond fills the page, the list has to pass over the rest of it, which `skipped` names.
 * @type {<T extends Page>(page: T) => T & { next?: string, skipped?: string }}
 */
export function withNext(page) {
  const last = page.messages.at(-1)?.stored;
  if (!page.isCutOff || !last) {
    return page;
  }
  return last === page.messages[0].stored ? { ...page, next: new Date(Date.parse(last) + 1).toISOString(), skipped: last } : { ...page, next: last };
}
