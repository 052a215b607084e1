"""Chooses the proxy of the environment for a node. httpcore speaks to it."""

import ipaddress
import re
import urllib.request
from contextlib import suppress
from dataclasses import dataclass

import httpcore
import httpx

_PORTS = {"http": 80, "https": 443, "socks5": 1080, "socks5h": 1080}


@dataclass(frozen=True)
class Proxy:
    for_httpx: httpx.Proxy
    description: str


def proxy_for(node: httpx.URL) -> Proxy | None:
    """Follows HTTP_PROXY, HTTPS_PROXY, ALL_PROXY and NO_PROXY. No proxy can reach this machine's loopback."""
    settings = urllib.request.getproxies()
    kind = node.scheme if settings.get(node.scheme) else "all"
    exceptions = settings.get("no", "").lower().replace(",", " ").split()
    if not settings.get(kind) or _is_loopback(node.host) or any(_matches(entry, node) for entry in exceptions):
        return None
    text, variable = settings[kind], f"{kind.upper()}_PROXY"
    try:
        url = httpx.URL(text if "://" in text else f"http://{text}")
    except httpx.InvalidURL:
        url = httpx.URL()
    if url.scheme not in _PORTS or not url.host:
        raise ValueError(f"{variable} must be a URL with http, https or socks5; or else add {node.host} to NO_PROXY")
    # httpcore lets every SOCKS proxy look names up, and httpx 0.27 does not know socks5h
    address = url.copy_with(scheme=url.scheme.removesuffix("h"), port=url.port or _PORTS[url.scheme])
    trust = httpcore.default_ssl_context() if url.scheme == "https" else None
    return Proxy(httpx.Proxy(address, ssl_context=trust), f"the proxy {url.netloc.decode()} of {variable}")


def is_handshake(data: bytes) -> bool:
    """Returns whether the data asks for a tunnel, or is a message or the login of SOCKS5."""
    return data.startswith((b"CONNECT ", b"\5", b"\1"))


def with_brackets(head: bytes, host: bytes) -> bytes:
    """httpcore omits the brackets of an IPv6 address in its requests to a proxy."""
    if b":" not in host:
        return head
    return re.sub(rb"(\A[A-Z]+ (?:http://)?|\r\nHost: )(%s)" % re.escape(host), rb"\1[\2]", head)


def _is_loopback(host: str) -> bool:
    ip = _ip(host)
    return ip.is_loopback or ip.is_unspecified if ip else f".{host}".rstrip(".").endswith(".localhost")


def _matches(entry: str, node: httpx.URL) -> bool:
    scheme, _, name = entry.rpartition("://")
    if scheme not in ("", "all", node.scheme):
        return False
    with suppress(ValueError):  # one of them is no address
        if ipaddress.ip_address(node.host) in ipaddress.ip_network(re.sub(r"^\[|\](?!:)", "", name), strict=False):
            return True
    name = name.partition("/")[0]
    port = node.port or _PORTS[node.scheme]
    hosts = node.host, node.netloc.decode(), f"{node.host}:{port}"
    suffix = "." + name.lstrip("*.")
    return name == "*" or any(host == name or f".{host}".endswith(suffix) for host in hosts)


def _ip(host: str) -> ipaddress.IPv4Address | ipaddress.IPv6Address | None:
    try:
        return ipaddress.ip_address(host)
    except ValueError:
        return None
