// Calls to the server.
import { noteResponse, route } from "./clusters.js";

/** What the server says is wrong, with its status. */
export class Problem extends Error {
  constructor({ status, detail, isAction = false }) {
    super(detail);
    this.status = status;
    this.isAction = isAction;
  }
}

async function send(path, options = {}) {
  const { cluster, url, headers } = route(path);
  const isAction = (options.method ?? "GET") !== "GET";
  let answer;
  try {
    answer = await fetch(url, { ...options, headers: { ...options.headers, ...headers }, credentials: "same-origin" });
  } catch (error) {
    if (error.name === "AbortError") {
      throw error;
    }
    throw new Problem({ status: 0, detail: "", isAction });
  }
  if (!answer.ok) {
    const told = await answer.json().catch(() => ({}));
    throw new Problem({ status: answer.status, detail: told.detail ?? answer.statusText, isAction });
  }
  noteResponse(cluster);
  return answer;
}

export async function ask(path, options) {
  return (await send(path, options)).json();
}

/** Asks for something to be done, or worked out. */
export function order(path, wanted) {
  return ask(path, { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(wanted) });
}

export function openSocket(path, protocol) {
  const { url, protocols } = route(path);
  return new WebSocket(new URL(url, document.baseURI).href.replace(/^http/, "ws"), [protocol, ...protocols]);
}

export function preview(chart, old, changed) {
  return order(`charts/${chart}/changes`, { old: JSON.stringify(old), new: JSON.stringify(changed) });
}

/** Has the browser keep content as a file. */
export function save(content, name) {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(content);
  link.download = name;
  link.click();
  URL.revokeObjectURL(link.href);
}

/** The same with what the server hands out. */
export async function download(path, name) {
  save(await (await send(path)).blob(), name);
}

/** So long it takes until a broken connection is begun again. */
const AGAIN = 2000;

/** So long a stream of events may be silent: the server says every 15 s that it is there. One that hangs, or whose node is gone, closes nothing. */
const SILENT = 40_000;

const pause = () => new Promise((done) => setTimeout(done, AGAIN));

/** Text as it comes; `onText` is given each part, and `onOpen` is called before. */
export async function read(path, options, onOpen, onText) {
  const answer = await send(path, options);
  onOpen();
  const reader = answer.body.pipeThrough(new TextDecoderStream()).getReader();
  for (let part = await reader.read(); !part.done; part = await reader.read()) {
    onText(part.value);
  }
}

/**
 * Server-sent events, begun again after a broken connection with the last that was seen; ends when the server refuses. A log goes on with what
 * takes the place of its container or pod, and `onBroken` is told too when nothing is wrong with it any more.
 */
export async function watch(path, signal, onEvent, onBroken, { isLog = false } = {}) {
  let last = "";
  while (!signal.aborted) {
    const silence = new AbortController();
    let timer;
    const heard = () => {
      clearTimeout(timer);
      timer = setTimeout(() => silence.abort(), SILENT);
    };
    let rest = "";
    const take = (part) => {
      heard();
      const blocks = (rest + part).split("\n\n");
      rest = blocks.pop();
      for (const block of blocks) {
        const fields = Object.fromEntries(block.split("\n").map((line) => [line.slice(0, line.indexOf(":")), line.slice(line.indexOf(":") + 1).trim()]));
        last = fields.id ?? last;
        if (fields.data) {
          onEvent(fields.event, JSON.parse(fields.data));
        }
      }
    };
    try {
      heard();
      const headers = { Accept: "text/event-stream", ...(last && { "Last-Event-ID": last }) };
      await read(path, { signal: AbortSignal.any([signal, silence.signal]), headers }, () => isLog && onBroken(undefined), take);
    } catch (error) {
      if (signal.aborted) {
        return;
      }
      onBroken(error instanceof Problem ? error : new Problem({ status: 0, detail: "" }));
      // Whoever shows the problem is told all again, so that it goes.
      last = isLog ? last : "";
      if ([401, 403].includes(error.status) || (error.status === 404 && !isLog)) {
        return;
      }
    } finally {
      clearTimeout(timer);
    }
    await pause();
  }
}
