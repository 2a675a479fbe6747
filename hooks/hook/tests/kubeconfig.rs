//! The command line finds its cluster and its credentials as kubectl does.

#![cfg(test)]

use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::os::unix::fs::PermissionsExt;
use std::process::Command;
use std::sync::mpsc::{self, Receiver};

use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use midships_client_kubernetes::{Client, ContextSelection};
use serde_json::{Value, json};
use tempfile::TempDir;

/// A home directory, and an API server on loopback that has no objects.
struct Workstation {
    home: TempDir,
    server: String,
    tokens: Receiver<String>,
}

impl Workstation {
    fn new() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let server = format!("http://{}", listener.local_addr().unwrap());
        let (sender, tokens) = mpsc::channel();
        std::thread::spawn(move || {
            for mut stream in listener.incoming().flatten() {
                let lines = BufReader::new(&stream).lines().map_while(Result::ok);
                let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
                let token = head
                    .iter()
                    .find_map(|it| it.strip_prefix("authorization: Bearer "));
                let _ = sender.send(token.unwrap_or_default().to_owned());
                let body = r#"{"metadata": {}, "items": []}"#;
                let length = body.len();
                let _ = write!(
                    stream,
                    "HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: {length}\r\n\r\n{body}"
                );
            }
        });
        let home = TempDir::new().unwrap();
        Self {
            home,
            server,
            tokens,
        }
    }

    fn write(&self, name: &str, text: &str) -> String {
        let path = self.home.path().join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(&path, text).unwrap();
        fs::set_permissions(&path, fs::Permissions::from_mode(0o700)).unwrap();
        path.display().to_string()
    }

    fn kubeconfig(&self, name: &str, user: &Value) -> String {
        let file = json!({
            "current-context": "test",
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
            "clusters": [{"name": "test", "cluster": {"server": self.server, "insecure-skip-tls-verify": true}}],
            "users": [{"name": "test", "user": user}],
        });
        self.write(name, &file.to_string())
    }

    /// A user whose plugin prints this status, in which `$run` counts its runs.
    fn plugin(&self, status: &Value) -> Value {
        let runs = self.write("runs", "");
        let credential = json!({"status": status})
            .to_string()
            .replace("\\n", "\\\\n");
        let script =
            format!("echo >>{runs}; run=$(grep -c '' {runs}); cat <<END\n{credential}\nEND");
        json!({"exec": {"apiVersion": "client.authentication.k8s.io/v1", "command": "/bin/sh", "args": ["-c", script]}})
    }

    fn plugin_runs(&self) -> usize {
        fs::read(self.home.path().join("runs")).unwrap().len()
    }

    /// The token of the first request of a command, or what it said if it sent none.
    fn run(&self, variables: &[(&str, &str)]) -> Result<String, String> {
        let home = self.home.path();
        let output = Command::new(env!("CARGO_BIN_EXE_midships-hook"))
            .args(["status", "example"])
            .env_clear()
            .env("HOME", home)
            .env("PATH", format!("{}:/usr/bin:/bin", home.display()))
            .envs(variables.iter().copied())
            .output()
            .unwrap();
        let first = self
            .tokens
            .try_iter()
            .collect::<Vec<_>>()
            .into_iter()
            .next();
        first.ok_or_else(|| String::from_utf8_lossy(&output.stderr).into_owned())
    }
}

#[test]
fn missing_empty_and_blank_files_are_skipped() {
    let at = Workstation::new();
    let real = at.kubeconfig("real", &json!({"token": "mine"}));
    let blank = at.write(
        "blank",
        "apiVersion: v1\nkind: Config\ncurrent-context: \"\"\nclusters: null\n",
    );
    let empty = at.write("empty", "");
    for list in [
        format!("{real}.deleted:{real}"),
        format!("{blank}:{real}"),
        format!("{real}:{empty}"),
        format!("{real}:"),
    ] {
        assert_eq!(at.run(&[("KUBECONFIG", &list)]).unwrap(), "mine", "{list}");
    }
    let said = at.run(&[("KUBECONFIG", &blank)]).unwrap_err();
    assert!(said.contains("no current context is set"), "{said}");
    assert!(at.run(&[]).unwrap_err().contains("no file found at"));
}

#[test]
fn the_home_kubeconfig_takes_precedence_over_the_token_of_a_pod() {
    let at = Workstation::new();
    let pod = [("KUBERNETES_SERVICE_HOST", "127.0.0.1")];
    assert!(at.run(&pod).unwrap_err().contains("in-cluster"));
    at.write(".kube/config", "current-context: \"\"\n");
    assert!(at.run(&pod).unwrap_err().contains("in-cluster"));
    at.kubeconfig(".kube/config", &json!({"token": "mine"}));
    assert_eq!(at.run(&pod).unwrap(), "mine");
}

#[test]
fn a_version_1_certificate_is_accepted_but_not_the_wrong_key_for_a_newer_one() {
    let at = Workstation::new();
    let key = STANDARD.encode(rcgen::KeyPair::generate().unwrap().serialize_pem());
    let run = |certificate: &str| {
        let user = json!({"client-certificate-data": STANDARD.encode(certificate), "client-key-data": key});
        at.run(&[("KUBECONFIG", &at.kubeconfig("config", &user))])
    };
    run(include_str!("../src/input/version-1.crt")).unwrap();
    let other = rcgen::generate_simple_self_signed(Vec::new()).unwrap();
    assert!(run(&other.cert.pem()).unwrap_err().contains("KeyMismatch"));
}

#[test]
fn a_plugin_runs_once_for_a_token_or_a_certificate() {
    let own = rcgen::generate_simple_self_signed(Vec::new()).unwrap();
    for (status, token) in [
        (json!({"token": "t$run"}), "t1"),
        (
            json!({"token": "t$run", "expirationTimestamp": "2999-01-01T00:00:00Z"}),
            "t1",
        ),
        (
            json!({"clientCertificateData": own.cert.pem(), "clientKeyData": own.signing_key.serialize_pem()}),
            "",
        ),
    ] {
        let at = Workstation::new();
        at.kubeconfig(".kube/config", &at.plugin(&status));
        assert_eq!(at.run(&[]).unwrap(), token);
        assert_eq!(at.plugin_runs(), 1, "{status}");
    }
}

#[test]
fn invalid_output_of_a_plugin_is_not_repeated() {
    let at = Workstation::new();
    at.kubeconfig(".kube/config", &at.plugin(&json!("secret")));
    let said = at.run(&[]).unwrap_err();
    assert!(
        said.contains("did not print an ExecCredential") && !said.contains("secret"),
        "{said}"
    );
}

#[tokio::test]
async fn an_expired_credential_is_renewed_before_a_request() {
    let at = Workstation::new();
    let user = at.plugin(&json!({"token": "t$run", "expirationTimestamp": "2001-01-01T00:00:00Z"}));
    let selection = ContextSelection {
        kubeconfig: Some(at.kubeconfig("config", &user).into()),
        ..ContextSelection::default()
    };
    let client = Client::from_selection(&selection, None).await.unwrap();
    for expected in ["t2", "t3"] {
        client.config_maps_of_release("example").await.unwrap();
        assert_eq!(at.tokens.recv().unwrap(), expected);
    }
}

#[test]
fn a_parse_error_names_the_file_and_does_not_quote_it() {
    let at = Workstation::new();
    let text = "users:\n- name: a\n  user: {token: hunter2}\ncontexts: 1\n";
    let file = at.write("broken", text);
    let said = at.run(&[("KUBECONFIG", &file)]).unwrap_err();
    assert!(said.contains(&file) && !said.contains("hunter2"), "{said}");
}

#[test]
fn kubectl_refreshes_an_expired_oidc_token() {
    let at = Workstation::new();
    let token = |expiry: u64| {
        format!(
            "h.{}.s",
            URL_SAFE_NO_PAD.encode(json!({"exp": expiry}).to_string())
        )
    };
    let user =
        |expiry| json!({"auth-provider": {"name": "oidc", "config": {"id-token": token(expiry)}}});
    let config = at.kubeconfig(".kube/config", &user(1));
    at.write("kubectl", "#!/bin/sh\necho invalid_grant >&2; exit 1");
    let said = at.run(&[]).unwrap_err();
    assert!(said.contains("invalid_grant; log in again"), "{said}");
    let fresh = at.kubeconfig("fresh", &user(1 << 33));
    // A second refresh would fail, because the first one has moved the file.
    at.write("kubectl", &format!("#!/bin/sh\nmv {fresh} {config}"));
    for _ in 0..2 {
        assert_eq!(at.run(&[]).unwrap(), token(1 << 33));
    }
}

#[test]
fn completion_gives_up_on_a_cluster_that_does_not_respond() {
    let mut at = Workstation::new();
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    at.server = format!("http://{}", silent.local_addr().unwrap());
    let began = std::time::Instant::now();
    let output = Command::new(env!("CARGO_BIN_EXE_midships-hook"))
        .args(["__complete", "midships-hook doctor "])
        .env_clear()
        .env("KUBECONFIG", at.kubeconfig("config", &json!({})))
        .output()
        .unwrap();
    assert!(output.status.success() && output.stdout.is_empty() && output.stderr.is_empty());
    assert!(began.elapsed().as_secs() < 10);
}
