//! `midships install` with scripts in place of Helm, kubectl and kind. The scenario `install-command` runs the real Helm.

#![cfg(test)]

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::process::Command;

use serde_json::{Value, json};
use tempfile::TempDir;

const HELM: &str = r#"case "$*" in
  version*) cat version ;;
  env*) echo shop ;;
  history*absent*) echo 'Error: Kubernetes cluster unreachable: context "absent" does not exist' >&2; exit 1 ;;
  history*) cat history 2>/dev/null || { echo 'Error: release: not found' >&2; exit 1; } ;;
  'get values'*) cat values ;;
  *--dry-run*) cat planned 2>/dev/null || echo '{}' ;;
  *) echo "helm $*" >>changes ;;
esac
for word; do [ "$last" != --values ] || cat "$word" >>given; last=$word; done"#;
const KUBECTL: &str = r#"case "$*" in
  *current-context) echo kind-lab ;;
  *' nodes '*) cat nodes ;;
  *storageclasses) cat classes ;;
esac"#;
const KIND: &str = r#"echo "kind $1 $2 $3" >>changes; cp "$4" loaded.tar"#;
const MINIKUBE: &str = r#"[ "$2" != ls ] || cat listed"#;
const DOCKER: &str = r#"[ "$1" = context ] || echo "docker $*" >>changes"#;

/// An unpacked release archive with an image for each architecture, and a kind cluster of arm64 nodes.
struct Laptop(TempDir);

impl Laptop {
    fn new() -> Self {
        let laptop = Self(TempDir::new_in(env!("CARGO_TARGET_TMPDIR")).unwrap());
        let home = laptop.0.path();
        fs::create_dir(home.join("bin")).unwrap();
        fs::hard_link(env!("CARGO_BIN_EXE_midships"), home.join("bin/midships"))
            .or_else(|_| {
                fs::copy(env!("CARGO_BIN_EXE_midships"), home.join("bin/midships")).map(drop)
            })
            .unwrap();
        for (name, script) in [
            ("helm", HELM),
            ("kubectl", KUBECTL),
            ("kind", KIND),
            ("minikube", MINIKUBE),
            ("docker", DOCKER),
        ] {
            laptop.write(name, format!("#!/bin/sh\n{script}\n"));
            fs::set_permissions(home.join(name), fs::Permissions::from_mode(0o700)).unwrap();
        }
        for (name, machine) in [("amd64", 62), ("arm64", 183)] {
            let mut header = [0; 64];
            header[..6].copy_from_slice(b"\x7fELF\x02\x01");
            (header[16], header[18]) = (3, machine);
            fs::create_dir(home.join(name)).unwrap();
            laptop.write(&format!("{name}/midships-hook"), header);
            laptop.write(&format!("{name}/midships-pod"), header);
            laptop.run(
                &format!("image --binary {name}/midships-hook --out images/hook-{name}.tar"),
                0,
            );
        }
        laptop.write("version", "v3.14.0+g1");
        laptop.set_node("arm64", &json!([]));
        laptop
    }

    fn set_node(&self, architecture: &str, images: &Value) {
        let node = json!({
            "spec": {"providerID": "kind://docker/lab/lab-control-plane"},
            "status": {"nodeInfo": {"architecture": architecture}, "images": [{"names": images}]},
        });
        self.write("nodes", json!({"items": [node]}).to_string());
    }

    fn write(&self, name: &str, content: impl AsRef<[u8]>) {
        fs::write(self.0.path().join(name), content).unwrap();
    }

    fn read(&self, name: &str) -> String {
        String::from_utf8_lossy(&fs::read(self.0.path().join(name)).unwrap_or_default())
            .into_owned()
    }

    fn run(&self, arguments: &str, code: i32) -> String {
        self.run_with(None, arguments, code)
    }

    fn run_with(&self, variable: Option<(&str, &str)>, arguments: &str, code: i32) -> String {
        let home = self.0.path();
        let output = Command::new(home.join("bin/midships"))
            .args(arguments.split(' '))
            .current_dir(home)
            .env_clear()
            .envs(variable)
            .env("HOME", home)
            .env("PATH", format!("{}:/usr/bin:/bin", home.display()))
            .output()
            .unwrap();
        let said = String::from_utf8([output.stderr, output.stdout].concat()).unwrap();
        assert_eq!(output.status.code(), Some(code), "{arguments}: {said}");
        said
    }

    fn refuses(&self, arguments: &str, phrase: &str) {
        let said = self.run(arguments, 1);
        assert!(said.contains(phrase), "{arguments}: {said}");
        assert_eq!(self.read("changes"), "", "{arguments}");
    }
}

/// One test, because a script cannot be run while another thread's child still has it open for writing.
#[test]
fn install_refuses_before_any_change_and_loads_the_image_for_the_nodes() {
    let laptop = Laptop::new();
    refuses_bad_input(&laptop);
    plans_an_offering_with_its_own_name_and_version(&laptop);
    refuses_releases_that_no_flag_may_change(&laptop);
    loads_the_image_once(&laptop);
    checks_what_minikube_does_not_report(&laptop);
    loads_into_docker_desktop(&laptop);
    refuses_variables_that_only_helm_reads(&Laptop::new());
    hands_helm_a_decoded_copy(&Laptop::new());
}

fn refuses_variables_that_only_helm_reads(laptop: &Laptop) {
    for name in [
        "HELM_KUBEAPISERVER",
        "HELM_KUBETOKEN",
        "HELM_KUBEASUSER",
        "HELM_KUBEASGROUPS",
    ] {
        for command in ["install cache redis", "upgrade cache --set stopped=true"] {
            let said = laptop.run_with(Some((name, "hunter2")), command, 1);
            assert!(
                said.contains(&format!("{name} is set")) && !said.contains("hunter2"),
                "{said}"
            );
        }
        laptop.run_with(Some((name, "")), "install cache redis --dry-run", 0);
    }
    assert_eq!(laptop.read("changes"), "");
}

fn hands_helm_a_decoded_copy(laptop: &Laptop) {
    let text = "commonAnnotations: {team: 上海}";
    let units = "\u{feff}".encode_utf16().chain(text.encode_utf16());
    laptop.write(
        "wide.yaml",
        units.flat_map(u16::to_le_bytes).collect::<Vec<_>>(),
    );
    let said = laptop.run("install cache redis -f wide.yaml", 0);
    assert!(said.contains("--values wide.yaml"), "{said}");
    // Helm reads it in the dry run and in the install.
    assert_eq!(laptop.read("given"), format!("{text}\n").repeat(2));
    let changes = laptop.read("changes");
    let mut after_flag = changes
        .split_whitespace()
        .skip_while(|word| *word != "--values");
    assert!(!fs::exists(after_flag.nth(1).unwrap()).unwrap());
}

fn plans_an_offering_with_its_own_name_and_version(laptop: &Laptop) {
    laptop.write(
        "offering.yaml",
        include_str!("../../../docs/offerings/team-cache.yaml"),
    );
    let install = "install cache --offering offering.yaml --set-json commonLabels=null --dry-run";
    let said = laptop.run(install, 0);
    assert!(
        said.contains("/charts/team-cache") && said.contains("--set-json"),
        "{said}"
    );
    let history = json!([{"revision": 1, "chart": "team-cache-999.0.0", "status": "deployed"}]);
    laptop.write("history", history.to_string());
    laptop.write("values", json!({"hook": {"image": {}}}).to_string());
    laptop.refuses(install, "newer than the offering");
    fs::remove_file(laptop.0.path().join("history")).unwrap();
}

fn refuses_bad_input(laptop: &Laptop) {
    laptop.refuses("install cache reddis", "available charts: ");
    laptop.refuses("install cache redis -f -", "regular file");
    laptop.refuses("install cache redis -f absent.yaml", "absent.yaml");
    laptop.refuses("install cache redis --registry example.org", "oci://");
    laptop.refuses(
        "install cache redis --hook-image amd64/midships-hook",
        "no hook image for the arm64 nodes",
    );
    laptop.refuses(
        "install ui midships-console",
        "no Linux build of midships-console",
    );
    laptop.refuses("install cache redis --context absent", "export KUBECONFIG=");
    laptop.write("version", "v3.13.3+g1");
    laptop.refuses("install cache redis", "Helm 3.14 or later");
    laptop.write("version", "v4.0.0");
}

fn refuses_releases_that_no_flag_may_change(laptop: &Laptop) {
    let ours = json!({"hook": {"image": {}}});
    for (chart, status, values, phrase) in [
        ("redis-999.0.0", "deployed", &ours, "newer than midships"),
        (
            "redis-cluster-0.3.0",
            "deployed",
            &ours,
            "not the midships chart redis",
        ),
        (
            "redis-0.3.0",
            "failed",
            &json!({}),
            "not the midships chart redis",
        ),
        (
            "redis-0.3.0",
            "pending-upgrade",
            &ours,
            "`midships unlock cache -n shop",
        ),
    ] {
        laptop.write(
            "history",
            json!([{"revision": 1, "chart": chart, "status": status}]).to_string(),
        );
        laptop.write("values", values.to_string());
        laptop.refuses("install cache redis", phrase);
    }
    fs::remove_file(laptop.0.path().join("history")).unwrap();
}

fn loads_the_image_once(laptop: &Laptop) {
    let said = laptop.run("install cache redis --set version=8.8", 0);
    let charts = said
        .split_once("export CHARTS=")
        .unwrap()
        .1
        .lines()
        .next()
        .unwrap()
        .trim_matches('\'');
    let flags = "-n shop --kube-context kind-lab --timeout 15m --set version=8.8";
    let helm = format!("helm install cache {charts}/redis {flags}\n");
    assert_eq!(
        laptop.read("changes"),
        format!("kind load image-archive --name=lab\n{helm}")
    );
    let image = said
        .split_once("Loading ")
        .unwrap()
        .1
        .split(' ')
        .next()
        .unwrap();
    let loaded = laptop.read("loaded.tar");
    assert!(
        loaded.contains(&format!(r#"image.ref.name":"{image}""#))
            && loaded.contains(r#""architecture":"arm64""#)
    );
    let (repository, tag) = image.split_once(':').unwrap();
    let values = laptop.read(&format!("{charts}/rabbitmq/values.yaml"));
    assert!(
        values.contains(repository) && values.contains(tag),
        "{image}"
    );

    laptop.set_node("arm64", &json!([image]));
    laptop.write("changes", "");
    laptop.run("install cache redis --set version=8.8", 0);
    assert_eq!(laptop.read("changes"), helm);
}

fn checks_what_minikube_does_not_report(laptop: &Laptop) {
    let node = json!({"metadata": {"labels": {"minikube.k8s.io/name": "lab"}}, "status": {"nodeInfo": {"architecture": "amd64"}}});
    laptop.write("nodes", json!({"items": [node, node]}).to_string());
    let metadata = json!({"name": "standard", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}});
    let class = json!({"metadata": metadata, "provisioner": "k8s.io/minikube-hostpath"});
    laptop.write("classes", json!({"items": [class]}).to_string());
    laptop.write("changes", "");
    let (unusable, not_loaded) = ("storage-provisioner-rancher", "does not list localhost/");
    for (class, selector, phrase) in [
        (json!(null), json!({"kubernetes.io/os": "linux"}), unusable),
        (json!("standard"), json!(null), unusable),
        (json!("local-path"), json!(null), not_loaded),
        (
            json!(null),
            json!({"kubernetes.io/hostname": "lab"}),
            not_loaded,
        ),
    ] {
        let spec = json!({"template": {"spec": {"nodeSelector": selector}}, "volumeClaimTemplates": [{"spec": {"storageClassName": class}}]});
        let manifest = format!("---\nkind: Service\n---\n{}", json!({"spec": spec}));
        laptop.write("planned", json!({"manifest": manifest}).to_string());
        laptop.refuses("install cache redis", phrase);
    }
    let said = laptop.run("install cache redis --dry-run", 0);
    let image = said.split(' ').find(|word| word.starts_with("localhost/"));
    laptop.write("listed", image.unwrap());
    laptop.run("install cache redis", 0);
}

fn loads_into_docker_desktop(laptop: &Laptop) {
    let node = json!({
        "metadata": {"name": "desktop-control-plane"},
        "spec": {"providerID": "kind://docker/desktop/desktop-control-plane"},
        "status": {"nodeInfo": {"architecture": "arm64"}},
    });
    laptop.write("nodes", json!({"items": [node]}).to_string());
    laptop.write("changes", "");
    laptop.run("install cache redis --context docker-desktop", 0);
    let import = "docker --context=desktop-linux exec --interactive desktop-control-plane ctr --namespace k8s.io images import -\n";
    assert!(laptop.read("changes").starts_with(import));
}
