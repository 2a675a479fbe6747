"""The programs that the bed is made of, installed from conda-forge or built from their pinned Go modules, and kept in the cache."""

import os
import shutil
import subprocess
import time
from pathlib import Path

from places import CACHE, COSIGN, HELM3, HELM4, KUBERNETES, OLDEST, PARTS, PREBUILT, BedError, fingerprint, lock, say

KUBERNETES_COMMANDS = ["kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubelet", "kube-proxy", "kubectl"]
VERSION_PACKAGE = "k8s.io/component-base/version"


class Part:
    """A group of programs that one command builds, in a folder below the part's own if one is named."""

    def __init__(self, name, title, duration, programs, command, inputs, folder=""):
        self.name, self.title, self.duration, self.programs, self.command = name, title, duration, programs, command
        self.directory = CACHE / "programs" / f"{name}-{fingerprint(*command, *inputs)}"
        self.folder = folder

    def path(self, program_name):
        """Where a program of this part is once it is built."""
        return self.directory / self.folder / program_name

    def complete(self):
        """Whether the cache has every program of this part."""
        return all(self.path(program).exists() for program in self.programs)

    def build(self):
        """Builds the programs beside their place and moves them there together, so that the cache never has half a part."""
        if not shutil.which(self.command[0]):
            raise BedError(f"building {self.title} needs `{self.command[0]}`; install it, or install micromamba to use prebuilt programs")
        say(f"building {self.title}, once ({self.duration} on 2 cores)")
        begin = time.monotonic()
        unfinished = self.directory.with_suffix(".unfinished")
        shutil.rmtree(unfinished, ignore_errors=True)
        unfinished.mkdir(parents=True, exist_ok=True)
        command = [word.replace("OUT", f"{unfinished}/") for word in self.command]
        environment = {**os.environ, "CGO_ENABLED": "0"}
        directory = PARTS / self.name if (PARTS / self.name).is_dir() else PARTS
        built = subprocess.run(["nice", *command], cwd=directory, env=environment, stdout=2, check=False)
        if built.returncode != 0:
            raise BedError(f"the build of {self.title} failed; the lines above say why")
        unfinished.rename(self.directory)
        say(f"built {self.title} in {time.monotonic() - begin:.0f} s")


def go_part(name, title, duration, programs, packages, linker_flags):
    """A part that is built from the Go module in the directory NAME."""
    output = f"OUT{programs[0]}" if len(programs) == 1 else "OUT"
    command = ["go", "build", "-buildvcs=false", "-ldflags", f"-s -w {linker_flags}".strip(), "-o", output, *packages]
    return Part(name, title, duration, programs, command, [PARTS / name])


class Prebuilt(Part):
    """A part from a conda-forge package, which falls back to the source build when the package cannot be installed."""

    def __init__(self, name: str, version: str, source: Part, binary: str = "") -> None:
        packages = OLDEST.get(name, [f"{name}={version}"])
        command = ["micromamba", "create", "-y", "-q", "-p", "OUT", "-c", "conda-forge", *packages]
        super().__init__(source.name, packages[0], "a few seconds", source.programs, command, [], "bin")
        self.source, self.binary = source, binary
        self.is_required = name in OLDEST  # the sources are those of another version
        self.wanted = os.environ.get("MIDSHIPS_FROM_SOURCE") != "1"

    def path(self, program_name: str) -> Path:
        """The installed program, or else the one built from source."""
        installed = super().path(self.binary or program_name)
        return installed if self.is_required or (self.wanted and installed.exists()) else self.source.path(program_name)

    def build(self) -> None:
        """Installs the package, or builds from source."""
        if self.is_required:
            super().build()
            return
        if self.wanted and shutil.which("micromamba"):
            try:
                super().build()
                return
            except BedError:
                say(f"cannot install {self.title} from conda-forge; building from source")
        self.source.build()


def kubernetes():
    """Kubernetes, built from source."""
    major, minor, _ = KUBERNETES.split(".")
    stamps = {"gitVersion": f"v{KUBERNETES}", "gitMajor": major, "gitMinor": minor}
    stamp = " ".join(f"-X {VERSION_PACKAGE}.{key}={value}" for key, value in stamps.items())
    packages = [f"k8s.io/kubernetes/cmd/{command}" for command in KUBERNETES_COMMANDS]
    return go_part("kubernetes", f"Kubernetes {KUBERNETES}", "about 9 minutes", KUBERNETES_COMMANDS, packages, stamp)


def parts():
    """Every part, in the order in which they are built."""
    helm = "-X helm.sh/helm/v{0}/internal/version.version=v{1}"
    helm3 = go_part("helm3", f"Helm {HELM3}", "about 2 minutes", ["helm3"], ["helm.sh/helm/v3/cmd/helm"], helm.format(3, HELM3))
    helm4 = go_part("helm4", f"Helm {HELM4}", "about 2 minutes", ["helm4"], ["helm.sh/helm/v4/cmd/helm"], helm.format(4, HELM4))
    return [
        Part("pause", "pause", "a second", ["pause"], ["gcc", "-static", "-O2", "-o", "OUTpause", "pause.c"], [PARTS / "pause.c"]),
        Prebuilt("coredns", PREBUILT["coredns"], go_part("dns", "CoreDNS", "about a minute", ["coredns"], ["."], "")),
        Prebuilt("kubernetes-helm", PREBUILT["helm3"], helm3, "helm"),
        Prebuilt("kubernetes-helm", PREBUILT["helm4"], helm4, "helm"),
        Prebuilt("kubernetes", KUBERNETES, kubernetes()),
    ]


def extras():
    """The parts that the bed runs without; each is built only when a scenario asks for it by name."""
    stamp = f"-X sigs.k8s.io/release-utils/version.gitVersion=v{COSIGN}"
    conda = ["micromamba", "create", "-y", "-q", "-p", "OUT", "-c", "conda-forge"]
    unpack, script = ["python3", "-B", "monitoring.py"], [PARTS / "monitoring.py"]
    return [
        go_part("policy", "the NetworkPolicy controller", "about 2 minutes", ["network-policy"], ["."], ""),
        go_part("cosign", f"cosign {COSIGN}", "about 2 minutes", ["cosign"], ["github.com/sigstore/cosign/v3/cmd/cosign"], stamp),
        go_part("gitops", "Argo CD's sync library", "about 4 minutes", ["gitops"], ["."], ""),
        go_part("cert-manager", "cert-manager's controllers", "about 4 minutes", ["cert-manager"], ["."], ""),
        Part("helmfile", "helmfile", "a few seconds", ["helmfile", "kustomize"], [*conda, "helmfile=1.5.2", "kustomize=5.8.1"], [], "bin"),
        Part("seaweedfs", "SeaweedFS", "a few seconds", ["weed"], [*conda, "seaweedfs=4.18"], [], "bin"),
        Part("minio", "MinIO", "a few seconds", ["minio"], [*conda, "minio-server=2025.01.20.14.49.07"], [], "bin"),
        Part("age", "age", "a few seconds", ["age", "age-keygen"], [*conda, "age=1.3.1"], [], "bin"),
        Part("prometheus", "Prometheus", "half a minute", ["prometheus", "promtool"], [*unpack, "prometheus", "OUT"], script, "usr/bin"),
        Part("alertmanager", "Alertmanager", "15 seconds", ["alertmanager", "amtool"], [*unpack, "alertmanager", "OUT"], script, "usr/bin"),
    ]


def build(names=()):
    """Builds what the cache lacks: everything that the bed is made of, or only the parts with the named programs."""
    with lock(CACHE / "build.lock", "building the test bed's programs"):
        for part in [part_of(name) for name in names] or parts():
            if not part.complete():
                part.build()


def part_of(program_name):
    """The part that a program belongs to."""
    for part in [*parts(), *extras()]:
        if program_name in part.programs:
            return part
    raise BedError(f"the test bed has no program {program_name}")


def program(name):
    """The path of a program; an error tells how to build it when the cache lacks it."""
    part = part_of(name)
    if not part.complete():
        raise BedError(f"{part.title} is not built yet for these pinned versions; run `ci/testbed build {name}`")
    return part.path(name)
