"""The requests to one stream, and the list of streams."""

import math
from collections.abc import AsyncIterator, Iterable
from contextlib import AsyncExitStack, nullcontext
from dataclasses import dataclass
from functools import partial
from typing import Any

import httpx

from ._cluster import Cluster, Request, no_content, until
from ._errors import (
    DecodeError,
    GoneError,
    NotFoundError,
    OutcomeUnknownError,
    ReplogError,
    StreamClosedError,
    error_of,
    is_from_node,
    named,
)
from ._json import Encoder, decode, values_to_json
from ._outcomes import is_framed
from ._pages import BEGINNING, JSON, NOW, Page, page_of, path_of, poll
from ._producers import Key, Producer, producer_of_key


@dataclass(frozen=True)
class StreamInfo:
    name: str
    content_type: str
    offset: str
    """The end of the stream."""
    appends: int
    closed: bool


async def create(
    cluster: Cluster,
    name: str,
    content_type: str = JSON,
    *,
    ttl: float | None = None,
    max_appends: int | None = None,
    max_bytes: int | None = None,
    max_age: float | None = None,
    deadline: float | None = None,
) -> None:
    """Creates a stream, unless it exists with the same settings.

    The stream expires after `ttl` without a use. With a `max_` cap, it keeps only its end.
    """
    caps = {"Replog-Max-Appends": max_appends, "Replog-Max-Bytes": max_bytes, "Replog-Max-Age": max_age}
    numbers = {key: str(math.ceil(value)) for key, value in {"Stream-TTL": ttl, **caps}.items() if value is not None}
    headers = {"Content-Type": content_type, **numbers}
    request = _request("PUT", name, until(deadline), headers=headers, is_write=True)
    response = await cluster.send(request, _with_offset)
    if any(cap in numbers and cap not in response.headers for cap in caps):
        raise ReplogError(f"{name} exists without its caps: a node before 0.4.0 or a proxy has ignored them", {}, name)


def encode(value: object, content_type: str | None, encoder: Encoder | None) -> tuple[bytes, str]:
    """Returns the body of an append, and its type."""
    if isinstance(value, bytes | bytearray | memoryview):
        return bytes(value), content_type or "application/octet-stream"
    if content_type is None or _is_json(content_type):
        return values_to_json([value], encoder), JSON
    if isinstance(value, str):
        return value.encode(), content_type
    raise TypeError(f"a stream of {content_type} takes bytes or a string")


def encode_all(values: Iterable[object], encoder: Encoder | None) -> tuple[bytes, str]:
    return values_to_json(list(values), encoder), JSON


async def append(
    cluster: Cluster,
    name: str,
    content: tuple[bytes, str],
    at: str | None,
    key: Key | None,
    creates: bool,
    deadline: float | None,
) -> str:
    if at == "":
        raise ValueError("at must not be empty")
    producer = None if key is None or key is False else producer_of_key(key, name)
    request = _request("POST", name, until(deadline), is_write=True)
    request.body, request.headers = content[0], {"Content-Type": content[1], "If-Match": at}
    async with AsyncExitStack() as turn:
        if cluster.runtime.loop():  # the calls of threads have no order
            await turn.enter_async_context(cluster.queue(request, ("appends to", name), 1))
        response = await _send_once(cluster, name, request, content[1], producer, creates)
    if at and response.status_code == 204:
        # A duplicate gets the stream's end. A caller that went on from there would overlook the appends of others.
        return at if producer else await _offset_after_append(cluster, name, at, request.until)
    return _offset(response)


async def read(cluster: Cluster, name: str, offset: str = BEGINNING, *, deadline: float | None = None) -> Page:
    """Returns all that the stream has after an offset, however long it is."""
    values: list[Any] = []
    data, skipped, end = bytearray(), 0, until(deadline)
    while True:
        part = await cluster.send(_request("GET", name, end, query={"offset": offset}), partial(_part, name))
        page, is_last = part or await _part_from_poll(cluster, name, offset, end)
        values += page.values
        data += page.data
        offset, skipped = page.offset, skipped + page.skipped
        if page.closed or is_last:
            return Page(name, values, bytes(data), offset, page.closed, skipped)


async def list_streams(
    cluster: Cluster, prefix: str = "", *, deadline: float | None = None
) -> AsyncIterator[StreamInfo]:
    """Yields all streams whose names begin with the prefix, sorted by name."""
    after, end = None, until(deadline)
    while True:
        request = Request("GET", "/v1/streams", {"prefix": prefix, "after": after}, until=end)
        streams, after = await cluster.send(request, _listed)
        for stream in streams:
            yield stream
        if after is None:
            return


async def cut(cluster: Cluster, name: str, offset: str, *, deadline: float | None = None) -> None:
    """Makes the stream forget everything before an offset. The cluster needs compaction."""
    path, headers = f"/v1/starts/{path_of(name)}", {"Content-Type": "text/plain"}
    request = Request("PUT", path, {}, headers, offset.encode(), name, is_write=True, until=until(deadline))
    await cluster.send(request, no_content)


async def close_stream(cluster: Cluster, name: str, *, deadline: float | None = None) -> str:
    """Ends the stream for good, and returns its last offset. Its data stays readable."""
    request = _request("POST", name, until(deadline), headers={"Stream-Closed": "true"}, is_write=True)
    return await cluster.send(request, _offset)


async def delete(cluster: Cluster, name: str, *, deadline: float | None = None) -> None:
    """Deletes the stream, if it exists.

    Raises OutcomeUnknownError if the response is lost and the stream exists, because it may be a new one.
    """
    end = until(deadline)
    try:
        await cluster.send(_request("DELETE", name, end, is_write=True, is_repeatable=False), no_content)
    except OutcomeUnknownError:
        if not await _is_absent(cluster, name, end):
            raise
    except (NotFoundError, GoneError):
        return


async def _send_once(
    cluster: Cluster, name: str, request: Request, content_type: str, of_key: str | None, creates: bool
) -> httpx.Response:
    producers = cluster.transport.producers
    with nullcontext(Producer(of_key)) if of_key else producers.lend(name, cluster.patience) as producer:
        while True:
            numbers = {"Producer-Epoch": str(producer.epoch), "Producer-Seq": str(producer.number)}
            request.headers = {**request.headers, "Producer-Id": producer.id, **numbers}
            try:
                return await cluster.send(request, _with_offset)
            except ReplogError as error:
                if not is_from_node(error.problem) or isinstance(error, StreamClosedError):
                    raise
                if error.status == 404 and creates:
                    creates = False
                    await _create_if_absent(cluster, name, content_type, request)
                elif request.is_in_doubt or producer.number == 0 or error.status not in (400, 409):
                    raise
            if producer.number > 0:  # the stream is new, or may have forgotten the number; other refusals come again
                producers.begin_epoch(producer)


async def _is_absent(cluster: Cluster, name: str, end: float) -> bool:
    try:
        await cluster.send(_request("GET", name, end, query={"offset": NOW}), _offset)
    except Exception as error:  # also of the user's token function
        return isinstance(error, NotFoundError | GoneError)
    return False


async def _create_if_absent(cluster: Cluster, name: str, content_type: str, append: Request) -> None:
    request = _request("PUT", name, append.until, headers={"Content-Type": content_type})
    request.is_in_doubt, request.gates = append.is_in_doubt, append.gates
    try:
        await cluster.send(request, _offset)
    except ReplogError as error:
        if error.status != 409 or not is_from_node(error.problem):  # somebody else was first, with other settings
            raise


async def _offset_after_append(cluster: Cluster, name: str, at: str, end: float) -> str:
    """Falls back to `at`, with which the caller's next conditional append fails and reads again."""
    try:
        pages = await poll(cluster, {name: at}, 0, limit=1, until=end)
    except Exception:  # also of the user's token function: the append is stored, so the call must succeed
        return at
    return str(pages[0].get("next", at)) if pages and not pages[0].get("skipped") else at


def _part(name: str, response: httpx.Response) -> tuple[Page, bool] | None:
    """Returns a page and whether it is the last, or None for bytes that a proxy may have cut unnoticed."""
    offset, headers = _offset(response), response.headers
    values: list[Any] = []
    data = response.content
    if _is_json(headers.get("Content-Type", "")):
        (values, cause), data = decode(data), b""
        if cause:
            raise named(DecodeError, cause, name)
    elif not is_framed(response):
        return None
    page = Page(name, values, data, offset, "Stream-Closed" in headers, int(headers.get("Replog-Skipped", 0)))
    return page, "Stream-Up-To-Date" in headers


async def _part_from_poll(cluster: Cluster, name: str, offset: str, end: float) -> tuple[Page, bool]:
    """A poll sends bytes within JSON, which shows its end."""
    for wire in await poll(cluster, {name: offset}, 0, stream=name, until=end):
        if wire["status"] != 200:
            raise error_of(wire, name)
        return page_of(wire), wire["upToDate"]
    return Page(name, [], b"", offset, False, 0), True


def _listed(response: httpx.Response) -> tuple[list[StreamInfo], str | None]:
    page = response.json()
    members = "name", "contentType", "offset", "appends", "closed"
    return [StreamInfo(*(one[member] for member in members)) for one in page["streams"]], page["next"]


def _request(method: str, name: str, end: float, **members: Any) -> Request:
    return Request(method, f"/v1/stream/{path_of(name)}", stream=name, until=end, **members)


def _is_json(content_type: str) -> bool:
    return content_type.partition(";")[0].strip().lower() == JSON


def _offset(response: httpx.Response) -> str:
    return response.headers["Stream-Next-Offset"]


def _with_offset(response: httpx.Response) -> httpx.Response:
    _offset(response)
    return response
