"""POST stores an order in PostgreSQL. GET counts them, cached in Redis."""

import contextlib
import http.server
import pathlib
import signal
import sys

import psycopg2  # type: ignore
import redis  # type: ignore

VERSION = 1
PASSWORD = pathlib.Path("/run/secrets/password").read_text().strip()
CACHE = redis.Redis("cache", socket_timeout=1)


def query(statement: str) -> int:
    with contextlib.closing(psycopg2.connect(
            host="db", user="postgres", password=PASSWORD)) as connection:
        connection.autocommit = True
        cursor = connection.cursor()
        cursor.execute(statement)
        return int(cursor.fetchone()[0])


def count_orders() -> str:
    """Also works while Redis is down."""
    with contextlib.suppress(redis.RedisError):
        if cached := CACHE.get("orders"):
            return f"{int(cached)} orders (cached)"
    count = query("select count(*) from orders")
    with contextlib.suppress(redis.RedisError):
        CACHE.set("orders", count, ex=2)
    return f"{count} orders"


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.answer("healthy" if self.path == "/health" else count_orders())

    def do_POST(self) -> None:
        number = query("insert into orders default values returning id")
        self.answer(f"stored order {number}")

    def answer(self, text: str) -> None:
        self.send_response(200)
        self.send_header("Content-Type", "text/plain")
        self.end_headers()
        self.wfile.write(f"version {VERSION}: {text}\n".encode())


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    with http.server.ThreadingHTTPServer(("", 8000), Handler) as server:
        server.daemon_threads = False  # Open requests end before the exit.
        server.serve_forever()
