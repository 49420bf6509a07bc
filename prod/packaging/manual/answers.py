"""Writes the web UI's types and the manual's page for core/protocol/answers.

This is part of `./dev docs`. It reads protoc's descriptors in their text
format, so that it needs no protobuf library for Python.
"""

import collections
import dataclasses
import pathlib
import re
import subprocess
import textwrap
from collections.abc import Iterator
from typing import Any

SOURCES = pathlib.Path("core/protocol/answers")
TYPES = pathlib.Path("prod/web/src/marathon/answers.ts")
PAGE = pathlib.Path("docs/reference/marathon-answers.md")
_COLUMNS = 100  # As prettier is run.
_SCALARS = {"TYPE_BOOL": "boolean", "TYPE_STRING": "string",
            "TYPE_INT64": "number", "TYPE_UINT64": "number",
            "TYPE_DOUBLE": "number"}
_INTRODUCTION = """\
# The answers of `/v2/quorate`

`./dev docs` generates this page from the messages in `core/protocol/answers`.
[Marathon's API](marathon-api.md#extensions) describes the requests, whose paths
are below `/v2/quorate`. A key with `?` may be absent; a flag is then false, and
a list is empty. Times are in the form of ISO 8601. Later releases may add keys
and values.
"""

# A message in protobuf's text format. Each key has the list of its values.
_Node = dict[str, list[Any]]


@dataclasses.dataclass
class Key:
    name: str
    comment: str
    type: str  # That of one item, if the key has several.
    values: list[str]  # Empty if any are allowed.
    is_optional: bool
    is_list: bool


@dataclasses.dataclass
class Message:
    name: str
    comment: str
    is_entry: bool
    bases: list[str]  # The messages whose keys it also has.
    keys: list[Key]


def _parse(lines: Iterator[str]) -> _Node:
    node: _Node = collections.defaultdict(list)
    for line in map(str.strip, lines):
        if line == "}":
            break
        if line.endswith("{"):
            node[line[:-2]].append(_parse(lines))
        else:
            name, value = line.split(": ", 1)
            text = value.removeprefix('"').removesuffix('"')
            node[name].append(text.encode().decode("unicode_escape"))
    return node


def _descriptors() -> list[_Node]:
    protoc = ["protoc", "-I.", "-I/usr/include"]
    names = sorted(map(str, SOURCES.glob("*.proto")))
    encoded = subprocess.check_output(
        [*protoc, "--include_source_info", "-o/dev/stdout", *names])
    text = subprocess.check_output(
        [*protoc, "--decode=google.protobuf.FileDescriptorSet",
         str(SOURCES / "options.proto")], input=encoded).decode()
    return _parse(iter(text.splitlines()))["file"]


def _option(node: _Node, name: str) -> str:
    return "".join(value for options in node["options"]
                   for value in options[f"[quorate.answers.{name}]"])


def _comment(file: _Node, *path: int) -> str:
    """`path` has the field numbers and indexes of descriptor.proto."""
    for each in file["source_code_info"][0]["location"]:
        if tuple(map(int, each["path"])) == path:
            texts = (each["leading_comments"] + each["trailing_comments"]
                     or each["leading_detached_comments"])
            return " ".join("".join(texts).split())
    return ""


def _type_of(field: _Node) -> str:
    if field["type_name"]:
        return str(field["type_name"][0].rpartition(".")[2])
    if _option(field, "raw_json"):
        return "object"
    return _SCALARS[field["type"][0]]


def _messages(file: _Node) -> Iterator[Message]:
    for i, node in enumerate(file["message_type"]):
        message = Message(node["name"][0], _comment(file, 4, i),
                          bool(_option(node, "entry")), [], [])
        for j, field in enumerate(node["field"]):
            label, values = field["label"][0], _option(field, "values")
            if _option(field, "flatten"):
                message.bases.append(_type_of(field))
            elif not _option(field, "hidden") + _option(field, "original"):
                message.keys.append(Key(
                    field["json_name"][0], _comment(file, 4, i, 2, j),
                    _type_of(field), values.split("|") if values else [],
                    bool(_option(field, "omit_empty") + _option(field, "when"))
                    or (label == "LABEL_OPTIONAL"
                        and not field["default_value"]),
                    label == "LABEL_REPEATED"))
        yield message


class Answers:
    """The messages, by the first comment of their file."""

    def __init__(self) -> None:
        files = {_comment(file, 12): list(_messages(file))
                 for file in _descriptors()}
        # The type of the values, by the name of each entry's message.
        self._entries = {each.name: each.keys[1].type
                         for file in files.values()
                         for each in file if each.is_entry}
        self._subjects = {
            title: [each for each in file if not each.is_entry]
            for title, file in files.items() if file}

    def types(self) -> str:
        lines = [f"/** `./dev docs` generates this file from {SOURCES}. */"]
        for messages in self._subjects.values():
            for each in messages:
                extends = "".join(" extends " + base for base in each.bases)
                lines += ["", *_documentation(each.comment, ""),
                          f"export interface {each.name}{extends} {{"]
                for key in each.keys:
                    lines += _documentation(key.comment, "  ")
                    lines.append(self._member(key))
                lines.append("}")
        return "\n".join(lines) + "\n"

    def _member(self, key: Key) -> str:
        start = f"  {key.name}{'?' * key.is_optional}:"
        if key.type in self._entries:
            return f"{start} Record<string, {self._entries[key.type]}>;"
        values = [f'"{value}"' for value in key.values]
        item = " | ".join(values) or key.type
        if item == "object":
            item = "Record<string, unknown>"
        line = f"{start} {item}{'[]' * key.is_list};"
        if len(line) <= _COLUMNS:
            return line
        return start + "".join("\n    | " + value for value in values) + ";"

    def page(self) -> str:
        lines = [_INTRODUCTION]
        for title, messages in self._subjects.items():
            lines.append(f"## {title.rstrip('.')}\n")
            for each in messages:
                about = " ".join([each.comment, *(
                    f"It also has the keys of {_link(base)}."
                    for base in each.bases)]).strip()
                lines.append(f"### {each.name}\n")
                lines += [about + "\n"] if about else []
                lines += ["| key | type | meaning |", "|---|---|---|",
                          *map(self._row, each.keys), ""]
        return "\n".join(lines)

    def _row(self, key: Key) -> str:
        if key.type in self._entries:
            kind = "map of " + _link(self._entries[key.type])
        else:
            kind = "list of " * key.is_list + (
                ", ".join(f"`{value}`" for value in key.values)
                or _link(key.type))
        return (f"| `{key.name}`{'?' * key.is_optional} | {kind} "
                f"| {key.comment} |")


def _documentation(comment: str, indent: str) -> list[str]:
    if not comment:
        return []
    text = re.sub(r"\[([^]]+)\]\([^)]+\)", r"\1", comment)
    line = f"{indent}/** {text} */"
    if len(line) <= _COLUMNS:
        return [line]
    prefix = indent + " * "
    return [indent + "/**", *textwrap.wrap(
        text, _COLUMNS, initial_indent=prefix, subsequent_indent=prefix),
        indent + " */"]


def _link(name: str) -> str:
    return f"[{name}](#{name.lower()})" if name[0].isupper() else name


def render() -> dict[pathlib.Path, str]:
    answers = Answers()
    return {TYPES: answers.types(), PAGE: answers.page()}


if __name__ == "__main__":
    for path, content in render().items():
        path.write_text(content, "utf-8")
        print(f"Wrote {path}")
