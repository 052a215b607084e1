"""Numbers the appends, so that a stream recognizes a repeated one."""

import threading
import uuid
from urllib.parse import quote

from ._errors import ReplogError, named

Key = str | int | uuid.UUID

_MAX_IDLE = 1000
_MAX_ID_BYTES = 200


class Producers:
    """The id, the epoch and the next number of a producer for each recent stream.

    An append takes its producer out, and after a failure puts it back with a new epoch. So no number ever has two
    bodies, and the stream refuses a failed append that arrives after the next one.
    """

    def __init__(self) -> None:
        self._lock = threading.RLock()
        self._idle: dict[str, tuple[str, int, int]] = {}

    def take(self, name: str) -> tuple[str, int, int]:
        with self._lock:
            return self._idle.pop(name, None) or (str(uuid.uuid4()), 0, 0)

    def put_back(self, name: str, producer: str, epoch: int, number: int) -> None:
        with self._lock:
            self._idle[name] = producer, epoch, number
            if len(self._idle) > _MAX_IDLE:
                del self._idle[next(iter(self._idle))]


def text_of_key(key: Key) -> str:
    if isinstance(key, bool) or not isinstance(key, Key):
        raise TypeError(f"key must be a string, an integer or a UUID, not {type(key).__name__}")
    if key == "":
        raise ValueError("key must not be empty")
    return key if isinstance(key, str) else str(int(key) if isinstance(key, int) else key)


def producer_of_key(key: Key | bytes, stream: str) -> str:
    """A key gets the encoding of encodeURIComponent, so that it is the same producer as in TypeScript."""
    data = key if isinstance(key, bytes | bytearray) else text_of_key(key).encode()
    if not (producer := quote(data, safe="!*'()")):
        raise ValueError("key must not be empty")
    if len(producer) > _MAX_ID_BYTES:
        text = f"key has {len(producer)} bytes after percent-encoding, but at most {_MAX_ID_BYTES} fit; use its hash"
        raise named(ReplogError, text, stream, {"status": 400, "detail": text})  # as a node would refuse it
    return producer
