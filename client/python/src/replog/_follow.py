"""Follows any number of streams over one connection."""

import json
from collections.abc import AsyncIterator, Callable, Container, Iterable, Iterator, Mapping
from functools import partial
from typing import Any

from ._cluster import Cluster, until
from ._errors import DecodeError, ReplogError, error_of, is_from_node, named
from ._json import UNDECODABLE
from ._pages import BEGINNING, Page, page_of, poll
from ._runtime import iterate

Streams = str | Iterable[str] | Mapping[str, str]

_POLL_STREAMS = 100
_POLL_BYTES = 60_000
_WAIT_MS = 20_000
_ROUND_MS = 500  # several polls take turns, and share this wait


class _Follower:
    def __init__(
        self,
        cluster: Cluster,
        streams: Streams,
        on_error: Callable[[ReplogError], object] | None,
        deadline: float | None = None,
    ) -> None:
        self._cluster = cluster
        self._on_error = on_error
        self._deadline = deadline
        self._suspects: dict[str, int | None] = {}  # are polled alone and with this limit, to find what has failed
        names = [streams] if isinstance(streams, str) else streams
        self._offsets: dict[str, str] = dict(names) if isinstance(names, Mapping) else dict.fromkeys(names, BEGINNING)

    @property
    def offsets(self) -> dict[str, str]:
        """The offset after the last page of each stream that is still followed. `follow` can go on from these."""
        return dict(self._offsets)

    def add(self, name: str, offset: str = BEGINNING) -> None:
        """Also follows this stream from the next poll on, unless it is followed already.

        Call `add` and `remove` in the loop's body. If you call them from elsewhere, the change can take up to 20 s.
        """
        self._offsets.setdefault(name, offset)

    def remove(self, name: str) -> None:
        self._offsets.pop(name, None)
        self._suspects.pop(name, None)

    async def _pages(self) -> AsyncIterator[Page]:
        self._cluster.require_open()
        end = until(self._deadline)
        refused: set[str] = set()  # streams for which the token was renewed
        has_news, mishaps = True, 0
        while groups := _groups(self.offsets, self._suspects):
            wait_ms = _WAIT_MS if len(groups) == 1 else 0 if has_news else _ROUND_MS // len(groups)
            has_news = False
            for group in groups:
                try:
                    wires, mishaps = await self._poll(group, wait_ms, end, takes_turns=len(groups) > 1), 0
                except ReplogError as error:
                    if self._cluster.is_over(end):
                        return
                    await self._cluster.outlast(error, self._on_error, mishaps := mishaps + 1, end)
                    continue
                for wire in wires:
                    if self._cluster.is_closed:
                        return
                    has_news = True
                    name = wire["name"]
                    if self._offsets.get(name) != group[name]:  # the caller has removed it meanwhile
                        continue
                    if wire["status"] == 403 and name not in refused and self._cluster.forget_token():
                        refused.add(name)
                        continue
                    refused.discard(name)
                    if page := await self._take(name, wire):
                        yield page

    async def _poll(self, group: dict[str, str], wait_ms: int, end: float, takes_turns: bool) -> list[dict[str, Any]]:
        alone = next(iter(group)) if len(group) == 1 else None
        try:
            wires = await poll(
                self._cluster,
                group,
                0 if alone in self._suspects else wait_ms,
                limit=self._suspects.get(alone or ""),
                stream=alone,
                until=end,
                lane=None,
                is_endless=True,
                takes_turns=takes_turns,
                wraps_token_failure=self._on_error is not None,
            )
        except ReplogError as error:
            is_lost = "afterGap" in error.problem
            if error.status == 503 and not is_lost and not self._cluster.is_over(end):
                return []  # a stream that waits for the archive must not stop those of the other polls
            if not is_from_node(error.problem) or not (error.status == 400 or is_lost):
                raise
            # one bad name or offset, or one gap in the archive, fails the whole poll
            if alone is not None:
                return [{**error.problem, "name": alone}]
            self._suspects.update(dict.fromkeys(group))
            return []
        if alone and self._suspects.pop(alone, None):
            if wires and not wires[0].get("upToDate"):
                self._suspects[alone] = 1
            return wires
        # the appends before a bad value are good, so the follower takes them one by one
        self._suspects.update({wire["name"]: 1 for wire in wires if wire.get(UNDECODABLE)})
        return [wire for wire in wires if not wire.get(UNDECODABLE)]

    async def _take(self, name: str, wire: dict[str, Any]) -> Page | None:
        """Moves the stream's offset, and returns the page if it has news."""
        if wire["status"] != 200:
            error = error_of(wire, name)
        elif cause := wire.get(UNDECODABLE):
            error = named(DecodeError, cause, name, {"from": wire["from"], "resumeOffset": wire["next"]})
        else:
            page = page_of(wire)
            self._offsets[name] = page.offset
            if page.closed:
                self.remove(name)
            return page if page.values or page.data or page.closed or page.skipped else None
        self.remove(name)
        if not self._on_error:
            raise error
        await self._cluster.runtime.call(partial(self._on_error, error))
        return None


class Follower(_Follower):
    """Yields pages until no stream is left. A new loop over it goes on where the last one has ended."""

    def __iter__(self) -> Iterator[Page]:
        return iterate(self._pages())


class AsyncFollower(_Follower):
    """Like Follower, for `async for`."""

    def __aiter__(self) -> AsyncIterator[Page]:
        return self._pages()


def _groups(offsets: Mapping[str, str], suspects: Container[str]) -> list[dict[str, str]]:
    groups: list[dict[str, str]] = []
    size = 0
    for name, offset in offsets.items():
        length = _POLL_BYTES if name in suspects else len(json.dumps([name, offset]))
        if not groups or len(groups[-1]) == _POLL_STREAMS or size + length > _POLL_BYTES:
            groups.append({})
            size = 0
        groups[-1][name] = offset
        size += length
    return groups
