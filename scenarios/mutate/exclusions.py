"""Code that gets no mutants, because no guarantee to a user depends on it.

That is logging, metrics, assertions, the text of messages and the hooks of the
simulator, as well as code that runs at compile time and so can have no switch.
"""

import re

from scenarios.mutate.syntax import Node

_FILE = re.compile(r"_test\.cc$|/testing/|metrics\.cc$")
_FUNCTION = re.compile(r"Invariant|Metric|Gauge")
_CONSTANT = re.compile(r"[^{(=]*\b(constexpr|consteval|static_assert)\b")
# LOG, CHECK and their relatives; RETURN_IF_ERROR stands for its call.
_MACRO = re.compile(r"(?!RETURN_IF_ERROR)[A-Z][A-Z0-9_]+\(")
# These are matched against a statement up to its first argument or operand.
_BOOKKEEPING = re.compile(
    r"metric|counters|observer|CheckInvariants|set_message$|[.>]reserve$")
_APPENDS_PROSE = re.compile(
    r'(absl::StrAppend\w*\(|[\w.]+ \+= )[^{]*"[^"]*[a-z]{2} [a-z]{2}')
_MESSAGE_CALL = re.compile(r"absl::(StrCat|StrFormat|\w+Error)\(")
_MUTATED = re.compile(r"(?<!!)\bMutated\(")


def excludes_file(path: str) -> bool:
    return bool(_FILE.search(path))


def excludes_function(function: Node) -> bool:
    return bool(_FUNCTION.search(function.name) or
                _CONSTANT.match(function.text))


def excludes_statement(statement: Node) -> bool:
    text = statement.text
    # One of several statements in a macro, such as LOG_EVERY_N, has no text.
    if not text or _MACRO.match(text) or _CONSTANT.match(text):
        return True
    if statement.kind == "COMPOUND_STMT":
        return all(map(excludes_statement, statement.children))
    if statement.kind.endswith("_STMT"):
        return False
    head = re.split(r"\((?!\))| ", text, maxsplit=1)[0]
    if _BOOKKEEPING.search(head) or _APPENDS_PROSE.match(text):
        return True
    call = statement.unwrapped()
    return call.kind == "CALL_EXPR" and "metrics::" in call.callee_class


def excludes_expression(expression: Node) -> bool:
    return expression.kind == "CALL_EXPR" and bool(
        _MESSAGE_CALL.match(expression.text))


def excludes_choice(choice: Node) -> bool:
    """Whether a `?:` is part of a macro, or chooses between two texts."""
    condition, first, second = choice.children
    return (choice.code(condition.end, first.begin) != "?" or
            first.text.startswith('"') and second.text.startswith('"'))


def names_mutation(expression: Node) -> bool:
    return "Mutated(" in expression.text


def needs_mutation(condition: Node) -> bool:
    """Whether the condition holds only while a named mutation is enabled."""
    return bool(_MUTATED.search(condition.text)) and "||" not in condition.text
