// A shell command, and the button that copies it.
import { useEffect, useState } from "react";
import { Box, Button } from "@mui/material";
import { useWords } from "./words.js";

/** Browsers offer `navigator.clipboard` only over HTTPS and on loopback. @param {string} text */
async function copy(text) {
  if (navigator.clipboard) {
    return navigator.clipboard.writeText(text).then(() => true, () => false);
  }
  const fill = (/** @type {ClipboardEvent} */ event) => {
    event.clipboardData?.setData("text/plain", text);
    event.preventDefault();
  };
  document.addEventListener("copy", fill);
  const isCopied = document.execCommand("copy");
  document.removeEventListener("copy", fill);
  return isCopied;
}

/** @param {{ text: string } & import("@mui/material").ButtonProps} props */
export function CopyButton({ text, ...looks }) {
  const word = useWords();
  const [label, setLabel] = useState("copyCommand");
  useEffect(() => {
    const timer = setTimeout(() => setLabel("copyCommand"), 3000);
    return () => clearTimeout(timer);
  }, [label]);
  return <Button {...looks} onClick={async () => setLabel(await copy(text) ? "copied" : "notCopied")}>{word(label)}</Button>;
}

/** @param {{ text: string }} props */
export function Command({ text }) {
  return (
    <Box sx={{ display: "flex", alignItems: "center", gap: 1, mt: 0.5, p: 0.5, pl: 1, bgcolor: "action.hover" }}>
      <Box component="code" sx={{ flexGrow: 1, userSelect: "all", overflowWrap: "anywhere" }}>{text}</Box>
      <CopyButton text={text} size="small" color="inherit" sx={{ flexShrink: 0 }} />
    </Box>
  );
}
