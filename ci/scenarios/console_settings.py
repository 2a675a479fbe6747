"""The console's Settings view, and the command that applies what it exports."""

from __future__ import annotations

from .advice import Reader
from .console import Console, account, bearer, browsing, follow_cues, reached, screenshots, token
from .habits import own_secret
from .redis_release import RedisRelease
from .trial import Trial, scenario
from .upgrade_command_user import UpgradeCommand
from .workstation import workstation

CONFIGURATION = {"active-expire-effort": "2", "lfu-log-factor": "12"}


@scenario("console-settings")
def settings(trial: Trial) -> None:
    """In Chromium: an edit survives a reload and an upgrade, and its command changes nothing else. A viewer reads no key's value."""
    pictures = screenshots("settings")
    with trial.bed.namespace("accept-console-settings") as namespace, workstation(trial.bed) as laptop:
        release = RedisRelease(trial, namespace, "Redis 8.6")
        reader = Reader(release, laptop, 4)
        release.change({**own_secret(word="hidden"), "tuning": {"configuration": CONFIGURATION}, "authentication": {"source": "None"}})
        reader.install()
        console = reached(trial, namespace)
        account(trial, namespace, "editor", "edit")
        account(trial, namespace, "reader", "view")
        editor, viewer = token(trial, namespace, "editor"), token(trial, namespace, "reader")
        check_content_rights(console, release, editor, viewer)
        command = UpgradeCommand(reader)

        def apply() -> None:
            before, objects = command.helm("get values"), reader.paste(f"helm get manifest {release.name}")
            reader.paste((pictures / "command.txt").read_text(encoding="utf-8"), pictures)
            before["tuning"]["configuration"] = {"hz": 20, "lfu-log-factor": "12"}
            trial.equal(command.helm("get values"), before, "the stored values")
            after = reader.paste(f"helm get manifest {release.name}")
            trial.equal(after.count("\nkind: "), objects.count("\nkind: "), "the number of objects")
            trial.check("word" in trial.bed.api.get("secrets", namespace, "own")["data"], "the release's own Secret is gone")
            trial.equal(release.cli(release.pod_names()[0], "CONFIG", "GET", "hz").split(), ["hz", "20"], "the edited setting")

        with browsing(trial, "console-settings.mjs", f"http://{console.host}/", release.full_name, pictures) as (browser, tell):
            tell(viewer)
            follow_cues(trial, browser, tell, {"editing": lambda: reader.upgrade({"tuning": {"databases": 24}}), "downloaded": apply})


def check_content_rights(console: Console, release: RedisRelease, editor: str, viewer: str) -> None:
    """Even without a password, values need the right to read Secrets. Names do not."""
    place = f"/api/v1/namespaces/{release.namespace}/releases/{release.full_name}"
    for path, credential, status in (("keys", viewer, 200), ("value?key=a", viewer, 403), ("value?key=a", editor, 200)):
        [response] = console.answers([{"path": f"{place}/{path}", "headers": bearer(credential)}])
        console.trial.equal(response["status"], status, f"status of {path}: {response['body'][:300]}")
