"""The parts `commands` and `commands-production`: routine commands of kubectl and Helm."""

from .cluster import MASTER, PRODUCTION, ROOT, SECONDARIES, Cluster, Failed, run
from .load import Load
from .shared import new_release, other_machines, using_helm4


def helm4(cluster: Cluster, load: Load) -> str:
    """with Helm 4, an autoscaler and whenScaled=Delete, `paused` keeps every claim after kubectl scale, and resumes with as many secondaries"""
    other_machines(cluster)
    with using_helm4():
        new_release(cluster, load, "--values", PRODUCTION, secondaries__autoscaling__enabled="true", persistence__retention__whenScaled="Delete")
        cluster.await_settled(2, 2)  # until the second secondary votes, every majority needs the founder's disk
        cluster.kubectl("scale", SECONDARIES, "--replicas=3")
        cluster.kubectl("scale", MASTER, "--replicas=1")
        cluster.await_settled(1, 3)
        claims = {claim["metadata"]["uid"] for claim in cluster.get("pvc")["items"]}
        cluster.paste("operate/kubernetes.md", "pause", seconds=300)
        cluster.paste("operate/kubernetes.md", "resume", seconds=360)
        cluster.await_settled(2, 3)
        if claims != {claim["metadata"]["uid"] for claim in cluster.get("pvc")["items"] if "deletionTimestamp" not in claim["metadata"]}:
            raise Failed("the pause has deleted a claim")
        cluster.get("hpa", "replog-secondary")
    load.more()
    return f"{load.check()} answered appends"


def commands(cluster: Cluster, load: Load) -> str:
    """e2e/random-commands gives 20 commands under load, with the default values"""
    new_release(cluster, load)
    return operate(cluster, load, 1, 2)


def commands_production(cluster: Cluster, load: Load) -> str:
    """e2e/random-commands gives 20 commands under load, with the production values"""
    other_machines(cluster)
    new_release(cluster, load, "--values", PRODUCTION)
    return operate(cluster, load, 2, 3)


def operate(cluster: Cluster, load: Load, masters: int, secondaries: int) -> str:
    cluster.await_settled(masters, secondaries)
    load.add_streams()
    print(run(str(ROOT / "e2e" / "random-commands"), cluster.namespace, "20", str(cluster.options.seed), seconds=2400).rstrip())
    cluster.await_settled(masters, secondaries)
    load.more()
    return f"seed {cluster.options.seed}; {load.check()} answered appends"
