//! A RabbitMQ node on loopback.

use std::net::TcpListener;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};
use std::{env, fs, thread};

use midships_client_rabbitmq::{Client, Error};
use serde_json::{Value, json};
use tempfile::TempDir;

/// Has characters that a URI must escape.
pub(crate) const PASSWORD: &str = "p@ss/w:rd%41&?";

pub(crate) fn until(what: &str, condition: impl Fn() -> bool) {
    let began = Instant::now();
    while !condition() {
        assert!(
            began.elapsed() < Duration::from_mins(3),
            "timed out: {what}"
        );
        thread::sleep(Duration::from_millis(500));
    }
}

pub(crate) fn wait<T>(request: impl Future<Output = Result<T, Error>>) -> Result<T, Error> {
    tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .unwrap()
        .block_on(request)
}

/// Writes a CA, and a certificate that serves both `localhost` and its clients.
pub(crate) fn issue_certificates(directory: &Path) {
    let mut parameters = rcgen::CertificateParams::default();
    parameters.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
    parameters
        .distinguished_name
        .push(rcgen::DnType::CommonName, "CA");
    let ca = rcgen::CertifiedIssuer::self_signed(parameters, rcgen::KeyPair::generate().unwrap())
        .unwrap();
    let key = rcgen::KeyPair::generate().unwrap();
    let certificate = rcgen::CertificateParams::new(["localhost".to_owned()])
        .unwrap()
        .signed_by(&key, &ca)
        .unwrap();
    for (file, pem) in [
        ("ca.crt", ca.pem()),
        ("tls.crt", certificate.pem()),
        ("tls.key", key.serialize_pem()),
    ] {
        fs::write(directory.join(file), pem).unwrap();
    }
}

pub(crate) struct Server {
    pub client: Client,
    pub address: String,
    pub amqp: u16,
    pub amqps: u16,
    pub https: u16,
    pub directory: TempDir,
    processes: [Child; 2],
}

impl Server {
    /// Starts the server of the conda environment that a variable names.
    pub(crate) fn start(variable: &str, user: &str, settings: &str) -> Self {
        let (prefix, directory) = (
            env::var(variable).expect(variable),
            tempfile::tempdir().unwrap(),
        );
        let listeners = [(); 6].map(|()| TcpListener::bind("127.0.0.1:0").unwrap());
        let [amqp, amqps, http, https, epmd, distribution] =
            listeners.map(|it| it.local_addr().unwrap().port());
        let home = directory.path();
        issue_certificates(home);
        let tls = ["ssl_options", "management.ssl"].map(|key| {
            let home = home.display();
            format!(
                "{key}.cacertfile = {home}/ca.crt\n{key}.certfile = {home}/tls.crt\n{key}.keyfile = {home}/tls.key\n\
                 {key}.verify = verify_peer\n{key}.fail_if_no_peer_cert = true\n"
            )
        });
        let configuration = format!(
            "listeners.tcp.1 = 127.0.0.1:{amqp}\nlisteners.ssl.1 = 127.0.0.1:{amqps}\n\
             management.tcp.ip = 127.0.0.1\nmanagement.tcp.port = {http}\n\
             management.ssl.ip = 127.0.0.1\nmanagement.ssl.port = {https}\n\
             default_user = {user}\ndefault_pass = {PASSWORD}\n{}{settings}\n",
            tls.concat()
        );
        let plugins = "[rabbitmq_shovel_management].";
        for (file, text) in [
            ("rabbitmq.conf", &*configuration),
            ("plugins", plugins),
            ("username", user),
            ("password", PASSWORD),
        ] {
            fs::write(home.join(file), text).unwrap();
        }
        let processes = ["bin/epmd", "lib/rabbitmq/sbin/rabbitmq-server"].map(|program| {
            Command::new(Path::new(&prefix).join(program))
                .current_dir(home)
                .env(
                    "PATH",
                    format!("{prefix}/bin:{}", env::var("PATH").unwrap()),
                )
                .envs(
                    ["HOME", "RABBITMQ_MNESIA_BASE", "RABBITMQ_LOG_BASE"].map(|name| (name, home)),
                )
                .env("ERL_EPMD_ADDRESS", "127.0.0.1")
                .env("ERL_EPMD_PORT", epmd.to_string())
                .env("RABBITMQ_DIST_PORT", distribution.to_string())
                .env("RABBITMQ_NODENAME", "rabbit@localhost")
                .env("RABBITMQ_CONFIG_FILE", home.join("rabbitmq.conf"))
                .env("RABBITMQ_ENABLED_PLUGINS_FILE", home.join("plugins"))
                .env("RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS", "+S 1:1")
                // Makes the script replace itself with the VM, so that killing it stops the server.
                .env("RUNNING_UNDER_SYSTEMD", "true")
                .stdout(Stdio::null())
                .spawn()
                .unwrap()
        });
        let client = Client::new(user, PASSWORD.into(), Duration::from_mins(1)).unwrap();
        let server = Self {
            client,
            address: format!("127.0.0.1:{http}"),
            amqp,
            amqps,
            https,
            directory,
            processes,
        };
        until("the server starts", || {
            std::net::TcpStream::connect(("127.0.0.1", amqps)).is_ok()
        });
        server
    }

    /// Reads a path, or returns null.
    pub(crate) fn get(&self, path: &[&str]) -> Value {
        wait(
            self.client
                .get(&self.address, path, &[("disable_stats", "true")]),
        )
        .unwrap_or_default()
    }

    fn post(&self, path: &[&str], body: &Value) -> Value {
        wait(self.client.post(&self.address, path, body)).unwrap()
    }

    /// Imports definitions into a virtual host, which the administrator can then access.
    pub(crate) fn define(&self, vhost: &str, mut file: Value) {
        file["permissions"] = json!([{"user": self.get(&["whoami"])["name"], "configure": ".*", "write": ".*", "read": ".*"}]);
        for entry in file
            .as_object_mut()
            .unwrap()
            .values_mut()
            .flat_map(|list| list.as_array_mut().unwrap())
        {
            entry["vhost"] = vhost.into();
        }
        if file["vhosts"].is_null() {
            file["vhosts"] = json!([{"name": vhost}]);
        }
        self.post(&["definitions"], &file);
    }

    pub(crate) fn publish(
        &self,
        vhost: &str,
        exchange: &str,
        key: &str,
        bodies: impl IntoIterator<Item = impl ToString>,
    ) {
        for body in bodies {
            let message = json!({"routing_key": key, "payload": body.to_string(), "payload_encoding": "string", "properties": {}});
            assert_eq!(
                self.post(&["exchanges", vhost, exchange, "publish"], &message)["routed"],
                true
            );
        }
    }

    /// Consumes all messages of a queue, and returns one field of each.
    pub(crate) fn take(&self, vhost: &str, queue: &str, field: &str) -> Vec<String> {
        let options = json!({"count": 1000, "ackmode": "ack_requeue_false", "encoding": "auto"});
        let messages = self.post(&["queues", vhost, queue, "get"], &options);
        messages
            .as_array()
            .unwrap()
            .iter()
            .map(|message| message[field].as_str().unwrap().to_owned())
            .collect()
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        for process in &mut self.processes {
            let _ = process.kill();
            let _ = process.wait();
        }
    }
}
