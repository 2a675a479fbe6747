"""Images of the Redis versions that no Debian release has, from conda-forge. The packages do not include Redis 8's modules."""

import shutil
from pathlib import Path

from places import BedError, run
from recipes import add_libraries, add_userland, make
from recipes_redis import PROGRAMS, packed

PACKAGES = {"7.2": "7.2.11", "7.4": "7.4.7", "8.6": "8.6.2", "8.8": "8.8.0"}
NAMES = [f"redis:{version}" for version in PACKAGES]


def build_redis(work: Path, version: str) -> Path:
    """Installs one version and copies its programs to where the official image has them."""
    if not shutil.which("micromamba"):
        raise BedError(f"the image redis:{version} is built from conda-forge; install micromamba")
    prefix = work / "prefix"
    run(["micromamba", "create", "-y", "-q", "-p", prefix, "-c", "conda-forge", f"redis-server={PACKAGES[version]}"])
    system = make(work / "system")
    add_userland(system)
    for program in PROGRAMS:
        source = prefix / f"bin/redis-{program}"
        shutil.copy(source, make(system / "usr/local/bin"), follow_symlinks=False)
        # The programs find the package's libraries in ../lib.
        for word in run(["ldd", source]).split():
            if word.startswith(f"{prefix}/"):
                shutil.copy(word, make(system / "usr/local/lib"))
    add_libraries(system)
    return Path(packed(work, system, "redis", version))
