"""Compares the parts of workloads whose change restarts pods or is rejected by Kubernetes, and what clients need of Services."""

import re
from collections.abc import Iterator
from typing import Any

FROZEN = ("selector", "serviceName", "podManagementPolicy", "template", "volumeClaimTemplates")


def frozen(objects: list[dict[str, Any]]) -> dict[str, Any]:
    """The frozen parts of each workload. The hook predicts restarts from the digest, so it is one of them."""
    return {
        f"{item['kind']}/{item['metadata']['name']}": {
            "digest": (item["metadata"].get("annotations") or {}).get("midships/template"),
            **{key: item["spec"][key] for key in FROZEN if key in item["spec"]},
        }
        for item in objects
        if item["kind"] in ("StatefulSet", "Deployment")
    }


def services(objects: list[dict[str, Any]]) -> dict[str, Any]:
    """The selector and the ports of each Service, and whether it is headless."""
    return {
        f"Service/{item['metadata']['name']}": {
            "selector": item["spec"].get("selector"),
            "isHeadless": item["spec"].get("clusterIP") == "None",
            "ports": {str(port.get("name", port["port"])): {"protocol": "TCP", **port} for port in item["spec"].get("ports", [])},
        }
        for item in objects
        if item["kind"] == "Service"
    }


def is_addition(path: str, old: object) -> bool:
    """Whether a difference is a new Service or a new port, which breaks no client."""
    return old is None and re.fullmatch(r"/Service/[^/]+(/ports/[^/]+)?", path) is not None


def changed_pods(path: str) -> str | None:
    """The workload whose pods a difference replaces. Any other difference is rejected by Kubernetes, or breaks clients."""
    found = re.fullmatch(r"/((?:StatefulSet|Deployment)/[^/]+)/(digest|template/.*)", path)
    return found[1] if found else None


def by_name(items: object) -> dict[str, object] | None:
    """A list of uniquely named items, such as containers, as a mapping."""
    if not isinstance(items, list):
        return None
    named: dict[str, object] = {item["name"]: item for item in items if isinstance(item, dict) and "name" in item}
    return named if len(named) == len(items) else None


def differences(old: object, new: object, path: str = "") -> Iterator[tuple[str, object, object]]:
    """Each path at which two values differ, with both values."""
    if old == new:
        return
    if isinstance(old, dict) and isinstance(new, dict):
        for key in {**old, **new}:
            yield from differences(old.get(key), new.get(key), f"{path}/{key}")
    elif (before := by_name(old)) and (after := by_name(new)):
        if [name for name in before if name in after] != [name for name in after if name in before]:
            yield f"{path}/(order)", list(before), list(after)
        yield from differences(before, after, path)
    else:
        yield path, old, new
