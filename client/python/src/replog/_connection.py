"""One connection to a node, perhaps through a proxy. It writes a request, and reads its response."""

import io
import re
import ssl
import urllib.request
import urllib.response
from collections.abc import Callable
from functools import lru_cache
from http.client import HTTPMessage
from http.cookiejar import CookieJar
from typing import Any, cast
from urllib.parse import quote

from ._errors import describe
from ._events import EVENTS_TYPE
from ._proxies import Proxy
from ._request import Request
from ._response import MAX_BYTES, Response, TooLong
from ._runtime import Runtime
from ._socket import Socket, Tls
from ._urls import Url

_CONNECT_TIMEOUT = 5
_HEADERS = {"Accept": "*/*", "Accept-Encoding": "gzip", "User-Agent": "replog-python"}


class NoResponse(Exception):
    def __init__(self, text: str, was_sent: bool, is_untrusted: bool = False) -> None:
        super().__init__(text)
        self.was_sent = was_sent
        self.is_untrusted = is_untrusted  # the client has rejected the server's certificate


class Ended(NoResponse):
    """The connection has ended before the first byte of a response."""


class Cookies:
    """The cookies of a load balancer."""

    def __init__(self) -> None:
        self.jar: CookieJar | None = None  # until the first one, so that other clients pay nothing

    def line_for(self, url: str) -> str:
        cast(CookieJar, self.jar).add_cookie_header(request := urllib.request.Request(url))
        return f"Cookie: {cookies}\r\n" if (cookies := request.get_header("Cookie")) else ""

    def note(self, url: str, head: bytes) -> None:
        headers = HTTPMessage()
        for line in re.findall(r"(?i)\nset-cookie:(.*)\r", head.decode("latin-1")):
            headers["Set-Cookie"] = line.strip()
        if self.jar is None:
            self.jar = CookieJar()
        response = urllib.response.addinfourl(io.BytesIO(), headers, url)
        self.jar.extract_cookies(cast(Any, response), urllib.request.Request(url))


class Connection:
    """One call uses it at a time. Only its socket needs closing."""

    def __init__(
        self, runtime: Runtime, node: Url, trust: ssl.SSLContext | None, proxy: Proxy | None, cookies: Cookies
    ) -> None:
        self.socket = Socket(runtime)
        self.top: Socket | Tls = self.socket
        self.url = str(node)
        self.loop = runtime.loop()
        self.idle_since = 0.0
        self._node, self._trust, self._proxy, self._cookies = node, trust, proxy, cookies
        self._prefix, self._lines = node.path, f"Host: {node.netloc}\r\n"
        if proxy and not proxy.tunnels_to(node):
            self._prefix, self._lines = self.url, self._lines + proxy.login_line()

    async def exchange(self, request: Request, headers: dict[str, str], until: float) -> Response:
        """Reads the whole response, but only the head of an event stream that the caller wants. Raises NoResponse."""
        message, was_sent = self._message(request, _HEADERS | headers), False
        response = Response(request.method != "HEAD", request.max_bytes or MAX_BYTES)
        self.socket.begin_call(until)
        try:
            if not self.socket.is_open():
                await self._open()
            self.socket.timeout, was_sent = request.timeout, True
            try:
                await self.top.write(message)
            except ConnectionError:  # a node may refuse a request before it has read the body
                pass
            while not (response.is_whole or has_events(request, response)):
                response.feed(await self.top.read())
        except OSError as error:
            if request.max_bytes and isinstance(error, TooLong):
                raise
            kind = NoResponse if response.head or isinstance(error, TimeoutError) else Ended
            raise kind(describe(error), was_sent, isinstance(error, ssl.SSLCertVerificationError)) from error
        if "set-cookie" in response.headers:
            self._cookies.note(self.url + request.path, response.head)
        return response

    async def _open(self) -> None:
        self.socket.timeout = _CONNECT_TIMEOUT
        if self._proxy:
            self.top = await self._proxy.connect(self.socket, self._node)
        else:
            await self.socket.connect(self._node.host, self._node.port)
        if self._node.scheme == "https":
            self.top = await Tls.over(self.top, cast(ssl.SSLContext, self._trust), self._node.host)

    def _message(self, request: Request, headers: dict[str, str]) -> bytes:
        """Returns the head with the body, so that they share a packet."""
        values, body = "".join(headers.values()), request.body or b""
        if not (values.isascii() and values.isprintable()):
            name = next(name for name, value in headers.items() if not (value.isascii() and value.isprintable()))
            raise ValueError(f"the request is not valid: its header {name} must be printable ASCII")
        lines = [f"{name}: {value}\r\n" for name, value in headers.items()]
        if request.method in ("POST", "PUT"):
            lines.append(f"Content-Length: {len(body)}\r\n")
        if self._cookies.jar is not None:
            lines.append(self._cookies.line_for(self.url + request.path))
        query = "&".join([_parameter(name, value) for name, value in request.query.items() if value is not None])
        target = f"{self._prefix}{request.path}{'?' if query else ''}{query}"
        return f"{request.method} {target} HTTP/1.1\r\n{self._lines}{''.join(lines)}\r\n".encode("latin-1") + body

    def __del__(self) -> None:
        self.socket.disown()


class EventStream:
    """The open body of a response without an end. No other request uses its connection."""

    def __init__(self, connection: Connection, response: Response, discard: Callable[[Connection], None]) -> None:
        self.url = connection.url
        self._connection, self._response, self._discard = connection, response, discard

    async def read(self, timeout: float) -> bytes:
        """Returns the next part, or no bytes at the end. Raises NoResponse."""
        self._connection.socket.timeout = timeout
        try:
            while not (part := self._response.take()) and not self._response.is_whole:
                self._response.feed(await self._connection.top.read())
        except OSError as error:
            raise NoResponse(describe(error), was_sent=True) from error
        return part

    def close(self) -> None:
        self._discard(self._connection)


@lru_cache(maxsize=256, typed=True)
def _parameter(name: str, value: object) -> str:
    """A tuple repeats the parameter."""
    values = value if isinstance(value, tuple) else (value,)
    return "&".join(f"{name}={quote(str(one), safe='')}" for one in values)


def has_events(request: Request, response: Response) -> bool:
    is_wanted = request.wants_events and response.status_code == 200
    return is_wanted and response.headers.get("content-type", "").startswith(EVENTS_TYPE)
