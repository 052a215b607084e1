"""The clusters of bench/distance: those of bench/referee, on the hosts of lines.py. A client runs on its node's host."""
import abc
import base64
import concurrent.futures
import contextlib
import http.client
import json
import os
import random
import shutil
import subprocess
import sys
from collections.abc import Iterator
from typing import Any

from .contenders import PORT, READ_SECONDS, Ask, Contender, Etcd, Nats, Replog, Unavailable
from .harness import wait_for
from .lines import entered, start_hosts
from .machines import address

SMALL, LARGE = "x" * 100, random.Random(0).randbytes(32 << 10).hex()
STREAM, NATS_MONITOR = "/v1/stream/s", 8222


class Distant(Contender):
    """`master`, `secondary` and `standby` are numbers of nodes. In etcd and NATS, the last two are followers."""

    def __init__(self, stack: contextlib.ExitStack, rtt_ms: float, mbit: float, mib: int) -> None:
        self.rtt_ms, self.mbit, self.mib = rtt_ms, mbit, mib
        self.hosts = start_hosts(stack, self.size + 1)  # the last one is for distant readers
        self.stopped: set[int] = set()
        self.master = self.secondary = self.standby = 0
        self.spread(rtt_ms)  # from the start, because TCP remembers its shortest round trip
        super().__init__(stack)

    @abc.abstractmethod
    def position(self, node: int) -> int:
        """Returns the number of entries that a node has."""

    def add_network(self, node: int) -> None:
        """Its host exists already."""

    def add_disk(self, node: int) -> None:
        self.disk(node).mkdir()

    def inside(self, node: int) -> list[str]:
        return ["nsenter", f"--net=/proc/{os.getpid()}/fd/{self.hosts[node].namespace}"]

    @contextlib.contextmanager
    def connect(self, node: int, timeout: float) -> Iterator[Ask]:
        with entered(self.hosts[node].namespace), super().connect(node, timeout) as ask:
            yield ask

    @contextlib.contextmanager
    def response(self, node: int, method: str, target: str, body: str | None = None, media_type: str = "text/plain",
                 port: int = PORT, client: int | None = None) -> Iterator[http.client.HTTPResponse]:
        connection = http.client.HTTPConnection(address(node), port, timeout=READ_SECONDS)
        with entered(self.hosts[node if client is None else client].namespace), contextlib.closing(connection):
            connection.request(method, target, body, {"Content-Type": media_type})
            response = connection.getresponse()
            if response.status not in (200, 201, 204):
                raise Unavailable(f"{target} got {response.status}: {response.read()!r}")
            yield response

    def call(self, node: int, method: str, target: str, body: str | None = None, media_type: str = "text/plain") -> bytes:
        with self.response(node, method, target, body, media_type) as response:
            return response.read()

    def append(self, node: int, text: str = SMALL) -> None:
        with self.connect(node, READ_SECONDS) as ask:
            self.write(ask, text)

    def fill(self, mib: int, stream: str | None = None) -> None:
        """Repeats a refused append, because a master on a busy machine may hand over."""

        def append() -> bool:
            if stream:
                self.call(self.master, "POST", stream, LARGE)
            else:
                self.append(self.master, LARGE)
            return True

        with concurrent.futures.ThreadPoolExecutor(24) as threads:
            list(threads.map(lambda _: wait_for("an append", append), range((mib << 20) // len(LARGE))))

    def spread(self, rtt_ms: float, mbit: float = 0) -> None:
        """Puts all hosts this far apart. The master's line has no limit, because it carries several copies."""
        for node, host in enumerate(self.hosts):
            host.line.delay_seconds, host.line.mbit = rtt_ms / 4000, 0 if node == self.master else mbit

    def kill(self, node: int, loses_disk: bool = False) -> None:
        self.processes[node].kill()
        self.processes[node].wait()
        self.stopped.add(node)
        if loses_disk:
            shutil.rmtree(self.disk(node) / "data")

    def start_again(self, node: int) -> None:
        self.stopped.remove(node)
        super().start_again(node)

    def settle(self) -> None:
        """Removes the limits of the lines, starts the stopped nodes, and waits until all have the whole log."""

        def serves() -> bool:
            self.master = self.leader()
            self.secondary, self.standby = self.follower(self.master), min({*self.entries} - {self.master})
            self.append(self.standby)
            return True

        self.spread(self.rtt_ms)
        for node in sorted(self.stopped):
            self.start_again(node)
        self.wait_for("a whole cluster", serves)
        self.wait_for("equal logs", lambda: len({self.position(node) for node in range(self.size)}) == 1)

    def begin_copy(self, node: int, first_bytes: int = 200_000) -> None:
        """Starts a stopped node on a limited line, and waits for its first data."""
        line = self.hosts[node].line
        line.mbit, before = self.mbit, line.received_bytes
        self.start_again(node)
        wait_for("the copy to begin", lambda: bool(line.received_bytes > before + first_bytes), 0.01)


class DistantReplog(Distant, Replog):
    def view(self, node: int) -> Any:
        return self.ask(node, "/cluster", timeout=READ_SECONDS)

    def position(self, node: int) -> int:
        return int(self.view(node)["lastSequence"])

    def follower(self, leader: int) -> int:
        return 3

    def epoch(self) -> int:
        """Asks the secondary that no measure stops."""
        return int(self.view(2)["epoch"])


class TwoStandbys(DistantReplog):
    size, entries = 5, [0, 1, 4]


class Compacting(DistantReplog):
    SEGMENT_MIB = 4

    def command(self, node: int) -> list[object]:
        return ["env", "REPLOG_COMPACTION_ENABLED=true", f"REPLOG_SEGMENT_SIZE={self.SEGMENT_MIB}MiB",
                *super().command(node)]


class DistantEtcd(Distant, Etcd):
    def position(self, node: int) -> int:
        return int(self.ask(node, "/v3/maintenance/status", {}, READ_SECONDS)["raftIndex"])

    def write(self, ask: Ask, text: str) -> None:
        ask("/v3/kv/put", {"key": "YQ==", "value": base64.b64encode(text.encode()).decode()})


class DistantNats(Distant, Nats):
    def command(self, node: int) -> list[object]:
        command, config = super().command(node), self.data / f"{node}.conf"
        if b"v2.9." in subprocess.check_output(["nats-server", "--version"]):
            print("NATS 2.9 cannot fsync each write, and runs without that", file=sys.stderr)
            config.write_text(config.read_text().replace(", sync_interval: always", ""))
        return [*command, "-m", NATS_MONITOR]

    def position(self, node: int) -> int:
        with self.response(node, "GET", "/jsz", port=NATS_MONITOR) as response:
            return int(json.load(response)["messages"])
