"""The part `pods`: a release with the default values loses pods, claims and the API server, and gets new secrets."""

import base64
import json
import os
import re
import socket
import subprocess
import tempfile
import time

from .basic import helm_test
from .cluster import CHART, LOAD_POD, MASTER, OURS, SECONDARIES, Cluster, Failed, extract, run, until
from .load import Load


def tail(cluster: Cluster, load: Load) -> None:
    """a replog tail in the master's container ends when its kubectl is killed"""
    def running() -> bool:
        return "replog.jar tail" in cluster.kubectl(
            "exec", MASTER, "--", "sh", "-c", "cat /proc/[0-9]*/cmdline 2>/dev/null | tr '\\0' ' '")

    command = ("kubectl", "--namespace", cluster.namespace, "exec", "-i", MASTER, "--", "replog", "tail")
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as reader:
        assert reader.stdout
        first = reader.stdout.readline()
        was_there = running()
        reader.kill()
    if not first or not was_there:
        raise Failed(f"the tail printed {first!r}; running: {was_there}")
    until("the tail has ended", 30, lambda: not running())


def master_pod(cluster: Cluster, load: Load) -> None:
    """the master's pod is deleted under load"""
    load.ensure()
    cluster.kubectl("delete", "pod", cluster.master())
    load.more(seconds=120)
    cluster.await_whole()


def secondary_pod(cluster: Cluster, load: Load) -> str:
    """a secondary's pod is deleted under load; it goes on from what it has on its disk"""
    load.ensure()
    load.more()
    cluster.kubectl("delete", "pod", "replog-secondary-0")
    cluster.kubectl("wait", "--for=create", "pod/replog-secondary-0", "--timeout=30s")
    cluster.kubectl("wait", "--for=condition=Ready", "pod/replog-secondary-0", "--timeout=90s")
    log = cluster.kubectl("logs", "replog-secondary-0")
    opened = re.search(r"opened /data.* lastSequence=(\d+)", log)
    if not opened or int(opened.group(1)) == 0 or "formatted" in log:
        raise Failed(f"it began a new log:\n{log}")
    load.more()
    cluster.await_whole()
    return f"went on from {opened.group(1)}"


def lost_claim(cluster: Cluster, load: Load) -> None:
    """a secondary's claim is lost with its pod under load; it is fed from the first entry and votes again"""
    load.ensure()
    cluster.lose_claim("replog-secondary-0")
    cluster.kubectl("wait", "--for=create", "pod/replog-secondary-0", "--timeout=60s")
    load.more()
    cluster.await_whole()


def lost_majority(cluster: Cluster, load: Load) -> None:
    """all claims of the secondaries are lost; the lines of docs/operate/recovery.md recover the log from the master's claim"""
    load.ensure()
    load.more()
    before = cluster.view()["clusterId"]
    for pod in [p["metadata"]["name"] for p in cluster.pods("secondary")]:
        cluster.lose_claim(pod)
    until("the log is read-only", 60, lambda: cluster.view()["mode"] == "READ_ONLY")
    cluster.await_event("QuorumLost", "master-0")
    seen = cluster.paste("operate/recovery.md", "recover", seconds=240)
    if "May be lost" not in seen or "Recovered" not in seen:
        raise Failed(f"the log was not recovered:\n{seen}")
    load.more(seconds=120)
    cluster.await_whole()
    if cluster.view()["clusterId"] != before:
        raise Failed("it is another cluster than before")


def rotate_secret(cluster: Cluster, load: Load) -> None:
    """the three edits of docs/operate/security.md replace the nodes' secret; no append fails, and the master keeps its epoch"""
    load.ensure()
    cluster.await_settled(1, 2)
    load.more(5)
    secret = "secret/replog-security"
    old, new = base64.b64decode(cluster.get(secret)["data"]["cluster-secret"]).decode(), os.urandom(24).hex()
    pods = [pod["metadata"]["name"] for pod in cluster.pods("master") + cluster.pods("secondary")]
    epoch, first = cluster.view()["epoch"], len(load.requests())

    def reloads(pod: str) -> int:
        return len(re.findall(r"reloaded file=.*cluster-secret", cluster.kubectl("logs", pod)))

    for lines in ([old, new], [new, old], [new]):
        before = {pod: reloads(pod) for pod in pods}
        cluster.kubectl("patch", secret, "-p", json.dumps({"stringData": {"cluster-secret": "\n".join(lines)}}))
        # the kubelet updates the volumes of a changed pod at once, and those of other pods after about a minute
        for group in (pods[:1], pods[1:]):
            cluster.kubectl("annotate", "--overwrite", "pod", *group, f"{OURS}={time.time()}")
            until(f"{group} have reloaded the secret", 150, lambda: all(reloads(pod) > before[pod] for pod in group))
            load.more(5)
    cluster.append("with the new secret", "all")
    failed = sum(sequence is None for _, _, sequence in load.requests()[first:])
    if failed or cluster.view()["epoch"] != epoch:
        raise Failed(f"{failed} appends failed; the epoch was {epoch} and is {cluster.view()['epoch']}")


def api_down(cluster: Cluster, load: Load) -> str:
    """the Kubernetes API is down for 30 s under load: nothing changes"""
    load.ensure()
    with cluster.broken("api"):
        begun = time.time()
        time.sleep(30)
        ended = time.time()
    until("the API answers again", 60, lambda: cluster.kubectl("get", "pods"))
    count, pauses, _ = load.between(begun, ended)
    pause = max(pauses)
    if count < 30 or pause > 5:
        raise Failed(f"{count} appends were answered meanwhile, the longest pause was {pause:.1f} s")
    until("the master hears from the API again", 60, lambda: cluster.view()["discovery"]["status"] == "UP")
    if "the Kubernetes API does not respond" not in cluster.kubectl("logs", MASTER):
        raise Failed("the master's log does not say that the API was away")
    load.more()
    cluster.await_whole()
    return f"{count} appends answered meanwhile"


def chaos(cluster: Cluster, load: Load) -> None:
    """k8s/chaos for a minute under load: pods and claims are lost at random"""
    load.ensure()
    print(run(str(CHART.parent.parent / "k8s" / "chaos"), cluster.namespace, "1", seconds=400).rstrip())
    load.more()
    cluster.await_whole()


def reinstall(cluster: Cluster, load: Load) -> None:
    """helm uninstall, then install over the claims that were kept: the log goes on"""
    before = cluster.view()["clusterId"]
    load.has_service = False
    cluster.helm("uninstall", "--wait", "--timeout=120s", seconds=130)
    until("no pod is left", 90, lambda: not cluster.pods("secondary") + cluster.pods("master"))
    cluster.install()
    cluster.await_whole(seconds=120)
    cluster.append("after the reinstall", "all")
    if cluster.view()["clusterId"] != before:
        raise Failed("it is another cluster than before")


def secure(cluster: Cluster, load: Load) -> None:
    """security.enabled: helm test holds, the notes, the tokens for applications and the ConfigMap let clients in, and nobody else gets in"""
    cluster.kubectl("delete", "pod", LOAD_POD, "--ignore-not-found")  # the load uses HTTP without TLS
    notes = cluster.install("upgrade", security__enabled="true")
    for workload in (SECONDARIES, MASTER):
        cluster.kubectl("rollout", "status", workload, "--timeout=240s", seconds=250)
    until("the old master is gone", 90, lambda: len(cluster.pods("master")) == 1)
    helm_test(cluster, load)
    lines = extract(r"(?ms)^Append and read, from this machine:\n\n(.*?)^\S", notes)
    with socket.socket() as free:
        free.bind(("127.0.0.1", 0))
        port = str(free.getsockname()[1])
    here = lines.replace("localhost:8080", f"localhost:{port}").replace(" 8080:", f" {port}:")
    with tempfile.TemporaryDirectory() as directory:
        seen = run("bash", "-euc", f"cd {directory}; trap 'kill $(jobs -p) 2>/dev/null' EXIT\n{here}"
                   f"\ncurl -sS --cacert ca.pem https://localhost:{port}/messages\n", seconds=60)
    for expected in ('"satisfied":true', '"hello"', '[{"text":"Hi"}]', "unauthenticated"):
        if expected not in seen:
            raise Failed(f"{expected!r} is not in what the lines print:\n{here}\n{seen}")
    script = ('export REPLOG_URL=https://replog:8080 REPLOG_TLS_CA_FILE=/trust/ca.crt; REPLOG_TOKEN=$APPEND replog append from-a-pod'
              ' && export REPLOG_TOKEN=$READ && replog read | grep -x from-a-pod && ! replog append forbidden')
    cluster.start_pod("e2e-application", load.image, ["sh", "-c", script], {"APPEND": "append-token", "READ": "read-token"}, mounts_trust=True)
    if "READ_WRITE" not in cluster.replog(MASTER, "status"):
        raise Failed("a command beside the node does not get in")
    phase = until("the application has ended", 90, lambda: {cluster.get("pod", "e2e-application")["status"]["phase"]} & {"Succeeded", "Failed"})
    if phase != {"Succeeded"}:
        raise Failed(f"a pod with the generated tokens and the published authority:\n{cluster.kubectl('logs', 'e2e-application')}")
    secret = "secret/replog-security"
    cluster.kubectl("patch", secret, "-p", '{"stringData": {"client-token": "replaced"}}')
    cluster.helm("rollback")
    if cluster.get(secret)["data"]["client-token"] != base64.b64encode(b"replaced").decode():
        raise Failed("helm rollback brought a replaced token back")
