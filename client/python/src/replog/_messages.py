"""The messages of the log itself."""

import json
import uuid
from collections.abc import AsyncIterator
from dataclasses import dataclass
from typing import Literal

import httpx

from ._cluster import Cluster, Request, until
from ._errors import OutcomeUnknownError
from ._outcomes import is_framed
from ._pages import JSON
from ._producers import Key, text_of_key
from ._repetitions import Repetitions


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
    status, sequence = await repetitions.send(request)
    if status == 202:
        raise OutcomeUnknownError(f"the master has message {sequence}, but w={w} was not met within {timeout} s")
    return sequence


async def read_messages(
    cluster: Cluster,
    start: int | None = None,
    *,
    concern: Literal["local", "majority", "linearizable"] = "linearizable",
    deadline: float | None = None,
) -> AsyncIterator[Message]:
    """Yields the log's messages from the sequence `start` to the end."""
    end = until(deadline)
    while True:
        query = {"from": start, "concern": concern, "limit": 256, "show": "messages"}
        request = Request("GET", "/messages", query, {"Accept": "application/x-ndjson"}, until=end)
        messages, is_whole = await cluster.send(request, lambda one: (_messages(one), is_framed(one)))
        if not messages and not is_whole:  # a proxy may have cut the response after its head; JSON shows its end
            request = Request("GET", "/messages", {**query, "limit": 1}, {"Accept": JSON}, until=end)
            messages = await cluster.send(request, _messages_in_json)
        if not messages:
            return
        for message in messages:
            yield message
        start = messages[-1].sequence + 1


def _messages(response: httpx.Response) -> list[Message]:
    if not response.headers["Content-Type"].startswith("application/x-ndjson"):
        raise ValueError("a node sends lines of JSON")
    return [Message(one["sequence"], one["message"]) for one in map(json.loads, response.content.splitlines())]


def _messages_in_json(response: httpx.Response) -> list[Message]:
    page = response.json()
    return [Message(*one) for one in zip(page["sequences"], page["messages"], strict=True)] if page["messages"] else []
