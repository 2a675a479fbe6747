//! Name resolution in a statically linked program.
//!
//! A static glibc loads the modules that `/etc/nsswitch.conf` lists, and with them the machine's C library. If that differs from the
//! linked one, the program crashes. A static program therefore uses only the built-in services: `/etc/hosts` and DNS, which includes the
//! stub of systemd-resolved. Dynamically linked programs, and those for macOS, keep the system's resolver.

use std::net::{IpAddr, ToSocketAddrs};
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc;
use std::time::{Duration, Instant};
use std::{fs, thread};

/// Limits the delay that an unreachable DNS server adds before the connection's own timeout.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(3);

static SKIPS_MODULES: AtomicBool = AtomicBool::new(false);

/// Restricts glibc to its built-in services, unless `MIDSHIPS_NSS_MODULES` is `1`. Call it before the program starts a thread.
#[cfg(all(target_os = "linux", target_env = "gnu"))]
#[allow(unsafe_code, reason = "no safe interface overrides nsswitch.conf")]
pub fn skip_modules() {
    use std::ffi::{c_char, c_int};

    unsafe extern "C" {
        /// Declared in `<nss.h>`.
        fn __nss_configure_lookup(database: *const c_char, services: *const c_char) -> c_int;
    }

    if std::env::var_os("MIDSHIPS_NSS_MODULES").is_some_and(|value| value == "1") {
        return;
    }
    // Without `HOME`, the standard library looks up the user's home directory in `passwd`.
    for (database, services) in [(c"hosts", c"files dns"), (c"passwd", c"files")] {
        // SAFETY: Both arguments are NUL-terminated and static, and glibc only reads them. A failure leaves the configuration unchanged.
        unsafe { __nss_configure_lookup(database.as_ptr(), services.as_ptr()) };
    }
    SKIPS_MODULES.store(true, Ordering::Relaxed);
}

/// Resolves a host name that only a disabled NSS module knows, such as an mDNS name. It runs the
/// machine's `getent`, which can load that module safely.
#[must_use]
pub fn address_from_modules(host: &str) -> Option<IpAddr> {
    if !SKIPS_MODULES.load(Ordering::Relaxed)
        || !lists_modules(&fs::read_to_string("/etc/nsswitch.conf").ok()?)
    {
        return None;
    }
    let host = host.trim_matches(['[', ']']);
    let deadline = Instant::now() + LOOKUP_TIMEOUT;
    // Both run at once, because a silent DNS server uses up the whole time.
    let is_known = in_background(host, |host| (host, 0).to_socket_addrs().is_ok())?;
    let address = in_background(host, ask_getent)?;
    if is_known.recv_timeout(LOOKUP_TIMEOUT) == Ok(true) {
        return None;
    }
    address
        .recv_timeout(deadline.saturating_duration_since(Instant::now()))
        .ok()?
}

fn in_background<T: Send + 'static>(
    host: &str,
    lookup: fn(&str) -> T,
) -> Option<mpsc::Receiver<T>> {
    let ((sender, receiver), host) = (mpsc::channel(), host.to_owned());
    thread::Builder::new()
        .spawn(move || drop(sender.send(lookup(&host))))
        .ok()?;
    Some(receiver)
}

/// Prefers IPv4, because the caller tries only one address.
fn ask_getent(host: &str) -> Option<IpAddr> {
    let output = Command::new("getent").args(["ahosts", "--", host]).output();
    String::from_utf8_lossy(&output.ok()?.stdout)
        .split_whitespace()
        .filter_map(|word| word.parse().ok())
        .min_by_key(IpAddr::is_ipv6)
}

fn lists_modules(nsswitch: &str) -> bool {
    nsswitch
        .lines()
        .filter_map(|line| line.split('#').next()?.trim().strip_prefix("hosts:"))
        .flat_map(str::split_whitespace)
        .any(|service| !["files", "dns"].contains(&service))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_services_of_the_hosts_line_count() {
        for (nsswitch, expected) in [
            ("passwd: files systemd\nhosts: files dns # resolve", false),
            ("#hosts: files myhostname", false),
            ("hosts:\tfiles mdns4_minimal [NOTFOUND=return] dns", true),
        ] {
            assert_eq!(lists_modules(nsswitch), expected, "{nsswitch}");
        }
    }
}
