"""A second S3 server for tests: MinIO on loopback, with one bucket that has versioning and Object Lock.

`minio.py DIRECTORY` prints how to reach it, and runs until its standard input closes. It has the bucket name and the keys of SeaweedFS.
"""

import json
import os
import subprocess
import sys
import time
from base64 import b64encode
from hashlib import md5
from pathlib import Path

import binaries
from places import BedError
from seaweedfs import ACCESS_KEY, BUCKET, CURL, SECRET_KEY, free_ports

RETENTION = "<Rule><DefaultRetention><Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule>"
LOCK = f"<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled>{RETENTION}</ObjectLockConfiguration>"
OFFLINE = {"MINIO_UPDATE": "off", "MINIO_CALLHOME_ENABLE": "off", "MINIO_BROWSER": "off"}


def main(directory: Path) -> None:
    """Serves until standard input closes."""
    address, log = f"127.0.0.1:{free_ports(1)[0]}", directory / "minio.log"
    command = [str(binaries.program("minio")), "server", "--address", address, str(directory / "data")]
    environment = {"PATH": os.environ["PATH"], "HOME": str(directory), "MINIO_ROOT_USER": ACCESS_KEY, "MINIO_ROOT_PASSWORD": SECRET_KEY}
    digest = b64encode(md5(LOCK.encode(), usedforsecurity=False).digest()).decode()
    requests = [
        ["--header", "x-amz-bucket-object-lock-enabled: true", f"http://{address}/{BUCKET}"],
        ["--header", f"Content-MD5: {digest}", "--data-binary", LOCK, f"http://{address}/{BUCKET}?object-lock="],
    ]
    with log.open("w") as output, subprocess.Popen(command, env=environment | OFFLINE, stdout=output, stderr=output) as process:
        try:
            deadline = time.monotonic() + 240
            for request in requests:
                while (result := subprocess.run([*CURL, "--request", "PUT", *request], capture_output=True, check=False)).returncode != 0:
                    if process.poll() is not None or time.monotonic() > deadline:
                        raise BedError(f"MinIO did not start: {result.stderr!r} {log.read_text()[-1000:]}")
                    time.sleep(1)
            bucket = {"endpoint": f"http://{address}", "bucket": BUCKET, "curl": CURL, "keys": [ACCESS_KEY, SECRET_KEY]}
            print(json.dumps(bucket), flush=True)
            sys.stdin.read()
        finally:
            process.kill()


if __name__ == "__main__":
    main(Path(sys.argv[1]))
