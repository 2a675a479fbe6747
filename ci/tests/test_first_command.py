"""bin/midships and ci/try, with scripts in place of Cargo, Helm and kubectl."""

import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PROGRAMS = ["basename", "dirname", "readlink", "sed", "head", "sort", "grep", "bash"]
CARGO = """[ "$1" != --version ] || exec echo cargo 1.95.0
echo "$*" >> "$HOME/built"
"""
KUBECTL = """case "$*" in
  *current-context) [ -n "$CONTEXT" ] || { echo 'current-context is not set' >&2; exit 1; } ;;
  *--context=down*version*) echo 'connection refused' >&2; exit 1 ;;
esac"""


class FirstCommand(unittest.TestCase):
    """Nothing compiles before its prerequisites are checked, and only what the command needs."""

    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in PROGRAMS:
            (self.home / name).symlink_to(shutil.which(name))
        (self.home / "python3").symlink_to(sys.executable)
        for name, text in {"cargo": CARGO, "rustc": "echo cpu", "cc": "", "npm": "", "id": "echo 1000", "kubectl": KUBECTL}.items():
            self.script(name, text)
        self.script("helm", "echo v3.14.0+g1")
        self.script("cpu/debug/midships", 'echo "ran $*"')

    def script(self, name, text):
        (self.home / name).parent.mkdir(parents=True, exist_ok=True)
        (self.home / name).write_text(f"#!/bin/sh\n{text}\n")
        (self.home / name).chmod(0o755)

    def run_command(self, line, **variables):
        built = self.home / "built"
        built.write_text("")
        environment = {**dict.fromkeys(["PATH", "HOME", "CARGO_TARGET_DIR"], os.fspath(self.home)), "CONTEXT": "lab", **variables}
        result = subprocess.run(line.split(), cwd=ROOT, env=environment, capture_output=True, text=True, check=False, timeout=30)
        return result.stdout + result.stderr, built.read_text().removeprefix("build --locked --profile ").strip()

    def refuses(self, line, phrase, **variables):
        said, built = self.run_command(line, **variables)
        self.assertIn(phrase, said)
        self.assertEqual(built, "")

    def test_install_checks_before_it_builds(self):
        install = "bin/midships install cache redis"
        self.refuses(install, "no cluster is selected", CONTEXT="")
        self.refuses(f"{install} --kube-context down", "connection refused", CONTEXT="")
        self.refuses(install, "connection refused", HELM_KUBECONTEXT="down")
        self.refuses(f"{install} --kubeconfig=absent.yaml", "absent.yaml does not exist")
        self.script("kubectl", "echo 'error: context \"typo\" does not exist'; exit 1")
        self.refuses(f"{install} --kube-context typo", 'there is no context "typo"')
        self.script("helm", "echo v3.9.4+g1")
        self.refuses(install, "Helm 3.14 or later")
        for name in ("kubectl", "helm", "cc", "cargo"):
            (self.home / name).unlink()
            self.refuses(install, f"{name} was not found")

    def test_only_commands_that_need_the_hook_build_it(self):
        both = "tools --package=midships-cli --package=midships-hook"
        for arguments, expected in {
            "midships": "dev --package=midships-cli",
            "midships generate": "dev --package=midships-cli",
            "midships install --help": "dev --package=midships-cli",
            "midships publish oci://r": "dev --package=midships-cli",
            "midships publish oci://r --with-images": both,
            "midships install cache redis": both,
            "midships form redis": "dev --package=midships-cli --package=midships-console",
            "kubectl-midships doctor cache": "tools --package=midships-hook",
            "midships doctor cache": "tools --package=midships-hook",
        }.items():
            self.assertEqual(self.run_command(f"bin/{arguments}")[1], expected, arguments)

    def test_a_development_hook_is_reused_until_it_goes_to_a_registry(self):
        self.script("cpu/debug/midships-hook", "")
        for arguments, profile in {
            "midships install cache redis": "dev",
            "kubectl-midships doctor cache": "dev",
            "midships install cache redis --registry=oci://r": "tools",
            "midships publish oci://r --with-images": "tools",
        }.items():
            self.assertEqual(self.run_command(f"bin/{arguments}")[1].split()[0], profile, arguments)
        self.script("cpu/tools/midships-hook", "")
        self.assertEqual(self.run_command("bin/midships install cache redis")[1].split()[0], "tools")

    def test_try_generates_where_no_cluster_boots(self):
        said, built = self.run_command("ci/try", KUBECONFIG="/elsewhere")
        self.assertEqual(built, "dev --package=midships-cli")
        self.assertRegex(said, r"(?s)^The local cluster cannot boot here: .*ran generate.*skipped +the RocketMQ install.*bin/midships form")
