"""Synthetic Redis data, as the commands that write it. Values are hexadecimal, so they compress to about half."""

from __future__ import annotations

import binascii
import random
from collections import defaultdict
from collections.abc import Callable, Iterator
from dataclasses import dataclass

SLOTS = 16_384
STRINGS, HASHES, SORTED_SETS = 600_000, 200_000, 2_000
Command = list[bytes]


@dataclass(frozen=True)
class Dataset:
    """Commands whose second word is a key, and the number of keys that they create."""

    title: str
    keys: int
    commands: Callable[[random.Random], Iterator[Command]]


def slot_of(key: bytes) -> int:
    """The slot of a key without a hash tag."""
    return binascii.crc_hqx(key, 0) % SLOTS


def text(generator: random.Random, length: int) -> bytes:
    """Random hexadecimal digits."""
    return binascii.hexlify(generator.randbytes(length // 2))


def strings(generator: random.Random) -> Iterator[Command]:
    """One SET per key."""
    for number in range(STRINGS):
        yield [b"SET", b"key:%09d" % number, text(generator, 500)]


def grouped_strings(generator: random.Random) -> Iterator[Command]:
    """The same keys with one MSET per slot, which is the cheapest input for a cluster."""
    slots: dict[int, Command] = defaultdict(lambda: [b"MSET"])
    for _, key, value in strings(generator):
        slots[slot_of(key)] += [key, value]
    yield from slots.values()


def fields(generator: random.Random, numbers: range) -> Command:
    """Hash fields with 50-byte values."""
    return [word for number in numbers for word in (b"field:%d" % number, text(generator, 50))]


def hashes(generator: random.Random) -> Iterator[Command]:
    """One HSET per key."""
    for number in range(HASHES):
        yield [b"HSET", b"hash:%09d" % number, *fields(generator, range(10))]


def sorted_sets(generator: random.Random) -> Iterator[Command]:
    """One ZADD per key."""
    for number in range(SORTED_SETS):
        members = (word for _ in range(1_000) for word in (b"%d" % generator.getrandbits(30), text(generator, 20)))
        yield [b"ZADD", b"ranking:%09d" % number, *members]


def large_hash(generator: random.Random) -> Iterator[Command]:
    """One HSET per 500 fields."""
    for start in range(0, 2_000_000, 500):
        yield [b"HSET", b"large", *fields(generator, range(start, start + 500))]


DATASETS = [
    Dataset(f"{STRINGS:,} strings of 500 bytes", STRINGS, strings),
    Dataset("The same, piped as one MSET per slot", STRINGS, grouped_strings),
    Dataset(f"{HASHES:,} hashes of 10 fields", HASHES, hashes),
    Dataset(f"{SORTED_SETS:,} sorted sets of 1,000 members", SORTED_SETS, sorted_sets),
    Dataset("One hash of 2,000,000 fields", 1, large_hash),
]
