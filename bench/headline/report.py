"""Compares samples, and shows them as Markdown and as a chart."""

import dataclasses
import html
import math

from bench.figures import Row, Rows, markdown, number_text, spread

OURS = "Quorate"
FLOOR = "floor"  # The names of floors begin with this.
BEGIN, END = "<!-- headline: begin -->\n", "<!-- headline: end -->\n"
MIN_ROUNDS = 3
MARGIN = 1.05


@dataclasses.dataclass(frozen=True)
class Part:
    """The samples of one table, and where they come from."""
    title: str
    commit: str
    date: str
    cores: int
    restless_steps: int  # The steps before which the machine was busy.
    rows: Rows


def advantage(work: str, ours: float, theirs: float) -> float:
    """How many times better `ours` is. More is better only for rates."""
    ratio = max(ours, 1e-9) / max(theirs, 1e-9)
    return ratio if work.endswith(("1/s", "% of bare spawns")) else 1 / ratio


def advantages(work: str, row: Row) -> dict[str, float]:
    """The advantage of our median over that of each rival."""
    return {name: advantage(work, spread(row[OURS]).median, spread(own).median)
            for name, own in row.items()
            if name != OURS and not name.startswith(FLOOR)}


def winners(work: str, row: Row) -> dict[str, float]:
    """Our advantage over each rival whose worst round beats our best."""
    return {name: ratio for name, ratio in advantages(work, row).items()
            if min(len(row[OURS]), len(row[name])) >= MIN_ROUNDS
            and ratio * MARGIN < 1
            and all(advantage(work, ours, theirs) < 1
                    for ours in row[OURS] for theirs in row[name])}


def regressions(rows: Rows, previous: str) -> list[str]:
    """Names each row in which the previous release wins."""
    return [f"* {work}: {previous} is {number_text(1 / ratio)} times as good."
            for work, row in rows.items()
            if (ratio := winners(work, row).get(previous))]


def without(rows: Rows, system: str) -> Rows:
    return {work: {name: own for name, own in row.items() if name != system}
            for work, row in rows.items()}


def _over_best_peers(rows: Rows, previous: str) -> dict[str, tuple[float, str]]:
    return {work: min(peers) for work, row in without(rows, previous).items()
            if (peers := [(ratio, name) for name, ratio
                          in advantages(work, row).items()])}


def table(rows: Rows, previous: str) -> str:
    """A column for each system. A row that a peer wins is marked."""
    def cell(samples: list[float]) -> str:
        s = spread(samples)
        return "{} ({}–{})".format(*map(number_text, (s.median, s.low, s.high)))

    def verdict(work: str) -> str:
        if work not in best:
            return ""
        text = number_text(best[work][0])
        is_behind = winners(work, rows[work]).keys() - {previous}
        return f"**{text}, behind**" if is_behind else text

    names = sorted({name for row in rows.values() for name in row}, key=(
        lambda name: (name != OURS, name.startswith(FLOOR), name.lower())))
    best = _over_best_peers(rows, previous)
    return markdown(["work", *names, "advantage"], (
        [work, *(cell(row[name]) if name in row else "" for name in names),
         verdict(work)]
        for work, row in rows.items()))


def sections(parts: list[Part], previous: str) -> str:
    """The tables. The commit stands once, unless the parts differ in it."""
    def origin(parts: list[Part]) -> str:
        date = max(part.date for part in parts)
        return (f"Commit {parts[0].commit} was measured on {date}, "
                f"on {parts[0].cores} cores.")

    is_one_run = len({(part.commit, part.cores) for part in parts}) == 1
    blocks = [origin(parts)] if is_one_run else []
    for part in parts:
        rounds = min(len(row[OURS]) for row in part.rows.values())
        blocks.append(f"### {part.title}")
        about = [] if is_one_run else [origin([part])]
        about.append(f"Each figure is from at least {rounds} "
                     f"round{'s' * (rounds != 1)}.")
        if part.restless_steps:
            about.append(
                f"The machine was busy before {part.restless_steps} steps.")
        blocks += [" ".join(about), table(part.rows, previous)]
    return "\n\n".join(blocks)


def for_page(parts: list[Part], previous: str) -> str:
    """The manual has only today's figures, so this omits `previous`."""
    return sections(
        [dataclasses.replace(part, rows=without(part.rows, previous))
         for part in parts], previous)


def for_terminal(parts: list[Part], previous: str) -> str:
    """The tables with the previous release, and the rows in which it wins."""
    lost = [line for part in parts for line in regressions(part.rows, previous)]
    return "\n\n".join([
        sections(parts, previous), f"### Where {previous} is ahead",
        "\n".join(lost) or
        f"It wins no row throughout {MIN_ROUNDS} or more rounds."])


def chart(rows: Rows, previous: str) -> str:
    """An SVG with a bar for each row that has a peer."""
    best = _over_best_peers(rows, previous)
    ends = [0, *(math.log(ratio) for ratio, _ in best.values())]
    scale = 340 / max(max(ends) - min(ends), 1)
    axis = round(400 - scale * min(ends))
    lines = ['<svg xmlns="http://www.w3.org/2000/svg" width="880" height="'
             f'{20 * len(best) + 50}" font-family="sans-serif" font-size="12">',
             '<rect width="100%" height="100%" fill="white"/>',
             '<text x="440" y="22" text-anchor="middle" font-weight="bold">'
             "Quorate's advantage over the best peer (logarithmic)</text>"]
    for index, (work, (ratio, peer)) in enumerate(best.items()):
        y, width = 50 + 20 * index, round(scale * math.log(ratio))
        label = html.escape(work.rpartition(", ")[0].replace("`", ""))
        lines.append(
            f'<text x="390" y="{y}" text-anchor="end">{label}</text>'
            f'<path d="M{axis} {y - 4}h{width}" stroke-width="14" '
            f'stroke="{"steelblue" if ratio >= 1 else "darkorange"}"/>'
            f'<text x="{axis + max(width, 0) + 6}" y="{y}">'
            f"{number_text(ratio)} × {peer}</text>")
    return "\n".join([*lines, "</svg>\n"])


def splice(page: str, text: str) -> str:
    before, _, rest = page.partition(BEGIN)
    if END not in rest:
        raise ValueError(f"the page needs these two lines:\n{BEGIN}{END}")
    return f"{before}{BEGIN}\n{text}\n\n{END}{rest.partition(END)[2]}"
