"""The functions that the steps of several parts call."""

import contextlib
import json
import os
import unittest.mock
from collections.abc import Iterator

from .cluster import LOAD, LOAD_POD, MASTER, OURS, ROOT, Cluster, Failed, Skipped, run, safe_node, until, workers
from .load import Load


def new_namespace(cluster: Cluster, load: Load) -> None:
    """Replaces the namespace with an empty, restricted one."""
    load.begun = cluster.has_tokens = False
    found = run("kubectl", "get", "namespace", cluster.namespace, "--ignore-not-found", "-o", "jsonpath={.metadata.labels}")
    if found and OURS not in found:
        raise Failed(f"the namespace {cluster.namespace} is there and is not of a former run; name another one")
    delete_namespace(cluster)
    labels = {OURS: "true", "pod-security.kubernetes.io/enforce": "restricted", "pod-security.kubernetes.io/warn": "restricted"}
    namespace = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": cluster.namespace, "labels": labels}}
    run("kubectl", "apply", "-f", "-", stdin=json.dumps(namespace))


def delete_namespace(cluster: Cluster) -> None:
    """Ends the pods at once, since Kubernetes would wait for most of their grace period."""
    cluster.kubectl("delete", "namespace", cluster.namespace, "--ignore-not-found", "--wait=false")
    cluster.kubectl("delete", "pods", "--all", "--now", "--wait=false")
    cluster.kubectl("delete", "namespace", cluster.namespace, "--ignore-not-found", "--timeout=180s", seconds=190)


def new_release(cluster: Cluster, load: Load, *arguments: str, archives: bool = False, **values: str) -> None:
    """Installs a release into an empty namespace, and starts the load."""
    new_namespace(cluster, load)
    cluster.values = {**cluster.given, "security.allowAnonymous": "true", **(archive_values(cluster) if archives else {})}
    cluster.install("install", *arguments, **values)
    cluster.kubectl("rollout", "status", MASTER, "--timeout=300s", seconds=310)
    load.ensure(by_name=True)


def released_chart(directory: str) -> str:
    """Unpacks the chart of the last release into the directory, and returns its path."""
    commit = (ROOT / "src" / "build" / "releases").read_text().split()[-1]
    run("git", "-C", str(ROOT), "archive", "--prefix=replog/", "-o", f"{directory}/chart.tar", f"{commit}:helm/replog")
    run("tar", "-xf", f"{directory}/chart.tar", "-C", directory)
    return f"{directory}/replog"


def idle_container(load: Load) -> dict[str, object]:
    """A restricted container that only waits, as a sidecar."""
    return {"name": "beside", "image": load.image, "command": ["sh", "-c", "trap exit TERM; sleep infinity & wait"],
            "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}}}


def archive_values(cluster: Cluster) -> dict[str, str]:
    """Creates the Secret for the S3 server, and returns the values for a new archive there; none without a server."""
    if not os.environ.get("E2E_S3_ENDPOINT"):
        return {}
    keys = {name: os.environ[name] for name in ("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY")}
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "s3"}, "stringData": {**keys, "AWS_EC2_METADATA_DISABLED": "true"}}
    cluster.kubectl("apply", "-f", "-", stdin=json.dumps(secret))
    return {"archive.url": f"s3://replog/e2e-{os.urandom(6).hex()}", "archive.endpoint": os.environ["E2E_S3_ENDPOINT"],
            "archive.existingSecret": "s3", "archive.verify.schedule": "@yearly"}


@contextlib.contextmanager
def using_helm4() -> Iterator[None]:
    if not os.environ.get("E2E_HELM4"):
        raise Skipped("E2E_HELM4 is not set")
    with unittest.mock.patch.dict(os.environ, PATH=os.environ["E2E_HELM4"] + os.pathsep + os.environ["PATH"]):
        if not run("helm", "version", "--short").startswith("v4"):
            raise Failed("E2E_HELM4 has no Helm 4")
        yield


def nodes() -> list[str]:
    return run("kubectl", "get", "nodes", "-o", "jsonpath={.items[*].metadata.name}").split()


def other_machines(cluster: Cluster) -> list[str]:
    """The workers beside the safe one; skips the step unless there are two."""
    others = sorted(set(workers()) - {safe_node(cluster)})
    if len(others) < 2:
        raise Skipped("needs three Kubernetes nodes")
    return others


@contextlib.contextmanager
def cordoned(*machines: str) -> Iterator[None]:
    run("kubectl", "cordon", *machines)
    try:
        yield
    finally:
        run("kubectl", "uncordon", *machines)


def compact(cluster: Cluster, load: Load) -> None:
    """Writes dead data, and waits until compaction has passed every append that was answered before."""
    last = max(sequence for _, _, sequence in load.answered())
    cluster.kubectl("exec", LOAD_POD, "--", "bash", "-c", LOAD, "load", "garbage", cluster.address)
    until(f"the boundary passes {last}", 120, lambda: cluster.view().get("compaction", {}).get("boundary", 0) > last)


def check_kept_files(cluster: Cluster, load: Load) -> None:
    """Checks that each node has all kept files, and serves the whole stream."""
    expected = load.items("produced")
    for pod in cluster.pods("master") + cluster.pods("secondary"):
        address = f"{pod['status']['podIP']}:8080"
        until(f"{address} has all kept files", 60, lambda: json.loads(cluster.fetch("/cluster", address=address))["compaction"]["missingFiles"] == 0)
        until(f"{address} has the whole stream", 60, lambda: cluster.fetch("/v1/stream/load", address=address).split()[:len(expected)] == expected)
