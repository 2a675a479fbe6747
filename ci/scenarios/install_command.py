"""`midships install` as a new user runs it, and the kubeconfigs that the plugin shares with kubectl."""

from __future__ import annotations

import os
import re
import shlex
import tempfile
import uuid
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from .bed import CACHE, TESTBED, command_result, output, program
from .kubernetes import lives
from .trial import Trial, scenario

LOAD = shlex.quote(f'{shlex.quote(str(TESTBED))} node "$NODE" ctr --namespace k8s.io images import -')


@dataclass
class NewUser:
    """A home directory with Helm, kubectl and a kubeconfig, and an unused path in the registry. midships goes into its bin/."""

    trial: Trial
    home: Path
    registry: str

    def use_helm(self, major: int) -> None:
        """Makes `helm` that version."""
        (self.home / "tools/helm").unlink(missing_ok=True)
        (self.home / "tools/helm").symlink_to(self.trial.bed.testbed("program", f"helm{major}").strip())

    def run(self, line: str, code: int = 0) -> str:
        """Runs a shell command, checks its exit code, and returns all that it printed."""
        own = {"HOME": self.home, "PATH": f"{self.home}/tools:{os.environ['PATH']}", "MIDSHIPS_CACHE": CACHE}
        own |= {name: os.environ[name] for name in ("MIDSHIPS_STATE", "PYENV_ROOT") if name in os.environ}
        shell = ["env", "-i", *(f"{name}={value}" for name, value in own.items()), "bash", "-ec", f"exec 2>&1\n{line}"]
        result = command_result(self.trial.bed.net(*shell), cwd=self.home)
        self.trial.equal(result.returncode, code, f"exit code of `{line}`, which said:\n{result.stdout}{result.stderr}\n")
        return result.stdout

    def expect(self, line: str, code: int, *phrases: str) -> str:
        """Like `run`, and checks what the command says."""
        said = self.run(line, code)
        for phrase in phrases:
            self.trial.check(phrase in said, f"`{line}` did not say {phrase!r}:\n{said}")
        return said

    def install(self, namespace: str, *, has_registry: bool) -> str:
        """The one command. The test bed is no cluster that midships recognizes, and has the server images only in its own registry."""
        way = f"--registry oci://{self.registry} --plain-http" if has_registry else f"--load-command {LOAD}"
        return f"bin/midships install cache redis -n {namespace} --set imageRegistry={self.trial.bed.mirror} {way}"

    def redis(self, namespace: str, command: str) -> str:
        """The reply of the release `cache`."""
        return self.run(f"kubectl exec -n {namespace} cache-redis-server-0 -c server -- sh /scripts/cli.sh {command}").strip()

    def state(self, namespace: str) -> object:
        """What a command that changes nothing leaves as it is."""
        servers = self.trial.bed.api.list("pods", namespace, "midships/component=server")
        self.trial.equal(len(servers), 1, "the number of servers")
        return self.run(f"helm history cache -n {namespace}"), lives(servers)


@contextmanager
def new_user(trial: Trial) -> Iterator[NewUser]:
    """A user who has never run midships."""
    bed = trial.bed
    bed.images("redis:7.0")
    with tempfile.TemporaryDirectory(prefix="midships-user-") as directory:
        user = NewUser(trial, Path(directory), f"{bed.registry}/user-{uuid.uuid4().hex[:8]}")
        for name in ("tools", ".kube"):
            (user.home / name).mkdir()
        (user.home / ".kube/config").touch(0o600)
        (user.home / ".kube/config").write_text(output([*bed.kubectl, "config", "view", "--raw", "--flatten"]))
        (user.home / "tools/kubectl").symlink_to(bed.testbed("program", "kubectl").strip())
        user.use_helm(4)
        yield user


def install_twice(user: NewUser, origin: str) -> None:
    """With and without a registry, one command gives a Redis that takes a write, and a second run changes nothing."""
    trial = user.trial
    for has_registry, way in ((True, "with"), (False, "without")):
        with trial.bed.namespace("accept-first-install") as namespace:
            command = user.install(namespace, has_registry=has_registry)
            user.expect(command, 0, "pods ready", f"cache-redis.{namespace}:6379", "export CHARTS=")
            trial.equal(user.redis(namespace, "set greeting hello"), "OK", "the reply to a write")
            before = user.state(namespace)
            again = user.expect(command, 0, "nothing to change", f"cache-redis.{namespace}:6379")
            trial.check("pushing" not in again, f"the second run pushed something:\n{again}")
            trial.equal(user.state(namespace), before, "the revisions and the server after the second run")
            trial.equal(user.redis(namespace, "get greeting"), "hello", "the key after the second run")
            trial.note(f"{origin}, {way} a registry: installed, written to, and unchanged by a second run")


@scenario("install-command", needs_power=True, product="redis")
def install_command(trial: Trial) -> None:
    """With Helm 3 and 4, `midships install` refuses before it changes anything, retries a failed install, and keeps values and data."""
    for major in (3, 4):
        with new_user(trial) as user, trial.bed.namespace("accept-install-command") as namespace:
            user.use_helm(major)
            (user.home / "bin").mkdir()
            for name in ("midships", "midships-hook"):
                (user.home / "bin" / name).symlink_to(program(name))
            check_refusals(user, namespace)
            check_changes(user, namespace, has_registry_first=major == 3)
            trial.note(f"Helm {major}: refusals, a retry and upgrades kept the values and the data")
            if major == 4:
                check_kubeconfigs(user, namespace)


def check_refusals(user: NewUser, namespace: str) -> None:
    """Mistakes and a dry run leave the registry and the cluster empty."""
    command = user.install(namespace, has_registry=True)
    user.expect("bin/midships install cache redis", 1, "--registry", "--load-command")
    user.expect(user.install(f"{namespace}-absent", has_registry=True), 1, "--create-namespace")
    user.expect(f"{command} --set persistence.mdoe=AOF", 1, "nothing was changed", "mdoe")
    user.expect(f"{user.install(f'{namespace}-absent', has_registry=True)} --create-namespace --dry-run", 0, "Would run helm install")
    user.run(f"kubectl get namespace {namespace}-absent", 1)
    user.run(f"helm show chart oci://{user.registry}/redis --plain-http", 1)
    user.trial.equal(user.run(f"kubectl get secrets -n {namespace} -o name"), "", "Helm's records after the refusals")


def check_changes(user: NewUser, namespace: str, *, has_registry_first: bool) -> None:
    """`install` does not change an existing release. The command that it prints does, and keeps what was set before."""
    trial = user.trial
    first, other = (user.install(namespace, has_registry=has_registry_first == is_first) for is_first in (True, False))
    user.expect(f"{first} --set commonLabels.team=shop --timeout 1s", 1, "Helm failed")
    user.expect(first, 0, "trying again")
    trial.equal(user.redis(namespace, "set greeting hello"), "OK", "the reply to a write")
    before = user.state(namespace)
    setting = "--set tuning.maxClients=500"
    user.expect(f"{first} {setting}", 1, "tuning.maxClients", "`midships upgrade cache")
    user.expect(first.replace("cache redis", "cache rabbitmq"), 1, "not the midships chart rabbitmq")
    advised = re.findall(r"`(midships upgrade [^`]* --chart [^`]*)`", user.run(f"{other} 2>&1", 1))
    trial.equal(len(advised), 1, "commands that move to the other hook image")
    trial.equal(user.state(namespace), before, "the revisions and the server after the refusals")
    user.run(f"bin/{advised[0]} {setting}")
    said = user.run(other)
    printed = said[said.index("export CHARTS=") :].strip()
    user.run(f"{printed} --set-string tuning.configuration.hz=20")
    user.expect(other, 0, "nothing to change")
    user.expect(f"helm get values cache -n {namespace}", 0, "team: shop", "maxClients: 500", "hz:")
    trial.equal(user.redis(namespace, "config get maxclients").split(), ["maxclients", "500"], "the setting after the upgrades")
    trial.equal(user.redis(namespace, "get greeting"), "hello", "the key after the upgrades")


def check_kubeconfigs(user: NewUser, namespace: str) -> None:
    """The plugin reaches the API server and the release wherever kubectl does."""
    authority = Path(user.trial.bed.cluster_entry()["certificate-authority"])
    (user.home / "blank").write_text('apiVersion: v1\nkind: Config\ncurrent-context: ""\n')
    user.run(f"""
        openssl req -new -newkey rsa:2048 -nodes -keyout v1.key -subj /O=system:masters/CN=old -out v1.csr
        openssl x509 -req -in v1.csr -CA {authority} -CAkey {authority.with_suffix(".key")} -set_serial 1 -days 1 -out v1.crt
        openssl x509 -in v1.crt -noout -text | grep 'Version: 1'
        cp .kube/config v1
        kubectl --kubeconfig v1 config set-credentials old --client-certificate v1.crt --client-key v1.key
        kubectl --kubeconfig v1 config set-context --current --user old
        cp .kube/config plugin
        jq -n --rawfile c v1.crt --rawfile k v1.key '{{apiVersion: "client.authentication.k8s.io/v1beta1", kind: "ExecCredential",
            status: {{clientCertificateData: $c, clientKeyData: $k, expirationTimestamp: "2999-01-01T00:00:00Z"}}}}' > credential
        kubectl --kubeconfig plugin config set-credentials exec --exec-api-version client.authentication.k8s.io/v1beta1 \\
            --exec-command sh --exec-arg=-c --exec-arg='echo >> runs; cat credential'
        kubectl --kubeconfig plugin config set-context --current --user exec
    """)
    for variable in (
        "KUBECONFIG=deleted:.kube/config",
        "KUBECONFIG=blank:.kube/config",
        "KUBERNETES_SERVICE_HOST=127.0.0.1 KUBERNETES_SERVICE_PORT=1",
        "KUBECONFIG=v1",
        "KUBECONFIG=plugin",
    ):
        user.run(f"{variable} kubectl get pods -n {namespace}; : > runs")
        user.expect(f"{variable} bin/midships-hook redis value cache greeting -n {namespace}", 0, "hello")
    user.trial.equal((user.home / "runs").read_text(), "\n", "one line for each run of the credential plugin")
    user.trial.note("the plugin accepts the kubeconfigs that kubectl accepts")
