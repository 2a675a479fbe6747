//! Starts HAProxy, and tells it the passwords that its health checks send.

use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use super::passwords;
use crate::outcome::Result;
use crate::{environment, files, log};

const CONFIGURATION: &str = "/config/haproxy/haproxy.cfg";
const LOGIN: &str = "/run/haproxy/login";

/// An `AUTH` for each password of the Secret, in hexadecimal. A server that rejects one goes by the other.
fn login() -> String {
    let command =
        |password: &String| format!("*2\r\n$4\r\nAUTH\r\n${}\r\n{password}\r\n", password.len());
    hex::encode(
        passwords::both()
            .iter()
            .map(command)
            .collect::<Vec<_>>()
            .concat(),
    )
}

pub(super) fn prepare() -> Result<Vec<String>> {
    environment::refuse_copy()?;
    if passwords::of_secret()?.is_some() {
        files::write_private(LOGIN, &format!("login {}\n", login()))?;
    }
    let mut configuration = CONFIGURATION;
    // Listening on both families would fail where IPv6 is disabled, so it needs a global address (scope 00).
    if files::read("/proc/net/if_inet6")
        .lines()
        .any(|line| line.split_whitespace().nth(3) == Some("00"))
    {
        let widen = |line: &str| match line.split_once("bind :") {
            Some((indent, port)) if indent.trim().is_empty() && port.parse::<u16>().is_ok() => {
                format!("{indent}bind :::{port} v4v6\n")
            }
            _ => format!("{line}\n"),
        };
        configuration = "/dev/shm/haproxy.cfg";
        files::write(
            configuration,
            &files::read(CONFIGURATION)
                .lines()
                .map(widen)
                .collect::<String>(),
        )?;
    }
    Ok(["haproxy", "-db", "-f", &files::spelled(configuration)]
        .map(str::to_owned)
        .into())
}

async fn tell(login: &str) -> Result {
    let configuration = files::read(CONFIGURATION);
    let socket = configuration.lines().find_map(|line| {
        line.trim()
            .strip_prefix("stats socket ipv4@")?
            .split(' ')
            .next()
    });
    let (mut haproxy, mut response) = (
        TcpStream::connect(socket.ok_or("HAProxy has no stats socket")?).await?,
        String::new(),
    );
    haproxy
        .write_all(format!("set map {} login {login}\n", files::spelled(LOGIN)).as_bytes())
        .await?;
    tokio::time::timeout(
        Duration::from_secs(5),
        haproxy.read_to_string(&mut response),
    )
    .await??;
    // The response could quote the passwords.
    if response != "\n" {
        return Err("HAProxy has not reloaded the passwords: restart this pod".into());
    }
    files::write_private(LOGIN, &format!("login {login}\n"))?;
    log::say("HAProxy reloaded the passwords from the Secret");
    Ok(())
}

pub(super) async fn follow_secret() -> Result {
    let mut complaint = log::Complaint::default();
    loop {
        tokio::time::sleep(Duration::from_secs(5)).await;
        let login = login();
        if !login.is_empty() && files::read(LOGIN) != format!("login {login}\n") {
            complaint.note(tell(&login).await);
        }
    }
}
