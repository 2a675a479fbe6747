"""`backup restore` as a person meets it: the question, Ctrl-C, a Job that fails, and the pod that runs the replay."""

from __future__ import annotations

import os
import pty
import re
import signal
import subprocess
from typing import Any

from .bed import program
from .object_store import backup_command
from .redis_backup import VOLUME, create_volume, installed
from .redis_point_in_time import REFUSED, await_recorded
from .redis_release import STANDALONE, RedisRelease
from .trial import Trial, scenario, until

KEYS = 500
FILL = f"for i = 1, {KEYS} do redis.call('SET', 'item:' .. i, i) end"
QUESTION = b"Continue? [y/N] "
INTERRUPTED = 130


class Terminal:
    """A plugin command on a pseudo-terminal."""

    def __init__(self, release: RedisRelease, *words: str) -> None:
        self.near, far = pty.openpty()
        command = release.bed.net("env", "--default-signal=INT", program("midships-hook"), *words, "-n", release.namespace)
        self.process = subprocess.Popen(command, stdin=far, stdout=far, stderr=far)
        os.close(far)
        self.shown = b""

    def read(self, until_text: bytes = b"\0") -> str:
        """All output so far, once it has the text or the command has ended."""
        while until_text not in self.shown:
            try:
                self.shown += os.read(self.near, 4_096)
            except OSError:
                break
        return self.shown.decode()

    def respond(self, text: str) -> str:
        """Waits for the question and types a line. Returns the preview."""
        preview = self.read(QUESTION)
        os.write(self.near, f"{text}\n".encode())
        return preview

    def end(self) -> tuple[int, str]:
        """The exit code and all output."""
        shown = self.read()
        os.close(self.near)
        return self.process.wait(), shown


@scenario("redis-restore-command", needs_power=True)
def restore_command(trial: Trial) -> None:
    """A restore asks first, can be stopped, replays without a token, and gives the same data when it is run again."""
    with trial.bed.namespace("accept-redis-restore-command") as namespace:
        create_volume(trial, namespace)
        backup = {"enabled": True, "destination": VOLUME, "continuous": {"enabled": True}}
        release = installed(trial, namespace, "orders", STANDALONE, "Redis 7.0", {"backup": backup})
        [pod] = release.pod_names()
        release.cli(pod, "EVAL", FILL, 0)
        good = await_recorded(release).isoformat()
        release.cli(pod, "FLUSHALL")
        release.cli(pod, "SET", "since", 1)
        overwrite = ["--overwrite", "everything"]
        said = backup_command(release, "restore", "--to", "latest", *overwrite, exit_code=REFUSED)
        trial.check(f"only 1 of the {KEYS} keys" in said, f"latest after a flush: {said}")

        restore = ["backup", "restore", release.name, "--to", good, *overwrite]
        decline(release, restore, "(1 keys now)")
        decline(release, ["rebuild", release.name, pod], f"deletes the PVC of pod {pod}")
        interrupt(release, restore)
        trial.equal(release.cli(pod, "KEYS", "*").strip(), "since", "the keys after a declined and a stopped restore")

        terminal = Terminal(release, *restore)
        terminal.respond("y")
        code, said = terminal.end()
        trial.check(code == 0 and "0 keys had expired" in said, f"the confirmed restore: {said}")
        check_credentials(trial, replay_pods(release)[0]["spec"])
        backup_command(release, "restore", "--to", "latest", *overwrite, "--skip-backup")
        said = backup_command(release, "restore", *overwrite, exit_code=REFUSED)
        trial.check("a restore replaced" in said, f"latest with only the backup before an overwrite: {said}")
        trial.equal(release.cli(pod, "DBSIZE").strip(), str(KEYS), "the keys after further restores")


def replay_pods(release: RedisRelease) -> list[dict[str, Any]]:
    """The pods of the restore Jobs."""
    return [pod for pod in release.pods("hook") if "-replay-" in pod["metadata"]["name"]]


def decline(release: RedisRelease, words: list[str], preview: str) -> None:
    """A command shows its preview, and starts no Job without a yes."""
    terminal = Terminal(release, *words)
    terminal.respond("")
    code, said = terminal.end()
    release.trial.check(code == REFUSED and preview in said and "started Job" not in said, f"exit code {code}: {said}")


def interrupt(release: RedisRelease, words: list[str]) -> None:
    """The command that Ctrl-C prints stops the Job."""
    terminal = Terminal(release, *words, "--yes")
    terminal.read(b"started Job")
    terminal.process.send_signal(signal.SIGINT)
    code, said = terminal.end()
    release.trial.check(code == INTERRUPTED and "continues" in said, f"exit code {code}: {said}")
    [(arguments, job)] = re.findall(r"kubectl (delete job (\S+) .*\S)", said)
    subprocess.run([*release.bed.kubectl, *arguments.split()], check=True)
    until("the Job's pod is gone", lambda: not any(pod["metadata"]["name"].startswith(job) for pod in replay_pods(release)), 60)


def check_credentials(trial: Trial, spec: dict[str, Any]) -> None:
    """The container that runs the temporary server mounts only scratch space, also after admission."""
    [server] = [container for container in spec["initContainers"] if container["name"] == "server"]
    scratch = {volume["name"] for volume in spec["volumes"] if "emptyDir" in volume}
    trial.check({mount["name"] for mount in server["volumeMounts"]} <= scratch, f"the server's mounts: {server['volumeMounts']}")
    trial.check(not spec.get("shareProcessNamespace"), "the server can reach the files of the hook's process")
