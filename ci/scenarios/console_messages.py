"""RocketMQ message search and a resend in the console, for a scenario that has a release with dead letters."""

from __future__ import annotations

import json
from typing import Any
from urllib.parse import urlencode

from .console import account, bearer, browsing, follow_cues, reached, screenshots, token
from .release import Release
from .trial import Trial


def search_and_resend(trial: Trial, release: Release, topic: str, key: str, group: str) -> int:
    """In Chromium, finds a message by its key and resends a group's dead letters. Returns how many were resent.

    It installs a console in the release's namespace. The message needs a body, and the group must not fail the resent messages again.
    """
    namespace, pictures = release.namespace, screenshots("messages")
    console = reached(trial, namespace)
    account(trial, namespace, "console-editor", "edit")
    account(trial, namespace, "console-reader", "view")
    editor, reader = token(trial, namespace, "console-editor"), token(trial, namespace, "console-reader")
    place = f"/api/v1/namespaces/{namespace}/releases/{release.full_name}"

    def get(path: str) -> Any:
        [response] = console.answers([{"path": f"{place}/{path}?{urlencode({'group': group})}", "headers": bearer(editor)}])
        trial.equal(response["status"], 200, f"status of {path}: {response['body'][:300]}")
        return json.loads(response["body"])

    def events() -> int:
        return sum(event.get("reason") == "ResendDeadLetters" for event in trial.bed.api.list("events", namespace))

    before, earlier_events = get("dead-letters"), events()
    waiting: int = before["waiting"]
    trial.check(waiting > 0, f"group {group} has no dead letters")
    trial.check(not any("body" in letter for letter in before["messages"]), "bodies are returned without a request")
    headers, body = [*bearer(reader), ("Content-Type", "application/json")], json.dumps(get("resend")["details"])
    [refused] = console.answers([{"method": "POST", "path": f"{place}/resend", "headers": headers, "body": body}])
    trial.equal(refused["status"], 403, f"status of a reader's resend: {refused['body'][:300]}")

    paths = [f"dead-letters?group={group}&body=true", f"messages?{urlencode({'key': key})}&body=true"]
    responses = console.answers([{"path": f"{place}/{path}", "headers": bearer(reader)} for path in paths])
    trial.equal([response["status"] for response in responses], [403, 403], "status of a reader's requests for bodies")

    def check_unchanged() -> None:
        trial.equal((get("dead-letters")["waiting"], events()), (waiting, earlier_events), "dead letters and Events after Cancel")

    words = (f"http://{console.host}/", release.full_name, topic, key, group, waiting, pictures)
    with browsing(trial, "console-messages.mjs", *words) as (browser, tell):
        tell(editor)
        follow_cues(trial, browser, tell, {"cancelled": check_unchanged})
    after = get("dead-letters")
    trial.equal((after["waiting"], after["resent"]), (0, before["resent"] + waiting), "waiting and resent dead letters")
    trial.equal(events(), earlier_events + 1, "Events of resends")
    trial.note(f"screenshots: {pictures}")
    return waiting
