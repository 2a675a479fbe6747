"""How a scenario or a script fails."""

import time
from collections.abc import Callable


class Failed(Exception):
    """Something is not as expected. The text says what was expected and what was found."""


def until(what: str, condition: Callable[[], object], seconds: float, every: float = 0.25) -> object:
    """Waits until a condition is true, and returns its result. It fails after the deadline."""
    deadline = time.monotonic() + seconds
    while True:
        result = condition()
        if result:
            return result
        if time.monotonic() > deadline:
            raise Failed(f"{what}: not within {seconds:.0f} s; last seen: {result!r}")
        time.sleep(every)
