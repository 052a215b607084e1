"""The unconfirmed values of a producer, and the loop that appends them."""

import asyncio
import math
import os
import threading
from collections import OrderedDict, deque
from collections.abc import Awaitable, Callable
from contextlib import suppress
from dataclasses import dataclass, field

from ._callers import is_in_sender
from ._cluster import Cluster
from ._errors import (
    ClientClosedError,
    OutcomeUnknownError,
    ReplogError,
    TokenError,
    UnavailableError,
    describe,
    is_from_node,
    named,
)
from ._exit import flush_also_in_a_child
from ._outages import log
from ._request import TimeLimit
from ._runtime import Alarm, Blocking, finish

_BATCH_BYTES = 1_000_000  # below 1 MiB, the default limit of common proxies
_BUFFER_BYTES = 4 << 20
_VALUE_BYTES = 48  # the memory of a value beside its content


@dataclass
class _Batch:
    parts: list[bytes] = field(default_factory=list)
    size: int = 0


class Buffer:
    """A producer's state in one process. Threads and tasks may share it.

    A sender runs only while there are values, and has one append under way. After a failure, nothing more is sent.
    If `start_sender` returns None, no sender can start, and a call that waits sends the values itself.
    The transport lists the buffer while it has unconfirmed values, or a failure that no caller has seen.
    """

    def __init__(
        self,
        cluster: Cluster,
        name: str,
        append: Callable[[list[bytes], TimeLimit], Awaitable[None]],
        start_sender: Callable[[Buffer], object],
    ) -> None:
        self.pid = os.getpid()
        self.name = name
        self._cluster, self._append, self._start_sender = cluster, append, start_sender
        self._lock = threading.RLock()  # a signal handler may close the client
        self._batches: deque[_Batch] = deque()  # those that the sender has not taken
        self._size = 0  # of all unconfirmed values
        self._accepted = 0
        self._stored = 0
        self._sender: object = None  # a loop has only a weak reference to its task
        self.has_sender = False
        self._is_appending = False
        self._failure: ReplogError | None = None
        # The calls that wait for room, in their order. A flush has no value, and only waits for the calls before it.
        self._waiting: OrderedDict[Alarm, bytes | None] = OrderedDict()
        self._flushes: dict[Alarm, float] = {}  # the number of stored values for which each one waits

    def offer(self, part: bytes) -> bool:
        """Takes a value if there is room for it."""
        with self._lock:
            if self._failure:
                raise self._seen(self._failure)
            if self._waiting or self._size >= _BUFFER_BYTES:
                return False
            self._add(part)
            if not self.has_sender:
                self._start()
            return True

    async def put(self, part: bytes, until: float) -> None:
        """Waits for room. If the wait ends early, the buffer does not have the value."""
        with self._cluster.transport.alarm() as alarm:
            try:
                with self._lock:
                    if self.offer(part):
                        return
                    self._waiting[alarm] = part
                await self._wait(alarm, until)
            finally:
                with self._lock:
                    is_refused = self._waiting.pop(alarm, None) is not None
        self.raise_failure()
        if is_refused:
            self._cluster.require_open(self.name)
            raise self._error(UnavailableError, "the deadline has passed, and the full buffer has not taken the value")

    async def settle(self, until: float) -> bool:
        """Waits for the values so far. Returns whether they are stored, or the producer has failed."""
        with self._cluster.transport.alarm() as alarm:
            is_stored = await self._await_values(alarm, until)
        if not is_stored and self._cluster.is_closed:
            self.give_up("the client is closed")
        return is_stored or self._failure is not None

    def settle_at_exit(self, until: float) -> None:
        """Like settle, also for the buffer of an event loop that runs in another thread."""
        if self.can_send():
            finish(self._await_values(Blocking().alarm(), until))

    def can_send(self) -> bool:
        """Returns False if the sender's event loop stands still."""
        return not isinstance(self._sender, asyncio.Task) or self._sender.get_loop().is_running()

    async def flush(self, until: float) -> None:
        if not await self.settle(until):
            raise self._error(OutcomeUnknownError, "the outcome is unknown: the deadline has passed during the flush")
        self.raise_failure()

    def raise_failure(self) -> None:
        if self._failure:
            raise self._seen(self._failure)

    def give_up(self, why: str) -> None:
        """Fails if there are unconfirmed values."""
        with self._lock:
            if self._is_appending:
                failure = self._fail(named(OutcomeUnknownError, f"the outcome is unknown: {why}", self.name))
            elif self._stored < self._accepted:
                kind = ClientClosedError if self._cluster.is_closed else ReplogError
                failure = self._fail(named(kind, why, self.name))
            else:
                return
        _report(failure)

    def give_up_later(self, why: str) -> Callable[[], None]:
        """Returns a function that gives up unless the values so far are stored by then."""
        wanted = self._accepted
        return lambda: self.give_up(why) if self._stored < wanted else None

    async def run(self, until: float = math.inf) -> None:
        """The sender. If a forked child goes on with its parent's event loop, the sender ends there."""
        limit, before = TimeLimit(until), is_in_sender.set(True)
        try:
            while self.pid == os.getpid() and (batch := self._take()):
                await self._append(batch.parts, limit)
                with self._lock:
                    self._is_appending = False
                    self._size -= batch.size
                    self._stored += len(batch.parts)
                    self._wake()
        except Exception as error:  # also of the user's token function
            _drop_frames(error)
            _report(self._fail(error))
        finally:
            with suppress(ValueError):  # the garbage collector ends the task of a closed loop in another context
                is_in_sender.reset(before)

    async def _await_values(self, alarm: Alarm, until: float) -> bool:
        """Returns whether the values so far are stored."""
        try:
            with self._lock:
                self._waiting[alarm], self._flushes[alarm] = None, math.inf
                self._wake()
            await self._wait(alarm, until)
        finally:
            with self._lock:
                self._waiting.pop(alarm, None)
                is_stored = self._stored >= self._flushes.pop(alarm, math.inf)
        return is_stored

    async def _wait(self, alarm: Alarm, until: float) -> None:
        with self._lock:
            must_send = bool(self._batches) and not self.has_sender
            self.has_sender |= must_send
        if must_send:
            await self.run(until)
        await alarm.wait(until)

    def _add(self, part: bytes) -> None:
        size = len(part) + _VALUE_BYTES
        if not self._batches or self._batches[-1].size + size > _BATCH_BYTES:
            self._batches.append(_Batch())
        batch = self._batches[-1]
        batch.parts.append(part)
        batch.size += size
        self._size += size
        self._accepted += 1

    def _start(self) -> None:
        try:
            self.has_sender = True
            flush_also_in_a_child()
            self._cluster.transport.watch(self, True)
            self._sender = self._start_sender(self)
            if self._sender is None:
                self.has_sender = False
        except BaseException as error:  # the process may have no threads left
            self._fail(error)
            raise

    def _take(self) -> _Batch | None:
        with self._lock:
            if self._batches:
                self._is_appending = True
                return self._batches.popleft()
            self.has_sender = False
            if not self._failure:
                self._cluster.transport.watch(self, False)
            return None

    def _wake(self) -> None:
        """Admits the values for which there is room, and ends the flushes that are complete."""
        while self._waiting and not self._failure:
            alarm, part = next(iter(self._waiting.items()))
            if part is None:
                self._flushes[alarm] = self._accepted
            elif self._size < _BUFFER_BYTES:
                self._add(part)
                alarm.ring()
            else:
                break
            del self._waiting[alarm]
        for alarm, wanted in self._flushes.items():
            if self._failure or self._stored >= wanted:
                alarm.ring()

    def _fail(self, cause: BaseException) -> ReplogError | None:
        """Returns the producer's failure, unless it has failed before."""
        with self._lock:
            if self._failure:
                return None
            problem = cause.problem if isinstance(cause, ReplogError) and cause.stream == self.name else {}
            is_lost = is_from_node(problem) and problem.get("status") in (404, 410)  # with the stream, or by a restore
            stored = 0 if is_lost else self._stored
            end = f"the producer has stopped{self._progress(stored)}"
            if isinstance(cause, ReplogError) and cause.stream == self.name:
                failure = type(cause)(f"{cause}; {end}", cause.problem, self.name)
            else:
                failure = named(ReplogError, f"{describe(cause)}; {end}", self.name)
            failure.stored, failure.__cause__ = stored, cause
            self._cluster.transport.note_failure(self)
            self._failure, self._batches = failure, deque()
            for alarm in (*self._waiting, *self._flushes):
                alarm.ring()
        return failure

    def _seen(self, failure: ReplogError) -> ReplogError:
        self._cluster.transport.watch(self, False)
        return failure.with_traceback(None)  # or else each call would lengthen it

    def _error(self, kind: type[ReplogError], text: str) -> ReplogError:
        error = named(kind, f"{text}; the producer goes on{self._progress(self._stored)}", self.name)
        error.stored = self._stored
        return error

    def _progress(self, stored: int) -> str:
        return f", and the first {stored} of {self._accepted} values are surely stored"


def _report(failure: ReplogError | None) -> None:
    """Call it without the buffer's lock. A logging handler that sends to the producer takes that lock under its own."""
    if failure:
        log.warning("%s", failure)


def _drop_frames(error: BaseException | None) -> None:
    """The frames of an error and of its causes hold the batch. Those of the user's token function stay."""
    while error is not None and error.__traceback__:
        error.__traceback__ = None
        if isinstance(error, TokenError):
            return
        _drop_frames(error.__cause__)
        error = error.__context__
