"""Queues of calls, for threads and tasks alike."""

import math
import threading
import time
from collections import OrderedDict
from collections.abc import Hashable
from itertools import islice

from ._runtime import Alarm, Runtime


class Gate:
    """Lets `width` calls run at once. The others wait for their alarms, in the order of their arrival."""

    __slots__ = "calls", "failing_since", "key", "width"

    def __init__(self, key: Hashable, width: int) -> None:
        self.key, self.width = key, width
        self.calls: OrderedDict[object, Alarm | None] = OrderedDict()
        self.failing_since = math.inf
        """When a running call has failed first, if the nodes have served none since."""

    def note(self, is_failing: bool) -> None:
        self.failing_since = min(self.failing_since, time.monotonic()) if is_failing else math.inf


class Gates:
    """The gates that have calls. Each event loop has its own, so that a loop which stands still holds up no other."""

    def __init__(self, runtime: Runtime) -> None:
        self._runtime = runtime
        self._lock = threading.RLock()
        self._gates: dict[Hashable, Gate] = {}

    def enter(self, call: object, name: Hashable, width: int, entered: list[Gate]) -> None:
        """Adds the gate to `entered`. The call must `leave` it, also after an exception."""
        key = self._runtime.loop(), name
        with self._lock:
            entered.append(gate := self._gates.get(key) or self._gates.setdefault(key, Gate(key, width)))
            gate.calls[call] = self._runtime.alarm() if len(gate.calls) >= width else None

    def leave(self, call: object, gate: Gate) -> None:
        calls, width = gate.calls, gate.width
        with self._lock:
            lets_one_in = len(calls) > width and call in islice(calls, width)
            calls.pop(call, None)
            following = next(islice(calls.values(), width - 1, None), None) if lets_one_in else None
            if not calls and self._gates.get(gate.key) is gate:
                del self._gates[gate.key]
        if following:
            following.ring()
