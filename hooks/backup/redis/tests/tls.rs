//! A server whose last TLS record is invalid, as after a snapshot of Redis 8.

use std::io::{Read, Write};
use std::net::TcpListener;
use std::sync::Arc;

use midships_backup_redis::connection::Connection;
use midships_client_redis::{Client, TlsClientConfig, TrustedCas};
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, IsCa, KeyPair};
use rustls::pki_types::PrivatePkcs8KeyDer;
use rustls::{ServerConfig, ServerConnection, StreamOwned};

#[test]
fn only_the_data_before_an_invalid_record_is_read() {
    let mut parameters = CertificateParams::default();
    parameters.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    let authority = CertifiedIssuer::self_signed(parameters, KeyPair::generate().unwrap()).unwrap();
    let key = KeyPair::generate().unwrap();
    let certificate = CertificateParams::new(["server".to_owned()]).unwrap();
    let certificate = certificate.signed_by(&key, &authority).unwrap();
    let key = PrivatePkcs8KeyDer::from(key.serialize_der());
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let configuration = ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth()
        .with_single_cert(vec![certificate.der().clone()], key.into())
        .unwrap();
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let server = std::thread::spawn(move || {
        let session = ServerConnection::new(Arc::new(configuration)).unwrap();
        let mut stream = StreamOwned::new(session, listener.accept().unwrap().0);
        stream.read_exact(&mut [0; 14]).unwrap();
        let mut records = Vec::new();
        for (reply, damage) in [("+PONG\r\n", 0), ("+DAMAGED\r\n", 1), ("+LATER\r\n", 0)] {
            stream.conn.writer().write_all(reply.as_bytes()).unwrap();
            stream.conn.write_tls(&mut records).unwrap();
            *records.last_mut().unwrap() ^= damage;
        }
        stream.sock.write_all(&records).unwrap();
    });
    let trusted = TrustedCas::new(vec![authority.der().clone()]).unwrap();
    let client = Client {
        encryption: Some(TlsClientConfig::trusting(&trusted, None).unwrap()),
        ..Client::default()
    };
    let mut connection = Connection::open(&client, &address).unwrap();
    server.join().unwrap();
    assert!(connection.try_call(&["PING"]).is_err());
}
