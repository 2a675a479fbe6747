// Connects xterm.js to the console's terminal WebSocket.
import { FitAddon } from "@xterm/addon-fit";
import { Terminal } from "@xterm/xterm";
import { openSocket } from "./api.js";

/** Pasted text is split, because the server limits the size of a message. */
const CHUNK_BYTES = 16_384;

/** @typedef {{ reason: string, detail?: string }} End */

/**
 * Mounts a terminal. xterm.js has no option for a CSP nonce, so the style elements that it creates meanwhile are given one.
 * @param {Terminal} terminal
 * @param {HTMLElement} parent
 */
function mount(terminal, parent) {
  const nonce = document.querySelector("script")?.nonce;
  const create = document.createElement;
  document.createElement = (/** @type {string} */ tag) => Object.assign(create.call(document, tag), tag === "style" && { nonce });
  try {
    terminal.open(parent);
  } finally {
    document.createElement = create;
  }
}

/**
 * Starts a session in `parent`, and returns a function that closes and removes it.
 * @param {HTMLElement} parent
 * @param {string} path
 * @param {(end: End) => void} onEnd
 */
export function startSession(parent, path, onEnd) {
  const terminal = new Terminal({ fontSize: 13, fontFamily: "ui-monospace, 'DejaVu Sans Mono', monospace", scrollback: 5000 });
  const fit = new FitAddon();
  terminal.loadAddon(fit);
  // The shell needs Tab for completion, so Shift+Tab is the keyboard's way out.
  terminal.attachCustomKeyEventHandler((event) => !(event.key === "Tab" && event.shiftKey));
  mount(terminal, parent);
  const observer = new ResizeObserver(() => fit.fit());
  observer.observe(parent);

  const socket = openSocket(path, "terminal.midships.v1");
  socket.binaryType = "arraybuffer";
  const send = (/** @type {string | Uint8Array} */ data) => socket.readyState === WebSocket.OPEN && socket.send(data);
  const sendSize = () => send(JSON.stringify({ columns: terminal.cols, rows: terminal.rows }));
  terminal.onResize(sendSize);
  terminal.onData((text) => {
    const bytes = new TextEncoder().encode(text);
    for (let start = 0; start < bytes.length; start += CHUNK_BYTES) {
      send(bytes.subarray(start, start + CHUNK_BYTES));
    }
  });

  /** @type {End} */
  let end = { reason: "handshake" };
  socket.onopen = () => {
    end = { reason: "disconnected" };
    sendSize();
    terminal.focus();
  };
  socket.onmessage = ({ data }) => {
    if (typeof data === "string") {
      end = JSON.parse(data);
    } else {
      terminal.write(new Uint8Array(data));
    }
  };
  socket.onclose = () => onEnd(end);
  return () => {
    socket.onclose = null;
    socket.close();
    observer.disconnect();
    terminal.dispose();
  };
}
