"""Renders a program's help as a manual page, Markdown or bash completion."""

import re

from prod.manual.help_text import Help


def _roff(text: str) -> str:
    """Escapes text, so that roff prints it as it is."""
    for plain, escaped in (("\\", r"\e"), ("-", r"\-"), ("'", r"\(aq"),
                           ("`", r"\(ga"), ("~", r"\(ti"), ("^", r"\(ha")):
        text = text.replace(plain, escaped)
    return re.sub(r"^\.", r"\\&.", text, flags=re.M)


def _roff_body(page: Help, heading: str) -> list[str]:
    """`heading` is the macro that begins a section."""
    if not page.flags:
        return [heading + " USAGE", ".nf", _roff(page.text.rstrip()), ".fi"]
    lines = [heading + " SYNOPSIS", "\n.br\n".join(map(_roff, page.synopsis))]
    prose = {title: [heading + ' "%s"' % title,
                     "\n.PP\n".join(map(_roff, paragraphs))]
             for title, paragraphs in page.sections.items()}
    lines += prose.pop("DESCRIPTION", [])
    lines.append(heading + " FLAGS")
    for flag in page.flags:
        lines += [".TP", r"\fB%s\fR" % _roff(flag.usage),
                  "\n.IP\n".join(map(_roff, flag.paragraphs))]
    return lines + [line for section in prose.values() for line in section]


def manual_page(page: Help, summary: str, section: int, version: str,
                date: str) -> str:
    lines = ['.TH %s %d %s "Quorate %s" "Quorate Manual"'
             % (page.name.upper(), section, date, version),
             ".nh", ".ad l", ".SH NAME",
             r"%s \- %s" % (_roff(page.name), _roff(summary)),
             *_roff_body(page, ".SH")]
    for command in page.distinct_commands():
        lines += ['.SH "%s"' % _roff(command.name.upper()),
                  *_roff_body(command, ".SS")]
    lines += ['.SH "SEE ALSO"', "The guides in /usr/share/doc/quorate."]
    return "\n".join(lines) + "\n"


def _markdown(text: str) -> str:
    """Escapes text, except for its `code spans`."""
    parts = re.split(r"(`[^`]+`)", text)
    parts[::2] = [re.sub(r"([\\*<\[~`]|\b_|_\b)", r"\\\1", part)
                  for part in parts[::2]]
    return "".join(parts)


def _cell(markdown: str) -> str:
    return markdown.replace("|", r"\|")


def markdown_section(page: Help, level: int = 2) -> str:
    blocks = ["#" * level + " " + page.name]
    if page.flags:
        blocks.append("```\n%s\n```" % "\n".join(page.synopsis))
        blocks += map(_markdown, page.sections.get("DESCRIPTION", ()))
        rows = ["| `%s` | %s |" % (_cell(flag.usage),
                                   _cell(_markdown(" ".join(flag.paragraphs))))
                for flag in page.flags if flag.name not in ("help", "version")]
        blocks.append("\n".join(["| flag | meaning |", "|---|---|", *rows]))
    else:
        blocks.append("```\n%s\n```" % page.text.rstrip())
    blocks += [markdown_section(command, level + 1)
               for command in page.distinct_commands()]
    return "\n\n".join(blocks)


_COMPLETION = """\
# bash completion for {name}, generated from its --help.

{function}() {{
  local word=$2 choices
  case ${{COMP_WORDS[1]}} in
{cases}
  esac
  # Bash splits --flag=value at the '='. Values complete as file names.
  if [[ $3 == = || ${{COMP_WORDS[COMP_CWORD]}} == = ]]; then return; fi
  if [[ $word != -* ]]; then
    if ((COMP_CWORD > 1)); then return; fi
    choices='{commands}'
  fi
  mapfile -t COMPREPLY < <(compgen -W "$choices" -- "$word")
  if [[ ${{COMPREPLY[0]-}} == *= ]]; then compopt -o nospace; fi
}}
complete -o default -F {function} {names}
"""


def bash_completion(page: Help, aliases: tuple[str, ...] = ()) -> str:
    cases = {command.name.split()[-1]: command for command in page.commands}
    return _COMPLETION.format(
        name=page.name,
        names=" ".join([page.name, *aliases]),
        function="_quorate_" + page.name.replace("-", "_"),
        commands=" ".join(cases),
        cases="\n".join(
            "    %s) choices='%s' ;;" % (word, " ".join(help.options()))
            for word, help in {**cases, "*": page}.items()))
