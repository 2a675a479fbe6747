//! The command line as a person sees it: exit code, standard output and standard error together.

#![cfg(test)]

#[path = "../../publish/tests/server/mod.rs"]
mod server;

use std::fmt::Write;
use std::fs;
use std::path::Path;
use std::process::Command;

use insta::assert_snapshot;
use server::Server;
use tempfile::TempDir;

/// A directory and what is replaced in outputs, so that they are the same everywhere.
struct Stage {
    directory: TempDir,
    words: Vec<(String, &'static str)>,
}

impl Stage {
    fn new() -> Self {
        let directory = TempDir::new().unwrap();
        let words = vec![(directory.path().display().to_string(), "DIRECTORY")];
        Self { directory, words }
    }

    fn path(&self) -> &Path {
        self.directory.path()
    }

    /// Runs midships in the directory.
    fn run(&self, arguments: &str) -> String {
        self.run_with(arguments, "")
    }

    /// Runs midships in the directory with something on its standard input.
    fn run_with(&self, arguments: &str, input: &str) -> String {
        let given = self.path().join("standard-input");
        fs::write(&given, input).unwrap();
        let mut command = Command::new(env!("CARGO_BIN_EXE_midships"));
        for variable in [
            "SOURCE_DATE_EPOCH",
            "MIDSHIPS_POLICY",
            "MIDSHIPS_LOCK",
            "MIDSHIPS_MAX_INPUT_MIB",
            "HELM_NAMESPACE",
        ] {
            command.env_remove(variable);
        }
        let output = command
            .args(arguments.split_whitespace())
            .current_dir(self.path())
            .stdin(fs::File::open(given).unwrap())
            .output()
            .unwrap();
        let mut text = format!("exit {}\n", output.status.code().unwrap());
        for (name, bytes) in [("output", output.stdout), ("notes", output.stderr)] {
            for line in String::from_utf8(bytes).unwrap().lines() {
                let line = without_size(line);
                writeln!(text, "{}", format!("{name}: {line}").trim_end()).unwrap();
            }
        }
        for (from, to) in &self.words {
            text = text.replace(from, to);
        }
        without_digests(&text.replace(env!("CARGO_PKG_VERSION"), "VERSION"))
    }
}

/// Sizes, too.
fn without_size(line: &str) -> String {
    match line.rsplit_once(", ") {
        Some((rest, _)) if line.starts_with("pushing ") => format!("{rest}, SIZE"),
        _ => line.to_owned(),
    }
}

/// Digests change with every change of a chart: here it only matters that they are there.
fn without_digests(text: &str) -> String {
    let mut parts = text.split("sha256:");
    let mut result = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let length = part.bytes().take_while(u8::is_ascii_hexdigit).count();
        assert_eq!(length, 64, "{text}");
        result.push_str("DIGEST");
        result.push_str(&part[length..]);
    }
    result
}

#[test]
fn generate_writes_once_and_finds_every_change() {
    let stage = Stage::new();
    let first = stage.run("generate");
    assert!(
        first.starts_with(
            "exit 0\nnotes: Generated 9 charts in ./charts and form schemas in ./schemas ("
        ),
        "{first}"
    );
    assert_eq!(first.lines().count(), 5, "{first}");
    assert_snapshot!(stage.run("generate --check"), @r"
    exit 0
    notes: Charts and schemas are up to date.
    ");
    fs::write(stage.path().join("charts/rocketmq/values.yaml"), "").unwrap();
    assert_snapshot!(stage.run("generate --check --chart rocketmq"), @r"
    exit 1
    output: charts/rocketmq/values.yaml differs from the model
    notes: error: 1 generated file out of date; run `midships generate --out . --chart rocketmq`
    ");
    assert_snapshot!(stage.run("generate --chart rocketmq"), @r"
    exit 0
    notes: warning: overwrote manual edits to charts/rocketmq/values.yaml
    notes: Generated 1 chart in ./charts and form schemas in ./schemas (0 files created, 1 updated, 0 removed).
    notes: Next, inspect the values, or publish with the hook image so that Helm can install from your registry:
    notes:   helm show values ./charts/rocketmq
    notes:   midships publish oci://REGISTRY/PATH --chart rocketmq --with-images
    ");
    assert_snapshot!(stage.run("generate --chart kafka --root ."), @r"
    exit 1
    notes: error: unknown chart `kafka`; available charts: rocketmq, nfs-storage, rocketmq-topic-transfer, redis, redis-sentinel, redis-cluster, redis-restore, rabbitmq, midships-console
    ");
}

/// Writes values that are good and values with two mistakes.
fn write_values(stage: &Stage) {
    fs::write(stage.path().join("good.yaml"), "nameServers:\n  count: 3\n").unwrap();
    fs::write(
        stage.path().join("bad.yaml"),
        "nameServers:\n  count: -1\nhook:\n  image:\n    tga: x\n",
    )
    .unwrap();
}

#[test]
fn check_names_every_field_that_would_be_refused() {
    let stage = Stage::new();
    write_values(&stage);
    fs::write(stage.path().join("latin.yaml"), b"# caf\xe9\n").unwrap();
    assert_snapshot!(stage.run("check good.yaml --chart rocketmq --release events"), @r"
    exit 0
    notes: good.yaml: valid for chart rocketmq
    ");
    assert_snapshot!(stage.run("check good.yaml --chart rocketmq"), @r"
    exit 0
    notes: good.yaml: valid for chart rocketmq
    notes: object names were not checked; pass --release NAME to check them
    ");
    assert_snapshot!(stage.run("check bad.yaml --chart rocketmq --release events"), @r"
    exit 1
    output: error[out-of-range]: nameServers.count: found -1
    output:  --> bad.yaml:2:10
    output:   |
    output: 2 |   count: -1
    output:   |          ^^ allowed: 1 to 9
    output:   |
    output:   = help: the nearest allowed value is 1; the default is 2
    output:
    output: error[unknown-field]: hook.image.tga: found an unknown field
    output:  --> bad.yaml:5:5
    output:   |
    output: 5 |     tga: x
    output:   |     ^^^ allowed: repository, tag, pullPolicy
    output:   |
    output: help: did you mean `tag`?
    output:   |
    output: 5 -     tga: x
    output: 5 +     tag: x
    output:   |
    output:
    notes: error: bad.yaml: 2 errors for chart rocketmq
    ");
    assert_snapshot!(stage.run("check latin.yaml --chart rocketmq"), @r"
    exit 1
    output: error[yaml-encoding]: found a byte that is not UTF-8
    output:  --> latin.yaml:1:6
    output:   |
    output: 1 | # caf�
    output:   |      ^ allowed: UTF-8 text
    output:   |
    output:   = help: save the file as UTF-8
    output:
    notes: error: latin.yaml: 1 error for chart rocketmq
    ");
    assert_snapshot!(stage.run("check good.yaml --chart kafka"), @r"
    exit 2
    notes: error: unknown chart `kafka`; available charts: rocketmq, nfs-storage, rocketmq-topic-transfer, redis, redis-sentinel, redis-cluster, redis-restore, rabbitmq, midships-console
    ");
    assert_snapshot!(stage.run("check none.yaml --chart rocketmq"), @r"
    exit 2
    notes: error: unable to read `none.yaml`: No such file or directory (os error 2)
    ");
}

#[test]
fn every_encoding_of_a_file_gives_the_same_result() {
    let files = [
        (
            "valid.yaml",
            "commonAnnotations: {team: 上海}\nshards: {count: 4}\n",
        ),
        ("invalid.yaml", "shards: {组: 1, count: 1}\n"),
        ("empty.yaml", ""),
        (
            "offering.yaml",
            include_str!("../../../docs/offerings/team-cache.yaml"),
        ),
        (
            "bitnami.yaml",
            "architecture: standalone\ncommonAnnotations: {team: 上海}\n",
        ),
        ("redis.conf", "maxmemory 100mb\nappendonly yes\n"),
    ];
    let commands = [
        ("check valid.yaml --chart redis-cluster", 0),
        ("check invalid.yaml --chart redis-cluster", 1),
        ("check invalid.yaml --chart redis-cluster --output json", 1),
        ("check empty.yaml --offering offering.yaml", 0),
        ("change empty.yaml valid.yaml --chart redis-cluster", 0),
        ("change valid.yaml invalid.yaml --chart redis-cluster", 1),
        ("offering offering.yaml --previous offering.yaml", 0),
        ("import bitnami.yaml --from bitnami-redis", 0),
        ("import redis.conf", 0),
    ];
    let results = |encode: &dyn Fn(&str) -> Vec<u8>| {
        let stage = Stage::new();
        for (name, text) in files {
            fs::write(stage.path().join(name), encode(text)).unwrap();
        }
        commands.map(|(command, _)| stage.run(command))
    };
    let expected = results(&|text| text.into());
    for (result, (command, code)) in expected.iter().zip(commands) {
        assert!(
            result.starts_with(&format!("exit {code}")),
            "{command}: {result}"
        );
    }
    assert_eq!(results(&|text| format!("\u{feff}{text}").into()), expected);
    for order in [u16::to_le_bytes, u16::to_be_bytes] {
        let wide = |text: &str| {
            format!("\u{feff}{text}")
                .encode_utf16()
                .flat_map(order)
                .collect()
        };
        assert_eq!(results(&wide), expected);
    }
}

#[test]
fn check_writes_json_for_programs() {
    let stage = Stage::new();
    write_values(&stage);
    assert_snapshot!(stage.run("check bad.yaml --chart rocketmq --format json"), @r#"
    exit 1
    output: {
    output:   "version": 1,
    output:   "file": "bad.yaml",
    output:   "chart": "rocketmq",
    output:   "findings": [
    output:     {
    output:       "rule": "out-of-range",
    output:       "path": "nameServers.count",
    output:       "line": 2,
    output:       "column": 10,
    output:       "endLine": 2,
    output:       "endColumn": 12,
    output:       "found": "-1",
    output:       "allowed": "1 to 9",
    output:       "hint": "the nearest allowed value is 1; the default is 2",
    output:       "suggestion": null,
    output:       "related": []
    output:     },
    output:     {
    output:       "rule": "unknown-field",
    output:       "path": "hook.image.tga",
    output:       "line": 5,
    output:       "column": 5,
    output:       "endLine": 5,
    output:       "endColumn": 8,
    output:       "found": "an unknown field",
    output:       "allowed": "repository, tag, pullPolicy",
    output:       "hint": "did you mean `tag`?",
    output:       "suggestion": {
    output:         "line": 5,
    output:         "column": 5,
    output:         "endLine": 5,
    output:         "endColumn": 8,
    output:         "text": "tag"
    output:       },
    output:       "related": []
    output:     }
    output:   ],
    output:   "warnings": []
    output: }
    notes: error: bad.yaml: 2 errors for chart rocketmq
    "#);
    assert_snapshot!(stage.run("check good.yaml --chart rocketmq --release events --format json"), @r#"
    exit 0
    output: {
    output:   "version": 1,
    output:   "file": "good.yaml",
    output:   "chart": "rocketmq",
    output:   "findings": [],
    output:   "warnings": []
    output: }
    notes: good.yaml: valid for chart rocketmq
    "#);
}

#[test]
fn change_tells_what_each_changed_field_takes() {
    let stage = Stage::new();
    fs::write(stage.path().join("old.yaml"), "brokers: {groups: 3}\n").unwrap();
    fs::write(
        stage.path().join("new.yaml"),
        "nameServers: {count: 3}\nbrokers: {clusterName: a, groups: 2, image: {tag: 5.5.0}}\n",
    )
    .unwrap();
    assert_snapshot!(stage.run("change old.yaml new.yaml --chart rocketmq"), @r#"
    exit 1
    output: nameServers.count: 2 -> 3
    output:     Changing this updates the name server list of every broker (change_name_servers). Brokers before 4.9.4 need a rolling restart.
    output: brokers.clusterName: "" -> a
    output:     refused: Cannot be changed after installation.
    output: brokers.groups: 3 -> 2
    output:     Scale-out copies topics to the new groups (add_brokers). Scale-in drains groups, then removes them (remove_brokers). The pre-upgrade Job can refuse it.
    output: brokers.image.tag: "5.4.0" -> "5.5.0"
    output:     Restarts the affected pods one at a time, closing their client connections. Limits a rollback.
    output: POINT OF NO RETURN (brokers.image.tag): This cannot be rolled back. Take a backup first. The way back: RocketMQ cannot be downgraded once the newer version has run, because the older one may not read its data.
    output: PRECONDITION (brokers.groups): Unread and dead-letter messages block the scale-in. Consumed messages on the removed groups can no longer be replayed.
    output: the upgrade runs change_name_servers, remove_brokers; pass --timeout 64m to Helm
    notes: error: 1 of 4 changes would be refused
    "#);
    assert_snapshot!(stage.run("change old.yaml old.yaml --chart rocketmq"), @r"
    exit 0
    notes: no changes
    ");
    fs::write(stage.path().join("wrong.yaml"), "brokers: {groups: 0}\n").unwrap();
    assert_snapshot!(stage.run("change old.yaml wrong.yaml --chart rocketmq"), @r"
    exit 1
    output: error[out-of-range]: brokers.groups: found 0
    output:  --> wrong.yaml:1:19
    output:   |
    output: 1 | brokers: {groups: 0}
    output:   |                   ^ allowed: 1 to 32
    output:   |
    output:   = help: the nearest allowed value is 1; the default is 2
    output:
    notes: error: wrong.yaml: invalid values for chart rocketmq
    ");
    assert_snapshot!(stage.run("change old.yaml new.yaml --chart kafka"), @r"
    exit 2
    notes: error: unknown chart `kafka`; available charts: rocketmq, nfs-storage, rocketmq-topic-transfer, redis, redis-sentinel, redis-cluster, redis-restore, rabbitmq, midships-console
    ");
}

#[test]
fn packaged_charts_and_offerings_link_to_the_docs_url() {
    let stage = Stage::new();
    fs::write(stage.path().join("queue.yaml"), OFFERING).unwrap();
    let package = "package --chart redis --offering queue.yaml --out site --docs-url";
    let refused = stage.run(&format!("{package} git.test/d"));
    assert!(
        refused.starts_with("exit 2") && refused.contains("https://"),
        "{refused}"
    );
    stage.run(&format!("{package} https://git.test/d"));
    let archives: Vec<_> = fs::read_dir(stage.path().join("site")).unwrap().collect();
    assert_eq!(archives.len(), 2);
    for archive in archives {
        let file = fs::File::open(archive.unwrap().path()).unwrap();
        let content = std::io::read_to_string(flate2::read::GzDecoder::new(file)).unwrap();
        assert!(content.contains("https://git.test/d/runbook.md"));
        assert!(!content.contains("](../"));
    }
}

#[test]
fn package_gives_the_same_bytes_twice() {
    let stage = Stage::new();
    assert_snapshot!(stage.run("package --out first"), @r"
    exit 0
    output: DIGEST first/rocketmq-VERSION.tgz
    output: DIGEST first/nfs-storage-VERSION.tgz
    output: DIGEST first/rocketmq-topic-transfer-VERSION.tgz
    output: DIGEST first/redis-VERSION.tgz
    output: DIGEST first/redis-sentinel-VERSION.tgz
    output: DIGEST first/redis-cluster-VERSION.tgz
    output: DIGEST first/redis-restore-VERSION.tgz
    output: DIGEST first/rabbitmq-VERSION.tgz
    output: DIGEST first/midships-console-VERSION.tgz
    ");
    assert_snapshot!(stage.run("package --chart nfs-storage --out one"), @r"
    exit 0
    output: DIGEST one/nfs-storage-VERSION.tgz
    ");
    assert_snapshot!(stage.run("package --chart kafka --out one"), @r"
    exit 1
    notes: error: unknown chart `kafka`; available charts: rocketmq, nfs-storage, rocketmq-topic-transfer, redis, redis-sentinel, redis-cluster, redis-restore, rabbitmq, midships-console
    ");
    stage.run("package --out second");
    let name = format!("rocketmq-{}.tgz", env!("CARGO_PKG_VERSION"));
    let read = |directory: &str| fs::read(stage.path().join(directory).join(&name)).unwrap();
    assert_eq!(read("first"), read("second"));
    stage.run("package --out third --source-date-epoch 1");
    assert_ne!(read("first"), read("third"));
    assert_snapshot!(stage.run("package --out fourth --source-date-epoch soon"), @r"
    exit 2
    notes: error: invalid value 'soon' for '--source-date-epoch <SECONDS>': SOURCE_DATE_EPOCH: `soon` is not a whole number of seconds since 1970-01-01T00:00:00Z; use a value from 0 to 8589934591, such as the output of `git log -1 --format=%ct`
    notes:
    notes: For more information, try '--help'.
    ");
}

/// Places a static program, with a pod program beside it: the beginning of the binary under test, which is static as the workspace's settings make it, and of which
/// all would be more than an image may have.
fn place_program(stage: &Stage, name: &str) {
    let mut program = fs::read(env!("CARGO_BIN_EXE_midships")).unwrap();
    program.truncate(1 << 20);
    // Without program headers it counts as static, however the test was built.
    program[56..58].fill(0);
    fs::write(stage.path().join("midships-pod"), &program[..64]).unwrap();
    fs::write(stage.path().join(name), program).unwrap();
}

#[test]
fn image_wants_a_static_program() {
    let stage = Stage::new();
    place_program(&stage, "program");
    let text = stage.run("image --binary program --out out/image.tar --name example.org/hook:1");
    assert!(
        text.starts_with("exit 0\noutput: example.org/hook:1 DIGEST\n"),
        "{text}"
    );
    let first = fs::read(stage.path().join("out/image.tar")).unwrap();
    stage.run("image --binary program --out out/image.tar --name example.org/hook:1");
    assert_eq!(first, fs::read(stage.path().join("out/image.tar")).unwrap());
    fs::write(stage.path().join("script"), "#!/bin/sh\n").unwrap();
    assert_snapshot!(stage.run("image --binary script --out image.tar"), @r"
    exit 1
    notes: error: binary: not an ELF file; pass the path of a Linux midships-hook or midships-console executable
    ");
    assert!(!stage.path().join("image.tar").exists());
}

#[test]
fn the_hook_image_takes_the_pod_program_from_beside_the_hook_or_from_its_archive() {
    let stage = Stage::new();
    place_program(&stage, "hook");
    fs::create_dir(stage.path().join("bin")).unwrap();
    std::os::unix::fs::symlink("../hook", stage.path().join("bin/hook")).unwrap();
    stage.run("image --binary hook --out first.tar");
    stage.run("image --binary bin/hook --out linked.tar");
    fs::remove_file(stage.path().join("midships-pod")).unwrap();
    stage.run("image --binary first.tar --out repacked.tar");
    let read = |name: &str| fs::read(stage.path().join(name)).unwrap();
    assert_eq!(read("first.tar"), read("linked.tar"));
    assert_eq!(read("first.tar"), read("repacked.tar"));
    assert_snapshot!(stage.run("image --binary hook --out image.tar"), @r"
    exit 1
    notes: error: the hook image also needs midships-pod, which is not in the directory of `hook`; copy it there from the Linux release archive or from the same build, or install the package midships-hook again, which has both
    ");
}

#[test]
#[ignore = "needs docker-registry"]
fn publish_pushes_charts_and_hook_image_once() {
    let mut stage = Stage::new();
    let server = Server::start();
    stage.words.push((server.address.clone(), "REGISTRY"));
    place_program(&stage, "hook");
    let plain = format!(
        "publish oci://{}/plain --plain-http --chart rocketmq",
        server.address
    );
    assert_snapshot!(stage.run(&plain), @r"
    exit 0
    output: created REGISTRY/plain/rocketmq:VERSION@DIGEST
    notes: pushing REGISTRY/plain/rocketmq:VERSION, SIZE
    ");
    assert_snapshot!(stage.run(&plain), @r"
    exit 0
    output: unchanged REGISTRY/plain/rocketmq:VERSION@DIGEST
    ");
    let other = format!("{plain} --source-date-epoch 1");
    assert_snapshot!(stage.run(&other), @r"
    exit 1
    notes: error: REGISTRY/plain/rocketmq:VERSION: the tag already exists with digest DIGEST, but the new digest is DIGEST; published versions are immutable: bump the version, or pass --force to replace it
    ");
    assert_snapshot!(stage.run(&format!("{other} --force")), @r"
    exit 0
    output: replaced REGISTRY/plain/rocketmq:VERSION@DIGEST
    notes: pushing REGISTRY/plain/rocketmq:VERSION, SIZE
    ");

    let with_image = format!(
        "publish oci://{}/with --plain-http --hook-image hook --pull-registry registry.test:5000",
        server.address
    );
    let text = stage.run(&with_image);
    let outcomes: Vec<&str> = text
        .lines()
        .filter(|line| line.starts_with("output: "))
        .collect();
    assert_snapshot!(outcomes.join("\n"), @r"
    output: created REGISTRY/with/hook:VERSION@DIGEST
    output: created REGISTRY/with/rocketmq:VERSION@DIGEST
    output: created REGISTRY/with/nfs-storage:VERSION@DIGEST
    output: created REGISTRY/with/rocketmq-topic-transfer:VERSION@DIGEST
    output: created REGISTRY/with/redis:VERSION@DIGEST
    output: created REGISTRY/with/redis-sentinel:VERSION@DIGEST
    output: created REGISTRY/with/redis-cluster:VERSION@DIGEST
    output: created REGISTRY/with/redis-restore:VERSION@DIGEST
    output: created REGISTRY/with/rabbitmq:VERSION@DIGEST
    output: created REGISTRY/with/midships-console:VERSION@DIGEST
    ");
    let (_, manifest) = server.get(
        &format!("/v2/with/rocketmq/manifests/{}", env!("CARGO_PKG_VERSION")),
        "application/vnd.oci.image.manifest.v1+json",
    );
    let manifest: serde_json::Value = serde_json::from_slice(&manifest).unwrap();
    let layer = manifest["layers"][0]["digest"].as_str().unwrap();
    let (_, archive) = server.get(&format!("/v2/with/rocketmq/blobs/{layer}"), "*/*");
    let values = file_in(&archive, "rocketmq/values.yaml");
    assert!(
        values.contains("repository: \"registry.test:5000/with/hook\"\n"),
        "{values}"
    );
    assert!(
        values.contains(&format!("tag: \"{}@sha256:", env!("CARGO_PKG_VERSION"))),
        "{values}"
    );

    let other = format!("{with_image} --source-date-epoch 1");
    assert_snapshot!(stage.run(&other), @r"
    exit 1
    notes: error: REGISTRY/with/hook:VERSION: the tag already exists with digest DIGEST, but the new digest is DIGEST; published versions are immutable: bump the version, or pass --force to replace it
    ");
    let all = 1 + midships_generate::models().count(); // with the image
    assert_eq!(
        stage.run(&with_image).matches("output: unchanged ").count(),
        all
    );
    let forced = stage.run(&format!("{other} --force"));
    assert_eq!(forced.matches("output: replaced ").count(), all, "{forced}");
}

/// The text of one file of a packed chart.
fn file_in(archive: &[u8], path: &str) -> String {
    let mut archive = tar::Archive::new(flate2::read::GzDecoder::new(archive));
    let mut entries = archive.entries().unwrap().map(Result::unwrap);
    let entry = entries
        .find(|entry| entry.path().unwrap() == Path::new(path))
        .unwrap();
    std::io::read_to_string(entry).unwrap()
}

#[test]
fn publish_refuses_before_it_connects() {
    let stage = Stage::new();
    assert_snapshot!(stage.run("publish registry.example.org/charts"), @r"
    exit 1
    notes: error: invalid destination `registry.example.org/charts`: it does not begin with oci://; expected oci://HOST[:PORT][/PATH], such as `oci://registry.example.org/midships`
    ");
    place_program(&stage, "hook");
    assert_snapshot!(stage.run("publish oci://registry/charts --hook-image hook"), @r"
    exit 1
    notes: error: nodes would resolve `registry` as a path on their default registry; use `localhost` or a lowercase hostname with a dot or port in the destination or --pull-registry
    ");
    assert_snapshot!(stage.run("publish oci://registry/charts --pull-registry other"), @r"
    exit 2
    notes: error: the following required arguments were not provided:
    notes:   <--with-images|--hook-image <BINARY>>
    notes:
    notes: Usage: midships publish --pull-registry <HOST[:PORT]> <--with-images|--hook-image <BINARY>> <DESTINATION>
    notes:
    notes: For more information, try '--help'.
    ");
}

#[test]
fn usage_is_told_with_exit_code_2() {
    let stage = Stage::new();
    assert_snapshot!(stage.run("package"), @r"
    exit 2
    notes: error: the following required arguments were not provided:
    notes:   --out <DIRECTORY>
    notes:
    notes: Usage: midships package --out <DIRECTORY>
    notes:
    notes: For more information, try '--help'.
    ");
    assert!(stage.run("--help").starts_with("exit 0\n"));
}

#[test]
fn post_render_writes_everything_or_nothing() {
    let stage = Stage::new();
    fs::write(
        stage.path().join("policy.yaml"),
        "labels: [{set: {a: b}}]\ndeny: [{name: no-secrets, advice: use another store, match: {kinds: [Secret]}}]\n",
    )
    .unwrap();
    let good = "---\n# Source: x/a.yaml\napiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: on\n";
    let secret = "---\n# Source: x/b.yaml\napiVersion: v1\nkind: Secret\nmetadata: {name: s}\n";
    assert_snapshot!(stage.run_with("post-render --policy policy.yaml", good), @r"
    exit 0
    output: ---
    output: # Source: x/a.yaml
    output: apiVersion: v1
    output: kind: ConfigMap
    output: metadata:
    output:   labels:
    output:     a: b
    output:   name: on
    ");
    let refused = "post-render --policy policy.yaml --namespace shop";
    assert_snapshot!(stage.run_with(refused, &format!("{good}{secret}")), @r"
    exit 1
    notes: error: the policy denies this release: 1 violation
    notes:   Secret shop/s (x/b.yaml, document 2, line 7): rule `no-secrets`: this object is not allowed; use another store
    ");
    let digest = format!("sha256:{}", "0".repeat(64));
    let lock =
        format!("images: {{nginx: '{digest}', 'docker.io/library/nginx:latest': '{digest}'}}\n");
    fs::write(stage.path().join("lock.yaml"), lock).unwrap();
    assert_snapshot!(stage.run_with("post-render --policy policy.yaml --lock lock.yaml", good), @r"
    exit 1
    notes: error: lock.yaml: `images`: duplicate entries for `docker.io/library/nginx:latest`; remove one of them
    ");
    let without = stage.run_with("post-render", good);
    assert!(without.starts_with("exit 2\nnotes: error:"), "{without}");
    assert!(without.contains("--policy <FILE>"), "{without}");
}

/// The file of an offering that leaves one field and sizes.
const OFFERING: &str = "\
chart: rocketmq
name: queue
version: 1.2.3
title: Queue
description: A queue.
others: Locked
exposed:
  - path: commonLabels
sizes:
  default: small
  choices:
    - {name: small, help: One., values: {nameServers: {count: 1}}}
    - {name: large, help: Three., values: {nameServers: {count: 3}}}
";

#[test]
fn an_offering_is_made_checked_and_packed() {
    let stage = Stage::new();
    fs::write(stage.path().join("queue.yaml"), OFFERING).unwrap();
    let drift = stage.run("offering queue.yaml --out made --check");
    let missing = drift.matches(" is missing").count();
    assert_snapshot!(drift.lines().last().unwrap().replace(&missing.to_string(), "ALL"), @r"notes: error: ALL generated files out of date; run `midships offering queue.yaml --out made`");
    assert_snapshot!(stage.run("offering queue.yaml --out made").replace(&format!("({missing} files"), "(ALL files"), @r"
    exit 0
    notes: Generated 1 chart in made/charts and form schemas in made/schemas (ALL files created, 0 updated, 0 removed).
    notes: Next, inspect the values, or publish with the hook image so that Helm can install from your registry:
    notes:   helm show values made/charts/queue
    notes:   midships publish oci://REGISTRY/PATH --offering queue.yaml --with-images
    ");
    assert_snapshot!(stage.run("offering queue.yaml --out made --check"), @r"
    exit 0
    notes: Charts and schemas are up to date.
    ");
    let about = fs::read_to_string(stage.path().join("made/charts/queue/Chart.yaml")).unwrap();
    assert!(about.contains("\nname: queue\n"), "{about}");

    fs::write(stage.path().join("values.yaml"), "size: large\n").unwrap();
    fs::write(
        stage.path().join("wrong.yaml"),
        "size: huge\nbrokers: {groups: 1}\n",
    )
    .unwrap();
    assert_snapshot!(stage.run("check values.yaml --offering queue.yaml --release a"), @r"
    exit 0
    notes: values.yaml: valid for chart queue
    ");
    assert_snapshot!(stage.run("check wrong.yaml --offering queue.yaml --release a"), @r#"
    exit 1
    output: error[wrong-choice]: size: found "huge"
    output:  --> wrong.yaml:1:7
    output:   |
    output: 1 | size: huge
    output:   |       ^^^^ allowed: small, large
    output:   |
    output:   = help: the default is "small"
    output:
    output: error[unknown-field]: brokers.groups: found a field locked by the offering queue
    output:  --> wrong.yaml:2:11
    output:   |
    output: 2 | brokers: {groups: 1}
    output:   |           ^^^^^^
    output:   |
    output:   = note: allowed: allowRestart, newGroupsFrom, orderedTopics, keptVolumes, drainMinutes, discardDeadLetters, discardUnreadMessages, storage, pod, discardGroups, naming
    output:   = help: remove the field
    output:
    notes: error: wrong.yaml: 2 errors for chart queue
    "#);
    assert_snapshot!(stage.run_with("change - values.yaml --offering queue.yaml", ""), @r"
    exit 0
    output: nameServers.count: 1 -> 3
    output:     Changing this updates the name server list of every broker (change_name_servers). Brokers before 4.9.4 need a rolling restart.
    output: the upgrade runs change_name_servers; pass --timeout 34m to Helm
    ");
    assert_snapshot!(stage.run("package --offering queue.yaml --out packages"), @r"
    exit 0
    output: DIGEST packages/queue-1.2.3.tgz
    ");
    let twice = stage.run("package --offering queue.yaml --offering queue.yaml --out packages");
    assert!(twice.contains("two charts are named `queue`"), "{twice}");
    let own = stage.path().join("mine/charts/queue");
    fs::create_dir_all(&own).unwrap();
    fs::write(own.join("own.txt"), "").unwrap();
    let told = stage.run("offering queue.yaml --out mine");
    assert!(
        told.contains("was not generated from an offering"),
        "{told}"
    );
    assert!(own.join("own.txt").exists());
    assert_snapshot!(stage.run("check values.yaml"), @r"
    exit 2
    notes: error: the following required arguments were not provided:
    notes:   <--chart <NAME>|--offering <FILE>>
    notes:
    notes: Usage: midships check <--chart <NAME>|--offering <FILE>> <VALUES>...
    notes:
    notes: For more information, try '--help'.
    ");
}

#[test]
fn an_offering_that_makes_no_sense_is_shown_with_what_is_wrong() {
    let stage = Stage::new();
    let text = OFFERING.replace("commonLabels", "commonLables");
    fs::write(stage.path().join("queue.yaml"), text).unwrap();
    // A program that reads findings as JSON gets none about the offering.
    for (command, exit) in [
        ("check - --offering queue.yaml --format json", 2),
        ("change - v.yaml --offering queue.yaml", 2),
        ("package --out o --offering queue.yaml", 1),
    ] {
        fs::write(stage.path().join("v.yaml"), "").unwrap();
        let told = stage.run(command);
        assert!(
            told.starts_with(&format!("exit {exit}\nnotes: ")),
            "{command}: {told}"
        );
        assert!(told.contains("did you mean `commonLabels`?"), "{told}");
    }
    assert_snapshot!(stage.run("offering queue.yaml"), @r#"
    exit 1
    output: error[unknown-field]: exposed[0].path: found "commonLables"
    output:  --> queue.yaml:8:11
    output:   |
    output: 8 |   - path: commonLables
    output:   |           ^^^^^^^^^^^^ allowed: a field or group path of the rocketmq chart
    output:   |
    output:   = help: did you mean `commonLabels`?
    output:
    notes: error: queue.yaml: 1 error in the offering file
    "#);
    assert_snapshot!(stage.run("offering none.yaml"), @r"
    exit 2
    notes: error: unable to read `none.yaml`: No such file or directory (os error 2)
    ");
}

#[test]
fn a_check_warns_of_what_has_no_effect_and_refuses_changes_that_cannot_be() {
    let stage = Stage::new();
    let path = |name: &str| stage.path().join(name);
    fs::write(path("before.yaml"), "brokers: {storage: {size: 40Gi}}\n").unwrap();
    fs::write(path("idle.yaml"), "brokers: {enabled: false, groups: 3}\n").unwrap();
    fs::write(path("less.yaml"), "brokers: {storage: {size: 30Gi}}\n").unwrap();
    assert_snapshot!(stage.run("check idle.yaml --chart rocketmq --release a"), @r"
    exit 0
    output: warning[no-effect]: brokers.groups: found a value that has no effect
    output:  --> idle.yaml:1:35
    output:   |
    output: 1 | brokers: {enabled: false, groups: 3}
    output:   |                    -----          ^ allowed: a value when brokers.enabled == true
    output:   |                    |
    output:   |                    related setting
    output:   |
    output:   = help: remove the field, or change brokers.enabled
    output:
    notes: idle.yaml: 1 warning for chart rocketmq
    notes: idle.yaml: valid for chart rocketmq
    ");
    assert_snapshot!(stage.run("check less.yaml --chart rocketmq --release a"), @r"
    exit 0
    notes: less.yaml: valid for chart rocketmq
    ");
    assert_snapshot!(stage.run("check less.yaml --chart rocketmq --release a --before before.yaml"), @r#"
    exit 1
    output: error[forbidden-change]: brokers.storage.size: found "30Gi", but the release has "40Gi"
    output:  --> less.yaml:1:27
    output:   |
    output: 1 | brokers: {storage: {size: 30Gi}}
    output:   |                           ^^^^ allowed: at least "40Gi"
    output:   |
    output:   = help: Increasing this expands the PVCs online (grow_volumes). A smaller size needs replaceVolumes. Keep the current value, or install a new release.
    output:
    notes: error: less.yaml: 1 error for chart rocketmq
    "#);
    fs::write(path("broken.yaml"), "brokers: {groups: 5").unwrap();
    let told = stage.run("check less.yaml --chart rocketmq --release a --before broken.yaml");
    assert!(told.starts_with("exit 2\nnotes: "), "{told}");
    assert!(
        told.contains("the current values (--before) are invalid"),
        "{told}"
    );
    let told = stage.run("check - --chart rocketmq --before -");
    assert!(told.contains("can be used for only one file"), "{told}");
    let report = stage.run("check idle.yaml --chart rocketmq --format json");
    assert!(report.starts_with("exit 0\n"), "{report}");
    assert!(report.contains("output:   \"findings\": [],\n"), "{report}");
    assert!(report.contains("\"rule\": \"no-effect\""), "{report}");
}

#[test]
fn user_files_are_only_overwritten_with_force() {
    let archive = concat!("out/redis-", env!("CARGO_PKG_VERSION"), ".tgz");
    for (command, own) in [
        (
            "generate --chart redis --out out",
            "out/charts/redis/Chart.yaml",
        ),
        (
            "offering queue.yaml --out out",
            "out/schemas/queue.values.json",
        ),
        ("package --chart redis --out out", archive),
    ] {
        let stage = Stage::new();
        fs::write(stage.path().join("queue.yaml"), OFFERING).unwrap();
        let path = stage.path().join(own);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(&path, "mine").unwrap();
        let refused = stage.run(command);
        assert!(
            !refused.starts_with("exit 0") && refused.contains("--force"),
            "{refused}"
        );
        assert_eq!(fs::read(&path).unwrap(), b"mine");
        for command in [&format!("{command} --force"), command] {
            assert!(stage.run(command).starts_with("exit 0"), "{command}");
            assert_ne!(fs::read(&path).unwrap(), b"mine");
        }
    }
}

#[test]
fn several_values_files_are_merged_and_errors_point_to_their_file() {
    let stage = Stage::new();
    write_values(&stage);
    for files in [
        "bad.yaml good.yaml",
        "-f bad.yaml --values good.yaml",
        "-f bad.yaml,good.yaml",
    ] {
        let text = stage.run(&format!("check {files} --chart rocketmq"));
        assert!(
            text.contains("--> bad.yaml:5:5") && text.contains(": 1 error for"),
            "{text}"
        );
    }
    let text = stage.run_with(
        "check bad.yaml - --chart rocketmq --format json",
        "nameServers: {count: 99}",
    );
    let json: String = text
        .lines()
        .filter_map(|line| line.strip_prefix("output:"))
        .collect();
    let report: serde_json::Value = serde_json::from_str(&json).unwrap();
    let places: Vec<_> = report["findings"]
        .as_array()
        .unwrap()
        .iter()
        .map(|finding| {
            (
                finding["file"].as_str().unwrap(),
                finding["line"].as_u64().unwrap(),
            )
        })
        .collect();
    assert_eq!(places, [("bad.yaml", 5), ("-", 1)]);
}

#[test]
fn the_output_of_helm_get_values_is_accepted() {
    let stage = Stage::new();
    write_values(&stage);
    for input in [
        "USER-SUPPLIED VALUES:\nnull\n",
        "COMPUTED VALUES:\r\nnameServers: {count: 2}\r\n",
    ] {
        let text = stage.run_with("change - good.yaml --chart rocketmq", input);
        assert!(
            text.starts_with("exit 0\noutput: nameServers.count: 2 -> 3"),
            "{text}"
        );
    }
}

#[test]
fn check_warns_that_helm_refuses_its_own_heading() {
    let text = Stage::new().run_with("check - --chart rocketmq", "USER-SUPPLIED VALUES:\nnull\n");
    assert!(
        text.starts_with("exit 0\noutput: warning[yaml-document]") && text.contains("-o yaml"),
        "{text}"
    );
}

#[test]
fn check_selects_a_subchart_of_an_umbrella() {
    let stage = Stage::new();
    let umbrella = "global: {storageClass: a}\nqueue:\n  enabled: true\n  brokers: {groups: 2}\nweb: {port: 1}\n";
    fs::write(stage.path().join("old.yaml"), umbrella).unwrap();
    for (flags, phrase) in [
        ("", "pass --subchart queue"),
        ("--subchart queue --before old.yaml", "exit 0"),
        (
            "--subchart queue --set queue.brokers.groups=0",
            "queue.brokers.groups",
        ),
        (
            "--subchart queue --before old.yaml --set global.storageClass=b",
            "forbidden-change",
        ),
        ("--subchart qeue", "no values for this subchart"),
    ] {
        let text = stage.run(&format!("check old.yaml --chart rocketmq {flags}"));
        assert!(
            text.contains(phrase) && !text.contains("--subchart web"),
            "{flags}: {text}"
        );
    }
}

#[test]
fn a_comparison_begins_with_a_summary_and_stays_short() {
    let stage = Stage::new();
    let data = format!("      a: {}\n", "x".repeat(200));
    for (version, others) in [(1, "Hidden"), (2, "Locked")] {
        let offering = format!(
            "chart: redis\nname: plan\nversion: {version}.0.0\ntitle: P\ndescription: P.\nothers: {others}\nlocked:\n  \
             persistence: {{storage: {{mode: EmptyDir}}}}\n  server: {{pod: {{labels: {{a: v{version}}}}}}}\n  version: Redis 7.{}\n  \
             extraManifests:\n  - |\n    kind: ConfigMap\n    data:\n{data}      b: v{version}\n",
            2 * version
        );
        fs::write(stage.path().join(format!("{version}.yaml")), offering).unwrap();
    }
    let compare = |flags: &str| {
        stage.run_with(
            &format!("offering 2.yaml --previous 1.yaml -f - {flags}"),
            "{}",
        )
    };
    let text = compare("");
    assert!(
        text.starts_with(
            "exit 0\noutput: compatible: of 1 release, 1 can upgrade, 1 can LOSE DATA; "
        ),
        "{text}"
    );
    assert!(
        text.lines().count() < 20 && text.contains("+   b: v2") && !text.contains("xxx"),
        "{text}"
    );
    assert!(compare("--fail-on-data-loss").starts_with("exit 1"));
}

#[test]
fn post_render_limits_its_input() {
    let stage = Stage::new();
    fs::write(stage.path().join("policy.yaml"), "").unwrap();
    let run = |bytes| {
        stage.run_with(
            "post-render --policy policy.yaml --max-input-mib 1",
            &"#".repeat(bytes),
        )
    };
    assert!(run(1 << 20).starts_with("exit 0"));
    assert!(
        run((1 << 20) + 1)
            .starts_with("exit 1\nnotes: error: the manifests exceed the input limit of 1 MiB")
    );
}

#[test]
fn large_images_need_a_flag() {
    let stage = Stage::new();
    place_program(&stage, "console");
    let file = fs::File::options()
        .write(true)
        .open(stage.path().join("console"))
        .unwrap();
    let image = "image --program console --binary console --out image.tar";
    for (command, limit) in [
        (image, 50_000_000),
        (
            "publish oci://127.0.0.1:1/a --hook-image console",
            55_000_000,
        ),
    ] {
        file.set_len(limit).unwrap();
        assert!(
            stage.run(command).ends_with("pass --allow-large-images\n"),
            "{command}"
        );
    }
    let text = stage.run(&format!("{image} --allow-large-images"));
    assert!(
        text.starts_with("exit 0\noutput: docker.io/midships/console:VERSION"),
        "{text}"
    );
}

#[test]
fn completions_cover_commands_and_flags() {
    for shell in ["bash", "zsh", "fish"] {
        let script = Stage::new().run(&format!("completions {shell}"));
        assert!(
            script.starts_with("exit 0")
                && script.contains("post-render")
                && script.contains("hook-image"),
            "{shell}"
        );
    }
}

#[test]
fn check_applies_set_flags_over_its_files_as_helm_does() {
    let stage = Stage::new();
    fs::write(
        stage.path().join("a.yaml"),
        "topics: [{name: a, queues: 0}]\nbrokers: {groups: 0}\n",
    )
    .unwrap();
    for (flags, expected) in [
        ("a.yaml --set brokers.groups=1,topics[0].queues=2", "exit 0"),
        (
            "a.yaml --set-json brokers.groups=1,topics=[] --set imagePullSecrets={a,b}",
            "exit 0",
        ),
        ("a.yaml --set brokers.groups=1", "topics[0].queues"),
        ("--set brokers.groups=2 --set brokers.groups=0", "--set:2:"),
        (
            "--set-string brokers.groups=1 --set brokers.groups=1",
            "exit 1",
        ),
        ("--set brokers.groups=010", "pass --set brokers.groups=10"),
        (
            "--set hook.image.repository=1",
            "pass --set-string hook.image.repository=1",
        ),
        (
            r"--set commonAnnotations.example\.org/a=b\,c --set proxy=null",
            "exit 0",
        ),
        ("--set commonAnnotations.a=b,c", "a key has no value"),
        ("--set topics[x].name=a", "exit 2"),
    ] {
        let text = stage.run(&format!("check --chart rocketmq {flags}"));
        assert!(text.contains(expected), "{flags}: {text}");
    }
}

#[test]
fn every_command_with_json_output_takes_the_same_flag() {
    let stage = Stage::new();
    fs::write(stage.path().join("a.yaml"), "{}").unwrap();
    fs::write(stage.path().join("redis.conf"), "appendonly yes\n").unwrap();
    for (command, released) in [
        ("check a.yaml --chart redis", "--format json"),
        ("change a.yaml a.yaml --chart redis", "--json"),
        ("import redis.conf", "--format json"),
    ] {
        let expected = stage.run(&format!("{command} {released}"));
        assert_ne!(stage.run(command), expected);
        for flag in ["--output json", "-o json", "--format json"] {
            assert_eq!(stage.run(&format!("{command} {flag}")), expected);
        }
    }
}

#[test]
fn the_index_lists_one_directory_down_and_names_what_it_skips() {
    let stage = Stage::new();
    stage.run("package --chart nfs-storage --out site/older");
    let name = format!("nfs-storage-{}.tgz", env!("CARGO_PKG_VERSION"));
    for copy in ["site/second", "site/older/deeper"].map(|directory| stage.path().join(directory)) {
        fs::create_dir(&copy).unwrap();
        fs::copy(
            stage.path().join("site/older").join(&name),
            copy.join(&name),
        )
        .unwrap();
    }
    fs::write(stage.path().join("site/older/logs.tgz"), "no chart").unwrap();
    let text = stage.run("index site --url https://charts.example.org");
    assert!(
        text.starts_with("exit 0") && text.matches("warning: skipped").count() == 3,
        "{text}"
    );
    let index = fs::read_to_string(stage.path().join("site/index.yaml")).unwrap();
    assert!(
        index.contains("https://charts.example.org/older/nfs-storage-"),
        "{index}"
    );
}

#[test]
fn completions_offer_chart_names() {
    for shell in ["bash", "zsh", "fish"] {
        let script = Stage::new().run(&format!("completions {shell}"));
        assert!(script.contains("rocketmq-topic-transfer"), "{shell}");
    }
}

#[test]
fn change_applies_set_flags_to_the_new_values_or_else_to_the_current_ones() {
    let stage = Stage::new();
    fs::write(stage.path().join("a.yaml"), "brokers: {groups: 2}\n").unwrap();
    fs::write(stage.path().join("b.yaml"), "brokers: {groups: 3}\n").unwrap();
    for (arguments, expected) in [
        ("a.yaml --set brokers.groups=4", "brokers.groups: 2 -> 4"),
        ("a.yaml b.yaml --set-json brokers.groups=5", "2 -> 5"),
        ("a.yaml b.yaml --set commonLabels.a=b", "2 -> 3"),
        ("a.yaml --set commonLabels={}x", "exit 2"),
        (
            "a.yaml --set brokers.groups=0",
            "with --set: invalid values",
        ),
    ] {
        let said = stage.run(&format!("change --chart rocketmq {arguments}"));
        assert!(said.contains(expected), "{arguments}: {said}");
    }
}

#[test]
fn package_warns_of_a_portal_chart_with_the_placeholder_image() {
    for (flags, warns) in [
        ("--chart redis", false),
        ("--chart redis --portal kubesphere", true),
        ("--chart midships-console --portal kubesphere", true),
        ("--chart nfs-storage --portal kubesphere", false),
        (
            "--chart redis --portal kubesphere --hook-image-ref example.org/midships/hook:1",
            false,
        ),
    ] {
        let said = Stage::new().run(&format!("package --out site {flags}"));
        assert!(said.starts_with("exit 0"), "{flags}: {said}");
        assert_eq!(said.contains("placeholder"), warns, "{flags}: {said}");
    }
}
