"""Redis without a shell or any other tool, as hardened images have it."""

import shutil
from pathlib import Path

import recipes_redis
from recipes import make

NAMES = ["redis-bare:7.0"]


def build_redis(work: Path, version: str) -> Path:
    """The files of `redis:VERSION`, of whose programs only Redis's own are left."""
    system, programs = make(work / "system"), make(work / "programs")
    recipes_redis.unpack(system, "redis", version)
    for name in recipes_redis.PROGRAMS:
        shutil.copy(system / f"usr/bin/redis-{name}", programs)
    for directory in (system / name for name in ("bin", "sbin", "usr/bin", "usr/sbin", "usr/libexec", "usr/local/bin")):
        if directory.is_dir() and not directory.is_symlink():
            shutil.rmtree(directory)
    programs.rename(system / "usr/local/bin")
    return Path(recipes_redis.packed(work, system, "redis", version))


RECIPES = {"redis-bare": build_redis}
