//! The command line reaches the API server through an HTTP proxy.

#![cfg(test)]

use std::io::{BufRead, BufReader};
use std::net::TcpListener;
use std::process::Command;
use std::sync::mpsc;

#[test]
fn requests_are_tunneled_through_the_configured_proxy() {
    for is_explicit in [false, true] {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let proxy = format!("http://{}", listener.local_addr().unwrap());
        let (sender, requests) = mpsc::channel();
        std::thread::spawn(move || {
            let mut lines = BufReader::new(listener.accept().unwrap().0).lines();
            sender.send(lines.next().unwrap().unwrap()).unwrap();
        });
        let cluster = serde_json::json!({
            "server": "https://api.invalid:6443",
            "insecure-skip-tls-verify": true,
            "proxy-url": is_explicit.then_some(&proxy),
        });
        let kubeconfig = serde_json::json!({
            "current-context": "test",
            "contexts": [{"name": "test", "context": {"cluster": "test"}}],
            "clusters": [{"name": "test", "cluster": cluster}],
        });
        let file = tempfile::NamedTempFile::new().unwrap();
        serde_json::to_writer(&file, &kubeconfig).unwrap();
        let output = Command::new(env!("CARGO_BIN_EXE_midships-hook"))
            .args(["status", "--release", "example"])
            .env_clear()
            .env("KUBECONFIG", file.path())
            .env("HTTPS_PROXY", if is_explicit { "" } else { &proxy })
            .env("NO_PROXY", "localhost,127.0.0.1,*.example.org,10.0.0.0/8")
            .output()
            .unwrap();
        let expected = "CONNECT api.invalid:6443 HTTP/1.1";
        assert_eq!(requests.try_recv().as_deref(), Ok(expected), "{output:?}");
    }
}
