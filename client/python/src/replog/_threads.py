"""Starts the package's background threads."""

import threading
from collections.abc import Callable
from contextlib import suppress


def start_thread(name: str, work: Callable[[], object]) -> threading.Thread:
    """Starts a daemon thread, or a plain one in a subinterpreter. Raises RuntimeError if no thread can start."""
    thread = threading.Thread(target=work, name=name)
    with suppress(RuntimeError):  # a subinterpreter allows no daemon, and waits for its threads when it closes
        thread.daemon = True
    thread.start()
    return thread
