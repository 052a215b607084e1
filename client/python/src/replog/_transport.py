"""Sends one request to one node, and owns all that a process must not share with its forks."""

import math
import os
import ssl
import sys
import threading
import time
from collections import deque
from collections.abc import Callable, Hashable, Iterator
from contextlib import contextmanager, suppress
from typing import Any, Protocol
from weakref import WeakSet, WeakValueDictionary

from ._connection import Connection, Cookies, Ended, EventStream, NoResponse, has_events
from ._gates import Gates
from ._producers import Producers
from ._proxies import proxy_for
from ._request import Request
from ._response import Response
from ._runtime import Alarm, Runtime
from ._sharing import Pool
from ._socket import load_trust
from ._urls import Url

_IDLE_TIME = 5
_FRESH = 0.001  # a read takes a connection that has just served without a probe, which would cost a thread the GIL
_MAX_IDLE = 64
_KEPT_POOLS = 8
_MAX_FAILED_BUFFERS = 1000


class ListedBuffer(Protocol):
    """The methods of a producer's Buffer that the client's other calls and the program's exit use."""

    name: str

    def can_send(self) -> bool: ...

    async def settle(self, until: float) -> bool: ...

    def settle_at_exit(self, until: float) -> None: ...

    def raise_failure(self) -> None: ...

    def give_up(self, why: str) -> None: ...

    def give_up_later(self, why: str) -> Callable[[], None]: ...


class _Process:
    """What a client has in one process. A forked child begins with a new one, and takes no lock of the old one."""

    def __init__(self, runtime: Runtime) -> None:
        self.lock = threading.RLock()
        self.idle: deque[Connection] = deque(maxlen=_MAX_IDLE)
        self.busy: set[Connection] = set()
        self.alarms: set[Alarm] = set()
        self.gates = Gates(runtime)
        self.pools: WeakValueDictionary[Hashable, Pool[Any]] = WeakValueDictionary()
        self.kept_pools: deque[Pool[Any]] = deque(maxlen=_KEPT_POOLS)  # these outlast their calls
        self.producers = Producers()
        self.buffers: dict[str, set[ListedBuffer]] = {}  # by stream
        self.failed: dict[ListedBuffer, None] = {}  # the listed buffers that have failed, the oldest first
        self.cookies = Cookies()

    def discard(self, connection: Connection) -> None:
        connection.socket.close()
        self.busy.discard(connection)


class Transport:
    def __init__(
        self, runtime: Runtime, nodes: list[Url], trust: ssl.SSLContext | None, read_trust: Callable[[], ssl.SSLContext]
    ) -> None:
        self.runtime = runtime
        self.closed_at: float | None = None
        self._nodes = {str(node): node for node in nodes}
        self._proxies = {str(node): proxy_for(node) for node in nodes}
        self._read_trust = read_trust
        self._trust = trust or (read_trust() if any(node.scheme == "https" for node in nodes) else None)
        self._processes = {os.getpid(): _Process(self.runtime)}
        _transports.add(self)

    @property
    def producers(self) -> Producers:
        return self._process().producers

    @property
    def gates(self) -> Gates:
        return self._process().gates

    def watch(self, buffer: ListedBuffer, is_watched: bool) -> None:
        """Lists a producer's buffer for close_stream, delete, the client's close and the program's exit."""
        process = self._process()
        with process.lock:
            others = process.buffers.get(buffer.name, set()) - {buffer}
            if is_watched or others:
                process.buffers[buffer.name] = others | {buffer} if is_watched else others
            else:
                process.buffers.pop(buffer.name, None)
            if not is_watched:
                process.failed.pop(buffer, None)

    def note_failure(self, buffer: ListedBuffer) -> None:
        """Keeps only the latest failures listed, because a program may never call its failed producers again."""
        process = self._process()
        with process.lock:
            process.failed[buffer] = None
            if len(process.failed) > _MAX_FAILED_BUFFERS:
                self.watch(next(iter(process.failed)), False)

    def buffers(self, name: str | None = None) -> list[ListedBuffer]:
        """Returns the listed buffers of one stream, or of all."""
        listed = self._process().buffers
        return [one for some in listed.copy().values() for one in some] if name is None else list(listed.get(name, ()))

    def pool[T](self, name: Hashable, new: Callable[[], Pool[T]]) -> Pool[T]:
        """Each event loop has its own pools, as it has its own gates."""
        process, key = self._process(), (self.runtime.loop(), name)
        if pool := process.pools.get(key):
            return pool
        with process.lock:
            process.kept_pools.append(pool := process.pools.setdefault(key, new()))
            return pool

    @contextmanager
    def alarm(self, outlives_close: bool = False, alarm: Alarm | None = None) -> Iterator[Alarm]:
        """Yields this alarm or a new one, which meanwhile also rings when the client is closed."""
        alarms, alarm = self._process().alarms, alarm or self.runtime.alarm()
        try:
            if not outlives_close:
                alarms.add(alarm)
                if self.closed_at is not None:
                    alarm.ring()
            yield alarm
        finally:
            alarms.discard(alarm)

    async def pause(self, until: float, outlives_close: bool = False) -> None:
        with self.alarm(outlives_close) as alarm:
            await alarm.wait(until)

    def describe(self, url: str) -> str:
        return f"{url} through {proxy.description}" if (proxy := self._proxies[url]) else url

    async def exchange(self, url: str, request: Request, headers: dict[str, str], until: float) -> Response:
        """Returns a response, or raises NoResponse."""
        try:
            return await self._exchange(url, request, headers, until)
        except NoResponse as error:
            if not error.is_untrusted:
                raise
            try:
                self._trust = load_trust(self._read_trust)  # the nodes may have a new authority
            except (OSError, ValueError) as failure:
                raise NoResponse(f"{error}; cannot read the authority again: {failure}", False, True) from failure
        return await self._exchange(url, request, headers, until)

    async def _exchange(
        self, url: str, request: Request, headers: dict[str, str], until: float, probes: bool = False
    ) -> Response:
        process, response = self._process(), None
        fresh_since = math.inf if probes or request.method not in ("GET", "HEAD") else time.monotonic() - _FRESH
        connection = self._take_idle(process, url, fresh_since) or Connection(
            self.runtime, self._nodes[url], self._trust, self._proxies[url], process.cookies
        )
        try:
            process.busy.add(connection)
            if self.closed_at is not None and not request.outlives_close:
                raise NoResponse("the client is closed", was_sent=False)
            response = await connection.exchange(request, headers, until)
            return response
        except Ended:
            if connection.idle_since < fresh_since:
                raise
        finally:
            if response and has_events(request, response):  # the connection stays busy, so that `close` ends it
                response.events = EventStream(connection, response, process.discard)
            elif response and response.is_reusable and connection.socket.is_open():
                connection.idle_since = time.monotonic()
                process.busy.discard(connection)
                process.idle.append(connection)
            else:
                process.discard(connection)
            if self.closed_at is not None:
                _close_all(process.idle)
        return await self._exchange(url, request, headers, until, probes=True)  # the unprobed connection had ended

    def close(self) -> None:
        """Ends every wait of this process. Any thread and any signal handler may call this."""
        if self.closed_at is None:
            self.closed_at = time.monotonic()
            process = self._process()
            for alarm in process.alarms.copy():
                alarm.ring()
            for connection in process.busy.copy():
                connection.socket.abort()
        _close_all(self._process().idle)

    def _process(self) -> _Process:
        """Compares the id on each call, because a server that forks in C, such as uWSGI, runs no hook."""
        pid = os.getpid()
        if pid not in self._processes:
            self._processes.setdefault(pid, _Process(self.runtime))
            for other in self._processes.copy().keys() - {pid}:
                if inherited := self._processes.pop(other, None):
                    for connection in (*inherited.idle, *inherited.busy):
                        connection.socket.disown()
        return self._processes[pid]

    def _take_idle(self, process: _Process, url: str, fresh_since: float) -> Connection | None:
        others, found = [], None
        while not found:
            try:
                connection = process.idle.pop()
            except IndexError:  # none is left
                break
            # Windows ties a socket to the first event loop that uses it
            is_foreign = sys.platform == "win32" and connection.loop is not self.runtime.loop()
            if is_foreign or time.monotonic() - connection.idle_since > _IDLE_TIME:
                connection.socket.close()
            elif connection.url != url:
                others.append(connection)
            elif connection.idle_since >= fresh_since or connection.top.is_silent():
                found = connection
            else:
                connection.socket.close()
        process.idle.extend(reversed(others))
        return found


def all_buffers() -> list[ListedBuffer]:
    return [buffer for transport in list(_transports) for buffer in transport.buffers()]


def _close_all(idle: deque[Connection]) -> None:
    with suppress(IndexError):  # none is left
        while True:
            idle.pop().socket.close()


def _disown_after_fork() -> None:
    """A child that never calls the client must not keep its parent's polls and claims open either."""
    for transport in list(_transports):
        transport._process()


_transports: WeakSet[Transport] = WeakSet()
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_disown_after_fork)
