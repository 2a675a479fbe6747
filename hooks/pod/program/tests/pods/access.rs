//! Passwords, users, the gate of a restore, certificates and `cli`.

use std::process::Command;

use crate::pod::{NONE, PASSWORD, PREVIOUS, Pod, RDB, RUNNING, free_port, until};
use crate::{assert_has, assert_lacks};

/// It has characters with a meaning in configuration files and shells.
pub(crate) const ODD: &str = "hunter2 \"\\ %s$x\u{e9}";

pub(crate) fn hash(password: &str) -> String {
    let digest = ring::digest::digest(&ring::digest::SHA256, password.as_bytes());
    format!("#{}", hex::encode(digest))
}

fn accepts(pod: &Pod, user: &str, password: &str) -> bool {
    pod.ask(&format!("AUTH {user} '{password}'")) == "OK"
}

#[test]
fn a_server_takes_the_previous_password_if_its_version_can() {
    for (version, channels) in [
        ("9.1.0", Some(" &*")),
        ("6.0.16", Some("")),
        ("5.0.6", None),
    ] {
        let mut pod = Pod::of_version("standalone", version, NONE);
        pod.put(PASSWORD, "hunter2-new");
        assert_lacks(&pod.prepare().unwrap(), "user default");
        pod.put(PREVIOUS, "hunter2-old");
        let hashes = ["hunter2-new", "hunter2-old"].map(hash).join(" ");
        let expected = channels.map(|it| format!("user default on {hashes} ~*{it} +@all"));
        let running = pod.prepare().unwrap();
        assert_eq!(
            running.lines().find(|it| it.starts_with("user ")),
            expected.as_deref()
        );
    }
}

#[test]
fn a_restart_keeps_the_saved_password_for_the_master_under_either_name() {
    for name in ["masterauth", "primaryauth"] {
        let mut pod = Pod::of_version("standalone", "9.1.0", NONE);
        pod.put(PASSWORD, "hunter2-old");
        pod.prepare().unwrap();
        let saved = format!("{name} \"hunter2-new\"\n");
        pod.put(RUNNING, &saved);
        assert!(pod.prepare().unwrap().ends_with(&saved), "{name}");
    }
}

#[test]
#[ignore = "needs redis-server"]
fn a_pod_without_a_secret_uses_the_password_that_a_hook_job_has_saved() {
    let mut pod = Pod::new("standalone", NONE);
    pod.start();
    let job = format!("CONFIG SET masterauth '{ODD}' requirepass '{ODD}'\nCONFIG REWRITE");
    assert_eq!(pod.ask(&job), "OK");
    assert_eq!(pod.exec("cli PING"), (0, "PONG\n".to_owned()));
}

#[test]
fn an_unusable_password_is_refused() {
    for (password, fault) in [
        ("", "empty"),
        ("hunter2\nmore", "several lines"),
        (&"hunter2".repeat(80), "longer than 512"),
    ] {
        let mut pod = Pod::of_version("standalone", "7.0.15", NONE);
        pod.put(PASSWORD, password);
        assert_has(&pod.prepare().unwrap_err(), fault);
    }
}

#[test]
#[ignore = "needs redis-server"]
fn a_rotation_survives_a_restart_and_reaches_the_agent_the_exporter_and_cli() {
    let mut pod = Pod::new("standalone", NONE);
    pod.put(PASSWORD, format!("{ODD}\n"));
    pod.put("scripts/.keep", "");
    assert_eq!(pod.exec("place /scripts").0, 0);
    let exporters = |pod: &Pod| {
        let file: serde_json::Value =
            serde_json::from_str(&pod.read("run/redis/exporter.json")).unwrap();
        file[format!("unix://{}", pod.path(crate::pod::SOCKET).display())].clone()
    };
    assert_eq!(exporters(&pod), ODD);
    pod.start();
    assert_has(&pod.ask("PING"), "NOAUTH");

    // A hook Job adds the new password long before the Secret reaches the pod.
    let rotation =
        "ACL SETUSER default >hunter2-new\nCONFIG SET masterauth hunter2-new\nCONFIG REWRITE";
    assert_eq!(pod.ask(&format!("AUTH '{ODD}'\n{rotation}")), "OK");
    pod.stop();
    pod.start();
    assert!(accepts(&pod, "default", ODD) && accepts(&pod, "default", "hunter2-new"));
    assert_eq!(
        pod.ask("AUTH hunter2-new\nCONFIG GET masterauth"),
        "masterauth hunter2-new"
    );

    pod.put(PASSWORD, "hunter2-new");
    let end = "ACL SETUSER default resetpass >hunter2-new\nCLIENT KILL TYPE normal";
    pod.ask(&format!(
        "AUTH hunter2-new\n{end}\nCONFIG SET min-replicas-to-write 900000"
    ));
    until(|| exporters(&pod) == "hunter2-new" && pod.has("data/midships-taken-over"));
    until(|| pod.passes("/ready"));
    assert_eq!(pod.exec("cli PING"), (0, "PONG\n".to_owned()));
    pod.stop();
    pod.start();
    assert!(!accepts(&pod, "default", ODD) && accepts(&pod, "default", "hunter2-new"));
}

#[test]
#[ignore = "needs redis-server"]
fn users_follow_their_secrets_without_a_restart() {
    let own = format!("{NONE}\n# user own ~* +@all\n# user idle off ~* +@all");
    let mut pod = Pod::new(
        "standalone",
        &format!("{own}\n# user gone +@all\n# key gone gone-key"),
    );
    for (file, password) in [
        ("current/own", "hunter2-a\n"),
        ("current/idle", "hunter2-b"),
        ("gone-key", "hunter2-c"),
    ] {
        pod.put(&format!("config/users/{file}"), password);
    }
    pod.start();
    assert!(accepts(&pod, "own", "hunter2-a") && accepts(&pod, "gone", "hunter2-c"));
    assert!(!accepts(&pod, "idle", "hunter2-b"));

    for (file, password) in [
        ("previous/own", "hunter2-d"),
        ("current/own", "hunter2-e"),
        ("added-key", "hunter2-f"),
    ] {
        pod.put(&format!("config/users/{file}"), password);
    }
    pod.remove("config/users/gone-key");
    pod.declare(&format!(
        "{own}\n# user added ~* +get\n# key added added-key"
    ));
    until(|| pod.ask("ACL USERS") == "added default idle own" && accepts(&pod, "own", "hunter2-e"));
    assert!(accepts(&pod, "own", "hunter2-d") && !accepts(&pod, "own", "hunter2-a"));
    assert_has(&pod.ask("AUTH added hunter2-f\nSET a 1"), "NOPERM");

    // The server's refusal would quote the hashes.
    pod.declare(&format!(
        "{own}\n# user added ~* +nonsense\n# key added added-key"
    ));
    pod.await_log("ACL SETUSER added");
    assert_lacks(&pod.log(), &hash("hunter2-f"));
}

fn awaiting_restore() -> Pod {
    let mut pod = Pod::new("standalone", &format!("{RDB}\n# user app ~* +@all"));
    pod.put("config/users/current/app", "hunter2");
    pod.put("config/server/await-restore", "true");
    pod.start();
    pod
}

fn admits(pod: &Pod) -> [bool; 2] {
    [pod.ask("SET a 1") == "OK", accepts(pod, "app", "hunter2")]
}

#[test]
#[ignore = "needs redis-server"]
fn clients_are_kept_out_until_the_restore_has_finished() {
    let mut pod = awaiting_restore();
    assert_eq!(admits(&pod), [false; 2]);
    let restore = "ACL SETUSER midships-restore >word\nAUTH midships-restore word\nSET part 1";
    assert_eq!(pod.ask(restore), "OK");
    // The server restarts with a part of the data.
    pod.stop();
    pod.start();
    assert_eq!(admits(&pod), [false; 2]);
    pod.ask("ACL DELUSER midships-restore");
    until(|| admits(&pod) == [true; 2] && !pod.has("data/midships-awaiting-restore"));
    for is_recreated in [false, true] {
        pod.stop();
        if is_recreated {
            pod.recreate();
        }
        pod.start();
        assert_eq!((admits(&pod), &*pod.ask("GET part")), ([true; 2], "1"));
    }
}

#[test]
#[ignore = "needs redis-server"]
fn clients_are_admitted_once_the_release_no_longer_awaits_a_restore() {
    let mut pod = awaiting_restore();
    pod.kill();
    pod.put("config/server/admit-clients", "true");
    pod.start();
    assert_eq!(admits(&pod), [true; 2]);

    // Without hooks, nobody deletes the restore's user.
    let pod = awaiting_restore();
    pod.remove("config/server/await-restore");
    until(|| admits(&pod) == [true; 2]);
    assert_eq!(pod.ask("ACL USERS"), "app default");
}

/// Mounts a new self-signed certificate, as the kubelet does.
fn mount_certificate(pod: &Pod, version: &str) {
    pod.put(&format!("config/tls/{version}/ca.crt"), "");
    let request = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout tls.key -out ca.crt -subj";
    let mut openssl = Command::new("openssl");
    openssl
        .args(request.split(' '))
        .arg(format!("/CN={version}"));
    let output = openssl
        .current_dir(pod.path("config/tls").join(version))
        .output();
    assert!(output.unwrap().status.success());
    for (target, link) in [
        ("..data/ca.crt", "ca.crt"),
        ("..data/tls.key", "tls.key"),
        (version, "..data"),
    ] {
        std::os::unix::fs::symlink(target, pod.path("link")).unwrap();
        std::fs::rename(pod.path("link"), pod.path("config/tls").join(link)).unwrap();
    }
}

#[test]
#[ignore = "needs redis-server and openssl"]
fn a_renewed_certificate_is_served_without_a_restart() {
    let mut pod = Pod::new("cluster", "");
    let tls = pod.path("config/tls").display().to_string();
    let files = format!(
        "tls-cert-file {tls}/ca.crt\ntls-key-file {tls}/tls.key\ntls-ca-cert-file {tls}/ca.crt"
    );
    pod.declare(&format!(
        "{NONE}\ntls-port {}\ntls-auth-clients no\n{files}",
        free_port()
    ));
    mount_certificate(&pod, "first");
    pod.start();
    assert_eq!(pod.exec("cli PING").1, "PONG\n");
    // The client now trusts only the new one.
    mount_certificate(&pod, "second");
    pod.await_log("reloaded the TLS certificate");
    assert_eq!(pod.exec("cli PING").1, "PONG\n");
}

#[test]
#[ignore = "needs redis-server"]
fn cli_goes_to_the_master_unless_that_belongs_to_another_release() {
    let (mut pod, mut master) = (Pod::new("standalone", NONE), Pod::new("standalone", ""));
    master.port = pod.port;
    master.declare("save \"\"\nbind 127.0.2.1\nprotected-mode no\nrepl-diskless-sync-delay 0");
    master.start_bare();
    pod.start();
    pod.ask(&format!("REPLICAOF 127.0.2.1 {}", pod.port));
    until(|| {
        pod.ask("INFO replication")
            .contains("master_link_status:up")
    });
    assert!(pod.exec("cli ROLE").1.starts_with("master\n"));
    assert!(pod.exec("cli --local ROLE").1.starts_with("slave\n"));
    pod.ask("CONFIG SET replica-announce-ip 127.0.0.1\nCONFIG REWRITE");
    assert_has(&pod.read(RUNNING), "replicaof");
    assert!(pod.exec("cli ROLE").1.starts_with("slave\n"));
}
