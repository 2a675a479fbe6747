"""An S3 bucket in the test bed, and the backup commands of any family."""

from __future__ import annotations

import json
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

from .bed import CI, Bed, command_result, output, program
from .chart_release import ChartRelease
from .trial import Failed, Trial

SECRET, READER_SECRET = "s3-keys", "s3-reader-keys"


class ObjectStore:
    """An empty bucket whose keys are in a Secret. It is removed when the scenario leaves a namespace."""

    def __init__(self, trial: Trial, namespace: str, *, is_shared: bool = False) -> None:
        self.bed = trial.bed
        self.bed.testbed("build", "weed")
        self._files = tempfile.TemporaryDirectory(prefix="midships-s3-")
        self.directory = Path(self._files.name)
        command = self.bed.net(sys.executable, "-B", CI / "testbed-parts/seaweedfs.py", self.directory, *["--shared"] * is_shared)
        self._process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.bed.leave_to_end(self._stop)
        line = next(iter(self._process.stdout or ()), "")
        if not line:
            raise Failed("the S3 server did not start")
        self._server = json.loads(line)
        self.share(namespace)

    def _stop(self) -> None:
        self._process.communicate()
        self._files.cleanup()

    def share(self, namespace: str, bed: Bed | None = None) -> None:
        """Creates the Secret, and one with keys that can only read, in a namespace of this or another cluster."""
        for name, pair in ((SECRET, self._server["keys"]), (READER_SECRET, self._server["readerKeys"])):
            keys = dict(zip(("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"), pair, strict=True))
            (bed or self.bed).api.create("secrets", namespace, {"metadata": {"name": name}, "stringData": keys})

    @property
    def location(self) -> dict[str, Any]:
        """The values for `backup.destination` or `restore.source`."""
        return {"type": "S3", "s3": {"bucket": self._server["bucket"], "endpoint": self._server["endpoint"], "secretName": SECRET}}

    def limit(self, bytes_per_second: float) -> None:
        """Slows each connection down. 0 takes the store down, and infinity lifts the limit."""
        (self.directory / "rate").write_text(str(bytes_per_second))

    def get(self, path: str) -> bytes:
        """Reads an object with curl."""
        self._curl(path, "--output")
        return (self.directory / "object").read_bytes()

    def put(self, path: str, content: bytes) -> None:
        """Writes an object with curl."""
        (self.directory / "object").write_bytes(content)
        self._curl(path, "--upload-file")

    def _curl(self, path: str, option: str) -> None:
        url = f"{self._server['endpoint']}/{self._server['bucket']}/{path}"
        output([*self.bed.net(*self._server["curl"], option, self.directory / "object", url)])


def backup_command(release: ChartRelease, verb: str, *flags: str, exit_code: int = 0) -> str:
    """Runs `midships-hook backup VERB RELEASE`, checks its exit code, and returns the Job's log."""
    result = command_result([*release.bed.net(program("midships-hook"), "backup", verb, release.name, "-n", release.namespace, *flags)])
    release.trial.equal(result.returncode, exit_code, f"exit code of `backup {verb}` ({result.stdout}{result.stderr})")
    release.trial.note(f"backup {verb}: {(result.stdout.splitlines() or [''])[-1][:200]}")
    return result.stdout


def listed_backups(release: ChartRelease) -> list[dict[str, Any]]:
    """The release's backups, newest first."""
    return list(json.loads(backup_command(release, "list", "--output", "json"))["backups"])
