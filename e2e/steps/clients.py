"""Clients that run on this machine, and reach the Service through its node port."""

import contextlib
import http.client
import json
import os
import pathlib
import re
import subprocess
import tempfile
import threading
from collections.abc import Callable, Iterator

from .cluster import RELEASE, ROOT, Broken, Cluster, Skipped, safe_node, until

PROGRAMS = ROOT / "e2e" / "clients"
PACKAGES = ROOT / "target" / "outside-clients"
JAR = ROOT / "target" / "replog.jar"


def node_port(cluster: Cluster) -> str:
    addresses = cluster.get("node", safe_node(cluster))["status"]["addresses"]
    host = next(one["address"] for one in addresses if one["type"] == "InternalIP")
    return f"{host}:{cluster.get('service', RELEASE)['spec']['ports'][0]['nodePort']}"


@contextlib.contextmanager
def libraries(address: str) -> Iterator[Callable[[], int]]:
    """Runs the programs of e2e/clients. The function checks that all go on, and returns the number of their appends."""
    if not (PACKAGES.exists() and JAR.exists()):
        raise Skipped("needs target/replog.jar, and the packages that src/build/outside-clients installs")
    commands = {
        "Python": [f"{PACKAGES}/venv/bin/python", f"{PROGRAMS}/python_client.py"],
        "TypeScript": ["node", "--input-type=module", "--eval", (PROGRAMS / "typescript-client.js").read_text()],
        "Java": ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", str(JAR), f"{PROGRAMS}/JavaClient.java"]}
    running: dict[str, subprocess.Popen[bytes]] = {}

    def numbers(name: str, word: str) -> list[int]:
        text = pathlib.Path(directory, name).read_text()
        if running[name].poll() is not None:
            raise Broken(f"the client in {name} has ended:\n{text[-2000:]}")
        found = [int(number) for number in re.findall(rf"(?m)^{word} (\d+)\n", text)]
        if found != list(range(len(found))):
            raise Broken(f"the client in {name} {word} {found}")
        return found

    def check() -> int:
        counts = {name: len(numbers(name, "appended")) + 2 for name in running}
        for name, count in counts.items():
            until(f"the follower in {name} has {count} appends", 90, lambda: len(numbers(name, "got")) >= count)
        return sum(counts.values())

    with tempfile.TemporaryDirectory() as directory, contextlib.ExitStack() as ends:
        for name, command in commands.items():
            with open(pathlib.Path(directory, name), "w") as output:
                running[name] = ends.enter_context(subprocess.Popen(
                    [*command, f"http://{address}"], cwd=PACKAGES, stdout=output, stderr=output, env={**os.environ, "no_proxy": "*"}))
            ends.callback(running[name].kill)
        check()
        yield check


@contextlib.contextmanager
def busy_readers(address: str, count: int, path: str) -> Iterator[list[str]]:
    """Reads ten times a second on each of these connections, and never closes one. The list has the node of each."""
    nodes, ended = [""] * count, threading.Event()
    failures: list[Exception] = []

    def read(index: int) -> None:
        with contextlib.closing(http.client.HTTPConnection(address, timeout=30)) as connection:
            try:
                while not ended.wait(0.1):
                    is_new = connection.sock is None
                    connection.request("GET", "/cluster" if is_new else path)
                    response = connection.getresponse()
                    body = response.read()
                    if response.status != 200:
                        raise Broken(f"{response.status} {body!r}")
                    if is_new:
                        nodes[index] = json.loads(body)["node"]
            except (Broken, OSError, http.client.HTTPException) as failure:
                nodes[index] = ""
                failures.append(failure)

    threads = [threading.Thread(target=read, args=(index,), daemon=True) for index in range(count)]
    for thread in threads:
        thread.start()
    try:
        yield nodes
    finally:
        ended.set()
        for thread in threads:
            thread.join(30)
        if failures:
            raise Broken(f"{len(failures)} of {count} readers have failed, the first with {failures[0]!r}")
