"""All that differs between blocking and asyncio.

The other modules are coroutines that wait only through a Runtime. Those of Blocking never suspend,
so `finish` runs them to their end without an event loop. Each `until` is a time of `time.monotonic`.
"""

import asyncio
import contextvars
import inspect
import math
import os
import select
import selectors
import socket
import sys
import threading
import time
from collections.abc import AsyncIterator, Awaitable, Callable, Collection, Coroutine, Iterator
from contextlib import suppress
from typing import Any, Protocol, cast

from ._threads import SpareThreads

_CHUNK = 1 << 16
_LONGEST_WAIT = 3600
_SLICE = 0.1  # a thread that waits for a socket looks at its alarm this often
_TURNS_AFTER_TIMEOUT = 3  # a loop that was blocked needs these to notice that a socket is ready

type Work[T] = Callable[[], Coroutine[Any, Any, T]]


class Interrupted(Exception):
    """An alarm or a deadline has ended the wait for a function of the user."""


class Alarm(Protocol):
    """Wakes one waiting call, once."""

    has_rung: bool

    def ring(self) -> None:
        """Any thread and any signal handler may call this."""

    def wake(self) -> None:
        """Like ring, but faster. With an event loop, only a task of the alarm's loop may call this."""

    async def wait(self, until: float) -> None: ...


class Dialer(Protocol):
    """Connects several sockets at once."""

    def add(self, sock: socket.socket, address: Any) -> None: ...

    def is_waiting(self) -> bool: ...

    async def wait(self, until: float, alarm: Alarm) -> socket.socket | None:
        """Returns the next socket that connects, or raises the next failure. Returns None at the alarm or `until`."""

    async def close(self) -> None:
        """Lets go of all sockets, so that their owner may close them."""


class Runtime(Protocol):
    def loop(self) -> object:
        """Returns the caller's event loop, if the runtime needs one."""

    def alarm(self) -> Alarm: ...

    def dialer(self) -> Dialer: ...

    async def send(self, sock: socket.socket, data: memoryview, until: float, alarm: Alarm) -> int:
        """Waits until it has sent a part of the data, and returns its length. Raises TimeoutError as `receive` does."""

    async def receive(self, sock: socket.socket, until: float, alarm: Alarm) -> bytes:
        """Raises TimeoutError at the alarm or at `until`."""

    async def call(self, function: Callable[[], Any]) -> Any:
        """Calls a function of the user."""

    async def call_until(self, function: Callable[[], Any], alarm: Alarm, until: float) -> Any:
        """Like call. Where it can interrupt the call, it raises Interrupted at the alarm or at `until`."""

    def begin[T](self, work: Work[T], context: contextvars.Context) -> tuple[Awaitable[T], Callable[[], object]]:
        """Runs a coroutine in a context. Also returns a function that interrupts it, where that is possible."""

    def spawn[*A](self, name: str, work: Callable[[*A], Coroutine[Any, Any, None]], *args: *A) -> Callable[[], object]:
        """Runs a coroutine in the background. Returns a function that cancels it, where that is possible.

        A task begins at once, so its `finally` blocks also run after an early cancellation.
        """


class _ThreadAlarm:
    def __init__(self) -> None:
        self.has_rung = False
        self._lock = threading.Lock()  # Event.set would deadlock in a signal handler of the waiting thread
        self._lock.acquire()

    def ring(self) -> None:
        self.has_rung = True
        with suppress(RuntimeError):  # it has rung before
            self._lock.release()

    wake = ring

    async def wait(self, until: float) -> None:
        while not self.has_rung and (left := until - time.monotonic()) > 0:
            self._lock.acquire(timeout=min(left, _LONGEST_WAIT))


class _ThreadDialer:
    def __init__(self) -> None:
        self._selector = selectors.DefaultSelector()

    def add(self, sock: socket.socket, address: Any) -> None:
        with suppress(BlockingIOError):  # it has begun
            sock.connect(address)
        self._selector.register(sock, selectors.EVENT_WRITE, sock)

    def is_waiting(self) -> bool:
        return bool(self._selector.get_map())

    async def wait(self, until: float, alarm: Alarm) -> socket.socket | None:
        for seconds in _slices(until, alarm):
            for key, _ in self._selector.select(seconds):
                sock: socket.socket = self._selector.unregister(key.fileobj).data
                if code := sock.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR):
                    raise OSError(code, os.strerror(code))
                return sock
        return None

    async def close(self) -> None:
        self._selector.close()


class Blocking:
    def __init__(self) -> None:
        self._threads = SpareThreads()

    def loop(self) -> object:
        return None

    def alarm(self) -> Alarm:
        return _ThreadAlarm()

    def dialer(self) -> Dialer:
        return _ThreadDialer()

    async def send(self, sock: socket.socket, data: memoryview, until: float, alarm: Alarm) -> int:
        while True:
            _await_socket(sock, True, until, alarm)
            with suppress(BlockingIOError):
                return sock.send(data)

    async def receive(self, sock: socket.socket, until: float, alarm: Alarm) -> bytes:
        while True:
            try:
                return sock.recv(_CHUNK)
            except BlockingIOError:
                pass
            _await_socket(sock, False, until, alarm)

    async def call(self, function: Callable[[], Any]) -> Any:
        result = function()
        if inspect.isawaitable(result):
            raise TypeError("an async function needs replog.AsyncClient")
        return result

    async def call_until(self, function: Callable[[], Any], alarm: Alarm, until: float) -> Any:
        return await self.call(function)

    def begin[T](self, work: Work[T], context: contextvars.Context) -> tuple[Awaitable[T], Callable[[], object]]:
        return self.call(lambda: context.run(finish, work())), lambda: None

    def spawn[*A](self, name: str, work: Callable[[*A], Coroutine[Any, Any, None]], *args: *A) -> Callable[[], object]:
        context = contextvars.copy_context()
        self._threads.run(name, lambda: context.run(finish, work(*args)))
        return lambda: None


def _await_socket(sock: socket.socket, is_write: bool, until: float, alarm: Alarm) -> None:
    for seconds in _slices(until, alarm):
        if sys.platform == "win32":
            events = any(select.select([] if is_write else [sock], [sock] if is_write else [], [sock], seconds))
        else:  # select fails from the descriptor 1024 on
            poll = select.poll()
            poll.register(sock, select.POLLOUT if is_write else select.POLLIN)
            events = poll.poll(seconds * 1000)
        if events:
            return
    raise TimeoutError("timed out")


def _slices(until: float, alarm: Alarm) -> Iterator[float]:
    while not alarm.has_rung and (left := until - time.monotonic()) > 0:
        yield min(left, _SLICE)


class _LoopAlarm:
    __slots__ = "_waiter", "has_rung", "loop"

    def __init__(self) -> None:
        self.has_rung = False
        self.loop = asyncio.get_running_loop()
        self._waiter: asyncio.Future[None] | None = None

    def ring(self) -> None:
        self.has_rung = True
        with suppress(RuntimeError):  # the loop is closed
            self.loop.call_soon_threadsafe(self.nudge)

    def wake(self) -> None:
        self.has_rung = True
        self.nudge()

    async def wait(self, until: float) -> None:
        while await self.doze(until):
            pass

    async def doze(self, until: float) -> bool:
        """Like wait, but also ends at a `nudge`. Returns False if the alarm has rung or the time was over before."""
        if self.has_rung or (left := until - time.monotonic()) <= 0:
            return False
        self._waiter = self.loop.create_future()
        timer = self.loop.call_later(min(left, _LONGEST_WAIT), self.nudge) if left < math.inf else None
        try:
            await self._waiter
        finally:
            if timer:
                timer.cancel()
        return True

    def nudge(self, _: object = None) -> None:
        if self._waiter and not self._waiter.done():
            self._waiter.set_result(None)


class _LoopDialer:
    def __init__(self) -> None:
        self._attempts: dict[asyncio.Future[None], socket.socket] = {}

    def add(self, sock: socket.socket, address: Any) -> None:
        self._attempts[asyncio.ensure_future(asyncio.get_running_loop().sock_connect(sock, address))] = sock

    def is_waiting(self) -> bool:
        return bool(self._attempts)

    async def wait(self, until: float, alarm: Alarm) -> socket.socket | None:
        if not (attempt := await _first_of(self._attempts, until, alarm)):
            return None
        sock = self._attempts.pop(attempt)
        attempt.result()
        return sock

    async def close(self) -> None:
        await _cancel(*self._attempts)


class Asyncio:
    """A socket belongs to an event loop only during one operation, so any loop may use the client."""

    def __init__(self) -> None:
        self._tasks: set[asyncio.Task[None]] = set()  # a loop has only weak references to them

    def loop(self) -> object:
        return asyncio.get_running_loop()

    def alarm(self) -> Alarm:
        return _LoopAlarm()

    def dialer(self) -> Dialer:
        return _LoopDialer()

    async def send(self, sock: socket.socket, data: memoryview, until: float, alarm: Alarm) -> int:
        await _within(asyncio.get_running_loop().sock_sendall(sock, part := data[:_CHUNK]), until, alarm)
        return len(part)

    async def receive(self, sock: socket.socket, until: float, alarm: Alarm) -> bytes:
        own = cast(_LoopAlarm, alarm)
        if sys.platform == "win32":  # its event loop lacks add_reader
            return await _within(own.loop.sock_recv(sock, _CHUNK), until, alarm)
        await asyncio.sleep(0)  # on a busy loop, the response arrives within a round, which saves the registration
        has_time, descriptor = True, None
        try:
            while True:
                try:
                    return sock.recv(_CHUNK)
                except BlockingIOError:
                    if not has_time:
                        raise TimeoutError("timed out") from None
                if descriptor is None:
                    own.loop.add_reader(descriptor := sock.fileno(), own.nudge)
                has_time = await own.doze(until)
        finally:
            if descriptor is not None:
                own.loop.remove_reader(descriptor)

    async def call(self, function: Callable[[], Any]) -> Any:
        result = function()
        return await result if inspect.isawaitable(result) else result

    async def call_until(self, function: Callable[[], Any], alarm: Alarm, until: float) -> Any:
        result = function()
        if not inspect.isawaitable(result):
            return result
        task = asyncio.ensure_future(result)
        task.add_done_callback(lambda _: alarm.ring())
        try:
            await alarm.wait(until)
            if not task.done():
                raise Interrupted
            return task.result()
        finally:
            task.cancel()

    def begin[T](self, work: Work[T], context: contextvars.Context) -> tuple[Awaitable[T], Callable[[], object]]:
        task, alarm = asyncio.create_task(work(), context=context), _LoopAlarm()
        task.add_done_callback(alarm.nudge)

        async def result() -> T:
            try:
                while not task.done():
                    await alarm.doze(math.inf)
            except asyncio.CancelledError:  # of the caller, which must outlast the task
                task.cancel()
                await asyncio.wait([task])
                raise
            if task.cancelled():
                raise RuntimeError("the handler was cancelled")
            return task.result()

        return result(), task.cancel

    def spawn[*A](self, name: str, work: Callable[[*A], Coroutine[Any, Any, None]], *args: *A) -> Callable[[], object]:
        task = asyncio.Task(work(*args), loop=asyncio.get_running_loop(), name=name, eager_start=True)
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)
        return lambda: task.cancelling() or task.cancel()  # a second cancellation would end its cleanup


async def _within[T](operation: Awaitable[T], until: float, alarm: Alarm) -> T:
    """Ends only when the loop has let go of the socket."""
    task = asyncio.ensure_future(operation)
    try:
        await _first_of([task], until, alarm)
    except asyncio.CancelledError:
        await _cancel(task)
        raise
    if not task.done():
        await _cancel(task)
    if task.cancelled():
        raise TimeoutError("timed out")
    return task.result()


async def _first_of(tasks: Collection[asyncio.Future[Any]], until: float, alarm: Alarm) -> asyncio.Future[Any] | None:
    """Returns a task that is done, or None at the alarm or at `until`."""
    turns, own = _TURNS_AFTER_TIMEOUT, cast(_LoopAlarm, alarm)
    for task in tasks:
        task.add_done_callback(own.nudge)
    while not (done := next((task for task in tasks if task.done()), None)) and turns:
        if not await own.doze(until):
            turns -= 1
            await asyncio.sleep(0)
    return done


async def _cancel(*tasks: asyncio.Future[Any]) -> None:
    for task in tasks:
        task.cancel()
    if tasks:
        await asyncio.gather(*tasks, return_exceptions=True)


def finish[T](work: Awaitable[T]) -> T:
    try:
        next(work.__await__())
    except StopIteration as end:
        return cast(T, end.value)
    raise AssertionError("a coroutine of the blocking client has suspended")


def iterate[T](items: AsyncIterator[T]) -> Iterator[T]:
    while True:
        try:
            item = finish(anext(items))
        except StopAsyncIteration:
            return
        yield item
