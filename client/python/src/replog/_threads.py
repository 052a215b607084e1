"""Starts the package's background threads."""

import threading
from collections.abc import Callable


def start_thread(name: str, work: Callable[[], object]) -> threading.Thread:
    """Raises RuntimeError if no thread can start."""
    thread = threading.Thread(target=work, name=name, daemon=True)
    thread.start()
    return thread
