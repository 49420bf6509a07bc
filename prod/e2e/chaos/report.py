"""Attributes each request to the event during which it began."""

import collections
import dataclasses


@dataclasses.dataclass(frozen=True, order=True)
class Sample:
    began: float
    client: str
    address: str
    error: str = ""


@dataclasses.dataclass(frozen=True)
class Event:
    kind: str
    began: float
    ended: float


def outage(samples: list[Sample], ended: float) -> float:
    """The seconds from each failure to the next request. Failures that are
    less than a second apart count as one outage. `samples` are in order."""
    seconds = 0.0
    covered = float("-inf")
    starts = [sample.began for sample in samples[1:]] + [ended]
    for sample, following in zip(samples, starts):
        if sample.error:
            near = sample.began - covered < 1
            seconds += following - (covered if near else sample.began)
            covered = following
    return seconds


def by_client(samples: list[Sample], event: Event) -> dict[str, list[Sample]]:
    found = collections.defaultdict(list)
    for sample in sorted(s for s in samples
                         if event.began <= s.began < event.ended):
        found[sample.client].append(sample)
    return found


def table(samples: list[Sample], events: list[Event]) -> str:
    """One line for each kind of event, and one for each client that it hit."""
    form = "{:<32}{:>6}{:>10}{:>8}{:>12}{:>9}"
    lines = [form.format("EVENT AND CLIENT", "TIMES", "REQUESTS", "FAILED",
                         "OUTAGE (s)", "LONGEST")]
    for kind in sorted({event.kind for event in events}):
        chosen = [event for event in events if event.kind == kind]
        sent = collections.Counter[str]()
        failed = collections.Counter[str]()
        outages = collections.defaultdict(list)
        for event in chosen:
            for client, own in by_client(samples, event).items():
                sent[client] += len(own)
                failed[client] += sum(bool(sample.error) for sample in own)
                outages[client].append(outage(own, event.ended))
        none = "" if failed.total() else "0"
        lines.append(form.format(kind, len(chosen), sent.total(),
                                 failed.total(), none, none).rstrip())
        lines += [form.format("  " + client, "", sent[client], failed[client],
                              f"{sum(outages[client]):.1f}",
                              f"{max(outages[client]):.1f}")
                  for client in sorted(+failed)]
    return "\n".join(lines)
