//! The Helm plugin finds the binary in a release archive and in a checkout.

#![cfg(test)]

use std::os::unix::fs::symlink;
use std::process::Command;
use std::{env, fs};

#[test]
fn the_plugin_finds_the_binary() {
    let path = env::var_os("PATH").unwrap();
    let path = env::join_paths(
        env::split_paths(&path).filter(|directory| !directory.join("midships").exists()),
    )
    .unwrap();
    for (plugin, binaries, expected) in [
        ("helm-plugin", "bin", "Usage: midships post-render"),
        (
            "hooks/post-render",
            "target/debug",
            "Usage: midships post-render",
        ),
        (
            "hooks/post-render",
            "target/host/debug",
            "Usage: midships post-render",
        ),
        (
            "hooks/post-render",
            "target/host/release",
            "Usage: midships post-render",
        ),
        ("helm-plugin", "elsewhere", "midships is not on PATH"),
    ] {
        let root = tempfile::Builder::new()
            .prefix("with space")
            .tempdir()
            .unwrap();
        let (plugin, binaries) = (root.path().join(plugin), root.path().join(binaries));
        fs::create_dir_all(&plugin).unwrap();
        fs::create_dir_all(&binaries).unwrap();
        fs::write(
            plugin.join("post-render"),
            include_str!("../../../hooks/post-render/post-render"),
        )
        .unwrap();
        symlink(env!("CARGO_BIN_EXE_midships"), binaries.join("midships")).unwrap();
        // `helm plugin install` links to the plugin's directory.
        symlink(&plugin, root.path().join("installed")).unwrap();
        let output = Command::new("sh")
            .arg(root.path().join("installed/post-render"))
            .env_clear()
            .env("PATH", &path)
            .output()
            .unwrap();
        let message = String::from_utf8(output.stderr).unwrap();
        assert!(
            message.contains(expected),
            "{}: {message}",
            binaries.display()
        );
    }
}
