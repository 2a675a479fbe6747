"""Process 1 of the emulated machine: exports a directory over NFS, and starts a node with the test bed's own code.

Arguments: `host` or `container`, then the names of the nodes outside. `container` first enters what a privileged container has: its own
namespaces, a root cgroup that already has processes, and a /dev with only eight loop devices.
"""

import os
import resource
import shutil
import sys
from pathlib import Path

import cluster
import nodes
import processes
import provisioner
from emulator import NODE
from places import NAME, NO_POLICIES, PKI, STATE, SUBNET, run

NFS_ADDRESS = f"{SUBNET}.0.100"
CONTAINER_LOOP_DEVICES = 8
OPEN_FILES = (1024, 524288)  # the limits that systemd gives a login session
ENTER_CONTAINER = f"""set -e
mount -t proc proc /proc
umount --lazy /sys/fs/cgroup
mount -t cgroup2 cgroup2 /sys/fs/cgroup
mkdir /run/dev
mount -t tmpfs tmpfs /run/dev
cp -a /dev/. /run/dev
mount --move /run/dev /dev
mount -t devpts devpts /dev/pts
test "$(ls /dev/loop[0-9]* | wc -l)" = {CONTAINER_LOOP_DEVICES}
"$@"
"""


def export() -> None:
    """Serves NFS 4 with root squashing. The directory `/0` has the mode that the chart's provisioner gives."""
    network, root = f"{NAME}-nfs", Path("/run/export")
    cluster.attach(network, "vnfs", NFS_ADDRESS, NFS_ADDRESS, None, [])
    root.mkdir()
    run(["mount", "-t", "tmpfs", "tmpfs", root])
    (root / "0").mkdir()
    (root / "0").chmod(0o777)
    for table in ("/etc/exports", "/var/lib/nfs/etab"):
        Path(table).touch()
    for command in (
        ["mount", "-t", "nfsd", "nfsd", "/proc/fs/nfsd"],
        ["exportfs", "-o", "rw,fsid=0,root_squash,no_subtree_check", f"{SUBNET}.0.0/24:{root}"],
        ["setsid", "--fork", "sh", "-c", "exec rpc.mountd --foreground --no-nfs-version 3 --no-udp --no-tcp >/dev/console 2>&1"],
        ["rpc.nfsd", "--no-nfs-version", "3", "--grace-time", "10", "--lease-time", "10", "4"],
    ):
        run(["nsenter", f"--net=/run/netns/{network}", *command])
    print(f"emulated: NFS server {NFS_ADDRESS}")


def start_node(others: list[nodes.Node]) -> None:
    """Starts the node, and mounts more volumes than a container has loop devices."""
    STATE.mkdir(parents=True, exist_ok=True)
    run(["mount", "-t", "tmpfs", "-o", "size=90%", "tmpfs", STATE])
    shutil.copytree("/pki", PKI)
    NO_POLICIES.touch()
    cluster.create_mount_points()
    cluster.create_loop_devices()
    cluster.attach(NODE.network, NODE.link, NODE.address, NODE.node_ip, NODE.pod_range, others)
    NODE.start()
    for number in range(CONTAINER_LOOP_DEVICES + 1):
        provisioner.create_file_system(NODE, f"probe-{number}", provisioner.SMALLEST)
        provisioner.mount(NODE, f"probe-{number}")
    print(f"emulated: {NODE.name} started with cgroup v{1 + processes.UNIFIED}")
    logs = [f"{NODE.state}/{daemon}.log" for daemon in nodes.daemons()]
    os.execvp("sh", ["sh", "-c", 'tail -q -n +1 -F "$@" | grep --line-buffered -E "^[EF][0-9]|level=(error|fatal)"', "errors", *logs])


def main(mode: str, *others: str) -> None:
    """Prepares the machine, unless this is the second stage, inside the container."""
    if mode != "inside":
        resource.setrlimit(resource.RLIMIT_NOFILE, OPEN_FILES)
        run(["modprobe", "--all", "virtio_net", "loop", "xfs", "nfsd", "nfsv4", "veth", "bridge"])
        cluster.create_switch()
        run(["ip", "link", "set", "eth0", "netns", cluster.SWITCH_NETWORK])
        run([*cluster.SWITCH, "set", "eth0", "master", "switch", "up"])
        export()
    if mode == "container":
        processes.enable_controllers(processes.ROOT)
        (processes.ROOT / "container").mkdir()
        again = [sys.executable, "-B", "-u", __file__, "inside", *others]
        # Like a container runtime, this process stays outside the container's cgroup.
        join = ["sh", "-c", f'echo 0 > {processes.ROOT}/container/cgroup.procs && exec unshare --cgroup "$@"', "join"]
        os.execvp("unshare", ["unshare", "--mount", "--pid", "--fork", *join, "sh", "-c", ENTER_CONTAINER, "container", *again])
    start_node([nodes.Node(name) for name in others])


if __name__ == "__main__":
    main(*sys.argv[1:])
