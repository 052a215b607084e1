"""The Python client writes at WRITE_URL and reads at READ_URL."""

import os
from typing import Literal

from durable_streams import DurableStream, StreamNotFoundError, stream

WRITE_URL = os.environ["WRITE_URL"]
READ_URL = os.environ["READ_URL"]


def follow(live: Literal["long-poll", "sse"]) -> None:
    path = f"/v1/stream/python/{live}"
    with DurableStream.create(WRITE_URL + path, content_type="application/json", ttl_seconds=3600) as chat:
        chat.append({"text": "Grüße\n👋"})
        with stream(READ_URL + path, live=False) as first:
            assert first.read_json() == [{"text": "Grüße\n👋"}]
        chat.append({"n": 0})
        with stream(READ_URL + path, offset=first.offset, live=live) as follower:
            items = follower.iter_json()
            for n in range(5):
                assert next(items) == {"n": n}
                chat.append({"n": n + 1})
        chat.delete()
    try:
        stream(READ_URL + path, live=False)
    except StreamNotFoundError:
        return
    raise AssertionError("the deleted stream is readable")


follow("long-poll")
follow("sse")
with DurableStream.create(WRITE_URL + "/v1/stream/python/bytes", content_type="application/octet-stream") as file:
    file.append(bytes(range(256)))
with stream(READ_URL + "/v1/stream/python/bytes", live=False) as whole:
    assert whole.read_bytes() == bytes(range(256))
