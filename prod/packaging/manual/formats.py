"""Renders a program's help as a manual page, Markdown or a completion."""

import re

from prod.packaging.manual.help_text import Help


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
    for command in page.pages()[1:]:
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


# The flags that decide which cluster's names are completed.
_CLUSTER_FLAGS = "--(master|marathon|chronos|profile|credential)="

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
{names_block}    if ((COMP_CWORD > 1)); then return; fi
    choices='{commands}'
  fi
  mapfile -t COMPREPLY < <(compgen -W "$choices" -- "$word")
  if [[ ${{COMPREPLY[0]-}} == *= ]]; then compopt -o nospace; fi
}}
complete -o default -F {function} {names}
"""

# Names come from a server, so they never pass through compgen, which expands.
_BASH_NAMES = """\
    if ((COMP_CWORD > 1)) && [[ ' {commands} ' == *" ${{COMP_WORDS[1]}} "* ]]
    then
      local each typed flags=()
      read -ra typed <<< "${{COMP_LINE:0:COMP_POINT-${{#word}}}}"
      for each in "${{typed[@]:2}}"; do
        if [[ $each != -* ]]; then return; fi
        if [[ $each =~ ^{flags} ]]; then flags+=("$each"); fi
      done
      COMPREPLY=()
      while read -r each; do
        if [[ $word != /* && -n $word ]]; then each=${{each#/}}; fi
        if [[ $each == "$word"* && $each != *[!A-Za-z0-9/._-]* ]]; then
          COMPREPLY+=("$each")
        fi
      done < <("$1" names --timeout=1secs "${{flags[@]}}" 2> /dev/null)
      return
    fi
"""

_ZSH_COMPLETION = """\
#compdef {names}
# zsh completion for {name}, generated from its --help.

local -a choices typed=(${{words[3,CURRENT-1]}})
case $words[2] in
{cases}
esac
if compset -P '--*='; then
  _files
elif [[ $PREFIX == -* ]]; then
  compadd -S '' -- ${{(M)choices:#*=}}
  compadd -- ${{choices:#*=}}
elif ((CURRENT == 2)) && [[ -n '{commands}' ]]; then
  compadd -- {commands}
elif [[ ' {with_names} ' == *" $words[2] "* && -z ${{typed:#-*}} ]]; then
  choices=(${{(f)"$($words[1] names --timeout=1secs \\
    ${{(M)typed:#{flags}*}} 2> /dev/null)"}})
  if [[ $PREFIX != /* && -n $PREFIX ]]; then choices=(${{choices#/}}); fi
  compadd -- $choices
else
  _files
fi
"""


def _options_by_command(page: Help) -> dict[str, str]:
    """The key '*' has the options of the program itself."""
    options = {command.name.split()[-1]: page.options_of(command)
               for command in page.commands}
    return {word: " ".join(each)
            for word, each in {**options, "*": page.options()}.items()}


def bash_completion(page: Help, aliases: tuple[str, ...] = ()) -> str:
    options = _options_by_command(page)
    with_names = " ".join(page.commands_with_names())
    return _COMPLETION.format(
        name=page.name,
        names=" ".join([page.name, *aliases]),
        function="_quorate_" + page.name.replace("-", "_"),
        commands=" ".join(list(options)[:-1]),
        names_block=with_names and _BASH_NAMES.format(
            commands=with_names, flags=_CLUSTER_FLAGS),
        cases="\n".join("    %s) choices='%s' ;;" % case
                        for case in options.items()))


def zsh_completion(page: Help, aliases: tuple[str, ...] = ()) -> str:
    options = _options_by_command(page)
    return _ZSH_COMPLETION.format(
        name=page.name,
        names=" ".join([page.name, *aliases]),
        commands=" ".join(list(options)[:-1]),
        with_names=" ".join(page.commands_with_names()),
        flags=_CLUSTER_FLAGS,
        cases="\n".join("  %s) choices=(%s) ;;" % case
                        for case in options.items()))
