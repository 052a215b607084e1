"""Reports an outage, each new cause of it, and its end."""

import logging
import re
from contextlib import suppress

from ._callers import is_in_sender
from ._errors import ReplogError
from ._threads import start_thread

log = logging.getLogger("replog")

_REPETITION = 60  # causes that take turns are each reported once in this time


class Outages:
    """Threads may share it. It has no lock, which a fork could inherit, so they may report a cause twice."""

    def __init__(self) -> None:
        self._reported: dict[str, float] = {}  # the time of each cause's report; empty without an outage
        self._last = ""

    def note(self, error: ReplogError, now: float) -> None:
        cause = _cause_of(error)
        recent = {one: then for one, then in self._reported.items() if now - then < _REPETITION}
        if cause != self._last and cause not in recent:
            text = "the outage has a new cause: %s" if self._reported else "waiting for the cluster: %s"
            self._reported, self._last = {**recent, cause: now}, cause
            _warn(text, error)

    def end(self) -> None:
        if self._reported:
            self._reported, self._last = {}, ""
            _warn("the cluster is back")


def _warn(text: str, *arguments: object) -> None:
    """A producer's sender logs from another thread, because a logging handler may wait for it, and hold its lock."""
    if is_in_sender.get():
        with suppress(RuntimeError):  # no thread can start
            start_thread("replog-warning", lambda: log.warning(text, *arguments))
            return
    log.warning(text, *arguments)


def _cause_of(error: ReplogError) -> str:
    """Leaves out the stream, URLs and numbers, which differ between calls, nodes and attempts."""
    if error.status:
        return f"{error.status} {error.problem.get('type')}"
    return re.sub(r"https?://\S+|\d+", "", str(error).removeprefix(f"{error.stream}: "))
