// What Kubernetes and operations have told of the objects of a release.
import { useContext } from "react";
import { LinearProgress } from "@mui/material";
import { Rows, Wrong, when } from "./parts.jsx";
import { useWatched } from "./watched.js";
import { Language, useWords } from "./words.js";

export function Events({ place }) {
  const word = useWords();
  const language = useContext(Language);
  const { answer, seen, problem } = useWatched(`${place}/kubernetes-events`);
  return (
    <>
      <Wrong problem={problem} seen={seen} />
      {!answer && !problem && <LinearProgress aria-label={word("events")} />}
      {answer && (
        <Rows label={word("events")} rows={answer.map((event, index) => ({ ...event, index }))} keyOf={(event) => event.index} columns={[
          [word("seen"), (event) => <span style={{ whiteSpace: "nowrap" }}>{when(event.seen, language)}</span>],
          [word("object"), (event) => <span style={{ whiteSpace: "nowrap" }}>{event.object}</span>],
          [word("reason"), (event) => `${event.isWarning ? "⚠ " : ""}${event.reason}${event.count > 1 ? ` × ${event.count}` : ""}`],
          [word("message"), (event) => <span style={{ overflowWrap: "anywhere" }}>{event.message}</span>],
        ]} />
      )}
    </>
  );
}
