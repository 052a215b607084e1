"""Keeps the handlers of one claim from blocking an event loop back to back."""

import asyncio
import time
from collections.abc import Callable

from ._ticker import TICK, Ticker

_STEP = 0.01
_LONGEST_PAUSE = 1  # during an outage, the reports get no answer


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
                    await self._pause()
        finally:
            self._waiting -= 1

    async def _pause(self) -> None:
        end = time.monotonic() + _LONGEST_PAUSE
        self._ticker.tick()
        await asyncio.sleep(_STEP)
        while self._is_reporting() and time.monotonic() < end:
            await asyncio.sleep(_STEP)
        self._free_at = time.monotonic()
