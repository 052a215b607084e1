"""What a node tells about streams without reading them."""

from collections.abc import AsyncIterator, Mapping
from dataclasses import dataclass, field
from datetime import datetime
from functools import partial
from typing import Any

from ._cluster import Cluster, until
from ._errors import ReplogError, UnavailableError
from ._pages import NOW, path_of
from ._request import Request
from ._response import Response
from ._times import time_of
from ._traces import traced, traced_items


@dataclass(frozen=True)
class StreamInfo:
    """A stream in a list or a watch."""

    name: str
    content_type: str
    offset: str
    """The end of the stream."""
    appends: int
    closed: bool
    ttl: int | None = None
    """The stream expires after this time without a use."""
    expires_at: datetime | None = None
    id: str | None = field(default=None, compare=False)
    """Tells the stream from earlier ones of its name. A node of 0.13.0 sends it only in a watch."""


@dataclass(frozen=True)
class StreamDetails:
    """The result of `info`."""

    name: str
    content_type: str
    offset: str
    """The end of the stream."""
    closed: bool
    ttl: int | None
    """The stream expires after this time without a use."""
    expires_at: datetime | None
    max_appends: int | None
    max_bytes: int | None
    max_age: int | None
    id: str | None = field(default=None, compare=False)
    """Tells the stream from earlier ones of its name. A node of 0.13.0 sends it only in a watch."""


@traced_items("list_streams")
async def list_streams(
    cluster: Cluster, prefix: str = "", *, deadline: float | None = None
) -> AsyncIterator[StreamInfo]:
    """Yields all streams whose names begin with the prefix, sorted by name."""
    after, end = None, until(deadline)
    while True:
        request = Request("GET", "/v1/streams", {"prefix": prefix, "after": after}, until=end)
        streams, after = await cluster.send(request, listed)
        for stream in streams:
            yield stream
        if after is None:
            return


@traced("info", stream="name")
async def info(cluster: Cluster, name: str, *, deadline: float | None = None) -> StreamDetails:
    """Returns a stream's settings and its end. This does not count as a use, so it renews no TTL."""
    return await look_up(cluster, name, until(deadline))


async def look_up(cluster: Cluster, name: str, end: float) -> StreamDetails:
    request = partial(Request, path=f"/v1/stream/{path_of(name)}", stream=name, until=end)
    try:
        return await cluster.send(request("HEAD"), partial(_details, name))
    except ReplogError as error:
        if not error.status or isinstance(error, UnavailableError):
            raise
    # The refusal of a HEAD has no body. That of a GET has the cause, and shows whether a node or a proxy has refused.
    await cluster.send(request("GET", query={"offset": NOW}), partial(_details, name))
    return await cluster.send(request("HEAD"), partial(_details, name))


def info_of(wire: Mapping[str, Any]) -> StreamInfo:
    """Converts an item of a list or a watch."""
    optional = wire.get("ttlSeconds"), time_of(wire.get("expiresAt")), wire.get("id")
    return StreamInfo(wire["name"], wire["contentType"], wire["offset"], wire["appends"], wire["closed"], *optional)


def listed(response: Response) -> tuple[list[StreamInfo], str | None]:
    page = response.json()
    return [info_of(one) for one in page["streams"]], page["next"]


def _details(name: str, response: Response) -> StreamDetails:
    headers = response.headers

    def number(header: str) -> int | None:
        return int(headers[header]) if header in headers else None

    return StreamDetails(
        name,
        headers["content-type"],
        headers["stream-next-offset"],
        "stream-closed" in headers,
        number("stream-ttl"),
        time_of(headers.get("stream-expires-at")),
        number("replog-max-appends"),
        number("replog-max-bytes"),
        number("replog-max-age"),
        headers.get("replog-stream-id"),
    )
