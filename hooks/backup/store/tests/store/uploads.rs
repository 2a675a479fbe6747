//! Uploads over HTTPS, against a mock of a bucket with Object Lock.

use std::collections::BTreeMap;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::TcpListener;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::{Duration, Instant};

use midships_backup::codec::{Compression, Encoding};
use midships_backup::credentials::Credentials;
use midships_backup::draft::{BackupDestination, BackupWriter};
use midships_backup::manifest::BackupContents;
use midships_backup::s3::Bucket;
use midships_backup::store::Store;
use rustls::pki_types::PrivatePkcs8KeyDer;
use rustls::{ServerConfig, ServerConnection, StreamOwned};

use crate::{in_task, write};

#[derive(Default)]
struct Mock {
    /// The parts of the data object, by number.
    parts: Mutex<BTreeMap<u32, Vec<u8>>>,
    is_stalled: AtomicBool,
}

impl Mock {
    fn start() -> (Arc<Self>, Bucket) {
        let _ = rustls::crypto::ring::default_provider().install_default();
        let identity = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
        let key = PrivatePkcs8KeyDer::from(identity.signing_key.serialize_der());
        let tls = ServerConfig::builder()
            .with_no_client_auth()
            .with_single_cert(vec![identity.cert.der().clone()], key.into());
        let (tls, mock) = (Arc::new(tls.unwrap()), Arc::new(Self::default()));
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let bucket = Bucket {
            name: "backups".to_owned(),
            endpoint: format!("https://{}", listener.local_addr().unwrap()),
            region: "test".to_owned(),
            is_virtual_host: false,
            credentials: Credentials::from_lookup("Secret", &|_| Some("x".to_owned())).unwrap(),
            authorities: identity.cert.pem().into(),
            proxy: None,
        };
        let served = mock.clone();
        thread::spawn(move || {
            for socket in listener.incoming().flatten() {
                let (mock, session) = (served.clone(), ServerConnection::new(tls.clone()).unwrap());
                thread::spawn(move || mock.serve(StreamOwned::new(session, socket)));
            }
        });
        (mock, bucket)
    }

    fn serve(&self, stream: impl Read + Write) -> io::Result<()> {
        let (mut stream, mut head, mut body) = (BufReader::new(stream), String::new(), Vec::new());
        while stream.read_line(&mut head)? > 2 {}
        let number = |prefix| {
            head.split_once(prefix)?
                .1
                .split(['&', ' ', '\r'])
                .next()?
                .parse::<u32>()
                .ok()
        };
        (&mut stream)
            .take(number("content-length: ").unwrap_or(0).into())
            .read_to_end(&mut body)?;
        let (mut status, mut text) = (200, "<Result><UploadId>u</UploadId><ETag>e</ETag></Result>");
        let mut length = text.len();
        if head.starts_with("HEAD") {
            (text, length) = ("", self.parts.lock().unwrap().values().map(Vec::len).sum());
        } else if head.starts_with("PUT") && !head.contains("x-amz-checksum-sha256: ") {
            status = 400;
        } else if head.starts_with("PUT") && !head.contains("manifest") {
            let began = Instant::now();
            while self.is_stalled.load(Ordering::Relaxed) && began.elapsed().as_secs() < 30 {
                thread::sleep(Duration::from_millis(10));
            }
            self.parts
                .lock()
                .unwrap()
                .insert(number("partNumber=").unwrap_or(0), body);
        }
        write!(
            stream.get_mut(),
            "HTTP/1.1 {status} X\r\nconnection: close\r\netag: e\r\ncontent-length: {length}\r\n\r\n{text}"
        )?;
        stream.get_mut().flush()
    }
}

fn destination(store: Store) -> BackupDestination {
    BackupDestination {
        store,
        encoding: Encoding::new(Compression::None, &[]).unwrap(),
        installation: String::new(),
        trigger: "manual",
    }
}

#[test]
fn a_locked_bucket_accepts_uploads_only_with_checksums() {
    let (_, bucket) = Mock::start();
    for checksums in [false, true] {
        let to = destination(Store::s3_with_checksums(&bucket, checksums).unwrap());
        let created = in_task(|control| to.create(control, &|draft| write(draft, b"x")));
        assert_eq!(created.is_ok(), checksums, "{created:?}");
    }
}

#[test]
fn a_stalled_store_does_not_hold_the_writer_back() {
    let (mock, bucket) = Mock::start();
    // Unlike a workstation's disk, this file system is nearly always empty.
    let to = destination(
        Store::s3_with_checksums(&bucket, true)
            .unwrap()
            .spooling("/dev/shm".into(), 10 << 20),
    );
    let content = b"0123456".repeat(7 << 20);
    let (early, late) = content.split_at(34 << 20);
    mock.is_stalled.store(true, Ordering::Relaxed);
    let produce = |draft: &BackupWriter| {
        let mut writer = draft.object("data", 0)?;
        writer.append(early)?;
        assert!(mock.parts.lock().unwrap().is_empty(), "the writer waited");
        mock.is_stalled.store(false, Ordering::Relaxed);
        writer.append(late)?;
        Ok(BackupContents {
            product: "test".to_owned(),
            version: "1".to_owned(),
            consistent: true,
            objects: vec![writer.finish()?],
        })
    };
    in_task(|control| to.create(control, &produce)).unwrap();
    let parts: Vec<_> = mock.parts.lock().unwrap().values().cloned().collect();
    assert!(parts.concat() == content, "the parts are out of order");
}
