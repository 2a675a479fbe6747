//! Runs Helm and kubectl, both on the same context and namespace.

use std::ffi::OsString;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::{env, fs};

use midships_model::version::numbers;
use serde_json::Value;
use snafu::ResultExt;
use tempfile::{NamedTempFile, TempPath};

use crate::arguments::{ClusterOptions, SetFlags};
use crate::commands::output::shell_word;
use crate::commands::{Error, WriteSnafu, read_text, write};

/// The first Helm with `--reset-then-reuse-values`.
const OLDEST_HELM: &[u32] = &[3, 14];
/// The variables that select Helm's cluster or identity.
const ONLY_FOR_HELM: [&str; 4] = [
    "HELM_KUBEAPISERVER",
    "HELM_KUBETOKEN",
    "HELM_KUBEASUSER",
    "HELM_KUBEASGROUPS",
];
const K3S_KUBECONFIG: &str = "/etc/rancher/k3s/k3s.yaml";

/// Builds Helm and kubectl commands for the cluster and namespace of a release.
pub(crate) struct ClusterCommandBuilder {
    kubeconfig: Option<PathBuf>,
    /// The kubeconfig context. `None` when running in a pod with its service account token.
    pub context: Option<String>,
    pub namespace: String,
    /// Whether Helm has server-side apply, which came with version 4.
    pub has_server_side_apply: bool,
}

impl ClusterCommandBuilder {
    /// Checks Helm and kubectl, and resolves the kubeconfig context once, so that a concurrent
    /// `kubectl config use-context` cannot redirect later commands to another cluster.
    pub(crate) fn select(options: &ClusterOptions) -> Result<Self, Error> {
        let is_set = |name: &&&str| env::var_os(name).is_some_and(|value| !value.is_empty());
        if let Some(name) = ONLY_FOR_HELM.iter().find(is_set) {
            return Err(problem(format!(
                "{name} is set, but kubectl ignores it and could use another cluster or identity than Helm; unset it, and use a kubeconfig"
            )));
        }
        let (version, current) = together(
            || output(Command::new("helm").args(["version", "--short"])),
            || {
                let mut kubectl = Command::new("kubectl");
                if let Some(path) = &options.kubeconfig {
                    kubectl.arg("--kubeconfig").arg(path);
                }
                try_output(kubectl.args(["config", "current-context"]))
            },
        );
        let version = version?;
        if &numbers(&version)[..] < OLDEST_HELM {
            return Err(problem(format!(
                "Helm {version} is too old; install Helm 3.14 or later"
            )));
        }
        if let Some(path) = options.kubeconfig.as_ref().filter(|path| !path.exists()) {
            return Err(problem(format!(
                "--kubeconfig {}: the file does not exist; correct the path",
                path.display()
            )));
        }
        let mut tools = Self {
            kubeconfig: options.kubeconfig.clone(),
            context: options.kube_context.clone().filter(|name| !name.is_empty()),
            namespace: options.namespace.clone().unwrap_or_default(),
            has_server_side_apply: numbers(&version).first() > Some(&3),
        };
        if tools.context.is_none() {
            match current? {
                Ok(context) => tools.context = Some(context),
                Err(_) if env::var_os("KUBERNETES_SERVICE_HOST").is_some() => {}
                Err(why) => {
                    return Err(problem(format!(
                        "no cluster is selected ({why}); pass --kube-context, or create a cluster, for example with `kind create cluster`"
                    )));
                }
            }
        }
        if tools.namespace.is_empty() {
            tools.namespace = output(&mut tools.helm(&["env", "HELM_NAMESPACE"]))?;
        }
        Ok(tools)
    }

    /// Returns a hint if Helm's error says that it does not know kubectl's context, and otherwise
    /// an empty string. This happens because the kubectl of k3s or `MicroK8s` has its own
    /// kubeconfig.
    pub(crate) fn kubeconfig_hint(&self, helm_error: &str) -> String {
        let is_unknown = helm_error.contains("context") && helm_error.contains("does not exist");
        let is_default = self.kubeconfig.is_none() && env::var_os("KUBECONFIG").is_none();
        if !is_unknown || !is_default {
            return String::new();
        }
        let source = if Path::new(K3S_KUBECONFIG).exists() {
            format!("sudo cat {K3S_KUBECONFIG}")
        } else {
            "kubectl config view --raw".to_owned()
        };
        format!(
            "\nIf kubectl knows this context, it reads a kubeconfig that Helm does not. Copy it, and run this command again:\n  \
             (umask 077 && {source} > ~/midships.kubeconfig) && export KUBECONFIG=~/midships.kubeconfig"
        )
    }

    /// Builds a Helm command with the selected kubeconfig, context and namespace.
    pub(crate) fn helm(&self, arguments: &[&str]) -> Command {
        let mut helm = Command::new("helm");
        helm.args(arguments);
        self.add_cluster_flags(&mut helm, "--kube-context");
        helm
    }

    /// Builds a kubectl command with the selected kubeconfig, context and namespace, but no
    /// subcommand.
    pub(crate) fn kubectl(&self) -> Command {
        let mut kubectl = Command::new("kubectl");
        self.add_cluster_flags(&mut kubectl, "--context");
        kubectl
    }

    /// Names a release with its namespace and context.
    pub(crate) fn heading(&self, release: &str) -> String {
        let context = self.context.as_deref().unwrap_or("of this pod");
        format!(
            "Release {release}, namespace {}, context {context}",
            self.namespace
        )
    }

    /// The items that `kubectl get` lists.
    pub(crate) fn list(&self, arguments: &[&str]) -> Result<Vec<Value>, Error> {
        let mut get = self.kubectl();
        get.args(["get", "--output=json", "--request-timeout=20s"]);
        Ok(items(json(get.args(arguments))?["items"].take()))
    }

    /// Formats a `midships` command for the user to paste into a shell.
    pub(crate) fn own_command(&self, verb: &str, release: &str) -> String {
        let mut midships = Command::new("midships");
        self.add_cluster_flags(midships.args([verb, release]), "--context");
        shell_command_line(&midships)
    }

    fn add_cluster_flags(&self, command: &mut Command, context_flag: &str) {
        if !self.namespace.is_empty() {
            command.args(["-n", &self.namespace]);
        }
        if let Some(context) = &self.context {
            command.args([context_flag, context]);
        }
        if let Some(path) = &self.kubeconfig {
            command.arg("--kubeconfig").arg(path);
        }
    }
}

/// Runs two tasks at once. Helm and kubectl spend most of their time starting and waiting for the API server.
pub(crate) fn together<A, B: Send>(
    first: impl FnOnce() -> A,
    second: impl FnOnce() -> B + Send,
) -> (A, B) {
    std::thread::scope(|scope| {
        let second = scope.spawn(second);
        (
            first(),
            second
                .join()
                .unwrap_or_else(|panic| std::panic::resume_unwind(panic)),
        )
    })
}

/// Creates an error about a release. The message must state the problem and its fix.
pub(crate) fn problem(problem: impl Into<String>) -> Error {
    Error::Release {
        problem: problem.into(),
    }
}

/// The error for a program that did not start.
pub(crate) fn not_started(command: &Command, error: &io::Error) -> Error {
    let program = command.get_program().display();
    problem(match error.kind() {
        ErrorKind::NotFound => format!("{program} was not found; install it, and add it to PATH"),
        _ => format!("unable to run {program}: {error}"),
    })
}

/// Runs a command that may fail. Returns its standard output, or else its standard error.
pub(crate) fn try_output(command: &mut Command) -> Result<Result<String, String>, Error> {
    let ended = command.stdin(Stdio::inherit()).output();
    let ended = ended.map_err(|error| not_started(command, &error))?;
    let text = |bytes| String::from_utf8_lossy(bytes).trim().to_owned();
    Ok(if ended.status.success() {
        Ok(text(&ended.stdout))
    } else {
        Err(text(&ended.stderr))
    })
}

/// The standard output of a command that must succeed.
pub(crate) fn output(command: &mut Command) -> Result<String, Error> {
    try_output(command)?
        .map_err(|why| problem(format!("`{}` failed: {why}", shell_command_line(command))))
}

/// The JSON output of a command that must succeed.
pub(crate) fn json(command: &mut Command) -> Result<Value, Error> {
    parse_json_output(&output(command)?)
}

/// Parses a program's JSON output, skipping the `Pulled:` and `Digest:` lines that Helm prints for an OCI chart.
pub(crate) fn parse_json_output(text: &str) -> Result<Value, Error> {
    let is_preamble = |line: &&str| line.starts_with("Pulled: ") || line.starts_with("Digest: ");
    let lines: Vec<&str> = text.lines().skip_while(is_preamble).collect();
    serde_json::from_str(&lines.concat())
        .map_err(|error| problem(format!("Helm or kubectl printed invalid JSON: {error}")))
}

/// The entries of a JSON array; none for anything else.
pub(crate) fn items(array: Value) -> Vec<Value> {
    match array {
        Value::Array(items) => items,
        _ => Vec::new(),
    }
}

/// A string in a JSON document; empty if it is absent.
pub(crate) fn text<'a>(document: &'a Value, pointer: &str) -> &'a str {
    let found = document.pointer(pointer).and_then(Value::as_str);
    found.unwrap_or_default()
}

/// Adds the flags that set values to a Helm command.
pub(crate) fn add_values(helm: &mut Command, files: &[PathBuf], flags: &SetFlags) {
    for path in files {
        helm.arg("--values").arg(path);
    }
    for (flag, values, _) in flags.in_order() {
        helm.args(values.iter().flat_map(|value| [flag, value]));
    }
}

/// The documents in values files. Helm reports the files that are invalid, and only Helm may read a pipe.
pub(crate) fn documents(files: &[PathBuf]) -> impl Iterator<Item = Value> {
    let texts = files
        .iter()
        .filter(|path| path.is_file())
        .flat_map(|path| read_text(path));
    texts
        .flat_map(|text| midships_generate::read_yaml(&text))
        .flat_map(|(documents, _)| documents)
}

/// Values files in a form that Helm reads. Helm 4 splits a file at newline bytes, and so rejects UTF-16 or drops parts of it.
pub(crate) struct ReadableValues {
    /// The user's files, with a UTF-8 copy in place of each UTF-16 file.
    pub paths: Vec<PathBuf>,
    /// Deletes the copies when it is dropped.
    _copies: Vec<TempPath>,
}

impl ReadableValues {
    pub(crate) fn new(files: &[PathBuf]) -> Result<Self, Error> {
        let (mut paths, mut copies) = (files.to_vec(), Vec::new());
        // Only Helm may read a pipe.
        for path in paths.iter_mut().filter(|path| path.is_file()) {
            // UTF-8 never has these bytes of the byte order mark.
            if fs::read(&path).is_ok_and(|bytes| matches!(bytes[..], [0xfe | 0xff, ..])) {
                let copy = NamedTempFile::new().context(WriteSnafu {
                    path: env::temp_dir(),
                })?;
                write(copy.path(), (read_text(path)? + "\n").as_bytes())?;
                copy.path().clone_into(path);
                copies.push(copy.into_temp_path());
            }
        }
        Ok(Self {
            paths,
            _copies: copies,
        })
    }
}

/// The flags with which Helm reads a chart from a registry.
pub(crate) fn registry_flags(
    version: Option<&str>,
    plain_http: bool,
    ca_file: Option<&Path>,
) -> Vec<OsString> {
    let mut flags = Vec::new();
    if let Some(version) = version {
        flags.extend(["--version".into(), version.into()]);
    }
    flags.extend(plain_http.then(|| "--plain-http".into()));
    if let Some(path) = ca_file {
        flags.extend(["--ca-file".into(), path.into()]);
    }
    flags
}

/// A command as it is typed in a shell.
pub(crate) fn shell_command_line(command: &Command) -> String {
    let words = [command.get_program()]
        .into_iter()
        .chain(command.get_args());
    words.map(shell_word).collect::<Vec<_>>().join(" ")
}
