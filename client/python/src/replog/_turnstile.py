"""Keeps the handlers of one claim from blocking an event loop back to back."""

import asyncio
import time
from collections.abc import Callable

from ._ticker import TICK, Ticker

_STEP = 0.01
_LONGEST_PAUSE = 1  # during an outage, the reports get no answer
_LONGEST_PAUSE_OF_CLAIMS = 5


class Turnstile:
    """After a handler has blocked the loop, the next one waits until the due renewals and finishes are answered."""

    def __init__(self, ticker: Ticker, is_reporting: Callable[[], bool]) -> None:
        self._ticker, self._is_reporting = ticker, is_reporting
        self._queue = asyncio.Lock()
        self._waiting = 0
        self._free_at = 0.0  # when the loop has last served the worker's requests

    def note_claim(self) -> None:
        if not self._waiting:
            self._free_at = time.monotonic()

    async def enter(self) -> None:
        if not self._waiting and time.monotonic() - self._free_at < TICK:
            return
        self._waiting += 1
        try:
            async with self._queue:
                if time.monotonic() - self._free_at >= TICK:
                    await self._pause(_LONGEST_PAUSE)
        finally:
            self._waiting -= 1

    async def before_claim(self, lease: float) -> None:
        """After a stall, lets the positions go first. A claim would get the done jobs whose leases have run out."""
        while self._ticker.take_stall() > max(lease / 3, 2 * TICK):
            await self._pause(min(lease, _LONGEST_PAUSE_OF_CLAIMS))

    async def _pause(self, seconds: float) -> None:
        end = time.monotonic() + seconds
        self._ticker.tick()
        await asyncio.sleep(_STEP)
        while self._is_reporting() and time.monotonic() < end:
            await asyncio.sleep(_STEP)
        self._free_at = time.monotonic()
