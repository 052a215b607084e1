"""The writes and the results of POST /v1/writes. A function returns None for a write that must go alone."""

import base64
import json
import re
from collections.abc import Mapping
from functools import lru_cache
from typing import Any, NamedTuple

from ._json import to_json
from ._producers import Producer

MAX_BODY = 16 * 1024
_MAX_TEXT = 1024  # so that each write fits into a request

# The node may treat other values of a header differently from a member of JSON.
_PLAIN_OFFSET = re.compile(r"[0-9a-f-]{1,64}")
_PLAIN_TYPE = re.compile(r"[\w.+-]{1,64}/[\w.+-]{1,64}(; ?charset=utf-8)?", re.ASCII | re.IGNORECASE)


class Content(NamedTuple):
    """The body of an append."""

    body: bytes
    type: str
    is_checked: bool = False
    """The package has written the body, so it is a JSON array."""


class Result:
    """One write's result, with the members of the response that the write would get alone."""

    __slots__ = "content", "headers", "status_code"

    def __init__(self, wire: Mapping[str, Any]) -> None:
        self.status_code = int(wire["status"])
        self.headers: dict[str, str] = {"stream-next-offset": wire["offset"]} if "offset" in wire else {}
        self.content = b""
        if "closed" in wire:
            self.headers["stream-closed"] = json.dumps(wire["closed"])
        if "retryAfter" in wire:
            self.headers["retry-after"] = str(wire["retryAfter"])
        if "problem" in wire:
            self.headers["content-type"], self.content = "application/problem+json", to_json(wire["problem"])


def append_write(
    name: str, content: Content, at: str | None, create: str | None, producer: Producer, traceparent: str | None
) -> bytes | None:
    """`create` is a JSON object."""
    if not 0 < len(content.body) <= MAX_BODY or len(name) > _MAX_TEXT:
        return None
    if content.is_checked:
        data = b'"append":' + content.body
    elif _PLAIN_TYPE.fullmatch(content.type):
        data = b'"base64":"%b","contentType":"%b"' % (base64.b64encode(content.body), content.type.encode())
    else:
        return None
    if at is not None:
        if not (isinstance(at, str) and _PLAIN_OFFSET.fullmatch(at)):
            return None
        data += b',"at":"%b"' % at.encode()
    if create:
        data += b',"create":%b' % create.encode()
    if traceparent:
        data += b',"traceparent":"%b"' % traceparent.encode()
    members = _string(name), data, producer.id.encode(), producer.epoch, producer.number
    return b'{"stream":%b,%b,"producer":{"id":"%b","epoch":%d,"seq":%d}}' % members


def position_write(name: str, reader: str, start: str, position: str) -> bytes:
    members = _string(name), _string(reader), json.dumps(start).encode(), json.dumps(position).encode()
    return b'{"stream":%b,"reader":%b,"from":%b,"position":%b}' % members


def body_of(writes: list[bytes], is_atomic: bool = False) -> bytes:
    return b'{%b"writes":[%b]}' % (b'"atomic":true,' if is_atomic else b"", b",".join(writes))


def results_of(body: bytes, count: int) -> list[Result]:
    results = [Result(wire) for wire in json.loads(body)["results"]]
    if len(results) != count:
        raise ValueError("a node sends one result for each write")
    return results


@lru_cache(maxsize=1024)
def _string(text: str) -> bytes:
    return json.dumps(text).encode()
