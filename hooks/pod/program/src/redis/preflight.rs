//! The preflight Job. It refuses settings that the server of this image rejects, and a Secret without the key of the password.

use std::process::Stdio;
use std::time::Duration;

use midships_client_redis::Client;
use tokio::io::AsyncWriteExt;

use super::image;
use super::session::Session;
use super::settings::Settings;
use crate::environment::variable;
use crate::outcome::Result;
use crate::{files, log};

/// The exit status of a refusal, as that of the other Jobs.
const REFUSED: u8 = 10;

struct Check {
    /// The `loadmodule` lines that this pod can load.
    modules: String,
    /// The modules that it lacks. It does not have the server's extra volumes.
    missing: Vec<String>,
    findings: Vec<String>,
}

impl Check {
    fn secret(&mut self, name: &str, key: &str) {
        let keys: Vec<_> = files::list("/config/secret")
            .into_iter()
            .filter(|key| !key.starts_with('.'))
            .collect();
        // One that does not exist may come with the same installation, as part of a parent chart.
        if !keys.is_empty() && files::size(&format!("/config/secret/{key}")) == 0 {
            self.findings.push(format!(
                "authentication.secretKey: the Secret {name} has no password under the key {key}; its keys are: {}; use one of them, or add the key",
                keys.join(" ")
            ));
        }
    }

    /// A server without a port reads its settings and exits.
    fn setting(&mut self, line: &str) -> Result {
        let (_, output) = image::run(
            "server",
            &["-"],
            &format!("{}\n{line}\nport 0\n", self.modules),
        )?;
        // It takes an unknown setting for a module's.
        let is_unknown = output.contains("Module Configuration detected")
            || output.contains("Unresolved Configuration");
        let reason = if output.contains("FATAL CONFIG FILE ERROR") {
            output.trim_end().lines().last()
        } else {
            (is_unknown && self.missing.is_empty()).then_some("unknown setting")
        };
        let (name, version) = (line.split(' ').next().unwrap_or(line), variable("VERSION"));
        let finding = |reason| {
            format!(
                "tuning.configuration.{name}: {version} does not start with \"{line}\" ({reason}); correct or remove it"
            )
        };
        self.findings.extend(reason.map(finding));
        Ok(())
    }

    /// Loads the modules and the ACL rules into an empty server on loopback.
    async fn on_server(&mut self, users: &str) -> Result {
        let (address, version) = (
            std::net::TcpListener::bind("127.0.0.1:0")?.local_addr()?,
            variable("VERSION"),
        );
        let mut command = tokio::process::Command::new(image::program("server")?);
        let mut process = command
            .arg("-")
            .stdin(Stdio::piped())
            .stdout(std::io::stderr())
            .kill_on_drop(true)
            .spawn()?;
        let configuration = format!(
            "{}\nbind 127.0.0.1\nport {}\nsave \"\"\nloglevel warning\n",
            self.modules,
            address.port()
        );
        process
            .stdin
            .take()
            .ok_or("the server has no input")?
            .write_all(configuration.as_bytes())
            .await?;
        let server = loop {
            if let Ok(server) = Client::default()
                .connect(&address.to_string())
                .await
                .map(Session::anonymous)
                && server.tell(&["PING"]).await.is_ok()
            {
                break server;
            } else if process.try_wait()?.is_some() {
                self.findings.push(format!("tuning.modules: {version} does not start with these modules (see the log above); correct or remove them"));
                return Ok(());
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        };
        for line in users.lines() {
            let [index, secret, key, ref rules @ ..] =
                line.split_whitespace().collect::<Vec<_>>()[..]
            else {
                continue;
            };
            let (field, name) = (
                format!("authentication.users[{index}]"),
                format!("user{index}"),
            );
            let reply = server
                .send(&[&[&["ACL", "SETUSER", &name], rules].concat()])
                .await?
                .pop();
            if let Some(Err(refusal)) = reply.filter(|_| self.missing.is_empty()) {
                self.findings.push(format!(
                    "{field}.rules: {version} rejects them ({refusal}); correct the rule"
                ));
            }
            // A parent chart, extraManifests or a GitOps sync may create the Secret after this Job.
            if files::size(&format!("/config/users/{index}/{key}")) == 0
                && variable("CREATES_SECRETS").is_empty()
            {
                self.findings.push(format!("{field}.secretName: Secret {secret} does not exist or has no password under the key {key}; create it first"));
            }
        }
        Ok(())
    }
}

pub(crate) async fn run() -> Result<u8> {
    // A rollback returns to values that have been applied before.
    if files::exists("/config/applied/revision") {
        return Ok(0);
    }
    let (wanted, users) = (Settings(variable("MODULES")), variable("USERS"));
    let paths = wanted
        .values("loadmodule")
        .filter_map(|line| line.split(' ').next());
    let missing: Vec<_> = paths
        .filter(|path| !std::path::Path::new(path).is_file())
        .map(str::to_owned)
        .collect();
    let modules = image::module_lines(&wanted.0) + if missing.is_empty() { &wanted.0 } else { "" };
    let mut check = Check {
        modules,
        missing,
        findings: Vec::new(),
    };
    if !check.missing.is_empty() && variable("HAS_MOUNTS").is_empty() {
        check.findings.push(format!(
            "tuning.modules: the image has no file {}; correct the path, or set server.image",
            check.missing.join(" ")
        ));
    }
    if !variable("NEEDS_BUNDLED").is_empty() && image::module_lines("# bundled modules").is_empty()
    {
        let directory = image::MODULES;
        check.findings.push(format!("tuning.bundledModules: the image has no modules in {directory}; use the official image, or set the field to Auto"));
    }
    if !check.modules.trim().is_empty() || !users.trim().is_empty() {
        check.on_server(&users).await?;
    }
    if let Some((name, key)) = variable("AUTHENTICATION").split_once('/') {
        check.secret(name, key);
    }
    variable("SETTINGS")
        .lines()
        .filter(|line| !line.is_empty())
        .try_for_each(|line| check.setting(line))?;
    if check.findings.is_empty() {
        return Ok(0);
    }
    log::say(&format!(
        "Refused, and nothing was changed:\n{}",
        check.findings.join("\n")
    ));
    Ok(REFUSED)
}
