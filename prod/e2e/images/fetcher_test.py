"""CommandInfo.uris on a real agent, from servers on loopback."""
import bz2
import collections
import gzip
import http.server
import io
import lzma
import os
import pwd
import socket
import socketserver
import ssl
import subprocess
import tarfile
import threading
import unittest
import zipfile

from prod.e2e.harness import rights
from prod.e2e.harness.harness import HOST, await_true
from prod.e2e.images.registry import Entry, directory, symlink, tar
from prod.e2e.images.single_agent import SingleAgent

FILES = {}
REQUESTS = collections.Counter()
HUNG_UP = collections.Counter()
AS_ROOT = rights.needs("users")


class Http(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        name = self.path.split("?")[0][1:]
        REQUESTS[name] += 1
        content = FILES.get(name)
        if isinstance(content, str):
            self.send_response(302)
            self.send_header("Location", content)
        else:
            self.send_response(404 if content is None else 200)
        if name == "truncated":
            self.send_header("Content-Length", "100")
        self.end_headers()
        try:
            if isinstance(content, bytes):
                self.wfile.write(content)
            if name.startswith("stall"):
                self.rfile.read()
                HUNG_UP[name] += 1
        except OSError:
            pass  # The fetcher has given up.

    def log_message(self, *_):
        pass


class Ftp(socketserver.StreamRequestHandler):
    """As much of FTP as a passive download needs."""

    def handle(self):
        with socket.create_server((HOST, 0)) as data:
            answers = {
                "USER": "230 ok",
                "PWD": '257 "/"',
                "TYPE": "200 ok",
                "EPSV": "229 (|||%d|)" % data.getsockname()[1],
                "RETR": "226 done",
                "QUIT": "221 bye",
            }
            self.wfile.write(b"220 ready\r\n")
            for line in self.rfile:
                verb, _, name = line.decode().strip().partition(" ")
                if verb == "RETR":
                    self.wfile.write(b"150 sending\r\n")
                    with data.accept()[0] as connection:
                        connection.sendall(FILES[name])
                self.wfile.write(answers.get(verb, "502 no").encode() + b"\r\n")


def serve(scheme, server):
    threading.Thread(target=server.serve_forever, daemon=True).start()
    unittest.addModuleCleanup(server.server_close)
    return "%s://%s:%d/" % (scheme, HOST, server.server_address[1])


def serve_https(name):
    key, certificate = (AGENT.folder / (name + end) for end in (".key", ".crt"))
    subprocess.run(
        [
            "openssl",
            "req",
            "-x509",
            "-newkey",
            "ed25519",
            "-nodes",
            "-subj",
            "/CN=" + name,
            "-addext",
            "subjectAltName=IP:" + HOST,
            "-keyout",
            key,
            "-out",
            certificate,
        ],
        check=True,
        capture_output=True,
    )
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    server = http.server.ThreadingHTTPServer((HOST, 0), Http)
    server.socket = context.wrap_socket(server.socket, server_side=True)
    return serve("https", server)


def setUpModule():
    global AGENT, HTTP, HTTPS, UNTRUSTED, FTP
    AGENT = SingleAgent()
    unittest.addModuleCleanup(AGENT.stop)
    HTTP = serve("http", http.server.ThreadingHTTPServer((HOST, 0), Http))
    HTTPS, UNTRUSTED = serve_https("trusted"), serve_https("untrusted")
    FTP = serve("ftp", socketserver.ThreadingTCPServer((HOST, 0), Ftp))
    os.environ["SSL_CERT_FILE"] = str(AGENT.folder / "trusted.crt")
    AGENT.start(
        "--fetcher_stall_timeout=2secs",
        "--fetcher_max_size=1MB",
        "--frameworks_home=%s" % AGENT.folder,
    )


def command(script, *uris, **fields):
    return {
        "value": script,
        **fields,
        "uris": [
            uri if isinstance(uri, dict) else {"value": uri} for uri in uris
        ],
    }


def served(name, content):
    FILES[name] = content
    return HTTP + name


class Sources(unittest.TestCase):
    def test_every_scheme(self):
        FILES.update(b=b"https ", c=b"ftp ", target=b"redirect ")
        for name in ("d", "e", "f"):
            (AGENT.folder / name).write_text(name + " ")
        self.assertEqual(
            "http https ftp d e f redirect",
            AGENT.output(
                command(
                    "cat a b c d e f g",
                    served("a", b"http ") + "?signature=1",
                    HTTPS + "b",
                    FTP + "c",
                    "file://%s/d" % AGENT.folder,
                    "%s/e" % AGENT.folder,
                    "f",
                    served("g", HTTP + "target"),
                )
            ),
        )

    def test_executable_and_output_file(self):
        uri = {
            "value": served("tool", b"#!/bin/sh\necho ran"),
            "executable": True,
            "output_file": "bin/my tool",
        }
        self.assertEqual("ran", AGENT.output(command("'bin/my tool'", uri)))

    def test_failures_name_the_uri_and_the_cause(self):
        FILES.update(b=b"x")
        for uri, cause in (
            (HTTP + "missing", "404"),
            (served("truncated", b"short"), "95 bytes remaining"),
            (UNTRUSTED + "b", "certificate"),
            (served("to-file", "file://%s/trusted.key" % AGENT.folder), "file"),
            (served("huge", bytes(2 << 20)), "--fetcher_max_size"),
            (served("stall", b"x"), "--fetcher_stall_timeout"),
            ("%s/absent" % AGENT.folder, "No such file"),
            (str(AGENT.folder), "not a regular file"),
            ("hdfs://%s/a" % HOST, "'hdfs' is not supported"),
        ):
            with self.subTest(uri):
                message = AGENT.refusal(command("true", uri))
                self.assertIn("'%s'" % uri, message)
                self.assertIn(cause, message.rpartition(uri)[2])

    def test_credentials_stay_out_of_the_message(self):
        uri = HTTP.replace("//", "//ann:hunter2@") + "missing?token=hunter2"
        self.assertNotIn("hunter2", AGENT.refusal(command("true", uri)))

    def test_kill_ends_the_download(self):
        task = AGENT.launch(command("true", served("stall-killed", b"x")))
        await_true("the download starts", lambda: REQUESTS["stall-killed"])
        self.assertEqual("TASK_KILLED", AGENT.kill(task).state)
        await_true("the connection closes", lambda: HUNG_UP["stall-killed"])

    @AS_ROOT
    def test_runs_as_the_tasks_user(self):
        uri = served("owned.tar", tar(Entry("d/file", mode=0o4755, uid=7)))
        self.assertEqual(
            "nobody 755",
            AGENT.output(
                command(
                    "stat -c '%U %a' d/file; touch d/new", uri, user="nobody"
                )
            ),
        )
        secret = AGENT.folder / "roots-own"
        secret.write_text("secret")
        secret.chmod(0o600)
        cached = {"value": str(secret), "cache": True}
        self.assertEqual(
            "secret", AGENT.output(command("cat roots-own", cached))
        )
        self.assertIn(
            "Permission denied",
            AGENT.refusal(command("true", cached, user="nobody")),
        )


class Archives(unittest.TestCase):
    def test_every_format(self):
        def one(name):
            return tar(directory("."), Entry("./" + name, name.encode()))

        zipped = io.BytesIO()
        with zipfile.ZipFile(zipped, "w") as archive:
            archive.writestr("dir/é", "é")
        self.assertEqual(
            "abcdéf",
            AGENT.output(
                command(
                    "cat a b c d dir/é f && test -f 1.tar && test ! -e kept",
                    served("1.tar", one("a")),
                    served("2.tgz", gzip.compress(one("b"))),
                    served("3.tar.bz2", bz2.compress(one("c"))),
                    served("4.tar.xz", lzma.compress(one("d"))),
                    served("5.zip", zipped.getvalue()),
                    served("f.gz", gzip.compress(b"f")),
                    {"value": served("6.tar", one("kept")), "extract": False},
                )
            ),
        )

    def test_nothing_leaves_the_sandbox(self):
        outside = AGENT.folder / "outside"
        outside.mkdir()
        (outside / "file").write_text("intact")
        up = "../" * 20 + str(outside)
        link = served("link.tar", tar(symlink("out", str(outside))))
        plain = served("plain", b"changed")
        for uris in (
            [served("up.tar", tar(Entry(up + "/file", b"changed")))],
            [served("through.tar", tar(symlink("out", up), Entry("out/file")))],
            [
                served(
                    "hard.tar",
                    tar(Entry("h", kind=tarfile.LNKTYPE, link=up + "/file")),
                )
            ],
            [served("device.tar", tar(Entry("dev", kind=tarfile.CHRTYPE)))],
            [link, served("later.tar", tar(Entry("out/file")))],
            [link, {"value": plain, "output_file": "out/file"}],
            [{"value": plain, "output_file": up + "/file"}],
            [{"value": plain, "output_file": str(outside / "file")}],
        ):
            with self.subTest(uris):
                self.assertIn("fetch", AGENT.refusal(command("true", *uris)))
        # An absolute entry and a file that replaces a link stay inside.
        self.assertEqual(
            "ab",
            AGENT.output(
                command(
                    "cat ./%s/file l" % outside,
                    served(
                        "abs.tar",
                        tar(
                            Entry("%s/file" % outside, b"a"),
                            symlink("l", "%s/file" % outside),
                        ),
                    ),
                    served("l", b"b"),
                )
            ),
        )
        self.assertEqual(
            [("file", "intact")],
            [(p.name, p.read_text()) for p in outside.iterdir()],
        )

    @AS_ROOT
    def test_a_link_named_stdout_gives_no_access_to_its_target(self):
        target = AGENT.folder / "roots-file"
        target.write_text("intact")
        uri = served("stdout.tar", tar(symlink("stdout", str(target))))
        AGENT.run(command("echo changed", uri, user="nobody"))
        self.assertEqual("intact", target.read_text())
        self.assertEqual("root", pwd.getpwuid(target.stat().st_uid).pw_name)

    def test_damaged_and_oversized_archives_fail(self):
        whole = gzip.compress(tar(Entry("a", os.urandom(200_000))))
        big = bytes(600_000)
        for uri, cause in (
            (served("page.zip", b"<html>"), "cannot read the archive"),
            (served("cut.tgz", whole[:100_000]), "cannot"),
            (served("plain.gz", b"text"), "not compressed"),
            (served("bomb.gz", gzip.compress(big * 2)), "--fetcher_max_size"),
            (
                served(
                    "bomb.tgz",
                    gzip.compress(tar(Entry("a", big), Entry("b", big))),
                ),
                "--fetcher_max_size",
            ),
        ):
            with self.subTest(uri):
                self.assertIn(cause, AGENT.refusal(command("true", uri)))


class Cache(unittest.TestCase):
    def test_a_cached_uri_is_downloaded_once(self):
        uri = {
            "value": served("once.tar", tar(Entry("a", b"x"))),
            "cache": True,
        }
        for _ in range(2):
            self.assertEqual(
                "x", AGENT.output(command("cat a; echo y > a", uri))
            )
        self.assertEqual(1, REQUESTS["once.tar"])

    def test_a_damaged_archive_is_not_kept(self):
        uri = {"value": served("fixed.tar", b"<html>"), "cache": True}
        self.assertIn("archive", AGENT.refusal(command("true", uri)))
        served("fixed.tar", tar(Entry("a", b"x")))
        self.assertEqual("x", AGENT.output(command("cat a", uri)))


if __name__ == "__main__":
    unittest.main()
