"""Reads a number of appends, backwards or forwards, each with its offset."""

import base64
import re
from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass, field, replace
from datetime import datetime
from functools import partial
from typing import TYPE_CHECKING, Any, Protocol, overload

from ._cluster import Cluster
from ._errors import DecodeError, GoneError, named
from ._json import decode
from ._pages import BEGINNING, NOW, Page, path_of
from ._request import Request
from ._response import Response
from ._times import time_of

_EMPTY = re.compile(r"0+\D")  # the offset at which a stream without appends ends


@dataclass(frozen=True, init=False)
class Append:
    offset: str
    """The offset after this append."""
    values: list[Any]
    """Its messages, in a JSON stream."""
    data: bytes
    """Its bytes, in any other stream."""
    time: datetime | None = field(default=None, compare=False)
    """When the master stored it. None if that was version 0.13.0."""

    def __init__(self, offset: str, values: list[Any], data: bytes, time: datetime | None = None) -> None:
        """Takes half the time of the constructor that a frozen class would get."""
        members = self.__dict__
        members["offset"], members["values"], members["data"], members["time"] = offset, values, data, time


@dataclass(frozen=True)
class HistoryPage(Page):
    """The result of a read with `last` or `limit`."""

    start: str
    """The offset before this page. It is the `before` of the next older page."""
    appends: list[Append]
    """The oldest first."""

    if not TYPE_CHECKING:  # a type checker would accept any name

        def __getattr__(self, name: str) -> list[Append]:
            """Builds `appends` at its first use, because most callers need only the values."""
            if name != "appends":
                return object.__getattribute__(self, name)  # raises the usual error
            appends = [
                Append(one["offset"], one.get("messages", []), _data_of(one), time_of(one.get("time")))
                for one in self._wire
            ]
            return self.__dict__.setdefault(name, appends)


class Read[Plain, History](Protocol):
    """The type of a client's method `read`, whose result depends on its options."""

    @overload
    def __call__(
        self, name: str, offset: str = BEGINNING, *, since: datetime | None = None, deadline: float | None = None
    ) -> Plain:
        """Returns all that the stream has after an offset, however long it is."""

    @overload
    def __call__(self, name: str, *, last: int, before: str | None = None, deadline: float | None = None) -> History:
        """Returns the last appends before an offset, each with its offset."""

    @overload
    def __call__(
        self,
        name: str,
        offset: str = BEGINNING,
        *,
        limit: int,
        since: datetime | None = None,
        deadline: float | None = None,
    ) -> History:
        """Returns the first appends after an offset, each with its offset."""


@dataclass(slots=True)
class _Part:
    """One response, or several that follow each other."""

    start: str
    end: str
    appends: list[dict[str, Any]]
    skipped: int
    closed: bool
    is_at_end: bool

    def before(self, newer: _Part) -> _Part:
        return replace(newer, start=self.start, skipped=self.skipped, appends=self.appends + newer.appends)


_Get = Callable[[Mapping[str, str | int]], Awaitable[_Part]]


async def read_history(
    cluster: Cluster,
    name: str,
    offset: str,
    last: int | None,
    before: str | None,
    limit: int | None,
    since: str | None,
    end: float,
) -> HistoryPage:
    if last is None and before is not None:
        raise ValueError("before needs last, the number of appends to read")
    if last is not None and limit is not None:
        raise ValueError("give last to read backwards or limit to read forwards, not both")
    if last is not None and offset != BEGINNING:
        raise ValueError("last takes no offset; before names the end of the page")
    if last is not None and since:
        raise ValueError("since reads forwards, so it takes limit in place of last")

    def get(query: Mapping[str, str | int]) -> Awaitable[_Part]:
        whole_query = {**query, "show": "appends", "since": since}
        request = Request("GET", f"/v1/stream/{path_of(name)}", whole_query, stream=name, until=end)
        return cluster.send(request, partial(_part, name))

    if last is None:
        whole = await _forwards(get, offset, _count("limit", limit, 1))
    else:
        whole = await _backwards(get, NOW if before is None else before, _count("last", last, 0))
    return _page(name, whole)


def _page(name: str, whole: _Part) -> HistoryPage:
    page, wire = object.__new__(HistoryPage), whole.appends
    values = [value for one in wire for value in one.get("messages", ())]
    data = b"" if values else b"".join(map(_data_of, wire))
    page.__dict__.update(stream=name, values=values, data=data, offset=whole.end, start=whole.start)
    page.__dict__.update(closed=whole.closed, skipped=whole.skipped, _wire=wire)
    return page


def _data_of(wire: dict[str, Any]) -> bytes:
    return base64.b64decode(wire["base64"]) if "base64" in wire else b""


def _count(option: str, value: object, least: int) -> int:
    if not isinstance(value, int) or isinstance(value, bool):
        raise TypeError(f"{option} must be a whole number, not {value!r}")
    if value < least:
        raise ValueError(f"{option} must be a whole number from {least} on, not {value}")
    return value


async def _forwards(get: _Get, offset: str, limit: int) -> _Part:
    whole = await get({"offset": offset, "limit": limit})
    while len(whole.appends) < limit and not whole.is_at_end:
        whole = whole.before(await get({"offset": whole.end, "limit": limit - len(whole.appends)}))
    return whole


async def _backwards(get: _Get, before: str, last: int) -> _Part:
    whole = older = await get({"last": last, "before": before})
    while older.appends and len(whole.appends) < last and not _EMPTY.match(whole.start):
        try:
            older = await get({"last": last - len(whole.appends), "before": whole.start})
        except GoneError as error:
            if "resumeOffset" not in error.problem:
                raise
            break  # the stream has dropped the older appends meanwhile
        whole = older.before(whole)
    return whole


def _part(name: str, response: Response) -> _Part:
    headers = response.headers
    start, end, closed = headers["replog-start-offset"], headers["stream-next-offset"], "stream-closed" in headers
    wire, cause = decode(response.content)
    if cause:
        raise named(DecodeError, cause, name)
    skipped = int(headers.get("replog-skipped", 0))
    return _Part(start, end, list(wire["appends"]), skipped, closed, closed or "stream-up-to-date" in headers)
