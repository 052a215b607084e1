"""A request, and the rules for repeating it."""

import math
import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field

from ._errors import ReplogError
from ._gates import Gate


class Stopwatch:
    """Also counts the sleep of the machine, during which the monotonic clock stands still."""

    def __init__(self) -> None:
        self._monotonic, self._wall = time.monotonic(), time.time()

    def seconds(self) -> float:
        return max(time.monotonic() - self._monotonic, time.time() - self._wall)


@dataclass
class TimeLimit:
    """The time for the requests of a producer's sender, which has no end until the program ends.

    When its main task has returned, asyncio.run cancels the other tasks, and waits for them. So a sender survives its
    first cancellation, and goes on for the time of an exit.
    """

    until: float = math.inf


@dataclass(slots=True)
class Request:
    method: str
    path: str
    query: Mapping[str, str | int | tuple[str, ...] | None] = field(default_factory=dict)
    headers: Mapping[str, str | None] = field(default_factory=dict)
    body: bytes | None = None
    stream: str | None = None  # for the errors
    write: bytes | None = None  # the same for a shared request; its `parse` gets only a status and the offset's header
    is_write: bool = False
    is_repeatable: bool = True  # also after an attempt that may have succeeded
    is_in_doubt: bool = False  # an attempt of the call may have succeeded
    doubt: Stopwatch | None = None  # since the first such attempt began; a node remembers it only for a while
    body_after: Callable[[Request, ReplogError], bytes] | None = None  # returns the body of the next attempt
    restate: Callable[[Request], None] | None = None  # updates the request just before each attempt in doubt
    wants_events: bool = False  # an event stream arrives unread, as an EventStream that the caller must close
    max_bytes: int | None = None  # in place of the usual limit; a longer response then raises TooLong
    timeout: float = 50  # longer than a node waits for a majority or its archive
    until: float = math.inf  # the deadline
    patience: float | None = None  # in place of the client's
    lane: str | None = "calls"  # each lane bounds its concurrent requests; polls and workers have none
    is_endless: bool = False  # is repeated without a time limit, also after 500
    waits_for_first_node: bool = False
    tries_after_404: int = 0  # a node of an earlier version lacks the route, but the next one may have it
    takes_turns: bool = False  # other requests wait, so a 503 ends the call after a second
    wraps_token_failure: bool = False  # in a TokenError
    outlives_close: bool = False  # for a moment, to hand a job back
    gives_up: Callable[[], bool] = lambda: False
    failing_since: float = math.inf  # the call's first failure, or that of a call for which it has waited
    gates: list[Gate] = field(default_factory=list)  # other calls wait there for this one
    limit: TimeLimit | None = None  # of a producer's sender
