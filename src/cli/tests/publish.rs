//! `midships publish` and `midships index` as a person at a terminal or a pipeline calls them, through a front that asks who
//! it is.

#![cfg(test)]

#[path = "../../publish/tests/front/mod.rs"]
mod front;
#[path = "../../publish/tests/server/mod.rs"]
mod server;

use std::fs;
use std::io::Write;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::{Command, Stdio};

use front::{Asks, Front, ROBOT, Rules, SECRET};
use tempfile::TempDir;

/// Runs midships in a directory that is its home, too, and returns exit code and everything that it said, in which the
/// secret never is.
fn run(directory: &Path, arguments: &[&str], input: &str) -> (i32, String) {
    let path = std::env::var("PATH").unwrap();
    let mut child = Command::new(env!("CARGO_BIN_EXE_midships"))
        .args(arguments)
        .current_dir(directory)
        .env_clear()
        .env("HOME", directory)
        .env("PATH", format!("{}:{path}", directory.display()))
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    // A refusal of the arguments does not wait for the input.
    let _closed = child.stdin.take().unwrap().write_all(input.as_bytes());
    let output = child.wait_with_output().unwrap();
    let said = [output.stdout, output.stderr].concat();
    let said = String::from_utf8(said).unwrap();
    assert!(!said.contains(SECRET), "{said}");
    (output.status.code().unwrap(), said)
}

/// Publishes to a front and returns exit code and what was said.
fn publish(front: &Front, directory: &Path, options: &[&str], input: &str) -> (i32, String) {
    let destination = format!("oci://{}/a/b", front.address);
    run(
        directory,
        &[&["publish", &destination], options].concat(),
        input,
    )
}

#[test]
#[ignore = "needs docker-registry and openssl"]
fn a_robot_publishes_and_signs_over_tls_with_its_secret_from_standard_input() {
    let home = TempDir::new().unwrap();
    let front = Front::start(Rules {
        tls: true,
        ..Rules::default()
    });
    let authority = front.authority();
    let trusted = ["--ca-file", authority.to_str().unwrap()];
    let robot = ["--username", ROBOT, "--password-stdin"];
    let keys = concat!(env!("CARGO_MANIFEST_DIR"), "/../publish/tests/keys");
    let key = format!("{keys}/cosign.key");
    fs::write(home.path().join("password"), "pass word\n").unwrap();
    let signed = ["--sign-key", &key, "--sign-password-file", "password"];

    let (code, said) = publish(&front, home.path(), &robot, SECRET);
    assert_eq!(code, 1, "{said}");
    assert!(
        said.contains("pass its certificate with --ca-file FILE"),
        "{said}"
    );
    let (code, said) = publish(
        &front,
        home.path(),
        &[&trusted[..], &["--sign-key", &key]].concat(),
        "",
    );
    assert_eq!(code, 1, "{said}");
    assert!(
        said.contains("COSIGN_PASSWORD or pass --sign-password-file"),
        "{said}"
    );
    assert!(
        front.requests().is_empty(),
        "the key is read before anything is asked"
    );

    let all = [&trusted[..], &robot, &signed].concat();
    let (code, said) = publish(&front, home.path(), &all, &format!("{SECRET}\n"));
    assert_eq!(code, 0, "{said}");
    assert!(
        said.contains("created ") && said.contains(".sig@sha256:"),
        "{said}"
    );
    let (code, again) = publish(&front, home.path(), &all, SECRET);
    assert_eq!(code, 0, "{again}");
    let (lines, unchanged) = (again.lines().count(), again.matches("unchanged ").count());
    assert!(lines >= 2 && lines == unchanged, "{again}");
    let (_, tags) = front.behind().get("/v2/a/b/rocketmq/tags/list", "*/*");
    let tags = String::from_utf8(tags).unwrap();
    assert!(
        tags.contains(".sig\"") && tags.contains(env!("CARGO_PKG_VERSION")),
        "{tags}"
    );
    // Another instant gives other bytes.
    let (code, said) = publish(
        &front,
        home.path(),
        &[&all[..], &["--source-date-epoch", "1"]].concat(),
        SECRET,
    );
    assert_eq!(code, 1, "{said}");
    assert!(said.contains("published versions are immutable"), "{said}");
}

#[test]
#[ignore = "needs docker-registry"]
fn a_stored_login_is_used_where_the_registry_asks() {
    let home = TempDir::new().unwrap();
    let front = Front::start(Rules {
        asks: Asks::Basic,
        ..Rules::default()
    });
    let (code, said) = publish(&front, home.path(), &["--plain-http"], "");
    assert_eq!(code, 1, "{said}");
    assert!(
        said.contains("--username NAME --password-stdin or `docker login`"),
        "{said}"
    );

    let docker = home.path().join(".docker");
    fs::create_dir(&docker).unwrap();
    let config = format!(
        r#"{{"credHelpers": {{"{}": "test-store"}}}}"#,
        front.address
    );
    fs::write(docker.join("config.json"), config).unwrap();
    let (code, said) = publish(&front, home.path(), &["--plain-http"], "");
    assert_eq!(code, 1, "{said}");
    assert!(
        said.contains("unable to run `docker-credential-test-store`"),
        "{said}"
    );

    let helper = home.path().join("docker-credential-test-store");
    let script = |body: &str| {
        fs::write(&helper, format!("#!/bin/sh\n{body}\n")).unwrap();
        fs::set_permissions(&helper, fs::Permissions::from_mode(0o755)).unwrap();
    };
    script(&format!("echo '{SECRET}'; exit 1"));
    let (code, said) = publish(&front, home.path(), &["--plain-http"], "");
    assert_eq!(code, 1, "{said}");
    let expected = format!(
        "`docker-credential-test-store get` failed for `{}`",
        front.address
    );
    assert!(said.contains(&expected), "{said}");
    script(&format!(
        r#"[ "$1" = get ] && [ "$(cat)" = {} ] && echo '{{"ServerURL": "x", "Username": "{ROBOT}", "Secret": "{SECRET}"}}'"#,
        front.address
    ));
    let (code, said) = publish(&front, home.path(), &["--plain-http"], "");
    assert_eq!(code, 0, "{said}");
    // The helper is not run for a registry that asks nothing.
    script("exit 3");
    let open = server::Server::start();
    let destination = format!("oci://{}/a", open.address);
    let (code, said) = run(home.path(), &["publish", &destination, "--plain-http"], "");
    assert_eq!(code, 0, "{said}");
}

#[test]
fn an_index_lists_what_was_packed() {
    let home = TempDir::new().unwrap();
    let url = ["--url", "https://charts.example.org"];
    let (code, said) = run(home.path(), &["package", "--out", "site"], "");
    assert_eq!(code, 0, "{said}");
    let index = home.path().join("site/index.yaml");
    let (code, said) = run(home.path(), &[&["index", "site"], &url[..]].concat(), "");
    assert_eq!(code, 0, "{said}");
    let first = fs::read_to_string(&index).unwrap();
    assert!(
        first.contains("\"https://charts.example.org/rocketmq-"),
        "{first}"
    );

    let (code, said) = run(
        home.path(),
        &["package", "--out", "site", "--source-date-epoch", "1"],
        "",
    );
    assert_eq!(code, 0, "{said}");
    let (code, said) = run(home.path(), &[&["index", "site"], &url[..]].concat(), "");
    assert_eq!(code, 1, "{said}");
    assert!(said.contains("published versions are immutable"), "{said}");
    assert_eq!(fs::read_to_string(&index).unwrap(), first);
    let (code, said) = run(
        home.path(),
        &[&["index", "site", "--force"], &url[..]].concat(),
        "",
    );
    assert_eq!(code, 0, "{said}");
    assert_ne!(fs::read_to_string(&index).unwrap(), first);

    fs::create_dir(home.path().join("empty")).unwrap();
    let (code, said) = run(home.path(), &[&["index", "empty"], &url[..]].concat(), "");
    assert_eq!(code, 1, "{said}");
    assert!(
        said.contains("no chart archives (*.tgz) or index.yaml found"),
        "{said}"
    );
    let merge = ["--merge", "site/index.yaml"];
    let (code, said) = run(
        home.path(),
        &[&["index", "empty"], &url[..], &merge].concat(),
        "",
    );
    assert_eq!(code, 0, "{said}");
}

/// A home directory with a signing key and minimal static binaries for each architecture.
fn home_with_binaries() -> TempDir {
    let home = TempDir::new().unwrap();
    for (name, machine) in [("amd64", 62), ("arm64", 183)] {
        let mut header = [0; 64];
        header[..6].copy_from_slice(b"\x7fELF\x02\x01");
        (header[16], header[18]) = (3, machine);
        fs::create_dir(home.path().join(name)).unwrap();
        for program in ["hook", "midships-pod"] {
            fs::write(home.path().join(name).join(program), header).unwrap();
        }
    }
    let key = include_bytes!("../../publish/tests/keys/cosign.key");
    fs::write(home.path().join("key"), key).unwrap();
    fs::write(home.path().join("password"), "pass word").unwrap();
    home
}

fn publish_redis(front: &Front, home: &TempDir, options: &str, expected: i32) -> String {
    let all = format!("--plain-http --username {ROBOT} --password-stdin --chart redis {options}");
    let words: Vec<&str> = all.split_whitespace().collect();
    let (code, said) = publish(front, home.path(), &words, SECRET);
    assert_eq!(code, expected, "{options}: {said}");
    said
}

#[test]
#[ignore = "needs docker-registry"]
fn a_multi_architecture_image_is_signed_in_a_project_that_requires_signatures() {
    let home = home_with_binaries();
    let front = Front::start(Rules {
        blocks: Some(|signed| !signed),
        ..Rules::default()
    });
    let said = publish_redis(
        &front,
        &home,
        "--hook-image arm64/hook --hook-image arm64/hook",
        1,
    );
    assert!(said.contains("more than one binary is for arm64"), "{said}");
    assert!(front.requests().is_empty());

    // The key is forgotten at first.
    publish_redis(
        &front,
        &home,
        "--hook-image arm64/hook --hook-image amd64/hook",
        0,
    );
    let signed = "--hook-image amd64/hook --hook-image arm64/hook --sign-key key --sign-password-file password";
    let said = publish_redis(&front, &home, signed, 0);
    assert_eq!(said.matches("unchanged ").count(), 4, "{said}");

    let get = |path: String| -> serde_json::Value {
        let types =
            ["index", "manifest"].map(|kind| format!("application/vnd.oci.image.{kind}.v1+json"));
        let (status, body) = front
            .behind()
            .get(&format!("/v2/a/b/hook/{path}"), &types.join(", "));
        assert!(status.contains("200"), "{path}: {status}");
        serde_json::from_slice(&body).unwrap()
    };
    let index = get(format!("manifests/{}", env!("CARGO_PKG_VERSION")));
    for (position, architecture) in ["amd64", "arm64"].into_iter().enumerate() {
        let entry = &index["manifests"][position];
        assert_eq!(entry["platform"]["architecture"], architecture);
        let digest = entry["digest"].as_str().unwrap();
        let manifest = get(format!("manifests/{digest}"));
        let config = manifest["config"]["digest"].as_str().unwrap();
        assert_eq!(get(format!("blobs/{config}"))["architecture"], architecture);
        // Nodes pull this manifest by digest, so it needs its own signature.
        get(format!("manifests/{}.sig", digest.replace(':', "-")));
    }
}

#[test]
#[ignore = "needs docker-registry"]
fn versions_stay_immutable_in_a_project_that_blocks_unscanned_artifacts() {
    let home = TempDir::new().unwrap();
    let front = Front::start(Rules {
        blocks: Some(|_| true),
        ..Rules::default()
    });
    for (options, code, expected) in [
        ("", 0, "created "),
        ("--source-date-epoch 1", 1, "versions are immutable"),
        ("--source-date-epoch 1 --force", 0, "replaced "),
        ("--force", 0, "replaced "),
    ] {
        let said = publish_redis(&front, &home, options, code);
        assert!(said.contains(expected), "{options}: {said}");
    }
}
