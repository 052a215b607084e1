"""The faults of bench/referee. Each acts on one server from outside, and lasts as long as its context."""
import contextlib
import functools
import os
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path

from .machines import Machines, address, run

Fault = Callable[[Machines, int], contextlib.AbstractContextManager[None]]


@contextlib.contextmanager
def killed(machines: Machines, node: int) -> Iterator[None]:
    machines.processes[node].kill()
    machines.processes[node].wait()
    yield
    machines.start_again(node)


@contextlib.contextmanager
def frozen_disk(machines: Machines, node: int) -> Iterator[None]:
    disk = machines.disk(node)
    if not disk.is_mount():
        sys.exit(f"{disk} is no file system of its own, so it must not be frozen")
    run("fsfreeze", "--freeze", disk)
    try:
        yield
    finally:
        run("fsfreeze", "--unfreeze", disk)


@contextlib.contextmanager
def slow_fsync(delay: str, machines: Machines, node: int) -> Iterator[None]:
    pid = machines.processes[node].pid
    with subprocess.Popen(["strace", "-qqf", "-o", os.devnull, "-p", str(pid), "-e", "trace=fsync,fdatasync",
                           "-e", f"inject=fsync,fdatasync:delay_enter={delay}"]) as tracer:
        try:
            while tracer.poll() is None and f"TracerPid:\t{tracer.pid}\n" not in Path(f"/proc/{pid}/status").read_text():
                time.sleep(0.01)
            yield
            if tracer.poll() is not None:
                sys.exit(f"strace has exited with {tracer.returncode} before the end of the fault")
        finally:
            tracer.kill()


@contextlib.contextmanager
def killed_beside_slow_disks(machines: Machines, node: int) -> Iterator[None]:
    with contextlib.ExitStack() as stack:
        for other in set(range(machines.size)) - {node}:
            stack.enter_context(slow_fsync("300ms", machines, other))
        time.sleep(1)
        with killed(machines, node):
            yield


@contextlib.contextmanager
def frozen_after_slow_fsync(machines: Machines, node: int) -> Iterator[None]:
    """One fsync takes 2 s. The process stops during the next one, when it has had time to tell others of the first."""
    process = machines.processes[node]
    with slow_fsync("2s", machines, node):
        time.sleep(2.6)
        process.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            process.send_signal(signal.SIGCONT)


@contextlib.contextmanager
def slow_beside_slower_follower(machines: Machines, node: int) -> Iterator[None]:
    with slow_fsync("2500ms", machines, machines.follower(node)):
        time.sleep(3)
        with slow_fsync("300ms", machines, node):
            yield


@contextlib.contextmanager
def starved(machines: Machines, node: int) -> Iterator[None]:
    """The process runs for 50 ms of every 500."""
    ended, process = threading.Event(), machines.processes[node]

    def stutter() -> None:
        while not ended.wait(0.05):
            process.send_signal(signal.SIGSTOP)
            time.sleep(0.45)
            process.send_signal(signal.SIGCONT)

    thread = threading.Thread(target=stutter)
    thread.start()
    try:
        yield
    finally:
        ended.set()
        thread.join()


@contextlib.contextmanager
def drops(match: str, machines: Machines, node: int) -> Iterator[None]:
    """The node drops the arriving packets that match."""
    rule = match.format(peers=f"{address(0)}-{address(machines.size - 1)}", one=address(machines.follower(node)))
    run(*machines.inside(node), "nft", "add table ip fault; add chain ip fault in { type filter hook input priority 0; };"
        f" add rule ip fault in iif eth0 {rule} drop")
    yield
    run(*machines.inside(node), "nft", "delete table ip fault")


hanging_fsync = functools.partial(slow_fsync, "3600s")
lossy = functools.partial(drops, "numgen random mod 100 < 30")

FAULTS: dict[str, Fault] = {  # the first word names the victim
    "leader-healthy": lambda machines, node: contextlib.nullcontext(),
    "leader-killed": killed,
    "leader-killed-all-fsyncs-300ms": killed_beside_slow_disks,
    "leader-disk-frozen": frozen_disk,
    "leader-fsync-300ms": functools.partial(slow_fsync, "300ms"),
    "leader-fsync-300ms-follower-2500ms": slow_beside_slower_follower,
    "leader-fsync-2s-then-frozen": frozen_after_slow_fsync,
    "leader-fsync-hangs": hanging_fsync,
    "leader-starved": starved,
    "leader-loses-30%": lossy,
    "leader-deaf-to-peers": functools.partial(drops, "ip saddr {peers}"),
    "leader-deaf-to-one": functools.partial(drops, "ip saddr {one}"),
    "follower-disk-frozen": frozen_disk,
    "follower-fsync-hangs": hanging_fsync,
    "follower-starved": starved,
    "follower-loses-30%": lossy,
}
