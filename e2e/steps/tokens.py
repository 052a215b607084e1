"""The steps of the parts `pods` and `platforms` in which other pods need a token, as with the default values."""

import json
import re
import tempfile

from .basic import plain_request
from .cluster import CHART, LOAD_POD, MASTER, RELEASE, ROOT, Cluster, Failed, run, settings
from .first_hour import SECONDS, expect, forwarded
from .load import Load
from .shared import idle_container, new_namespace, released_chart


def default_tokens(cluster: Cluster, load: Load) -> str:
    """the last release with standbys, under load: --reuse-values keeps the tokens, podTokens=false turns them off, and a rollback on"""
    def expect_status(status: int) -> None:
        cluster.await_settled(2, 2)
        load.more()
        for address in (RELEASE, f"{RELEASE}-read"):
            expect(plain_request(cluster, address, "GET /cluster", f"Host: {RELEASE}"), f"^HTTP/1.1 {status} ")

    install_released(cluster, load, "--set", "master.replicaCount=2")
    expect_status(401)
    cluster.helm("upgrade", str(CHART), "--reuse-values", *settings(cluster.given))
    expect_status(401)
    cluster.helm("upgrade", str(CHART), "--reuse-values", "--set", "security.podTokens=false")
    expect_status(200)
    cluster.helm("rollback", "1")
    expect_status(401)
    return check_tokens(cluster, load)


def sidecar(cluster: Cluster, load: Load) -> str:
    """after an upgrade of the last release, the master's sidecar needs a token; a proxy's header needs one in every pod; a rollback works"""
    def ask_loopback(pod: str, container: str, header: str, status: int) -> None:
        expect(plain_request(cluster, "127.0.0.1", "GET /cluster", rf"Host: localhost\r\n{header}", pod, container), f"^HTTP/1.1 {status} ")

    token = {"name": "TOKEN", "valueFrom": {"secretKeyRef": {"name": "replog-security", "key": "client-token"}}}
    install_released(cluster, load, "--set-json", f"master.sidecars={json.dumps([{**idle_container(load), 'env': [token]}])}")
    cluster.await_settled(1, 2)
    cluster.helm("upgrade", str(CHART), "--reuse-values", *settings(cluster.given))
    cluster.await_settled(1, 2)
    load.more()
    ask_loopback(cluster.master(), "beside", "Accept: */*", 401)
    ask_loopback(cluster.master(), "beside", "Authorization: Bearer $TOKEN", 200)
    ask_loopback("replog-secondary-0", "replog", "Accept: */*", 200)
    ask_loopback("replog-secondary-0", "replog", "X-Forwarded-For: 192.0.2.1", 401)
    expect(cluster.replog(MASTER, "status"), "READ_WRITE")
    cluster.helm("rollback", "1")
    cluster.await_settled(1, 2)
    load.more()
    return check_tokens(cluster, load)


def synced(cluster: Cluster, load: Load) -> str:
    """helm template | kubectl apply twice, with the manual's Secret: clients keep their tokens, and a port-forward needs none"""
    def sync(*arguments: str) -> None:
        text = run("helm", "template", RELEASE, str(CHART), "--namespace", cluster.namespace, "--skip-tests",
                   "--set", "auth.createSecret=false", *settings(cluster.given), *arguments)
        cluster.kubectl("apply", "--server-side", "-f", "-", stdin=text)

    new_namespace(cluster, load)
    only_the_secret = {"kubectl apply -f k8s/namespace.yaml": "", "kubectl apply -f k8s/claim.yaml -f k8s/install.yaml": ""}
    cluster.paste("operate/kubernetes.md", "without-helm", SECONDS, ROOT, "", **only_the_secret)
    secrets = cluster.get("secret", "replog-security")["data"]
    sync()
    load.ensure(with_token=True)
    cluster.await_settled(1, 2)
    sync("--set", "podLabels.sync=second")  # replaces the pods, so that every node reads the Secret again
    cluster.await_settled(1, 2)
    load.more()
    if cluster.get("secret", "replog-security")["data"] != secrets:
        raise Failed("applying the chart has changed the Secret")
    expect(plain_request(cluster, RELEASE, "GET /messages", f"Host: {RELEASE}"), "^HTTP/1.1 401 ")
    with forwarded(cluster) as paste:
        expect(paste("append"), '"satisfied":true', '"messages":')
    return check_tokens(cluster, load)


def install_released(cluster: Cluster, load: Load, *arguments: str) -> None:
    """Installs the last release with its default tokens into an empty namespace, and starts a load that has a token."""
    new_namespace(cluster, load)
    with tempfile.TemporaryDirectory() as directory:
        cluster.helm("install", released_chart(directory), *arguments, *settings({**cluster.given, **cluster.released_image}))
    load.ensure(with_token=True)


def check_tokens(cluster: Cluster, load: Load) -> str:
    """Checks that no node has refused the load's token, and that the log has its appends."""
    if refused := re.findall(r"(?m)^.* failed .*(?:unauthenticated|forbidden).*", cluster.kubectl("logs", LOAD_POD)):
        raise Failed(f"{len(refused)} appends with a token were refused, first {refused[0]}")
    return f"{load.check()} answered appends"
