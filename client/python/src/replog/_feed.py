"""Reads the appends and deletions of many streams in the log's order."""

from base64 import b64decode
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable, Iterator
from dataclasses import dataclass
from datetime import datetime
from typing import Any, ClassVar, Literal

from ._cluster import Cluster, until
from ._errors import DecodeError, GoneError, NotFoundError, ReplogError, named
from ._info import listed
from ._json import UNDECODABLE, decode_pages
from ._pages import BEGINNING
from ._request import Request
from ._response import Response
from ._runtime import iterate
from ._times import since_of, time_of

type Known = Callable[[], Iterable[tuple[str, str]] | Awaitable[Iterable[tuple[str, str]]]]

_WAIT_MS = 20_000
_OLD_NODE = "the feed needs version 0.14.0 or later on every node"


@dataclass(slots=True)
class FeedAppend:
    kind: ClassVar[Literal["append"]] = "append"
    stream: str
    id: str
    """Tells the stream from earlier ones of its name."""
    start: str
    """The offset before this append. If it is not the stream's last `offset`, the consumer has missed appends."""
    offset: str
    """The offset after this append."""
    values: list[Any]
    """Its messages, in a JSON stream. Raises DecodeError if Python cannot decode one of them."""
    data: bytes
    """Its bytes, in any other stream."""
    _time: str | None = None

    @property
    def time(self) -> datetime | None:
        """When the master stored it. None if that was version 0.13.0."""
        return time_of(self._time)


class _UndecodableAppend(FeedAppend):
    """Raises DecodeError only for its `values`, so that a consumer can pass over one bad append."""

    def __init__(self, wire: dict[str, Any]) -> None:
        self.stream, self.id, self.start, self.offset = wire["stream"], wire["id"], wire["start"], wire["offset"]
        self.data, self._time, self._cause = b"", wire.get("time"), wire[UNDECODABLE]

    @property
    def values(self) -> list[Any]:  # type: ignore[override]
        raise named(DecodeError, self._cause, self.stream)

    def __repr__(self) -> str:
        return f"<undecodable append of {self.stream!r}>"


@dataclass(slots=True)
class FeedDeletion:
    """A stream was deleted, or has expired. This may repeat, and may name a stream that the consumer has never seen."""

    kind: ClassVar[Literal["deleted"]] = "deleted"
    stream: str


@dataclass(frozen=True)
class FeedPage:
    changes: list[FeedAppend | FeedDeletion]
    cursor: str
    """The `after` with which a feed of the same prefixes goes on behind this page."""
    up_to_date: bool
    """The consumer now has all that was acknowledged before the page's request."""


class _Feed:
    def __init__(
        self,
        cluster: Cluster,
        prefixes: str | Iterable[str],
        after: str | None,
        since: datetime | None,
        known: Known | None,
        follow: bool,
        on_error: Callable[[ReplogError], object] | None,
        deadline: float | None,
    ) -> None:
        self._prefixes = (prefixes,) if isinstance(prefixes, str) else tuple(dict.fromkeys(prefixes))
        if not self._prefixes:  # a node would take that for all streams
            raise ValueError('a feed needs a prefix; "" stands for all streams')
        for prefix in self._prefixes:
            if not isinstance(prefix, str):
                raise TypeError(f"a prefix must be a string, not {prefix!r}")
            if prefix and not prefix.endswith("/"):
                raise ValueError(f'the prefix of a feed must be empty or end with "/": {prefix!r}')
        if not isinstance(after, str | None):
            raise TypeError(f"after must be a cursor, not {after!r}")
        if known is not None and not callable(known):
            raise TypeError("known must be a function that returns the name and id of each stream")
        self._cursor, self._since = None if after == BEGINNING else after, since_of(since)
        self._cluster, self._known, self._follow = cluster, known, follow
        self._on_error, self._deadline = on_error, deadline
        self._is_inside_page = False

    async def _pages(self) -> AsyncIterator[FeedPage]:
        self._cluster.require_open()
        if self._is_inside_page:  # the program may or may not have applied that page
            raise RuntimeError("the last loop has ended inside a page; call feed again, with your cursor as after")
        end, has_caught_up = until(self._deadline), False
        while page := await self._next(_WAIT_MS if has_caught_up else 0, end):
            is_news = page.changes or page.cursor != self._cursor or (page.up_to_date and not has_caught_up)
            self._cursor, has_caught_up = page.cursor, has_caught_up or page.up_to_date
            if is_news:
                self._is_inside_page = bool(page.changes)
                yield page
                self._is_inside_page = False
            if has_caught_up and not self._follow:
                return

    async def _next(self, wait_ms: int, end: float) -> FeedPage | None:
        """Returns None at the deadline, and when the client is closed."""
        start = {"since": self._since} if self._cursor is None else {"after": self._cursor}
        request = Request("GET", "/v1/feed", {"prefix": self._prefixes, **start, "wait": wait_ms}, until=end)
        request.tries_after_404 = self._cluster.node_count - 1
        try:
            return await self._cluster.persist(request, _page, self._on_error)
        except NotFoundError as error:
            raise ReplogError(_OLD_NODE, error.problem) from None
        except GoneError as error:
            if not self._known or "resumeCursor" not in error.problem:
                raise
            return await self._missed_deletions(self._known, error.problem["resumeCursor"], end)

    async def _missed_deletions(self, known: Known, cursor: str, end: float) -> FeedPage | None:
        """The lists must be newer than the cursor, which skips the deletions before it."""
        streams = dict(await self._cluster.runtime.call(known))
        if not all(isinstance(text, str) for pair in streams.items() for text in pair):  # it would count as deleted
            raise TypeError("known must return pairs of name and id, which are strings")
        missing = {name: id_ for name, id_ in streams.items() if name.startswith(self._prefixes)}
        for prefix in self._prefixes:
            after, has_more = None, any(name.startswith(prefix) for name in missing)
            while has_more:
                request = Request("GET", "/v1/streams", {"prefix": prefix, "limit": 1000, "after": after}, until=end)
                if not (page := await self._cluster.persist(request, listed, self._on_error)):
                    return None
                for stream in page[0]:
                    if stream.id is None:
                        raise ReplogError(_OLD_NODE)
                    if missing.get(stream.name) == stream.id:
                        del missing[stream.name]
                has_more = (after := page[1]) is not None
        return FeedPage([FeedDeletion(name) for name in missing], cursor, False)


class Feed(_Feed):
    """Yields pages. A new loop over it goes on where the last one has ended, unless that was inside a page."""

    def __iter__(self) -> Iterator[FeedPage]:
        return iterate(self._pages())


class AsyncFeed(_Feed):
    """Like Feed, for `async for`."""

    def __aiter__(self) -> AsyncIterator[FeedPage]:
        return self._pages()


def _page(response: Response) -> FeedPage:
    wire = decode_pages(response.content, depth=3)
    changes = [
        _UndecodableAppend(one)
        if one.get(UNDECODABLE)
        else FeedAppend(
            one["stream"],
            one["id"],
            one["start"],
            one["offset"],
            one.get("messages") or [],
            b64decode(one["base64"]) if "base64" in one else b"",
            one.get("time"),
        )
        if kind == "append"
        else FeedDeletion(one["stream"])
        for one in wire["changes"]
        if (kind := one["kind"]) == "append" or kind == "deleted"
    ]
    return FeedPage(changes, wire["cursor"], wire["upToDate"])
