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


class Imports(unittest.TestCase):
    def test_there_is_an_order(self):
        edges = list(imports())
        for unit in (lambda module: module, lambda module: module.partition(".")[0]):
            graph = defaultdict(set)
            for importer, imported in edges:
                graph[unit(importer)] |= {unit(imported)} - {unit(importer)}
            order = list(TopologicalSorter(graph).static_order())
            self.assertLess(order.index(unit("scenarios.bed")), order.index(unit("publication.registry")))
