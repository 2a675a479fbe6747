"""Images of the Redis and Valkey versions that no Debian release has, from conda-forge. The packages lack Redis 8's modules."""

import shutil
from pathlib import Path

from places import BedError, run
from recipes import add_libraries, make, unpack_system
from recipes_redis import PROGRAMS, packed

PACKAGES = {"7.2": "7.2.11", "7.4": "7.4.7", "8.6": "8.6.2", "8.8": "8.8.0"}
VALKEY_PACKAGES = {"9.0": "9.0.3"}
NAMES = [*(f"redis:{version}" for version in PACKAGES), *(f"valkey:{version}" for version in VALKEY_PACKAGES)]


def build_redis(work: Path, version: str) -> Path:
    """Installs one version and copies its programs to where the official image has them."""
    family, packages = ("valkey", VALKEY_PACKAGES) if version in VALKEY_PACKAGES else ("redis", PACKAGES)
    if not shutil.which("micromamba"):
        raise BedError(f"the image {family}:{version} is built from conda-forge; install micromamba")
    prefix = work / "prefix"
    run(["micromamba", "create", "-y", "-q", "-p", prefix, "-c", "conda-forge", f"{family}-server={packages[version]}"])
    system = make(work / "system")
    unpack_system("bookworm", system)
    for program in PROGRAMS:
        source = prefix / f"bin/{family}-{program}"
        shutil.copy(source, make(system / "usr/local/bin"), follow_symlinks=False)
        # The programs find the package's libraries in ../lib.
        for word in run(["ldd", source]).split():
            if word.startswith(f"{prefix}/"):
                shutil.copy(word, make(system / "usr/local/lib"))
    add_libraries(system)
    return Path(packed(work, system, family, version))
