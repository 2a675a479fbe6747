"""The modules and the packages of ci have no import cycles."""

import ast
import unittest
from collections import defaultdict
from graphlib import TopologicalSorter

from scenarios.bed import CI


def imports():
    for package in CI.glob("*/__init__.py"):
        for file in package.parent.glob("*.py"):
            for node in ast.walk(ast.parse(file.read_text())):
                if isinstance(node, ast.ImportFrom):
                    base = ".".join(filter(None, [file.parent.name * node.level, node.module]))
                    names = [base] if node.module else [f"{base}.{alias.name}" for alias in node.names]
                    yield from ((f"{file.parent.name}.{file.stem}", name) for name in names)


def sibling_imports():
    """Imports between the modules of a directory that is not a package, such as testbed-parts."""
    for file in CI.glob("*/*.py"):
        if not file.with_name("__init__.py").exists():
            for node in ast.walk(ast.parse(file.read_text())):
                names = [alias.name for alias in node.names] if isinstance(node, ast.Import) else []
                names += [node.module] if isinstance(node, ast.ImportFrom) else []
                yield from ((file, sibling) for name in names if (sibling := file.with_name(f"{name}.py")).exists())


class Imports(unittest.TestCase):
    def test_there_is_an_order(self):
        edges = list(imports())
        for unit in (lambda module: module, lambda module: module.partition(".")[0]):
            graph = defaultdict(set)
            for importer, imported in edges:
                graph[unit(importer)] |= {unit(imported)} - {unit(importer)}
            order = list(TopologicalSorter(graph).static_order())
            self.assertLess(order.index(unit("scenarios.bed")), order.index(unit("publication.registry")))

    def test_modules_outside_packages_have_an_order(self):
        sorter = TopologicalSorter()
        for importer, imported in sibling_imports():
            sorter.add(importer, imported)
        order = list(sorter.static_order())
        self.assertLess(order.index(CI / "testbed-parts/images.py"), order.index(CI / "testbed-parts/cluster.py"))
