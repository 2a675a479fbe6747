//! Requests to this pod's server and to others.

use std::cell::{OnceCell, RefCell};
use std::collections::BTreeMap;
use std::io::Write;
use std::rc::Rc;

use midships_client_rocketmq::settings::{ID_SETTING, OPEN, PERMISSION_SETTING};
use midships_client_rocketmq::{
    Answer, Client, ClusterInfo, Frame, Reply, Request, Timeouts, TlsSettings, TrustedCas,
};
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;

use super::access::Keys;
use super::group;
use crate::environment::{declared_file, variable};
use crate::outcome::Result;
use crate::{files, status};

/// A server's settings, by name.
#[derive(Clone, Debug, Default)]
pub(super) struct Settings(pub BTreeMap<String, String>);

impl Settings {
    pub(super) fn parse(text: &str) -> Self {
        Self(midships_client_rocketmq::properties::from_java(text.as_bytes()).unwrap_or_default())
    }

    /// The chart's `broker.conf`, which follows the release while the pod runs.
    pub(super) fn declared() -> Self {
        Self::parse(&files::read(&declared_file("broker.conf")))
    }

    /// It is empty if it is not set.
    pub(super) fn text(&self, name: &str) -> &str {
        self.0.get(name).map_or("", String::as_str)
    }

    pub(super) fn number(&self, name: &str) -> Option<u64> {
        self.text(name).parse().ok()
    }

    pub(super) fn is_on(&self, name: &str) -> bool {
        self.text(name) == "true"
    }

    /// The broker's ID, if it has a role.
    pub(super) fn id(&self) -> Option<u64> {
        self.number(ID_SETTING)
    }

    pub(super) fn is_open(&self) -> bool {
        self.text(PERMISSION_SETTING) == OPEN
    }

    pub(super) fn controllers(&self) -> Vec<&str> {
        self.text("controllerAddr").split_terminator(';').collect()
    }
}

/// The address of this pod's server.
pub(super) fn own() -> String {
    format!("127.0.0.1:{}", status::rocketmq_port())
}

pub(super) fn name_servers() -> Vec<String> {
    let list = files::read(&declared_file("name-servers"));
    list.trim()
        .split_terminator(';')
        .map(str::to_owned)
        .collect()
}

/// The client for the Secrets as they are now.
pub(super) fn client() -> Result<Rc<Client>> {
    type Secrets = (Option<Keys>, String);
    thread_local! {
        static LAST: RefCell<Option<(Secrets, Rc<Client>)>> = const { RefCell::new(None) };
        /// A broker keeps the keys that it has started with.
        static FIRST_KEYS: OnceCell<Option<Keys>> = const { OnceCell::new() };
    }
    let secrets = (Keys::read()?, files::read("/config/tls/ca.crt"));
    if let Some((_, client)) = LAST
        .with_borrow(Clone::clone)
        .filter(|(had, _)| *had == secrets)
    {
        return Ok(client);
    }
    let (mode, authorities) = (
        variable("TLS"),
        CertificateDer::pem_slice_iter(secrets.1.as_bytes()),
    );
    let encryption = match mode.as_str() {
        "" => None,
        mode => Some(TlsSettings::trusting(
            &TrustedCas::new(authorities.flatten().collect())?,
            mode == "enforcing",
        )?),
    };
    let first = FIRST_KEYS.with(|first| first.get_or_init(|| secrets.0.clone()).clone());
    let client = Client::reusing_connections(Timeouts::default())
        .signing_with(secrets.0.as_ref().map(Keys::credentials))
        .or_signing_with(
            first
                .filter(|it| Some(it) != secrets.0.as_ref())
                .as_ref()
                .map(Keys::credentials),
        )
        .encrypting_with(encryption);
    let client = Rc::new(client);
    LAST.set(Some((secrets, Rc::clone(&client))));
    Ok(client)
}

pub(super) async fn call(address: &str, request: &Request) -> Result<Answer> {
    Ok(Box::pin(client()?.call(address, request)).await?)
}

pub(super) fn unexpected<T>(address: &str) -> Result<T> {
    Err(format!("{address} sent an unexpected response").into())
}

pub(super) async fn settings(address: &str) -> Result<Settings> {
    match call(address, &Request::BrokerConfiguration).await?.reply {
        Reply::Configuration(settings) => Ok(Settings(settings)),
        _ => unexpected(address),
    }
}

pub(super) async fn is_master(address: &str) -> bool {
    settings(address).await.is_ok_and(|it| it.id() == Some(0))
}

pub(super) async fn update(address: &str, settings: &[(&str, &str)]) -> Result {
    let properties = settings
        .iter()
        .map(|&(name, value)| (name.to_owned(), value.to_owned()))
        .collect();
    call(address, &Request::UpdateBrokerConfiguration { properties })
        .await
        .map(drop)
}

/// Where a broker's commit log ends.
pub(super) async fn log_end(address: &str) -> Result<u64> {
    match call(address, &Request::RuntimeInformation).await?.reply {
        Reply::Runtime(table) => Settings(table)
            .number("commitLogMaxOffset")
            .map_or_else(|| unexpected(address), Ok),
        _ => unexpected(address),
    }
}

/// What each name server lists, if it responds.
pub(super) async fn listings() -> Vec<Option<ClusterInfo>> {
    let ask = async |server: String| match call(&server, &Request::ClusterInfo).await.ok()?.reply {
        Reply::ClusterInfo(listing) => Some(listing),
        _ => None,
    };
    futures::future::join_all(name_servers().into_iter().map(ask)).await
}

/// The body of the response to a request that [`Request`] lacks.
pub(super) async fn body(address: &str, code: i32, sent: &str) -> Result<Vec<u8>> {
    let mut frame = Frame::request(code, 1);
    frame.body = sent.into();
    // Only brokers check a signature, and any recipient could replay one.
    let is_broker = address == own() || group::masters().iter().any(|it| it.address() == address);
    if let Some(keys) = Keys::read()?.filter(|_| is_broker) {
        keys.credentials().sign(&mut frame);
    }
    match client()?.exchange(address, &frame, "request").await? {
        Frame { code: 0, body, .. } => Ok(body),
        Frame { code, remark, .. } => {
            Err(format!("code {code}: {}", remark.unwrap_or_default()).into())
        }
    }
}

/// `request`: prints the body of a server's response, which takes a moment where `mqadmin` takes seconds.
pub(crate) async fn print(address: &str, code: i32, sent: &str) -> Result {
    Ok(std::io::stdout().write_all(&body(address, code, sent).await?)?)
}
