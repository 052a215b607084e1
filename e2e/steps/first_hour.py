"""Runs the blocks of docs/start/kubernetes.md, and checks what the page says of each."""

import contextlib
import json
import re
import shlex
import socket
import subprocess
from collections.abc import Callable, Iterator

from .cluster import Cluster, Failed, Json, extract, printed, settings
from .load import Load
from .shared import new_namespace

PAGE = "start/kubernetes.md"
SECONDS = 360  # longer than Helm's --wait
Paste = Callable[[str], str]  # runs the block of this name, and returns what it prints


def first_hour(cluster: Cluster, load: Load) -> str:
    """the blocks of docs/start/kubernetes.md happen as printed: install, append, a delay, scaling, a deleted pod, the probes, removal"""
    new_namespace(cluster, load)
    cluster.paste(PAGE, "install", SECONDS, **{"helm/replog": shlex.join(["helm/replog", *settings(cluster.given)])})
    with forwarded(cluster) as paste:
        append_and_look(paste, "1/1")
        slow = copies(paste("delay"))["secondary-1"]
        if slow["ms"] < 2000:
            raise Failed(f"the copy was not delayed: {slow}")
        expect(paste("scale"), "\nhello\nslow\n")
        stored = {node: copy["stored"] for node, copy in copies(paste("delete-pod")).items()}
        if stored != {"secondary-0": True, "secondary-1": False, "secondary-2": True}:
            raise Failed(f"the majority is not that of the remaining pods: {stored}")
        expect(paste("catch-up"), "catching up from=3 to=3", "\nhello\nslow\nmissed\n")
        expect(paste("probes"), r"Startup: .*/health/liveness .*period=1s", r"Liveness: .*/health/liveness .*period=10s .*failure\w*=6\n",
               r"Readiness: .*/health/readiness .*period=1s .*failure\w*=6\n", "(?s)HTTP/1.1 200 .*HTTP/1.1 200 ")
    cluster.paste(PAGE, "uninstall", SECONDS)
    left = [one["kind"] for one in cluster.get("deployment,statefulset,pvc")["items"] if "deletionTimestamp" not in one["metadata"]]
    if left != ["PersistentVolumeClaim"] * 4:
        raise Failed(f"instead of the four claims, the release has left {left}")
    cluster.paste(PAGE, "delete-namespace", SECONDS, **{"namespace replog": f"namespace {cluster.namespace}"})
    if cluster.kubectl("get", "namespace", cluster.namespace, "--ignore-not-found"):
        raise Failed("the namespace is still there")
    return f"the delayed copy took {slow['ms']:.0f} ms"


@contextlib.contextmanager
def forwarded(cluster: Cluster) -> Iterator[Paste]:
    """Keeps the page's port-forward running on a free port, which the pasted blocks then use."""
    with socket.socket() as free:
        free.bind(("127.0.0.1", 0))
        port = free.getsockname()[1]
    here = {"-n replog": f"-n {cluster.namespace}", "localhost:8080": f"localhost:{port}", "8080:8080": f"{port}:8080"}
    block = printed(PAGE, "sh forward")
    for old, new in here.items():
        block = block.replace(old, new)
    script = f"trap 'kill $!' EXIT\n{block}echo ready\ncat"  # ends when Popen closes its input
    with subprocess.Popen(["timeout", "1800", "bash", "-euc", script], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as shell:
        if not shell.stdout or shell.stdout.readline() != "ready\n":
            raise Failed(f"the master is not ready behind:\n{block}")
        yield lambda name: cluster.paste(PAGE, name, SECONDS, **here)


def append_and_look(paste: Paste, ready: str) -> None:
    expect(paste("append"), '"w":"all",.*"satisfied":true(.*"stored":true){3}', r'"messages":\[.*"hello"\]')
    expect(paste("look"), f"replog-secondary-1 +{ready} ", "READ_WRITE", "secondary-1 +SECONDARY +HEALTHY", "\nhello\n")


def expect(output: str, *patterns: str) -> None:
    for pattern in patterns:
        if not re.search(pattern, output):
            raise Failed(f"{pattern!r} is not in what the lines print:\n{output}")


def copies(output: str) -> dict[str, Json]:
    """The secondaries' copies by node, from the response to a satisfied append."""
    response = json.loads(extract(r'(\{"sequence":.*"satisfied":true.*)', output))
    return {copy["node"]: copy for copy in response["copies"] if copy["node"].startswith("secondary-")}
