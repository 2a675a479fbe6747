// Tells the user which secrets of a draft a reload has erased.
import { Alert } from "@mui/material";
import { useWords } from "./words.js";

/** `within` is the draft's property that holds the values. @param {{ lost: import("./drafts.js").Lost, within?: string }} props */
export function LostSecrets({ lost: { paths, dismiss }, within = "values" }) {
  const word = useWords();
  const own = paths.filter((path) => path.startsWith(`${within}.`)).map((path) => path.slice(within.length + 1));
  return own.length > 0 && (
    <Alert id="lost" severity="warning" onClose={dismiss} closeText={word("dismiss")} sx={{ mb: 2, overflowWrap: "anywhere" }}>
      {word("lostSecrets")}<code>{own.join(", ")}</code>
    </Alert>
  );
}
