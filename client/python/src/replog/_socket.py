"""A socket with its layers of TLS. `close` wakes its reader, and a forked child can drop its copy."""

import encodings.idna  # noqa: F401  a child would wait for ever for an import that another thread has begun
import os
import socket
import ssl
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from itertools import chain, zip_longest
from typing import Any

from ._runtime import Runtime
from ._threads import start_thread

_RECORD = 1 << 14
_RECORDS = 1 << 18
_NEXT_ADDRESS_AFTER = 0.25  # RFC 8305

# A fork waits for the step of OpenSSL that runs, so that the child inherits none of its locks. No step blocks.
_openssl = threading.RLock()
if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_openssl.acquire, after_in_parent=_openssl.release, after_in_child=_openssl.release)


def load_trust(load: Callable[[], ssl.SSLContext]) -> ssl.SSLContext:
    with _openssl:
        return load()


class Socket:
    """One call uses it at a time. Each failure is an OSError."""

    def __init__(self, runtime: Runtime) -> None:
        self.timeout = 0.0
        """The longest silence."""
        self._until = 0.0
        self._runtime = runtime
        self._alarm = runtime.alarm()
        self._sockets: list[socket.socket] = []  # several only while it connects
        self._lock = threading.RLock()  # or else `abort` could hit the next socket with the same number
        self._is_aborted = False

    def begin_call(self, until: float) -> None:
        self._until, self._alarm = until, self._runtime.alarm()  # the last call may have had another event loop

    async def connect(self, host: str, port: int) -> None:
        addresses = _alternating(await self._resolve(host, port))
        dialer, connected = self._runtime.dialer(), None
        failure = OSError("the host has no address")
        try:
            while not connected:
                if not addresses and not dialer.is_waiting():
                    raise failure
                end = self._end_of_wait()
                try:
                    if addresses:
                        family, kind, protocol, _, address = addresses.pop(0)
                        self._sockets.append(sock := socket.socket(family, kind, protocol))
                        sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                        sock.setblocking(False)
                        dialer.add(sock, address)
                    if addresses:
                        end = min(end, time.monotonic() + _NEXT_ADDRESS_AFTER)
                    connected = await dialer.wait(end, self._alarm)
                except OSError as error:
                    failure = error
                    continue
                if not connected and not addresses:
                    raise TimeoutError("timed out")
        finally:
            await dialer.close()
        self.close(but=connected)

    async def write(self, data: bytes) -> None:
        rest = memoryview(data)
        while rest:
            end = self._end_of_wait()
            try:
                rest = rest[self._sockets[0].send(rest) :]
            except BlockingIOError:
                rest = rest[await self._runtime.send(self._sockets[0], rest, end, self._alarm) :]

    async def read(self) -> bytes:
        end = self._end_of_wait()
        data = await self._runtime.receive(self._sockets[0], end, self._alarm)
        if not data and self._is_aborted:
            raise ConnectionAbortedError("the client is closed")
        return data

    def is_open(self) -> bool:
        return bool(self._sockets)

    def is_silent(self) -> bool:
        """An idle connection that has something to read has been closed by the other side."""
        try:
            self._sockets[0].recv(1, socket.MSG_PEEK)
        except OSError as error:
            return isinstance(error, BlockingIOError)
        return False

    def abort(self) -> None:
        """Wakes the call that uses the socket, from any thread. That call then closes it."""
        with self._lock:
            self._is_aborted = True
            self._alarm.ring()  # `shutdown` tells the node at once, but on Windows it wakes no reader
            for sock in self._sockets:
                with suppress(OSError):  # it is not connected
                    sock.shutdown(socket.SHUT_RDWR)

    def close(self, but: socket.socket | None = None) -> None:
        with self._lock:
            for sock in self._sockets:
                if sock is not but:
                    with suppress(OSError):  # the other side has reset it
                        sock.close()
            self._sockets = [but] if but else []

    def disown(self) -> None:
        """Closes a forked child's copy of the socket. That sends nothing, so the parent's connection stays."""
        self._lock, sockets, self._sockets = threading.RLock(), self._sockets, []
        self._is_aborted = True
        for sock in sockets:
            with suppress(OSError):  # it is closed
                socket.close(sock.detach())  # uvloop would put off `sock.close` until its wait ends

    def _end_of_wait(self) -> float:
        if self._is_aborted:
            raise ConnectionAbortedError("the client is closed")
        if (now := time.monotonic()) >= self._until:
            raise TimeoutError("timed out")
        return min(now + self.timeout, self._until)

    async def _resolve(self, host: str, port: int) -> list[Any]:
        """Looks a name up in a thread, because nothing can interrupt the system's resolver."""
        with suppress(socket.gaierror):  # it is a name
            return socket.getaddrinfo(host.encode(), port, type=socket.SOCK_STREAM, flags=socket.AI_NUMERICHOST)
        result: list[Any] | OSError = TimeoutError(f"no address for {host} in time")
        alarm = self._alarm

        def look_up() -> None:
            nonlocal result
            try:
                result = socket.getaddrinfo(host.encode(), port, type=socket.SOCK_STREAM)
            except OSError as error:
                result = error
            finally:
                alarm.ring()

        self._end_of_wait()
        try:
            start_thread("replog-resolver", look_up)
        except RuntimeError:  # a function of atexit can start no thread
            look_up()
        await alarm.wait(self._until)
        if isinstance(result, OSError):
            raise result
        self._alarm = self._runtime.alarm()  # an alarm rings only once
        return result


class Tls:
    def __init__(self, below: Socket | Tls, context: ssl.SSLContext, host: str) -> None:
        self._below = below
        self._incoming, self._outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        with _openssl:
            context.set_alpn_protocols(["http/1.1"])
            self._session = context.wrap_bio(self._incoming, self._outgoing, server_hostname=host)

    @classmethod
    async def over(cls, below: Socket | Tls, context: ssl.SSLContext, host: str) -> Tls:
        """Shakes hands, and checks that the certificate names the host."""
        tls = cls(below, context, host)
        await tls._run(tls._session.do_handshake)
        return tls

    def is_silent(self) -> bool:
        return not self._incoming.pending and self._below.is_silent()

    async def write(self, data: bytes) -> None:
        for start in range(0, len(data), _RECORDS):
            await self._run(self._session.write, data[start : start + _RECORDS])
            await self._below.write(self._outgoing.read())

    async def read(self) -> bytes:
        try:
            return await self._run(self._session.read, _RECORD)
        except ssl.SSLEOFError:  # HTTP knows whether the response is whole
            return b""

    async def _run[T](self, step: Callable[..., T], *args: Any) -> T:
        while True:
            try:
                with _openssl:
                    return step(*args)
            except ssl.SSLWantReadError:
                unsent = self._outgoing.read()
            await self._below.write(unsent)
            if data := await self._below.read():
                self._incoming.write(data)
            else:
                self._incoming.write_eof()


def _alternating(addresses: list[Any]) -> list[Any]:
    """Lets IPv6 and IPv4 take turns, so that a broken family delays the other only once."""
    first = [one for one in addresses if one[0] == addresses[0][0]]
    others = [one for one in addresses if one[0] != addresses[0][0]]
    return [one for one in chain(*zip_longest(first, others)) if one]
