//! Runs temporary servers on request, isolated from the caller's credentials.
//!
//! A replay executes whatever the recording holds. In Kubernetes, [`serve`] therefore runs in a container that has no Secrets and
//! no token. A client sends a configuration that ends with a zero byte, and receives the server's log. The server is killed when
//! the client closes the connection.

use std::io::{self, BufRead, BufReader, ErrorKind, Read, Write};
use std::net::Shutdown;
use std::os::fd::OwnedFd;
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

/// The prefix of the log line that reports the server's process ID.
pub(crate) const STARTED: &str = "@started ";
/// The prefix of the log line that reports why the server stopped.
pub(crate) const ENDED: &str = "@ended ";
const POLL: Duration = Duration::from_millis(50);

/// Runs one server at a time for the clients of a Unix socket.
///
/// # Errors
/// When the socket cannot be created, or fails.
pub fn serve(socket: &Path, program: &Path) -> io::Result<()> {
    // A container that was killed leaves its socket behind.
    let _ = std::fs::remove_file(socket);
    for client in UnixListener::bind(socket)?.incoming() {
        serve_client(&client?, program);
    }
    Ok(())
}

/// Runs a server for one client, and returns when the server has exited.
pub(crate) fn serve_client(mut client: &UnixStream, program: &Path) {
    let end = spawn(client, program).map_or_else(
        |error| format!("cannot be started: {error}"),
        |mut server| {
            let _ = watch(client, &mut server);
            let _ = server.kill();
            let status = server.wait();
            format!(
                "stopped with {}",
                status.map_or_else(|error| error.to_string(), |it| it.to_string())
            )
        },
    );
    let _ = client.write_all(format!("\n{ENDED}{end}\n").as_bytes());
    let _ = client.shutdown(Shutdown::Both);
}

fn spawn(client: &UnixStream, program: &Path) -> io::Result<Child> {
    let mut configuration = Vec::new();
    BufReader::new(client).read_until(0, &mut configuration)?;
    if configuration.pop() != Some(0) {
        return Err(ErrorKind::UnexpectedEof.into());
    }
    let mut command = Command::new(program);
    // Outside Kubernetes, the environment holds the bucket's credentials, which the server must not inherit.
    for (name, _) in std::env::vars_os() {
        if ["AWS_", "KUBE"]
            .iter()
            .any(|it| name.to_string_lossy().starts_with(it))
        {
            command.env_remove(name);
        }
    }
    let mut server = command
        .arg("-")
        .stdin(Stdio::piped())
        .stdout(OwnedFd::from(client.try_clone()?))
        .spawn()?;
    if let Some(mut input) = server.stdin.take() {
        // A server that has already stopped is reported by its exit status.
        let _ = input.write_all(&configuration);
    }
    Ok(server)
}

/// Returns when the server exits or the client disconnects.
fn watch(mut client: &UnixStream, server: &mut Child) -> io::Result<()> {
    client.write_all(format!("\n{STARTED}{}\n", server.id()).as_bytes())?;
    client.set_read_timeout(Some(POLL))?;
    while server.try_wait()?.is_none() {
        match client.read(&mut [0]) {
            Err(error)
                if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::Interrupted) => {}
            left => return left.map(drop),
        }
    }
    Ok(())
}
