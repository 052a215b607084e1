"""The places of a worker that runs several jobs at once."""

import asyncio
import math
import time
from collections.abc import Awaitable, Callable, Sequence
from functools import partial

from ._crews import Tasks, Threads
from ._runtime import Runtime

type Ending = Callable[[float], Awaitable[None]]
"""Reports a job's result to the master. Its argument is how long it may wait for the endings of other jobs."""

type Handling = Callable[[], Awaitable[Ending]]

_LINGER = 0.005  # the short jobs of one claim end within this time, and so share their next requests


class Places:
    """A job has a place until its handler has ended. A second set of places bounds the unanswered endings."""

    def __init__(self, runtime: Runtime, count: int, abort: Callable[[], None]) -> None:
        self.failure: BaseException | None = None
        """The first exception that ends the worker."""
        self._runtime, self._count, self._abort = runtime, count, abort
        crew = Tasks if runtime.loop() else Threads
        self._handlers, self._endings = crew("replog-handler", count), crew("replog-finish", 2 * count)
        self._handling: set[Handling] = set()
        self._unfinished: set[Handling] = set()
        self._alarm = runtime.alarm()
        self._wanted = 1  # this many free places ring the alarm

    async def serve(self, claim: Callable[[], Awaitable[None]]) -> None:
        """Runs `claim`, which starts the jobs, and waits for these. An interruption aborts them first."""
        try:
            try:
                await claim()
            except Exception as error:
                self._note(error)
            await self._join()
        except BaseException:  # such as KeyboardInterrupt, or the cancellation of the worker
            self._abort()
            self._endings.cancel()
            await self._join()
            raise
        if self.failure is not None:
            raise self.failure

    async def await_free(self) -> int:
        """Returns the number of free places. While most are taken, it waits a moment for more."""
        end, self._wanted = math.inf, 1
        while True:
            self._alarm = self._runtime.alarm()
            if free := self._free():
                self._wanted = math.ceil(self._count / 2)
                end = min(end, (now := time.monotonic()) + _LINGER)
                if free >= self._wanted or now >= end:
                    return free
            await self._alarm.wait(end)

    def start(self, jobs: Sequence[Handling]) -> None:
        """Starts the jobs of one claim."""
        siblings = set(jobs)
        self._handling |= siblings
        self._unfinished |= siblings
        for job in jobs:
            self._handlers.start(partial(self._handle, job, siblings))

    async def _handle(self, job: Handling, siblings: set[Handling]) -> None:
        try:
            try:
                ending = await job()
            finally:
                siblings.discard(job)
            self._endings.start(partial(self._end, job, partial(ending, _LINGER if siblings else 0)))
        except BaseException as error:
            self._note(error)
            self._unfinished.discard(job)
        self._handling.discard(job)
        self._wake_claimer()

    async def _end(self, job: Handling, ending: Callable[[], Awaitable[None]]) -> None:
        try:
            await ending()
        except BaseException as error:
            self._note(error)
        self._unfinished.discard(job)
        self._wake_claimer()

    def _free(self) -> int:
        return min(self._count - len(self._handling), 2 * self._count - len(self._unfinished))

    def _wake_claimer(self) -> None:
        if not self._alarm.has_rung and self._free() >= self._wanted:
            self._alarm.wake()

    def _note(self, error: BaseException) -> None:
        if isinstance(error, asyncio.CancelledError) and self._runtime.loop():  # it ends only this job's task
            return
        self.failure = error if self.failure is None else self.failure
        if not isinstance(error, Exception):  # a handler has called sys.exit, for example
            self._abort()

    async def _join(self) -> None:
        await self._handlers.join()
        await self._endings.join()
