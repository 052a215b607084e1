import base64
import json
from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime
from functools import lru_cache
from typing import Any, Final
from urllib.parse import quote

from ._cluster import Cluster
from ._json import decode_pages
from ._request import Request
from ._response import Response
from ._times import time_of

BEGINNING: Final = "-1"
"""The offset before the first append."""
NOW: Final = "now"
"""The offset after the last append, at the time of the read."""

JSON: Final = "application/json"


@dataclass(frozen=True)
class Page:
    """Consecutive appends of one stream."""

    stream: str
    values: list[Any]
    """The messages of a JSON stream. Integers are exact, and other numbers are floats."""
    data: bytes
    """The bytes of any other stream."""
    offset: str
    """The offset after this page."""
    closed: bool
    """No data will ever follow."""
    skipped: int
    """In a read from the beginning, the number of earlier appends that are gone."""
    time: datetime | None = field(default=None, kw_only=True, compare=False)
    """In a job or a follower's page, the time of the first append. None if version 0.13.0 has stored it."""


def page_of(wire: Mapping[str, Any]) -> Page:
    """Converts a page of a poll or a claim."""
    data = base64.b64decode(wire["base64"]) if "base64" in wire else b""
    values, time = wire.get("messages", []), time_of(wire.get("time"))
    return Page(wire["name"], values, data, wire["next"], wire["closed"], wire.get("skipped", 0), time=time)


async def poll(
    cluster: Cluster, offsets: Mapping[str, str], wait_ms: int, limit: int | None = None, **policy: Any
) -> list[dict[str, Any]]:
    query, body = {"wait": wait_ms, "limit": limit}, json.dumps({"streams": offsets}, separators=(",", ":")).encode()
    return await cluster.send(Request("POST", "/v1/poll", query, {"Content-Type": JSON}, body, **policy), _pages)


@lru_cache(maxsize=1024)
def path_of(name: str) -> str:
    # a proxy would resolve these segments, and so reach another stream
    if {"", ".", ".."} & set(name.split("/")):
        raise ValueError(f'a name must have no segment that is empty, "." or "..": {name!r}')
    return quote(name)


def _pages(response: Response) -> list[dict[str, Any]]:
    return list(decode_pages(response.content, depth=3)["pages"])
