// The Terminal tab: a shell in one of the release's containers.
import { useEffect, useRef, useState } from "react";
import { Global } from "@emotion/react";
import { Alert, Box, Button, MenuItem, TextField, Typography } from "@mui/material";
// @ts-expect-error The bundler imports style sheets as text.
import styles from "@xterm/xterm/css/xterm.css";
import { ask } from "./api.js";
import { Wrong } from "./parts.jsx";
import { useOrderedPods } from "./pod-order.js";
import { startSession } from "./terminal-session.js";
import { useWords } from "./words.js";

/** @param {{ release: Parameters<typeof useOrderedPods>[0], place: string }} props */
export function Terminal({ release, place }) {
  const word = useWords();
  // The hook image has no shell.
  const pods = useOrderedPods(release, place).pods.filter((pod) => pod.component !== "hook");
  const running = pods.flatMap((pod) => pod.runningContainers.map((container) => `${pod.name}/${container}`));
  const [selected, setSelected] = useState("");
  const target = selected || running[0] || "";
  const [session, setSession] = useState(/** @type {{ path: string } | null} */ (null));
  const [end, setEnd] = useState(/** @type {import("./terminal-session.js").End | null} */ (null));
  const [problem, setProblem] = useState();
  const screen = useRef(null);
  useEffect(() => (session && screen.current ? startSession(screen.current, session.path, setEnd) : undefined), [session]);
  const connect = () => {
    const [pod, container] = target.split("/");
    const path = `${place}/pods/${pod}/terminal?${new URLSearchParams({ container })}`;
    setSession(null);
    setEnd(null);
    setProblem(undefined);
    // A browser hides why a WebSocket was refused, so a plain request checks first.
    ask(path).then(() => {
      setSelected(target);
      setSession({ path });
    }, setProblem);
  };
  const isOpen = Boolean(session) && !end;
  return (
    <>
      <Global styles={styles} />
      <Box sx={{ display: "flex", flexWrap: "wrap", gap: 2, alignItems: "center", mb: 2 }}>
        <TextField select label={word("container")} value={target} onChange={(event) => setSelected(event.target.value)}
          slotProps={{ select: { readOnly: isOpen } }} sx={{ minWidth: 260 }}>
          {[...new Set([...running, target])].map((name) => <MenuItem key={name} value={name}>{name}</MenuItem>)}
        </TextField>
        <Button variant="contained" disabled={!target} onClick={isOpen ? () => setSession(null) : connect}>{word(isOpen ? "disconnect" : "connect")}</Button>
        <Typography variant="body2" color="text.secondary">{word(target ? "terminalHelp" : "noContainer")}</Typography>
      </Box>
      <Wrong problem={problem} />
      {end && <Alert severity={["exited", "idle"].includes(end.reason) ? "info" : "error"} sx={{ my: 2 }}>{word(`terminal.${end.reason}`)} {end.detail}</Alert>}
      {session && <Box sx={{ p: 1, bgcolor: "black", borderRadius: 1 }}><Box ref={screen} id="terminal" sx={{ height: "60vh" }} /></Box>}
    </>
  );
}
