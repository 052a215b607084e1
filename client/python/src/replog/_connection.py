"""One HTTP/1.1 connection, on a socket that the client owns.

The pools of httpx hide their sockets. With them, `close` could not wake a reader, a forked child could not drop its
copies, and a cancelled task would leave a socket open. So h11 speaks the protocol here, and httpx only builds and
decodes the messages.
"""

import encodings.idna  # noqa: F401  a child would wait for ever for an import that another thread has begun
import os
import socket
import ssl
import threading
import time
from collections.abc import Callable, Iterable
from contextlib import suppress
from typing import Any, TypeVar

import h11
import httpx

from ._runtime import Runtime

T = TypeVar("T")

_RECORDS = 1 << 18

# A fork waits for the step of OpenSSL that runs, so that the child inherits none of its locks. No step blocks.
_openssl = threading.RLock()
if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_openssl.acquire, after_in_parent=_openssl.release, after_in_child=_openssl.release)


class _Tls:
    def __init__(self, below: "Connection | _Tls", context: ssl.SSLContext, host: str) -> None:
        self._below = below
        self._incoming, self._outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        with _openssl:
            self._session = context.wrap_bio(self._incoming, self._outgoing, server_hostname=host)

    async def shake_hands(self) -> None:
        await self._run(self._session.do_handshake)

    async def write(self, data: bytes) -> None:
        for start in range(0, len(data), _RECORDS):
            await self._run(self._session.write, data[start : start + _RECORDS])
            await self._below.write(self._outgoing.read())

    async def read(self) -> bytes:
        try:
            return await self._run(self._session.read, _RECORDS)
        except ssl.SSLEOFError:  # h11 knows whether the response is whole
            return b""

    async def _run(self, step: Callable[..., T], *args: Any) -> T:
        while True:
            with suppress(ssl.SSLWantReadError), _openssl:
                return step(*args)
            await self._below.write(self._outgoing.read())
            if data := await self._below.read():
                self._incoming.write(data)
            else:
                self._incoming.write_eof()


class Connection:
    """One call uses it at a time. Failures are OSError and h11.ProtocolError."""

    def __init__(self, runtime: Runtime, url: str) -> None:
        self._socket: socket.socket | None = None
        self.url = url
        self.loop = runtime.loop()
        self.idle_since: float | None = None
        """Is set while the connection can take another request."""
        self.timeout = 0.0
        """The longest silence."""
        self.until = 0.0
        self._tls: _Tls | None = None
        self._runtime = runtime
        self._lock = threading.RLock()  # or else `abort` could hit the next socket with the same number
        self._is_aborted = False

    @property
    def top(self) -> "Connection | _Tls":
        """Reads and writes through all layers of TLS."""
        return self._tls or self

    async def connect(self, addresses: Iterable[tuple[Any, ...]]) -> None:
        failure = OSError("the host has no address")
        for family, kind, protocol, _, address in addresses:
            try:
                self._socket = socket.socket(family, kind, protocol)
                self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                return await self._runtime.connect(self._socket, address, self._seconds())
            except OSError as error:
                self.close()
                failure = error
        raise failure

    async def start_tls(self, context: ssl.SSLContext, url: httpx.URL) -> None:
        self._tls = _Tls(self.top, context, url.raw_host.decode())
        await self._tls.shake_hands()

    async def exchange(
        self, method: str, target: bytes, headers: list[tuple[bytes, bytes]], body: bytes
    ) -> tuple[h11.Response, bytes]:
        self.idle_since = None
        http = h11.Connection(h11.CLIENT, max_incomplete_event_size=100 << 10)
        events = h11.Request(method=method, target=target, headers=headers), h11.Data(body), h11.EndOfMessage()
        is_sent = False
        with suppress(ConnectionError):  # a node may refuse a request before it has read the body
            await self.top.write(b"".join(http.send(event) or b"" for event in events))
            is_sent = True
        head, parts = None, []
        while True:
            event = http.next_event()
            if event is h11.NEED_DATA:
                data = await self.top.read()
                if not data and head is None:
                    raise ConnectionError("the connection has ended without a response")
                http.receive_data(data)
            elif isinstance(event, h11.Response):
                head = event
            elif isinstance(event, h11.Data):
                parts.append(event.data)
            elif not isinstance(event, h11.InformationalResponse):
                break
        if head is None:
            raise ConnectionError("the server has switched to another protocol")
        if is_sent and http.their_state is h11.DONE and http.trailing_data == (b"", False):
            self.idle_since = time.monotonic()
        return head, b"".join(parts)

    async def write(self, data: bytes) -> None:
        assert self._socket
        rest = memoryview(data)
        while rest:
            rest = rest[await self._runtime.send(self._socket, rest, self._seconds()) :]

    async def read(self) -> bytes:
        assert self._socket
        data = await self._runtime.receive(self._socket, self._seconds())
        if not data and self._is_aborted:
            raise ConnectionAbortedError("the client is closed")
        return data

    def is_silent(self) -> bool:
        """An idle connection that has something to read has been closed by the other side."""
        assert self._socket
        try:
            self._socket.setblocking(False)
            self._socket.recv(1, socket.MSG_PEEK)
        except OSError as error:
            return isinstance(error, BlockingIOError)
        return False

    def abort(self) -> None:
        """Wakes the call that uses the connection, from any thread. That call then closes it."""
        with self._lock, suppress(OSError):  # it is not connected
            self._is_aborted = True
            if self._socket:
                self._socket.shutdown(socket.SHUT_RDWR)

    def close(self) -> None:
        with self._lock, suppress(OSError):  # the other side has reset it
            if self._socket:
                self._socket.close()

    def disown(self) -> None:
        """Closes a forked child's copy of the socket. That sends nothing, so the parent's connection stays."""
        self._lock = threading.RLock()
        self.close()

    def __del__(self) -> None:
        self.disown()

    def _seconds(self) -> float:
        if self._is_aborted:
            raise ConnectionAbortedError("the client is closed")
        if (left := self.until - time.monotonic()) <= 0:
            raise TimeoutError("timed out")
        return min(self.timeout, left)
