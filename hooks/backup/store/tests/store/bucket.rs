//! A bucket in memory, on loopback, that counts requests and can be locked.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex};

use midships_backup::credentials::Credentials;
use midships_backup::store::Store;

#[derive(Default)]
pub(crate) struct Bucket {
    pub objects: BTreeMap<String, Vec<u8>>,
    /// The method of each request.
    pub requests: Vec<String>,
    /// Whether it refuses to overwrite and to delete.
    pub is_locked: bool,
    /// How often it has refused to overwrite.
    pub overwrites: usize,
    /// An upload whose name ends like this is stored, but reported as failed.
    pub loses_response: Option<&'static str>,
    /// Whether a range that ends beyond the object gets status 200 and the whole object, as on Alibaba Cloud OSS.
    pub ignores_long_ranges: bool,
}

impl Bucket {
    /// Returns the bucket, and the directory of a release in it.
    pub(crate) fn start(is_locked: bool) -> (Arc<Mutex<Self>>, Store) {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let endpoint = format!("http://{}", listener.local_addr().unwrap());
        let bucket = Arc::new(Mutex::new(Self {
            is_locked,
            ..Self::default()
        }));
        let shared = bucket.clone();
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let bucket = shared.clone();
                std::thread::spawn(move || serve(&bucket, &stream));
            }
        });
        let credentials = Credentials::from_lookup("Secret", &|_| Some("x".to_owned())).unwrap();
        let store = super::s3::store(endpoint, credentials, None);
        (bucket, store.child("release"))
    }

    pub(crate) fn count(&self, method: &str) -> usize {
        self.requests.iter().filter(|it| *it == method).count()
    }

    fn list(&self, query: &str) -> String {
        let parameter = |name| query.split('&').find_map(|it| it.strip_prefix(name));
        let prefix = parameter("prefix=").unwrap().replace("%2F", "/");
        let entry = |(key, content): (&String, &Vec<u8>)| {
            let directory = key.strip_prefix(&prefix)?.split_once('/');
            Some(
                match directory.filter(|_| parameter("delimiter=").is_some()) {
                    Some((name, _)) => {
                        format!("<CommonPrefixes><Prefix>{prefix}{name}/</Prefix></CommonPrefixes>")
                    }
                    None => format!(
                        "<Contents><Key>{key}</Key><Size>{}</Size><LastModified>2026-01-31T00:00:00Z</LastModified></Contents>",
                        content.len()
                    ),
                },
            )
        };
        let entries: BTreeSet<_> = self.objects.iter().filter_map(entry).collect();
        let entries: String = entries.into_iter().collect();
        format!("<ListBucketResult>{entries}</ListBucketResult>")
    }

    fn respond(&mut self, method: &str, target: &str, body: Vec<u8>) -> (u16, Vec<u8>) {
        self.requests.push(method.to_owned());
        if let Some((_, query)) = target.split_once('?') {
            return (200, self.list(query).into());
        }
        let key = target.strip_prefix("/backups/").unwrap();
        let status = match (method, self.objects.get(key)) {
            ("PUT" | "DELETE", Some(_)) if self.is_locked => {
                self.overwrites += usize::from(method == "PUT");
                403
            }
            ("PUT", _) => {
                self.objects.insert(key.to_owned(), body);
                let lost = self.loses_response.take_if(|end| key.ends_with(*end));
                lost.map_or(200, |_| 400)
            }
            ("DELETE", _) => self.objects.remove(key).map_or(404, |_| 204),
            (_, Some(content)) => return (200, content.clone()),
            (_, None) => 404,
        };
        (status, Vec::new())
    }
}

fn serve(bucket: &Mutex<Bucket>, mut stream: &TcpStream) {
    let (mut reader, mut head, mut body) = (BufReader::new(stream), String::new(), Vec::new());
    while reader.read_line(&mut head).unwrap() > 2 {}
    let number = |name| -> Option<usize> {
        head.lines()
            .find_map(|line| line.strip_prefix(name)?.parse().ok())
    };
    let length = number("content-length: ").unwrap_or(0);
    reader.take(length as u64).read_to_end(&mut body).unwrap();
    let [method, target, ..] = head.split(' ').collect::<Vec<_>>()[..] else {
        return;
    };
    let (mut status, mut content) = bucket.lock().unwrap().respond(method, target, body);
    let mut range = String::new();
    let ignores_long_ranges = bucket.lock().unwrap().ignores_long_ranges;
    let is_honored =
        |last: &usize| status == 200 && (!ignores_long_ranges || *last < content.len());
    if let Some(last) = number("range: bytes=0-").filter(is_honored) {
        let size = content.len();
        content.truncate(last + 1);
        status = 206;
        range = format!("content-range: bytes 0-{}/{size}\r\n", content.len() - 1);
    }
    let head = format!(
        "HTTP/1.1 {status} X\r\nconnection: close\r\netag: \"0\"\r\nlast-modified: Sat, 31 Jan 2026 00:00:00 GMT\r\n\
         {range}content-length: {}\r\n\r\n",
        content.len()
    );
    if method == "HEAD" {
        content.clear();
    }
    // The client closes the connection once it has what it needs.
    let _ = stream.write_all(&[head.as_bytes(), &content].concat());
}
