"""A light, steady load that needs no old data. Its latencies count from the intended time, and include retries."""
import contextlib
import http.client
import itertools
import json
import random
import re
import secrets
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor

from .harness import TIMEOUT_SECONDS
from .nodes import Client

SMALL, LARGE, READ, SCRAPE = "a small append", "an append of 70 KB", "a read of the newest message", "a scrape"
PROBE = "the probes of all nodes"
READERS = {"an event for one live reader": 1, "an event for 20 live readers": 20}


class SteadyLoad:
    """Runs once."""

    def __init__(self, master: int, ports: Sequence[int]) -> None:
        self.master, self.ports, self.ended, self.local = master, ports, threading.Event(), threading.local()
        self.seconds: dict[str, list[float]] = {kind: [] for kind in (SMALL, LARGE, READ, *READERS, SCRAPE, PROBE)}
        self.append(0)

    @contextlib.contextmanager
    def running(self) -> Iterator[dict[str, list[float]]]:
        """Yields the latencies of each kind of request, which are complete after the block."""
        with ThreadPoolExecutor(len(self.seconds)) as threads:
            tasks = [
                threads.submit(self.pace, SMALL, 5, self.append),
                threads.submit(self.pace, LARGE, 1, lambda _: self.send("POST", "/messages?w=majority", b"x" * 70_000)),
                threads.submit(self.pace, READ, 5, lambda _: self.send("GET", f"/messages?from={self.newest}&limit=1")),
                threads.submit(self.pace, SCRAPE, 1, lambda _: self.send("GET", "/prometheus")),
                threads.submit(self.pace, PROBE, 1, self.probe),
                *(threads.submit(self.publish, kind) for kind in READERS),
            ]
            try:
                time.sleep(0.5)  # the live readers connect
                yield self.seconds
            finally:
                self.ended.set()
        for task in tasks:
            task.result()

    def pace(self, kind: str, rate: int, step: Callable[[float], object]) -> None:
        def timed(due: float) -> float:
            step(due)
            return time.monotonic() - due

        steps = []
        with ThreadPoolExecutor(32) as threads:
            for tick in itertools.count(time.monotonic(), 1 / rate):
                due = tick + random.random() / rate  # or it would keep in step with the kernel's slices of 100 ms
                time.sleep(max(0, due - time.monotonic()))
                steps.append(threads.submit(timed, due))
                if self.ended.is_set():
                    break
        self.seconds[kind].extend([each.result() for each in steps])

    def send(self, method: str, target: str, body: bytes | None = None) -> bytes:
        client: Client = vars(self.local).setdefault("client", Client([self.master]))
        return client.send(method, target, body).body

    def append(self, _: float) -> None:
        self.newest: int = json.loads(self.send("POST", "/messages?w=majority", b"x" * 100))["sequence"]

    def probe(self, _: float) -> None:
        for port in self.ports:
            Client([port]).send("GET", "/health/readiness")

    def publish(self, kind: str) -> None:
        """Appends each intended time to a new stream. Its readers measure the delay."""
        stream = f"/v1/stream/{secrets.token_hex(4)}"
        self.send("PUT", stream)
        with ThreadPoolExecutor(READERS[kind]) as threads:
            readers = [threads.submit(self.follow, stream) for _ in range(READERS[kind])]
            try:
                self.pace(SMALL, 5, lambda due: self.send("POST", stream, f"<{due}>".encode()))
            finally:
                Client([self.master]).send("POST", stream, headers={"Stream-Closed": "true"})
        self.seconds[kind] = [seconds for reader in readers for seconds in reader.result()]

    def follow(self, stream: str) -> list[float]:
        """Returns the delay of each event, once the stream is closed."""
        delays: list[float] = []
        control = {"streamNextOffset": "-1"}
        while not control.get("streamClosed"):
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.master, TIMEOUT_SECONDS)) as connection:
                connection.request("GET", f"{stream}?live=sse&offset={control['streamNextOffset']}")
                if (response := connection.getresponse()).status != 200:
                    raise RuntimeError(f"a live reader got {response.status}: {response.read()!r}")
                rest = b""
                while some := response.read1():
                    *events, rest = (rest + some).split(b"\n\n")
                    for event in events:
                        delays += [time.monotonic() - float(due) for due in re.findall(rb"<(.*?)>", event)]
                        if found := re.search(rb'\{.*"streamNextOffset".*', event):
                            control = json.loads(found[0])
        return delays
