//! Loads the user's kubeconfig and selects a proxy as kubectl does.

use std::env;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use http::Uri;
use hyper_util::client::proxy::matcher::Matcher;
use kube::config::{Config, KubeConfigOptions, Kubeconfig, KubeconfigError};

/// The values of the flags that select a cluster, such as kubectl's `--kubeconfig` and `--context`.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct ContextSelection {
    /// The file to read instead of `$KUBECONFIG` or `~/.kube/config`.
    pub kubeconfig: Option<PathBuf>,
    /// The context to use instead of the current one.
    pub context: Option<String>,
    /// The namespace to use instead of the context's, unless a command names one.
    pub namespace: Option<String>,
    /// Whether the user has confirmed that this machine's route to pod IPs leads to the selected cluster.
    pub trusts_pod_ips: bool,
}

static CURRENT: OnceLock<ContextSelection> = OnceLock::new();

impl ContextSelection {
    /// Makes every later [`Client::connect`](crate::Client::connect) of this process use this
    /// kubeconfig and context. Only the first call has an effect.
    pub fn make_current(self) {
        let _ = CURRENT.set(self);
    }

    /// The kubeconfig and context that were selected for this process.
    #[must_use]
    pub fn current() -> Self {
        CURRENT.get().cloned().unwrap_or_default()
    }

    /// The names of all contexts in the selected file.
    ///
    /// # Errors
    /// When the file cannot be read.
    pub fn contexts(&self) -> Result<Vec<String>, String> {
        let file = self.require().map_err(|why| format!("kubeconfig: {why}"))?;
        Ok(file.contexts.into_iter().map(|entry| entry.name).collect())
    }

    /// The same selection with its context fixed, so that a later `kubectl config use-context` does not redirect a running command.
    pub(crate) fn pinned(&self) -> Self {
        Self {
            context: self.read().ok().and_then(|file| file.current_context),
            ..self.clone()
        }
    }

    /// Whether a flag or a kubeconfig names a cluster. If none does, kubectl uses the token of the pod that it runs in.
    pub(crate) fn names_a_cluster(&self) -> bool {
        self.kubeconfig.is_some()
            || self.context.is_some()
            || !self.read().is_ok_and(|file| file.current_context.is_none())
    }

    /// Like [`Self::read`], but at least one file must exist.
    fn require(&self) -> Result<Kubeconfig, String> {
        if self.files().is_empty() {
            let paths: Vec<_> = search_path()
                .map(|path| path.display().to_string())
                .collect();
            return Err(format!("no file found at `{}`", paths.join(":")));
        }
        self.read()
    }

    fn read(&self) -> Result<Kubeconfig, String> {
        let mut merged = Kubeconfig::default();
        for path in self.files() {
            let mut file = Kubeconfig::read_from(&path).map_err(|error| unusable(&path, &error))?;
            file.current_context.take_if(|name| name.is_empty());
            merged = merged
                .merge(file)
                .map_err(|error| unusable(&path, &error))?;
        }
        merged.current_context = self.context.clone().or(merged.current_context);
        Ok(merged)
    }

    /// The kubeconfig files to merge. Missing files are allowed, except for one that `--kubeconfig`
    /// names.
    fn files(&self) -> Vec<PathBuf> {
        match &self.kubeconfig {
            Some(path) => vec![path.clone()],
            None => search_path().filter(|path| path.exists()).collect(),
        }
    }
}

/// Formats the error for a kubeconfig that cannot be used. Only the first line of the parser's
/// error is kept, because the rest quotes the file, which contains credentials.
fn unusable(path: &Path, error: &KubeconfigError) -> String {
    let why = error.to_string();
    format!(
        "{}: {}; correct the file, or use the output of `kubectl config view --minify --flatten`",
        path.display(),
        why.lines().next().unwrap_or_default()
    )
}

/// The entries of `$KUBECONFIG`, or else `~/.kube/config`.
fn search_path() -> impl Iterator<Item = PathBuf> {
    let variable = |name| env::var_os(name).filter(|value| !value.is_empty());
    let paths = match variable("KUBECONFIG") {
        Some(list) => env::split_paths(&list).collect(),
        None => Vec::from_iter(variable("HOME").map(|home| Path::new(&home).join(".kube/config"))),
    };
    paths.into_iter()
}

/// The configuration of the selected context.
pub(crate) async fn load(selection: &ContextSelection) -> Result<Config, String> {
    let file = selection.require()?;
    let names: Vec<_> = file
        .contexts
        .iter()
        .map(|entry| entry.name.as_str())
        .collect();
    let problem = match file.current_context.as_deref() {
        None => Some("no current context is set".to_owned()),
        Some(context) if !names.contains(&context) => {
            Some(format!("context {context} does not exist"))
        }
        Some(_) => None,
    };
    if let Some(problem) = problem {
        return Err(format!(
            "{problem}; pass --context one of: {}",
            names.join(", ")
        ));
    }
    configure(file).await.map_err(|error| error.to_string())
}

async fn configure(file: Kubeconfig) -> Result<Config, KubeconfigError> {
    let explicit = proxy_url(&file);
    let mut config = Config::from_custom_kubeconfig(file, &KubeConfigOptions::default()).await?;
    // Read the proxy variables and select the proxy here, because kube 5.0 compares NO_PROXY with
    // the proxy's address instead of the API server's.
    let variable = |name: &str| {
        [name.to_uppercase(), name.to_owned()]
            .iter()
            .find_map(|name| env::var(name).ok().filter(|value| !value.is_empty()))
            .unwrap_or_default()
    };
    let proxy = explicit.or_else(|| {
        select(
            &config.cluster_url,
            &variable("https_proxy"),
            &variable("no_proxy"),
        )
    });
    config.proxy_url = proxy
        .map(|proxy| proxy.parse())
        .transpose()
        .map_err(KubeconfigError::ParseProxyUrl)?;
    Ok(config)
}

/// The `proxy-url` of the current context's cluster.
fn proxy_url(file: &Kubeconfig) -> Option<String> {
    let current = file.current_context.as_ref()?;
    let context = file.contexts.iter().find(|entry| entry.name == *current)?;
    let name = &context.context.as_ref()?.cluster;
    let cluster = file.clusters.iter().find(|entry| entry.name == *name)?;
    let url = cluster.cluster.as_ref()?.proxy_url.clone();
    url.filter(|url| !url.is_empty())
}

/// The proxy that the environment selects for a server. Loopback addresses never use one.
fn select(server: &Uri, proxy: &str, no_proxy: &str) -> Option<String> {
    let host = server.host()?.trim_matches(['[', ']']);
    let is_loopback = host == "localhost" || host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback());
    if is_loopback || no_proxy.trim() == "*" {
        return None;
    }
    // The library that matches NO_PROXY entries supports neither ports nor the `*.` prefix, so
    // handle both here.
    let port = format!(":{}", server.port_u16().unwrap_or(443));
    let entries = no_proxy
        .split(',')
        .map(|entry| entry.trim().trim_end_matches(&port));
    let no_proxy = entries.collect::<Vec<_>>().join(",").replace("*.", ".");
    let matcher = Matcher::builder().https(proxy).no(no_proxy).build();
    matcher.intercept(server)?;
    let scheme = if proxy.contains("://") { "" } else { "http://" };
    Some(format!("{scheme}{proxy}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_proxy_applies_to_the_server() {
        for (server, no_proxy, is_proxied) in [
            ("api.example.org", "", true),
            ("api.example.org", "proxy.example.net", true),
            ("api.example.org", "localhost, .example.org", false),
            ("api.example.org", "*.example.org", false),
            ("api.example.org:6443", "api.example.org:6443", false),
            ("api.example.org:6443", "api.example.org:443", true),
            ("192.0.2.1:6443", "192.0.2.0/24", false),
            ("192.0.2.1:6443", "*", false),
            ("127.0.0.1:6443", "", false),
            ("[::1]:6443", "", false),
        ] {
            let uri = format!("https://{server}").parse().unwrap();
            assert_eq!(
                select(&uri, "proxy.example.net:3128", no_proxy).as_deref(),
                is_proxied.then_some("http://proxy.example.net:3128"),
                "{server} with {no_proxy}"
            );
            assert_eq!(select(&uri, "", no_proxy), None);
        }
    }
}
