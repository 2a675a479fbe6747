//! The nodes of the cluster: their CPU architecture, their images, and the kind of local cluster that they belong to.

use std::collections::BTreeSet;
use std::fs;

use serde_json::Value;

use super::loader::ImageLoader;
use crate::commands::Error;
use crate::commands::helm::tools::{ClusterCommandBuilder, problem, text};

/// The Linux nodes, as the API server describes them.
pub(crate) struct ClusterNodes(Vec<Value>);

impl ClusterNodes {
    pub(crate) fn read(tools: &ClusterCommandBuilder) -> Result<Self, Error> {
        let nodes = tools.list(&["nodes", "--selector=kubernetes.io/os=linux"])?;
        if nodes.is_empty() {
            return Err(problem("the cluster has no Linux node; add one"));
        }
        Ok(Self(nodes))
    }

    pub(crate) fn count(&self) -> usize {
        self.0.len()
    }

    pub(crate) fn architectures(&self) -> BTreeSet<&str> {
        let architecture = |node| text(node, "/status/nodeInfo/architecture");
        self.0.iter().map(architecture).collect()
    }

    /// Detects a local cluster, such as kind or minikube, and returns the way to load images into
    /// it.
    pub(crate) fn loader(&self, context: &str) -> Option<ImageLoader> {
        let machine = fs::read_to_string("/etc/machine-id").unwrap_or_default();
        let is_root = std::env::var("USER").is_ok_and(|user| user == "root");
        self.desktop_loader(context)
            .or_else(|| self.detect_loader(machine.trim(), is_root))
    }

    /// Detects the cluster of a desktop app, such as Docker Desktop or Colima, and returns the way to load images into
    /// it. These apps run the cluster in a virtual machine, and name the kubeconfig context after themselves.
    fn desktop_loader(&self, context: &str) -> Option<ImageLoader> {
        let docker = match context {
            "docker-desktop" => "desktop-linux",
            "rancher-desktop" | "orbstack" | "colima" => context,
            _ if context.starts_with("colima-") => context,
            _ => return None,
        };
        let node = self.0.first()?;
        if text(node, "/spec/providerID").starts_with("kind://docker/desktop/") {
            return Some(ImageLoader::DockerNodes(docker.to_owned()));
        }
        let runtime = text(node, "/status/nodeInfo/containerRuntimeVersion");
        (runtime.starts_with("docker://") && self.0.len() == 1)
            .then(|| ImageLoader::Docker(docker.to_owned()))
    }

    fn detect_loader(&self, machine: &str, is_root: bool) -> Option<ImageLoader> {
        let node = self.0.first()?;
        // kind sets a node's provider ID to `kind://RUNTIME/CLUSTER/NODE`.
        if let Some(id) = text(node, "/spec/providerID").strip_prefix("kind://") {
            return Some(ImageLoader::Kind(id.split('/').nth(1)?.to_owned()));
        }
        if let Some(profile) = node["metadata"]["labels"]["minikube.k8s.io/name"].as_str() {
            return Some(ImageLoader::Minikube(profile.to_owned()));
        }
        if !text(node, "/status/nodeInfo/kubeletVersion").contains("+k3s") {
            return None;
        }
        // k3d names a server node `k3d-CLUSTER-server-N`. Nodes that were added later have other
        // names.
        let k3d = self.0.iter().find_map(|node| {
            let name = text(node, "/metadata/name").strip_prefix("k3d-")?;
            Some(name.rsplit_once("-server-")?.0)
        });
        if let Some(cluster) = k3d {
            return Some(ImageLoader::K3d(cluster.to_owned()));
        }
        let is_here = !machine.is_empty() && text(node, "/status/nodeInfo/machineID") == machine;
        (is_here && self.0.len() == 1).then_some(ImageLoader::K3s { is_root })
    }

    /// Suggests a `--load-command` for a single-node containerd cluster of `MicroK8s`, Rancher Desktop or Colima. The
    /// command is not run automatically, because it may need other options or `sudo`.
    pub(crate) fn suggested_command(&self, context: &str) -> Option<String> {
        const IMPORT: &str = "ctr --namespace k8s.io images import -";
        let [node] = &self.0[..] else { return None };
        if node["metadata"]["labels"]["microk8s.io/cluster"] == "true" {
            return Some("microk8s ctr images import -".to_owned());
        }
        match context.split_once('-').unwrap_or((context, "default")) {
            ("rancher", "desktop") => Some("nerdctl --namespace k8s.io load".to_owned()),
            ("colima", profile) => Some(format!("colima ssh --profile {profile} -- sudo {IMPORT}")),
            _ => None,
        }
    }

    /// The names of the nodes whose status does not list the image. Such a node may still have the
    /// image, because a kubelet lists only its largest images.
    pub(crate) fn without_image(&self, reference: &str) -> Vec<&str> {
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

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn k3s(name: &str) -> Value {
        json!({"metadata": {"name": name}, "status": {"nodeInfo": {"kubeletVersion": "v1.34.1+k3s1", "machineID": "here"}}})
    }

    #[test]
    fn local_clusters_are_recognized_by_their_nodes() {
        let tool =
            |nodes: &[Value], machine| ClusterNodes(nodes.to_vec()).detect_loader(machine, false);
        for (nodes, expected) in [
            (
                vec![json!({"spec": {"providerID": "kind://docker/my-lab/my-lab-worker"}})],
                ImageLoader::Kind("my-lab".to_owned()),
            ),
            (
                vec![json!({"metadata": {"labels": {"minikube.k8s.io/name": "lab"}}})],
                ImageLoader::Minikube("lab".to_owned()),
            ),
            (
                vec![k3s("k3d-my-lab-agent-0"), k3s("k3d-my-lab-server-0")],
                ImageLoader::K3d("my-lab".to_owned()),
            ),
            (vec![k3s("laptop")], ImageLoader::K3s { is_root: false }),
        ] {
            assert_eq!(tool(&nodes, "here"), Some(expected));
        }
        assert_eq!(tool(&[k3s("remote")], "elsewhere"), None);
        assert_eq!(tool(&[k3s("laptop"), k3s("second")], "here"), None);
        let cloud = json!({"spec": {"providerID": "aws:///eu-west-1a/i-1"}});
        assert_eq!(tool(&[cloud], "here"), None);
    }

    #[test]
    fn every_desktop_cluster_gets_a_loader_or_a_command_to_paste() {
        let running = |runtime: &str, count| {
            ClusterNodes(vec![
                json!({"status": {"nodeInfo": {"containerRuntimeVersion": runtime}}});
                count
            ])
        };
        for (context, docker) in [
            ("docker-desktop", "desktop-linux"),
            ("rancher-desktop", "rancher-desktop"),
            ("orbstack", "orbstack"),
            ("colima", "colima"),
            ("colima-work", "colima-work"),
        ] {
            let expected = Some(ImageLoader::Docker(docker.to_owned()));
            assert_eq!(running("docker://28.1.1", 1).loader(context), expected);
            assert_eq!(running("docker://28.1.1", 2).loader(context), None);
            assert_eq!(running("containerd://2.1.1", 1).loader(context), None);
        }
        assert_eq!(running("docker://28.1.1", 1).loader("production"), None);
        let suggested = |context| running("containerd://2.1.1", 1).suggested_command(context);
        assert!(suggested("rancher-desktop").unwrap().starts_with("nerdctl"));
        assert!(suggested("colima-work").unwrap().contains("--profile work"));
        assert!(suggested("colima").unwrap().contains("--profile default"));
        assert_eq!(suggested("production"), None);
        let microk8s = ClusterNodes(vec![
            json!({"metadata": {"labels": {"microk8s.io/cluster": "true"}}}),
        ]);
        assert!(microk8s.suggested_command("lab").is_some());
    }
}
