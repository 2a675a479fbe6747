"""From an empty directory to a running release: the archive, `cargo install`, krew and the public release."""

from __future__ import annotations

import gzip
import json
import os
import socket
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from .bed import CI, ROOT, VERSION, command_result, output
from .install_command import NewUser, install_twice, new_user
from .programs import go_program, oras
from .thorough import ends_well
from .trial import Trial, scenario, until

KREW = "sigs.k8s.io/krew/cmd/krew@v0.4.3"
KEYS = ROOT / "src/publish/tests/keys"
REPOSITORY = "https://git.example.org/example/midships"


def release_variables() -> dict[str, str]:
    """What the release workflow sets, with the key of the tests."""
    keys = {"COSIGN_PRIVATE_KEY": (KEYS / "cosign.key").read_text(), "COSIGN_PUBLIC_KEY": (KEYS / "cosign.pub").read_text()}
    names = {"GITHUB_SERVER_URL": "https://git.example.org", "GITHUB_REPOSITORY": "example/midships", "GITHUB_TOKEN": ""}
    return {**os.environ, **keys, **names, "COSIGN_PASSWORD": "pass word"}


@contextmanager
def built_release(trial: Trial) -> Iterator[Path]:
    """A directory with the files of a release. MIDSHIPS_BINARIES names the output of ci/release-build, to use instead of a build."""
    with tempfile.TemporaryDirectory(prefix="midships-dist-") as directory:
        binaries = os.environ.get("MIDSHIPS_BINARIES")
        ends_well(trial, CI / "release", *(["--from", binaries] if binaries else []), directory)
        output([CI / "release-publish", "assets", directory], env=release_variables())
        output(["sha256sum", "--check", "SHA256SUMS"], cwd=directory)
        yield Path(directory)


@scenario("first-install", needs_power=True, alone=True, product="redis")
def first_install(trial: Trial) -> None:
    """From the archive and from `cargo install --git`, one command gives a Redis, with and without a registry. krew installs the plugin."""
    own = f"midships-{VERSION}-{os.uname().machine}-unknown-linux-gnu.tar.gz"
    with built_release(trial) as dist, new_user(trial) as user:
        output(["tar", "--extract", "--strip-components=1", "--file", dist / own], cwd=user.home)
        for name in ("midships", "midships-hook", "midships-console"):
            output(["bash", "-c", f". completions/{name}.bash && complete -p {name}"], cwd=user.home)
            trial.figure(f"{name} bytes", (user.home / "bin" / name).stat().st_size)
        trial.figure("midships-pod bytes", (user.home / "bin/midships-pod").stat().st_size)
        trial.check((user.home / "docs/quickstart.md").exists(), "the archive has no manual")
        trial.check("docker.io/library/redis:7.2." in (user.home / "images/servers.txt").read_text(), "the archive lists no Redis image")
        check_page(trial, user.home)
        check_plugin(trial, user.home)
        install_twice(user, "archive")
        with new_user(trial) as other:
            check_krew(other, dist / "midships.yaml", dist / f"kubectl-{own}")
    with new_user(trial) as user:
        install = ["cargo", "install", "--locked", "--git", ROOT.as_uri(), "--root", user.home, "--target-dir", "target"]
        profile = ["--debug"] if os.environ.get("MIDSHIPS_PROFILE") == "debug" else []
        ends_well(trial, "env", "--chdir", user.home, *install, *profile, "midships-cli", "midships-hook", "midships-console")
        check_page(trial, user.home)
        install_twice(user, "cargo")


def check_krew(user: NewUser, manifest: Path, archive: Path) -> None:
    """krew installs the plugin, and kubectl runs it against the cluster."""
    user.run(f"KREW_NO_UPGRADE_CHECK=1 {go_program(KREW)} install --manifest {manifest} --archive {archive}")
    said = user.run('export PATH="$HOME/.krew/bin:$PATH"; kubectl midships --help && kubectl midships releases --quick')
    user.trial.check("Usage: kubectl midships" in said, f"the plugin's help: {said}")
    user.trial.note("krew installed the plugin, and kubectl runs it")


@scenario("public-release", needs_power=True, alone=True, product="redis")
def public_release(trial: Trial) -> None:
    """The release scripts push signed images and charts with Artifact Hub metadata, twice, and plain Helm installs from there."""
    bed = trial.bed
    bed.testbed("build", "cosign")
    client, cosign = oras(), bed.testbed("program", "cosign").strip()
    with built_release(trial) as dist, new_user(trial) as user, bed.namespace("accept-public-release") as namespace:
        push = bed.net(CI / "release-publish", "push", dist, "--registry", user.registry, "--plain-http")
        for expected in ("created", "unchanged"):
            lines = output(push, env=release_variables()).splitlines()
            trial.equal({line.split()[0] for line in lines}, {expected, "pushed"}, "the outcomes of a push")
        for name in ("hook", "console", "redis"):
            flags = f"--key {dist}/cosign.pub --insecure-ignore-tlog --allow-http-registry"
            user.run(f"{cosign} verify {flags} {user.registry}/{name}:{VERSION}")
        index = json.loads(user.run(f"{client} manifest fetch --plain-http {user.registry}/hook:{VERSION}"))
        trial.equal(len(index.get("manifests", [index])), len(list(dist.glob("midships-*-linux-*"))), "architectures of the hook image")
        user.run(f"{client} pull --plain-http {user.registry}/redis:artifacthub.io")
        trial.equal(json.loads((user.home / "artifacthub-repo.yml").read_text()), {"owners": [{"name": "example"}]}, "the metadata")
        chart = f"oci://{user.registry}/redis --version {VERSION} --plain-http"
        trial.check(f"home: {REPOSITORY}" in user.run(f"helm show chart {chart}"), "the chart does not link to its repository")
        user.run(f"helm install cache {chart} -n {namespace} --set imageRegistry={bed.mirror} --timeout 5m")
        trial.equal(user.redis(namespace, "set greeting hello"), "OK", "the reply to a write")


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
    rendered = output([*helm, "template", "shop", *home.glob("charts/redis-[0-9]*.tgz"), *renderer], env=environment)
    trial.check("from-the-archive" in rendered, "the post-renderer did not add its label")
