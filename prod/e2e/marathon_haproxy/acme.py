"""pebble as an ACME server, with a name server of its own."""

import http.server
import json
import pathlib
import socket
import socketserver
import ssl
import subprocess
import threading
from collections.abc import Callable
from typing import Any

from prod.e2e.harness.harness import HOST, await_true, free_base_port
from prod.local import http_client, processes


class _Names(socketserver.UDPServer):
    """Gives every name the IPv4 address `target`, and the TXT `text`."""

    target = HOST
    text = b""

    def finish_request(self, request: Any, client_address: Any) -> None:
        query = request[0]
        question = query[12:query.index(0, 12) + 5]
        kind = question[-4:]
        data = {b"\0\1\0\1": socket.inet_aton(self.target),
                b"\0\x10\0\1": bytes([len(self.text)]) + self.text
                }.get(kind, b"")
        head = query[:2] + bytes([0x85, 0x80, 0, 1, 0, bool(data), 0, 0, 0, 0])
        record = b"\xc0\x0c" + kind + bytes([0, 0, 0, 0, 0, len(data)]) + data
        self.socket.sendto(head + question + record * bool(data),
                           client_address)


def serve_dns_api(at_exit: Callable[..., Any], names: _Names,
                  token: str) -> str:
    """Returns a URL. With /TOKEN, it serves lego's provider httpreq."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            body = self.rfile.read(int(self.headers["Content-Length"]))
            if not self.path.startswith(f"/{token}/"):
                return self.send_error(403)
            if self.path.endswith("/present"):
                names.text = json.loads(body)["value"].encode()
            self.send_response(200)
            self.end_headers()

    server = http.server.HTTPServer((HOST, 0), Handler)
    threading.Thread(target=server.serve_forever).start()
    at_exit(server.server_close)
    at_exit(server.shutdown)
    return f"http://{HOST}:{server.server_port}"


class Pebble:
    """Listens on `ip`, and fetches all challenges from `balancer`."""

    def __init__(self, at_exit: Callable[..., Any], folder: pathlib.Path,
                 balancer: tuple[str, int], lifetime_seconds: int = 86400,
                 ip: str = HOST) -> None:
        folder.mkdir()
        port = free_base_port(2)
        self.url = f"https://{ip}:{port}/dir"
        self.ca_file = folder / "server.pem"
        key = folder / "server.key"
        subprocess.run(
            ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
             "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=pebble",
             "-addext", "subjectAltName=IP:" + ip, "-keyout", key,
             "-out", self.ca_file], check=True, capture_output=True)
        (folder / "config").write_text(json.dumps({"pebble": {
            "listenAddress": f"{ip}:{port}", "httpPort": balancer[1],
            "managementListenAddress": f"{ip}:{port + 1}",
            "certificate": str(self.ca_file), "privateKey": str(key),
            "certificateValidityPeriod": lifetime_seconds}}))
        self.names = _Names((HOST, 0), socketserver.BaseRequestHandler)
        self.names.target = balancer[0]
        threading.Thread(target=self.names.serve_forever).start()
        at_exit(self.names.server_close)
        at_exit(self.names.shutdown)
        self.process = processes.Process("pebble", folder)
        at_exit(self.process.stop, 5)
        self.process.start([
            "env", "PEBBLE_VA_NOSLEEP=1", "PEBBLE_WFE_NONCEREJECT=0",
            "PEBBLE_AUTHZREUSE=0", "pebble", f"-config={folder}/config",
            f"-dnsserver={HOST}:{self.names.server_address[1]}"])
        tls = ssl.create_default_context(cafile=self.ca_file)

        def get(number: int, path: str) -> http_client.Response:
            return http_client.try_request((ip, number), "GET", path, tls=tls)

        await_true("pebble serves", lambda: get(port, "/dir").status
                   == get(port + 1, "/roots/0").status == 200)
        # The authority of the certificates that pebble issues.
        self.root_file = folder / "root.pem"
        self.root_file.write_text(get(port + 1, "/roots/0").text)
        self.trust = ssl.create_default_context(cafile=self.root_file)

    def fetch(self, address: tuple[str, int], name: str,
              method: str = "GET") -> tuple[bytes, http_client.Response]:
        """The verified certificate and the answer, or b"" and the failure."""
        connection = http_client.connect(address, timeout=30)
        try:
            connection.sock = self.trust.wrap_socket(
                socket.create_connection(address, 30), server_hostname=name)
            certificate = connection.sock.getpeercert(binary_form=True)
            return certificate or b"", http_client.exchange(
                connection, method, "/", None, {"Host": name})
        except OSError as error:
            return b"", http_client.failure(error)
        finally:
            connection.close()
