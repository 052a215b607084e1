"""One connection: a client of httpx, whose network is one Socket.

Requests take the whole way through httpx, because mocks and tracers hook into it at different depths.
"""

import math
import ssl
from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import aclosing, closing, suppress
from functools import lru_cache
from http.cookiejar import CookieJar
from typing import Any, Final

import httpcore
import httpx
import socksio

from ._events import EVENTS_TYPE
from ._proxies import Proxy, is_handshake, with_brackets
from ._runtime import Runtime, finish
from ._socket import Socket, Tls

_CONNECT_TIMEOUT = 5
_HEADERS = {"Accept-Encoding": "gzip", "User-Agent": "replog-python"}
_LIMITS = httpx.Limits(max_connections=1, keepalive_expiry=None)
_NOT_SENT = httpx.ConnectError, httpx.ConnectTimeout, httpx.ProxyError
_parsed = lru_cache(maxsize=256)(httpx.URL)


class NoResponse(Exception):
    def __init__(self, text: str, was_sent: bool, is_untrusted: bool = False) -> None:
        super().__init__(text)
        self.was_sent = was_sent
        self.is_untrusted = is_untrusted  # the client has rejected the server's certificate


class TooLong(ValueError):
    """The response has more bytes than its request allows."""


class Connection:
    """One call uses it at a time. Only its socket needs closing."""

    def __init__(
        self, runtime: Runtime, url: str, trust: ssl.SSLContext, proxy: Proxy | None, cookies: CookieJar
    ) -> None:
        self.socket = Socket(runtime)
        self.url = url
        self.loop = runtime.loop()
        self.idle_since = 0.0
        self._network = _Network(self.socket, httpx.URL(url).raw_host if proxy else b"")
        route: dict[str, Any] = {"verify": trust, "limits": _LIMITS, "proxy": proxy and proxy.for_httpx}
        transport: Any = httpx.AsyncHTTPTransport(**route) if self.loop else httpx.HTTPTransport(**route)
        # httpx has no option for this
        transport._pool._network_backend = self._network if self.loop else _BlockingNetwork(self._network)
        self._http = (httpx.AsyncClient if self.loop else httpx.Client)(
            transport=transport, headers=_HEADERS, cookies=cookies, timeout=None, trust_env=False
        )

    async def exchange(
        self, method: str, path: str, timeout: float, until: float, wants_events: bool, max_bytes: float, **parts: Any
    ) -> httpx.Response:
        """Reads the whole response. Only an event stream that the caller wants stays unread, and so open."""
        self.socket.begin_call(until)
        self.socket.timeout = self._network.timeout = timeout
        self._network.bytes_left = max_bytes
        response = None
        try:
            request = self._http.build_request(method, _parsed(self.url + path), **parts)
            if isinstance(self._http, httpx.AsyncClient):
                response = await self._http.send(request, stream=True)
            else:
                response = self._http.send(request, stream=True)
            if wants_events and response.status_code == 200 and _has_events(response):
                events, response = response, None
                return events
            await self._read(response)
            return response
        except httpx.LocalProtocolError as error:
            raise ValueError(f"the request is not valid: {error}") from error
        except (httpx.RequestError, socksio.SOCKSError) as error:
            was_sent = not self._network.is_opening and not isinstance(error, _NOT_SENT)
            raise NoResponse(repr(error), was_sent, self._network.is_untrusted) from error
        finally:
            if response is not None:  # with its stream it forms a cycle, which keeps both bodies in memory
                response.stream = httpx.ByteStream(b"")

    async def _read(self, response: httpx.Response) -> None:
        if self.loop:
            async with aclosing(response):
                await response.aread()
        else:
            with closing(response):
                response.read()

    def __del__(self) -> None:
        self.socket.disown()


class EventStream:
    """The open body of a response without an end. No other request uses its connection."""

    KEY: Final = "replog.events"
    """Its place in the response's extensions."""

    def __init__(self, connection: Connection, response: httpx.Response, close: Callable[[], None]) -> None:
        self.url = connection.url
        self.close = close
        self._socket = connection.socket
        self._parts: AsyncIterator[bytes] | Iterator[bytes]
        self._parts = response.aiter_bytes() if connection.loop else response.iter_bytes()

    async def read(self, timeout: float) -> bytes:
        """Returns the next part, or no bytes at the end. Raises NoResponse."""
        self._socket.timeout = timeout
        try:
            return next(self._parts, b"") if isinstance(self._parts, Iterator) else await anext(self._parts, b"")
        except httpx.RequestError as error:
            raise NoResponse(repr(error), was_sent=True) from error


class _Network(httpcore.AsyncNetworkBackend, httpcore.AsyncNetworkStream):
    """Serves httpcore as its backend, and as the one stream of that backend. The socket has its own timeouts."""

    def __init__(self, socket: Socket, proxied_host: bytes) -> None:
        self.is_opening = False
        """Nothing but handshakes has left."""
        self.is_untrusted = False
        self.timeout = 0.0
        self.bytes_left = math.inf
        self._socket = socket
        self._top: Socket | Tls = socket
        self._proxied_host = proxied_host
        self._unsent: list[bytes] = []

    async def connect_tcp(self, host: str, port: int, *_: Any, **__: Any) -> _Network:
        self.is_opening, self._top, self._socket.timeout = True, self._socket, _CONNECT_TIMEOUT
        try:
            await self._socket.connect(host, port)
        except OSError as error:
            raise _translated(error, httpcore.ConnectError, httpcore.ConnectTimeout) from error
        return self

    async def start_tls(
        self, ssl_context: ssl.SSLContext, server_hostname: str | None = None, timeout: float | None = None
    ) -> _Network:
        try:
            self._top = Tls(self._top, ssl_context, server_hostname)
            await self._top.shake_hands()
        except OSError as error:
            self.is_untrusted = isinstance(error, ssl.SSLCertVerificationError)
            raise _translated(error, httpcore.ConnectError, httpcore.ConnectTimeout) from error
        return self

    async def write(self, buffer: bytes, timeout: float | None = None) -> None:
        """The next `read` sends the data, so that a head and its body share a packet."""
        self._unsent.append(buffer if self._unsent else with_brackets(buffer, self._proxied_host))

    async def read(self, max_bytes: int, timeout: float | None = None) -> bytes:
        data, self._unsent = b"".join(self._unsent), []
        if data and self.is_opening and not is_handshake(data):
            self.is_opening, self._socket.timeout = False, self.timeout
        try:
            with suppress(ConnectionError):  # a node may refuse a request before it has read the body
                await self._top.write(data)
            received = await self._top.read()
        except OSError as error:
            raise _translated(error, httpcore.ReadError, httpcore.ReadTimeout) from error
        self.bytes_left -= len(received)
        if self.bytes_left < 0:
            raise TooLong
        return received

    async def aclose(self) -> None:
        self._socket.close()


class _BlockingNetwork(httpcore.NetworkBackend, httpcore.NetworkStream):
    def __init__(self, network: _Network) -> None:
        self._network = network

    def connect_tcp(self, host: str, port: int, *_: Any, **__: Any) -> _BlockingNetwork:
        finish(self._network.connect_tcp(host, port))
        return self

    def start_tls(
        self, ssl_context: ssl.SSLContext, server_hostname: str | None = None, timeout: float | None = None
    ) -> _BlockingNetwork:
        finish(self._network.start_tls(ssl_context, server_hostname))
        return self

    def write(self, buffer: bytes, timeout: float | None = None) -> None:
        finish(self._network.write(buffer))

    def read(self, max_bytes: int, timeout: float | None = None) -> bytes:
        return finish(self._network.read(max_bytes))

    def close(self) -> None:
        finish(self._network.aclose())


def _has_events(response: httpx.Response) -> bool:
    return str(response.headers.get("Content-Type")).startswith(EVENTS_TYPE)


def _translated(error: OSError, kind: type[Exception], kind_of_timeout: type[Exception]) -> Exception:
    return (kind_of_timeout if isinstance(error, TimeoutError) else kind)(str(error))
