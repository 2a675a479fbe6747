//! Whether this process prints its tables on a terminal, and the pod names that replace addresses there.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, PoisonError};

static PROCESS_FITS: AtomicBool = AtomicBool::new(false);
static POD_IPS: Mutex<BTreeMap<String, IpAddr>> = Mutex::new(BTreeMap::new());
thread_local! {
    static THREAD_FITS: Cell<bool> = const { Cell::new(false) };
}

/// Makes every later table of this process fit a terminal.
pub fn fit_tables() {
    PROCESS_FITS.store(true, Ordering::Relaxed);
}

/// Runs `render` as on a terminal, without affecting other threads, such as those of other tests.
pub fn on_terminal<T>(render: impl FnOnce() -> T) -> T {
    let before = THREAD_FITS.replace(true);
    let rendered = render();
    THREAD_FITS.set(before);
    rendered
}

/// Whether tables must fit a terminal.
pub fn fits_tables() -> bool {
    PROCESS_FITS.load(Ordering::Relaxed) || THREAD_FITS.get()
}

/// Records a pod, so that tables on a terminal name it instead of its IP.
pub fn name_pod(name: &str, ip: IpAddr) {
    if fits_tables() {
        let mut pods = POD_IPS.lock().unwrap_or_else(PoisonError::into_inner);
        pods.insert(name.to_owned(), ip);
    }
}

/// Maps addresses to pod names. An address is left out if its name would mislead: it is in another namespace or cluster domain than
/// the first, or another address has the same name.
pub(crate) fn pod_names<'a>(addresses: impl Iterator<Item = &'a str>) -> BTreeMap<String, String> {
    let pods = POD_IPS.lock().unwrap_or_else(PoisonError::into_inner);
    let mut home = None;
    let mut owners: BTreeMap<String, Option<&str>> = BTreeMap::new();
    for address in addresses {
        let name = if let Ok(socket) = address.parse::<SocketAddr>() {
            let mut found = pods.iter().filter(|(_, ip)| **ip == socket.ip());
            let only = found.next().filter(|_| found.next().is_none());
            only.map(|(name, _)| name.clone())
        } else {
            let local = split(address).filter(|(_, domain)| home.get_or_insert(*domain) == domain);
            local.map(|(first, _)| {
                // The Service of a single-pod StatefulSet has the name of that StatefulSet.
                let pod = Some(format!("{first}-0")).filter(|pod| pods.contains_key(pod));
                pod.unwrap_or_else(|| first.to_owned())
            })
        };
        if let Some(name) = name {
            let owner = owners.entry(name).or_insert(Some(address));
            *owner = owner.filter(|owner| *owner == address);
        }
    }
    let unique = owners.into_iter();
    unique
        .filter_map(|(name, address)| Some((address?.to_owned(), name)))
        .collect()
}

/// Splits `POD[.SERVICE].NAMESPACE.svc[.DOMAIN][:PORT]` or an Erlang node name into the pod, and the namespace with its domain.
fn split(address: &str) -> Option<(&str, &str)> {
    let host = address.rsplit('@').next()?.split(':').next()?;
    let (first, rest) = host.split_once('.')?;
    match rest.split('.').position(|label| label == "svc") {
        Some(1) => Some((first, rest)),
        Some(2) => Some((first, rest.split_once('.')?.1)),
        _ => (address.contains('@') && !rest.contains('.')).then_some((first, "")),
    }
}
