"""Runs commands in the network namespace of the control plane."""

from collections.abc import Iterable

from places import NAME, STATE, BedError

CONTROL_NETWORK = f"{NAME}-control"
# Replaces /etc/hosts and /etc/resolv.conf in a private mount namespace, so that the cluster's names resolve.
WITH_NAMES = 'mount --bind "$1" /etc/hosts && mount --bind "$2" /etc/resolv.conf && shift 2 && exec "$@"'


def in_network(command: Iterable[object]) -> list[str]:
    """The command line that runs a command in the control plane's network, where the names of the cluster resolve."""
    if not (STATE / "hosts").exists():
        raise BedError("the test bed is down; `ci/testbed up` boots it")
    own_mounts = ["unshare", "--mount", "--propagation", "private", "sh", "-c", WITH_NAMES, "net"]
    files = [str(STATE / "hosts"), str(STATE / "resolv.conf")]
    return ["nsenter", f"--net=/run/netns/{CONTROL_NETWORK}", *own_mounts, *files, *map(str, command)]
