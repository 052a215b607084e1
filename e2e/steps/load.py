"""The clients that append during the steps. Their program is e2e/load.bash."""

import collections
import json
import re

from .cluster import LOAD, LOAD_POD, RELEASE, Broken, Cluster, Failed, until

CLIENTS = ("kept", "new")  # by their connections


class Load:
    """Appends continuously from a pod during the steps, and checks the results."""

    def __init__(self, cluster: Cluster, image: str) -> None:
        self.cluster, self.image, self.begun = cluster, image, False
        self.has_service = False  # a reinstalled Service has another address
        self.has_streams = False

    def ensure(self, by_name: bool = False, with_token: bool = False) -> None:
        """Starts the load. by_name: it looks the Services up for each connection, and so survives a reinstallation.

        with_token: it sends a token even without security.enabled.
        """
        if self.begun:
            return
        self.begun = self.has_service = True
        service = self.cluster.get("service", RELEASE)["spec"]
        self.cluster.address, self.cluster.has_tokens = f"{service['clusterIP']}:8080", with_token or "replog.io/tokens" in service["selector"]
        self.has_streams = False
        secondaries = self.cluster.get("service", f"{RELEASE}-read")["spec"]["clusterIP"]
        if by_name:
            self.cluster.address, secondaries = f"{RELEASE}:8080", f"{RELEASE}-read"
        self.cluster.start_pod(LOAD_POD, self.image, ["bash", "-c", LOAD, "load", "appends", self.cluster.address, f"{secondaries}:8080"],
                               {"TOKEN": "client-token"} if self.cluster.has_tokens else {})
        until("load is being answered", 180, lambda: self.answered())

    def requests(self) -> list[tuple[float, str, int | None]]:
        """(time, message, sequence) of each request; the sequence is None if it failed."""
        text = self.cluster.kubectl("logs", LOAD_POD) if self.begun else ""
        return [(float(at), message, None if result == "failed" else int(result))
                for at, message, result in re.findall(r"(?m)^([0-9.]+) (\S+) (\d+|failed).*\n", text)]

    def answered(self) -> list[tuple[float, str, int]]:
        return [(at, message, sequence) for at, message, sequence in self.requests() if sequence]

    def more(self, count: int = 5, seconds: float = 60) -> None:
        """Waits for this number of further successful appends of each client."""
        before = len(self.answered())

        def fewest() -> int:
            clients = [message.partition("-")[0] for _, message, _ in self.answered()[before:]]
            return min(map(clients.count, CLIENTS))

        until(f"{count} more appends are answered", seconds, lambda: fewest() >= count)

    def between(self, begin: float, end: float) -> tuple[int, list[float], list[int]]:
        """The number of successful appends in this period; for each client its longest pause in s, and its failures."""
        requests = self.requests()
        begin = max(begin, next((at for at, _, sequence in requests if sequence), begin))
        count, pauses, failures = 0, [], []
        for client in CLIENTS:
            own = [(at, sequence) for at, message, sequence in requests if begin <= at <= end and message.startswith(client)]
            times = [at for at, sequence in own if sequence]
            count += len(times)
            pauses.append(max(b - a for a, b in zip([begin] + times, times + [end])))
            failures.append(len(own) - len(times))
        return count, pauses, failures

    def failures(self, begin: float, end: float) -> list[str]:
        """A line for each of the first requests that failed in this period, with its second and its cause."""
        found = re.findall(r"(?m)^([0-9.]+) (\S+ failed.*)", self.cluster.kubectl("logs", LOAD_POD))
        return [f"   at {float(at) - begin:.0f} s: {text[:160]}\n" for at, text in found if begin <= float(at) <= end][:10]

    def add_streams(self) -> None:
        """Lets a stream's producer and two readers join, one at each Service."""
        self.cluster.kubectl("exec", LOAD_POD, "--", "touch", "/tmp/streams")
        self.has_streams = True
        self.await_readers(1)

    def items(self, client: str) -> list[str]:
        """What the stream's producer has got an answer for, or what a reader has received."""
        return re.findall(rf"(?m)^stream {client} (\S+)\n", self.cluster.kubectl("logs", LOAD_POD))

    def await_readers(self, count: int) -> None:
        """Waits until both readers have this many items. Each must have 0, 1, 2, ..., and nothing twice."""
        def has_all(reader: str) -> bool:
            items = self.items(reader)
            for expected, item in enumerate(items):
                if item != str(expected):
                    raise Broken(f"the reader at {reader} got {item} in place of {expected}")
            return len(items) >= count

        for reader in (RELEASE, f"{RELEASE}-read"):
            until(f"the reader at {reader} has {count} items", 90, lambda: has_all(reader))

    def check_streams(self) -> None:
        """Checks that the producer goes on, and that the readers have all of its items."""
        if self.has_streams:
            self.await_readers(len(self.items("produced")) + 2)

    def check(self) -> int:
        """Checks that each node has every successful append once, at its sequence."""
        self.check_streams()
        answered = self.answered()
        last = max((sequence for _, _, sequence in answered), default=0)
        pods = [p["metadata"] for p in self.cluster.pods("master") + self.cluster.pods("secondary")]
        for target in [pod["name"] for pod in pods if "deletionTimestamp" not in pod]:
            log = until(f"{target} has {last}", 60, lambda: self.read(target, last))
            copies = collections.Counter(log)
            for _, message, sequence in answered:
                if log[sequence - 1] != message or copies[message] != 1:
                    raise Failed(f"{message} was answered at {sequence}, where {target} has {log[sequence - 1]!r}; "
                                 f"its log has the message {copies[message]} times")
        return len(answered)

    def read(self, target: str, last: int) -> list[str | None] | None:
        page = json.loads(self.cluster.replog(target, "read", "--show", "messages", "--concern", "majority", "--output", "json"))
        log = dict(zip(page["sequences"], page["messages"]))
        return [log.get(sequence) for sequence in range(1, max(log) + 1)] if max(log, default=0) >= last else None
