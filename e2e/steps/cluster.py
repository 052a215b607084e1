"""The release under test, and the commands that reach it."""

import argparse
import contextlib
import json
import os
import pathlib
import re
import subprocess
import textwrap
import time
import urllib.error
import urllib.request
from collections.abc import Callable, Iterator
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[2]
CHART = ROOT / "helm" / "replog"
PRODUCTION = str(CHART / "values-production.yaml")
RELEASE = "replog"
MASTER, SECONDARIES = "deployment/replog-master", "statefulset/replog-secondary"
LOAD_POD = "e2e-load"
OURS = "replog.io/e2e"  # the label of a namespace that may be deleted
LOAD = (ROOT / "e2e" / "load.bash").read_text()
Json = Any


class Failed(Exception):
    """A step failed. The message contains the expectation."""


class Broken(Failed):
    """A violation that no later state can repair; until() stops waiting."""


class Skipped(Exception):
    """A step cannot run on this cluster. The message contains the reason."""


def run(*command: str, seconds: float = 120, stdin: str | None = None, check: bool = True) -> str:
    """Runs a command with a time limit and returns its standard output."""
    try:
        done = subprocess.run(command, input=stdin, capture_output=True, text=True, timeout=seconds)
    except subprocess.TimeoutExpired:
        raise Failed(f"still running after {seconds} s: {' '.join(command)}") from None
    if check and done.returncode != 0:
        raise Failed(f"{' '.join(command)}: exit code {done.returncode}\n{done.stdout}{done.stderr}")
    return done.stdout


def until[T](what: str, seconds: float, holds: Callable[[], T | None]) -> T:
    """Calls holds() until its result is true, and returns the result. Retries after errors except Broken."""
    end = time.monotonic() + seconds
    last: object = None
    while (begun := time.monotonic()) < end:
        try:
            last = result = holds()
            if result:
                return result
        except Broken:
            raise
        except (Failed, OSError, ValueError, KeyError) as e:
            last = e
        time.sleep(min(max(0.5, time.monotonic() - begun), 2))  # a costly check leaves processor time to the pods
    raise Failed(f"after {seconds} s not yet: {what} (last: {last})")


def image_values(name: str) -> dict[str, str]:
    repository, _, tag = name.rpartition(":")
    return {"image.repository": repository, "image.tag": tag}


def settings(values: dict[str, str]) -> list[str]:
    return [word for item in values.items() for word in ("--set", "=".join(item).replace(",", "\\,"))]


def extract(pattern: str, text: str) -> str:
    """The first group of the pattern, which the text must contain."""
    match = re.search(pattern, text)
    if not match:
        raise Failed(f"{pattern} is not in:\n{text}")
    return match[1]


def printed(page: str, name: str) -> str:
    """A block of the manual, by its language and name."""
    text = (ROOT / "docs" / page).read_text()
    return textwrap.dedent(extract(rf"(?ms)^ *```{name}\n(.*?)^ *```$", text))


class Cluster:
    """The release under test. Uses kubectl, helm, and HTTP through the proxy of the Kubernetes API."""

    def __init__(self, options: argparse.Namespace) -> None:
        self.namespace, self.adapter = options.namespace, options.adapter
        self.given = {**image_values(options.image), **dict(v.split("=", 1) for v in options.set)}
        self.released_image = image_values(options.released_image or options.image)
        # this script reaches the masters through the proxy of the API server, which is outside the namespace
        self.values = {"security.allowAnonymous": "true", **self.given}
        self.address, self.has_tokens = "", False  # of the client Service, as the load has found it
        self.proxy: subprocess.Popen[str] | None = None
        self.base = ""
        self.options = options
        self.client_limits = {"memory": "256Mi"}

    # -- tools -------------------------------------------------------------------------------------
    def kubectl(self, *arguments: str, **how: Any) -> str:
        return run("kubectl", "--namespace", self.namespace, *arguments, **how)

    def helm(self, verb: str, *arguments: str, **how: Any) -> str:
        return run("helm", verb, RELEASE, *arguments, "--namespace", self.namespace, **how)

    def install(self, verb: str = "install", *arguments: str, **values: str) -> str:
        """Installs or upgrades the release with all values of earlier calls and these."""
        self.values.update({name.replace("__", "."): value for name, value in values.items()})
        return self.helm(verb, str(CHART), *arguments, *settings(self.values))

    @contextlib.contextmanager
    def broken(self, fault: str, *machine: str) -> Iterator[None]:
        """Takes a machine's node or link down, or the api."""
        run(self.adapter, fault, "down", *machine, seconds=180)
        try:
            yield
        finally:
            run(self.adapter, fault, "up", *machine, seconds=180)

    def open_proxy(self) -> None:
        self.proxy = subprocess.Popen(
            ["kubectl", "proxy", "--port=0"], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        assert self.proxy.stdout
        self.base = "http://" + self.proxy.stdout.readline().rsplit(" ", 1)[-1].strip()

    def close_proxy(self) -> None:
        if self.proxy:
            self.proxy.terminate()
            self.proxy.wait(10)

    # -- the log -----------------------------------------------------------------------------------
    def http(self, path: str, body: object = None, seconds: float = 30) -> tuple[int, Json]:
        """Sends a request to the master through the client Service; returns status and JSON."""
        return self.ask(f"/api/v1/namespaces/{self.namespace}/services/{RELEASE}:http/proxy{path}", body, seconds)

    def ask(self, path: str, body: object, seconds: float = 30) -> tuple[int, Json]:
        """Sends a request to the Kubernetes API, GET without a body; returns status and JSON."""
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(self.base + path, data, {"Content-Type": "application/json"})
        try:
            with urllib.request.urlopen(request, timeout=seconds) as answer:
                return answer.status, json.load(answer)
        except urllib.error.HTTPError as e:
            return e.code, e.read().decode(errors="replace")

    def append(self, message: str, w: int | str, seconds: float = 30) -> Json:
        status, answer = self.http("/messages", {"message": message, "w": w}, seconds)
        if status != 201:
            raise Failed(f"append of {message} with w={w}: {status} {answer}")
        return answer

    def fetch(self, path: str, accept: str = "application/json", address: str | None = None) -> str:
        """Sends a GET from the pod of the load, because the proxy of the Kubernetes API passes no token on."""
        response = self.kubectl("exec", LOAD_POD, "--", "timeout", "10", "bash", "-c", LOAD, "load", "get", address or self.address,
                                path, accept, check=False)
        head, _, body = response.partition("\n\n")
        if head.split()[1:2] != ["200"]:
            raise Failed(f"GET {path}: {response or 'no answer'}")
        return body

    def send(self, method: str, path: str, body: dict[str, object], status: int, address: str = "") -> str:
        """Sends JSON from the pod of the load, by default to the client Service. Fails unless the response has this status."""
        response = self.kubectl("exec", LOAD_POD, "--", "bash", "-c", LOAD, "load", "send", address or self.address,
                                method, path, json.dumps(body))
        if not response.startswith(f"{status} "):
            raise Failed(f"{method} {path}: {response}")
        return response

    def view(self) -> Json:
        """GET /cluster of the active master, or of any master if none leads."""
        if self.has_tokens:
            view = json.loads(self.fetch("/cluster"))
            follows = view["role"] != "MASTER" and "active" in view
            return json.loads(self.fetch("/cluster", address=view["active"]["url"].partition("//")[2])) if follows else view
        status, answer = self.http("/cluster", seconds=5)
        if status == 200 and answer["role"] != "MASTER" and answer.get("active", {}).get("node", "").startswith(f"{RELEASE}-master-"):
            status, answer = self.ask(f"/api/v1/namespaces/{self.namespace}/pods/{answer['active']['node']}:8080/proxy/cluster", None, 5)
        if status != 200:
            raise Failed(f"GET /cluster: {status} {answer}")
        return answer

    def whole(self, secondaries: int) -> bool:
        """True if the cluster has exactly this number of secondaries, and all vote and have caught up."""
        view = self.view()
        states = [(n["status"], n["voting"], n["state"], n["lag"] <= 50) for n in view["nodes"]]
        return (view["mode"] == "READ_WRITE" and view["configuration"]["proposed"] is None
                and len(view["configuration"]["seats"]) == secondaries
                and states == [("HEALTHY", True, "STREAMING", True)] * secondaries)

    def await_whole(self, secondaries: int = 2, seconds: int = 120) -> None:
        until(f"{secondaries} secondaries vote and have caught up", seconds, lambda: self.whole(secondaries))
        for workload in (MASTER, SECONDARIES):
            self.kubectl("rollout", "status", workload, f"--timeout={seconds}s", seconds=seconds + 10)
        until("the old master is gone", seconds, lambda: len(self.pods("master")) == self.get(MASTER)["spec"]["replicas"])

    def await_settled(self, masters: int = 2, secondaries: int = 3) -> None:
        """Waits until the rollouts are over, the old masters are gone, and the Service leads to the new ones."""
        for workload in (MASTER, SECONDARIES):
            self.kubectl("rollout", "status", workload, "--timeout=300s", seconds=310)
        until(f"{masters} masters serve, {secondaries} secondaries vote", 240,
              lambda: len(self.pods("master")) == masters == len(self.serving()) and self.whole(secondaries))

    def replog(self, target: str, *command: str) -> str:
        """Runs a replog command in a node's container."""
        return self.kubectl("exec", target, "--", "replog", *command, seconds=60)

    # -- pods --------------------------------------------------------------------------------------
    def get(self, *arguments: str) -> Json:
        return json.loads(self.kubectl("get", *arguments, "-o", "json"))

    def pods(self, component: str) -> list[Json]:
        selector = f"app.kubernetes.io/instance={RELEASE},app.kubernetes.io/component={component}"
        return list(self.get("pods", "-l", selector)["items"])

    def master(self) -> str:
        """The name of the master's pod, the first one if there are several."""
        return str(self.pods("master")[0]["metadata"]["name"])

    def active(self) -> tuple[str, str]:
        """The active one of several masters: (pod, node)."""
        pod = until("a master leads", 60, lambda: self.view()["active"]["node"])
        return pod, self.get("pod", pod)["spec"]["nodeName"]

    def labelled_active(self) -> list[str]:
        """The pods whose label says that they lead."""
        return [pod["metadata"]["name"] for pod in self.get("pods", "-l", "replog.io/role=active")["items"]]

    def start_pod(self, name: str, image: str, command: list[str], tokens: dict[str, str], mounts_trust: bool = False, claim: str | None = None) -> None:
        """Starts a restricted client pod. tokens maps variables to keys of the release's Secret. A claim is mounted at /data."""
        volumes: list[Json] = [{"name": "tmp", "emptyDir": {}}]
        volumes += [{"name": "trust", "configMap": {"name": "replog-trust"}}] * mounts_trust
        volumes += [{"name": "data", "persistentVolumeClaim": {"claimName": claim}}] * bool(claim)
        restricted = {"allowPrivilegeEscalation": False, "readOnlyRootFilesystem": True, "capabilities": {"drop": ["ALL"]}}
        container = {
            "name": "client", "image": image, "command": command,
            "env": [{"name": variable, "valueFrom": {"secretKeyRef": {"name": "replog-security", "key": key}}}
                    for variable, key in tokens.items()],
            "resources": {"requests": {"cpu": "50m", "memory": "128Mi"}, "limits": self.client_limits},
            "securityContext": restricted, "volumeMounts": [{"name": v["name"], "mountPath": f"/{v['name']}"} for v in volumes]}
        pod = {
            "apiVersion": "v1", "kind": "Pod", "metadata": {"name": name},
            "spec": {
                "nodeName": None if claim else safe_node(self), "containers": [container], "restartPolicy": "Never",
                "automountServiceAccountToken": False, "enableServiceLinks": False, "terminationGracePeriodSeconds": 1,
                "volumes": volumes,
                "securityContext": {"runAsNonRoot": True, "runAsUser": 10001, "fsGroup": 10001, "seccompProfile": {"type": "RuntimeDefault"}}}}
        self.kubectl("apply", "-f", "-", stdin=json.dumps(pod))

    def paste(self, page: str, name: str, seconds: float = 120, directory: str | pathlib.Path = ROOT, before: str = "", **replaced: str) -> str:
        """Runs a named block of the manual in this namespace, after the lines of before, and returns what it prints."""
        block = before + printed(page, f"sh {name}")
        for old, new in {"-n replog": f"-n {self.namespace}", **replaced}.items():
            block = block.replace(old, new)
        return run("bash", "-euc", 'cd "$0"\n' + block, str(directory), seconds=seconds)

    def serving(self, service: str = RELEASE) -> set[str]:
        """The pods to which a Service leads."""
        slices = self.get("endpointslices", "-l", f"kubernetes.io/service-name={service}")["items"]
        return {e["targetRef"]["name"] for s in slices for e in s["endpoints"] or [] if e["conditions"]["ready"]}

    def await_event(self, reason: str, text: str) -> None:
        until(f"the Event {reason} names {text}", 60, lambda: any(
            text in event["message"] for event in self.get("events", "--field-selector", f"reason={reason}")["items"]))

    def lose_claim(self, pod: str) -> None:
        """Deletes a pod and its claim. The StatefulSet creates both again."""
        self.kubectl("delete", "pvc", f"data-{pod}", "--wait=false")
        self.kubectl("delete", "pod", pod)

    def diagnose(self, directory: pathlib.Path) -> None:
        """Writes pods, events and logs into files after a failure, and prints the most important lines."""
        directory.mkdir(parents=True, exist_ok=True)

        def keep(name: str, *arguments: str) -> str:
            with contextlib.suppress(Failed):
                text = self.kubectl(*arguments, check=False, seconds=30)
                (directory / name).write_text(text)
                return text
            return ""

        print(keep("pods.txt", "get", "pods,pvc", "-o", "wide"))
        print("\n".join(keep("events.txt", "get", "events", "--sort-by=.lastTimestamp").splitlines()[-15:]))
        keep("describe.txt", "describe", "pods")
        for pod in keep("names.txt", "get", "pods", "-o", "name").split():
            name = pod.partition("/")[2]
            log = keep(f"{name}.log", "logs", pod)
            keep(f"{name}.before.log", "logs", pod, "--previous")
            if name != LOAD_POD:
                print(f"--- {name}\n" + "\n".join(log.splitlines()[-8:]))
        print(f"all of it is in {directory}")


def safe_node(cluster: Cluster) -> str:
    """The Kubernetes node that runs the load: E2E_SAFE_NODE, else the first node without taints."""
    if os.environ.get("E2E_SAFE_NODE"):
        return os.environ["E2E_SAFE_NODE"]
    return workers()[0]


def workers() -> list[str]:
    """The Kubernetes nodes without a lasting taint."""
    return [n["metadata"]["name"] for n in json.loads(run("kubectl", "get", "nodes", "-o", "json"))["items"]
            if all(taint["key"].startswith("node.kubernetes.io/") for taint in n["spec"].get("taints", []))]
