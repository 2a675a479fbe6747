"""Builds the applications in examples/ with their usual tools, and returns the command that runs each."""

from __future__ import annotations

import os
from functools import cache
from pathlib import Path

from .bed import CACHE, ROOT, output
from .programs import python_programs

EXAMPLES = ROOT / "examples"
# Many JVMs share a small machine, and none of them is busy.
SMALL_JVM = ("-Xmx160m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1")
WARNINGS = ("showWarnings", "showDeprecation", "failOnWarning")
MAVEN_COMPILE = ("mvn", "-B", "-q", *(f"-Dmaven.compiler.{flag}" for flag in WARNINGS), "compile")


@cache
def java(directory: str) -> tuple[str, ...]:
    """Compiles a Maven project, with warnings as errors. The command lacks only the main class."""
    project = EXAMPLES / directory
    output([*MAVEN_COMPILE, "dependency:build-classpath", "-Dmdep.outputFile=target/classpath"], cwd=project)
    return ("java", *SMALL_JVM, "-cp", f"{project}/target/classes:{(project / 'target/classpath').read_text()}")


@cache
def go(directory: str) -> tuple[str, ...]:
    """Builds a Go module."""
    built = CACHE / "examples" / directory
    output(["go", "build", "-o", built, "."], cwd=EXAMPLES / directory, env={**os.environ, "CGO_ENABLED": "0"})
    return (str(built),)


@cache
def node(script: str) -> tuple[str, ...]:
    """Installs the packages of a script."""
    output([ROOT / "hooks/console/page/install-packages", (EXAMPLES / script).parent])
    return ("node", str(EXAMPLES / script))


def python(directory: str) -> Path:
    """Installs a directory's requirements.txt, and returns the directory with `python` and the packages' programs."""
    return python_programs(EXAMPLES / directory / "requirements.txt")
