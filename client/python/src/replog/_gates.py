"""A queue of calls, for threads and tasks alike."""

import math
import threading
import time
from collections import OrderedDict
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

    def enter(self, alarm: Alarm) -> bool:
        """Returns whether the call must wait for its alarm. The call must `leave`, also after an exception."""
        with self._lock:
            self._calls[alarm] = None
            return len(self._calls) > self._width

    def leave(self, alarm: Alarm) -> None:
        with self._lock:
            lets_one_in = len(self._calls) > self._width and alarm in islice(self._calls, self._width)
            self._calls.pop(alarm, None)
            following = next(islice(self._calls, self._width - 1, None), None) if lets_one_in else None
        if following:
            following.ring()

    def note(self, is_failing: bool) -> None:
        self.failing_since = min(self.failing_since, time.monotonic()) if is_failing else math.inf
