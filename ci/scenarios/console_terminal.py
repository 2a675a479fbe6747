"""The console's pod terminal."""

from __future__ import annotations

from .console import Console, account, bearer, browsing, reached, screenshots, token
from .redis_release import RedisRelease
from .trial import Trial, scenario, until

HANDSHAKE = [
    ("Connection", "Upgrade"),
    ("Upgrade", "websocket"),
    ("Sec-WebSocket-Version", "13"),
    ("Sec-WebSocket-Key", "AAAAAAAAAAAAAAAAAAAAAA=="),
]


@scenario("console-terminal")
def terminal(trial: Trial) -> None:
    """In Chromium: a command runs in a pod, an idle shell ends, and a read-only token is refused."""
    pictures = screenshots("terminal")
    with trial.bed.namespace("accept-console-terminal") as namespace:
        release = RedisRelease(trial, namespace, "Redis 8.6")
        release.install()
        console = reached(trial, namespace, terminal={"enabled": True, "idleTimeoutSeconds": 20})
        account(trial, namespace, "editor", "edit")
        account(trial, namespace, "reader", "view")
        editor, reader = token(trial, namespace, "editor"), token(trial, namespace, "reader")
        check_refused_handshakes(console, release, editor, reader)
        with browsing(trial, "console-terminal.mjs", f"http://{console.host}/", release.full_name, pictures) as (browser, tell):
            tell(editor)
            tell(reader)
            for line in browser.stdout or ():
                trial.note(line.strip())
                if line.strip() == "idle":
                    until("the idle shell and its command have ended", lambda: not open_terminals(release), 30, every=2)
                    tell("ended")
        trial.note(f"screenshots: {pictures}")


def open_terminals(release: RedisRelease) -> list[str]:
    """The pseudoterminals that are in use in the server container."""
    return [name for name in release.run(release.pod_names()[0], "ls /dev/pts").split() if name.isdigit()]


def check_refused_handshakes(console: Console, release: RedisRelease, editor: str, reader: str) -> None:
    """The server refuses the WebSocket itself, without relying on the page's check."""
    [server], other = release.pod_names(), console.pods()[0]["metadata"]["name"]
    for credential, pod, origin, reason in (
        (reader, server, console.host, "pods/exec"),
        (editor, other, console.host, "does not belong to release"),
        (editor, server, "other.example", "Origin"),
    ):
        path = f"/api/v1/namespaces/{release.namespace}/releases/{release.full_name}/pods/{pod}/terminal"
        [response] = console.answers([{"path": path, "headers": [*HANDSHAKE, *bearer(credential), ("Origin", f"http://{origin}")]}])
        console.trial.check(response["status"] == 403 and reason in response["body"], f"expected 403 naming {reason}: {response}")
