"""Makes a volume look as if everything had happened earlier. As a program: ageing.py SECONDS VOLUME."""

import os
import sys
from pathlib import Path

FOUR_DAYS = 4 * 86_400


def age(volume: Path, seconds: int) -> None:
    """Moves back the time of each file, and the time with which a Redis server's history begins.

    The positions on the history's second line stay, because they must remain equal to those on other volumes.
    """
    times = {path: path.lstat().st_mtime_ns - seconds * 10**9 for path in volume.rglob("*")}
    history = volume / "midships-history"
    first, _, rest = history.read_text().partition("\n") if history.exists() else ("", "", "")
    words = first.split()
    if words and int(words[0]) > seconds + 1:
        history.write_text(" ".join([str(int(words[0]) - seconds), *words[1:]]) + "\n" + rest)
    for path, moment in times.items():
        os.utime(path, ns=(moment, moment), follow_symlinks=False)


if __name__ == "__main__":
    age(Path(sys.argv[2]), int(sys.argv[1]))
