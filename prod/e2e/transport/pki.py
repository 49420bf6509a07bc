"""Certificate authorities for tests, made with the openssl program."""
import dataclasses
import pathlib
import subprocess

_NEW_KEY = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes")


def openssl(*arguments: object, stdin: bytes = b"") -> bytes:
    return subprocess.run(["openssl", *map(str, arguments)], input=stdin,
                          capture_output=True, check=True).stdout


@dataclasses.dataclass
class Identity:
    certificate: pathlib.Path
    key: pathlib.Path

    def flags(self) -> list[str]:
        return [f"--ssl_cert_file={self.certificate}",
                f"--ssl_key_file={self.key}"]

    def curl_flags(self) -> list[str]:
        return ["--cert", str(self.certificate), "--key", str(self.key)]


class Authority:
    def __init__(self, directory: pathlib.Path) -> None:
        directory.mkdir(parents=True)
        self._directory = directory
        self._key = directory / "ca.key"
        self.certificate = directory / "ca.pem"
        openssl("req", "-x509", *_NEW_KEY, "-subj", f"/CN={directory.name}",
                "-keyout", self._key, "-out", self.certificate)

    def issue(self, name: str, hosts: str = "IP:127.0.0.1",
              days: int = 2) -> Identity:
        """A negative `days` gives a certificate that has expired."""
        identity = Identity(self._directory / f"{name}.pem",
                            self._directory / f"{name}.key")
        request = openssl("req", *_NEW_KEY, "-subj", f"/CN={name}", "-addext",
                          f"subjectAltName={hosts}", "-keyout", identity.key)
        openssl("x509", "-req", "-CA", self.certificate, "-CAkey", self._key,
                "-copy_extensions", "copy", "-days", days,
                "-out", identity.certificate, stdin=request)
        return identity

    def flags(self) -> list[str]:
        return ["--ssl_enabled", f"--ssl_ca_file={self.certificate}"]
