"""How the local cluster is secured, and how clients reach it."""

import base64
import json
import os
import pathlib
import secrets
import shlex
import shutil
import ssl
import subprocess

from prod.local import http_client, zookeeper

# With and without --secure, so that stored secrets outlast a change of that.
_KEY = "master/secrets.key"


class SecurityError(Exception):
    """The certificates and credentials could not be made."""


class Plain:
    """No TLS and no authentication."""

    scheme = "http"
    curl = "curl"

    def prepare(self, programs: pathlib.Path) -> None:
        """Writes the files that flags() names, unless they exist."""

    def flags(self, role: str) -> list[str]:
        """For master, agent, marathon, chronos or marathon-haproxy."""
        return []

    def advice(self) -> str:
        """What a user must do before using the cluster."""
        return ""

    def login(self) -> str:
        """Shell commands that let `mesos` and `mesos-execute` log in."""
        return ""

    def give_login_to(self, user: int, group: int) -> None:
        """Lets a user other than the cluster's read what login() names."""

    def url(self, port: int) -> str:
        return "%s://%s:%d" % (self.scheme, zookeeper.HOST, port)

    def _request(self, port: int, path: str) -> http_client.Response:
        return http_client.request((zookeeper.HOST, port), "GET", path,
                                   timeout=5)

    def get(self, port: int, path: str) -> bytes | None:
        """The body of a successful answer. Redirects are not followed."""
        try:
            return self._request(port, path).check().body
        except OSError:
            return None


class PlainWithSecrets(Plain):
    """Masters on loopback store secrets without logins, if they have a key."""

    def __init__(self, folder: pathlib.Path) -> None:
        self._key = folder / _KEY

    def prepare(self, programs: pathlib.Path) -> None:
        if not self._key.exists():
            self._key.parent.mkdir(parents=True, exist_ok=True)
            _write_secret(self._key, secrets.token_hex(32) + "\n")

    def flags(self, role: str) -> list[str]:
        return {"master": ["--secrets_key=%s" % self._key],
                "marathon": ["--enable_features=secrets"]}.get(role, [])


class Secure(Plain):
    """What `mesos security init` sets up, with its files in `folder`."""

    scheme = "https"

    def __init__(self, folder: pathlib.Path) -> None:
        self._folder = folder
        self._ca = folder / "admin/ca.pem"
        self._login = folder / "admin/login"
        self._curlrc = folder / "admin/curlrc"
        # Written last, so it also marks the folder as complete.
        self._variables = folder / "admin/variables"
        self.curl = "curl -K " + _shown(self._curlrc)

    def prepare(self, programs: pathlib.Path) -> None:
        if self._variables.exists():
            return
        key_file = self._folder / _KEY
        key = key_file.read_text() if key_file.exists() else None
        if self._folder.exists():
            shutil.rmtree(self._folder)
        done = subprocess.run(
            [str(programs / "mesos"), "security", "init", "--json",
             "--dir=%s" % self._folder, "--hosts=" + zookeeper.HOST],
            capture_output=True, text=True)
        if key:
            key_file.parent.mkdir(parents=True, exist_ok=True)
            _write_secret(key_file, key)
        if done.returncode != 0:
            raise SecurityError("mesos security init failed: " + done.stderr)
        admin = json.loads((self._folder / "admin/credential.json").read_text())
        login = "%s:%s" % (admin["principal"], admin["secret"])
        _write_secret(self._login, login + "\n")
        _write_secret(self._curlrc, "cacert = %s\nuser = %s\n" % (
            json.dumps(str(self._ca), ensure_ascii=False), json.dumps(login)))
        _write_secret(self._variables, "".join(
            "export %s=%s\n" % (name, shlex.quote(value))
            for name, value in json.loads(done.stdout)["client"].items()))

    def flags(self, role: str) -> list[str]:
        flags = json.loads((self._folder / "flags.json").read_text())
        # The folder of an earlier release has no login for the load balancer.
        if role == "marathon-haproxy" and role not in flags:
            return ["--marathon_credentials=file://%s" % self._login,
                    "--marathon_ca_file=%s" % self._ca]
        return list(flags[role])

    def advice(self) -> str:
        return (
            "\nThe browser needs the certificate authority in %s,\n"
            "and the user and password in %s.\n"
            "For the cluster's APIs, use `%s`.\n"
            % (_shown(self._ca), _shown(self._login), self.curl))

    def login(self) -> str:
        return ". %s\n" % shlex.quote(str(self._variables))

    def give_login_to(self, user: int, group: int) -> None:
        admin = self._variables.parent
        for path in self._folder, admin, *admin.iterdir():
            os.chown(path, user, group, follow_symlinks=False)

    def _request(self, port: int, path: str) -> http_client.Response:
        token = base64.b64encode(self._login.read_bytes().strip()).decode()
        return http_client.request(
            (zookeeper.HOST, port), "GET", path, timeout=5,
            headers={"Authorization": "Basic " + token},
            tls=ssl.create_default_context(cafile=self._ca))


def _shown(path: pathlib.Path) -> str:
    return shlex.quote(os.path.relpath(path))


def _write_secret(path: pathlib.Path, text: str) -> None:
    path.touch(mode=0o600)
    path.write_text(text)
