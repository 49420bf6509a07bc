"""A follower's workspace, with real git, ssh and buildah, and no cluster."""

import os
import pathlib
import shutil
import socket
import subprocess
import tempfile
import unittest

from prod.e2e.harness import rights
from prod.e2e.packages.git_server import LOGIN, GitServer

DRIVER = os.path.abspath("prod/cmd/mesos/follow/workspace_driver")
MESOS = os.path.abspath("prod/mesos")
DOCKERFILE = """FROM scratch AS base
COPY busybox /bin/
RUN ["/bin/busybox", "--install", "/bin"]
RUN --mount=type=cache,target=/c mkdir -p /d /e/f && chown 65534:999 /d
FROM base
RUN rm -r /e && mkdir /e
USER 65534
RUN touch /d/f && echo "built by $(id -u) [$(ls /e)]"
"""
BUILDAH = "buildah --root=$HOME/buildah --runroot=$HOME/buildah/run"


def output_of(*words):
    return subprocess.check_output(words, text=True)


class WorkspaceTest(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(
            self.enterContext(tempfile.TemporaryDirectory(dir="/var/tmp")))
        self.root.chmod(0o755)
        self.home = self.root / "home"
        self.home.mkdir()
        # In place of `mesos deploy`, the commit's own script runs.
        self.program = self.root / "program"
        self.program.write_text("#!/bin/sh\n. ./script\n")
        self.program.chmod(0o755)
        self.server = self.serve("blog")
        self.url = self.server.url

    def serve(self, name):
        return self.enterContext(GitServer(self.root / name, ip="127.0.0.1"))

    def start(self, mode="plain", credentials=LOGIN, flags=(), wrapper=()):
        self.driver = self.enterContext(subprocess.Popen(
            [*wrapper, DRIVER, mode, self.program, credentials, *flags],
            cwd=self.home, env={"PATH": os.defpath}, text=True,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE))

    def ask(self, commit="", branch="", keys="", variables=""):
        print(self.url, branch, keys, commit, variables, sep="|", end="\0",
              file=self.driver.stdin, flush=True)
        return "".join(iter(lambda: self.driver.stdout.read(1) or "\0", "\0"))

    def deploy(self, script, files=None, **request):
        return self.ask(
            self.server.commit({"script": script, **(files or {})}), **request)

    def link(self, path, commit):
        (self.server.tree / path).mkdir()
        self.server.git("update-index", "--add", "--cacheinfo",
                        f"160000,{commit},{path}")

    def test_a_branch_wins_over_a_tag(self):
        old = self.server.commit({"script": "echo $QUORATE_COMMIT"})
        for tag in "main", "v1":
            self.server.git("tag", "--message=tag", tag)
        new = self.server.commit({"script": "false"})
        self.start()
        self.assertEqual([self.ask(branch=b) for b in ("", "main", "v1")],
                         [new, new, old])
        self.assertIn("no branch or tag 'v2'", self.ask(branch="v2"))
        self.assertEqual(self.ask(old), old + "\nok")
        self.assertRegex(self.ask(new), "status 1\nfailed$")

    def test_a_server_refuses_single_commits(self):
        # In the old protocol, a server sends only what it has listed.
        (self.home / ".gitconfig").write_text("[protocol]\nversion = 0\n")
        old = self.server.commit({"script": "echo old"})
        self.server.commit({"script": "echo new"})
        self.start()
        self.assertEqual(self.ask(old, "main"), "old\nok")
        self.assertFalse((self.home / "git/shallow").exists())
        self.assertRegex(self.ask("1" * 40), "^cannot fetch: .*\nfailed$")

    def test_only_the_same_server_gets_the_credentials(self):
        other = self.serve("lib")
        self.link("lib", other.commit({"word": "pinned\n"}))
        other.commit({"word": "later\n"})
        self.start()
        for url, expected in (("../lib", "^word\npinned\nok"),
                              ("git@127.0.0.1:lib", "^word\npinned\nok"),
                              (other.url, "lib stays empty.*403"),
                              (other.tree, "stays empty.*'file' not allowed"),
                              (f"{other.url}\nupdate=none", "No such file")):
            self.assertRegex(self.deploy("ls -A lib; cat lib/word", {
                ".gitmodules": f'[submodule "lib"]\npath=lib\nurl={url}\n'}),
                expected)

    def test_only_a_refused_submodule_is_left_out(self):
        other = self.serve("lib")
        commit = other.commit({"word": "pinned\n"})
        for path in "lib", "private":
            self.link(path, commit)
        self.start()
        with socket.socket() as closed:
            closed.bind(("127.0.0.1", 0))
            down = f"http://127.0.0.1:{closed.getsockname()[1]}/lib"
            for url, expected in ((down, "cannot fetch a sub.*\nfailed"),
                                  (other.url, "private stays.*\npinned\nok")):
                self.assertRegex(self.deploy("cat lib/word", {
                    ".gitmodules": '[submodule "a"]\npath=lib\nurl=../lib\n'
                    f'[submodule "b"]\npath=private\nurl={url}\n'}), expected)

    def test_the_committed_variables_are_named(self):
        self.start()
        self.assertRegex(
            self.deploy("cat .env", {".env": "A=committed\n"},
                        variables="A=stored"), r"\.env.*\nA=committed\nok")

    def test_what_is_not_fetched_fails_only_its_users(self):
        self.link("stray", "1" * 40)
        self.program = MESOS
        self.start(flags=["--print", "--project=blog"])
        pointer = "logo.png, which is only a pointer.*\nfailed$"
        empty = "stray, which is an empty submodule.*\nfailed$"
        for keys, ignored, expected in (
                ("image: web", "", "ok$"),
                ("image: web, volumes: ['./logo.png:/a:ro']", "", pointer),
                ("image: web, volumes: ['./stray:/a']", "", empty),
                ("build: .", "stray", pointer),
                ("build: .", "*.png", empty),
                ("build: .", "*.png\nstray", "ok$")):
            self.assertRegex(self.deploy("", {
                "compose.yaml": f"services: {{web: {{{keys}}}}}",
                "Dockerfile": "FROM scratch\nCOPY . /",
                ".dockerignore": ignored,
                "logo.png": "version https://git-lfs.github.com/spec/v1\n"}),
                expected)

    def test_a_commit_is_on_its_branch_until_a_force_push(self):
        self.start()
        script = f"{DRIVER} check"
        first = self.server.commit({"script": script, "word": "1"})
        second = self.server.commit({"word": "2"})
        self.assertEqual(self.ask(second), "on the branch\nok")
        self.server.commit({"word": "3"})
        self.server.commit({"word": "4"})
        self.assertEqual(self.ask(second), "on the branch\nok")
        self.server.git("reset", "--hard", first)
        self.assertEqual(self.ask(second), "withdrawn\nok")
        self.server.commit({"word": "5"})
        self.assertEqual(self.ask(second), "withdrawn\nok")
        self.assertEqual(self.ask(first), "on the branch\nok")

    def test_compose_gets_the_variables_and_the_commit(self):
        self.program = MESOS
        self.start(flags=["--print", "--project=blog"])
        for files in {}, {".env": "A=committed"}:
            commit = self.server.commit({
                "compose.yaml": "services: {web: {image: web, env_file: .env}}",
                "compose.override.yaml": "services: {web: {environment: "
                                         "[B=$A-$QUORATE_COMMIT]}}", **files})
            output = self.ask(commit, variables="A=stored")
            self.assertRegex(output, r"A\W+stored")
            self.assertIn("stored-" + commit, output)
            self.assertIn("compose.override.yaml is merged", output)

    def test_a_cancelled_job_leaves_nothing_behind(self):
        self.start()
        self.assertEqual(self.deploy("""touch ../git/shallow.lock
            (trap '' TERM; setsid sleep 60 & echo $! >../orphan)
            trap 'echo terminated >../signal' TERM
            echo cancel me; sleep 60 & wait"""), "cancel me\ncancelled")
        self.assertEqual(
            self.deploy("cat ../signal; [ ! -e /proc/$(cat ../orphan) ]"),
            "terminated\nok")

    def test_old_commits_go(self):
        self.start()
        counts = [self.deploy(f"find ../git/objects -type f | wc -l #{i}")
                  for i in range(11)]
        self.assertEqual(counts[9:], ["30\nok", "3\nok"])

    def serve_ssh(self, port, name):
        """Its mount namespace gives root another home directory."""
        output_of("dropbearkey", "-t", "ed25519", "-f", self.root / name)
        (self.root / "passwd").write_text(f"root:x:0:0::{self.root}:/bin/sh\n")
        server = self.enterContext(subprocess.Popen(
            ["unshare", "--mount", "sh", "-ec",
             "mount --bind passwd /etc/passwd; exec /usr/sbin/dropbear -FEs "
             f"-r $PWD/{name} -P pid -p 127.0.0.1:{port}"],
            cwd=self.root, stderr=subprocess.PIPE))
        self.addCleanup(server.terminate)
        self.assertIn(b"Not backgrounding", server.stderr.readline())
        return server

    @rights.needs("containers")
    def test_ssh_remembers_the_server(self):
        with socket.create_server(("127.0.0.1", 0)) as free:
            port = free.getsockname()[1]
        key = self.root / ".ssh/key"
        key.parent.mkdir(0o700)
        output_of("ssh-keygen", "-t", "ed25519", "-N", "", "-f", key)
        key.with_suffix(".pub").rename(key.with_name("authorized_keys"))
        server = self.serve_ssh(port, "first")
        self.url = f"ssh://root@127.0.0.1:{port}{self.server.tree}"
        commit = self.server.commit({"script": "true"})
        self.start("confined", key.read_text().strip())
        keys = self.ask().removeprefix(commit)
        self.assertRegex(keys, r"^\S+ ssh-ed25519 \S+\n$")
        self.assertEqual(self.ask(keys=keys), commit + keys)
        self.assertEqual(self.ask(commit, keys=keys), "ok")
        server.terminate()
        server.wait()
        self.serve_ssh(port, "second")
        self.assertIn("HAS CHANGED", self.ask(keys=keys))
        self.assertIn("HAS CHANGED", self.ask(commit, keys=keys))

    @rights.needs("containers")
    def test_a_confined_build_lacks_the_hosts_files(self):
        shutil.copy("/bin/busybox", self.server.tree)
        self.start("confined", wrapper=["setpriv", "--no-new-privs"])
        build = ("unshare --pid --kill-child --mount-proc "
                 f"{BUILDAH} build --layers -t web $QUORATE_BUILD_FLAGS")
        self.assertRegex(
            self.deploy(f"{build} . && {BUILDAH} push web dir:../image",
                        {"Dockerfile": DOCKERFILE}),
            r"(?s)built by 65534 \[\].*\nok$")
        self.assertRegex(
            self.deploy(f"{build} --build-context=host={self.server.tree} .", {
                "Dockerfile": "FROM scratch\nCOPY --from=host script /\n"}),
            "(?s)no such file.*\nfailed$")
        self.assertNotEqual(
            (self.home / "confined/follower/tree").stat().st_uid, 0)

    @rights.needs("containers")
    def test_a_confined_build_lacks_the_sockets_that_docker_denies(self):
        self.start("confined")
        self.assertEqual(self.deploy("""perl -le 'for (2, 38, 40) {
            print socket(S, $_, 1, 0) ? "open" : 0 + $! }'"""),
                         "open\n1\n1\nok")

    @rights.needs("containers")
    def test_a_host_without_runc_builds_with_crun(self):
        self.start(wrapper=["unshare", "--mount", "sh", "-ec", """
            mount --bind /dev/null /usr/sbin/runc
            mount -t tmpfs programs /usr/local/sbin
            ln -s /bin/true /usr/local/sbin/crun; exec "$@" """, "sh"])
        self.assertEqual(self.deploy("echo $BUILDAH_RUNTIME"), "crun\nok")

    @rights.needs("containers")
    def test_without_namespaces_nobody_deploys(self):
        self.start("confined", wrapper=["setpriv", "--bounding-set=-sys_admin"])
        self.assertEqual(
            self.deploy("id -un; cat $QUORATE_SOURCE_VARIABLES",
                        variables="A=1\n"), "nobody\nA=1\nok")


if __name__ == "__main__":
    unittest.main()
