//! The nodes of the cluster: their CPU architecture, and how to load an image into them without a registry.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io;
use std::path::Path;
use std::process::Command;

use serde_json::Value;
use snafu::ResultExt;

use super::tools::{Tools, not_started, problem, shown, text};
use crate::commands::{Error, ReadSnafu};
use crate::printer::Printer;

/// The Linux nodes, as the API server describes them.
pub struct Nodes(Vec<Value>);

/// How an image archive gets into the nodes.
#[derive(Debug, Eq, PartialEq)]
pub enum Loader {
    /// A program and its arguments, which the archive's path completes.
    Tool(Vec<String>),
    /// The user's shell command, run once for each node.
    Shell(String),
}

impl Nodes {
    pub fn read(tools: &Tools) -> Result<Self, Error> {
        let nodes = tools.list(&["nodes", "--selector=kubernetes.io/os=linux"])?;
        if nodes.is_empty() {
            return Err(problem("the cluster has no Linux node; add one"));
        }
        Ok(Self(nodes))
    }

    pub fn architectures(&self) -> BTreeSet<&str> {
        let architecture = |node| text(node, "/status/nodeInfo/architecture");
        self.0.iter().map(architecture).collect()
    }

    /// Recognizes a local cluster.
    pub fn loader(&self) -> Option<Loader> {
        let machine = fs::read_to_string("/etc/machine-id").unwrap_or_default();
        let is_root = std::env::var("USER").is_ok_and(|user| user == "root");
        let words = self.tool(machine.trim(), is_root)?;
        Some(Loader::Tool(words.split(' ').map(str::to_owned).collect()))
    }

    fn tool(&self, machine: &str, is_root: bool) -> Option<String> {
        let node = self.0.first()?;
        // kind://RUNTIME/CLUSTER/NODE
        if let Some(id) = text(node, "/spec/providerID").strip_prefix("kind://") {
            return Some(format!(
                "kind load image-archive --name={}",
                id.split('/').nth(1)?
            ));
        }
        if let Some(profile) = node["metadata"]["labels"]["minikube.k8s.io/name"].as_str() {
            return Some(format!("minikube image load --profile={profile}"));
        }
        if !text(node, "/status/nodeInfo/kubeletVersion").contains("+k3s") {
            return None;
        }
        // k3d-CLUSTER-server-N. Nodes that were added later have other names.
        let k3d = self.0.iter().find_map(|node| {
            let name = text(node, "/metadata/name").strip_prefix("k3d-")?;
            Some(name.rsplit_once("-server-")?.0)
        });
        if let Some(cluster) = k3d {
            return Some(format!("k3d image import --cluster={cluster}"));
        }
        let is_here = !machine.is_empty() && text(node, "/status/nodeInfo/machineID") == machine;
        let sudo = if is_root { "" } else { "sudo " };
        (is_here && self.0.len() == 1)
            .then(|| format!("{sudo}k3s ctr --namespace k8s.io images import"))
    }

    /// The names of the nodes that do not report an image. A kubelet reports only its largest images, so they may have it.
    pub fn lacking(&self, reference: &str) -> Vec<&str> {
        let has_it = |node: &Value| {
            let images = node["status"]["images"].as_array().into_iter().flatten();
            let mut names = images
                .filter_map(|image| image["names"].as_array())
                .flatten();
            names.any(|name| name == reference)
        };
        let lacking = self.0.iter().filter(|node| !has_it(node));
        lacking.map(|node| text(node, "/metadata/name")).collect()
    }
}

impl Loader {
    /// Loads an archive into these nodes, or into all.
    pub fn load(
        &self,
        archive: &Path,
        nodes: &[&str],
        printer: &mut Printer<'_>,
    ) -> Result<(), Error> {
        match self {
            Self::Tool(words) => {
                let mut command = Command::new(&words[0]);
                command.args(&words[1..]).arg(archive);
                printer.note(format_args!("  {}", shown(&command)));
                run(&mut command)
            }
            Self::Shell(script) => nodes.iter().try_for_each(|node| {
                printer.note(format_args!("  node {node}"));
                let input = File::open(archive).context(ReadSnafu { path: archive })?;
                run(Command::new("sh")
                    .args(["-c", script])
                    .env("NODE", node)
                    .stdin(input))
            }),
        }
    }
}

fn run(command: &mut Command) -> Result<(), Error> {
    let why = match command.stdout(io::stderr()).status() {
        Ok(status) if status.success() => return Ok(()),
        Ok(status) => format!("`{}` failed ({status})", shown(command)),
        Err(error) => not_started(command, &error).to_string(),
    };
    Err(problem(format!(
        "unable to load the image: {why}. The release was not changed. You can also use --registry or --load-command"
    )))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn k3s(name: &str) -> Value {
        json!({"metadata": {"name": name}, "status": {"nodeInfo": {"kubeletVersion": "v1.34.1+k3s1", "machineID": "here"}}})
    }

    #[test]
    fn local_clusters_are_recognized_by_their_nodes() {
        let tool = |nodes: &[Value], machine| Nodes(nodes.to_vec()).tool(machine, false);
        for (nodes, expected) in [
            (
                vec![json!({"spec": {"providerID": "kind://docker/my-lab/my-lab-worker"}})],
                "kind load image-archive --name=my-lab",
            ),
            (
                vec![json!({"metadata": {"labels": {"minikube.k8s.io/name": "lab"}}})],
                "minikube image load --profile=lab",
            ),
            (
                vec![k3s("k3d-my-lab-agent-0"), k3s("k3d-my-lab-server-0")],
                "k3d image import --cluster=my-lab",
            ),
            (
                vec![k3s("laptop")],
                "sudo k3s ctr --namespace k8s.io images import",
            ),
        ] {
            assert_eq!(tool(&nodes, "here").as_deref(), Some(expected));
        }
        assert_eq!(tool(&[k3s("remote")], "elsewhere"), None);
        assert_eq!(tool(&[k3s("laptop"), k3s("second")], "here"), None);
        let cloud = json!({"spec": {"providerID": "aws:///eu-west-1a/i-1"}});
        assert_eq!(tool(&[cloud], "here"), None);
    }
}
