"""The requests to one stream."""

import asyncio
import json
import math
from collections.abc import Awaitable, Callable, Coroutine, Hashable, Iterable, Mapping
from contextlib import AbstractAsyncContextManager, nullcontext, suppress
from datetime import datetime
from functools import partial
from typing import Any, TypedDict

from ._callers import may_wait_for_senders
from ._cluster import Cluster, no_content, until
from ._continuity import Batch, Continuity
from ._errors import (
    DecodeError,
    GoneError,
    NotFoundError,
    OutcomeUnknownError,
    ReplogError,
    UnavailableError,
    error_of,
    is_from_node,
    named,
    says,
)
from ._history import read_history
from ._json import ToJson, decode
from ._once import Call, refuses_call, store_once
from ._pages import BEGINNING, JSON, NOW, Page, page_of, path_of, poll
from ._producers import Key, Producer, producer_of_key
from ._request import Request, TimeLimit
from ._response import Response, is_framed
from ._times import since_of
from ._traces import traced, traced_write
from ._writes import Content, append_write


class StreamSettings(TypedDict, total=False):
    """The arguments of `create`, for the option `create` of an append or a producer."""

    content_type: str
    ttl: float | None
    max_appends: int | None
    max_bytes: int | None
    max_age: float | None


Create = bool | StreamSettings

BYTES = bytes, bytearray, memoryview

# each number of StreamSettings, with its header in a PUT and its member in `create`
_NUMBERS = {
    "ttl": ("Stream-TTL", "ttl"),
    "max_appends": ("Replog-Max-Appends", "maxAppends"),
    "max_bytes": ("Replog-Max-Bytes", "maxBytes"),
    "max_age": ("Replog-Max-Age", "maxAge"),
}
_ROUNDS_FOR_EARLIER_TASKS = 4
_MODULES_WITH_WRITES = {f"{__package__}.{module}" for module in ("_batches", "_clients", "_lifetimes", "_streams")}


@traced("create", stream="name")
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
    settings = _checked(StreamSettings(ttl=ttl, max_appends=max_appends, max_bytes=max_bytes, max_age=max_age))
    request = _request("PUT", name, until(deadline), is_write=True)
    async with turn(cluster, name, request):
        await _create(cluster, name, content_type, settings, request)


@traced("fork", stream="name")
async def fork(
    cluster: Cluster,
    source: str,
    name: str,
    *,
    at: str | None = None,
    ttl: float | None = None,
    deadline: float | None = None,
) -> str:
    """Creates a stream that begins with what the source has stored, unless that fork exists. Returns the fork's end.

    at: the offset of the last append that the fork takes. The source's end by default.
    ttl: the fork expires after this time without a use. By default it inherits the source's lifetime.

    The call is safe to repeat. Without `at`, it takes what the source has stored by then, so first wait for your
    appends and flush your producers.
    """
    headers = {
        "Stream-Forked-From": f"/v1/stream/{path_of(source)}",
        "Stream-Fork-Offset": checked_at(at),
        "Stream-TTL": None if ttl is None else str(_first_ttl(ttl)),
    }
    request = _request("PUT", name, until(deadline), headers=headers, is_write=True)
    async with turn(cluster, name, request):
        return await cluster.send(request, _offset)


def checked_at(at: str | None) -> str | None:
    """Refuses an empty offset, which a proxy may drop with its header."""
    if isinstance(at, str) and not at.strip():
        raise ValueError("at must not be empty")
    return at


def seconds_of(ttl: float | None) -> int | None:
    if ttl is None:
        return None
    if not isinstance(ttl, int | float) or isinstance(ttl, bool):  # False would count as 0, and so end the stream
        raise TypeError(f"ttl must be a number of seconds, not {ttl!r}")
    if not 0 <= ttl < math.inf:
        raise ValueError(f"ttl must be a number of seconds from 0 on, not {ttl}")
    return math.ceil(ttl)


def _first_ttl(ttl: float | None) -> int | None:
    if (seconds := seconds_of(ttl)) == 0:
        raise ValueError("a ttl of 0 would end the new stream at once; leave it out to keep the stream")
    return seconds


def settings_of(create: Create) -> StreamSettings | None:
    """Refuses an unknown setting, because a mistyped TTL would keep the stream for ever."""
    if isinstance(create, bool) or not isinstance(create, Mapping):
        return {} if create else None
    known = StreamSettings.__annotations__
    if unknown := [str(setting) for setting in create if setting not in known]:
        raise TypeError(f"create has no setting {' or '.join(unknown)}; it takes {', '.join(known)}")
    return _checked(create)


def _checked(settings: StreamSettings) -> StreamSettings:
    for name in "max_appends", "max_bytes", "max_age":
        if (cap := settings.get(name)) is None:
            continue
        if not isinstance(cap, int | float) or isinstance(cap, bool):
            raise TypeError(f"{name} must be a number, not {cap!r}")
        if not 0 < cap < math.inf or (cap % 1 and name != "max_age"):  # a time is rounded up, as a TTL is
            raise ValueError(f"{name} must be a whole number from 1 on, not {cap}")
    return StreamSettings(**settings) | {"ttl": _first_ttl(settings.get("ttl"))}


def creation_of(settings: StreamSettings, content_type: str) -> dict[str, object]:
    """Returns the member `create` of a write whose data has this type."""
    numbers = {member: number for (_, member), number in _numbers(settings).items()}
    return {"contentType": settings.get("content_type", content_type), **numbers}


def require_type(settings: StreamSettings | None, content_type: str) -> None:
    """Refuses settings whose stream would not take data of this type."""
    if settings and _essence(named_type := settings.get("content_type", content_type)) != _essence(content_type):
        raise TypeError(f"create names the type {named_type}, but the data is {content_type}")


def encode(value: object, content_type: str | None, to_json: ToJson) -> Content:
    if isinstance(value, BYTES):
        return Content(bytes(value), content_type or "application/octet-stream")
    if content_type is None or is_json(content_type):
        return Content(to_json([value]), JSON, True)
    if isinstance(value, str):
        return Content(value.encode(), content_type)
    raise TypeError(f"a stream of {content_type} takes bytes or a string")


def encode_all(values: Iterable[object], to_json: ToJson) -> Content:
    if type(values) is not list and isinstance(values, (str, *BYTES, Mapping)):
        raise TypeError(f"append_all takes several values, such as a list, not one {type(values).__name__}; use append")
    return Content(to_json(list(values)), JSON, True)


async def _append(
    cluster: Cluster,
    name: str,
    content: Content,
    at: str | None,
    key: Key | None,
    settings: StreamSettings | None,
    deadline: float | None,
    traceparent: str | None = None,
) -> str:
    checked_at(at)
    require_type(settings, content.type)
    producer = None if key is None or key is False else producer_of_key(key, name)
    request = _request("POST", name, until(deadline), is_write=True)
    request.body, request.headers = content.body, {"Content-Type": content.type, "If-Match": at}
    if traceparent:
        request.headers["traceparent"] = traceparent
    async with turn(cluster, name, request):
        await await_producers(cluster, name, request.until)
        response = await _send_once(cluster, name, request, content, producer, settings)
    if at and response.status_code == 204 and _offset(response) != BEGINNING:  # or else the stream has lost the append
        # A duplicate gets the stream's end. A caller that went on from there would overlook the appends of others.
        return at if producer else await _offset_after_append(cluster, name, at, request.until)
    return _offset(response)


append = traced_write("append", stream="name")(_append)
append_all = traced_write("append_all", stream="name")(_append)


async def append_batch(
    cluster: Cluster,
    name: str,
    content: Content,
    settings: StreamSettings | None,
    last: Batch | None,
    limit: TimeLimit,
) -> Batch | None:
    """Appends for a producer, behind its last batch. Only its first batch may create the stream.

    It takes no turn, because close_stream and delete wait for producers in theirs.
    """

    def read_at(batch: Batch) -> Awaitable[Response]:
        query = {"offset": batch.offset, "replog-receipt": batch.receipt}
        return cluster.send(_request("GET", name, math.inf, query=query, limit=limit), _with_offset)

    request = _request("POST", name, math.inf, body=content.body, is_write=True, limit=limit)
    request.headers, continuity = {"Content-Type": content.type}, Continuity(name, last, read_at)
    await _send_once(cluster, name, request, content, None, None if last else settings, continuity)
    return continuity.last


async def ensure(cluster: Cluster, name: str, content_type: str, settings: StreamSettings, end: float) -> None:
    """Creates a stream for a producer without values. As for an append, a stream with other settings will do."""
    request = _request("GET", name, end, query={"offset": NOW})
    async with turn(cluster, name, request):
        if conflict := await _create_if_absent(cluster, name, content_type, settings, request):
            try:
                await cluster.send(request, _offset)
            except NotFoundError:
                raise conflict from None


@traced("read", stream="name")
async def read(
    cluster: Cluster,
    name: str,
    offset: str = BEGINNING,
    *,
    last: int | None = None,
    before: str | None = None,
    limit: int | None = None,
    since: datetime | None = None,
    deadline: float | None = None,
) -> Page:
    """Returns all that the stream has after an offset, however long it is, or a number of appends with their offsets.

    last: reads this many appends, the newest ones before `before`. Fewer mean that the stream has no older ones.
    before: the `start` of a newer page, or the offset of an append, which the page then includes. The end by default.
    limit: reads this many appends after the offset. Fewer mean that the stream has no newer ones.
    since: without an offset, begins with the first append of this time or later. Earlier ones may come too.

    Only a read with `last` or `limit` returns a HistoryPage, which has `start` and `appends`. If a cap, a cut or
    retention has passed `before`, the read raises GoneError. If that happens during the call, the page ends there.
    """
    if last is not None or before is not None or limit is not None:
        return await read_history(cluster, name, offset, last, before, limit, since_of(since), until(deadline))
    values: list[Any] = []
    data, skipped, end = bytearray(), 0, until(deadline)
    while True:
        request = _request("GET", name, end, query={"offset": offset, "since": since_of(since)})
        part = await cluster.send(request, partial(_part, name))
        page, is_last = part or await _part_from_poll(cluster, name, offset, end)
        values += page.values
        data += page.data
        offset, skipped = page.offset, skipped + page.skipped
        if page.closed or is_last:
            return Page(name, values, bytes(data), offset, page.closed, skipped)


@traced("cut", stream="name")
async def cut(cluster: Cluster, name: str, offset: str, *, deadline: float | None = None) -> None:
    """Makes the stream forget everything before an offset."""
    path, headers = f"/v1/starts/{path_of(name)}", {"Content-Type": "text/plain"}
    request = Request("PUT", path, {}, headers, offset.encode(), name, is_write=True, until=until(deadline))
    async with turn(cluster, name, request):
        await cluster.send(request, no_content)


@traced("close_stream", stream="name")
async def close_stream(cluster: Cluster, name: str, *, deadline: float | None = None) -> str:
    """Flushes the stream's producers, ends the stream for good, and returns its last offset. Its data stays.

    If a producer has failed and no call has raised its error yet, this call raises it and leaves the stream alone. A
    client keeps the latest 1000 such failures; older ones are only in the log.
    """
    request = _request("POST", name, until(deadline), headers={"Stream-Closed": "true"}, is_write=True)
    async with turn(cluster, name, request):
        await _flush_producers(cluster, name, request.until)
        return await cluster.send(request, _offset)


@traced("delete", stream="name")
async def delete(cluster: Cluster, name: str, *, deadline: float | None = None) -> None:
    """Flushes the stream's producers, and deletes the stream if it exists.

    Raises OutcomeUnknownError if the response is lost and the stream exists, because it may be a new one.

    Like close_stream, it leaves the stream alone if it has to raise the failure of a producer.
    """
    request = _request("DELETE", name, until(deadline), is_write=True, is_repeatable=False)
    async with turn(cluster, name, request):
        await _flush_producers(cluster, name, request.until)
        try:
            await cluster.send(request, no_content)
        except OutcomeUnknownError:
            if not await _is_absent(cluster, name, request.until):
                raise
        except NotFoundError, GoneError:
            return


async def let_earlier_tasks_begin() -> None:
    """A task begins only in the loop's next round, and the tasks of a `gather` inside it still later."""
    task = asyncio.current_task()
    frame = getattr(task and task.get_coro(), "cr_frame", None)
    if not (frame and frame.f_globals.get("__name__") in _MODULES_WITH_WRITES):  # or else this call is such a task
        for _ in range(_ROUNDS_FOR_EARLIER_TASKS):
            await asyncio.sleep(0)


def after_earlier_tasks[T](write: Callable[[], Awaitable[T]]) -> Coroutine[Any, Any, T]:
    """Runs a write after the tasks that exist now have begun.

    If the write itself begins in a later round, they have. It then does not yield, so that no later task overtakes it.
    """
    later_round = asyncio.Event()
    with suppress(RuntimeError):  # no loop runs here
        asyncio.get_running_loop().call_soon(later_round.set)

    async def run() -> T:
        if not later_round.is_set():
            await let_earlier_tasks_begin()
        return await write()

    return run()


def turn(cluster: Cluster, name: str, request: Request) -> AbstractAsyncContextManager[None]:
    """Waits for the earlier writes of this event loop to the stream. The calls of threads have no order."""
    return cluster.queue(request, (writes_to(name),), 1) if cluster.runtime.loop() else nullcontext()


def writes_to(name: str) -> Hashable:
    """Returns the name of the queue in which a stream's writes wait."""
    return "writes to", name


async def await_producers(cluster: Cluster, name: str, end: float) -> None:
    """Lets the earlier values of the stream's producers come before a write."""
    for buffer in cluster.transport.buffers(name):
        if buffer.can_send() and may_wait_for_senders():
            await buffer.settle(end)


async def _flush_producers(cluster: Cluster, name: str, end: float) -> None:
    """Raises the failure of a producer unless a caller has seen it before, so that a stream does not end unnoticed."""
    for buffer in cluster.transport.buffers(name):
        if not await buffer.settle(end):
            raise named(UnavailableError, "the deadline has passed while a producer had unconfirmed values", name)
        buffer.raise_failure()


async def _send_once(
    cluster: Cluster,
    name: str,
    request: Request,
    content: Content,
    of_key: str | None,
    settings: StreamSettings | None,
    continuity: Continuity | None = None,
) -> Response:
    at, may_put, conflict = request.headers.get("If-Match"), settings is not None, None
    of_span = request.headers.get("traceparent")
    if settings is not None:
        request.restate = partial(_state_creation, creation_of(settings, content.type), Call())
        request.restate(request)

    async def send(producer: Producer) -> tuple[Response, bool]:
        nonlocal may_put, conflict
        may_share = not continuity
        while True:
            if continuity:
                await continuity.before_append(producer)
            create = request.headers.get("Replog-Create")
            traceparent = of_span if of_span and cluster.traceparents.are_taken() else None
            request.write = append_write(name, content, at, create, producer, traceparent) if may_share else None
            numbers = {"Producer-Epoch": str(producer.epoch), "Producer-Seq": str(producer.number)}
            request.headers = {**request.headers, "Producer-Id": producer.id, **numbers}
            try:
                response = await cluster.send(request, _with_offset)
                break
            except ReplogError as error:
                if traceparent and cluster.traceparents.note_refusal(error):
                    continue
                if may_share and refuses_call(error):
                    may_share = False
                elif settings is None or request.is_in_doubt or not says(error, 404):
                    raise
                elif may_put:  # a node of 0.13.0 has ignored Replog-Create, or a proxy has dropped it
                    may_put, conflict = False, await _create_if_absent(cluster, name, content.type, settings, request)
                    request.restate, request.headers = None, {**request.headers, "Replog-Create": None}
                else:
                    raise conflict or error from None
        if continuity:
            await continuity.after_append(producer, response.headers)
        return response, response.status_code == 204

    return await store_once(cluster, name, request, of_key, send, settings is not None)


def _state_creation(creation: dict[str, object], call: Call, request: Request) -> None:
    create = json.dumps(creation | call.members(request), separators=(",", ":"))
    request.headers = {**request.headers, "Replog-Create": create}


async def _is_absent(cluster: Cluster, name: str, end: float) -> bool:
    try:
        await cluster.send(_request("GET", name, end, query={"offset": NOW}), _offset)
    except Exception as error:  # also of the user's token function
        return isinstance(error, NotFoundError | GoneError)
    return False


async def _create_if_absent(
    cluster: Cluster, name: str, content_type: str, settings: StreamSettings, append: Request
) -> ReplogError | None:
    """Returns a conflict: somebody else was first with other settings, or the cluster refuses these."""
    request = _request("PUT", name, append.until, limit=append.limit)
    request.gates = append.gates
    try:
        await _create(cluster, name, settings.get("content_type", content_type), settings, request)
    except ReplogError as error:
        if error.status != 409 or not is_from_node(error.problem):
            raise
        return error
    return None


def _numbers(settings: Mapping[str, Any]) -> dict[tuple[str, str], int]:
    return {names: math.ceil(settings[one]) for one, names in _NUMBERS.items() if settings.get(one) is not None}


async def _create(cluster: Cluster, name: str, content_type: str, settings: StreamSettings, request: Request) -> None:
    numbers = {header: str(number) for (header, _), number in _numbers(settings).items()}
    request.headers = {"Content-Type": content_type, **numbers}
    response = await cluster.send(request, _with_offset)
    if any(cap.lower() not in response.headers for cap in numbers.keys() - {"Stream-TTL"}):
        raise ReplogError(f"{name} exists without its caps: a proxy has dropped their headers", {}, name)


async def _offset_after_append(cluster: Cluster, name: str, at: str, end: float) -> str:
    """Falls back to `at`, with which the caller's next conditional append fails and reads again."""
    try:
        pages = await poll(cluster, {name: at}, 0, limit=1, until=end)
    except Exception:  # also of the user's token function: the append is stored, so the call must succeed
        return at
    return str(pages[0].get("next", at)) if pages and not pages[0].get("skipped") else at


def _part(name: str, response: Response) -> tuple[Page, bool] | None:
    """Returns a page and whether it is the last, or None for bytes that a proxy may have cut unnoticed."""
    offset, headers = _offset(response), response.headers
    values: list[Any] = []
    data = response.content
    if is_json(headers.get("content-type", "")):
        (values, cause), data = decode(data), b""
        if cause:
            raise named(DecodeError, cause, name)
    elif not is_framed(headers):
        return None
    page = Page(name, values, data, offset, "stream-closed" in headers, int(headers.get("replog-skipped", 0)))
    return page, "stream-up-to-date" in headers


async def _part_from_poll(cluster: Cluster, name: str, offset: str, end: float) -> tuple[Page, bool]:
    """A poll sends bytes within JSON, which shows its end."""
    for wire in await poll(cluster, {name: offset}, 0, stream=name, until=end):
        if wire["status"] != 200:
            raise error_of(wire, name)
        return page_of(wire), wire["upToDate"]
    return Page(name, [], b"", offset, False, 0), True


def _request(method: str, name: str, end: float, **members: Any) -> Request:
    return Request(method, f"/v1/stream/{path_of(name)}", stream=name, until=end, **members)


def is_json(content_type: str) -> bool:
    return _essence(content_type) == JSON


def _essence(content_type: str) -> str:
    return content_type.partition(";")[0].strip().lower()


def _offset(response: Response) -> str:
    return response.headers["stream-next-offset"]


def _with_offset(response: Response) -> Response:
    _offset(response)
    return response
