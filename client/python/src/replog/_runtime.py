"""All that differs between blocking and asyncio.

The other modules are coroutines that wait only through a Runtime. Those of Blocking never suspend,
so `finish` runs them to their end without an event loop. Each `until` is a time of `time.monotonic`.
"""

import asyncio
import inspect
import socket
import threading
import time
from collections.abc import AsyncIterator, Awaitable, Callable, Coroutine, Iterator
from contextlib import suppress
from typing import Any, Protocol, TypeVar, cast

T = TypeVar("T")

_CHUNK = 1 << 16
_LONGEST_WAIT = 3600
_TURNS_AFTER_TIMEOUT = 3  # a loop that was blocked needs these to notice that a socket is ready


class Interrupted(Exception):
    """An alarm or a deadline has ended the wait for a function of the user."""


class Alarm(Protocol):
    """Wakes one waiting call, once."""

    has_rung: bool

    def ring(self) -> None:
        """Any thread and any signal handler may call this."""

    async def wait(self, until: float) -> None: ...


class Runtime(Protocol):
    def loop(self) -> object:
        """Returns the caller's event loop, if the runtime needs one."""

    def alarm(self) -> Alarm: ...

    async def connect(self, sock: socket.socket, address: Any, seconds: float) -> None: ...

    async def send(self, sock: socket.socket, data: memoryview, seconds: float) -> int:
        """Sends a part of the data, and returns its length."""

    async def receive(self, sock: socket.socket, seconds: float) -> bytes: ...

    async def call(self, function: Callable[[], Any]) -> Any:
        """Calls a function of the user."""

    async def call_until(self, function: Callable[[], Any], alarm: Alarm, until: float) -> Any:
        """Like call. Where it can interrupt the call, it raises Interrupted at the alarm or at `until`."""

    def begin(self, function: Callable[[], Any]) -> tuple[Awaitable[object], Callable[[], object]]:
        """Like call. Also returns a function that interrupts the call, where that is possible."""

    def spawn(self, work: Coroutine[Any, Any, None]) -> Callable[[], object]:
        """Runs a coroutine in the background. Returns a function that cancels it, where that is possible."""


class _ThreadAlarm:
    def __init__(self) -> None:
        self.has_rung = False
        self._lock = threading.Lock()  # Event.set would deadlock in a signal handler of the waiting thread
        self._lock.acquire()

    def ring(self) -> None:
        self.has_rung = True
        with suppress(RuntimeError):  # it has rung before
            self._lock.release()

    async def wait(self, until: float) -> None:
        while not self.has_rung and (left := until - time.monotonic()) > 0:
            self._lock.acquire(timeout=min(left, _LONGEST_WAIT))


class Blocking:
    def loop(self) -> object:
        return None

    def alarm(self) -> Alarm:
        return _ThreadAlarm()

    async def connect(self, sock: socket.socket, address: Any, seconds: float) -> None:
        sock.settimeout(seconds)
        sock.connect(address)

    async def send(self, sock: socket.socket, data: memoryview, seconds: float) -> int:
        sock.settimeout(seconds)
        return sock.send(data)

    async def receive(self, sock: socket.socket, seconds: float) -> bytes:
        sock.settimeout(seconds)
        return sock.recv(_CHUNK)

    async def call(self, function: Callable[[], Any]) -> Any:
        result = function()
        if inspect.isawaitable(result):
            raise TypeError("an async function needs replog.AsyncClient")
        return result

    async def call_until(self, function: Callable[[], Any], alarm: Alarm, until: float) -> Any:
        return await self.call(function)

    def begin(self, function: Callable[[], Any]) -> tuple[Awaitable[object], Callable[[], object]]:
        return self.call(function), lambda: None

    def spawn(self, work: Coroutine[Any, Any, None]) -> Callable[[], object]:
        threading.Thread(target=finish, args=(work,), name="replog-lease", daemon=True).start()
        return lambda: None


class _LoopAlarm:
    def __init__(self) -> None:
        self.has_rung = False
        self._future: asyncio.Future[None] = asyncio.get_running_loop().create_future()

    def ring(self) -> None:
        self.has_rung = True
        with suppress(RuntimeError):  # the loop is closed
            self._future.get_loop().call_soon_threadsafe(self._future.cancel)

    async def wait(self, until: float) -> None:
        while not self.has_rung and (left := until - time.monotonic()) > 0:
            await asyncio.wait([self._future], timeout=min(left, _LONGEST_WAIT))


class Asyncio:
    """A socket belongs to an event loop only during one operation, so any loop may use the client."""

    def __init__(self) -> None:
        self._tasks: set[asyncio.Task[None]] = set()  # a loop has only weak references to them

    def loop(self) -> object:
        return asyncio.get_running_loop()

    def alarm(self) -> Alarm:
        return _LoopAlarm()

    async def connect(self, sock: socket.socket, address: Any, seconds: float) -> None:
        sock.setblocking(False)
        await _within(seconds, asyncio.get_running_loop().sock_connect(sock, address))

    async def send(self, sock: socket.socket, data: memoryview, seconds: float) -> int:
        with suppress(BlockingIOError):
            return sock.send(data)
        await _within(seconds, asyncio.get_running_loop().sock_sendall(sock, part := data[:_CHUNK]))
        return len(part)

    async def receive(self, sock: socket.socket, seconds: float) -> bytes:
        return await _within(seconds, asyncio.get_running_loop().sock_recv(sock, _CHUNK))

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

    def begin(self, function: Callable[[], Any]) -> tuple[Awaitable[object], Callable[[], object]]:
        task = asyncio.create_task(self.call(function))

        async def result() -> object:
            try:
                await asyncio.wait([task])
            except asyncio.CancelledError:  # of the caller, which must outlast the task
                task.cancel()
                await asyncio.wait([task])
                raise
            if task.cancelled():
                raise RuntimeError("the handler was cancelled")
            return task.result()

        return result(), task.cancel

    def spawn(self, work: Coroutine[Any, Any, None]) -> Callable[[], object]:
        task = asyncio.create_task(work)
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)
        return task.cancel


async def _within(seconds: float, operation: Awaitable[T]) -> T:
    """Ends only when the loop has let go of the socket. Before Python 3.12, wait_for can swallow a cancellation."""
    task = asyncio.ensure_future(operation)
    try:
        await asyncio.wait([task], timeout=seconds)
        for _ in range(_TURNS_AFTER_TIMEOUT):
            if not task.done():
                await asyncio.sleep(0)
    except asyncio.CancelledError:
        await _cancel(task)
        raise
    if not task.done():
        await _cancel(task)
    if task.cancelled():
        raise TimeoutError("timed out")
    return task.result()


async def _cancel(task: asyncio.Future[Any]) -> None:
    task.cancel()
    await asyncio.gather(task, return_exceptions=True)


def finish(work: Awaitable[T]) -> T:
    try:
        next(work.__await__())
    except StopIteration as end:
        return cast(T, end.value)
    raise AssertionError("a coroutine of the blocking client has suspended")


def iterate(items: AsyncIterator[T]) -> Iterator[T]:
    while True:
        try:
            item = finish(anext(items))
        except StopAsyncIteration:
            return
        yield item
