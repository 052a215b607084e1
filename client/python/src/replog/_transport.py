"""Sends one request to one node, and owns all that a process must not share with its forks."""

import os
import socket
import ssl
import sys
import threading
import time
from collections import deque
from collections.abc import Callable, Hashable, Iterator
from contextlib import contextmanager, suppress
from typing import Any
from weakref import WeakSet, WeakValueDictionary

import h11
import httpx

from ._connection import Connection
from ._gates import Gate
from ._producers import Producers
from ._proxies import PORTS, proxy_for
from ._runtime import Alarm, Runtime

_CONNECT_TIMEOUT = 5
_IDLE_TIME = 5
_MAX_IDLE = 64


class NoResponse(Exception):
    def __init__(self, text: str, was_sent: bool) -> None:
        super().__init__(text)
        self.was_sent = was_sent


class _Process:
    """What a client has in one process. A forked child begins with a new one, and takes no lock of the old one."""

    def __init__(self) -> None:
        self.lock = threading.RLock()
        self.idle: deque[Connection] = deque(maxlen=_MAX_IDLE)
        self.busy: set[Connection] = set()
        self.alarms: set[Alarm] = set()
        self.gates: WeakValueDictionary[Hashable, Gate] = WeakValueDictionary()
        self.producers = Producers()
        self.cookies = httpx.Cookies()  # of a load balancer


class Transport:
    def __init__(self, runtime: Runtime, urls: list[str], trust: Callable[[], ssl.SSLContext]) -> None:
        self.runtime = runtime
        self.closed_at: float | None = None
        self._nodes = {url: httpx.URL(url) for url in urls}
        self._proxies = {url: proxy_for(node) for url, node in self._nodes.items()}
        hops = [*self._nodes.values(), *(proxy.url for proxy in self._proxies.values() if proxy)]
        self._trust = trust() if any(hop.scheme == "https" for hop in hops) else None
        has_tls_proxy = any(proxy and proxy.url.scheme == "https" for proxy in self._proxies.values())
        self._proxy_trust = httpx.create_ssl_context() if has_tls_proxy else None
        self._processes = {os.getpid(): _Process()}
        _transports.add(self)

    @property
    def producers(self) -> Producers:
        return self._process().producers

    def gate(self, name: Hashable, width: int) -> Gate:
        """Each event loop has its own gates, so that a loop which stands still holds up no other."""
        process, key = self._process(), (self.runtime.loop(), name)
        with process.lock:
            return process.gates.get(key) or process.gates.setdefault(key, Gate(width))

    @contextmanager
    def alarm(self, outlives_close: bool = False) -> Iterator[Alarm]:
        """Yields an alarm that also rings when the client is closed."""
        alarms, alarm = self._process().alarms, self.runtime.alarm()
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
        return f"{url} through {proxy}" if (proxy := self._proxies[url]) else url

    async def exchange(
        self, url: str, request: httpx.Request, timeout: float, until: float, outlives_close: bool
    ) -> httpx.Response:
        """Returns a whole response, or raises NoResponse. `timeout` is the longest silence."""
        process, proxy = self._process(), self._proxies[url]
        if process.cookies:
            process.cookies.set_cookie_header(request)
        target, headers = request.url.raw_path, request.headers.raw
        if proxy and proxy.forwards(request.url):
            target, headers = str(request.url).encode(), headers + proxy.headers()
        idle = self._take_idle(process, url)
        connection, was_sent, is_whole = idle or Connection(self.runtime, url), False, False
        try:
            process.busy.add(connection)
            if self.closed_at is not None and not outlives_close:
                raise ConnectionAbortedError("the client is closed")
            connection.until = until
            if not idle:
                await self._open(connection, outlives_close)
            connection.timeout, was_sent = timeout, True
            head, body = await connection.exchange(request.method, target, headers, request.content)
            is_whole = True
            response = httpx.Response(
                head.status_code, headers=head.headers.raw_items(), stream=httpx.ByteStream(body), request=request
            )
            response.read()
        except h11.LocalProtocolError as error:
            raise ValueError(f"the request is not valid: {error}") from error
        except (OSError, h11.RemoteProtocolError, httpx.DecodingError) as error:
            raise NoResponse(f"no response from {self.describe(url)}: {error!r}", was_sent) from error
        finally:
            process.busy.discard(connection)
            if is_whole and connection.idle_since is not None:
                process.idle.append(connection)
            else:
                connection.close()
            if self.closed_at is not None:
                _close_all(process.idle)
        if "Set-Cookie" in response.headers:
            process.cookies.extract_cookies(response)
        return response

    def close(self) -> None:
        """Ends every wait of this process. Any thread and any signal handler may call this."""
        if self.closed_at is None:
            self.closed_at = time.monotonic()
            process = self._process()
            for alarm in process.alarms.copy():
                alarm.ring()
            for connection in process.busy.copy():
                connection.abort()
        _close_all(self._process().idle)

    def _process(self) -> _Process:
        """Compares the id on each call, because a server that forks in C, such as uWSGI, runs no hook."""
        pid = os.getpid()
        if pid not in self._processes:
            self._processes.setdefault(pid, _Process())
            for other in self._processes.copy().keys() - {pid}:
                if inherited := self._processes.pop(other, None):
                    for connection in (*inherited.idle, *inherited.busy):
                        connection.disown()
        return self._processes[pid]

    def _take_idle(self, process: _Process, url: str) -> Connection | None:
        others, found = [], None
        with suppress(IndexError):  # none is left
            while not found:
                connection = process.idle.pop()
                # Windows ties a socket to the first event loop that uses it
                is_foreign = sys.platform == "win32" and connection.loop is not self.runtime.loop()
                if is_foreign or time.monotonic() - (connection.idle_since or 0) > _IDLE_TIME:
                    connection.close()
                elif connection.url != url:
                    others.append(connection)
                elif connection.is_silent():
                    found = connection
                else:
                    connection.close()
        process.idle.extend(reversed(others))
        return found

    async def _open(self, connection: Connection, outlives_close: bool) -> None:
        node, proxy = self._nodes[connection.url], self._proxies[connection.url]
        connection.timeout = _CONNECT_TIMEOUT
        await connection.connect(await self._resolve(proxy.url if proxy else node, connection.until, outlives_close))
        if proxy and proxy.url.scheme == "https":
            assert self._proxy_trust
            await connection.start_tls(self._proxy_trust, proxy.url)
        if proxy and not proxy.forwards(node):
            await proxy.open_tunnel(connection, node)
        if node.scheme == "https":
            assert self._trust
            await connection.start_tls(self._trust, node)

    async def _resolve(self, url: httpx.URL, until: float, outlives_close: bool) -> list[Any]:
        """Looks a name up in a thread, because nothing can interrupt the system's resolver."""
        host, port = url.raw_host, url.port or PORTS[url.scheme]
        with suppress(socket.gaierror):  # it is a name
            return socket.getaddrinfo(host, port, type=socket.SOCK_STREAM, flags=socket.AI_NUMERICHOST)
        result: list[Any] | OSError = TimeoutError(f"no address for {url.host} in time")

        def look_up() -> None:
            nonlocal result
            try:
                result = socket.getaddrinfo(host, port, type=socket.SOCK_STREAM)
            except OSError as error:
                result = error
            finally:
                alarm.ring()

        with self.alarm(outlives_close) as alarm:
            try:
                threading.Thread(target=look_up, name="replog-resolver", daemon=True).start()
            except RuntimeError:  # a function of atexit can start no thread
                look_up()
            await alarm.wait(until)
        if isinstance(result, OSError):
            raise result
        return result


def _close_all(idle: deque[Connection]) -> None:
    with suppress(IndexError):  # none is left
        while True:
            idle.pop().close()


def _disown_after_fork() -> None:
    """A child that never calls the client must not keep its parent's polls and claims open either."""
    for transport in list(_transports):
        transport._process()


_transports: WeakSet[Transport] = WeakSet()
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_disown_after_fork)
