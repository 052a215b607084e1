"""Starts a real node for a test. With pytest, the fixture `replog_node` does that for each test."""

import os
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from typing import IO, cast

from ._credentials import urls_of_test_nodes

__all__ = ["Node", "start_node"]

_ADVICE = (
    "A test's node needs replog 0.14.0 or later. Clone replog's repository, and put its script `replog` on the PATH,"
    " or set REPLOG_COMMAND to the path of that script or of replog.jar."
)
_SECONDS_TO_STOP = 60

_inputs: set[IO[bytes]] = set()  # a node runs until every copy of its input is closed


@dataclass(frozen=True)
class Node:
    """A master without secondaries, on a free port of this machine."""

    url: str
    """A client with this URL ignores REPLOG_TOKEN, REPLOG_TOKEN_FILE and REPLOG_TLS_CA_FILE."""


@contextmanager
def start_node() -> Iterator[Node]:
    """Starts an empty node. It stops and deletes its data at the end of `with`, or when this process dies.

    The command is `replog` on the PATH, or REPLOG_COMMAND: the path of an executable or of a jar. Raises RuntimeError
    if the command is missing or starts no node. The node's warnings go to sys.stderr when it has stopped.
    """
    command, url = _command(), None
    with tempfile.TemporaryFile() as log:
        try:
            with _running(command, log) as output:
                if url := next((line.decode().strip() for line in output if line.startswith(b"http://")), None):
                    urls_of_test_nodes.add(url)
                    yield Node(url)
        finally:
            log.seek(0)
            errors = log.read().decode(errors="replace")
            if url:
                urls_of_test_nodes.discard(url)
                print(errors, end="", file=sys.stderr)
    if not url:
        raise RuntimeError(f"`{' '.join(command)}` has ended without a URL. {_ADVICE}\n{errors}".strip())


def _command() -> list[str]:
    path = os.environ.get("REPLOG_COMMAND") or "replog"
    java = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-jar"] if path.endswith(".jar") else []
    return [*java, path, "test-node"]


@contextmanager
def _running(command: list[str], log: IO[bytes]) -> Iterator[IO[bytes]]:
    """Yields the node's output. The node has its own session, so that it can clean up after a kill of a whole group."""
    try:
        node = subprocess.Popen(
            command, bufsize=0, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, start_new_session=True
        )
    except OSError as error:
        raise RuntimeError(f"cannot run {command[0]}: {error.strerror}. {_ADVICE}") from error
    _inputs.add(pipe := cast(IO[bytes], node.stdin))
    with cast(IO[bytes], node.stdout) as output:
        try:
            yield output
        finally:
            pipe.close()
            _inputs.discard(pipe)
            try:
                node.wait(_SECONDS_TO_STOP)
            except subprocess.TimeoutExpired:
                node.kill()
                node.wait()
                raise


def _close_inputs() -> None:
    while _inputs:
        _inputs.pop().close()


if sys.platform != "win32":
    os.register_at_fork(after_in_child=_close_inputs)
