"""Runs one more node in a virtual machine with Debian 12's own kernel, which has cgroup v2 and NFS.

QEMU emulates the CPU, so no hardware support is needed. The guest sees this machine's files through a throwaway overlay, and its only
network is the test bed's switch. emulated_guest.py is what runs there.
"""

import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

import certificates
import cluster
import debian
import nodes
from control_network import CONTROL_NETWORK
from places import CACHE, IPV6, PARTS, PKI, STATE, BedError, fingerprint, lock, run, say

NODE = nodes.Node("node9")
TAP = "vemulated"
PACKAGES = ["linux-image-amd64", "nfs-kernel-server"]
BOOT_MODULES = ["virtio_pci", "9pnet_virtio", "9p", "overlay"]
MEMORY_MEGABYTES = 4096
INIT = """#!/bin/busybox sh
/bin/busybox --install -s /bin
for module in /modules/*; do insmod $module; done
for share in host packages pki; do
  mkdir /$share
  mount -t 9p -o trans=virtio,version=9p2000.L,msize=524288,cache=loose,ro $share /$share
done
mkdir /upper /new
mount -t tmpfs tmpfs /upper
mkdir /upper/files /upper/work
mount -t overlay -o lowerdir=/host:/packages,upperdir=/upper/files,workdir=/upper/work overlay /new
cp -r /pki /new/pki
mount -t proc proc /new/proc
mount -t sysfs sysfs /new/sys
mount -t cgroup2 -o nsdelegate cgroup2 /new/sys/fs/cgroup
mount -t devtmpfs dev /new/dev
mkdir /new/dev/shm /new/dev/pts
mount -t devpts devpts /new/dev/pts
mount -t tmpfs tmpfs /new/run
ln -s /proc/self/fd /new/dev/fd
exec switch_root /new {command}
"""


def packages() -> Path:
    """The unpacked kernel and NFS programs. Nothing is installed on this machine."""
    place = CACHE / f"emulator-{fingerprint(*PACKAGES)}"
    with lock(CACHE / "emulator.lock", "unpacking the kernel"):
        if not place.exists():
            say("downloading Debian 12's kernel and NFS server, once (about a minute)")
            with tempfile.TemporaryDirectory(dir=CACHE) as work:
                root = Path(work, "root")
                debian.unpack("bookworm", root, PACKAGES)
                run(["depmod", "--basedir", root, kernel_version(root)])
                root.rename(place)
    return place


def kernel_version(root: Path) -> str:
    """The version of the only kernel among the unpacked packages."""
    [modules] = (root / "lib/modules").iterdir()
    return modules.name


def initial_ramdisk(root: Path, work: Path, mode: str) -> Path:
    """Writes an archive that mounts the shared directories and then runs emulated_guest.py."""
    files = work / "files"
    for directory in ("bin", "modules", "dev"):
        (files / directory).mkdir(parents=True)
    shutil.copy("/bin/busybox", files / "bin")
    needed = run(["modprobe", "--dirname", root, "--set-version", kernel_version(root), "--show-depends", "--all", *BOOT_MODULES])
    for number, module in enumerate(dict.fromkeys(line.split()[1] for line in needed.splitlines() if line.startswith("insmod"))):
        shutil.copy(module, files / f"modules/{number:02}.ko")
    variables = [f"MIDSHIPS_CACHE={CACHE.parent}", f"MIDSHIPS_STATE={STATE}", "PATH=/usr/sbin:/usr/bin"]
    others = [node.name for node in nodes.existing()]
    command = ["/usr/bin/env", *variables, sys.executable, "-B", "-u", str(PARTS / "emulated_guest.py"), mode, *others]
    (files / "init").write_text(INIT.format(command=shlex.join(command)))
    (files / "init").chmod(0o755)
    run(["sh", "-c", "find . | cpio --quiet --create --format=newc > ../initrd"], cwd=files)
    return work / "initrd"


def route(verb: str) -> None:
    """Adds or deletes the routes to the emulated node's pods."""
    for network in [CONTROL_NETWORK, *(node.network for node in nodes.existing())]:
        run(["ip", "-n", network, "route", verb, NODE.pod_range, "via", NODE.address])


def serve(mode: str) -> None:
    """Runs the machine until it fails, or until this process is interrupted or terminated. Its console is the standard output."""
    if IPV6 or cluster.unhealthy():
        raise BedError("the emulated node needs a running test bed with IPv4; run `ci/testbed up`")
    if subprocess.run([PARTS.parent / "install", "emulator"], check=False).returncode != 0:
        raise BedError("this machine lacks what `ci/install emulator` names")
    root = packages()
    certificates.issue_for_node(NODE.name, NODE.address)
    switch = ["nsenter", f"--net=/run/netns/{cluster.SWITCH_NETWORK}"]
    run([*switch, "ip", "tuntap", "add", TAP, "mode", "tap"])
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        run([*cluster.SWITCH, "set", TAP, "master", "switch", "up"])
        route("replace")
        with tempfile.TemporaryDirectory() as work:
            shares = {"host": "/", "packages": root, "pki": PKI}
            machine = [
                *("qemu-system-x86_64", "-accel", "tcg", "-cpu", "max", "-smp", "2", "-m", str(MEMORY_MEGABYTES)),
                *("-nographic", "-no-reboot"),
                *("-kernel", root / f"boot/vmlinuz-{kernel_version(root)}", "-initrd", initial_ramdisk(root, Path(work), mode)),
                *("-append", "console=ttyS0 quiet panic=-1 mitigations=off"),
                *("-nic", f"tap,model=virtio-net-pci,ifname={TAP},script=no,downscript=no"),
            ]
            for tag, path in shares.items():
                machine += ["-virtfs", f"local,path={path},mount_tag={tag},security_model=none,readonly=on,multidevs=remap"]
            # In a cgroup of the test bed, so that `ci/testbed down` ends it too.
            subprocess.run(cluster.as_client([*switch, *machine]), stdin=subprocess.DEVNULL, check=False)
        raise BedError("the emulated machine has stopped; see its console above")
    except KeyboardInterrupt:
        say("the emulated machine is off")
    finally:
        run([*cluster.SWITCH, "del", TAP])
        route("del")
        cluster.kubectl("delete", "node", NODE.name, "--ignore-not-found")
