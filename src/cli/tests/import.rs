//! The streams and exit codes of `midships import`, and the pointers to it in `midships check`.

#![cfg(test)]

use std::process::Command;

/// Runs midships on `values.yaml`. Returns the exit code, standard output and standard error.
fn run(arguments: &str, values: &str) -> (i32, String, String) {
    let directory = tempfile::tempdir().unwrap();
    std::fs::write(directory.path().join("values.yaml"), values).unwrap();
    let output = Command::new(env!("CARGO_BIN_EXE_midships"))
        .args(arguments.split(' '))
        .arg("values.yaml")
        .current_dir(&directory)
        .output()
        .unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap();
    (
        output.status.code().unwrap(),
        text(output.stdout),
        text(output.stderr),
    )
}

#[test]
fn exit_codes_tell_complete_partial_and_failed_imports_apart() {
    let (code, complete, _) = run("import", "architecture: standalone");
    assert_eq!((code, run("check --chart redis", &complete).0), (0, 0));

    let (code, partial, report) = run(
        "import --format json",
        "architecture: standalone\nmadeUp: 1",
    );
    assert_eq!((code, partial), (1, complete));
    let report: serde_json::Value = serde_json::from_str(&report).unwrap();
    assert_eq!(report["keys"][1]["key"], "madeUp");
    assert_eq!(report["keys"][1]["status"], "unsupported");

    let (code, values, error) = run("import", "auth:\n\tenabled: true");
    assert_eq!((code, values.as_str()), (2, ""));
    assert!(error.contains("line 2: a tab"), "{error}");
}

#[test]
fn check_points_to_import_only_for_foreign_files() {
    let (code, findings, notes) = run("check --chart redis", "auth: {enabled: true}");
    assert_eq!(code, 1);
    assert!(notes.contains("`midships import values.yaml`"), "{notes}");
    assert!(!findings.contains("remove the field"), "{findings}");
    assert!(
        !run("check --chart redis", "memroy: {}")
            .2
            .contains("import")
    );
}

#[test]
fn check_warns_about_bitnami_images() {
    for (chart, repository, warns) in [
        ("redis", "bitnamilegacy/redis", true),
        ("rabbitmq", "docker.io/bitnami/rabbitmq", true),
        ("redis", "mirror/redis", false),
    ] {
        let (code, findings, _) = run(
            &format!("check --chart {chart}"),
            &format!("server: {{image: {{repository: {repository}}}}}"),
        );
        assert_eq!(
            (code, findings.contains("image-is-not-bitnami")),
            (0, warns),
            "{findings}"
        );
    }
}

#[test]
fn a_mistyped_security_context_is_reported() {
    let context = "podSecurityContext: {runAsUser: nobody}";
    let (code, findings, _) = run("check --chart redis", context);
    assert_eq!(code, 1);
    assert!(
        findings.contains("podSecurityContext.runAsUser"),
        "{findings}"
    );
    assert_eq!(run("import", &format!("master: {{{context}}}")).0, 1);
}
