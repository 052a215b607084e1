"""Writes to numbered streams, for the benchmarks that need very many of them."""
import collections
import contextlib
import http.client
import itertools
import re
import socket
import sys
import time
from collections.abc import Iterator

from .harness import TIMEOUT_SECONDS

CONNECTIONS, DEPTH = 32, 16
STATUS = re.compile(rb"HTTP/1\.1 (\d{3}) ")


def path(stream: int) -> str:
    return f"/v1/stream/tenant-0001/orders/{stream:022d}"


def write(method: str, stream: int, body: bytes = b"x" * 40) -> bytes:
    head = f"{method} {path(stream)} HTTP/1.1\r\nHost: localhost\r\nContent-Type: text/plain\r\n"
    return f"{head}Content-Length: {len(body)}\r\n\r\n".encode() + body


def connect(port: int) -> socket.socket:
    made = socket.create_connection(("127.0.0.1", port), TIMEOUT_SECONDS)
    made.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return made


def receive(connection: socket.socket) -> bytes:
    return connection.recv(1 << 16) or sys.exit("a node has closed a connection")


def call(port: int, method: str, target: str, body: bytes | None = None) -> int:
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=TIMEOUT_SECONDS)) as connection:
        connection.request(method, target, body, {"Content-Type": "text/plain"})
        response = connection.getresponse()
        response.read()
        return response.status


def pipeline(port: int, requests: Iterator[bytes], expected: int) -> tuple[int, float]:
    """Sends requests in rounds, until they end or one gets 507. Returns the successes and the longest round."""
    statuses: collections.Counter[int] = collections.Counter()
    longest = 0.0
    with contextlib.ExitStack() as stack:
        connections = [stack.enter_context(connect(port)) for _ in range(CONNECTIONS)]
        while not statuses[507] and any(batches := [list(itertools.islice(requests, DEPTH)) for _ in connections]):
            began = time.perf_counter()
            for connection, batch in zip(connections, batches):
                connection.sendall(b"".join(batch))
            for connection, batch in zip(connections, batches):
                data = b""
                while len(found := STATUS.findall(data)) < len(batch):
                    data += receive(connection)
                statuses.update(map(int, found))
            longest = max(longest, time.perf_counter() - began)
    if set(statuses) - {expected, 507}:
        sys.exit(f"unexpected statuses: {dict(statuses)}")
    return statuses[expected], longest
