//! A broker, a controller or a name server that responds from a table.

use std::collections::BTreeMap;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex, MutexGuard};

use midships_client_rocketmq::{Frame, ProductVersion, properties};
use serde_json::{Value, json};

use crate::pod::free_port;

pub(super) const UPDATE: i32 = 25;
const SETTINGS: i32 = 26;
pub(super) const RUNTIME: i32 = 28;
pub(super) const LISTING: i32 = 106;
pub(super) const REPLICATION: i32 = 907;
pub(super) const ELECT: i32 = 1002;
pub(super) const ELECTIONS: i32 = 1006;

#[derive(Default)]
pub(super) struct State {
    /// The body for each request code. Any other request is declined.
    pub bodies: BTreeMap<i32, Value>,
    /// Without any, they can be neither read nor changed.
    pub settings: BTreeMap<String, String>,
    pub is_immutable: bool,
    pub received: Vec<i32>,
    /// Runs before the next response.
    pub event: Option<Box<dyn FnOnce() + Send>>,
}

#[derive(Clone)]
pub(super) struct Server {
    host: &'static str,
    port: u16,
    state: Arc<Mutex<State>>,
}

impl Server {
    /// The port below its own is free for its pod.
    pub(super) fn new(host: &'static str) -> Self {
        loop {
            let (below, port) = (free_port(), free_port());
            if below + 1 == port {
                return Self::at(host, port);
            }
        }
    }

    pub(super) fn at(host: &'static str, port: u16) -> Self {
        let state = Arc::default();
        let server = Self { host, port, state };
        let (listener, serving) = (listen(host, port), server.clone());
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let serving = serving.clone();
                std::thread::spawn(move || while serving.respond(&stream).is_ok() {});
            }
        });
        server
    }

    fn respond(&self, mut stream: &TcpStream) -> io::Result<()> {
        let mut length = [0; 4];
        stream.read_exact(&mut length)?;
        let mut bytes = length.to_vec();
        bytes.resize(4 + u32::from_be_bytes(length) as usize, 0);
        stream.read_exact(&mut bytes[4..])?;
        let request = Frame::from_bytes(&bytes).unwrap();
        let mut frame = Frame::answer(&request, ProductVersion::FIRST_OF_FIVE.0);
        let mut state = self.state();
        if let Some(event) = state.event.take() {
            event();
        }
        state.received.push(request.code);
        match (request.code, state.bodies.get(&request.code).cloned()) {
            (_, Some(body)) => frame.body = body.to_string().into(),
            (SETTINGS, _) if !state.settings.is_empty() => {
                let lines = state
                    .settings
                    .iter()
                    .map(|(name, value)| format!("{name}={value}\n"));
                frame.body = lines.flat_map(String::into_bytes).collect();
            }
            (UPDATE, _) if !state.settings.is_empty() && !state.is_immutable => {
                state
                    .settings
                    .extend(properties::from_java(&request.body).unwrap());
            }
            _ => frame.code = 1,
        }
        stream.write_all(&frame.to_bytes().unwrap())
    }

    pub(super) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap()
    }

    pub(super) fn address(&self) -> String {
        format!("{}:{}", self.host, self.port)
    }

    pub(super) fn reply(&self, code: i32, body: Value) {
        self.state().bodies.insert(code, body);
    }

    pub(super) fn set(&self, name: &str, value: &str) {
        self.state()
            .settings
            .insert(name.to_owned(), value.to_owned());
    }

    pub(super) fn count(&self, code: i32) -> usize {
        self.state()
            .received
            .iter()
            .filter(|it| **it == code)
            .count()
    }

    pub(super) fn end_log_at(&self, end: u64) {
        self.reply(
            RUNTIME,
            json!({"table": {"commitLogMaxOffset": end.to_string()}}),
        );
    }

    /// Becomes the leading controller. A record has the master and the in-sync brokers: their ID, address, and whether they are alive.
    pub(super) fn lead(&self, master: Option<i64>, in_sync: &[(i64, &str, bool)]) {
        let listed = in_sync.iter().map(|(id, address, alive)| json!({"brokerId": id, "brokerAddress": address, "alive": alive}));
        let mut record =
            json!({"inSyncReplicas": listed.collect::<Vec<_>>(), "notInSyncReplicas": []});
        if let Some(id) = master {
            record["masterBrokerId"] = id.into();
        }
        let groups = if in_sync.is_empty() {
            json!({})
        } else {
            json!({"g": record})
        };
        self.reply(ELECTIONS, json!({"replicasInfoTable": groups}));
    }

    /// Lets its pod tell facts.
    pub(super) fn tell(&self, facts: &Value) {
        let listener = listen(self.host, self.port - 1);
        let response = format!("HTTP/1.1 200 OK\r\n\r\n{facts}");
        std::thread::spawn(move || {
            for mut stream in listener.incoming().flatten() {
                BufReader::new(&stream)
                    .lines()
                    .map_while(Result::ok)
                    .find(String::is_empty);
                drop(stream.write_all(response.as_bytes()));
            }
        });
    }
}

/// A fork of another thread may still hold the socket with which the port was found to be free.
fn listen(host: &str, port: u16) -> TcpListener {
    let mut listener = None;
    crate::pod::until(|| {
        listener = TcpListener::bind((host, port)).ok();
        listener.is_some()
    });
    listener.unwrap()
}
