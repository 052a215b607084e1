"""A cluster of replog whose nodes have the limits of pods and of volumes in a cloud. Needs root and cgroup v1."""
import contextlib
import os
import secrets
import signal
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from .harness import REPLOG, scratch, view
from .nodes import Nodes
from .stream_writes import call
from .volume import CGROUPS, device_of, mount

MEMORY = "1024M"  # the chart's default, for which the image chooses about the heap of ./replog
IMAGE_OPTIONS = "-XX:NewRatio=3 -XX:-PrintWarnings -XX:ThreadPriorityPolicy=1 -XX:CompilerThreadPriority=10"


class Limits(NamedTuple):
    """Of each node. 0 means no limit."""

    cpu: float = 0
    iops: int = 0
    mbps: int = 0
    period_us: int = 100_000  # in which the kernel grants the CPU time


class Pod:
    """The volume and the cgroups of one node."""

    def __init__(self, stack: contextlib.ExitStack, node: int, in_memory: bool) -> None:
        self.volume = mount(stack, in_memory)
        self.device = Path("/sys/dev/block", device_of(self.volume))
        ahead = self.device / "queue/read_ahead_kb"  # that of a loop device can be 20 times the usual one
        stack.callback(ahead.write_text, ahead.read_text())
        ahead.write_text("128")
        own = [line.split(":", 2) for line in Path("/proc/self/cgroup").read_text().splitlines()]
        self.groups = {kind: Path(f"{CGROUPS}/{kind}{parent}/replog-bench-{os.getpid()}-{node}")
                       for _, kinds, parent in own for kind in {"memory", "cpu", "blkio"} & {*kinds.split(",")}}
        if len(self.groups) < 3:
            sys.exit("cannot limit a node: this machine has no cgroup v1 for memory, cpu and blkio")
        for group in self.groups.values():
            group.mkdir()
            stack.callback(group.rmdir)
        self.control("memory.limit_in_bytes", MEMORY)

    def control(self, name: str, value: object) -> None:
        (self.groups[name.partition(".")[0]] / name).write_text(str(value))

    def limit(self, limits: Limits) -> None:
        self.control("cpu.cfs_period_us", limits.period_us)
        self.control("cpu.cfs_quota_us", round(limits.cpu * limits.period_us) or -1)
        for way in "read", "write":
            self.control(f"blkio.throttle.{way}_iops_device", f"{self.device.name} {limits.iops}")
            self.control(f"blkio.throttle.{way}_bps_device", f"{self.device.name} {limits.mbps * 10**6}")

    def program(self) -> list[object]:
        return ["sh", "-c", 'echo $$ | tee "$0" "$1" >"$2" && shift 2 && exec "$@"',
                *(group / "cgroup.procs" for group in self.groups.values()), REPLOG]

    def evict(self, keeps_newest: bool) -> None:
        """Drops the log's segments and indexes from the page cache."""
        files = sorted(self.volume.glob("data/log/*"))
        for path in files[:-1] if keeps_newest else files:
            with path.open() as file:
                os.fsync(file)
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)

    def megabytes_read(self) -> float:
        return int((self.device / "stat").read_text().split()[2]) * 512e-6


class Pods(Nodes):
    """The nodes use TLS among themselves, as in the chart."""

    def __init__(self, stack: contextlib.ExitStack, masters: int, secondaries: int, limits: Limits, in_memory: bool,
                 **settings: str) -> None:
        self.limits, self.pods = limits, [Pod(stack, node, in_memory) for node in range(masters + secondaries)]
        for pod in self.pods:
            (pod.volume / "data").mkdir(0o700)
            pod.limit(limits)
        secret = scratch(stack) / "secret"
        secret.touch(0o600)
        secret.write_text(secrets.token_hex(32))
        super().__init__(stack, masters, secondaries, settings | {
            "REPLOG_CLUSTER_SECRET_FILE": str(secret), "REPLOG_TLS_REQUIRED": "false", "REPLOG_LOG_APPENDS": "off",
            "REPLOG_JAVA_OPTS": f"{IMAGE_OPTIONS} {os.environ.get('REPLOG_JAVA_OPTS', '')}"})

    def start(self, node: int) -> None:
        if not (data := self.data / str(node)).exists():
            data.symlink_to(self.pods[node].volume / "data")
        self.program = self.pods[node].program()
        super().start(node)

    def stop(self, node: int, how: signal.Signals) -> None:
        self.processes[node].send_signal(how)
        self.processes[node].wait()

    def start_cold(self, node: int) -> tuple[float, float]:
        """Starts a stopped node. Returns the seconds until it is ready, and the MB that it has read by then."""
        pod, port = self.pods[node], self.ports[node]
        pod.evict(keeps_newest=False)
        began, before = time.monotonic(), pod.megabytes_read()
        self.restart(node, loses_disk=False)
        self.wait_for(self.names[node], lambda: call(port, "GET", "/health/readiness") == 200, 0.05)
        if (node, self.masters) == (0, 1):
            self.wait_for("appends", lambda: view(port).get("mode") == "READ_WRITE", 0.05)
        figures = time.monotonic() - began, pod.megabytes_read() - before
        self.await_whole()
        return figures

    def active(self) -> int:
        self.await_whole()
        return next(node for node in range(self.masters) if view(self.ports[node])["role"] == "MASTER")

    @contextlib.contextmanager
    def filling(self) -> Iterator[int]:
        """Lifts the limits until all nodes have what the caller appends. Yields the master's port."""
        for pod in self.pods:
            pod.limit(Limits())
        yield self.ports[self.active()]
        self.wait_for("all copies", lambda: len({view(port)["committedSequence"] for port in self.ports}) == 1)
        os.sync()
        for pod in self.pods:
            pod.limit(self.limits)
