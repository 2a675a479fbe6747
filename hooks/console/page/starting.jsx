// Operations that a person may start: planned first, then started, stopped or taken back.
import { useContext, useState } from "react";
import { Alert, Box, Button, LinearProgress, Paper, Typography } from "@mui/material";
import { order } from "./api.js";
import { RjsfPage, useForm } from "./form.jsx";
import { Sure, Wrong } from "./parts.jsx";
import { useRenewed } from "./releases.jsx";
import { Language, useWords } from "./words.js";

const RENEWED_EVERY = 5000;

/** A schema without the fields that the release gives. */
function without(schema, given) {
  const fields = Object.entries(schema.properties).flatMap(([name, own]) => {
    const value = given[name];
    if (value === undefined) {
      return [[name, own]];
    }
    const rest = own.properties && value !== null && typeof value === "object" ? without(own, value) : { properties: {} };
    return Object.keys(rest.properties).length > 0 ? [[name, rest]] : [];
  });
  return { ...schema, properties: Object.fromEntries(fields) };
}

function Wanted({ offer, values, onChange }) {
  const language = useContext(Language);
  const { files, problem } = useForm(offer.chart, language);
  if (!files) {
    return <><Wrong problem={problem} />{!problem && <LinearProgress aria-label={offer.operation} />}</>;
  }
  return <RjsfPage files={{ schema: without(files.schema, offer.given), ui: files.ui }} language={language} values={values} onChange={onChange} />;
}

function Plan({ plan }) {
  return (
    <Alert severity={plan.isRefused ? "error" : "info"} icon={false} sx={{ my: 2 }}>
      <Box component="pre" tabIndex={0} sx={{ m: 0, whiteSpace: "pre-wrap", fontSize: 12 }}>{plan.text}</Box>
    </Alert>
  );
}

function Offer({ offer, open, place }) {
  const word = useWords();
  const [values, setValues] = useState(offer.values ?? {});
  const [isShown, setIsShown] = useState(false);
  const [plan, setPlan] = useState();
  const [problem, setProblem] = useState();
  const [isAsked, setIsAsked] = useState(false);
  const ask = async (act) => {
    setIsAsked(true);
    setProblem(undefined);
    setPlan(undefined);
    try {
      // What is taken back is what was wanted last, as long as that is known.
      const isTold = ["Plan", "Start"].includes(act) || (act === "TakeBack" && !offer.values);
      const wanted = offer.chart && isTold ? values : {};
      setPlan((await order(`${place}/operations/${offer.operation}`, { act, values: wanted })).plan);
      setIsShown(isShown && act === "Plan");
    } catch (error) {
      setProblem(error);
    }
    setIsAsked(false);
  };
  const isRunning = offer.state === "Running";
  const isReady = !offer.chart || isShown;
  return (
    <Paper variant="outlined" sx={{ p: 2, mb: 2 }} data-operation={offer.operation}>
      <Typography variant="subtitle1" component="h3">{word(offer.operation)}</Typography>
      <Typography variant="body2" color="text.secondary">{word(`${offer.operation}Help`)}</Typography>
      {isShown && <Wanted offer={offer} values={values} onChange={setValues} />}
      {isAsked && <LinearProgress aria-label={word(offer.operation)} sx={{ my: 2 }} />}
      <Wrong problem={problem} />
      {plan && <Plan plan={plan} />}
      <Box sx={{ display: "flex", flexWrap: "wrap", gap: 1, mt: 1.5 }}>
        {!isReady && <Button variant="outlined" onClick={() => setIsShown(true)}>{word("prepare")}</Button>}
        {isReady && <Button variant="outlined" disabled={isAsked} onClick={() => ask("Plan")}>{word("plan")}</Button>}
        {isReady && <Button variant="contained" disabled={isAsked || isRunning} onClick={() => ask("Start")}>{word("start")}</Button>}
        {isRunning && <Sure label={word("stop")} what={word("stopHelp")} onSure={() => ask("Stop")} />}
        {offer.chart && open?.isReversible && <Sure label={word("takeBack")} what={word("takeBackHelp")} onSure={() => ask("TakeBack")} />}
      </Box>
    </Paper>
  );
}

export function Starting({ release, place }) {
  const word = useWords();
  const { answer, seen, problem } = useRenewed(`${place}/operations`, RENEWED_EVERY);
  return (
    <>
      <Typography variant="h6" component="h2" sx={{ mt: 3 }}>{word("startable")}</Typography>
      <Wrong problem={problem} seen={seen} />
      {answer?.map((offer) => <Offer key={offer.operation} offer={offer} open={release.transfers?.open} place={place} />)}
    </>
  );
}
