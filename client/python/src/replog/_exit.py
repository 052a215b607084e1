"""Flushes the producers when the program ends."""

import atexit
import os
import sys
import time
from contextlib import ExitStack

from ._cluster import EXIT_SECONDS
from ._transport import all_buffers

_finalized_pid = 0
_seconds_left = float(EXIT_SECONDS)


def flush_also_in_a_child() -> None:
    """A child of multiprocessing skips the functions of atexit, but runs that module's finalizers."""
    global _finalized_pid
    if _finalized_pid != os.getpid() and (util := sys.modules.get("multiprocessing.util")):
        _finalized_pid = os.getpid()
        if sys.modules["multiprocessing.process"].parent_process():
            util.Finalize(None, _flush, exitpriority=0)


def _flush(*_: object) -> None:
    """Leaves the producers open, so that later hooks can use them. Each one that fails logs its loss."""
    global _seconds_left
    began = time.monotonic()
    try:
        with ExitStack() as losses:  # also after an interrupt, or a failure of a logging handler
            flushes = {buffer: buffer.give_up_later("the program has ended") for buffer in all_buffers()}
            for give_up in flushes.values():
                losses.callback(give_up)
            for buffer in flushes:
                buffer.settle_at_exit(began + _seconds_left)
    finally:
        _seconds_left -= time.monotonic() - began


class _AfterLastHook:
    """Flushes what later hooks have sent. atexit releases the arguments of its hooks when all of them have run."""

    def __del__(self) -> None:
        _flush()


atexit.register(_flush, _AfterLastHook())
