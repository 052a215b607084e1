"""The part `recovery`: a log goes on from a secondary's claim, or from a backup tool's copy."""

import argparse
import json
import os
import re

from .cluster import LOAD_POD, MASTER, PRODUCTION, SECONDARIES, Cluster, Failed, Skipped, run, until
from .load import Load
from .shared import delete_namespace, new_namespace, new_release, other_machines


def recover_secondary(cluster: Cluster, load: Load) -> str:
    """the masters are gone, and the secondaries' claims differ; the lines of docs/operate/recovery.md recover the newest claim"""
    other_machines(cluster)
    new_release(cluster, load, "--values", PRODUCTION)
    cluster.await_settled()
    load.more()
    before = cluster.view()["clusterId"]
    cluster.kubectl("scale", SECONDARIES, "--replicas=2")  # so that the claims differ
    until("2 secondaries are left", 120, lambda: len(cluster.pods("secondary")) == len(cluster.view()["configuration"]["seats"]) == 2)
    load.more()
    cluster.kubectl("scale", MASTER, "--replicas=0")
    until("no master is left", 90, lambda: not cluster.pods("master"))
    cluster.kubectl("delete", "pod", LOAD_POD)
    load.begun = False
    cluster.kubectl("scale", SECONDARIES, "--replicas=3")

    def entries(pod: str) -> list[str]:
        return list(json.loads(cluster.replog(pod, "read", "--concern", "local", "--output", "json"))["messages"])

    claims = [until(f"secondary-{n} answers", 180, lambda: entries(f"replog-secondary-{n}")) for n in range(3)]
    newest = max(claims, key=len)
    if len(claims[2]) >= len(newest):
        raise Failed(f"the claims have {list(map(len, claims))} entries")
    report = cluster.paste("operate/recovery.md", "recover-report", 600, **{"n=0": "n=2"})
    chosen = re.search(r"The newest copy among the nodes that respond: secondary-([01])\n", report)
    if not chosen:
        raise Failed(f"the report:\n{report}")
    report = cluster.paste("operate/recovery.md", "recover-report", 600, **{"n=0": f"n={chosen[1]}"})
    if "which is this one" not in report or f"every entry above {len(newest)} " not in report:
        raise Failed(f"the report of the newest claim:\n{report}")
    cluster.paste("operate/recovery.md", "recover-secondary", 900, before=f"n={chosen[1]}\n")
    load.ensure()
    cluster.await_settled()
    for pod in cluster.pods("master") + cluster.pods("secondary"):
        until(f"{pod['metadata']['name']} has the claim's entries", 60, lambda: entries(pod["metadata"]["name"])[:len(newest)] == newest)
    if cluster.view()["clusterId"] != before:
        raise Failed("it is another cluster than before")
    return f"{len(newest)} entries of secondary-{chosen[1]}; {load.check()} answered appends afterwards"


def copied(cluster: Cluster, load: Load) -> str:
    """a backup tool's copy runs in another namespace without NetworkPolicies, first without the API and the record; the original is unchanged"""
    if not os.environ.get("E2E_S3_ENDPOINT"):
        raise Skipped("E2E_S3_ENDPOINT is not set")
    new_release(cluster, load, archives=True, networkPolicy__enabled="false", security__enabled="true",
                **{"extraEnv[0].name": "REPLOG_ARCHIVE_INTERVAL", "extraEnv[0].value": "1s"})
    cluster.await_settled(1, 2)
    load.check()
    copy = Cluster(argparse.Namespace(**{**vars(cluster.options), "namespace": f"{cluster.namespace}-copy"}))
    copy_load = Load(copy, load.image)
    new_namespace(copy, copy_load)
    cluster.paste("operate/kubernetes.md", "pause", seconds=180)
    answered = load.answered()
    cluster.kubectl("delete", "pod", LOAD_POD)
    load.begun = False
    copy_objects(cluster, copy, "pvc,secret,serviceaccount,role,service,deployment,statefulset")
    for claim in cluster.get("pvc")["items"]:
        copy_disk(cluster, copy, claim["metadata"]["name"], load.image)
    cluster.paste("operate/kubernetes.md", "resume", seconds=360)
    url = cluster.values["archive.url"]

    def state() -> tuple[int, int, str]:
        view = json.loads(cluster.replog(MASTER, "status", "--output", "json"))
        if view["mode"] != "READ_WRITE" or view["archive"].get("archivedSequence") != view["lastSequence"]:
            raise Failed(f"the original: {view}")
        return view["epoch"], view["lastSequence"], cluster.replog(MASTER, "archive", "list", url)

    before = until("the original has archived its log", 90, state)
    copy.kubectl("scale", SECONDARIES, "--replicas=2")
    copy.kubectl("scale", MASTER, "--replicas=1")  # it has no RoleBinding, so the API server tells it nothing
    copy_load.ensure()
    for has_api in (False, True):
        if has_api:
            copy_objects(cluster, copy, "rolebinding,configmap")
            copy.kubectl("delete", "pod", copy.master())
        copy.await_settled(1, 2)
        copy_load.more(20)
        status = until("a client accepts the name of the copy", 120, lambda: copy.replog(SECONDARIES, "status", "--url", f"https://replog.{copy.namespace}.svc:8080"))
        if f"the original is the StatefulSet {cluster.namespace}/replog-secondary" not in status or f".{cluster.namespace}.svc" in status:
            raise Failed(f"the copy's status:\n{status}")
        if (now := state()) != before:
            raise Failed(f"the original had {before}, and has {now}")
    log = copy_load.read(MASTER, 1)
    if not log or any(log[sequence - 1] != message for _, message, sequence in answered):
        raise Failed("the copy lacks entries of the original")
    count = copy_load.check()
    delete_namespace(copy)
    load.ensure()
    until("the original archives its new entries", 60, lambda: cluster.view()["archive"]["archivedSequence"] > before[1])
    return f"{count} answered appends in the copy"


def copy_objects(original: Cluster, copy: Cluster, kinds: str) -> None:
    """Creates the objects of these kinds in another namespace, as the restore of a backup tool does."""
    objects = [one for one in original.get(kinds)["items"] if one["metadata"]["name"] not in ("default", "kube-root-ca.crt", "replog-trust")]
    for one in objects:
        one["metadata"] = {key: one["metadata"][key] for key in ("name", "labels") if key in one["metadata"]}
        for key in ("volumeName", "clusterIPs") + ("clusterIP",) * (one.get("spec", {}).get("clusterIP") != "None"):
            one.get("spec", {}).pop(key, None)
        for subject in one.get("subjects", []):
            subject["namespace"] = copy.namespace
    copy.kubectl("create", "-f", "-", stdin=json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))


def copy_disk(original: Cluster, copy: Cluster, claim: str, image: str) -> None:
    """Copies the files of a claim that no node uses into the same claim of another namespace."""
    for cluster in (original, copy):
        cluster.start_pod("e2e-disk", image, ["sleep", "600"], {}, claim=claim)
    for cluster in (original, copy):
        cluster.kubectl("wait", "pod/e2e-disk", "--for=condition=Ready", "--timeout=120s", seconds=130)
    run("bash", "-euo", "pipefail", "-c", 'kubectl -n "$0" exec e2e-disk -- sh -c "cd /data && tar -c *" | kubectl -n "$1" exec -i e2e-disk -- tar -x -C /data',
        original.namespace, copy.namespace)
    for cluster in (original, copy):
        cluster.kubectl("delete", "pod", "e2e-disk", "--now")
