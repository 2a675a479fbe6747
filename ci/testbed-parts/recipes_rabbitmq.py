"""RabbitMQ images, built from Debian and conda-forge packages.

They follow the official image's layout: the server in /opt/rabbitmq, data in /var/lib/rabbitmq, UID 999, the same environment
variables and the same default settings in /etc/rabbitmq/conf.d.
"""

import re
import shutil
from pathlib import Path

from layout import pack
from places import BedError, run
from recipes import SEARCH_PATH, make, unpack_system

# Keyed by image tag, which is the release series.
CONDA_VERSIONS = {"3.13": "3.13.7", "4.1": "4.1.3", "4.2": "4.2.5"}
DEBIAN_SUITES = {"4.0": "trixie", "4.3": "sid"}
SERIES = sorted([*CONDA_VERSIONS, *DEBIAN_SUITES])
USER = 999
DATA = "/var/lib/rabbitmq"
UNUSED = [
    *(f"usr/share/{name}" for name in ("doc", "man", "locale", "info", "lintian", "perl*", "i18n")),
    *(f"opt/erlang/{name}" for name in ("include", "man", "share", "conda-meta", "lib/perl5", "lib/erlang/lib/*/src")),
    "usr/lib/python3*",
]
TLS_SETTINGS = ["CACERTFILE", "CERTFILE", "DEPTH", "FAIL_IF_NO_PEER_CERT", "KEYFILE", "VERIFY"]
DEPRECATED = ["DEFAULT_PASS_FILE", "DEFAULT_USER_FILE", "VM_MEMORY_HIGH_WATERMARK"]
DEPRECATED += [f"{listener}SSL_{setting}" for listener in ("", "MANAGEMENT_") for setting in TLS_SETTINGS]
ENTRYPOINT = f"""#!/bin/bash
for name in {" ".join(f"RABBITMQ_{name}" for name in DEPRECATED)}; do
  [ -z "${{!name:-}}" ] || {{ echo "error: $name is set but deprecated" >&2; exit 1; }}
done
exec "$@"
"""
FILES = {
    "etc/rabbitmq/conf.d/10-defaults.conf": "loopback_users.guest = false\nlog.console = true\n",
    "etc/rabbitmq/conf.d/20-management_agent.disable_metrics_collector.conf": "management_agent.disable_metrics_collector = true\n",
    "etc/rabbitmq/enabled_plugins": "[rabbitmq_prometheus].\n",
    # For a non-root user, the official entrypoint only rejects deprecated variables before it runs its arguments.
    "usr/local/bin/docker-entrypoint.sh": ENTRYPOINT,
}


def install_from_debian(root: Path, series: str) -> str:
    """Unpacks Debian's server and Erlang, and returns the server's version."""
    suite = DEBIAN_SUITES[series]
    version = str(unpack_system(suite, root, ["rabbitmq-server"])["rabbitmq-server"]).partition("-")[0]
    if not version.startswith(f"{series}."):
        raise BedError(f"Debian {suite} has RabbitMQ {version}, not {series}")
    [home] = (root / "usr/lib/rabbitmq/lib").glob("rabbitmq_server-*")
    home.rename(make(root / "opt") / "rabbitmq")
    shutil.rmtree(root / "etc/rabbitmq", ignore_errors=True)
    return version


def install_from_conda(root: Path, series: str) -> str:
    """Installs conda-forge's server and Erlang on a minimal Debian, and returns the server's version."""
    if not shutil.which("micromamba"):
        raise BedError(f"building the RabbitMQ {series} image requires micromamba")
    version, prefix = CONDA_VERSIONS[series], root / "opt/erlang"
    unpack_system("trixie", root)
    options = ["-y", "-q", "--always-copy", "-p", prefix, "--relocate-prefix", "/opt/erlang", "-c", "conda-forge"]
    run(["micromamba", "create", *options, f"rabbitmq-server={version}"])
    (prefix / "lib/rabbitmq").rename(root / "opt/rabbitmq")
    return version


def link_identical_tools(directory: Path) -> None:
    """Replaces the copies of the CLI escript with hard links, which saves 40 MB per image."""
    original = directory / "rabbitmqctl"
    for tool in list(directory.iterdir()):
        if tool != original and tool.read_bytes() == original.read_bytes():
            tool.unlink()
            tool.hardlink_to(original)


def build_rabbitmq(work: Path, series: str) -> Path:
    """Builds the image of one release series."""
    root = make(work / "system")
    version = (install_from_debian if series in DEBIAN_SUITES else install_from_conda)(root, series)
    for pattern in UNUSED:
        for directory in list(root.glob(pattern)):
            shutil.rmtree(directory, ignore_errors=True)
    link_identical_tools(root / "opt/rabbitmq/escript")
    defaults = root / "opt/rabbitmq/sbin/rabbitmq-defaults"
    defaults.write_text(re.sub(r"(?m)^SYS_PREFIX=.*$", "SYS_PREFIX=", defaults.read_text()))
    for name, content in FILES.items():
        make((root / name).parent)
        (root / name).write_text(content)
    (root / "usr/local/bin/docker-entrypoint.sh").chmod(0o755)
    for name in (DATA[1:], "etc/rabbitmq", "etc/rabbitmq/conf.d", "var/log/rabbitmq"):
        make(root / name).chmod(0o1777)
    for name, line in (("passwd", f"rabbitmq:x:{USER}:{USER}::{DATA}:/bin/sh"), ("group", f"rabbitmq:x:{USER}:")):
        with (root / "etc" / name).open("a") as file:
            print(line, file=file)
    environment = [
        f"PATH=/opt/rabbitmq/sbin:/opt/erlang/bin:{SEARCH_PATH}", f"HOME={DATA}", f"RABBITMQ_DATA_DIR={DATA}",
        f"RABBITMQ_VERSION={version}", "RABBITMQ_HOME=/opt/rabbitmq", "RUNNING_UNDER_SYSTEMD=true", "LANG=C.UTF-8", "LC_ALL=C.UTF-8",
    ]
    return Path(pack(work, [root], {"Env": environment, "Entrypoint": ["docker-entrypoint.sh"], "Cmd": ["rabbitmq-server"]}))


RECIPES = {"rabbitmq": build_rabbitmq}
