"""Decides which attempts share a request, and when that request leaves. It knows nothing of HTTP or of repetitions."""

import asyncio
import threading
import time
from collections import OrderedDict
from collections.abc import Awaitable, Callable, Sequence

from ._callers import is_in_sender, may_wait_for_senders
from ._runtime import Alarm, Runtime

_MAX_BYTES = 63 * 1024  # leaves room for the commas and the brackets
_MAX_WRITES = 1000
_MAX_REQUESTS = 8
_FEW_WRITES = 8  # two requests would cost more than they gain
_SLOW = 0.1  # nobody waits for a request of this age
_HANGING = 1


class Seat[T]:
    """One attempt in a pool."""

    __slots__ = "alarm", "answer", "flight", "until", "write"

    def __init__(self, write: bytes, until: float, alarm: Alarm) -> None:
        self.write = write
        self.until = until
        self.alarm = alarm
        self.flight: _Flight | None = None
        self.answer: T | None = None

    def is_unanswered(self) -> bool:
        """Returns whether a shared request has taken the write, and has not ended."""
        return self.flight is not None and self.flight.is_shared and not self.alarm.has_rung


class _Flight:
    """One request, and how many of its callers have not left."""

    def __init__(self) -> None:
        self.callers = 0
        self.is_shared = False
        self.since = 0.0  # its start, and then its end
        self.alarm: Alarm | None = None  # of its sender, until the request leaves
        self.cancel: Callable[[], object] = lambda: None


class Pool[T]:
    """The attempts of one event loop, or of all threads, that may share a request.

    A request leaves when about as many attempts wait as are under way. With `splits`, it takes at most half of them
    all, so that the program prepares one request while the nodes work on another.

    A task or a thread of its own sends each shared request, so no caller's deadline, cancellation or KeyboardInterrupt
    ends it for the others. `send` returns an answer for each write, or None where that write must go alone.
    """

    def __init__(
        self,
        runtime: Runtime,
        send: Callable[[list[bytes], float], Awaitable[Sequence[T | None]]],
        answer_to_crash: Callable[[BaseException], T],
        splits: bool,
    ) -> None:
        self._runtime, self._send, self._answer_to_crash = runtime, send, answer_to_crash
        self._splits = splits
        self._is_on_loop = bool(runtime.loop())
        self._lock = threading.RLock()
        self._waiting: OrderedDict[Seat[T], None] = OrderedDict()
        self._is_looking = False  # a task waits for one round of the loop, to see whether it is alone
        self._next: _Flight | None = None  # its sender waits for the time to leave
        self._recent: tuple[_Flight, ...] = ()
        self._open: set[_Flight] = set()  # the shared requests

    async def ride(self, seat: Seat[T]) -> None:
        """Returns when the seat has its answer, must go alone, or has no time left. The caller must then `leave`."""
        if self._lock._is_owned():  # type: ignore[attr-defined]  # a signal handler or a finalizer has interrupted it
            return
        if not (self._waiting or self._is_looking) and self._are_enough(1):
            if self._is_on_loop:
                self._is_looking = True
                try:
                    await asyncio.sleep(0)
                finally:
                    self._is_looking = False
            with self._lock:
                if not self._waiting:
                    return self._board(_Flight(), [seat])
        await self.ride_together((seat,))

    async def ride_together(self, seats: Sequence[Seat[T]]) -> None:
        """Like ride, for the attempts of one caller, which are company for each other."""
        if not self._is_on_loop and not may_wait_for_senders():
            return
        with self._lock:
            for seat in seats:
                self._waiting[seat] = None
            self._wake_sender()
        if not self._next:
            self._start_sender()
        for seat in seats:
            await seat.alarm.wait(seat.until)
            if not seat.alarm.has_rung:
                self._withdraw(seat)

    def leave(self, seat: Seat[T]) -> None:
        if not seat.flight:
            self._withdraw(seat)
        if flight := seat.flight:
            with self._lock:
                flight.callers -= 1
                self._wake_sender()
            if not flight.callers and seat.is_unanswered():
                flight.cancel()

    def _withdraw(self, seat: Seat[T]) -> None:
        if seat in self._waiting:
            with self._lock:
                self._waiting.pop(seat, None)

    def _under_way(self) -> int:
        slow, count = time.monotonic() - _SLOW, 0
        for flight in self._recent:
            if flight.since > slow:
                count += flight.callers
        return count

    def _are_enough(self, waiting: int) -> bool:
        return 4 * waiting >= 3 * self._under_way()

    def _is_due(self) -> bool:
        return len(self._open) < _MAX_REQUESTS and self._are_enough(len(self._waiting))

    def _wake_sender(self) -> None:
        if self._next and (alarm := self._next.alarm) and not alarm.has_rung and self._is_due():
            alarm.wake()

    def _board(self, flight: _Flight, seats: list[Seat[T]]) -> None:
        flight.callers, flight.is_shared = len(seats), len(seats) > 1
        self._renew(flight)
        for seat in seats:
            seat.flight = flight

    def _renew(self, flight: _Flight) -> None:
        flight.since = time.monotonic()
        slow = flight.since - _SLOW
        self._recent = (
            *[one for one in self._recent if one.callers and one.since > slow and one is not flight],
            flight,
        )

    def _start_sender(self) -> None:
        flight = _Flight()
        try:
            with self._lock:
                if self._next or not self._waiting:
                    return
                self._next = flight
            flight.cancel = self._runtime.spawn("replog-writes", self._serve, flight)
        except BaseException as error:
            self._dismiss(flight)
            if not isinstance(error, RuntimeError):  # a function of atexit can start no thread
                raise

    def _dismiss(self, flight: _Flight) -> None:
        """Lets the attempts that wait for this request go alone."""
        with self._lock:
            if self._next is flight:
                self._next = None
                while self._waiting:
                    self._waiting.popitem(last=False)[0].alarm.wake()

    async def _serve(self, flight: _Flight) -> None:
        is_in_sender.set(True)  # a caller may be a logging handler, which holds its lock while it waits
        try:
            seats = await self._gather(flight)
        finally:
            self._dismiss(flight)
        answers: Sequence[T | None] = [None] * len(seats)
        try:
            self._start_sender()
            if flight.is_shared:
                answers = await self._send([seat.write for seat in seats], max(seat.until for seat in seats))
        except BaseException as error:
            answers = [self._answer_to_crash(error)] * len(seats)
            if not isinstance(error, Exception):
                raise
        finally:
            with self._lock:
                self._open.discard(flight)
                self._renew(flight)  # its callers still count, because they may soon be back
                self._wake_sender()
            for seat, answer in zip(seats, answers, strict=True):
                seat.answer = answer
                seat.alarm.wake()

    async def _gather(self, flight: _Flight) -> list[Seat[T]]:
        """Waits until the request is due, and returns its seats. Returns none if the earlier requests all hang."""
        if self._is_on_loop:
            await asyncio.sleep(0)
        while True:
            with self._lock:
                if self._next is not flight or not self._waiting:
                    return []
                if self._is_due():
                    return self._take(flight)
                now = time.monotonic()
                if len(self._open) >= _MAX_REQUESTS and all(now - one.since > _HANGING for one in self._open):
                    return []
                alarm = flight.alarm = self._runtime.alarm()
            await alarm.wait(now + _SLOW / 4)

    def _take(self, flight: _Flight) -> list[Seat[T]]:
        half = max(_FEW_WRITES, (len(self._waiting) + self._under_way() + 1) // 2)
        most = min(half, _MAX_WRITES) if self._splits else _MAX_WRITES
        seats: list[Seat[T]] = []
        size = 0
        for seat in self._waiting:
            if len(seats) == most or (size := size + len(seat.write)) > _MAX_BYTES:
                break
            seats.append(seat)
        self._board(flight, seats)  # comes first, so that a seat which does not wait has its flight
        for seat in seats:
            del self._waiting[seat]
        self._next = None
        if flight.is_shared:
            self._open.add(flight)
        return seats
