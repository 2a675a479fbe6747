"""Unpacks Debian's Prometheus and promtool, or its Alertmanager and amtool. Usage: monitoring.py prometheus|alertmanager DIRECTORY"""

import sys
from pathlib import Path

import debian

if __name__ == "__main__":
    root = Path(sys.argv[2])
    if sys.argv[1] == "prometheus":
        debian.unpack("trixie", root, ["prometheus", "promtool"])
    else:
        # Only sid has version 0.32 or later, which the chat robots need.
        debian.unpack("sid", root, ["prometheus-alertmanager"])
        (root / "usr/bin/alertmanager").symlink_to("prometheus-alertmanager")
