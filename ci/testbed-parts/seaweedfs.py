"""An S3 server for tests: SeaweedFS on loopback, with telemetry off.

As a program, `seaweedfs.py DIRECTORY` also serves it to pods through a proxy on the control address, prints the proxy's URL, and
runs until its standard input closes. The file DIRECTORY/rate limits each connection, in bytes per second; 0 drops connections.
With `--shared`, it listens on the address that the second cluster reaches too.
"""

import json
import socket
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

import binaries
from places import BALANCED_API_ADDRESS, CONTROL_ADDRESS, BedError

BUCKET, ACCESS_KEY, SECRET_KEY = "backups", "test-access-key", "test-secret-key"
READER_KEYS = ["reader-access-key", "reader-secret-key"]
CURL = ["curl", "-fsS", "--noproxy", "*", "--aws-sigv4", "aws:amz:us-east-1:s3", "--user", f"{ACCESS_KEY}:{SECRET_KEY}"]
CURL += ["--header", "x-amz-content-sha256: UNSIGNED-PAYLOAD"]


def free_ports(count: int) -> list[int]:
    """Ports that are unused on loopback."""
    with ExitStack() as sockets:
        return [sockets.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1] for _ in range(count)]


@contextmanager
def server(directory: Path) -> Iterator[int]:
    """Runs the server with one bucket, and yields its S3 port."""
    identity = {"name": "test", "credentials": [{"accessKey": ACCESS_KEY, "secretKey": SECRET_KEY}], "actions": ["Admin"]}
    reader = {"name": "reader", "credentials": [{"accessKey": READER_KEYS[0], "secretKey": READER_KEYS[1]}], "actions": ["Read", "List"]}
    (directory / "keys.json").write_text(json.dumps({"identities": [identity, reader]}))
    names = [f"{service}.port{kind}" for service in ("s3", "master", "volume", "filer") for kind in ("", ".grpc")]
    ports = dict(zip(names, free_ports(len(names)), strict=True))
    command = [str(binaries.program("weed")), "server", f"-dir={directory}", "-ip=127.0.0.1", "-ip.bind=127.0.0.1"]
    command += ["-master.telemetry=false", "-master.volumeSizeLimitMB=1024", "-volume.max=40", "-s3", "-s3.config=keys.json"]
    command += ["-s3.port.iceberg=0", *(f"-{name}={port}" for name, port in ports.items())]
    log = directory / "weed.log"
    with log.open("w") as output, subprocess.Popen(command, cwd=directory, stdout=output, stderr=output) as process:
        try:
            deadline = time.monotonic() + 240
            # The first object allocates the volumes.
            for path, body in ((BUCKET, ""), (f"{BUCKET}/ready", "yes")):
                request = [*CURL, "--request", "PUT", "--data-binary", body, f"http://127.0.0.1:{ports['s3.port']}/{path}"]
                while subprocess.run(request, capture_output=True, check=False).returncode != 0:
                    if process.poll() is not None or time.monotonic() > deadline:
                        raise BedError(f"SeaweedFS did not start: {log.read_text()[-1000:]}")
                    time.sleep(1)
            yield ports["s3.port"]
        finally:
            process.kill()


def forward(source: socket.socket, target: socket.socket, rate: Path) -> None:
    """Copies one direction of a connection."""
    with suppress(OSError):
        while (data := source.recv(65_536)) and (limit := float(rate.read_text() or "inf")):
            target.sendall(data)
            time.sleep(len(data) / limit)
    for end in (source, target):
        with suppress(OSError):
            end.shutdown(socket.SHUT_RDWR)


def proxy(listener: socket.socket, port: int, rate: Path) -> None:
    """Forwards all connections to the server."""
    while True:
        ends = listener.accept()[0], socket.create_connection(("127.0.0.1", port))
        for source, target in (ends, ends[::-1]):
            threading.Thread(target=forward, args=(source, target, rate), daemon=True).start()


def main(directory: Path, is_shared: bool) -> None:
    """Serves until standard input closes."""
    (directory / "rate").touch()
    address = BALANCED_API_ADDRESS if is_shared else CONTROL_ADDRESS
    listener = socket.create_server((address, 0))
    with server(directory) as port:
        threading.Thread(target=proxy, args=(listener, port, directory / "rate"), daemon=True).start()
        endpoint = f"http://{address}:{listener.getsockname()[1]}"
        keys = {"keys": [ACCESS_KEY, SECRET_KEY], "readerKeys": READER_KEYS}
        print(json.dumps({"endpoint": endpoint, "bucket": BUCKET, "curl": CURL, **keys}), flush=True)
        sys.stdin.read()


if __name__ == "__main__":
    main(Path(sys.argv[1]), "--shared" in sys.argv)
