//! Credentials, against a mock of S3 and STS on loopback.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpListener;
use std::thread::{self, JoinHandle};

use midships_backup::catalog::BackupCatalog;
use midships_backup::credentials::{Credentials, WebIdentityRole};
use midships_backup::s3::Bucket;
use midships_backup::store::Store;

const EMPTY: (u16, &str) = (200, "<ListBucketResult></ListBucketResult>");
const DENIED: (u16, &str) = (
    403,
    "<Error><Code>AccessDenied</Code><Message>no</Message><Request>private</Request></Error>",
);
const ASSUMED: (u16, &str) = (
    200,
    "<Response><AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>TEMPORARY</AccessKeyId>\
     <SecretAccessKey>s</SecretAccessKey><SessionToken>session</SessionToken></Credentials>\
     </AssumeRoleWithWebIdentityResult></Response>",
);

/// Returns the endpoint, and a thread that yields one request per response.
fn mock(responses: &'static [(u16, &str)]) -> (String, JoinHandle<Vec<String>>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let endpoint = format!("http://{}", listener.local_addr().unwrap());
    let serve = move |(status, body): &(u16, &str)| {
        let (mut stream, mut request) =
            (BufReader::new(listener.accept().unwrap().0), String::new());
        while stream.read_line(&mut request).unwrap() > 2 {}
        let length = request
            .lines()
            .find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
        (&mut stream)
            .take(length.unwrap_or(0))
            .read_to_string(&mut request)
            .unwrap();
        write!(
            stream.get_mut(),
            "HTTP/1.1 {status} X\r\nconnection: close\r\n\r\n{body}"
        )
        .unwrap();
        request
    };
    (
        endpoint,
        thread::spawn(move || responses.iter().map(serve).collect()),
    )
}

pub(crate) fn store(endpoint: String, credentials: Credentials, proxy: Option<String>) -> Store {
    let (name, region) = ("backups".to_owned(), "test".to_owned());
    Store::s3(&Bucket {
        name,
        endpoint,
        region,
        is_virtual_host: false,
        credentials,
        authorities: Vec::new(),
        proxy,
    })
    .unwrap()
}

#[test]
fn there_are_no_credentials_without_both_keys() {
    for secret in [None, Some(""), Some(" \n"), Some("a\nb")] {
        let lookup = |key: &str| {
            if key == "AWS_SECRET_ACCESS_KEY" {
                secret
            } else {
                Some("x")
            }
            .map(str::to_owned)
        };
        assert!(
            Credentials::from_lookup("Secret", &lookup)
                .unwrap_err()
                .why
                .starts_with("AWS_SECRET_ACCESS_KEY")
        );
    }
}

#[test]
fn requests_are_signed_with_the_keys_and_errors_do_not_quote_them() {
    let (endpoint, requests) = mock(&[DENIED]);
    let store = store(
        endpoint,
        Credentials::from_lookup("Secret", &|_| Some("GIVEN\n".to_owned())).unwrap(),
        None,
    );
    let why = BackupCatalog::read(&store).unwrap_err().why;
    assert!(why.ends_with("AccessDenied: no"), "{why}");
    assert!(requests.join().unwrap()[0].contains("Credential=GIVEN/"));
}

#[test]
fn a_token_is_exchanged_once_and_a_refusal_has_no_fallback() {
    let (endpoint, requests) = mock(&[DENIED, ASSUMED, EMPTY, EMPTY]);
    let token = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&token, "projected").unwrap();
    let role = WebIdentityRole {
        arn: "arn:role".to_owned(),
        token_file: token.path().to_owned(),
        endpoint: endpoint.clone(),
    };
    let store = store(endpoint, Credentials::WebIdentity(role), None);
    assert!(
        BackupCatalog::read(&store)
            .unwrap_err()
            .why
            .contains("cannot assume arn:role")
    );
    BackupCatalog::read(&store).unwrap();
    BackupCatalog::read(&store).unwrap();
    let requests = requests.join().unwrap();
    assert!(
        requests[1].starts_with("POST / ") && requests[1].ends_with("WebIdentityToken=projected")
    );
    assert!(
        requests[3].contains("Credential=TEMPORARY/")
            && requests[3].contains("x-amz-security-token: session")
    );
}

#[test]
fn requests_go_through_the_proxy() {
    let (proxy, requests) = mock(&[EMPTY]);
    let keys = Credentials::from_lookup("Secret", &|_| Some("x".to_owned())).unwrap();
    BackupCatalog::read(&store(format!("{proxy}/s3"), keys, Some(proxy.clone()))).unwrap();
    // Only a request to a proxy has an absolute URL.
    assert!(requests.join().unwrap()[0].starts_with(&format!("GET {proxy}/s3/backups")));
}

#[test]
fn sts_is_retried_and_valid_keys_outlast_a_failed_renewal() {
    let soon = jiff::Timestamp::now() + jiff::SignedDuration::from_mins(4);
    let expiring = ASSUMED.1.replace(
        "</Credentials>",
        &format!("<Expiration>{soon}</Expiration></Credentials>"),
    );
    let down = (503, "");
    let (endpoint, requests) =
        mock(vec![down, (200, expiring.leak()), EMPTY, down, EMPTY, EMPTY].leak());
    let token = tempfile::NamedTempFile::new().unwrap();
    let role = WebIdentityRole {
        arn: "arn:role".to_owned(),
        token_file: token.path().to_owned(),
        endpoint: endpoint.clone(),
    };
    let store = store(endpoint, Credentials::WebIdentity(role), None);
    for _ in 0..3 {
        BackupCatalog::read(&store).unwrap();
    }
    let to_sts: Vec<_> = requests
        .join()
        .unwrap()
        .iter()
        .map(|it| it.starts_with("POST"))
        .collect();
    assert_eq!(to_sts, [true, true, false, true, false, false]);
}
