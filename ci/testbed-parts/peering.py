"""The link between the two clusters. It carries only traffic for load balancer addresses."""

import subprocess
from pathlib import Path

from places import FIRST_SUBNET, SECOND_SUBNET, run

# The name of each cluster, its subnet, and its end of the link.
FIRST = ("testbed", FIRST_SUBNET, "10.202.0.1")
SECOND = ("testbed2", SECOND_SUBNET, "10.202.0.2")


def inside(network: str, *lines: str) -> None:
    """Runs shell commands in a network."""
    run(["nsenter", f"--net=/run/netns/{network}", "sh", "-ec", "\n".join(lines)])


def connect() -> None:
    """Links the two control planes, whose kube-proxy serves the load balancer addresses, and routes those addresses."""
    ends = ["netns", f"{FIRST[0]}-control", "type", "veth", "peer", "name", "peer", "netns", f"{SECOND[0]}-control"]
    run(["ip", "link", "add", "name", "peer", *ends])
    for (name, subnet, own), (_, other_subnet, other) in ((FIRST, SECOND), (SECOND, FIRST)):
        balanced, translate = f"{other_subnet}.64.0/24", "POSTROUTING -t nat -o peer -j MASQUERADE"
        inside(
            f"{name}-control",
            f"ip addr add {own}/30 dev peer",
            "ip link set dev peer up",
            f"ip route add {balanced} via {other}",
            f"ip addr replace {subnet}.64.254/32 dev lo",
            f"iptables -C {translate} 2>/dev/null || iptables -A {translate}",
        )
        for network in [*Path("/run/netns").glob(f"{name}-node*"), Path(f"{name}-client")]:
            # Both clusters reach the control plane's own address in that range, where an object store can listen.
            for target in (balanced, f"{subnet}.64.254/32"):
                inside(network.name, f"ip route replace {target} via {subnet}.0.1 dev eth0 onlink")


def disconnect() -> None:
    """Removes the link, if there is one. The kernel would remove it only some time after the second cluster's network."""
    subprocess.run(["ip", "-n", f"{FIRST[0]}-control", "link", "del", "dev", "peer"], capture_output=True, check=False)
