"""Where the test bed keeps things, and the versions that it is made of.

Caches and state live outside the checkout: caches in MIDSHIPS_CACHE (~/.cache/midships), the state of the running bed in
MIDSHIPS_STATE (midships-testbed in /dev/shm, or in /var/tmp where memory is short). What is cached is keyed by a hash of
everything that it is made from.
"""

import fcntl
import hashlib
import os
import subprocess
import sys
from contextlib import contextmanager
from pathlib import Path

PARTS = Path(__file__).resolve().parent
CACHE = Path(os.environ.get("MIDSHIPS_CACHE") or Path.home() / ".cache/midships") / "testbed"
MEMORY_FILES = Path("/dev/shm")
LEAST_MEMORY_FILES = 10 << 30  # bytes that the state may take, and that must be left to files in memory
LEAST_MEMORY = 20 << 30  # bytes of memory with which there is room for the nodes beside the state


def default_state():
    """The directory of the state: in memory where there is enough, since all nodes' volumes are else written to one disk, which
    keeps a broker waiting for seconds that a disk of its own would not."""
    on_disk = Path("/var/tmp/midships-testbed")
    if on_disk.exists() or not os.access(MEMORY_FILES, os.W_OK):
        return on_disk
    files = os.statvfs(MEMORY_FILES)
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
    enough = files.f_blocks * files.f_frsize >= LEAST_MEMORY_FILES and memory >= LEAST_MEMORY
    return MEMORY_FILES / on_disk.name if enough else on_disk


# `ci/testbed second` sets this. Both clusters use the same pod and Service ranges, as separate clusters often do.
SECOND_VARIABLE = "MIDSHIPS_SECOND_CLUSTER"
IS_SECOND = bool(os.environ.get(SECOND_VARIABLE))
NAME = "testbed2" if IS_SECOND else "testbed"  # of its control group, and the start of the names of its networks
FIRST_SUBNET, SECOND_SUBNET = "10.200", "10.201"
SUBNET = SECOND_SUBNET if IS_SECOND else FIRST_SUBNET
FIRST_STATE = Path(os.environ.get("MIDSHIPS_STATE") or default_state()).absolute()
SECOND_STATE = FIRST_STATE.with_name(f"{FIRST_STATE.name}2")
STATE = SECOND_STATE if IS_SECOND else FIRST_STATE
PKI = STATE / "pki"
NO_POLICIES = STATE / "without-policies"  # exists while the bed runs no NetworkPolicy controller

KUBERNETES = "1.34.3"  # 1.35 and later refuse the cgroups of version 1 that some machines still have
HELM3 = "3.22.0"
HELM4 = "4.3.1"
# The conda-forge versions. HELM3 and HELM4 are the versions of the source build.
PREBUILT = {"helm3": "3.19.0", "helm4": "4.2.0", "coredns": "1.8.4"}
# With MIDSHIPS_OLDEST, the oldest supported versions replace Kubernetes and both Helms.
OLDEST_PACKAGES = {"kubernetes": ["kubernetes-server=1.29.4", "kubernetes-client=1.29.4"], "kubernetes-helm": ["kubernetes-helm=3.14.4"]}
OLDEST = OLDEST_PACKAGES if os.environ.get("MIDSHIPS_OLDEST") else {}
COSIGN = "3.1.3"

CONTROL_ADDRESS = f"{SUBNET}.0.1"
REGISTRY = "registry.local:5000"
REGISTRY_ADDRESS = f"{CONTROL_ADDRESS}:5000"
# With MIDSHIPS_IPV6, pods and Services have only IPv6 addresses. The registry and the bed's own tools still use IPv4.
IPV6 = bool(os.environ.get("MIDSHIPS_IPV6"))
API_ADDRESS = "fd00:200::1" if IPV6 else CONTROL_ADDRESS
POD_RANGE = "fd00:244::/32" if IPV6 else "10.244.0.0/16"
SERVICE_RANGE = "fd00:96::/112" if IPV6 else "10.96.0.0/12"
API_SERVICE_ADDRESS = "fd00:96::1" if IPV6 else "10.96.0.1"
DNS_SERVICE_ADDRESS = "fd00:96::10" if IPV6 else "10.96.0.10"
DOMAIN = "cluster.local"
CLIENT_ADDRESS = f"{SUBNET}.0.200"
BALANCED_RANGE = f"{SUBNET}.64.0/24"
BALANCED_ADDRESSES = [f"{SUBNET}.64.{number}" for number in range(1, 254)]
BALANCED_API_ADDRESS = f"{SUBNET}.64.254"  # where the other cluster reaches this API server


class BedError(Exception):
    """Something that the person at the terminal has to know; its text is the whole message."""


def say(text):
    """Prints one line of progress; on standard error, so that the output of commands stays clean."""
    print(f"testbed: {text}", file=sys.stderr, flush=True)


def run(command, **options):
    """Runs a command to its end and returns its output; a failure is an error that quotes what the command said."""
    options.setdefault("text", True)
    result = subprocess.run([str(part) for part in command], stdout=subprocess.PIPE, stderr=subprocess.PIPE, **options)
    if result.returncode != 0:
        said = result.stderr.strip() if options["text"] else result.stderr.decode(errors="replace").strip()
        raise BedError(f"`{' '.join(str(part) for part in command)}` ended with {result.returncode}: {said}")
    return result.stdout


def fingerprint(*inputs):
    """A short hash of texts and of files (a directory stands for the files directly in it), the key of a cached thing."""
    digest = hashlib.sha256()
    for item in inputs:
        if isinstance(item, Path):
            files = sorted(path for path in item.iterdir() if path.is_file()) if item.is_dir() else [item]
            for path in files:
                digest.update(f"{path.name}\0{path.stat().st_size}\0".encode() + path.read_bytes())
        else:
            digest.update(f"{item}\0".encode())
    return digest.hexdigest()[:16]


@contextmanager
def lock(path, what):
    """Holds a file lock, so that two calls at the same time do not do the same work or undo each other's."""
    path.parent.mkdir(parents=True, exist_ok=True)
    with open(path, "w", encoding="ascii") as file:
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            say(f"waiting: another call is busy with {what}")
            fcntl.flock(file, fcntl.LOCK_EX)
        yield
