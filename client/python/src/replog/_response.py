"""Reads one response of HTTP/1.1 with httptools, in bounded memory."""

import io
import json
import zlib
from typing import Any

import httptools

MAX_BYTES = 64 << 20  # four times the longest page of a stream
_MAX_HEAD = 100 << 10


class BadResponse(OSError):
    """The response is cut, or is no valid HTTP."""


class TooLong(BadResponse):
    """The body has more bytes than its request allows."""


class _Surplus(Exception):
    """Stops the parser at bytes behind the response."""


class Response:
    """The methods `on_…` are the callbacks of the parser."""

    status_code = 0
    content = b""
    is_whole = False
    has_events = False
    """The body is an event stream, which `events` reads."""
    events: Any = None
    is_reusable = False
    """The connection may carry another request."""

    def __init__(self, has_body: bool, max_bytes: int) -> None:
        self.headers: dict[str, str] = {}
        """The names are in lower case."""
        self.cookies: list[str] = []
        self._has_body, self._max_bytes = has_body, max_bytes
        self._body = io.BytesIO()
        self._framing = 0  # the bytes since the body has last grown: a head, the line of a chunk, or trailers
        self._gzip: Any = None
        self._parser: Any = httptools.HttpResponseParser(self)

    def json(self) -> Any:
        return json.loads(self.content)

    def feed(self, data: bytes) -> None:
        """Takes the connection's next bytes, or no bytes at its end. Raises BadResponse."""
        if not data:
            if not self.status_code or is_framed(self.headers):
                raise BadResponse(f"the connection has ended {'within' if self.status_code else 'without'} a response")
            return self.on_message_complete()
        self._framing += len(data)
        try:
            self._parser.feed_data(data)
        except (httptools.HttpParserError, httptools.HttpParserUpgrade) as error:
            cause = error.__context__ if isinstance(error, httptools.HttpParserCallbackError) else None
            if cause and not isinstance(cause, _Surplus):  # also a KeyboardInterrupt
                raise cause from None
            if self._has_body or not self.is_whole:
                text = "is longer than its length" if self.is_whole else f"is no valid HTTP: {error}"
                raise BadResponse(f"the response {text}") from None
            self.is_reusable = False  # some proxies send their page also after HEAD or 204
        if self._framing > _MAX_HEAD:
            raise BadResponse(f"the response has more than {_MAX_HEAD >> 10} KiB of headers")

    def take(self) -> bytes:
        """Returns the part of the body that has arrived since the last call."""
        body, self._body = self._body, io.BytesIO()
        return body.getvalue()

    def end(self) -> None:
        """Sets `content`, and breaks the cycle with the parser, which would keep the body in memory."""
        self.content, self._parser = self._body.getvalue() if self.is_whole else b"", None
        self._body.close()

    def on_message_begin(self) -> None:
        if self.is_whole:
            raise _Surplus

    def on_header(self, name: bytes, value: bytes) -> None:
        if not self.status_code:  # or else it is a trailer
            self.headers[key := name.decode().lower()] = text = value.decode("latin-1").rstrip()
            if key == "set-cookie":
                self.cookies.append(text)

    def on_headers_complete(self) -> None:
        if (status := self._parser.get_status_code()) < 200:
            self.headers, self.cookies = {}, []
            return
        self.status_code, self.is_reusable = status, self._parser.should_keep_alive()
        if not self._has_body or status in (204, 304):
            self._has_body, self.is_whole = False, True
            if not self.is_reusable and self._parser.get_http_version() == "1.1":  # the parser misses a length
                self.is_reusable = "close" not in self.headers.get("connection", "").lower()
        elif (encoding := self.headers.get("content-encoding", "identity").lower()) == "gzip":
            self._gzip = zlib.decompressobj(zlib.MAX_WBITS | 16)
        elif encoding not in ("identity", ""):
            raise BadResponse(f"the response has the Content-Encoding {encoding!r}, which the client has not asked for")

    def on_body(self, part: bytes) -> None:
        if self.is_whole:
            raise _Surplus
        if self._gzip:
            try:
                part = self._gzip.decompress(part, self._max_bytes - self._body.tell() + 1)
            except zlib.error as error:
                raise BadResponse(f"the response is no valid gzip: {error}") from None
            if self._gzip.unused_data:
                raise BadResponse("the response has bytes behind its gzip")
        self._framing = 0
        if self._body.tell() + len(part) > self._max_bytes:
            raise TooLong(f"the response has more than {self._max_bytes >> 20} MiB")
        self._body.write(part)

    def on_message_complete(self) -> None:
        if self._gzip and not self._gzip.eof and self.headers.get("content-length") != "0":
            raise BadResponse("the gzip of the response has no end")
        self.is_whole = self.status_code > 0


def is_framed(headers: dict[str, str]) -> bool:
    """A body without a length or chunks ends with its connection, so it does not show whether it was cut."""
    return "content-length" in headers or "transfer-encoding" in headers
