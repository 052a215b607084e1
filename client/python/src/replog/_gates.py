"""A queue of calls, for threads and tasks alike."""

import math
import threading
import time
from collections import OrderedDict
from collections.abc import Iterator
from contextlib import contextmanager
from itertools import islice

from ._runtime import Alarm


class Gate:
    """Lets `width` calls run at once. The others wait in the order of their arrival."""

    def __init__(self, width: int) -> None:
        self.failing_since = math.inf
        """When a running call has failed first, if the nodes have served none since."""
        self._width = width
        self._lock = threading.RLock()
        self._calls: OrderedDict[Alarm, None] = OrderedDict()

    @contextmanager
    def place(self, alarm: Alarm) -> Iterator[bool]:
        """Yields whether the call must wait for its alarm."""
        try:
            with self._lock:
                self._calls[alarm] = None
                must_wait = len(self._calls) > self._width
            yield must_wait
        finally:
            with self._lock:
                was_running = alarm in islice(self._calls, self._width)
                self._calls.pop(alarm, None)
                following = next(islice(self._calls, self._width - 1, None), None)
            if was_running and following:
                following.ring()

    def note(self, is_failing: bool) -> None:
        self.failing_since = min(self.failing_since, time.monotonic()) if is_failing else math.inf
