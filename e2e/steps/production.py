"""The part `production`: from the last release to the production values, with tokens and TLS."""

import contextlib
import tempfile
import threading
from concurrent.futures import ThreadPoolExecutor

from .cluster import CHART, LOAD, LOAD_POD, MASTER, PRODUCTION, SECONDARIES, Cluster, Failed, image_values, run, settings, until
from .load import Load
from .shared import archive_values, check_kept_files, compact, cordoned, new_namespace, other_machines, released_chart

OLD_STREAMS = 80  # with 24 MB between them, which fill about 50 kept files


def released(cluster: Cluster, load: Load) -> None:
    """the chart and image of the last release run under load, with a stream and tokens"""
    machine = other_machines(cluster)[0]
    new_namespace(cluster, load)
    cluster.values = {**cluster.given, "security.enabled": "true", "podLabels.e2e": cluster.namespace}
    # A label places the master, and then every machine gets it, because --reuse-values cannot remove a nodeSelector.
    run("kubectl", "label", "nodes", "--all", "e2e-master-")
    run("kubectl", "label", "node", machine, "e2e-master=allowed")
    with tempfile.TemporaryDirectory() as directory, cordoned(machine):  # keeps the secondaries off the master's machine
        cluster.helm("install", released_chart(directory), *settings(
            {**cluster.values, **cluster.released_image, "master.nodeSelector.e2e-master": "allowed", "antiAffinity": "hard"}))
        until("the secondaries have their machines", 120, lambda: sum("nodeName" in p["spec"] for p in cluster.pods("secondary")) == 2)
    load.ensure()
    cluster.await_whole()
    run("kubectl", "label", "nodes", "--all", "--overwrite", "e2e-master=allowed")
    load.add_streams()
    load.more()


def upgrade(cluster: Cluster, load: Load) -> str:
    """helm upgrade --reuse-values of every pod to this chart and image under load; log, stream and tokens hold"""
    # the placement of the step `released` would leave no machine for the pods that later steps add
    values = {**image_values(load.image), "antiAffinity": "soft"}
    return replace_pods(cluster, load, load.image, "upgrade", str(CHART), "--reuse-values", *settings(values))


def rollback(cluster: Cluster, load: Load) -> str:
    """helm rollback of every pod to the chart and image of the last release under load, and the upgrade again"""
    replace_pods(cluster, load, ":".join(cluster.released_image.values()), "rollback")
    return upgrade(cluster, load)


def replace_pods(cluster: Cluster, load: Load, image: str, *helm: str) -> str:
    """Runs a command of Helm after which every node must have the image. Two secondaries must never be down at once."""
    load.ensure()
    fewest, ended = [2], threading.Event()

    def watch() -> None:
        while not ended.wait(0.5):
            with contextlib.suppress(Failed):
                ready = cluster.get(SECONDARIES)["status"].get("readyReplicas", 0)
                fewest[0] = min(fewest[0], ready)

    watching = threading.Thread(target=watch, daemon=True)
    watching.start()
    try:
        cluster.helm(*helm)
        cluster.kubectl("rollout", "status", SECONDARIES, "--timeout=240s", seconds=250)
        cluster.kubectl("rollout", "status", MASTER, "--timeout=120s", seconds=130)
        load.more()
        cluster.await_settled(1, 2)
    finally:
        ended.set()
        watching.join(10)
    if fewest[0] < 1:
        raise Failed("two secondaries were down at once")
    load.more()
    if (images := {pod["spec"]["containers"][0]["image"] for pod in cluster.pods("master") + cluster.pods("secondary")}) != {image}:
        raise Failed(f"the pods run {images} instead of {image}")
    return f"{load.check()} answered appends"


def production(cluster: Cluster, load: Load) -> str:
    """helm upgrade to values-production.yaml with compaction under load, which passes the stream; every read shows the append before it"""
    other_machines(cluster)
    if load.begun:
        load.add_streams()
    cluster.values = {**cluster.given, "podLabels.e2e": cluster.namespace, "retention.bytes": "10Gi", "retention.absentAfter": "15s",
                      "compaction.enabled": "true", "faults.enabled": "true", **archive_values(cluster)}
    for index, name in enumerate(("REPLOG_SEGMENT_SIZE", "REPLOG_DEDUPLICATION_WINDOW_BYTES")):  # so that compaction needs little data
        cluster.values.update({f"extraEnv[{index}].name": name, f"extraEnv[{index}].value": "1MiB"})
    cluster.install("upgrade", "--values", PRODUCTION)
    load.ensure()
    cluster.await_settled()
    load.add_streams()
    load.more()
    load.check_streams()
    seen = cluster.kubectl("exec", LOAD_POD, "--", "bash", "-c", LOAD, "load", "reads", cluster.address, "100", seconds=240).strip()
    if seen != "200 reads showed their message":
        raise Failed(seen)
    compact(cluster, load)
    return seen


def active_pod(cluster: Cluster, load: Load) -> None:
    """the active master's pod is deleted by its label under load"""
    other_machines(cluster)
    load.ensure()
    until("the label shows the active master", 30, lambda: cluster.labelled_active() == [cluster.active()[0]])
    cluster.paste("operate/kubernetes.md", "switchover")
    cluster.await_settled()
    cluster.await_event("TookOver", cluster.active()[0])
    load.more()


def pause(cluster: Cluster, load: Load) -> str:
    """the secondaries go to zero under load, and the master says how to go on; then `paused` stops the masters too; all resume"""
    load.ensure()
    cluster.await_settled()
    load.more()
    cluster.kubectl("scale", SECONDARIES, "--replicas=0")
    remedy = "secondary-0, secondary-1, secondary-2; scale the StatefulSet replog-secondary from 0 to 3 replicas"
    until("an append gets 503 with the remedy", 90, lambda: remedy in cluster.send("POST", "/messages", {"message": "m"}, 503))
    cluster.paste("operate/kubernetes.md", "pause", seconds=180)
    cluster.paste("operate/kubernetes.md", "resume", seconds=360)
    cluster.await_settled()
    load.more()
    return f"{load.check()} answered appends"


def rollout(cluster: Cluster, load: Load) -> str:
    """helm upgrade of the masters, then of every pod, with compacted data, beside a writer and a reader of old streams: no request fails"""
    other_machines(cluster)
    load.ensure()
    cluster.await_settled()
    clients = ("exec", LOAD_POD, "--", "bash", "-c", LOAD, "load")
    cluster.kubectl(*clients, "history", cluster.address, str(OLD_STREAMS), seconds=300)
    load.more()  # these appends follow the history
    compact(cluster, load)
    cluster.kubectl("exec", LOAD_POD, "--", "rm", "-f", "/tmp/rolled")
    with ThreadPoolExecutor(1) as thread:
        running = thread.submit(cluster.kubectl, *clients, "old", cluster.address, str(OLD_STREAMS), seconds=1800)
        try:
            # no secondary restarts in the first round, so they cover the catalog all the time
            cluster.install("upgrade", "--values", PRODUCTION, master__podAnnotations__round="third")
            cluster.await_settled()
            masters = [pod["metadata"]["name"] for pod in cluster.pods("master")]
            early = sum("serving before the backfill ends" in cluster.kubectl("logs", pod) for pod in masters)
            cluster.install("upgrade", "--values", PRODUCTION, master__podAnnotations__round="fourth", secondaries__podAnnotations__round="fourth")
            cluster.await_settled()
        finally:
            cluster.kubectl("exec", LOAD_POD, "--", "touch", "/tmp/rolled")
        lines = running.result().splitlines()
    if failures := [line for line in lines if line.startswith("failed")]:
        raise Failed(f"{len(failures)} of {len(lines)} requests failed:\n" + "\n".join(failures[:10]))
    reads, appends = lines.count("read"), lines.count("appended")
    if reads < OLD_STREAMS or not appends:
        raise Failed(f"only {reads} reads and {appends} appends ran beside the upgrades")
    if not early:
        raise Failed(f"neither of {', '.join(masters)} was ready before it had all kept files")
    check_kept_files(cluster, load)
    load.check_streams()
    return f"{reads} old reads, {appends} appends"
