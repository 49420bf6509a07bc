"""Finds every place of a file where an operator can make a mutant."""

import collections
import dataclasses
import re

from scenarios.mutate import exclusions
from scenarios.mutate.mutant import Operator, Site
from scenarios.mutate.syntax import Node, parse_functions

_EXITS = {"RETURN_STMT", "BREAK_STMT", "CONTINUE_STMT"}
_LOOPS = {"FOR_STMT", "CXX_FOR_RANGE_STMT", "WHILE_STMT", "DO_STMT"}
_ASSIGNMENTS = {"BINARY_OPERATOR", "COMPOUND_ASSIGNMENT_OPERATOR",
                "UNARY_OPERATOR"}
_ASSIGNING_CALL = re.compile(r"operator(\W?=|\+\+|--)$")
_SETS_FIELD = re.compile(r"[^ ,]*?(\.|->)(set|add|mutable|clear)_\w+\(")
# An expression without any of these has no site, and need not be visited.
_MAY_HAVE_SITES = re.compile(r"&&|\|\||[<>]=? |\{| \? ")
_LOGICAL = {"&&": Operator.AND, "||": Operator.OR}
_WRAPPERS = {"UNEXPOSED_EXPR", "PAREN_EXPR", "UNARY_OPERATOR"}


def _operator_of(node: Node) -> str:
    """Returns the built-in binary operator that is written at the node."""
    if node.kind != "BINARY_OPERATOR":
        return ""
    left, right = node.children
    return node.code(left.end, right.begin)


def _has_operands(node: Node) -> bool:
    """Whether it is && or ||, perhaps negated or in parentheses."""
    while node.kind in _WRAPPERS and len(node.children) == 1:
        node = node.children[0]
    return _operator_of(node) in _LOGICAL


def _statement_operator(statement: Node) -> Operator | None:
    node = statement.unwrapped()
    if node.kind != "CALL_EXPR" and node.kind not in _ASSIGNMENTS:
        return None
    if _SETS_FIELD.match(node.text):
        return Operator.FIELD
    if node.kind == "CALL_EXPR" and not _ASSIGNING_CALL.match(node.name):
        return Operator.CALL
    return Operator.ASSIGNMENT


class _Finder:
    """Collects the sites of one function."""

    def __init__(self, function: Node) -> None:
        self.sites: set[Site] = set()
        self._name = function.name
        for child in function.children:
            self._expression(child)

    def _site(self, node: Node, operator: Operator) -> Site:
        source = node.source
        line = source.data.count(b"\n", 0, node.begin) + 1
        return Site(source.path, line, self._name, operator, node.text,
                    node.begin, node.end)

    def _probe(self, node: Node) -> None:
        if (node.text not in ("", "true") and not _has_operands(node) and
                not exclusions.names_mutation(node)):
            self.sites.add(dataclasses.replace(
                self._site(node, Operator.PROBE), is_condition=True,
                variable=node.name if node.kind == "VAR_DECL" else ""))

    def _statement(self, node: Node, followed: bool, guarded: bool) -> None:
        """`followed`: code comes after it. `guarded`: it is in an `if`."""
        if exclusions.excludes_statement(node):
            return
        if node.text.startswith("RETURN_IF_ERROR("):
            self.sites.add(self._site(node, Operator.CALL))
        elif node.kind == "COMPOUND_STMT":
            for child in node.children:
                last = child is node.children[-1]
                self._statement(child, followed or not last, guarded)
        elif node.kind == "IF_STMT":
            self._if(node, followed)
        elif node.kind in _LOOPS:
            self._loop(node)
        elif node.kind in ("SWITCH_STMT", "CASE_STMT", "DEFAULT_STMT"):
            self._statement(node.children[-1], followed, guarded=False)
        else:
            self._simple_statement(node, early=followed and guarded)

    def _simple_statement(self, node: Node, early: bool) -> None:
        if node.kind in _EXITS and early:
            self.sites.add(self._site(node, Operator.EXIT))
        elif operator := _statement_operator(node):
            self.sites.add(self._site(node, operator))
        self._expression(node)

    def _if(self, node: Node, followed: bool) -> None:
        before, last = node.children[-2:]
        count = 2 if node.code(before.end, last.begin).endswith("else") else 1
        head, branches = node.children[:-count], node.children[-count:]
        if exclusions.needs_mutation(head[-1]):
            head, branches = [], branches[1:]
        if all(map(exclusions.excludes_statement, branches)):
            return
        if head and head[0].kind != "VAR_DECL":
            self._probe(head[-1])
        elif len(head) == 2:  # The declaration can become an init-statement.
            self._probe(head[0])
        for child in head:
            self._expression(child)
        for branch in branches:
            self._statement(branch, followed, guarded=True)

    def _loop(self, node: Node) -> None:
        body = node.children[0 if node.kind == "DO_STMT" else -1]
        # Another bound of a `for` would only read past the end of an array.
        if node.kind == "WHILE_STMT":
            if node.children[0].kind != "VAR_DECL":
                self._probe(node.children[0])
            self._expression(node.children[0])
        self._statement(body, followed=True, guarded=False)

    def _expression(self, node: Node) -> None:
        if node.kind == "COMPOUND_STMT":  # The body of a function or lambda.
            self._statement(node, followed=False, guarded=False)
            return
        if (not _MAY_HAVE_SITES.search(node.text) or
                exclusions.excludes_expression(node)):
            return
        operator = _operator_of(node)
        if operator in _LOGICAL:
            if exclusions.needs_mutation(node):
                return
            self._operands(node, operator)
        elif operator in ("<", "<=", ">", ">="):
            self._boundary(node, operator)
        elif (node.kind == "CONDITIONAL_OPERATOR" and
              not exclusions.excludes_choice(node)):
            self._probe(node.children[0])
        for child in node.children:
            self._expression(child)

    def _operands(self, node: Node, operator: str) -> None:
        for operand in node.children:
            is_chain = _operator_of(operand) == operator
            if not is_chain and not exclusions.names_mutation(operand):
                self.sites.add(dataclasses.replace(
                    self._site(operand, _LOGICAL[operator]),
                    is_condition=not _has_operands(operand)))

    def _boundary(self, node: Node, comparison: str) -> None:
        # Two times are almost never equal, so their boundary is left alone.
        left, right = node.children
        if left.is_integer and right.is_integer:
            self.sites.add(dataclasses.replace(
                self._site(node, Operator.BOUNDARY), gap_begin=left.end,
                gap_end=right.begin, comparison=comparison))


def find_sites(files: dict[str, bytes],
               flags: list[str]) -> dict[str, list[Site]]:
    """Returns the sites of each file, in the order of the text.

    The files must compile as one unit with `flags`.
    """
    found: set[Site] = set()
    for function in parse_functions(files, flags):
        if not exclusions.excludes_function(function):
            found |= _Finder(function).sites
    sites: dict[str, list[Site]] = {path: [] for path in files}
    seen: collections.Counter[object] = collections.Counter()
    for site in sorted(found, key=lambda s: (s.begin, s.end, s.operator)):
        key = site.file, site.identity()
        sites[site.file].append(dataclasses.replace(site, repeat=seen[key]))
        seen[key] += 1
    return sites
