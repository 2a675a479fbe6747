//! RabbitMQ's start script, run with this machine's shell.
#![cfg(test)]

mod memory;
mod programs;
mod rabbitmq;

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

    /// Runs commands after one function of a script in the repository.
    fn run(&self, file: &str, function: &str, commands: &str) -> Output {
        self.run_with("", file, function, commands)
    }

    /// The same, after commands that set what the function needs.
    fn run_with(&self, setup: &str, file: &str, function: &str, commands: &str) -> Output {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
        let whole = fs::read_to_string(root.join(file)).unwrap();
        let rest = &whole[whole.find(&format!("{function}() {{")).unwrap()..];
        let mut script = rest[..rest.find("\n}\n").unwrap() + 3].to_owned();
        for place in ["/var/lib/", "/etc/"] {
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
