//! The start-up decisions about empty and copied volumes, and the restore's file operations, run with this machine's shell.
#![cfg(test)]

mod memory;
mod pins;
mod programs;
mod rabbitmq;
mod redis;
mod rocketmq;
mod rocketmq_outdated;
mod rocketmq_tables;

use std::fs;
use std::path::Path;
use std::process::{Command, Output};

/// A pod's file system in a directory.
struct Pod(tempfile::TempDir);

impl Pod {
    fn new(files: &[(&str, &str)]) -> Self {
        let pod = Self(tempfile::tempdir().unwrap());
        for (name, text) in files {
            let path = pod.0.path().join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        }
        pod
    }

    /// Runs commands after a file of the repository. With `function`, only that function is read.
    fn run(&self, file: &str, function: Option<&str>, commands: &str) -> Output {
        self.run_with("", file, function, commands)
    }

    /// The same, after commands that set what the file needs.
    fn run_with(&self, setup: &str, file: &str, function: Option<&str>, commands: &str) -> Output {
        let read = |file: &str, function: Option<&str>| {
            let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
            let script = fs::read_to_string(root.join(file)).unwrap();
            function.map_or(script.clone(), |name| {
                let rest = &script[script.find(&format!("{name}() {{")).unwrap()..];
                rest[..rest.find("\n}\n").unwrap() + 3].to_owned()
            })
        };
        let server = "charts/redis/scripts/server.sh";
        let mut script = if file.contains("rocketmq") {
            read("charts/rocketmq/scripts/store.sh", Some("write_record"))
        } else {
            read(server, Some("write_record")) + &read(server, Some("flush"))
        };
        script += &read(file, function);
        for place in [
            "/data",
            "/config/",
            "/var/rocketmq/",
            "/var/lib/",
            "/scripts/",
            "/etc/",
            "/dev/termination-log",
        ] {
            script = script.replace(place, &format!(".{place}"));
        }
        self.shell(&format!("{setup}\n{script}\n{commands}"))
    }

    /// Runs commands in the pod's directory.
    fn shell(&self, commands: &str) -> Output {
        Command::new("sh")
            .args(["-euc", commands])
            .current_dir(self.0.path())
            .output()
            .unwrap()
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.0.path().join(name)).unwrap_or_default()
    }
}

fn printed(output: &Output) -> String {
    assert!(output.status.success(), "{output:?}");
    String::from_utf8_lossy(&output.stdout).into_owned()
}

#[test]
fn a_pod_that_was_copied_from_another_namespace_is_refused() {
    for (search, rendered, name, is_refused) in [
        (
            "shop.svc.cluster.local",
            "shop",
            "r-0.r.shop.svc.cluster.local",
            false,
        ),
        ("staging.svc.cluster.local", "shop", "", true),
        (
            "staging.svc.cluster.local",
            "staging",
            "shop.svc.cluster.local",
            true,
        ),
        ("shop.svc.cluster.local", "shop", "mq.example.com", false),
        ("example.com", "shop", "shop.svc.cluster.local", false),
    ] {
        let pod = Pod::new(&[
            (
                "etc/resolv.conf",
                &format!("search {search} svc.cluster.local\n"),
            ),
            ("scripts/namespace", rendered),
        ]);
        let output = pod.run(
            "charts/redis/scripts/namespace.sh",
            None,
            &format!("refuse_copy '{name}'"),
        );
        let is_explained =
            String::from_utf8_lossy(&output.stderr).contains("run helm install in staging");
        assert_eq!(
            (!output.status.success(), is_explained),
            (is_refused, is_refused),
            "{search} {name}: {output:?}"
        );
    }
}
