"""Echoes the messages of a stream.

    streams.py websocket|grpc
"""

import asyncio
import concurrent.futures
import os
import sys
from collections.abc import Iterator
from typing import Any

import grpc  # type: ignore[import]
import websockets.server


def serve_grpc(port: int) -> None:
    def echo(messages: Iterator[bytes], call: Any) -> Iterator[bytes]:
        for message in messages:
            if message == b"fail":
                call.abort(grpc.StatusCode.NOT_FOUND, "as asked")
            yield message

    server = grpc.server(concurrent.futures.ThreadPoolExecutor(8), [
        grpc.method_handlers_generic_handler(
            "test", {"Echo": grpc.stream_stream_rpc_method_handler(echo)})])
    server.add_insecure_port(f"127.0.0.1:{port}")
    server.start()
    server.wait_for_termination()


async def serve_websocket(port: int) -> None:
    async def echo(socket: Any) -> None:
        async for message in socket:
            await socket.send(message)

    async with websockets.server.serve(echo, "127.0.0.1", port) as server:
        await server.wait_closed()


if __name__ == "__main__":
    if sys.argv[1] == "grpc":
        serve_grpc(int(os.environ["PORT0"]))
    else:
        asyncio.run(serve_websocket(int(os.environ["PORT0"])))
