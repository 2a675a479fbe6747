"""Both ways to install midships work in an empty directory, from generate to helm install."""

from __future__ import annotations

import gzip
import os
import re
import socket
import subprocess
import tempfile
from pathlib import Path

from .bed import CI, ROOT, command_result, output, program
from .guide import Guide
from .redis_release import CLUSTER, RedisRelease
from .thorough import ends_well
from .trial import Trial, scenario, until


@scenario("install-with-cargo", needs_power=True, alone=True)
def with_cargo(trial: Trial) -> None:
    """The binaries from `cargo install --git` of the last commit generate, publish and install a chart."""
    with tempfile.TemporaryDirectory(prefix="midships-install-") as directory:
        install = ["cargo", "install", "--locked", "--git", ROOT.as_uri(), "--root", directory, "--target-dir", "target"]
        ends_well(trial, "env", "--chdir", directory, *install, "midships-cli", "midships-hook", "midships-console")
        use(trial, Path(directory))


@scenario("install-from-archive", needs_power=True, alone=True)
def from_archive(trial: Trial) -> None:
    """The release archive matches its checksum, its binaries generate, publish and install a chart, and its Helm plugin runs."""
    with tempfile.TemporaryDirectory(prefix="midships-install-") as directory:
        ends_well(trial, CI / "release", directory)
        output(["sha256sum", "--check", "SHA256SUMS"], cwd=directory)
        home = Path(directory)
        output(["tar", "--extract", "--strip-components=1", "--file", *home.glob("*.tar.gz")], cwd=home)
        for binary in (home / "bin").iterdir():
            output(["bash", "-c", f". completions/{binary.name}.bash && complete -p {binary.name}"], cwd=home)
        use(trial, home)
        check_plugin(trial, home)


def use(trial: Trial, home: Path) -> None:
    """Follows the quickstart with the binaries in home/bin."""
    bed, midships, empty = trial.bed, home / "bin/midships", home / "empty"
    for binary in (home / "bin").iterdir():
        trial.figure(f"{binary.name} bytes", binary.stat().st_size)
    empty.mkdir()
    output([midships, "generate", "--out", "out"], cwd=empty)
    address = f"oci://{bed.registry}/{trial.scenario}"
    images = ["--hook-image", home / "bin/midships-hook", "--console-image", home / "bin/midships-console"]
    output(bed.net(midships, "publish", address, "--force", *bed.plain, *images), cwd=empty)
    with bed.namespace(f"accept-{trial.scenario}") as namespace:
        release = RedisRelease(trial, namespace, "Redis 7.0")
        release.install(chart=[f"{address}/redis", *bed.plain])
        trial.equal(release.cli(release.pod_names()[0], "PING").strip(), "PONG", "the server's reply")
    check_page(trial, home)


def check_page(trial: Trial, home: Path) -> None:
    """The console serves its web page."""
    with socket.create_server(("127.0.0.1", 0)) as free:
        address = f"127.0.0.1:{free.getsockname()[1]}"
    api = ["--api-server", "https://127.0.0.1:1", "--api-server-ca", "/etc/ssl/certs/ca-certificates.crt"]
    with subprocess.Popen([home / "bin/midships-console", "serve", "--listen", address, *api]) as server:
        try:
            until("the console serves its page", lambda: command_result(["curl", "-fsS", f"http://{address}/"]).returncode == 0, 30)
            script = subprocess.check_output(["curl", "-fsS", f"http://{address}/page.js"])
        finally:
            server.kill()
    trial.check(b"createRoot" in gzip.decompress(script), "the console's script is not the bundled page")


def check_plugin(trial: Trial, home: Path) -> None:
    """Helm 4 runs the post-renderer of the archive."""
    helm, environment = trial.bed.helm(4), {**os.environ, "HELM_DATA_HOME": str(home / "helm")}
    output([*helm, "plugin", "install", home / "helm-plugin"], env=environment)
    (home / "policy.yaml").write_text("labels: [{set: {team: from-the-archive}}]\n")
    renderer = ["--post-renderer=midships", f"--post-renderer-args=--policy={home}/policy.yaml"]
    rendered = output([*helm, "template", "shop", home / "empty/out/charts/redis", *renderer], env=environment)
    trial.check("from-the-archive" in rendered, "the post-renderer did not add its label")


@scenario("without-registry", needs_power=True, product="redis")
def without_registry(trial: Trial) -> None:
    """The guide for local clusters works as written: an image archive imported into containerd, and charts from a directory."""
    bed = trial.bed
    with bed.namespace("accept-without-registry") as namespace:
        release = RedisRelease(trial, namespace, "Redis 8.8", "orders", chart_name=CLUSTER)
        bed.images(release.image)
        guide = Guide(release, "without-registry.md", {"--out hook.tar": "--out hook.tar --allow-large-images"})
        for name in ("midships", "midships-hook"):
            (guide.home / name).symlink_to(program(name))
        guide.run("midships image")
        [command] = re.findall(r"`sudo (ctr [^`]+) hook.tar`", (ROOT / "docs/without-registry.md").read_text())
        for node in bed.api.ask("GET", "/api/v1/nodes")["items"]:
            bed.testbed("node", node["metadata"]["name"], *command.split(), guide.home / "hook.tar")
        guide.run("helm install orders")
        trial.check("cluster_state:ok" in release.cli(release.pod_names()[0], "CLUSTER", "INFO"), "the cluster does not serve")
