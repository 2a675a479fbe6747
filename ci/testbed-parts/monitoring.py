"""Unpacks Debian's Prometheus, promtool, Alertmanager and amtool into the directory given as the argument."""

import sys
from pathlib import Path

import debian

if __name__ == "__main__":
    root = Path(sys.argv[1])
    debian.unpack("trixie", root, ["prometheus", "promtool", "prometheus-alertmanager"])
    (root / "usr/bin/alertmanager").symlink_to("prometheus-alertmanager")
