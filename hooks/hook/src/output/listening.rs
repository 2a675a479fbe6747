//! Where the long-running commands accept connections.

use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};

/// The addresses on which to listen, in order of preference. The first accepts both IP families, unless the node has no IPv6.
pub(crate) fn any_address(port: u16) -> [SocketAddr; 2] {
    [
        (Ipv6Addr::UNSPECIFIED, port).into(),
        (Ipv4Addr::UNSPECIFIED, port).into(),
    ]
}
