//! Loads an image archive into the nodes without a registry.

use std::fs::File;
use std::io;
use std::path::Path;
use std::process::Command;

use snafu::ResultExt;

use crate::commands::helm::tools::{not_started, problem, shell_command_line, try_output};
use crate::commands::{Error, ReadSnafu};
use crate::printer::Printer;

const CTR_IMPORT: [&str; 5] = ["ctr", "--namespace", "k8s.io", "images", "import"];

/// How an image archive gets into the nodes.
#[derive(Debug, Eq, PartialEq)]
pub(crate) enum ImageLoader {
    /// The name of a kind cluster.
    Kind(String),
    /// A minikube profile.
    Minikube(String),
    /// The name of a k3d cluster.
    K3d(String),
    /// A single k3s node on this machine.
    K3s { is_root: bool },
    /// The Docker context whose engine is the runtime of the only node.
    Docker(String),
    /// The Docker context in which each node is a container with containerd.
    DockerNodes(String),
    /// The user's shell command, run once for each node.
    Shell(String),
}

impl ImageLoader {
    /// Loads an image archive into the cluster. Loaders that work node by node load it only into
    /// `nodes`; the others load it into all nodes.
    pub(crate) fn load(
        &self,
        image: &str,
        archive: &Path,
        nodes: &[&str],
        printer: &mut Printer<'_>,
    ) -> Result<(), Error> {
        let input = || File::open(archive).context(ReadSnafu { path: archive });
        let mut load = match self {
            Self::Kind(name) => command(&["kind", "load", "image-archive", &flag("name", name)]),
            Self::Minikube(profile) => minikube("load", profile),
            // Use `--mode=direct`, because k3d's default mode only logs a failed import.
            Self::K3d(name) => command(&[
                "k3d",
                "image",
                "import",
                "--mode=direct",
                &flag("cluster", name),
            ]),
            Self::K3s { is_root } => {
                command(&[&["sudo", "k3s"][usize::from(*is_root)..], &CTR_IMPORT].concat())
            }
            Self::Docker(context) => docker(context, &["load", "--input"])?,
            Self::DockerNodes(context) => {
                return nodes.iter().try_for_each(|node| {
                    let mut exec = docker(context, &["exec", "--interactive", node])?;
                    exec.args(CTR_IMPORT).arg("-").stdin(input()?);
                    printer.note(format_args!("  {}", shell_command_line(&exec)));
                    run(&mut exec)
                });
            }
            Self::Shell(script) => {
                return nodes.iter().try_for_each(|node| {
                    printer.note(format_args!("  node {node}"));
                    let mut shell = command(&["sh", "-c", script]);
                    run(shell.env("NODE", node).stdin(input()?))
                });
            }
        };
        printer.note(format_args!("  {}", shell_command_line(load.arg(archive))));
        run(&mut load)?;
        // minikube exits with code 0 even after a failed load, so check that it lists the image.
        if let Self::Minikube(profile) = self {
            let mut list = minikube("ls", profile);
            if !try_output(&mut list)?.is_ok_and(|images| images.lines().any(|it| it == image)) {
                return Err(not_loaded(&format!(
                    "`{}` does not list {image}; check the free disk space of the nodes",
                    shell_command_line(&list)
                )));
            }
        }
        Ok(())
    }
}

fn command(words: &[&str]) -> Command {
    let mut command = Command::new(words[0]);
    command.args(&words[1..]);
    command
}

fn flag(name: &str, value: &str) -> String {
    format!("--{name}={value}")
}

fn minikube(verb: &str, profile: &str) -> Command {
    command(&["minikube", "image", verb, &flag("profile", profile)])
}

/// Builds a `docker` command for a Docker context. If that context does not exist, it uses the default one, because a desktop app
/// that owns the default Docker socket creates no context of its own.
fn docker(context: &str, arguments: &[&str]) -> Result<Command, Error> {
    let exists = try_output(&mut command(&["docker", "context", "inspect", context]))?.is_ok();
    let context = flag("context", if exists { context } else { "default" });
    Ok(command(&[&["docker", &context], arguments].concat()))
}

fn run(command: &mut Command) -> Result<(), Error> {
    let why = match command.stdout(io::stderr()).status() {
        Ok(status) if status.success() => return Ok(()),
        Ok(status) => format!("`{}` failed ({status})", shell_command_line(command)),
        Err(error) => not_started(command, &error).to_string(),
    };
    Err(not_loaded(&why))
}

fn not_loaded(why: &str) -> Error {
    problem(format!(
        "unable to load the image: {why}. The release was not changed. You can also use --registry or --load-command"
    ))
}
