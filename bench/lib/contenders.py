"""The systems that bench/referee compares. Each fsyncs a write on a majority, and has its default timeouts."""
import abc
import base64
import contextlib
import http.client
import json
import secrets
import socket
from collections.abc import Callable, Iterator
from typing import Any

from .harness import REPLOG
from .machines import Machines, address

PORT, WRITE_SECONDS, VIEW_SECONDS, READ_SECONDS = 8080, 1, 3, 30
Ask = Callable[[str, object], Any]  # sends a body to a path or subject, and returns the answer's JSON


class Unavailable(OSError):
    """A server has refused a request, or the cluster is not whole. A later attempt may succeed."""


class Contender(Machines):
    entries = [0, 1, 2]  # the nodes that clients may use

    @abc.abstractmethod
    def leader(self) -> int:
        """Returns the leader of a whole cluster, or raises an OSError."""

    @abc.abstractmethod
    def write(self, ask: Ask, text: str) -> None:
        """Returns once the cluster has acknowledged the text, or raises an OSError."""

    @abc.abstractmethod
    def stored(self) -> set[str]:
        """Reads all texts from the leader."""

    def healthy_leader(self) -> int:
        """Like `leader`, but also raises if the system reports a sick node."""
        return self.leader()

    def shows(self) -> str:
        """Returns what the system tells an operator about its nodes."""
        return ""

    @contextlib.contextmanager
    def connect(self, node: int, timeout: float) -> Iterator[Ask]:
        def ask(path: str, body: object) -> Any:
            try:
                if body is None:
                    connection.request("GET", path)
                else:
                    connection.request("POST", path, json.dumps(body), {"Content-Type": "application/json"})
                response = connection.getresponse()
                answer = response.read()
            except http.client.HTTPException as error:
                raise Unavailable(f"{path}: {error!r}") from error
            if response.status not in (200, 201):
                raise Unavailable(f"{path} got {response.status}: {answer!r}")
            return json.loads(answer)

        with contextlib.closing(http.client.HTTPConnection(address(node), PORT, timeout=timeout)) as connection:
            yield ask

    def ask(self, node: int, target: str, body: object = None, timeout: float = VIEW_SECONDS) -> Any:
        with self.connect(node, timeout) as ask:
            return ask(target, body)


class Replog(Contender):
    """Two masters and two secondaries: three copies, and a standby."""

    size, entries = 4, [0, 1]

    def command(self, node: int) -> list[object]:
        secondaries = ",".join(f"http://{address(other)}:{PORT}" for other in (2, 3))
        role = (["master", "--id", f"master-{node}", "--secondaries", secondaries] if node in self.entries
                else ["secondary", "--id", f"secondary-{node - 2}"])
        return [REPLOG, *role, "--host", address(node), "--port", PORT, "--data", self.disk(node) / "data"]

    def leader(self) -> int:
        for node in self.entries:
            view = self.ask(node, "/cluster")
            if view["role"] == "MASTER" and view["quorum"]["available"] == 3:
                return node
        raise Unavailable("no master reaches both secondaries")

    def healthy_leader(self) -> int:
        for node in range(self.size):
            self.ask(node, "/health/readiness")
            if conditions := self.ask(node, "/cluster").get("conditions"):
                raise Unavailable(f"a node is sick: {conditions}")
        return self.leader()

    def write(self, ask: Ask, text: str) -> None:
        ask("/messages", {"message": text, "w": "majority"})

    def stored(self) -> set[str]:
        return set(self.ask(self.leader(), "/messages?concern=linearizable", timeout=READ_SECONDS)["messages"])

    def shows(self) -> str:
        views = []
        for node in self.entries:
            with contextlib.suppress(OSError):  # the fault may keep this master from answering
                views.append(self.ask(node, "/cluster"))
        if not (active := [view for view in views if view["role"] == "MASTER"]):
            return "no master"
        view = max(active, key=lambda view: view["epoch"])
        return " ".join([f"epoch={view['epoch']}", *(f"{each['node']}={each['status']}" for each in view["nodes"]),
                         *(f"{each['node']}:{each['condition']}" for each in view.get("conditions", []))])


class Etcd(Contender):
    def command(self, node: int) -> list[object]:
        client, peers = f"http://{address(node)}:{PORT}", [f"http://{address(each)}:2380" for each in self.entries]
        return ["etcd", "--name", f"n{node}", "--data-dir", self.disk(node) / "data",
                "--listen-client-urls", client, "--advertise-client-urls", client,
                "--listen-peer-urls", peers[node], "--initial-advertise-peer-urls", peers[node],
                "--initial-cluster", ",".join(f"n{each}={url}" for each, url in enumerate(peers))]

    def leader(self) -> int:
        views = [self.ask(node, "/v3/maintenance/status", {}) for node in self.entries]
        for node, own in enumerate(views):
            if all(view.get("leader") == own["header"]["member_id"] for view in views):
                return node
        raise Unavailable("the members do not agree on a leader")

    def write(self, ask: Ask, text: str) -> None:
        ask("/v3/kv/put", {"key": base64.b64encode(text.encode()).decode()})

    def stored(self) -> set[str]:
        all_keys = {"key": "AA==", "range_end": "AA==", "keys_only": True}
        found = self.ask(self.leader(), "/v3/kv/range", all_keys, READ_SECONDS)
        return {base64.b64decode(pair["key"]).decode() for pair in found.get("kvs", [])}


class Nats(Contender):
    """One stream of JetStream with three replicas."""

    INFO, NO_MESSAGE = "$JS.API.STREAM.INFO.log", 10037

    def __init__(self, stack: contextlib.ExitStack) -> None:
        super().__init__(stack)
        stream = {"name": "log", "subjects": ["log"], "num_replicas": 3}
        self.wait_for("the stream of NATS", lambda: "config" in self.ask(0, "$JS.API.STREAM.CREATE.log", stream))

    def command(self, node: int) -> list[object]:
        config, routes = self.data / f"{node}.conf", ", ".join(f"nats://{address(each)}:6222" for each in self.entries)
        config.write_text(f"""
            server_name: n{node}
            listen: "{address(node)}:{PORT}"
            jetstream {{ store_dir: "{self.disk(node)}/data", sync_interval: always }}
            cluster {{ name: bench, listen: "{address(node)}:6222", routes: [{routes}] }}\n""")
        return ["nats-server", "-c", config]

    @contextlib.contextmanager
    def connect(self, node: int, timeout: float) -> Iterator[Ask]:
        def ask(subject: str, body: object) -> Any:
            text = "" if body is None else json.dumps(body)
            connection.sendall(f"PUB {subject} {inbox} {len(text)}\r\n{text}\r\n".encode())
            while (line := lines.readline()).endswith(b"\n"):
                if line.startswith(b"PING"):
                    connection.sendall(b"PONG\r\n")
                elif line.startswith(b"MSG") and (payload := lines.read(int(line.split()[-1]) + 2)).endswith(b"\r\n"):
                    answer = json.loads(payload)
                    if "error" in answer and answer["error"].get("err_code") != self.NO_MESSAGE:
                        raise Unavailable(f"{subject}: {answer['error']}")
                    return answer
            raise Unavailable("the server has closed the connection")

        inbox = "inbox" + secrets.token_hex(8)
        with socket.create_connection((address(node), PORT), timeout) as connection, connection.makefile("rb") as lines:
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            connection.sendall(f'CONNECT {{"verbose":false}}\r\nSUB {inbox} 1\r\n'.encode())
            yield ask

    def leader(self) -> int:
        group = self.ask(0, self.INFO)["cluster"]
        if "leader" not in group or [replica["current"] for replica in group.get("replicas", [])] != [True, True]:
            raise Unavailable(f"the stream lacks a leader or a replica: {group}")
        return int(group["leader"].removeprefix("n"))

    def write(self, ask: Ask, text: str) -> None:
        ask("log", text)

    def stored(self) -> set[str]:
        with self.connect(self.leader(), READ_SECONDS) as ask:
            last = ask(self.INFO, None)["state"]["last_seq"]
            found = [ask("$JS.API.STREAM.MSG.GET.log", {"seq": sequence}) for sequence in range(1, last + 1)]
        return {json.loads(base64.b64decode(each["message"]["data"])) for each in found if "message" in each}
