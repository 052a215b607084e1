"""The places of a worker that runs several jobs at once."""

import asyncio
import math
import threading
import time
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass
from functools import partial

from ._cluster import Cluster
from ._crews import Tasks, Threads

type Ending = Callable[[], Awaitable[None]]
"""Reports a job's result to the master."""

type Handling = Callable[[], Awaitable[Ending]]

_LINGER = 0.005  # the short jobs of one claim end within this time, and so share their next requests


@dataclass(slots=True)
class Done:
    """The ending that stores a job's position."""

    write: bytes
    store: Callable[[bytes], Awaitable[None]]

    def __call__(self) -> Awaitable[None]:
        return self.store(self.write)


class Places:
    """A job has a place until its handler has ended. A second set of places bounds the unanswered endings."""

    def __init__(self, cluster: Cluster, count: int, abort: Callable[[], None]) -> None:
        self.failure: BaseException | None = None
        """The first exception that ends the worker."""
        runtime = self._runtime = cluster.runtime
        self._cluster, self._count, self._abort = cluster, count, abort
        crew = Tasks if runtime.loop() else Threads
        self._handlers, self._endings = crew("replog-handler", count), crew("replog-finish", 2 * count)
        self._handling: set[Handling] = set()
        self._unfinished: set[Handling] = set()
        self._lock = threading.Lock()
        self._done: dict[Handling, Done] = {}  # these wait for their siblings, and then leave together
        self._are_siblings_done = runtime.alarm()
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

    def has_endings(self) -> bool:
        return len(self._unfinished) > len(self._handling)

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
            if isinstance(ending, Done):
                self._collect(job, ending, is_last=not siblings)
            else:
                self._endings.start(partial(self._end, job, ending))
        except BaseException as error:
            self._note(error)
            self._unfinished.discard(job)
        self._handling.discard(job)
        self._wake_claimer()

    def _collect(self, job: Handling, done: Done, is_last: bool) -> None:
        with self._lock:
            if is_first := not self._done:
                self._are_siblings_done = self._runtime.alarm()
            self._done[job] = done
            if is_last:
                self._are_siblings_done.wake()
        if is_first:
            self._endings.start(self._store_collected)

    async def _store_collected(self) -> None:
        """One thread or task waits for all positions. Only those that fail at first get one of their own."""
        jobs: dict[Handling, Done] = {}
        try:
            try:
                await self._are_siblings_done.wait(time.monotonic() + _LINGER)
            finally:
                with self._lock:
                    jobs, self._done = self._done, {}
            writes = [done.write for done in jobs.values()]
            stored = await self._cluster.attempt_positions(writes) if len(jobs) > 1 else [False]
            for job in [job for job, is_stored in zip(jobs, stored, strict=True) if not is_stored]:
                self._endings.start(partial(self._end, job, jobs[job]))
                del jobs[job]
        except BaseException as error:
            self._note(error)
        self._unfinished.difference_update(jobs)
        self._wake_claimer()

    async def _end(self, job: Handling, ending: Ending) -> None:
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
        if not isinstance(error, Exception):  # a KeyboardInterrupt, for example
            self._abort()

    async def _join(self) -> None:
        await self._handlers.join()
        await self._endings.join()
