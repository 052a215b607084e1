"""A cluster of replog whose nodes a benchmark kills and starts again, and a client that outlasts that."""
import contextlib
import http.client
import shutil
import time
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from .harness import REPLOG, Cluster, view

MIB = 2**20
RETRY_SECONDS = 120


class Nodes(Cluster):
    """The masters come first."""

    def __init__(self, stack: contextlib.ExitStack, masters: int, secondaries: int, settings: Mapping[str, str],
                 program: Sequence[object] = (REPLOG,)) -> None:
        super().__init__(stack, masters + secondaries)
        self.masters, self.settings, self.program = masters, settings, program
        self.names = [f"master-{i}" for i in range(masters)] + [f"secondary-{i}" for i in range(secondaries)]
        for node in range(len(self.ports)):
            self.start(node)
        self.await_whole()

    def start(self, node: int) -> None:
        urls = ",".join(f"http://127.0.0.1:{port}" for port in self.ports[self.masters:])
        role = ["secondary"] if node >= self.masters else ["master", "--secondaries", urls] if urls else ["master"]
        self.spawn(*self.program, *role, "--id", self.names[node], "--port", self.ports[node],
                   "--data", self.data / str(node), **self.settings)

    def restart(self, node: int, loses_disk: bool) -> None:
        self.processes[node].kill()
        self.processes[node].wait()
        if loses_disk:
            shutil.rmtree(self.data / str(node))
        self.start(node)
        self.processes[node] = self.processes.pop()

    def await_whole(self) -> None:
        def is_whole() -> bool:
            return any(node["role"] == "MASTER" and node["mode"] == "READ_WRITE"
                       and node["quorum"]["available"] == 1 + len(self.ports) - self.masters
                       for node in [view(port) for port in self.ports])

        self.wait_for("the nodes of replog", is_whole)
        for port in self.ports:
            Client([port]).send("GET", "/health/readiness")


class Response(NamedTuple):
    status: int
    headers: http.client.HTTPMessage
    body: bytes


class Client:
    """Repeats a request at the next node while nodes are down or unavailable. For one thread."""

    def __init__(self, ports: Sequence[int]) -> None:
        self.connections = [http.client.HTTPConnection("127.0.0.1", port, timeout=RETRY_SECONDS) for port in ports]

    def send(self, method: str, target: str, body: bytes | None = None, headers: Mapping[str, str] | None = None,
             allowed: Sequence[int] = ()) -> Response:
        """Fails unless the status is a success or allowed."""
        deadline = time.monotonic() + RETRY_SECONDS
        while time.monotonic() < deadline:
            connection = self.connections[0]
            try:
                connection.request(method, target, body, {"Content-Type": "text/plain", **(headers or {})})
                raw = connection.getresponse()
                response = Response(raw.status, raw.headers, raw.read())
                if response.status < 300 or response.status in allowed:
                    return response
                failure = f"{response.status} {response.body!r}"
                if response.status not in (421, 502, 503, 504):
                    break
            except (OSError, http.client.HTTPException) as error:
                failure = repr(error)
            connection.close()
            self.connections.append(self.connections.pop(0))
            time.sleep(0.05)
        raise RuntimeError(f"{method} {target} at port {connection.port}: {failure}")

    def read(self, stream: str) -> bytes:
        pages = [self.send("GET", f"/v1/stream/{stream}?offset=-1")]
        while "Stream-Up-To-Date" not in pages[-1].headers:
            pages.append(self.send("GET", f"/v1/stream/{stream}?offset={pages[-1].headers['Stream-Next-Offset']}"))
        return b"".join(page.body for page in pages)
