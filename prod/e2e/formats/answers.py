"""Compares what a release has answered with what a later one answers."""

import json
from collections.abc import Callable, Iterable
from typing import Any, NamedTuple

# Sends a GET for a path to a port, and returns the decoded answer.
Ask = Callable[[int, str], Any]


def like(actual: Any, expected: Any) -> Any:
    """`actual` without the keys that later releases have added."""
    if isinstance(actual, dict) and isinstance(expected, dict):
        return {key: like(actual.get(key), expected[key]) for key in expected}
    if (isinstance(actual, list) and isinstance(expected, list)
            and len(actual) == len(expected)):
        return list(map(like, actual, expected))
    return actual


class Listing(NamedTuple):
    """Stored items that a route lists."""

    port: int
    path: str
    # The keys that lead to the items, such as "projects versions".
    keys: str = ""
    # The fields that must stay equal. By default, those are all that it had.
    fields: str = ""

    def items(self, answer: Any) -> list[Any]:
        found = answer if isinstance(answer, list) else [answer]
        for key in self.keys.split():
            values = [each[key] for each in found]
            found = [item for value in values for item in (
                value if isinstance(value, list) else [value])]
        return found

    def matches(self, actual: Any, expected: Any) -> bool:
        if not self.fields:
            return bool(like(actual, expected) == expected)
        return all(actual.get(name) == expected.get(name)
                   for name in self.fields.split())


def read(listings: Iterable[Listing], ask: Ask) -> dict[str, Any]:
    """Returns the answers by their paths."""
    return {each.path: ask(each.port, each.path) for each in listings}


def assert_kept(listings: Iterable[Listing], earlier: dict[str, Any],
                ask: Ask) -> None:
    """Fails unless every item of the `earlier` answers is still listed."""
    for listing in listings:
        then = listing.items(earlier[listing.path])
        now = listing.items(ask(listing.port, listing.path))
        assert then, f"{listing} had no items"
        for name in listing.fields.split():
            assert any(name in item for item in then), f"{listing}: no {name}"
        for item in then:
            assert any(listing.matches(other, item) for other in now), (
                f"{listing} has lost\n{json.dumps(item)}\n"
                f"and lists\n{json.dumps(now)}")
