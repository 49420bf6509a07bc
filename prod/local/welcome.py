"""What `./dev up` leaves for its user: shell variables, and things to try."""

import os
import pathlib
import shlex

_DEMO = """
The demo is up: {page}

  Project  {project_url}
  Web UI   {ui}
{advice}{notice}
Point this shell at the cluster, and try three things:
      . {variables}
  1. Upgrade the web servers while they keep answering:
      {upgrade}curl -fsS {project_url}
  2. Scale them, and list the {instances}:
      mesos scale demo/web 5 && mesos ps demo
  3. Kill the leading master; the project answers, and {failover}:
      {kill}
      curl -fsS {project_url}
      mesos quorum

./dev up starts that master again, and ./dev down stops everything."""

_PLAIN = """
The cluster is up. Its web UI is at {ui}
{advice}
Point this shell at the cluster:
      . {variables}
  Deploy the demo, or a Compose project of your own, which needs root:
      ./dev up --demo
      mesos deploy DIRECTORY
  Run a command, and read its output:
      mesos-execute --name=hello --command='echo hello' && mesos logs hello
  Kill the leading master; {failover}, and ./dev up starts it again:
      {kill}
      mesos quorum

Logs are in {folder}/*/log. ./dev down stops everything."""


def _shown(path: pathlib.Path) -> str:
    return shlex.quote(os.path.relpath(path))


def write_variables(folder: pathlib.Path, servers: dict[str, str],
                    login: str) -> pathlib.Path:
    """Writes the file that points a shell's `mesos` at the cluster in `folder`.
    `servers` are variables, and `login` is a line of shell."""
    path = folder / "env"
    path.write_text(
        'export PATH=%s:"$PATH"\n' % shlex.quote(str(folder / "bin"))
        + "unset MESOS_PROFILE\n" + login
        + "".join("export %s=%s\n" % (name, shlex.quote(value))
                  for name, value in servers.items()))
    return path


def closing_text(variables: pathlib.Path, ui: str, advice: str, masters: int,
                 leader: pathlib.Path, demo: tuple[str, str] | None,
                 notice: str = "", sudo: bool = False) -> str:
    """`leader` is the leading master's folder. `demo` is the URL and the page
    of the demo, if that was deployed. Only a demo of plain processes has a
    `notice`. With `sudo`, the cluster is root's, but the reader is not root."""
    url, page = demo or ("", "")
    upgrade = ("mesos deploy %s --var version=2\n      " if notice
               else "VERSION=2 mesos deploy %s && ")
    return (_DEMO if demo else _PLAIN).format(
        variables=_shown(variables), folder=_shown(variables.parent), ui=ui,
        advice=advice, notice=notice and "\n%s\n" % notice,
        upgrade=upgrade % _shown(variables.with_name("demo")),
        instances="processes" if notice else "containers",
        project_url=url, page=page.strip().partition("\n")[0],
        failover="another one leads" if masters > 2 else "no other can lead",
        kill="%skill -9 $(cut -d' ' -f1 %s)" % (
            "sudo " if sudo else "", _shown(leader / "pid")))
