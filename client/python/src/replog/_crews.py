"""Runs the coroutines of a worker's jobs side by side, on threads or as tasks."""

import asyncio
import contextvars
import queue
import threading
from collections.abc import Callable, Coroutine
from functools import partial
from typing import Any

from ._runtime import finish
from ._threads import start_thread

type Work = Callable[[], Coroutine[Any, Any, None]]


class Threads:
    """Starts up to `size` threads as it needs them, and keeps them until `join`. Work must not raise."""

    def __init__(self, name: str, size: int) -> None:
        self._name, self._size = name, size
        self._context = contextvars.copy_context()
        self._queue: queue.SimpleQueue[Work | None] = queue.SimpleQueue()
        self._threads: list[threading.Thread] = []
        self._lock = threading.Lock()
        self._idle = 0

    def start(self, work: Work) -> None:
        with self._lock:
            if self._idle:
                self._idle -= 1
            elif len(self._threads) < self._size:
                self._threads.append(start_thread(self._name, partial(self._context.copy().run, self._serve)))
        self._queue.put(work)

    def cancel(self) -> None:
        """Nothing can interrupt a thread."""

    async def join(self) -> None:
        self._queue.put(None)
        for thread in self._threads:
            thread.join()

    def _serve(self) -> None:
        while work := self._queue.get():
            finish(work())
            del work  # it has the job's values
            with self._lock:
                self._idle += 1
        self._queue.put(None)  # for the next thread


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
        if self._tasks:
            await asyncio.wait(self._tasks)
