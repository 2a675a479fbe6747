"""Finds import cycles between the files of a Rust crate, without compiling it.

A file depends on every file that it names in a `use` declaration or a path, and on the origin of each re-export that it uses.
Declaring or re-exporting a child module is not a dependency. Method calls are not resolved.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from graphlib import CycleError, TopologicalSorter
from pathlib import Path

RustPath = tuple[str, ...]
COMMENT_OR_LITERAL = re.compile(r"""//[^\n]*|/\*.*?\*/|\bb?r(#*)".*?"\1|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])'""", re.DOTALL)
TOKEN = re.compile(
    r"(?P<public>\bpub(?:\([^)]*\))?\s+)?(?:\buse\s(?P<tree>[^;]+);|\bmod\s+(?P<inline>\w+)\s*\{)"
    r"|\bpub\([^)]*\)|\bmod\s+\w+;|\.\.|\.\w+|(?P<path>\w+(?:::\w+)*)|[{}]"
)


@dataclass
class Module:
    """The paths in one file, each relative to the crate root."""

    file: str
    used: set[RustPath] = field(default_factory=set)
    imported: dict[str, RustPath] = field(default_factory=dict)


def leaves(tree: str) -> Iterator[tuple[str, RustPath]]:
    """The name and path of each import of a `use` declaration."""
    prefixes: list[RustPath] = [()]
    for text, delimiter in re.findall(r"([^{},]*)([{},]|$)", tree):
        written, _, alias = text.partition(" as ")
        path = (*prefixes[-1], *re.findall(r"\w+|\*", written))
        if delimiter == "{":
            prefixes.append(path)
        elif written.strip():
            path = path[:-1] if path[-1] == "self" else path
            yield alias.strip() or path[-1], path
        if delimiter == "}":
            prefixes.pop()


def absolute(scope: RustPath, path: RustPath) -> RustPath:
    """A path that is written in the module `scope`, relative to the crate root."""
    for name in path:
        scope = {"crate": (), "super": scope[:-1], "self": scope}.get(name, (*scope, name))
    return scope


def parse(file: str, own: RustPath, source: str) -> Module:
    """Collects the paths in the source of the module `own`, including its inline modules."""
    module, scopes, names = Module(file), [own], set()
    for token in TOKEN.finditer(COMMENT_OR_LITERAL.sub(" ", source)):
        scope = scopes[-1]
        if token["tree"]:
            for name, written in leaves(token["tree"]):
                path = absolute(scope, written)
                if scope == own:
                    module.imported[name] = path
                if not token["public"] or path[: len(own)] != own or name == "*":
                    module.used.add(path)
        elif token["inline"]:
            scopes.append((*scope, token["inline"]))
        elif token[0] == "{":
            scopes.append(scope)
        elif token[0] == "}":
            scopes.pop()
        elif token["path"] and "::" in token["path"]:
            module.used.add(absolute(scope, tuple(token["path"].split("::"))))
        else:
            names.add(token[0])
    module.used |= {path for name, path in module.imported.items() if name in names}
    return module


def files_on(path: RustPath, modules: dict[RustPath, Module]) -> Iterator[str]:
    """The file that a path names, followed by the files from which the item is re-exported."""
    followed = set()
    while True:
        length = max(length for length in range(len(path) + 1) if path[:length] in modules)
        module, rest = modules[path[:length]], path[length:]
        yield module.file
        if not rest or rest[0] not in module.imported or (module.file, rest[0]) in followed:
            return
        followed.add((module.file, rest[0]))
        path = module.imported[rest[0]] + rest[1:]


def dependencies(sources: Path) -> dict[str, set[str]]:
    """For each file in a library's `src` directory, the other files that it depends on."""
    modules: dict[RustPath, Module] = {}
    for file in sorted(sources.rglob("*.rs")):
        name = file.relative_to(sources)
        own = name.parent.parts if name.stem in ("lib", "main", "mod") else name.with_suffix("").parts
        # If both exist, `lib.rs` sorts first and is the root, and `main.rs` is a separate crate.
        modules.setdefault(own, parse(str(name), own, file.read_text()))
    return {module.file: {file for path in module.used for file in files_on(path, modules)} - {module.file} for module in modules.values()}


def find_cycle(sources: Path) -> list[str]:
    """One cycle, in which each file imports the next, or an empty list."""
    try:
        TopologicalSorter({file: sorted(used) for file, used in dependencies(sources).items()}).prepare()
    except CycleError as error:
        return list(reversed(error.args[1]))
    return []
