"""A commit: writes to several streams, of which the cluster stores all or none."""

import base64
import json
from collections.abc import Iterable, Mapping, Sequence
from contextlib import nullcontext
from dataclasses import KW_ONLY, dataclass
from functools import partial
from typing import Any, NamedTuple

import httpx

from ._cluster import Cluster, Request, until
from ._errors import OutcomeUnknownError, ReplogError
from ._json import ToJson, to_json
from ._outcomes import refusal
from ._pages import JSON
from ._producers import Key, producer_of_key, single_use_id
from ._streams import (
    Create,
    await_producers,
    checked_at,
    encode,
    encode_all,
    is_json,
    numbers_of,
    require_type,
    settings_of,
    writes_to,
)
from ._writes import Content, Result, body_of, creation_of, results_of

_REFUSED_ROUTE = {
    403: "the token may not commit, or a proxy refuses POST /v1/writes",
    404: "the master knows no commits: upgrade the cluster to 0.13.0 or later, and let a proxy pass POST /v1/writes",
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
    """Covers the whole commit, so only one write may have a key."""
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


class Committed(NamedTuple):
    offsets: list[str | None]
    is_repeated: bool


class _Part(NamedTuple):
    """One write on the wire."""

    members: dict[str, Any]
    content: Content | None = None

    def json(self) -> bytes:
        if self.content is None:
            return to_json(self.members)
        if self.content.is_checked:
            return b'%b,"append":%b}' % (to_json(self.members)[:-1], self.content.body)
        data = base64.b64encode(self.content.body).decode()
        return to_json({**self.members, "base64": data, "contentType": self.content.type})


async def commit(
    cluster: Cluster, writes: Writes, encoder: ToJson, deadline: float | None, guard: Position | None = None
) -> Committed:
    """`guard` becomes the last write. It refuses a repetition, so the commit then needs no key."""
    parts = [_part_of(write, encoder) for write in (*writes, *([guard] if guard else []))]
    keyed = next((part for part in parts if "producer" in part.members), None)
    appends = [part for part in parts if part.content]
    if appends and not keyed and not guard:
        keyed = min(appends, key=lambda part: "create" in part.members)
        keyed.members["producer"] = _first_of(single_use_id(cluster.patience))

    def body_after(request: Request, _: ReplogError) -> bytes:
        # A new stream would not know the key, although a consumer may have read and deleted the first one.
        if keyed and request.is_in_doubt:
            keyed.members.pop("create", None)
        return _body(parts)

    request = Request("POST", "/v1/writes", {}, {"Content-Type": JSON}, _body(parts), is_write=True)
    request.until, request.body_after = until(deadline), body_after
    names = [part.members["stream"] for part in parts]
    async with cluster.queue_at_all(request, map(writes_to, names)) if cluster.runtime.loop() else nullcontext():
        for name in names:
            await await_producers(cluster, name, request.until)
        try:
            committed = await cluster.send(request, partial(_committed, len(parts)))
        except ReplogError as error:
            if "failed" in error.problem:
                raise _naming_writes(error, names) from None
            if error.status in _REFUSED_ROUTE:  # this 404 says nothing about a stream
                raise _refused_route(error, error.status) from None
            raise
    for name in names:
        cluster.seen.note(name, exists=True)
    return committed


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
    if write.key is not None and write.key is not False:
        members["producer"] = _first_of(producer_of_key(write.key, write.stream))
    if settings is not None:
        require_type(settings, content_type := content.type if content else content_type or JSON)
        members["create"] = creation_of(settings.get("content_type", content_type), numbers_of(settings))
    return _Part(members, content)


def _content(data: Sequence[object], content_type: str | None, encoder: ToJson) -> Content:
    if isinstance(data, bytes | bytearray | memoryview) or (content_type and not is_json(content_type)):
        content = encode(data, content_type, encoder)
    elif isinstance(data, str | Mapping):
        raise TypeError(f"a write appends a list of values, not one {type(data).__name__}; write [value]")
    else:
        content = encode_all(data, encoder)
    if not content.body:  # beside `create` or `close`, the node would not refuse it
        raise ValueError("a write cannot append empty bytes")
    return content


def _offset(member: str, offset: object) -> str:
    """The node would take None for a write without a condition."""
    if not isinstance(offset, str):
        raise TypeError(f"{member} must be an offset, not {offset!r}")
    return offset


def _first_of(producer: str) -> dict[str, object]:
    return {"id": producer, "epoch": 0, "seq": 0}


def _body(parts: list[_Part]) -> bytes:
    return body_of([part.json() for part in parts], is_atomic=True)


def _committed(count: int, response: httpx.Response) -> Committed:
    offsets = [result.headers.get("Stream-Next-Offset") for result in results_of(response.content, count)]
    return Committed(offsets, json.loads(response.content).get("repeated", False))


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
