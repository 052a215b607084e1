"""Watches the streams under a prefix.

Each connection begins with the whole list, which the watcher compares with what it has yielded.
"""

import json
import time
from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import closing
from dataclasses import dataclass
from typing import Literal

from ._cluster import Cluster, until
from ._connection import EventStream, NoResponse
from ._errors import ReplogError, describe
from ._events import EventParser
from ._info import StreamInfo, info_of
from ._outages import log
from ._request import Request
from ._response import Response
from ._runtime import iterate

_SILENCE = 30  # a node sends a comment every 10 s
_LONGEST_PAUSE = 5  # while connections end early, the time from one to the next doubles up to this


@dataclass(frozen=True)
class Change:
    kind: Literal["stream", "deleted", "synced"]
    """A stream is new or has changed, a stream is gone, or the first list is complete."""
    name: str
    """The stream's name, or the prefix for "synced"."""
    stream: StreamInfo | None = None
    """Only for the kind "stream"."""


class _Watcher:
    def __init__(
        self, cluster: Cluster, prefix: str, on_error: Callable[[ReplogError], object] | None, deadline: float | None
    ) -> None:
        if not isinstance(prefix, str):
            raise TypeError(f"watch takes one prefix, not {prefix!r}")
        if prefix and not prefix.endswith("/"):
            raise ValueError(f'the prefix of a watch must be empty or end with "/": {prefix!r}')
        self._cluster = cluster
        self._prefix = prefix
        self._on_error = on_error
        self._deadline = deadline
        self._known: dict[str, tuple[str, StreamInfo]] = {}  # each stream's id, and what was yielded last
        self._has_synced = False

    async def _changes(self) -> AsyncIterator[Change]:
        self._cluster.require_open()
        end, pause, incomplete = until(self._deadline), 0.0, 0
        while events := await self._connect(end):
            began, parser, incomplete = time.monotonic(), EventParser(), incomplete + 1
            listed: set[str] = set()
            with closing(events):
                while part := await self._read(events, end):
                    for kind, data in parser.parse(part):
                        incomplete = 0 if kind == b"synced" else incomplete
                        for change in self._compare(kind, data, listed):
                            yield change
                            if self._cluster.is_over(end):
                                return
            if incomplete == 2 and not self._cluster.is_over(end):
                text = 'the watch of "%s" keeps ending before its list is complete; does a proxy buffer or cut it?'
                log.warning(text, self._prefix)
            pause = 0 if time.monotonic() - began >= _LONGEST_PAUSE else min(2 * pause + 0.05, _LONGEST_PAUSE)
            await self._cluster.transport.pause(min(began + pause, end))

    async def _connect(self, end: float) -> EventStream | None:
        """Returns None at the deadline, and when the client is closed."""
        query, headers = {"prefix": self._prefix, "live": "sse"}, {"Accept-Encoding": "identity"}
        request = Request("GET", "/v1/streams", query, headers, until=end, wants_events=True)
        return await self._cluster.persist(request, _events, self._on_error)

    async def _read(self, events: EventStream, end: float) -> bytes:
        """Returns no bytes if the response has ended, has broken, or is silent."""
        try:
            return await events.read(_SILENCE)
        except NoResponse:
            if not self._cluster.is_over(end):
                self._cluster.put_last(events.url)
            return b""

    def _compare(self, kind: bytes, data: bytes, listed: set[str]) -> Iterator[Change]:
        """`listed` has the known streams that this connection has named."""
        try:
            if kind == b"stream":
                wire = json.loads(data)
                name, state = wire["name"], (wire["id"], info_of(wire))
                listed.add(name)
                if self._known.get(name, state)[0] != state[0]:
                    yield from self._delete(name)
                if self._known.get(name) != state:
                    self._known[name] = state
                    yield Change("stream", name, state[1])
            elif kind == b"deleted":
                listed.discard(name := json.loads(data)["name"])
                yield from self._delete(name)
            elif kind == b"synced":
                for name in sorted(self._known.keys() - listed):
                    yield from self._delete(name)
                if not self._has_synced:
                    self._has_synced = True
                    yield Change("synced", self._prefix)
        except (LookupError, TypeError, ValueError) as error:
            raise ReplogError(f"the watch has got an event that no node sends: {describe(error)}") from error

    def _delete(self, name: str) -> Iterator[Change]:
        if self._known.pop(name, None):
            yield Change("deleted", name)


class Watcher(_Watcher):
    """Yields changes without end. A new loop over it goes on where the last one has ended."""

    def __iter__(self) -> Iterator[Change]:
        return iterate(self._changes())


class AsyncWatcher(_Watcher):
    """Like Watcher, for `async for`."""

    def __aiter__(self) -> AsyncIterator[Change]:
        return self._changes()


def _events(response: Response) -> EventStream:
    if not isinstance(events := response.events, EventStream):
        raise TypeError("a node sends an event stream")
    response.events = None  # or else the two would form a cycle
    return events
