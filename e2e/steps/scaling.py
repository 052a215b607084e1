"""The part `scaling`: autoscalers add standbys for clients, and leave the quorum alone."""

import json
import tempfile
import time

from .clients import busy_readers, libraries, node_port
from .cluster import CHART, LOAD_POD, MASTER, RELEASE, Broken, Cluster, Failed, Skipped, extract, image_values, run, settings, until, workers
from .load import Load
from .shared import cordoned, new_namespace, other_machines, released_chart

PAGE = "operate/scaling.md"
AUTOSCALERS = ("replog-master", "replog-secondary")


def change(cluster: Cluster, values: dict[str, str]) -> None:
    cluster.helm("upgrade", str(CHART), "--reuse-values", *settings(values))


def replicas(cluster: Cluster) -> int:
    return int(cluster.get(MASTER)["spec"]["replicas"])


def leadership(cluster: Cluster) -> tuple[str, int, object]:
    """The active master, its epoch and the configuration."""
    view = until("a master leads", 30, lambda: (seen := cluster.view())["role"] == "MASTER" and seen)
    return view["node"], view["epoch"], view["configuration"]


def usage(cluster: Cluster, autoscaler: str) -> int:
    """The thousandths of a processor that the autoscaler has last seen, for the average pod."""
    def seen() -> str:
        metrics = cluster.get("hpa", autoscaler)["status"].get("currentMetrics") or [{}]
        return str(metrics[0]["resource"]["current"]["averageValue"])

    quantity = until(f"the autoscaler {autoscaler} has metrics", 120, seen)
    return int(quantity[:-1]) if quantity.endswith("m") else int(quantity) * 1000


def forget_the_load(cluster: Cluster) -> None:
    """Shortens the ten calm minutes before a scale-down, until the next upgrade."""
    cluster.kubectl("patch", "hpa", "replog-master", "-p", '{"spec":{"behavior":{"scaleDown":{"stabilizationWindowSeconds":15}}}}')


def full_machines(cluster: Cluster, load: Load) -> str:
    """the last release runs a master on every machine, with the production values; an upgrade with --reuse-values replaces them under load"""
    other_machines(cluster)
    new_namespace(cluster, load)
    masters = len(workers())
    # the clients of this machine come through a node port, which no certificate names
    values = {**cluster.given, **cluster.released_image, "master.replicaCount": str(masters), "podLabels.e2e": cluster.namespace,
              "security.enabled": "false", "security.allowAnonymous": "true", "service.type": "NodePort", "service.externalTrafficPolicy": "Cluster"}
    with tempfile.TemporaryDirectory() as directory:
        chart = released_chart(directory)
        cluster.helm("install", chart, "--values", f"{chart}/values-production.yaml", *settings(values))
    cluster.await_settled(masters)
    load.ensure()
    change(cluster, {**image_values(load.image), "master.podAnnotations.round": "second"})
    cluster.await_settled(masters)
    load.more()
    return f"{masters} masters on {masters} machines"


def autoscalers(cluster: Cluster, load: Load) -> None:
    """the manual turns both autoscalers on; more masters than machines run; an upgrade keeps their number; a scale-down spares the active one"""
    load.ensure()
    masters = len(workers()) + 1
    cluster.paste(PAGE, "autoscale-masters")
    cluster.paste(PAGE, "autoscale-secondaries")
    cluster.await_settled(masters - 1)
    cluster.paste(PAGE, "standbys", 360, **{"replicaCount=4": f"replicaCount={masters}"})
    cluster.await_settled(masters)
    before = leadership(cluster)
    change(cluster, {"master.replicaCount": "2"})
    # the autoscaler may remove a master at once, because only its minimum has asked for so many
    if f"  replicas: {masters}\n  progressDeadlineSeconds" not in run("helm", "get", "manifest", RELEASE, "--namespace", cluster.namespace):
        raise Failed(f"the upgrade has not kept the {masters} masters")
    costs = {pod["metadata"]["name"]: int(pod["metadata"]["annotations"].get("controller.kubernetes.io/pod-deletion-cost", 0))
             for pod in cluster.pods("master")}
    if [name for name, cost in costs.items() if cost] != [before[0]]:
        raise Failed(f"{before[0]} leads, and the costs are {costs}")
    cluster.kubectl("scale", MASTER, "--replicas=2")
    cluster.await_settled()
    if leadership(cluster) != before:
        raise Failed(f"{before} became {leadership(cluster)}")
    if len({pod["spec"]["nodeName"] for pod in cluster.pods("master")}) != 2:
        raise Failed("the last two masters share a machine")


def appends_alone(cluster: Cluster, load: Load) -> str:
    """200 appends a second, for longer than the autoscalers wait, leave both at their minimum"""
    load.ensure()
    for name in AUTOSCALERS:
        usage(cluster, name)
    report = json.loads(cluster.kubectl("exec", LOAD_POD, "--", "replog", "bench", "--url", f"http://{cluster.address}", "--rate", "200",
                                        "--duration", "165", "-w", "majority", "--output", "json", seconds=240))
    if report["appendsPerSecond"] < 195:
        raise Failed(f"the load was too light: {report}")
    used = [usage(cluster, name) for name in AUTOSCALERS]
    wanted = [cluster.get("hpa", name)["status"]["desiredReplicas"] for name in AUTOSCALERS]
    if wanted != [2, 3] or max(used) >= 600:
        raise Failed(f"the autoscalers want {wanted} pods, and see {used} thousandths of a processor")
    print(cluster.paste(PAGE, "watch"), end="")
    return f"{report['appendsPerSecond']:.0f} appends/s: {used[0]}m for a master, {used[1]}m for a secondary"


def readers(cluster: Cluster, load: Load) -> str:
    """readers make the autoscaler add a standby, which gets its share of them, and goes after them; the three libraries notice nothing"""
    load.ensure()
    address, count, path = node_port(cluster), 60, f"/v1/stream/hot-{time.time_ns()}"
    cluster.send("PUT", path, {"text": "Hi"}, 201)
    before, old = leadership(cluster), cluster.serving()
    with libraries(address) as check_libraries:
        time.sleep(45)  # until the metrics show only these clients
        # a small machine can exceed this target, and two masters stay below it without the readers
        target = usage(cluster, "replog-master") * 3 // 2
        change(cluster, {"master.autoscaling.targetCPU": f"{target}m", "master.autoscaling.maxReplicas": "3"})
        with busy_readers(address, count, path) as nodes:
            begun = time.monotonic()
            (new,) = until(f"a standby joins, above {target}m", 360, lambda: cluster.serving() - old)
            joined = time.monotonic()
            until(f"{new} has half of an even share", 180, lambda: nodes.count(new) >= count / 3 / 2)
            shared = time.monotonic()
            change(cluster, {})
            if replicas(cluster) != 3:
                raise Broken(f"the upgrade has left {replicas(cluster)} of 3 masters")
        forget_the_load(cluster)
        until("the standby goes", 360, lambda: len(cluster.pods("master")) == 2)
        appends = check_libraries()
    if leadership(cluster) != before:
        raise Failed(f"{before} became {leadership(cluster)}")
    change(cluster, {"master.autoscaling.targetCPU": "600m", "master.autoscaling.maxReplicas": "6"})
    return f"above {target}m: a standby after {joined - begun:.0f} s, its share {shared - joined:.0f} s later; {appends} appends of libraries"


def fewer_machines(cluster: Cluster, load: Load) -> str:
    """masters share machines while one is dead, and while it is drained; the dead one's secondary leaves the Service for reads at once"""
    load.ensure()
    masters = len(workers())
    change(cluster, {"master.replicaCount": str(masters)})
    cluster.await_settled(masters)
    places = {pod["metadata"]["name"]: pod["spec"]["nodeName"] for pod in cluster.pods("master")}
    if len(set(places.values())) != masters:
        raise Failed(f"the masters do not spread over the machines: {places}")
    machine = next(one for one in other_machines(cluster) if one != places[leadership(cluster)[0]])
    secondary = next((pod["metadata"]["name"] for pod in cluster.pods("secondary") if pod["spec"]["nodeName"] == machine), None)
    if not secondary:
        raise Skipped(f"{machine} has no secondary")
    until(f"{secondary} serves reads", 60, lambda: secondary in cluster.serving("replog-read"))
    dead = {name for name, place in places.items() if place == machine}
    with cluster.broken("node", machine):
        begun = time.monotonic()
        until(f"the Service for reads drops {secondary}", 20, lambda: secondary not in cluster.serving("replog-read"))
        took = time.monotonic() - begun
        cluster.await_event("SecondarySilent", secondary)
        until(f"Kubernetes gives {machine} up", 120, lambda: cluster.get("node", machine)["spec"].get("taints"))
        change(cluster, {"master.replicaCount": str(masters + 1)})
        until(f"{masters} masters serve without {machine}", 180, lambda: len(cluster.serving() - dead) >= masters)
    cluster.await_settled(masters + 1)
    until(f"{secondary} serves reads again", 60, lambda: secondary in cluster.serving("replog-read"))
    change(cluster, {"master.replicaCount": str(masters)})
    cluster.kubectl("scale", MASTER, f"--replicas={masters}")
    cluster.await_settled(masters)
    machine = next(pod["spec"]["nodeName"] for pod in cluster.pods("master") if pod["spec"]["nodeName"] in other_machines(cluster))
    with cordoned(machine):
        run("kubectl", "drain", machine, "--delete-emptydir-data", f"--pod-selector=e2e={cluster.namespace}", "--timeout=180s", seconds=190)
        until(f"{masters} masters serve", 180, lambda: len(cluster.serving()) == masters)
    cluster.await_settled(masters)
    return f"{secondary} left the Service {took:.0f} s after its machine"


def stopped(cluster: Cluster, load: Load) -> str:
    """the manual's pause, resume and recovery work beside both autoscalers"""
    def check_autoscalers(expected: tuple[str, ...]) -> None:
        if (found := tuple(one["metadata"]["name"] for one in cluster.get("hpa")["items"])) != expected:
            raise Failed(f"the autoscalers are {found}, instead of {expected}")

    def report(secondary: str) -> str:
        return cluster.paste("operate/recovery.md", "recover-report", 600, **{"n=0": f"n={secondary}"})

    load.ensure()
    change(cluster, {"master.replicaCount": "2"})
    cluster.paste("operate/kubernetes.md", "pause", seconds=180)
    check_autoscalers(())
    cluster.paste("operate/kubernetes.md", "resume", seconds=360)
    cluster.await_settled()
    check_autoscalers(AUTOSCALERS)
    load.more()
    chosen, said = "0", report("0")
    check_autoscalers(())
    if "which is this one" not in said:
        chosen = extract(r"The newest copy among the nodes that respond: secondary-(\d)", said)
        report(chosen)
    cluster.paste("operate/recovery.md", "recover-secondary", 900, before=f"n={chosen}\n")
    cluster.await_settled()
    check_autoscalers(AUTOSCALERS)
    load.more()
    return f"{load.check()} answered appends"
