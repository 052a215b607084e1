"""The part `platforms`: the chart under quotas, in a parent chart, without Helm, and over existing objects."""

import argparse
import contextlib
import json
import os
import pathlib
import shutil
import tempfile
import textwrap
import time
import unittest.mock
from collections.abc import Callable

from .basic import helm_test, readme
from .cluster import CHART, LOAD, LOAD_POD, RELEASE, SECONDARIES, Cluster, Failed, extract, printed, run, settings, until
from .load import Load
from .pods import lost_majority, tail
from .shared import delete_namespace, idle_container, new_namespace, other_machines, released_chart, using_helm4

GUIDE = "operate/kubernetes.md"
IDLE = {"image.repository": "absent", "image.tag": "absent", "image.pullPolicy": "Never"}  # pods that bind their claims, and start no node


def create(cluster: Cluster, kind: str, name: str, api: str = "v1", **content: object) -> None:
    cluster.kubectl("apply", "-f", "-", stdin=json.dumps({"apiVersion": api, "kind": kind, "metadata": {"name": name}, **content}))


def await_bound(cluster: Cluster, count: int) -> None:
    until(f"{count} claims are bound", 120, lambda: [claim["status"]["phase"] for claim in cluster.get("pvc")["items"]] == ["Bound"] * count)


def refusal(command: Callable[[], object], *expected: str) -> str:
    """Runs a command that must fail with these texts, and returns its output."""
    try:
        command()
    except Failed as failure:
        if all(text in str(failure) for text in expected):
            return str(failure)
        raise
    raise Failed(f"the command has succeeded, instead of failing with {expected}")


def same_objects(cluster: Cluster, load: Load) -> str:
    """Helm 3 and 4 upgrade the released chart with its default and production values: no object is renamed, and no claim changes"""
    other_machines(cluster)

    def objects() -> dict[str, object]:
        found = cluster.get("deployment,statefulset,service,pvc,pdb,networkpolicy,serviceaccount,role,rolebinding,secret")["items"]
        return {f"{one['kind']}/{one['metadata']['name']}": (
            one["metadata"]["uid"], one["spec"] if one["kind"] == "PersistentVolumeClaim" else one.get("spec", {}).get("volumeClaimTemplates"))
            for one in found if one.get("type") != "helm.sh/release.v1"}

    with tempfile.TemporaryDirectory() as directory:
        chart = released_chart(directory)
        for helm, file in ((contextlib.nullcontext, "values.yaml"), (using_helm4, "values-production.yaml")):
            with helm():
                new_namespace(cluster, load)
                values = ("--values", f"{chart}/{file}", *settings(IDLE))
                cluster.helm("install", chart, *values)
                await_bound(cluster, 3)
                before = objects()
                for given in (("--reuse-values",), ("--reset-values", *values)):
                    cluster.helm("upgrade", str(CHART), *given)
                    if (after := objects()) != before:
                        raise Failed(f"{file}, {given[0]}: {before} became {after}")
    return f"{len(before)} objects"


def wrong_claims(cluster: Cluster, load: Load) -> None:
    """the chart's refusals lead out of a misspelled class, in an upgrade and in a new installation, and out of a rollback after the disks grew"""
    def correct(verb: str, name: str) -> None:
        said = refusal(lambda: cluster.install(verb, persistence__storageClassName=name),
                       'data-replog-secondary-0 (class "standrd"', 'replog-master (class "standrd"')
        run("bash", "-euc", extract(r"run `(.*?)`", said))
        cluster.install(verb)
        await_bound(cluster, 2)

    default = next(one for one in cluster.get("storageclass")["items"]
                   if one["metadata"].get("annotations", {}).get("storageclass.kubernetes.io/is-default-class") == "true")
    growing = f"{cluster.namespace}-growing"
    create(cluster, "StorageClass", growing, "storage.k8s.io/v1", provisioner=default["provisioner"], parameters=default.get("parameters"),
           volumeBindingMode="WaitForFirstConsumer", allowVolumeExpansion=True)
    try:
        for verb, name in (("install", ""), ("upgrade", growing)):
            new_namespace(cluster, load)
            cluster.values = {**IDLE, "secondaries.replicaCount": "1"}
            cluster.install(persistence__storageClassName="standrd")
            until("both claims exist", 60, lambda: len(cluster.get("pvc")["items"]) == 2)
            if verb == "install":
                cluster.helm("uninstall", "--wait")
            correct(verb, name)
        refusal(lambda: cluster.install("upgrade", persistence__size="2Gi"), "Change the disks")
        cluster.paste(GUIDE, "grow-claims")
        cluster.paste(GUIDE, "grow-release")
        refusal(lambda: cluster.helm("rollback"), "replog-secondary")
        refusal(lambda: cluster.install("upgrade", persistence__size="1Gi"), "add --set persistence.size=2Gi")
        cluster.helm("upgrade", str(CHART), "--reuse-values", "--set", "persistence.size=2Gi")
    finally:
        cluster.kubectl("delete", "storageclass", growing)


def quota(cluster: Cluster, load: Load) -> str:
    """the production guide under a ResourceQuota and a LimitRange: the log outgrows the limit; helm test, Helm 4 after kubectl scale, and a pause work"""
    other_machines(cluster)
    limit_mib = 10

    def masters() -> dict[str, str]:
        return {pod["metadata"]["name"]: pod["status"]["phase"] for pod in cluster.pods("master")}

    with using_helm4(), unittest.mock.patch.dict(cluster.client_limits, cpu="1"), tempfile.NamedTemporaryFile("w") as values:
        new_namespace(cluster, load)
        # the guide's table, and two clients
        create(cluster, "ResourceQuota", "e2e", spec={"hard": {
            "requests.cpu": "800m", "limits.cpu": "16", "requests.memory": "1920Mi", "limits.memory": "6912Mi", "persistentvolumeclaims": "6"}})
        create(cluster, "LimitRange", "e2e", spec={"limits": [{"type": "Container", "default": {"ephemeral-storage": f"{limit_mib}Mi"}}]})
        print(printed(GUIDE, "yaml quota"), file=values, flush=True)
        further = " ".join(["-f", values.name, *settings(cluster.given)])
        cluster.paste(GUIDE, "production", 600, **{"image.repository=REGISTRY/replog,": "", "--create-namespace": further})
        cluster.address, cluster.has_tokens = f"{RELEASE}:8080", True
        cluster.start_pod(LOAD_POD, load.image, ["sleep", "infinity"], {"TOKEN": "client-token"})  # only for single requests
        cluster.await_settled()
        before = masters()
        for _ in range(3):
            cluster.kubectl("exec", LOAD_POD, "--", "bash", "-c", LOAD, "load", "garbage", cluster.address)
        grown = time.monotonic()
        cluster.send("POST", "/messages", {"message": "beyond the limit"}, 201)
        cluster.start_pod("e2e-control", load.image, ["sh", "-c", "head -c 15000000 /dev/zero >/tmp/log; exec sleep 900"], {})

        helm_test(cluster, load)
        cluster.kubectl("scale", SECONDARIES, "--replicas=2")
        cluster.helm("upgrade", str(CHART), "--reuse-values", seconds=300)
        cluster.kubectl("get", "events", "--field-selector", "involvedObject.name=replog-scale,reason=Started", "-o", "jsonpath={.items[0]}")
        cluster.await_settled()

        until("the same bytes in an emptyDir get a pod evicted", 180, lambda: cluster.get("pod", "e2e-control")["status"].get("reason") == "Evicted")
        time.sleep(max(0, grown + 150 - time.monotonic()))  # a kubelet measures each volume at least every two minutes
        sizes = [int(cluster.kubectl("exec", pod, "--", "du", "-sm", "/data").split()[0]) for pod in before]
        if masters() != before or min(sizes) <= limit_mib:
            raise Failed(f"the masters {before} had {sizes} MiB, and are now {masters()}")

        cluster.paste(GUIDE, "pause", seconds=300)
        await_bound(cluster, 3)  # the masters' claims have ended with their pods
        cluster.paste(GUIDE, "resume", seconds=360)
        cluster.await_settled()
    until("the new masters have the log", 60, lambda: "beyond the limit" in cluster.fetch("/messages"))
    return f"{min(sizes)} MiB under a limit of {limit_mib}"


def subchart(cluster: Cluster, load: Load) -> None:
    """a parent chart turns replog on by a condition, with sidecars: the manual's exec, logs and recovery work, and its deletion spares the parent"""
    new_namespace(cluster, load)
    beside = idle_container(load)
    first = [{**beside, "name": "first", "command": ["true"]}]
    values = {"global": {"imagePullSecrets": ["parent"]}, "replog": {
        "master": {"sidecars": [beside], "initContainers": first}, "secondaries": {"initContainers": first}, "security": {"allowAnonymous": True}}}
    claim = {"apiVersion": "v1", "kind": "PersistentVolumeClaim",
             "metadata": {"name": "parent", "labels": {"app.kubernetes.io/name": "parent", "app.kubernetes.io/instance": RELEASE}},
             "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}
    with tempfile.TemporaryDirectory() as directory:
        parent = pathlib.Path(directory)
        shutil.copytree(CHART, parent / "charts" / "replog")
        (parent / "templates").mkdir()
        (parent / "templates" / "claim.yaml").write_text(json.dumps(claim))
        (parent / "Chart.yaml").write_text("apiVersion: v2\nname: parent\nversion: 1.0.0\n" + printed(GUIDE, "yaml subchart"))
        (parent / "values.yaml").write_text(json.dumps(values))
        example = "replog:\n" + textwrap.indent(printed(GUIDE, "yaml sidecars").replace("REGISTRY/replog:0.14.0", load.image), "  ")

        def switch(enabled: str) -> None:
            given = {f"replog.{name}": value for name, value in {**cluster.given, "enabled": enabled}.items()}
            cluster.helm("upgrade", directory, "--install", "--values", "-", *settings(given), stdin=example)

        switch("false")
        if made := cluster.kubectl("get", "all,pvc,secret", "-l", "app.kubernetes.io/name=replog", "-o", "name"):
            raise Failed(f"the condition is false, but the release has {made}")
        switch("true")
        cluster.await_whole(seconds=300)
        cluster.get("configmap", "replog-contact")
        for pod in cluster.pods("master") + cluster.pods("secondary"):
            if len(pod["spec"]["containers"]) != 2 or pod["spec"]["imagePullSecrets"] != [{"name": "parent"}]:
                raise Failed(f"no sidecar, or no pull secret: {pod['spec']}")
            if "opened /data" not in cluster.kubectl("logs", pod["metadata"]["name"]):
                raise Failed(f"kubectl logs {pod['metadata']['name']} does not show the node's output")
        readme(cluster, load, ready="2/2")
        tail(cluster, load)
        lost_majority(cluster, load)
        cluster.kubectl("delete", "pod", LOAD_POD)
        load.begun = False
        switch("false")
    cluster.paste(GUIDE, "delete-log")
    if (left := cluster.kubectl("get", "pvc", "-o", "name").split()) != ["persistentvolumeclaim/parent"]:
        raise Failed(f"these claims are left: {left}")


def applied(cluster: Cluster, load: Load) -> str:
    """helm template --skip-tests | kubectl apply --server-side, with digits as namespace and release: a second apply changes nothing"""
    delete_namespace(cluster)
    load.begun = False
    digits = Cluster(argparse.Namespace(**{**vars(cluster.options), "namespace": "20270101"}))
    new_namespace(digits, load)
    token = os.urandom(20).hex()
    create(digits, "Secret", "123", stringData={"tokens": f"admin operate {token}", "client-token": token, "cluster-secret": os.urandom(24).hex()})
    values = {**cluster.given, "secondaries.replicaCount": "1", "master.persistence.enabled": "false", "master.ephemeralVolume.enabled": "true",
              "compaction.enabled": "true", "erase.schedule": "@yearly", "service.type": "LoadBalancer", "service.nodePort": "30109",
              "service.loadBalancerSourceRanges[0]": "203.0.113.0/24"}
    name = "replog-2027"

    def apply() -> dict[str, object]:
        """Returns all that a manager can write, and the times of its writes."""
        text = run("helm", "template", "2027", str(CHART), "--namespace", digits.namespace, "--skip-tests",
                   "--set-string", "auth.existingSecret=123", *settings(values))
        objects = json.loads(digits.kubectl("apply", "--server-side", "--show-managed-fields", "-f", "-", "-o", "json", stdin=text))["items"]
        for one in objects:
            one.pop("status", None)
            del one["metadata"]["resourceVersion"]  # also counts the changes of the status
            one["metadata"].setdefault("annotations", {}).pop("deployment.kubernetes.io/revision", None)
            one["metadata"]["managedFields"] = [entry for entry in one["metadata"]["managedFields"] if entry["manager"] == "kubectl"]
        return {f"{one['kind']}/{one['metadata']['name']}": one for one in objects}

    try:
        first = apply()
        for workload in (f"deployment/{name}-master", f"statefulset/{name}-secondary"):
            digits.kubectl("rollout", "status", workload, "--timeout=300s", seconds=310)
        digits.replog(f"{name}-secondary-0", "append", "hello", "--url", f"https://{name}.{digits.namespace}.svc:8080")
        if (log := digits.replog(f"deployment/{name}-master", "read")) != "hello\n":
            raise Failed(f"the log has {log!r}")
        if changed := {key: (first.get(key), now) for key, now in apply().items() if now != first.get(key)}:
            raise Failed(f"the second apply has changed {changed}")
        if digits.get("service", name)["spec"]["ports"][0]["nodePort"] != 30109:
            raise Failed("the Service has another nodePort")
    except Failed:
        digits.diagnose(pathlib.Path(tempfile.mkdtemp(prefix="replog-e2e-")))
        raise
    delete_namespace(digits)
    return f"{len(first)} objects"
