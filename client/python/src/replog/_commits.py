"""A commit: writes to several streams, of which the cluster stores all or none."""

import base64
import json
from collections.abc import Iterable, Mapping, Sequence
from contextlib import nullcontext
from dataclasses import KW_ONLY, dataclass
from functools import partial
from typing import Any, NamedTuple

from ._cluster import Cluster, until
from ._errors import OutcomeUnknownError, ReplogError, says
from ._json import ToJson, to_json
from ._once import Call, refuses_call, store_once
from ._outcomes import refusal
from ._pages import BEGINNING, JSON
from ._producers import Key, Producer, producer_of_key
from ._request import Request
from ._response import Response
from ._streams import (
    BYTES,
    Create,
    await_producers,
    checked_at,
    creation_of,
    encode,
    encode_all,
    is_json,
    require_type,
    settings_of,
    writes_to,
)
from ._writes import Content, Result, body_of

_REFUSED_ROUTE = {
    403: "the token may not commit, or a proxy refuses POST /v1/writes",
    404: "a proxy has no route for POST /v1/writes, which a commit needs",
    405: "a proxy refuses POST /v1/writes, which a commit needs",
}


@dataclass(frozen=True)
class Write:
    """Appends to a stream in a commit, or only creates or closes it. The options are those of `Client.append`."""

    stream: str
    append: Sequence[object] | bytes | None = None
    """A list of JSON values, or bytes. With a `content_type` other than JSON, it may be a string."""
    _: KW_ONLY
    at: str | None = None
    create: Create = False
    close: bool = False
    key: Key | None = None
    """Is an error. Give the key to `commit`."""
    content_type: str | None = None


@dataclass(frozen=True)
class Expect:
    """A condition of a commit: the stream ends at this offset."""

    stream: str
    at: str


@dataclass(frozen=True)
class Position:
    """Moves a reader in a commit, if its position is still `from_`."""

    stream: str
    reader: str
    from_: str
    position: str


type Writes = Iterable[Write | Expect | Position]


class _Part(NamedTuple):
    """One write on the wire."""

    members: dict[str, Any]
    content: Content | None = None

    def json(self, members: dict[str, Any]) -> bytes:
        """Returns the write with these members in place of its own."""
        if self.content is None:
            return to_json(members)
        if self.content.is_checked:
            return b'%b,"append":%b}' % (to_json(members)[:-1], self.content.body)
        data = base64.b64encode(self.content.body).decode()
        return to_json({**members, "base64": data, "contentType": self.content.type})


class _Sender:
    """Sends one commit. The producer of its `numbered` part covers all parts."""

    def __init__(
        self,
        cluster: Cluster,
        request: Request,
        parts: list[_Part],
        numbered: _Part | None,
        call: Call | None,
        traceparent: str | None,
    ) -> None:
        self._cluster, self._request, self._parts, self._numbered, self._call = cluster, request, parts, numbered, call
        self._traceparent = traceparent

    async def send(self, producer: Producer | None) -> tuple[list[str], bool]:
        request, traceparents = self._request, self._cluster.traceparents
        traceparent = self._traceparent if self._traceparent and traceparents.are_taken() else None
        request.restate = partial(_state, self._parts, self._numbered, producer, self._call, traceparent)
        request.restate(request)
        try:
            return await self._cluster.send(request, self._committed)
        except ReplogError as error:
            if self._call and refuses_call(error):
                self._call = None
            elif traceparent and says(error, 413):  # the commit may fit without its trace
                self._traceparent = None
            elif not (traceparent and traceparents.note_refusal(error)):
                raise
        return await self.send(producer)

    def _committed(self, response: Response) -> tuple[list[str], bool]:
        wire = json.loads(response.content)
        results = zip(self._parts, wire["results"], strict=True)
        offsets = [dict(result).get("offset") or _safe_offset(part.members) for part, result in results]
        return offsets, wire.get("repeated", False)


async def commit(
    cluster: Cluster,
    writes: Writes,
    encoder: ToJson,
    deadline: float | None,
    key: Key | None = None,
    guard: Position | None = None,
    traceparent: str | None = None,
) -> list[str]:
    """`guard` becomes the last write. It refuses a repetition, so the commit then needs neither producer nor call."""
    parts = [_part_of(write, encoder) for write in (*writes, *([guard] if guard else []))]
    if not parts:
        raise ValueError("a commit needs at least one write")
    names = [part.members["stream"] for part in parts]
    appends, of_key = [part for part in parts if part.content and not guard], None
    if key is None or key is False:
        numbered = min(appends, key=lambda part: "create" in part.members, default=None)
    elif appends:
        numbered, of_key = appends[0], producer_of_key(key, appends[0].members["stream"])
    else:
        raise ValueError("a commit with a key needs an append, whose stream keeps the key")
    request = Request("POST", "/v1/writes", {}, {"Content-Type": JSON}, is_write=True, until=until(deadline))
    call = Call() if not guard and any("create" in part.members for part in parts) else None
    send = _Sender(cluster, request, parts, numbered, call, traceparent).send
    async with cluster.queue(request, set(map(writes_to, names)), 1) if cluster.runtime.loop() else nullcontext():
        for name in names:
            await await_producers(cluster, name, request.until)
        try:
            if numbered:
                members = numbered.members
                return await store_once(cluster, members["stream"], request, of_key, send, "create" in members)
            return (await send(None))[0]
        except ReplogError as error:
            if "failed" in error.problem:
                raise _naming_writes(error, names) from None
            if error.status in _REFUSED_ROUTE:  # this 404 says nothing about a stream
                raise _refused_route(error, error.status) from None
            raise


def safe_offsets(writes: Writes) -> list[str]:
    """Returns offsets for writes whose ends are unknown. As the next `at`, they overlook no append."""
    return [_safe_offset(vars(write)) for write in writes]


def _safe_offset(members: Mapping[str, Any]) -> str:
    return members.get("at") or members.get("position") or BEGINNING


def _state(
    parts: list[_Part],
    numbered: _Part | None,
    producer: Producer | None,
    call: Call | None,
    traceparent: str | None,
    request: Request,
) -> None:
    """Writes the body of the next attempt."""
    writes, of_call = [], call and call.members(request)
    for part in parts:
        members = dict(part.members)
        if of_call and "create" in members:
            members["create"] = members["create"] | of_call
        if traceparent and part.content:
            members["traceparent"] = traceparent
        if producer and part is numbered:
            members["producer"] = {"id": producer.id, "epoch": producer.epoch, "seq": producer.number}
            # A new stream would not know the producer, although a consumer may have read and deleted the first one.
            if request.is_in_doubt and not call:
                members.pop("create", None)
        writes.append(part.json(members))
    request.body = body_of(writes, is_atomic=True)


def _part_of(write: object, encoder: ToJson) -> _Part:
    match write:
        case Write():
            return _change(write, encoder)
        case Expect(stream, at):
            return _Part({"stream": stream, "at": _offset("at", at)})
        case Position(stream, reader, start, position):
            offsets = {"from": _offset("from_", start), "position": _offset("position", position)}
            return _Part({"stream": stream, "reader": reader, **offsets})
    raise TypeError(f"a commit takes replog.Write, replog.Expect and replog.Position, not {type(write).__name__}")


def _change(write: Write, encoder: ToJson) -> _Part:
    if write.key is not None and write.key is not False:
        raise TypeError("key is an option of commit, and covers all its writes; job.finish needs none")
    settings = settings_of(write.create)
    content_type = write.content_type or (settings or {}).get("content_type")
    content = None if write.append is None else _content(write.append, content_type, encoder)
    if content is None and settings is None and not write.close:
        raise ValueError(f"the write to {write.stream} needs append, create or close; replog.Expect is a condition")
    members: dict[str, Any] = {"stream": write.stream}
    if checked_at(write.at) is not None:
        members["at"] = write.at
    if write.close:
        members["close"] = True
    if settings is not None:
        require_type(settings, content_type := content.type if content else content_type or JSON)
        members["create"] = creation_of(settings, content_type)
    return _Part(members, content)


def _content(data: Sequence[object], content_type: str | None, encoder: ToJson) -> Content:
    if isinstance(data, BYTES) or (content_type and not is_json(content_type)):
        content = encode(data, content_type, encoder)
    elif type(data) is not list and isinstance(data, str | Mapping):
        raise TypeError(f"a write appends a list of values, not one {type(data).__name__}; write [value]")
    else:
        content = encode_all(data, encoder)
    if not content.body or (content.is_checked and content.body == b"[]"):  # a node takes it beside `create` or `close`
        raise ValueError("a write cannot append nothing; leave `append` out to only create or close the stream")
    return content


def _offset(member: str, offset: object) -> str:
    """The node would take None for a write without a condition."""
    if not isinstance(offset, str):
        raise TypeError(f"{member} must be an offset, not {offset!r}")
    return offset


def _naming_writes(error: ReplogError, names: list[str]) -> ReplogError:
    failed = {
        wire["index"]: refusal("the master", Result(wire), names[wire["index"]], is_head=False).error
        for wire in error.problem["failed"]
    }
    text = "; ".join(f"write {index} to {cause}" for index, cause in failed.items())
    if isinstance(error, OutcomeUnknownError):
        text = f"the outcome is unknown: {text}"
    result = type(error)(text, error.problem, names[min(failed)])
    result.failed = failed
    return result


def _refused_route(error: ReplogError, status: int) -> ReplogError:
    kind = OutcomeUnknownError if isinstance(error, OutcomeUnknownError) else ReplogError
    return kind(f"{_REFUSED_ROUTE[status]}: {error}", error.problem)
