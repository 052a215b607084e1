"""Starts the package's background threads."""

import os
import sys
import threading
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from queue import Empty, SimpleQueue

_LINGER = 0.1


def start_thread(name: str, work: Callable[[], object]) -> threading.Thread:
    """Raises RuntimeError if no thread can start."""
    thread = threading.Thread(target=work, name=name, daemon=True)
    thread.start()
    return thread


class SpareThreads:
    """Runs each function on a thread of its own. The thread then waits a moment for the next function."""

    def __init__(self) -> None:
        self._idle: dict[int, list[SimpleQueue[Callable[[], object]]]] = {}  # by process: a fork has no such threads

    def run(self, name: str, work: Callable[[], object]) -> None:
        """Raises RuntimeError if no thread can start."""
        if (pid := os.getpid()) not in self._idle or sys.is_finalizing():
            self._idle = {pid: []}
        try:
            self._idle[pid].pop().put(work)
        except IndexError:
            (inbox := SimpleQueue[Callable[[], object]]()).put(work)
            start_thread(name, partial(_serve, inbox, self._idle[pid]))


def _serve(inbox: SimpleQueue[Callable[[], object]], idle: list[SimpleQueue[Callable[[], object]]]) -> None:
    while True:
        try:
            work = inbox.get(timeout=_LINGER)
        except Empty:
            with suppress(ValueError):  # `run` has just chosen this thread
                return idle.remove(inbox)
            work = inbox.get()
        work()
        del work
        idle.append(inbox)
