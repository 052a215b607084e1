"""Runs the coroutines of a worker's jobs side by side, on threads or as tasks."""

import asyncio
import contextvars
import queue
import threading
from collections import deque
from collections.abc import Callable, Coroutine
from functools import partial
from typing import Any

from ._runtime import finish
from ._threads import start_thread

type Work = Callable[[], Coroutine[Any, Any, None]]


class Threads:
    """Starts up to `size` threads as it needs them, and keeps them until `join`. Work must not raise.

    Only one thread is woken at a time, and it wakes the next. So one thread does all the work that never blocks,
    which saves the others their fight for the GIL.
    """

    def __init__(self, name: str, size: int) -> None:
        self._name, self._size = name, size
        self._context = contextvars.copy_context()
        self._threads: list[threading.Thread] = []
        self._lock = threading.Lock()
        self._waiting: deque[Work] = deque()
        self._unfinished = 0
        self._bell: queue.SimpleQueue[bool] = queue.SimpleQueue()  # False ends the threads
        self._has_rung = self._is_joined = False

    def start(self, work: Work) -> None:
        with self._lock:
            if len(self._threads) < min(self._unfinished + 1, self._size):
                self._threads.append(start_thread(self._name, partial(self._context.copy().run, self._serve)))
            self._unfinished += 1
            self._waiting.append(work)
            self._ring()

    def cancel(self) -> None:
        """Nothing can interrupt a thread."""

    async def join(self) -> None:
        """Also waits for the work that other work starts."""
        with self._lock:
            self._is_joined = True
            self._ring()
        for thread in self._threads:
            thread.join()

    def _ring(self) -> None:
        if self._is_joined and not self._unfinished:
            self._bell.put(False)
        elif self._waiting and not self._has_rung:
            self._has_rung = True
            self._bell.put(True)

    def _serve(self) -> None:
        while self._bell.get():
            work = self._next(after_bell=True)
            while work:
                finish(work())
                work = self._next(after_bell=False)
        self._bell.put(False)  # for the next thread

    def _next(self, after_bell: bool) -> Work | None:
        with self._lock:
            if after_bell:
                self._has_rung = False
            else:
                self._unfinished -= 1
            work = self._waiting.popleft() if self._waiting else None
            self._ring()
            return work


class Tasks:
    """A task begins at once, so its `finally` blocks also run after an early cancellation."""

    def __init__(self, name: str, size: int) -> None:
        self._name = name
        self._tasks: set[asyncio.Task[None]] = set()

    def start(self, work: Work) -> None:
        task = asyncio.Task(work(), loop=asyncio.get_running_loop(), name=self._name, eager_start=True)
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    def cancel(self) -> None:
        for task in self._tasks:
            task.cancel()

    async def join(self) -> None:
        while self._tasks:
            await asyncio.wait(self._tasks)
