"""The part `machines`: machines are drained, cut off and lost."""

import json
import time
from collections.abc import Callable

from .cluster import MASTER, Cluster, Failed, Skipped, run, safe_node, until, workers
from .load import Load
from .shared import check_kept_files, compact, cordoned, nodes, other_machines


def rescue(cluster: Cluster, load: Load) -> str:
    """the machine of a single master dies; the command of docs/operate/recovery.md adds standbys, and keeps log and claim"""
    other_machines(cluster)
    load.ensure()
    machine = cluster.pods("master")[0]["spec"]["nodeName"]
    if machine == safe_node(cluster):
        raise Skipped("the master runs on the safe node")
    with cordoned(machine), cluster.broken("node", machine):  # the cordon saves the wait for NotReady
        cluster.paste("operate/recovery.md", "rescue")
        load.more(seconds=180)
        cluster.kubectl("rollout", "status", MASTER, "--timeout=180s", seconds=190)
    if "deletionTimestamp" in cluster.get("pvc", "replog-master")["metadata"]:
        raise Failed("the master's claim is being deleted")
    if len(workers()) == 3:
        until("status warns of a machine with two copies", 60, lambda: "holds 2 of 3 copies" in cluster.replog(MASTER, "status"))
    return f"{load.check()} answered appends"


def drain(cluster: Cluster, load: Load) -> str:
    """each machine in turn is drained under load"""
    other_machines(cluster)
    load.ensure()
    for machine in sorted({pod["spec"]["nodeName"] for pod in cluster.pods("master") + cluster.pods("secondary")}):
        with cordoned(machine):
            run("kubectl", "drain", machine, "--delete-emptydir-data", f"--pod-selector=e2e={cluster.namespace}",
                "--timeout=180s", seconds=190)
            load.more()
        cluster.await_settled()
    return f"{load.check()} answered appends"


def cut_link(cluster: Cluster, load: Load) -> str:
    """the machine of the active master and a secondary is cut off under load, and joined again"""
    return lose_active_machine(cluster, load, "link")


def lost_node(cluster: Cluster, load: Load) -> str:
    """the machine of the active master and a secondary loses its power under load; compaction goes on; it returns, and catches up"""
    remark = lose_active_machine(cluster, load, "node", compact_without_a_secondary)
    check_kept_files(cluster, load)
    return remark


def compact_without_a_secondary(cluster: Cluster, load: Load) -> None:
    if not cluster.view().get("compaction", {}).get("boundary"):
        raise Failed("the log is not compacted: run the step production first")
    compact(cluster, load)  # the machine stays down for longer than retention.absentAfter
    status = cluster.replog(cluster.active()[0], "status")
    if "left behind" not in status:
        raise Failed(f"status names no secondary as left behind:\n{status}")


def lose_active_machine(cluster: Cluster, load: Load, fault: str, meanwhile: Callable[[Cluster, Load], None] | None = None) -> str:
    machines = other_machines(cluster)
    load.ensure()

    def active_elsewhere() -> tuple[str, str] | None:
        pod, machine = cluster.active()
        if machine in machines:
            return pod, machine
        with cordoned(machine):
            cluster.kubectl("delete", "pod", pod)
            cluster.await_settled()
        return None

    pod, machine = until("the active master is not on the safe node", 300, active_elsewhere)
    with cluster.broken(fault, machine):
        cluster.await_event("MasterSilent", pod)
        until(f"the Service drops {pod}", 60, lambda: pod not in cluster.serving())
        until(f"the label leaves {pod}", 60, lambda: len(labelled := cluster.labelled_active()) == 1 and pod not in labelled)
        load.more(10)
        if meanwhile:
            meanwhile(cluster, load)
    cluster.await_settled()
    load.more()
    return f"{machine}; {load.check()} answered appends"


def no_leader(cluster: Cluster, load: Load) -> str:
    """two secondaries and the active master are gone: the Service still serves reads and status; then the log is intact"""
    other_machines(cluster)
    load.ensure()
    active = cluster.active()[0]
    with cordoned(*nodes()):
        cluster.kubectl("delete", "pod", "replog-secondary-0", "replog-secondary-1")
        cluster.kubectl("delete", "pod", active, "--now")
        until("no master leads", 60, lambda: "active" not in cluster.view())
        time.sleep(8)  # six failed probes would empty the Service
        until("the Service serves a read", 30, lambda: json.loads(cluster.fetch("/messages?limit=1"))["messages"])
    cluster.await_settled()
    load.more()
    return f"{load.check()} answered appends"
