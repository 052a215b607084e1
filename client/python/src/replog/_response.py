"""Reads one response of HTTP/1.1 with httptools, in bounded memory.

httptools does not load in a subinterpreter, so neither does this package in an InterpreterPoolExecutor.
"""

import io
import json
import re
import zlib
from functools import partial
from typing import Any

import httptools

MAX_BYTES = 64 << 20  # four times the longest page of a stream
_MAX_HEAD = 100 << 10
_CLOSES = re.compile(rb"\nconnection:[^\n]*\bclose\b", re.IGNORECASE)  # in any of several such headers


class BadResponse(OSError):
    """The response is cut, or is no valid HTTP."""


class TooLong(BadResponse):
    """The body has more bytes than its request allows."""


class _Callbacks:
    """Has only built-in functions. In a function of Python, httptools would swallow a KeyboardInterrupt."""

    def __init__(self) -> None:
        self.headers: dict[bytes, bytes] = {}
        self.parts: list[bytes] = []
        self.borders: list[None] = []  # one for each beginning and each end of a response
        self.on_header, self.on_body = self.headers.__setitem__, self.parts.append
        self.on_message_begin = self.on_message_complete = partial(self.borders.append, None)


class Response:
    status_code = 0
    head = b""
    headers: dict[str, str]
    """The names are in lower case."""
    content = b""
    is_whole = False
    is_reusable = False
    """The connection may carry another request."""
    events: Any = None
    """The EventStream that reads the body, if its caller wants one."""

    def __init__(self, has_body: bool, max_bytes: int) -> None:
        self._has_body, self._max_bytes = has_body, max_bytes
        self._body = io.BytesIO()
        self._framing = 0  # the bytes since the body has last grown: heads, the line of a chunk, or trailers
        self._gzip: Any = None

    def json(self) -> Any:
        return json.loads(self.content)

    def feed(self, data: bytes) -> None:
        """Takes the connection's next bytes, or no bytes at its end. Raises BadResponse."""
        if not data:
            if not self.status_code or is_framed(self.headers):
                raise BadResponse(f"the connection has ended {'within' if self.status_code else 'without'} a response")
            return self._end()
        self._framing += len(data)
        try:
            while data and not self.status_code:
                data = self._read_head(data)
            if self.is_whole:
                self.is_reusable &= not data  # some proxies send their page also after HEAD
            elif self.status_code:
                self._read_body(data)
        except (httptools.HttpParserError, httptools.HttpParserUpgrade, zlib.error) as error:
            raise BadResponse(f"the response is not valid, or has a wrong length: {error}") from None
        if self._framing > _MAX_HEAD:
            raise BadResponse(f"the response has more than {_MAX_HEAD >> 10} KiB of headers")

    def take(self) -> bytes:
        """Returns the part of the body that has arrived since the last call."""
        body, self._body = self._body, io.BytesIO()
        return body.getvalue()

    def _read_head(self, data: bytes) -> bytes:
        """Returns the bytes behind the head. The parser gets none of them, because it expects a body after HEAD."""
        head, end, rest = (self.head + data).partition(b"\r\n\r\n")
        self.head = head + end
        if not end:
            if b"\n\n" in head:
                raise BadResponse("the lines of the response do not end with CRLF")
            return b""
        self._seen = _Callbacks()
        self._parser = httptools.HttpResponseParser(self._seen)
        self._parser.feed_data(self.head)
        if (status := self._parser.get_status_code()) < 200:
            self.head = b""
            return rest
        names = b"\n".join(self._seen.headers).lower().decode().split("\n")
        values = b"\n".join(self._seen.headers.values()).decode("latin-1").split("\n")
        self.status_code, self.headers = status, dict(zip(names, map(str.rstrip, values), strict=True))
        self.is_whole = not self._has_body or status in (204, 304)
        stays_open = head.startswith(b"HTTP/1.1") and not ("connection" in self.headers and _CLOSES.search(head))
        self.is_reusable = stays_open and (self.is_whole or is_framed(self.headers))
        encoding = self.headers.get("content-encoding", "").lower()
        if encoding not in ("", "identity") and not self.is_whole and self.headers.get("content-length") != "0":
            if encoding != "gzip":
                raise BadResponse(f"the response has the encoding {encoding!r}, which the client has not asked for")
            self._gzip = zlib.decompressobj(zlib.MAX_WBITS | 16)
        return rest

    def _read_body(self, data: bytes) -> None:
        self._parser.feed_data(data)
        if len(self._seen.borders) > 2:
            raise BadResponse("the response has a wrong length: another one follows it")
        if parts := self._seen.parts:
            part, room, self._framing = b"".join(parts), self._max_bytes - self._body.tell(), 0
            parts.clear()
            if self._gzip:
                part = self._gzip.decompress(part, room + 1)
                if self._gzip.unused_data:
                    raise BadResponse("the response has bytes behind its gzip")
            if len(part) > room:
                raise TooLong(f"the response has more than {self._max_bytes >> 20} MiB")
            self._body.write(part)
        if len(self._seen.borders) == 2:
            self._end()

    def _end(self) -> None:
        if self._gzip and not self._gzip.eof:
            raise BadResponse("the gzip of the response has no end")
        self.is_whole, self.content = True, self._body.getvalue()


def is_framed(headers: dict[str, str]) -> bool:
    """A body without a length or chunks ends with its connection, so it does not show whether it was cut."""
    return "content-length" in headers or "transfer-encoding" in headers
