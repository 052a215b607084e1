"""Numbers the appends, so that a stream recognizes a repeated one."""

import threading
import time
import uuid
from collections import OrderedDict
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from urllib.parse import quote

from ._errors import OutcomeUnknownError, ReplogError, named

Key = str | int | uuid.UUID

_MAX_IDLE = 1000
_MAX_ID_BYTES = 200
_MAX_CLOCK_EPOCH = 2**52  # half of what a node accepts, so that counting can go on after a clock far ahead

# The mark in an id lets the master forget the producer after ten idle minutes.
_MARK = "replog:"
_SURELY_REMEMBERED_SECONDS = 300


@dataclass
class Producer:
    """An id's place in one stream."""

    id: str
    epoch: int = 0
    number: int = 0  # of the next append
    stored_at: float = 0  # the wall clock's time of the last append
    doubter: int | None = None  # the thread whose failed append may still arrive

    def take_new_id(self) -> None:
        """Leaves the id to another copy of this process, in this stream only."""
        self.id, self.number = _draw_id(self.id.startswith(_MARK)), 0


class Producers:
    """The producers of one client in one process. All streams share a few ids, because each id takes memory there.

    An id serves one call on a stream at a time. After a failure, and in a stream that the client does not remember, it
    begins an epoch above all its earlier ones. So no number ever has two bodies, and the stream refuses a failed append
    that arrives after the id's next one.

    Epochs follow the wall clock, because the copies of a process that start from one snapshot share its ids. With equal
    epochs, a stream would drop one copy's append as a repetition of another's.
    """

    def __init__(self) -> None:
        self._lock = threading.RLock()
        self._ids: list[str] = []
        self._epoch = -1  # the latest
        self._origin = 0.0  # the wall clock's time of epoch 0
        # the keys are a stream's name and a shared id
        self._busy: set[tuple[str, str]] = set()
        self._idle: OrderedDict[tuple[str, str], Producer] = OrderedDict()

    @contextmanager
    def lend(self, name: str, patience: float) -> Iterator[Producer]:
        """Yields the producer for one append, which counts as stored unless the block raises."""
        is_marked = patience <= _SURELY_REMEMBERED_SECONDS
        with self._lock:
            id_ = self._free_id(name) or self._new_id(is_marked)
            self._busy.add((name, id_))
            producer = self._idle.pop((name, id_), None) or Producer(id_)
        # A stream that has forgotten the producer refuses a number above 0. After a lost response, that refusal would
        # leave the outcome unknown.
        if producer.number == 0 or (is_marked and time.time() - producer.stored_at > _SURELY_REMEMBERED_SECONDS):
            self.begin_epoch(producer)
        try:
            yield producer
        except BaseException as error:  # also a cancellation
            producer.number = 0
            if isinstance(error, OutcomeUnknownError) or not isinstance(error, ReplogError):
                producer.doubter = threading.get_ident()
            self._put_back(name, id_, producer)
            raise
        self._put_back(name, id_, Producer(producer.id, producer.epoch, producer.number + 1, time.time()))

    def begin_epoch(self, producer: Producer) -> None:
        with self._lock:
            if self._epoch < 0:
                self._epoch, self._origin = 0, time.time()
            else:
                microseconds = round((time.time() - self._origin) * 1_000_000)
                self._epoch = max(self._epoch + 1, min(microseconds, _MAX_CLOCK_EPOCH))
            producer.epoch, producer.number = self._epoch, 0

    def _free_id(self, name: str) -> str | None:
        """Prefers an id whose last outcome is unknown, above all to this thread, and then the oldest id."""
        if len(self._ids) == 1:
            return None if (name, self._ids[0]) in self._busy else self._ids[0]

        def rank(id_: str) -> tuple[bool, bool]:
            doubter = producer.doubter if (producer := self._idle.get((name, id_))) else None
            return doubter != threading.get_ident(), doubter is None

        return min((id_ for id_ in self._ids if (name, id_) not in self._busy), key=rank, default=None)

    def _new_id(self, is_marked: bool) -> str:
        self._ids.append(id_ := _draw_id(is_marked))
        return id_

    def _put_back(self, name: str, id_: str, producer: Producer) -> None:
        with self._lock:
            self._idle[name, id_] = producer
            self._busy.remove((name, id_))
            if len(self._idle) > _MAX_IDLE:
                self._idle.popitem(last=False)


def _draw_id(is_marked: bool) -> str:
    return (_MARK if is_marked else "") + uuid.uuid4().hex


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
