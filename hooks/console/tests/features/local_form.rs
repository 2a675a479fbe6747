//! `midships-console form`, run as a user runs it.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::process::{Child, Command, Stdio};

struct Server(Child);

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

fn form(arguments: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_midships-console"));
    command.arg("form").args(arguments);
    command
}

fn assert_refused(arguments: &[&str], message: &str) {
    let output = form(arguments).output().unwrap();
    assert_eq!(output.status.code(), Some(1));
    assert!(
        String::from_utf8_lossy(&output.stderr).contains(message),
        "{output:?}"
    );
}

#[test]
fn a_wrong_chart_or_offering_is_refused() {
    assert_refused(&["--chart", "rabbit"], "available charts: ");
    assert_refused(
        &["--offering", "absent.yaml"],
        "unable to read `absent.yaml`",
    );
    assert_refused(&["--offering", "Cargo.toml"], "invalid offering file");
}

#[test]
fn values_are_checked_on_loopback_without_a_token() {
    let script = std::fs::read(concat!(env!("OUT_DIR"), "/page.js.gz")).unwrap();
    if script.is_empty() {
        return assert_refused(&[], "built without its web page");
    }
    let mut server = Server(
        form(&["--chart", "rabbitmq"])
            .stdout(Stdio::piped())
            .spawn()
            .unwrap(),
    );
    let url = BufReader::new(server.0.stdout.take().unwrap())
        .lines()
        .next()
        .unwrap()
        .unwrap();
    let address = url
        .strip_prefix("http://")
        .unwrap()
        .strip_suffix("/#/_new/rabbitmq")
        .unwrap();
    let check = |host: &str, body: &str| {
        let mut stream = TcpStream::connect(address).unwrap();
        let request = format!(
            "POST /api/v1/charts/rabbitmq/check HTTP/1.0\r\nHost: {host}\r\nContent-Type: application/json\r\n\
             Content-Length: {}\r\n\r\n{body}",
            body.len()
        );
        stream.write_all(request.as_bytes()).unwrap();
        let mut response = String::new();
        stream.read_to_string(&mut response).unwrap();
        response
    };
    assert!(check(address, r#"{"values": "replicas: 5"}"#).contains(r#""pods":5"#));
    assert!(check("localhost", r#"{"values": "replicas: 2"}"#).contains("replicas-are-odd"));
    assert!(check("forms.test", "{}").starts_with("HTTP/1.0 403"));
    assert_refused(
        &["--port", address.strip_prefix("127.0.0.1:").unwrap()],
        "omit --port",
    );
}
