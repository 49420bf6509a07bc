"""A stand-in for the Debian package of Mesos, with its units and scripts.

Mesosphere's wrapper calls the agent `slave`, and Apache's calls it `agent`.
That word names its program, its file in /etc/default and its directory of
flags. The program is Quorate's agent, from a package that is unpacked in
PREFIX.
"""

import pathlib

from prod.packaging.deb import testing

PREFIX = "/opt/stand-in"
_WRAPPER = """#!/bin/bash
set -a
. /etc/default/mesos
. /etc/default/mesos-WORD
set +a
flags=(${MASTER:+--master=$MASTER} ${IP:+--ip=$IP} ${LOGS:+--log_dir=$LOGS}
       ${ISOLATION:+--isolation=$ISOLATION})
for file in /etc/mesos-WORD/*; do flags+=("--${file##*/}=$(cat "$file")"); done
exec /usr/sbin/mesos-WORD "${flags[@]}"
"""
_AGENT = f"""#!/bin/bash
exec -a "$0" {PREFIX}/usr/libexec/quorate/mesos-agent "$@"
"""
_UNIT = """[Service]
ExecStart=%s
KillMode=process
Restart=always
RestartSec=1
Delegate=true

[Install]
WantedBy=multi-user.target
"""
_POSTINST = """#!/bin/sh
systemctl enable mesos-master
systemctl enable mesos-slave
"""


def build(directory: pathlib.Path, word: str) -> pathlib.Path:
    settings = {"etc/default/mesos": "LOGS=/var/log/mesos\n",
                f"etc/default/mesos-{word}": "MASTER=localhost:5050\n",
                f"etc/mesos-{word}/work_dir": "/var/lib/mesos\n",
                "etc/mesos-master/quorum": "1\n"}
    files = {
        **settings,
        "DEBIAN/conffiles": "".join(f"/{path}\n" for path in settings),
        "DEBIAN/postinst": _POSTINST,
        "usr/bin/mesos-init-wrapper": _WRAPPER.replace("WORD", word),
        f"usr/sbin/mesos-{word}": _AGENT,
        "lib/systemd/system/mesos-slave.service":
            _UNIT % "/usr/bin/mesos-init-wrapper",
        "lib/systemd/system/mesos-master.service":
            _UNIT % "/bin/sleep infinity"}
    return testing.stand_in_package(
        directory, "mesos", "1.11.0",
        {path: text.encode() for path, text in files.items()})
