"""The messages of the log itself."""

import json
import uuid
from collections.abc import AsyncIterator
from dataclasses import dataclass
from typing import Literal

from ._cluster import Cluster, until
from ._errors import OutcomeUnknownError
from ._pages import JSON
from ._producers import Key, text_of_key
from ._repetitions import Repetitions
from ._request import Request
from ._response import MAX_BYTES, Response, TooLong
from ._traces import traced_items, traced_write

_LEAST_PAGE, _MOST_PAGE = 256, 8192  # messages
_FEWEST = 8  # so many of the longest messages fit into a response, also if JSON escapes each character
_PAGE_BYTES = 1 << 20
_MAX_BYTES_OF_GROWN_PAGE = 8 << 20


@dataclass(frozen=True)
class Message:
    sequence: int
    text: str


async def append_message(
    cluster: Cluster,
    text: str,
    *,
    w: int | Literal["majority", "all", "certified"] = "all",
    timeout: float = 30,
    key: Key | None = None,
    deadline: float | None = None,
) -> int:
    """Appends a message to the log once, and returns its sequence when `w` copies exist.

    Raises OutcomeUnknownError if they do not exist after `timeout`. With the same `key`, a call is safe to repeat
    while the master remembers the key.
    """
    key = str(uuid.uuid4()) if key is None or key is False or key == "" else text_of_key(key)
    repetitions = Repetitions(cluster, {"message": text, "w": w, "timeoutMs": round(timeout * 1000), "key": key})
    request = Request("POST", "/messages", {}, {"Content-Type": JSON}, is_write=True, timeout=timeout + 20)
    request.until, request.lane = until(deadline), "messages"  # one slow secondary must not hold up the streams
    return await _send(repetitions, request, f"w={w} was not met within {timeout} s")


@traced_write("append_message")
async def _send(repetitions: Repetitions, request: Request, if_unmet: str, traceparent: str | None = None) -> int:
    if traceparent:
        request.headers = {**request.headers, "traceparent": traceparent}
    status, sequence = await repetitions.send(request)
    if status == 202:
        raise OutcomeUnknownError(f"the master has message {sequence}, but {if_unmet}")
    return sequence


@traced_items("read_messages")
async def read_messages(
    cluster: Cluster,
    start: int | None = None,
    *,
    concern: Literal["local", "majority", "linearizable"] = "linearizable",
    deadline: float | None = None,
) -> AsyncIterator[Message]:
    """Yields the log's messages from the sequence `start` to the end.

    The default concern, "linearizable", shows every committed append, and needs the active master. With "majority", any
    node answers, but it may lag.
    """
    end, limit, least = until(deadline), _LEAST_PAGE, _LEAST_PAGE
    while True:
        query = {"from": start, "concern": concern, "limit": limit, "show": "messages"}
        request = Request("GET", "/messages", query, {"Accept": JSON}, until=end)
        if limit > _FEWEST:
            request.max_bytes = _MAX_BYTES_OF_GROWN_PAGE if limit > least else MAX_BYTES
        if limit > _LEAST_PAGE:  # compression would cost more time than it saves
            request.headers = {"Accept": JSON, "Accept-Encoding": "identity"}
        try:
            messages, size = await cluster.send(request, lambda response: (_messages(response), len(response.content)))
        except TooLong:  # long messages follow short ones
            limit = least = least if limit > least else _FEWEST
            continue
        if not messages:
            return
        for message in messages:
            yield message
        start = messages[-1].sequence + 1
        limit = max(least, min(8 * len(messages), _PAGE_BYTES * len(messages) // size, _MOST_PAGE))


def _messages(response: Response) -> list[Message]:
    """A page lists its sequences only if they have a gap."""
    page = json.loads(response.content)
    texts, first = page["messages"], page["from"]
    sequences = page.get("sequences", range(first, first + len(texts)))
    return [Message(*one) for one in zip(sequences, texts, strict=True)]
