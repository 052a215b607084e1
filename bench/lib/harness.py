"""Starts, watches and ends the servers of a benchmark: three replicas of replog or Redis on loopback."""
import contextlib
import glob
import json
import os
import resource
import socket
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

HOME = Path(__file__).resolve().parents[2]
REPLOG = HOME / "replog"
TIMEOUT_SECONDS = 300
DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))  # each new one would load the system's certificates


def wait_for(what: str, condition: Callable[[], bool], pause: float = 0.2) -> None:
    deadline, cause = time.monotonic() + TIMEOUT_SECONDS, ""
    while time.monotonic() < deadline:
        try:
            if condition():
                return
            cause = ""
        except OSError as error:  # the server does not serve yet
            cause = f": {error}"
        time.sleep(pause)
    sys.exit(f"timed out while waiting for {what}{cause}")


def view(port: int) -> Any:
    """Returns the document of GET /cluster."""
    with DIRECT.open(f"http://127.0.0.1:{port}/cluster", timeout=10) as response:
        return json.load(response)


def java() -> str:
    """Returns a JDK 25, looked for where ./replog looks for one."""
    for home in [os.environ.get("REPLOG_JAVA_HOME"), os.environ.get("JAVA_HOME"), *glob.glob("/usr/lib/jvm/*")]:
        if home and Path(home, "release").exists() and 'JAVA_VERSION="25' in Path(home, "release").read_text():
            return f"{home}/bin/java"
    return "java"


def build_jar() -> None:
    """Also waits for the class cache of the commands, which the first command has made in the background."""
    subprocess.run([REPLOG, "--version"], check=True, stdout=subprocess.DEVNULL)
    wait_for("the class cache of the commands", lambda: not any(HOME.glob("target/classes-of-commands*/making")))


def scratch(stack: contextlib.ExitStack) -> Path:
    """Returns a directory that ends with the stack. /tmp may be in memory, where an fsync costs nothing."""
    return Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="replog-bench-", dir="/var/tmp")))


class Cluster:
    """Servers, the master first, which end with the stack."""

    def __init__(self, stack: contextlib.ExitStack, size: int = 3) -> None:
        self.stack, self.data = stack, scratch(stack)
        self.processes: list[subprocess.Popen[bytes]] = []
        with contextlib.ExitStack() as held:
            servers = [held.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(size)]
            self.ports: list[int] = [server.getsockname()[1] for server in servers]

    def start_replog(self, program: Sequence[object] = (REPLOG,), **settings: str) -> None:
        urls = [f"http://127.0.0.1:{port}" for port in self.ports[1:]]
        master = ["master", "--secondaries", ",".join(urls)] if urls else ["master"]
        for i, port in enumerate(self.ports):
            role = ["secondary", "--id", f"secondary-{i - 1}"] if i else master
            self.spawn(*program, *role, "--port", port, "--data", self.data / str(i), **settings)

        def is_whole() -> bool:
            master = view(self.ports[0])
            return bool(master.get("mode") == "READ_WRITE" and master["quorum"]["available"] == len(self.ports))

        self.wait_for("the nodes of replog", is_whole)

    def start_redis(self, *options: object) -> None:
        """Every replica fsyncs every write."""
        for i, port in enumerate(self.ports):
            (self.data / str(i)).mkdir()
            self.spawn("redis-server", "--bind", "127.0.0.1", "--port", port, "--dir", self.data / str(i), "--save", "",
                       "--appendonly", "yes", "--appendfsync", "always", "--auto-aof-rewrite-percentage", 0,
                       "--repl-diskless-sync-delay", 0, *options,
                       *(["--replicaof", "127.0.0.1", self.ports[0]] if i else []))

        def is_whole() -> bool:
            with socket.create_connection(("127.0.0.1", self.ports[0])) as master:
                master.sendall(b"INFO replication\r\n")
                return master.recv(4096).count(b"state=online") == len(self.ports) - 1

        self.wait_for("the replicas of Redis", is_whole)

    def spawn(self, *command: object, **environment: str) -> None:
        log = self.stack.enter_context((self.data / "output").open("a"))
        process = subprocess.Popen(list(map(str, command)), env=os.environ | environment, stdout=log, stderr=log)
        self.processes.append(self.stack.enter_context(process))
        self.stack.callback(process.kill)

    def wait_for(self, what: str, condition: Callable[[], bool], pause: float = 0.2) -> None:
        """Waits for a condition, but not for a server that has ended."""

        def holds() -> bool:
            if any(process.poll() is not None for process in self.processes):
                sys.exit("a server has ended:\n" + (self.data / "output").read_text())
            return condition()

        wait_for(what, holds, pause)

    def processor_seconds(self, servers: int | None = None) -> float:
        """Returns the time that the first servers have used, by default all."""
        return sum(map(cpu_seconds, self.processes[:servers]))

    def resident_mib(self, server: int = 0) -> float:
        """Returns the resident memory of a server, by default the master's."""
        return int(stat(self.processes[server])[21]) * resource.getpagesize() / 2**20


def make_class_cache(home: Path) -> None:
    """The first node of a checkout has the cache made in the background, which would disturb a measurement."""
    if os.environ.get("REPLOG_COLLECT_CLASSES") == "false":
        return
    with contextlib.ExitStack() as stack:
        Cluster(stack, size=1).start_replog([home / "replog"])
    wait_for("the class cache", lambda: not any(home.glob("target/classes-of-node*/making")))
    if not any(cache.stat().st_size for cache in home.glob("target/classes-of-node*/replog.aot")):
        sys.exit(f"{home} has no class cache; run src/image/train to see why")


def cpu_seconds(process: subprocess.Popen[bytes]) -> float:
    return sum(map(int, stat(process)[11:13])) / os.sysconf("SC_CLK_TCK")


def stat(process: subprocess.Popen[bytes]) -> list[str]:
    return Path(f"/proc/{process.pid}/stat").read_text().rpartition(")")[2].split()
