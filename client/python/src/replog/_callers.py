"""Tells whether the calling code may wait for a producer, or for a shared request."""

import inspect
import threading
import traceback
from contextvars import ContextVar
from itertools import pairwise
from types import FrameType

is_in_sender = ContextVar("is_in_sender", default=False)
"""Is true in the sender of a producer or a shared request, and in the token function and the handlers that it calls."""


def may_wait_for_senders() -> bool:
    """A sender cannot wait for itself, and a signal handler may have interrupted a call that the sender needs."""
    return not is_in_sender.get() and not _is_in_signal_handler()


def is_from_signal_handler(error: BaseException) -> bool:
    frames = [frame for frame, _ in traceback.walk_tb(error.__traceback__)]
    return any(_handles_signal(frame, caller) for caller, frame in pairwise(frames))


def _is_in_signal_handler() -> bool:
    frame = inspect.currentframe() if threading.current_thread() is threading.main_thread() else None
    while frame and (caller := frame.f_back):
        if _handles_signal(frame, caller):
            return True
        frame = caller
    return False


def _handles_signal(frame: FrameType, caller: FrameType) -> bool:
    """Python passes a signal handler the frame that the signal has interrupted, which is the handler's caller."""
    if not (frame.f_code.co_argcount or frame.f_code.co_flags & inspect.CO_VARARGS):
        return False
    names, rest, _, values = inspect.getargvalues(frame)
    arguments = [values.get(name) for name in names]
    if rest and isinstance(values.get(rest), tuple):
        arguments += values[rest]
    return any(argument is caller for argument in arguments)
