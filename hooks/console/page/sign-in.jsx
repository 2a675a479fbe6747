// The sign-in form. In a fleet it asks for the token of one cluster.
import { useState } from "react";
import { Button, MenuItem, Paper, TextField, Typography } from "@mui/material";
import { ask } from "./api.js";
import { allClusters, isFleet, setToken } from "./clusters.js";
import { Wrong } from "./parts.jsx";
import { useWords } from "./words.js";

/** @param {{ wanted?: import("./clusters.js").Cluster, onDone: () => void }} props */
export function SignIn({ wanted, onDone }) {
  const word = useWords();
  const clusters = allClusters();
  const [cluster, setCluster] = useState(wanted ?? clusters[0]);
  const [text, setText] = useState("");
  const [problem, setProblem] = useState(/** @type {unknown} */ (undefined));
  const submit = async (/** @type {import("react").FormEvent} */ event) => {
    event.preventDefault();
    // The browser refuses to send such a header, which would look like a failed connection.
    if (/[^!-~]/.test(text.trim())) {
      setProblem({ message: word("tokenCharacters") });
      return;
    }
    setToken(cluster, text);
    try {
      await ask(`@${cluster.name}/features`);
      onDone();
    } catch (error) {
      setToken(cluster, undefined);
      setProblem(error);
    }
  };
  const choose = (/** @type {string} */ name) => {
    setCluster(clusters.find((one) => one.name === name) ?? cluster);
    // What was pasted for one cluster must not be sent to the next.
    setText("");
    setProblem(undefined);
  };
  const covered = clusters.filter(({ signIn }) => signIn === cluster.signIn).map(({ name }) => name);
  return (
    <Paper variant="outlined" component="form" onSubmit={submit} sx={{ p: 3, mx: "auto", maxWidth: 520 }}>
      <Typography variant="h5" component="h1" gutterBottom>{word("signIn")}</Typography>
      {isFleet() && (
        <TextField select fullWidth label={word("cluster")} value={cluster.name} disabled={Boolean(wanted)} sx={{ mt: 2 }}
          onChange={({ target }) => choose(target.value)}>
          {clusters.map(({ name, site }) => <MenuItem key={name} value={name}>{name}{site && ` (${site})`}</MenuItem>)}
        </TextField>
      )}
      <TextField fullWidth required type="password" autoComplete="off" label={word("token")} helperText={word("tokenHelp")} value={text}
        onChange={({ target }) => setText(target.value)} sx={{ my: 2 }} />
      {isFleet() && <Typography variant="body2" sx={{ mb: 2 }}>{word("sentTo")}{covered.join(", ")}</Typography>}
      <Wrong problem={problem} />
      <Button type="submit" variant="contained">{word("signIn")}</Button>
    </Paper>
  );
}
