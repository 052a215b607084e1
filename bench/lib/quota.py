"""Compares what one master and four serve if each has the same quota of CPU. Needs root and cgroup v1."""
import contextlib
import functools
import json
import subprocess
import time
from collections.abc import Mapping, Sequence
from pathlib import Path

from .harness import HOME, cpu_seconds, scratch, view
from .nodes import Client
from .pods import Limits, Pods
from .systems import MESSAGE
from .turns import Figures, alternate, median, ratio, row
from .warmup import warm_up

MASTERS, CLIENTS, STREAMS, READERS = 4, 256, 4, 100
READS, EVENTS = f"reads/s, {CLIENTS} clients", f"live events/s, {STREAMS} streams with {READERS} readers each"
PERIOD_US = 10_000  # the usual 100 ms would stall the active master, and so all confirmations, for most of that time
SETTLE_SECONDS = 0.3  # in which the masters accept the new connections, and close those of the last turn


def machine_ticks() -> tuple[int, int]:
    """Returns the idle time of all cores, and their whole time."""
    ticks = [int(field) for field in Path("/proc/stat").read_text().split()[1:9]]
    return ticks[3] + ticks[4], sum(ticks)


class Masters(Pods):
    """Four masters and two secondaries. The clients use either the active master alone, or all masters."""

    def __init__(self, stack: contextlib.ExitStack) -> None:
        self.clients, self.turn = scratch(stack), 0
        for client in ("load", "readers"):
            subprocess.run(["go", "build", "-o", self.clients / client, HOME / f"bench/lib/{client}.go"], check=True)
        super().__init__(stack, MASTERS, 2, Limits(), in_memory=True)
        active = self.active()
        self.order = [active, *(node for node in range(MASTERS) if node != active)]
        Client([self.ports[active]]).send("PUT", "/v1/stream/short", MESSAGE.encode())

    def measure(self, load: str, masters: int, cores: float, seconds: float) -> Figures:
        """The quota begins once all clients have connected. 0 cores mean no quota."""
        ports = [self.ports[node] for node in self.order[:masters]]
        with contextlib.ExitStack() as stack:
            clients = [stack.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
                       for command in self.commands(load, ports, seconds)]
            for client in clients:
                assert client.stdout
                client.stdout.readline()
            time.sleep(SETTLE_SECONDS)
            for node in self.order:
                self.pods[node].limit(Limits(cores, period_us=PERIOD_US))
                stack.callback(self.pods[node].limit, Limits())
            figures = self.run(clients)
        if view(ports[0])["role"] != "MASTER":
            raise SystemExit("a standby has taken over; the quota is too small, or this machine too busy")
        return figures

    def rate(self, load: str, seconds: float) -> float:
        return self.measure(load, MASTERS, 0, seconds)["rate"]

    def commands(self, load: str, ports: Sequence[int], seconds: float) -> list[list[str]]:
        def command(client: str, flags: Mapping[str, object]) -> list[str]:
            return [str(self.clients / client), "-await", f"-seconds={seconds}",
                    *(f"-{name}={value}" for name, value in flags.items())]

        if load == EVENTS:
            self.turn += 1
            urls = [f"http://127.0.0.1:{port}/v1/stream/live{self.turn}-" for port in ports]
            return [command("readers", {"write": urls[0], "read": ",".join(urls), "streams": STREAMS, "readers": READERS})]
        return [command("load", {"port": port, "clients": CLIENTS // len(ports), "after": len(MESSAGE),
                                 "request": f"GET /v1/stream/short?offset=-1 HTTP/1.1\r\nHost: 127.0.0.1:{port}\r\n\r\n",
                                 "start": "HTTP/1.1 200", "end": "\r\n\r\n"}) for port in ports]

    def run(self, clients: Sequence[subprocess.Popen[bytes]]) -> Figures:
        began, before, (idle, whole) = time.monotonic(), self.used(), machine_ticks()
        for client in clients:
            assert client.stdin
            client.stdin.close()
        rate = 0.0
        for client in clients:
            assert client.stdout
            if client.wait():
                raise subprocess.CalledProcessError(client.returncode, client.args)
            result = json.load(client.stdout)
            rate += result["requests" if "requests" in result else "count"] / result["seconds"]
        took, after, (idle_after, whole_after) = time.monotonic() - began, self.used(), machine_ticks()
        return {"rate": rate, **{f"cores-{i}": (after[i] - before[i]) / took for i in range(MASTERS)},
                "idle-%": 100 * (idle_after - idle) / (whole_after - whole)}

    def used(self) -> list[float]:
        """Returns the CPU seconds of each master, the active one first."""
        return [cpu_seconds(self.processes[node]) for node in self.order]


def compare_masters(cores: float, turns: int, seconds: float, warm_up_seconds: float) -> None:
    with contextlib.ExitStack() as stack:
        cluster = Masters(stack)
        warm_up({load: functools.partial(cluster.rate, load) for load in (READS, EVENTS)}, warm_up_seconds)
        row("load", f"masters, of {cores:g} cores each", "rate", "to one master: median (quartiles)",
            "cores used by the active master", "by each standby", "idle share of the machine, %")
        row("---", *["--:"] * 6)
        for load in (READS, EVENTS):
            runs = alternate(load, {str(masters): functools.partial(cluster.measure, load, masters, cores, seconds)
                                    for masters in (1, MASTERS)}, turns)
            for masters, run in runs.items():
                row(load, masters, median(run, "rate"), "" if masters == "1" else ratio(run, runs.get("1"), "rate"),
                    median(run, "cores-0"), ", ".join(median(run, f"cores-{i}") for i in range(1, MASTERS)),
                    median(run, "idle-%"))
