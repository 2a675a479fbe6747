"""A mutating webhook for StatefulSet pods. The path /sidecar adds a first container, and /gate adds a scheduling gate.

Usage: webhook.py CERTIFICATE KEY. It prints its loopback port, and ends with its standard input.
"""

import base64
import json
import ssl
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread
from typing import Any


def patch_of(path: str, request: dict[str, Any]) -> list[dict[str, object]]:
    """The sidecar is idle, and has the image and the security context of the main container."""
    pod = request["object"]
    if not any(it["kind"] == "StatefulSet" for it in pod["metadata"].get("ownerReferences", [])):
        return []
    if path.startswith("/gate"):
        return [] if request["dryRun"] else [{"op": "add", "path": "/spec/schedulingGates", "value": [{"name": "campaign.example/late"}]}]
    main = pod["spec"]["containers"][0]
    sidecar = {
        **{key: main[key] for key in ("image", "securityContext")},
        "name": "injected",
        "command": ["sh", "-c", "trap exit TERM; sleep 1000000 & wait"],
        "resources": {"requests": {"cpu": "10m", "memory": "16Mi"}, "limits": {"memory": "32Mi"}},
    }
    return [{"op": "add", "path": "/spec/containers/0", "value": sidecar}]


class Admission(BaseHTTPRequestHandler):
    """Responds to AdmissionReviews."""

    def do_POST(self) -> None:
        """Admits a pod with the patch."""
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["request"]
        patch = base64.b64encode(json.dumps(patch_of(self.path, request)).encode()).decode()
        response = {"uid": request["uid"], "allowed": True, "patchType": "JSONPatch", "patch": patch}
        body = json.dumps({"apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview", "response": response}).encode()
        self.send_response_only(200)
        for name, value in (("Content-Type", "application/json"), ("Content-Length", len(body))):
            self.send_header(name, str(value))
        self.end_headers()
        self.wfile.write(body)


def main(certificate: str, key: str) -> None:
    """Serves until standard input ends."""
    tls, server = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH), ThreadingHTTPServer(("127.0.0.1", 0), Admission)
    tls.load_cert_chain(certificate, key)
    server.socket = tls.wrap_socket(server.socket, server_side=True)
    Thread(target=server.serve_forever, daemon=True).start()
    print(server.server_port, flush=True)
    sys.stdin.read()


if __name__ == "__main__":
    main(*sys.argv[1:])
