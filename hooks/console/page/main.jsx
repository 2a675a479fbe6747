// The page of the console: signing in, and which view is shown.
import { useEffect, useMemo, useState } from "react";
import { createRoot } from "react-dom/client";
import createCache from "@emotion/cache";
import { CacheProvider } from "@emotion/react";
import { AppBar, Box, Button, Container, CssBaseline, Link, ThemeProvider, Toolbar, Typography, createTheme, useMediaQuery } from "@mui/material";
import { ask } from "./api.js";
import { allClusters, isFleet, isSignedIn, setClusters, setToken, signOut } from "./clusters.js";
import { forgetSecrets } from "./drafts.js";
import { Fleet } from "./fleet.jsx";
import { ChartList, Install } from "./install.jsx";
import { Wrong } from "./parts.jsx";
import { Release } from "./release.jsx";
import { Releases } from "./releases.jsx";
import { SignIn } from "./sign-in.jsx";
import { Language, useWords } from "./words.js";

// The security policy takes styles with the mark of this answer alone.
const cache = createCache({ key: "m", nonce: document.querySelector("script[nonce]").nonce });
// `midships form` serves this page without a cluster.
const isFormsOnly = document.body.dataset.mode === "forms";

function themeOf(mode) {
  return createTheme({
    // The default warning color has too little contrast with white text for WCAG AA.
    palette: { mode, primary: { main: mode === "dark" ? "#8ab8e8" : "#0b5cad" }, warning: { main: mode === "dark" ? "#ffa726" : "#b45309" } },
    shape: { borderRadius: 8 },
    typography: { fontFamily: "Inter, system-ui, 'Noto Sans CJK SC', 'Noto Sans SC', 'DejaVu Sans', sans-serif", fontSize: 13, button: { textTransform: "none" } },
    components: {
      MuiFormControl: { defaultProps: { size: "small" } },
      MuiTextField: { defaultProps: { size: "small" } },
      MuiSelect: { defaultProps: { size: "small" } },
      MuiFormHelperText: { styleOverrides: { root: { lineHeight: 1.4 } } },
    },
  });
}

/** Where the address leads: a release, or all of them. */
function usePlace() {
  const read = () => window.location.hash.replace(/^#\/?/, "").split("/").filter(Boolean);
  const [place, setPlace] = useState(read);
  useEffect(() => {
    const follow = () => setPlace(read());
    window.addEventListener("hashchange", follow);
    return () => window.removeEventListener("hashchange", follow);
  }, []);
  return place;
}

function View() {
  const word = useWords();
  const place = usePlace();
  const [, setSignIns] = useState(0);
  const [namespace, name] = place[0]?.startsWith("@") ? place.slice(1) : place;
  // No namespace has an underscore in its name.
  if (isFormsOnly || namespace === "_new") {
    return name ? <Install key={name} chart={name} /> : <ChartList prefersOfferings={isFormsOnly} />;
  }
  if (!name) {
    return isFleet() ? <Fleet /> : <Releases />;
  }
  const cluster = place[0].startsWith("@") ? allClusters().find((one) => `@${one.name}` === place[0]) : allClusters()[0];
  if (!cluster) {
    return <Wrong problem={{ message: word("unknownCluster") }} />;
  }
  return isSignedIn(cluster)
    ? <Release key={place.join("/")} cluster={cluster.name} namespace={namespace} fullName={name} />
    : <SignIn key={cluster.name} wanted={cluster} onDone={() => setSignIns((count) => count + 1)} />;
}

/** Loads the list of clusters. Behind a proxy that signs people in, the console's own cluster needs no token. */
async function start() {
  if (!isFormsOnly) {
    setClusters(await fetch("clusters.json").then((answer) => (answer.ok ? answer.json() : [])).catch(() => []));
    await ask("charts");
  }
  setToken(allClusters()[0], "");
}

function Page({ onLanguage, onMode }) {
  const word = useWords();
  const [isIn, setIsIn] = useState(undefined);
  useEffect(() => {
    start().then(() => setIsIn(true), () => setIsIn(isFormsOnly));
  }, []);
  const leave = () => {
    signOut();
    forgetSecrets();
    setIsIn(false);
  };
  return (
    <>
      <AppBar position="static" elevation={0}>
        <Toolbar variant="dense" sx={{ gap: 1 }}>
          <Typography sx={{ flexGrow: 1, fontWeight: 600 }}>
            <Link href="#/" color="inherit" underline="none">midships {!isFormsOnly && word("title")}</Link>
          </Typography>
          <Button color="inherit" onClick={onMode} aria-label={word("dark")}>◐</Button>
          <Button color="inherit" onClick={onLanguage}>{word("language")}</Button>
          {isIn && !isFormsOnly && <Button color="inherit" onClick={leave}>{word("signOut")}</Button>}
        </Toolbar>
      </AppBar>
      <Container maxWidth="xl" component="main" sx={{ py: 3 }}>
        {isIn === false && <SignIn onDone={() => setIsIn(true)} />}
        {isIn && <View />}
      </Container>
    </>
  );
}

/** A choice that the browser remembers, unless it forbids storage. */
function usePreference(name) {
  const [choice, setChoice] = useState(() => {
    try {
      return localStorage.getItem(`midships-${name}`);
    } catch {
      return null;
    }
  });
  const choose = (next) => {
    setChoice(next);
    try {
      localStorage.setItem(`midships-${name}`, next);
    } catch {
      // The choice then lasts until the page is closed.
    }
  };
  return [choice, choose];
}

function App() {
  const isDark = useMediaQuery("(prefers-color-scheme: dark)");
  const [mode, setMode] = usePreference("mode");
  const [chosen, setLanguage] = usePreference("language");
  const language = (chosen ?? navigator.language).startsWith("zh") ? "zh-CN" : "en";
  const shown = mode ?? (isDark ? "dark" : "light");
  const theme = useMemo(() => themeOf(shown), [shown]);
  useEffect(() => {
    document.documentElement.lang = language;
  }, [language]);
  return (
    <CacheProvider value={cache}>
      <ThemeProvider theme={theme}>
        <Language.Provider value={language}>
          <CssBaseline />
          <Box sx={{ minHeight: "100vh" }}>
            <Page onLanguage={() => setLanguage(language === "en" ? "zh-CN" : "en")} onMode={() => setMode(shown === "dark" ? "light" : "dark")} />
          </Box>
        </Language.Provider>
      </ThemeProvider>
    </CacheProvider>
  );
}

createRoot(document.getElementById("root")).render(<App />);
