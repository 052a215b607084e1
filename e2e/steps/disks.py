"""The part `disks`: the disks of a production release hang or are lost, one by one or all at once."""

import contextlib
import json
import os
import tempfile
import time

from .cluster import CHART, LOAD, LOAD_POD, MASTER, PRODUCTION, RELEASE, SECONDARIES, Cluster, Failed, Json, Skipped, extract, run, until
from .load import Load
from .shared import archive_values, check_kept_files, compact, new_namespace, new_release, other_machines


def compaction(cluster: Cluster, load: Load) -> str:
    """every pod of the compacted log is replaced under load, and loses its disk"""
    other_machines(cluster)
    load.ensure()
    begun = time.time()
    for pod in cluster.pods("secondary"):
        cluster.lose_claim(pod["metadata"]["name"])
        cluster.await_settled()
    without_masters = time.time()  # appends pause until a new master has copied the log
    cluster.kubectl("delete", "pod", *[pod["metadata"]["name"] for pod in cluster.pods("master")])
    cluster.await_settled()
    load.more()
    failures = [sum(load.between(*period)[2]) for period in ((begun, without_masters), (without_masters, time.time()))]
    check_kept_files(cluster, load)
    return f"{load.check()} answered appends; {failures[0]} requests failed before all masters were deleted, {failures[1]} after"


def stalled_disk(cluster: Cluster, load: Load) -> str:
    """the active master's fsync hangs under load: the standby takes over, w=all works through the Service, and the node rejoins"""
    other_machines(cluster)
    load.ensure()
    cluster.await_settled()
    pod = cluster.active()[0]
    before = cluster.get("pod", pod)["status"]
    address = f"{before['podIP']}:8080"

    def append_to_all() -> str:
        return cluster.send("POST", "/messages", {"message": "beside a stalled disk", "w": "all", "timeoutMs": 10000}, 201)

    def is_stalled() -> bool:
        return any((c["node"], c["condition"]) == (pod, "DISK_STALLED") for c in cluster.view().get("conditions", []))

    cluster.send("PUT", "/faults", {"fsyncDelayMs": 3600000}, 200, address)
    begun = time.monotonic()
    until("the standby leads", 60, lambda: cluster.view()["active"]["node"] != pod)
    until("an append with w=all is answered", 60, append_to_all)
    took = time.monotonic() - begun
    until(f"the new master lists the condition of {pod}", 30, is_stalled)
    cluster.await_event("NodeSick", f"{pod} has DISK_STALLED")
    until(f"the Service drops {pod}", 60, lambda: pod not in cluster.serving())
    append_to_all()
    load.more()

    cluster.send("PUT", "/faults", {"fsyncDelayMs": 0}, 200, address)
    until(f"{pod} has recovered", 60, lambda: not is_stalled())
    cluster.await_settled()
    if cluster.get("pod", pod)["status"]["containerStatuses"][0]["restartCount"] != before["containerStatuses"][0]["restartCount"]:
        raise Failed(f"{pod} has restarted, which mends no disk")
    load.more()
    return f"w=all after {took:.0f} s; {load.check()} answered appends"


def restore(cluster: Cluster, load: Load) -> str:
    """the namespace is deleted under load, after takeovers; a drill and a new release restore from S3: hashes, cursors, streams and tokens hold"""
    if not os.environ.get("E2E_S3_ENDPOINT"):
        raise Skipped("E2E_S3_ENDPOINT is not set")
    other_machines(cluster)
    load.ensure()
    url = json.loads(run("helm", "get", "values", RELEASE, "--namespace", cluster.namespace, "-o", "json"))["archive"]["url"]
    cluster.kubectl("create", "job", "e2e-verify", "--from=cronjob/replog-verify")
    drill = cluster.paste("operate/backup.md", "drill", seconds=300, **{"s3://BUCKET/PREFIX": url, "--timeout=1h": "--timeout=180s"})
    if "Restored entries 1 to" not in drill or "READ_WRITE" not in drill or "Start the master" in drill:
        raise Failed(f"the drill:\n{drill}")
    cluster.kubectl("wait", "job/e2e-verify", "--for=condition=Complete", "--timeout=90s")
    produced = len(load.items("produced"))
    load.more()  # had the drill written to the archive, these appends would make the restore fail
    last = max(sequence for _, _, sequence in load.answered())

    def records() -> list[Json] | None:
        found = [json.loads(line) for line in cluster.fetch("/messages?from=1&show=entries", "application/x-ndjson").splitlines()]
        return found[:last] if len(found) >= last else None

    before = until(f"the log has {last}", 60, records)
    if before[0]["epoch"] == before[-1]["epoch"]:
        raise Failed("the log has seen no takeover: run the step active_pod first")
    until(f"the archive has {last}", 120, lambda: (cluster.view()["archive"]["archivedSequence"] or 0) >= last)
    secrets = cluster.get("secret", "replog-security")["data"]
    with tempfile.TemporaryDirectory() as directory:
        cluster.paste("operate/backup.md", "save-secret", directory=directory)
        new_namespace(cluster, load)
        cluster.paste("operate/backup.md", "restore-secret", directory=directory)
    user = "1000660000"  # as OpenShift assigns it
    cluster.values = {**cluster.given, **archive_values(cluster)}
    cluster.install("install", "--values", PRODUCTION, master__replicaCount="1", archive__url=url, restore__url=url,
                    podSecurityContext__runAsUser=user, podSecurityContext__fsGroup=user, podSecurityContext__runAsGroup="null")
    load.ensure()
    cluster.await_settled(1, 3)
    if cluster.get("secret", "replog-security")["data"] != secrets:
        raise Failed("the restored release has other tokens or another authority")
    for target in (MASTER, SECONDARIES):
        if cluster.kubectl("exec", target, "--", "id", "-u").strip() != user:
            raise Failed(f"{target} does not run as {user}")
    load.add_streams()  # this producer starts again at 0, and so only repeats what the stream has
    load.await_readers(produced)
    if until(f"the restored log has {last}", 60, records) != before:
        raise Failed("the restored entries differ")
    page = until("an old cursor continues", 30, lambda: json.loads(cluster.fetch(f"/messages?after={before[-2]['cursor']}&limit=1&show=entries")))
    if page["cursor"] != before[-1]["cursor"]:
        raise Failed(f"after {before[-2]['cursor']} comes {page}")
    cluster.helm("upgrade", str(CHART), "--reuse-values", "--set", "restore.url=,master.replicaCount=2")
    cluster.await_settled()
    load.more()
    return f"{last} entries of {len({record['epoch'] for record in before})} epochs"


def backfill(cluster: Cluster, load: Load) -> str:
    """with whenScaled=Delete, helm upgrade deletes two of three claims only once every new master has all kept files"""
    other_machines(cluster)
    small = {f"extraEnv[{index}].{key}": value for index, name in enumerate(("REPLOG_SEGMENT_SIZE", "REPLOG_DEDUPLICATION_WINDOW_BYTES"))
             for key, value in (("name", name), ("value", "1MiB"))}
    new_release(cluster, load, "--values", PRODUCTION, archives=False, compaction__enabled="true", faults__enabled="true",
                persistence__retention__whenScaled="Delete", **small)
    cluster.await_settled()
    streams = 80  # about 50 kept files
    cluster.kubectl("exec", LOAD_POD, "--", "bash", "-c", LOAD, "load", "history", cluster.address, str(streams), seconds=300)
    load.more()
    compact(cluster, load)

    def delay_fsyncs(address: str, millis: int) -> None:
        cluster.send("PUT", "/faults", {"fsyncDelayMs": millis}, 200, f"{address}:8080")

    old = {pod["metadata"]["name"] for pod in cluster.pods("master")}
    slowed: dict[str, str] = {}

    def slow_down_new_masters() -> bool:
        for pod in cluster.pods("master"):
            if (name := pod["metadata"]["name"]) not in old | set(slowed) and "podIP" in pod["status"]:
                with contextlib.suppress(Failed):  # it does not listen yet
                    delay_fsyncs(pod["status"]["podIP"], 250)
                    slowed[name] = pod["status"]["podIP"]
        return len(slowed) == 2

    def notes() -> set[str]:
        return {key for key in cluster.get("configmap", "replog-cluster")["metadata"]["annotations"] if "backfill" in key}

    def scale_down() -> None:
        cluster.helm("upgrade", str(CHART), "--reuse-values", "--set", "secondaries.replicaCount=1")

    def refusal() -> str:
        try:
            scale_down()
        except Failed as failure:
            return extract(r"secondaries.replicaCount: (.*?), and with", str(failure))
        raise Failed(f"helm has accepted the upgrade beside the notes {notes()}")

    cluster.kubectl("rollout", "restart", MASTER)
    until("both new masters have slow disks", 300, slow_down_new_masters)
    cluster.kubectl("rollout", "status", MASTER, "--timeout=300s", seconds=310)
    first = refusal()
    cluster.await_settled()
    active = cluster.active()[0]
    (standby,) = set(slowed) - {active}
    delay_fsyncs(slowed[standby], 1000)
    delay_fsyncs(slowed[active], 0)
    until("only the standby notes a backfill", 120, lambda: notes() == {f"backfill.replog.io/{standby}"})
    if (second := refusal()) != f"the master {standby} still fetches kept files":
        raise Failed(f"the second refusal says: {second}")
    delay_fsyncs(slowed[standby], 0)
    until("no master notes a backfill", 120, lambda: not notes())
    scale_down()
    cluster.await_settled(2, 1)
    until("one claim is left", 120, lambda: len(cluster.get("pvc")["items"]) == 1)
    for number in range(0, streams, 20):
        if (text := cluster.fetch(f"/v1/stream/old/{number}?offset=-1").strip()) != f"old-{number}":
            raise Failed(f"old/{number} has {text}")
    return f"{load.check()} answered appends; after the rollout, {first}"
