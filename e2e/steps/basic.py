"""The part `basic`: an installation with the default values, its rights, and its first changes."""

import threading
import time

from .cluster import CHART, LOAD_POD, MASTER, RELEASE, SECONDARIES, Broken, Cluster, Failed, Json, Skipped, run, settings, until
from .first_hour import append_and_look, expect, forwarded
from .load import Load
from .shared import new_namespace, nodes


def install(cluster: Cluster, load: Load) -> str:
    """helm install into a restricted namespace; prints the time until the first append is answered"""
    new_namespace(cluster, load)
    begun = time.monotonic()
    notes = cluster.install()
    until("the first append is answered", 90, lambda: cluster.append("first", "all"))
    took = time.monotonic() - begun
    if "waits for ALL copies" not in notes.partition("NOTES:")[2].strip().splitlines()[0]:
        raise Failed(f"NOTES do not begin with what w=all does:\n{notes}")
    cluster.await_whole()
    return f"first append after {took:.1f} s"


def strangers(cluster: Cluster, load: Load) -> str:
    """the default values, but no NetworkPolicies: a pod without a token gets 401; a port-forward, exec, helm test and tokens get in"""
    new_namespace(cluster, load)
    cluster.values = {**cluster.given, "networkPolicy.enabled": "false"}
    cluster.helm("install", str(CHART), "--wait", "--timeout=300s", *settings(cluster.values), seconds=310)
    readme(cluster, load)
    helm_test(cluster, load)
    cluster.replog("replog-secondary-0", "append", "through-a-secondary", "--url", "http://replog:8080")
    expect(cluster.replog("replog-secondary-0", "status"), "Disk of master-0")  # only the master knows that
    cluster.start_pod(LOAD_POD, load.image, ["sleep", "infinity"], {"APPEND": "append-token", "METRICS": "metrics-token"})
    cluster.kubectl("wait", f"pod/{LOAD_POD}", "--for=condition=Ready", "--timeout=60s")
    requests = [("GET", "/messages"), ("POST", "/messages"), ("DELETE", "/v1/stream/a"), ("POST", "/trim"), ("GET", "/prometheus")]
    addresses = [RELEASE, f"{RELEASE}-read", cluster.pods("master")[0]["status"]["podIP"]]
    for address in addresses:
        for method, path in requests:
            for host in (RELEASE, "localhost"):
                expect(plain_request(cluster, address, f"{method} {path}", f"Host: {host}"), "^HTTP/1.1 401 ", "Secret replog-security has")
        expect(plain_request(cluster, address, "GET /prometheus", f"Host: {RELEASE}\\r\\nAuthorization: Bearer $METRICS"), "^HTTP/1.1 200 ")
    cluster.kubectl("exec", LOAD_POD, "--", "sh", "-c", "REPLOG_TOKEN=$APPEND replog append from-a-pod --url http://replog:8080")
    expect(cluster.replog(MASTER, "read"), r"^hello\nhelm test.*\nthrough-a-secondary\nfrom-a-pod\n$")
    return f"{2 * len(addresses) * len(requests)} requests got 401"


def plain_request(cluster: Cluster, address: str, line: str, headers: str, pod: str = LOAD_POD, container: str = "client") -> str:
    """Sends a request without TLS from a container, whose shell expands the headers. Returns the whole response."""
    request = rf"{line} HTTP/1.1\r\n{headers}\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"
    return cluster.kubectl("exec", pod, "-c", container, "--", "timeout", "30", "bash", "-c",
                           f'exec 3<>/dev/tcp/{address}/8080; printf "{request}" >&3; cat <&3')


def helm_test(cluster: Cluster, load: Load) -> None:
    """helm test: appends, and reads it back from a secondary"""
    output = cluster.helm("test", "--logs", "--timeout=120s", seconds=130)
    if "read back from" not in output:
        raise Failed(output)


def readme(cluster: Cluster, load: Load, ready: str = "1/1") -> None:
    """the README's port-forward, append and read, and the first commands in the pods, happen as printed"""
    with forwarded(cluster) as paste:
        append_and_look(paste, ready)


def image(cluster: Cluster, load: Load) -> None:
    """the pods run as nobody on a read-only root, and start from the cache of classes"""
    for target in (MASTER, SECONDARIES):
        inside = cluster.kubectl("exec", target, "--", "sh", "-c", "id -u; touch /x 2>&1; cat /proc/1/cmdline | tr '\\0' ' '", check=False)
        if not inside.startswith("10001\n") or "Read-only" not in inside or "-XX:AOTCache=" not in inside:
            raise Failed(f"{target}: {inside}")
        # with AOTMode=on the JVM fails to start if it cannot use the class cache
        cluster.kubectl("exec", target, "--", "env", "REPLOG_JAVA_OPTS=-XX:AOTMode=on", "replog", "master", "--help")


def rights(cluster: Cluster, load: Load) -> str:
    """the masters may do what they need, nobody may do more"""
    def may(account: str, verb: str, what: str) -> Json:  # the request of `kubectl auth can-i`, without a process for each
        kind, _, name = what.partition("/")
        resource, _, group = kind.partition(".")
        attributes = {"namespace": cluster.namespace, "verb": verb, "group": group, "resource": resource}
        attributes.update({"subresource": "exec"} if name == "exec" else {"name": name})
        user = f"system:serviceaccount:{cluster.namespace}:{account}"
        review = {"apiVersion": "authorization.k8s.io/v1", "kind": "SubjectAccessReview",
                  "spec": {"user": user, "groups": ["system:serviceaccounts", "system:authenticated"],
                           "resourceAttributes": attributes}}
        status, answer = cluster.ask("/apis/authorization.k8s.io/v1/subjectaccessreviews", review)
        if status != 201:
            raise Failed(f"{status} {answer}")
        return answer["status"]["allowed"]

    needed = {("list", "endpoints"), ("watch", "endpoints"), ("get", "statefulsets.apps/replog-secondary"),
              ("create", "events"), ("create", "configmaps"), ("get", "configmaps/replog-cluster"), ("update", "configmaps/replog-cluster")}
    too_much = {(verb, what) for verb in ("get", "list", "watch", "create", "update", "patch", "delete")
                for what in ("pods", "secrets", "configmaps", "endpoints", "services", "statefulsets.apps", "deployments.apps",
                             "leases.coordination.k8s.io", "configmaps/other", "statefulsets.apps/other", "pods/exec")}
    checked = 0
    for account, allowed in (("replog-master", needed), ("replog-secondary", set()), ("default", set())):
        for verb, what in sorted(needed | too_much):
            checked += 1
            # a permission without a name includes every name; RBAC cannot limit "create" by name
            expected = (verb, what) in allowed or (verb, what.partition("/")[0]) in allowed
            if may(account, verb, what) != expected:
                raise Failed(f"{account}: {verb} {what} is {'refused' if expected else 'allowed'}")
    return f"{checked} questions"


def policy(cluster: Cluster, load: Load) -> None:
    """NetworkPolicies with security.allowAnonymous: a pod of another namespace reaches the masters and no secondary"""
    script = ('for service in replog replog-read; do if timeout 20 replog status --url "http://$service.$0.svc:8080" >/dev/null 2>&1; '
              'then echo "$service reached"; else echo "$service refused"; fi; done')
    stranger = ("kubectl", "--namespace", "default")
    run(*stranger, "delete", "pod", "e2e-stranger", "--ignore-not-found", "--timeout=30s")
    run(*stranger, "run", "e2e-stranger", "--restart=Never", "--image", f"{cluster.values['image.repository']}:{cluster.values['image.tag']}",
        "--command", "--", "sh", "-c", script, cluster.namespace)
    # read the log after the pod has ended, because attaching to a pod can miss its first lines
    run(*stranger, "wait", "pod/e2e-stranger", "--for=jsonpath={.status.phase}=Succeeded", "--timeout=90s", seconds=100)
    seen = run(*stranger, "logs", "e2e-stranger")
    run(*stranger, "delete", "pod", "e2e-stranger", "--timeout=30s", seconds=40)
    if "replog reached" not in seen:
        raise Failed(f"a stranger does not reach the masters: {seen}")
    if "replog-read refused" not in seen:
        raise Skipped("this cluster's network does not enforce NetworkPolicies")


def acceptance(cluster: Cluster, load: Load) -> None:
    """M and S1 run, S2 is declared and down: w=1, w=2 at once, w=3 waits, w=1 at once; S2 comes and has all four"""
    run("kubectl", "cordon", *nodes())
    answers: dict[str, Json] = {}
    try:
        cluster.lose_claim("replog-secondary-1")
        await_down(cluster, "replog-secondary-1")
        cluster.append("Msg1", 1)
        cluster.append("Msg2", 2)
        waiting = threading.Thread(target=lambda: answers.update(Msg3=cluster.append("Msg3", 3, seconds=180)), daemon=True)
        waiting.start()
        time.sleep(3)
        cluster.append("Msg4", 1, seconds=3)
        if answers:
            raise Failed("Msg3 was answered with w=3 while S2 was down")
    finally:
        run("kubectl", "uncordon", *nodes())
    waiting.join(150)
    if answers.get("Msg3", {}).get("satisfied") is not True:
        raise Failed(f"Msg3 was not answered after S2 came: {answers}")
    shown = until("S2 shows all four", 30, lambda: [
        line for line in cluster.replog("replog-secondary-1", "read").splitlines() if line.startswith("Msg")] or None)
    if shown != ["Msg1", "Msg2", "Msg3", "Msg4"]:
        raise Failed(f"S2 shows {shown}")
    cluster.await_whole()


def await_down(cluster: Cluster, pod: str) -> None:
    """Waits until the master considers the pod's node UNHEALTHY."""
    node = pod.removeprefix(f"{RELEASE}-")
    until(f"{node} is UNHEALTHY", 30, lambda: any(
        n["node"] == node and n["status"] == "UNHEALTHY" for n in cluster.view()["nodes"]))


def master_claim(cluster: Cluster, load: Load) -> None:
    """the master's claim is lost with its pod under load; the empty master begins no second log, it takes the one that is there"""
    load.ensure()
    before = cluster.view()["clusterId"]
    cluster.kubectl("delete", "pvc", "replog-master", "--wait=false")
    cluster.kubectl("delete", "pod", cluster.master())
    cluster.kubectl("wait", "--for=delete", "pvc/replog-master", "--timeout=60s", seconds=70)
    cluster.install("upgrade")  # creates the claim again
    load.more(seconds=180)
    cluster.await_whole()
    if cluster.view()["clusterId"] != before:
        raise Failed("it is another cluster than before")


def scale(cluster: Cluster, load: Load) -> str:
    """kubectl scale to 4, and helm upgrade back to 2, under load: new pods vote, pods that go have left"""
    load.ensure()
    times = []
    for count in (4, 2):
        begun = time.monotonic()
        if count == 4:
            cluster.kubectl("scale", SECONDARIES, "--replicas=4")
        else:
            cluster.install("upgrade")
        until(f"there are {count} pods", 90, lambda: settled(cluster, count))
        cluster.await_whole(count, seconds=180)
        load.more()
        times.append(f"to {count} in {time.monotonic() - begun:.0f} s")
    for reason in ("MemberJoined", "MemberLeft"):
        cluster.await_event(reason, "secondary-3")
    return ", ".join(times)


def settled(cluster: Cluster, count: int) -> bool:
    """True if there are this many secondary pods. Raises Broken if a pod is gone before its seat."""
    pods, seats = len(cluster.pods("secondary")), len(cluster.view()["configuration"]["seats"])
    if pods < seats:
        raise Broken(f"only {pods} pods are left of {seats} seats: one was gone before it had left the cluster")
    return pods == count


def intact(cluster: Cluster, load: Load) -> str:
    """every answered majority append is on every node at its sequence; all nodes are equal"""
    count = load.check()
    verified = cluster.replog(MASTER, "verify", "--url", "http://127.0.0.1:8080")
    print(verified.rstrip())
    return f"{count} answered appends"
