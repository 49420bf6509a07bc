"""Built images on three masters, each with a real docker-registry."""

import base64
import hashlib
import json
import os
import urllib.parse

from prod.e2e.configuration.daemons import DaemonTest
from prod.e2e.harness.framework import Framework
from prod.e2e.harness.harness import HOST, await_true, free_base_port
from prod.local import http_client

PART = 4 << 20


def digest(content):
    return "sha256:" + hashlib.sha256(content).hexdigest()


def ask(port, method, target, body=None, headers=None):
    return http_client.try_request((HOST, port), method, target, body, headers)


class CopiesTest(DaemonTest):
    def start_master(self, port):
        addresses = ",".join(f"{HOST}:{each}" for each in self.ports)
        self.masters[port] = self.master(
            "--masters=" + addresses, "--quorum=2", "--image_retention=3secs",
            port=port)

    def send(self, port, blob):
        upload = ""
        for offset in range(0, len(blob), PART):
            query = urllib.parse.urlencode({
                "upload": upload,
                "digest": digest(blob) if offset + PART >= len(blob) else ""})
            upload = ask(port, "POST", "/images/shop?" + query,
                         blob[offset:offset + PART]).check().json["upload"]

    def upload(self, port, *layers):
        """Returns the image's digest, once a majority has it."""
        blobs = {digest(each): each for each in (b"{}", *layers)}
        config, *rest = ({"digest": name, "size": len(blob)}
                         for name, blob in blobs.items())
        manifest = json.dumps(
            {"schemaVersion": 2, "config": config, "layers": rest}).encode()

        def is_stored():
            answer = ask(port, "PUT", "/images/shop", manifest)
            if answer.status != 200:
                return False
            for name in answer.json.get("missing", []):
                self.send(port, blobs[name])
            return answer.json.get("copies", 0) >= 2

        await_true("a majority has the image", is_stored)
        return digest(manifest)

    def has(self, port, blob):
        return ask(port, "GET", "/v2/shop/web/blobs/" + digest(blob), None,
                   {"Quorate-Own-Images": "true"}).body == blob

    def keep(self, framework, image):
        framework.call({"type": "MESSAGE", "message": {
            "agent_id": {"value": ""},
            "executor_id": {"value": "quorate/images"},
            "data": base64.b64encode(f"shop@{image}\n".encode()).decode()}})

    def test_images_are_copied_repaired_and_collected(self):
        base = free_base_port(3)
        self.ports, self.masters = [base, base + 1, base + 2], {}
        for port in self.ports:
            self.start_master(port)
        framework = Framework([(HOST, port) for port in self.ports], "marathon")
        self.addCleanup(framework.close)
        leader = framework.subscribe()[1]
        other = next(port for port in self.ports if port != leader)
        self.masters[other].stop()

        large, old = os.urandom(2 * PART + 1), b"an old layer"
        kept = self.upload(leader, large)
        self.upload(leader, large, old)
        self.start_master(other)
        await_true("the master serves what it lacks", lambda: ask(
            other, "GET", "/v2/shop/web/blobs/" + digest(old)).body == old)
        self.assertFalse(self.has(other, large))

        def has_settled():
            self.keep(framework, kept)
            return not any(self.has(port, old) or not self.has(port, large)
                           for port in self.ports)

        await_true("each master has only the kept image", has_settled)
        self.assertEqual(ask(leader, "GET", "/v2/blog/web/blobs/"
                             + digest(large)).status, 404)
        self.assertEqual(ask(leader, "POST", "/images/shop?digest="
                             + digest(large), b"other bytes").status, 400)
