"""Parses C++ with libclang, and shows the little of its tree that we need."""

import functools
import re
from typing import Any, Iterator, NamedTuple

from clang import cindex

from scenarios.mutate.mutant import Error

_LIBRARY = "libclang-19.so.1"
_UNIT = "mutate_unit.cc"
_SCOPES = {"NAMESPACE", "CLASS_DECL", "STRUCT_DECL", "CLASS_TEMPLATE"}
_FUNCTIONS = {"FUNCTION_DECL", "FUNCTION_TEMPLATE", "CXX_METHOD", "CONSTRUCTOR",
              "DESTRUCTOR", "CONVERSION_FUNCTION"}
_INTEGERS = {"INT", "UINT", "LONG", "ULONG", "LONGLONG", "ULONGLONG"}


class Source(NamedTuple):
    path: str
    data: bytes
    start: int  # Where the file begins in the parsed unit.


class Node:
    """A statement, expression or declaration, with offsets in its file.

    The children are fetched on demand, because each call of libclang is slow.
    """

    def __init__(self, cursor: Any, source: Source) -> None:
        self._cursor = cursor
        self.source = source
        self.kind: str = cursor.kind.name
        extent = cursor.extent
        # Implicit code has no position, and gets an empty text.
        self.begin: int = max(0, extent.start.offset - source.start)
        self.end: int = max(0, extent.end.offset - source.start)

    @functools.cached_property
    def children(self) -> list["Node"]:
        return [Node(each, self.source) for each in self._cursor.get_children()]

    @functools.cached_property
    def text(self) -> str:
        return self.code(self.begin, self.end)

    def code(self, begin: int, end: int) -> str:
        """Returns a part of the file on one line, without comments."""
        text = self.source.data[begin:end].decode(errors="replace")
        text = re.sub(r'("(?:[^"\\\n]|\\.)*")|//.*|/\*.*?\*/', r"\1", text)
        return " ".join(text.split())

    @property
    def name(self) -> str:
        return str(self._cursor.spelling)

    @property
    def is_integer(self) -> bool:
        return self._cursor.type.get_canonical().kind.name in _INTEGERS

    @property
    def callee_class(self) -> str:
        """The qualified name of the class whose method a call names."""
        callee = self._cursor.referenced
        if callee is None or callee.semantic_parent is None:
            return ""
        return str(callee.semantic_parent.type.spelling)

    def unwrapped(self) -> "Node":
        """Skips implicit conversions and the cleanup of temporaries."""
        node = self
        while node.kind == "UNEXPOSED_EXPR" and len(node.children) == 1:
            node = node.children[0]
        return node


def _functions_in(scope: Any, sources: list[Source]) -> Iterator[Node]:
    for cursor in scope.get_children():
        place = cursor.location
        if place.file is None or not place.file.name.endswith(_UNIT):
            continue
        if cursor.kind.name in _SCOPES:
            yield from _functions_in(cursor, sources)
        elif cursor.kind.name in _FUNCTIONS and cursor.is_definition():
            before = [each for each in sources if each.start <= place.offset]
            node = Node(cursor, before[-1])
            # An instance of a generic lambda would repeat the lambda's sites.
            if node.name != "operator()" or node.name in node.text:
                yield node


def parse_functions(files: dict[str, bytes], flags: list[str]) -> list[Node]:
    """Returns the functions that the files define.

    The files are joined, as in the build, so that their headers are read once.
    Paths in `flags` are relative to the working directory.
    """
    if not cindex.Config.loaded:
        cindex.Config.set_library_file(_LIBRARY)
    sources, joined = [], b""
    for path, data in files.items():
        joined += f'#line 1 "{path}"\n'.encode()
        sources.append(Source(path, data, len(joined)))
        joined += data
    # An "incomplete" unit instantiates no templates at its end.
    unit = cindex.Index.create(excludeDecls=True).parse(
        _UNIT, [*flags, "-w"], [(_UNIT, joined)],
        cindex.TranslationUnit.PARSE_INCOMPLETE)
    for diagnostic in unit.diagnostics:
        if diagnostic.severity >= cindex.Diagnostic.Error:
            raise Error(f"clang cannot parse {', '.join(files)}: "
                        f"{diagnostic.spelling}; make the tree compile first")
    return list(_functions_in(unit.cursor, sources))
