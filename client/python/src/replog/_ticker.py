"""Looks after all running jobs of a worker with one thread or task."""

import threading
import time
from collections.abc import Callable

from ._transport import Transport

TICK = 0.05


class Ticker:
    """Calls each of its functions once in a tick. It runs only while it has some."""

    def __init__(self, transport: Transport) -> None:
        self._transport = transport
        self._lock = threading.Lock()
        self._functions: set[Callable[[], None]] = set()
        self._is_running = False
        self._ticked_at = self._longest_gap = 0.0

    def add(self, function: Callable[[], None]) -> None:
        with self._lock:
            if not self._is_running:
                self._transport.runtime.spawn("replog-lease", self._run)
                self._is_running, self._ticked_at = True, time.monotonic()
            self._functions.add(function)

    def remove(self, function: Callable[[], None]) -> None:
        self._functions.discard(function)

    def take_stall(self) -> float:
        """Returns the longest time without a tick since the last call."""
        if self._is_running:
            self._note_gap()
        gap, self._longest_gap = self._longest_gap, 0
        return gap

    def _note_gap(self) -> None:
        now = time.monotonic()
        self._ticked_at, self._longest_gap = now, max(self._longest_gap, now - self._ticked_at)

    def tick(self) -> None:
        for function in self._functions.copy():
            function()

    async def _run(self) -> None:
        try:
            while True:
                await self._transport.pause(time.monotonic() + TICK, outlives_close=True)
                self._note_gap()
                with self._lock:
                    if not self._functions:
                        self._is_running = False
                        return
                self.tick()
        except BaseException:  # the next job starts it again
            self._is_running = False
            raise
