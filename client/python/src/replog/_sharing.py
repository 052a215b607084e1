"""Decides which attempts share a request, and when that request leaves. It knows nothing of HTTP or of repetitions."""

import asyncio
import threading
import time
from collections import OrderedDict
from collections.abc import Awaitable, Callable, Sequence

from ._callers import is_in_sender, may_wait_for_senders
from ._runtime import Alarm, Runtime

_MAX_BYTES = 63 * 1024  # leaves room for the commas and the brackets
_MAX_WRITES = 128
_SLOW = 0.05  # no attempt waits longer for the requests ahead of it


class Seat[T]:
    """One attempt in a pool."""

    __slots__ = "alarm", "answer", "flight", "until", "write"

    def __init__(self, write: bytes, until: float, alarm: Alarm) -> None:
        self.write = write
        self.until = until
        self.alarm = alarm
        self.flight: _Flight[T] | None = None
        self.answer: T | None = None

    def is_unanswered(self) -> bool:
        """Returns whether a shared request has taken the write, and has not ended."""
        return self.flight is not None and not self.alarm.has_rung


class _Flight[T]:
    """One shared request, and how many of its callers have not left."""

    def __init__(self) -> None:
        self.seats: list[Seat[T]] = []  # until its sender takes them
        self.callers = 0
        self.cancel: Callable[[], object] = lambda: None


class Pool[T]:
    """The attempts of one event loop, or of all threads, that may share a request.

    The waiting attempts leave together as soon as they are at least as many as those under way, or fill a request. An
    attempt is under way until its caller has taken the result, so the callers that come back first wait for the others.

    A task or a thread of its own sends each shared request, so no caller's deadline, cancellation or KeyboardInterrupt
    ends it for the others. `send` returns an answer for each write, or None where that write must go alone.
    """

    def __init__(
        self,
        runtime: Runtime,
        send: Callable[[list[bytes], float], Awaitable[Sequence[T | None]]],
        answer_to_crash: Callable[[BaseException], T],
    ) -> None:
        self._runtime, self._send, self._answer_to_crash = runtime, send, answer_to_crash
        self._loop = asyncio.get_running_loop() if runtime.loop() else None
        self._lock = threading.RLock()
        self._waiting: OrderedDict[Seat[T], None] = OrderedDict()
        self._bytes = 0  # of the waiting attempts
        self._under_way: set[Seat[T]] = set()
        self._is_check_due = False

    async def ride(self, *seats: Seat[T]) -> None:
        """Returns when each seat has its answer, must go alone, or has no time left. The caller must then `leave`."""
        if self._lock._is_owned():  # type: ignore[attr-defined]  # a signal handler or a finalizer has interrupted it
            return
        if not self._loop:
            if len(seats) == 1 and not self._waiting and self._are_enough(1):
                return self._under_way.update(seats)
            if not may_wait_for_senders():
                return
        with self._lock:
            for seat in seats:
                self._waiting[seat] = None
                self._bytes += len(seat.write)
        slow = time.monotonic() + _SLOW
        if self._check_soon():
            await asyncio.sleep(0)  # an attempt without company then needs no timer
        for seat in seats:
            if seat in self._waiting:
                await seat.alarm.wait(min(seat.until, slow))
            while seat in self._waiting and time.monotonic() < seat.until:
                self._under_way.clear()
                self._check()
            await seat.alarm.wait(seat.until)
            self._withdraw(seat)

    def leave(self, seat: Seat[T]) -> None:
        self._withdraw(seat)
        self._under_way.discard(seat)
        if flight := seat.flight:
            with self._lock:
                flight.callers -= 1
            if not flight.callers and seat.is_unanswered():
                flight.cancel()
        if self._waiting:
            self._check_soon()

    def _withdraw(self, seat: Seat[T]) -> None:
        if seat in self._waiting:
            with self._lock:
                if self._waiting.pop(seat, seat) is None:
                    self._bytes -= len(seat.write)

    def _are_enough(self, waiting: int) -> bool:
        return waiting >= len(self._under_way)

    def _check_soon(self) -> bool:
        """An event loop first runs its ready tasks, which may bring company. Returns whether it has planned that."""
        if not self._loop:
            if not self._lock._is_owned():  # type: ignore[attr-defined]
                self._check()
        elif not self._is_check_due and not self._loop.is_closed():
            self._is_check_due = True
            self._loop.call_soon(self._check)
            return True
        return False

    def _check(self) -> None:
        self._is_check_due = False
        while self._is_due():
            flight = _Flight[T]()
            try:
                if self._board(flight):
                    flight.cancel = self._runtime.spawn("replog-writes", self._serve, flight)
                    continue
            except RuntimeError:  # a function of atexit can start no thread
                pass
            except BaseException:
                self._dismiss(flight)
                raise
            self._dismiss(flight)

    def _is_due(self) -> bool:
        waiting = len(self._waiting)
        return waiting > 0 and (self._are_enough(waiting) or waiting >= _MAX_WRITES or self._bytes > _MAX_BYTES)

    def _board(self, flight: _Flight[T]) -> bool:
        """Moves the oldest attempts into a request, unless another thread was first. Returns whether they share it."""
        with self._lock:
            size = 0
            for seat in self._waiting if self._is_due() else ():
                size += len(seat.write)
                if len(flight.seats) == _MAX_WRITES or (flight.seats and size > _MAX_BYTES):
                    break
                flight.seats.append(seat)
            flight.callers = len(flight.seats)
            self._under_way.update(flight.seats)
            for seat in flight.seats:
                seat.flight = flight if flight.callers > 1 else None  # comes first, because `leave` has no lock
                del self._waiting[seat]
                self._bytes -= len(seat.write)
            return flight.callers > 1

    def _take(self, flight: _Flight[T]) -> list[Seat[T]]:
        with self._lock:
            seats, flight.seats = flight.seats, []
            return seats

    def _dismiss(self, flight: _Flight[T]) -> None:
        """Lets the attempts go alone, unless a sender has them."""
        for seat in self._take(flight):
            self._withdraw(seat)
            seat.alarm.wake()

    async def _serve(self, flight: _Flight[T]) -> None:
        is_in_sender.set(True)  # a caller may be a logging handler, which holds its lock while it waits
        if not (seats := self._take(flight)):
            return
        try:
            answers = await self._send([seat.write for seat in seats], max(seat.until for seat in seats))
        except BaseException as error:
            answers = [self._answer_to_crash(error)] * len(seats)
            if not isinstance(error, Exception):
                raise
        finally:
            for seat, answer in zip(seats, answers, strict=True):
                seat.answer = answer
                seat.alarm.wake()
