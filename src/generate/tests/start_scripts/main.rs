//! The start-up decisions about empty and copied volumes, and the restore's file operations, run with this machine's shell.
#![cfg(test)]

mod memory;
mod pins;
mod programs;
mod rabbitmq;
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
        let mut script = read("charts/rocketmq/scripts/store.sh", Some("write_record"));
        script += &read(file, function);
        for place in [
            "/data",
            "/config/",
            "/var/rocketmq/",
            "/var/lib/",
            "/scripts/",
            "/etc/",
            "/tmp/midships-",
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
            "charts/rocketmq/scripts/namespace.sh",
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

#[test]
fn consent_names_exactly_the_awaited_pods() {
    let [absence, start_without] =
        ["absence", "start-without"].map(|name| format!("charts/rocketmq/scripts/{name}.sh"));
    for (words, is_accepted) in [
        ("b1 b2 --accept-data-loss", true),
        ("b1 --accept-data-loss", false),
        ("b1 b2", false),
    ] {
        let paths = "awaited=tmp/midships-awaited given_up=tmp/midships-given-up";
        let pod = Pod::new(&[("tmp/.keep", ""), ("scripts/absence.sh", paths)]);
        let succeeds = |commands| pod.run(&absence, None, commands).status.success();
        let consents = || {
            pod.run_with(&format!("set -- {words}"), &start_without, None, "")
                .status
                .success()
        };
        assert!(!consents() && !succeeds("is_given_up 'b1 b2' why"));
        assert_eq!(
            [consents(), succeeds("is_given_up 'b1 b2' why")],
            [is_accepted; 2],
            "{words}"
        );
        assert!(
            !succeeds("is_given_up b2 why") && !succeeds("stop_waiting; is_given_up 'b1 b2' why")
        );
    }
}
