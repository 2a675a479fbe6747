//! A server that replies from a table, for the states in which a real one cannot be held.

use std::io::{BufReader, Read, Write};
use std::net::TcpListener;
use std::os::unix::net::UnixListener;
use std::sync::{Arc, Mutex};

use crate::pod::{Pod, SOCKET, receive, until};

/// Why a command gets no reply.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Fault {
    /// The server is in a slow command. It replies only once the client has given up and sent another.
    Slow,
    /// `CLIENT KILL` has closed the connection.
    Killed,
}

#[derive(Default)]
struct State {
    fault: Option<(&'static str, Fault)>,
    replies: Vec<(String, String)>,
    received: Vec<String>,
}

#[derive(Clone, Default)]
pub(crate) struct Fake(Arc<Mutex<State>>);

/// `-` begins an error, `:` a number, and `*` a list of words or of one other list.
fn encode(reply: &str) -> String {
    match reply.split_at_checked(1) {
        Some(("-" | ":", _)) => format!("{reply}\r\n"),
        Some(("*", list)) if list.starts_with('*') => format!("*1\r\n{}", encode(list)),
        Some(("*", list)) => {
            let words: Vec<_> = list.split_terminator(' ').map(encode).collect();
            format!("*{}\r\n{}", words.len(), words.concat())
        }
        _ => format!("${}\r\n{reply}\r\n", reply.len()),
    }
}

impl Fake {
    /// Becomes a pod's own server.
    pub(crate) fn serve_in(&self, pod: &Pod) {
        let listener = UnixListener::bind(pod.path(SOCKET)).unwrap();
        self.serve(move || listener.accept().unwrap().0);
    }

    pub(crate) fn serve_at(&self, address: &str, port: u16) {
        let listener = TcpListener::bind((address, port)).unwrap();
        self.serve(move || listener.accept().unwrap().0);
    }

    fn serve<S: Read + Write + Send + 'static>(&self, accept: impl Fn() -> S + Send + 'static) {
        let fake = self.clone();
        std::thread::spawn(move || {
            loop {
                let (fake, mut stream) = (fake.clone(), BufReader::new(accept()));
                std::thread::spawn(move || {
                    let mut replies = String::new();
                    while let Some(words) = receive(&mut stream) {
                        let (reply, fault) = fake.respond(words.join(" "));
                        replies.push_str(&reply);
                        match fault {
                            Some(Fault::Slow) => continue,
                            Some(Fault::Killed) => break,
                            None => drop(stream.get_mut().write_all(replies.as_bytes())),
                        }
                        replies.clear();
                    }
                });
            }
        });
    }

    fn respond(&self, command: String) -> (String, Option<Fault>) {
        let mut state = self.0.lock().unwrap();
        let known = state
            .replies
            .iter()
            .rfind(|(start, _)| command.starts_with(start));
        let reply = known.map_or("+OK\r\n".to_owned(), |(_, reply)| encode(reply));
        let fault = state
            .fault
            .take_if(|(start, _)| command.starts_with(*start));
        state.received.push(command);
        (reply, fault.map(|(_, fault)| fault))
    }

    /// Sets what happens to the next command that begins so.
    pub(crate) fn fail_once(&self, start: &'static str, fault: Fault) {
        self.0.lock().unwrap().fault = Some((start, fault));
    }

    /// Sets the reply to the commands that begin so. Any other gets `OK`.
    pub(crate) fn reply(&self, start: &str, reply: &str) {
        let entry = (start.to_owned(), reply.to_owned());
        self.0.lock().unwrap().replies.push(entry);
    }

    /// Sets the reply to `INFO`, from fields that are separated by spaces.
    pub(crate) fn inform(&self, fields: &str) {
        self.reply("INFO", &format!("loading:0 {fields} ").replace(' ', "\r\n"));
    }

    /// How many commands have begun so.
    pub(crate) fn count(&self, start: &str) -> usize {
        let state = self.0.lock().unwrap();
        state
            .received
            .iter()
            .filter(|it| it.starts_with(start))
            .count()
    }

    /// Waits for so many more of them.
    #[track_caller]
    pub(crate) fn await_more(&self, start: &str, more: usize) {
        let before = self.count(start);
        until(|| self.count(start) >= before + more);
    }

    /// A loaded master that has no unusual setting.
    pub(crate) fn master() -> Self {
        let fake = Self::default();
        fake.inform("role:master");
        fake.reply("CONFIG GET", "*setting 0");
        fake
    }
}
