"""Chooses the proxy of the environment for a node, and opens a tunnel through it."""

import base64
import ipaddress
import urllib.request
from dataclasses import dataclass

import httpx

from ._connection import Connection

PORTS = {"http": 80, "https": 443, "socks5": 1080, "socks5h": 1080}


@dataclass(frozen=True)
class Proxy:
    url: httpx.URL
    variable: str

    def __str__(self) -> str:
        return f"the proxy {self.url.netloc.decode()} of {self.variable}"

    def forwards(self, node: httpx.URL) -> bool:
        """Returns whether the proxy takes the node's requests itself, and needs no tunnel."""
        return node.scheme == "http" and self.url.scheme in ("http", "https")

    def headers(self) -> list[tuple[bytes, bytes]]:
        user = f"{self.url.username}:{self.url.password}".encode()
        return [(b"Proxy-Authorization", b"Basic " + base64.b64encode(user))] if self.url.userinfo else []

    async def open_tunnel(self, connection: Connection, node: httpx.URL) -> None:
        port = node.port or PORTS[node.scheme]
        if self.url.scheme.startswith("socks"):
            return await self._open_socks(connection, node.raw_host, port)
        target = node.netloc if node.port else b"%s:%d" % (node.netloc, port)
        head, _ = await connection.exchange("CONNECT", target, [(b"Host", target), *self.headers()], b"")
        if head.status_code // 100 != 2:
            raise ConnectionError(f"the proxy has refused a tunnel with HTTP {head.status_code}")

    async def _open_socks(self, connection: Connection, host: bytes, port: int) -> None:
        """RFC 1928 and RFC 1929."""
        received = bytearray()

        async def ask(message: bytes, length: int) -> bytes:
            await connection.write(message)
            while len(received) < length:
                if not (data := await connection.read()):
                    raise ConnectionError("the proxy has closed the connection")
                received.extend(data)
            answer, received[:length] = bytes(received[:length]), b""
            return answer

        def counted(text: bytes) -> bytes:
            return bytes([len(text)]) + text

        method = 2 if self.url.userinfo else 0
        if await ask(bytes([5, 1, method]), 2) != bytes([5, method]):
            raise ConnectionError("the proxy does not speak SOCKS5, or wants another login")
        login = b"\1" + counted(self.url.username.encode()) + counted(self.url.password.encode())
        if method and (await ask(login, 2))[1]:
            raise ConnectionError("the proxy has refused the user or the password")
        ip = _ip(host.decode())
        address = b"\3" + counted(host) if ip is None else (b"\1" if ip.version == 4 else b"\4") + ip.packed
        _, reply, _, kind, first = await ask(b"\5\1\0" + address + port.to_bytes(2, "big"), 5)
        if reply:
            raise ConnectionError(f"the proxy has refused a tunnel with the SOCKS reply {reply}")
        await ask(b"", {1: 3, 4: 15}.get(kind, first) + 2)  # the rest of the proxy's own address


def proxy_for(node: httpx.URL) -> Proxy | None:
    """Follows HTTP_PROXY, HTTPS_PROXY, ALL_PROXY and NO_PROXY. No proxy can reach this machine's loopback."""
    settings = urllib.request.getproxies()
    kind = node.scheme if settings.get(node.scheme) else "all"
    exceptions = [entry.strip().lower() for entry in settings.get("no", "").split(",") if entry.strip()]
    if not settings.get(kind) or _is_loopback(node.host) or any(_matches(entry, node) for entry in exceptions):
        return None
    text, variable = settings[kind], f"{kind.upper()}_PROXY"
    try:
        url = httpx.URL(text if "://" in text else f"http://{text}")
    except httpx.InvalidURL:
        url = httpx.URL()
    if url.scheme not in PORTS or not url.host:
        raise ValueError(f"{variable} must be a URL with http, https or socks5; or else add {node.host} to NO_PROXY")
    return Proxy(url, variable)


def _is_loopback(host: str) -> bool:
    ip = _ip(host)
    return ip.is_loopback or ip.is_unspecified if ip else f".{host}".rstrip(".").endswith(".localhost")


def _matches(entry: str, node: httpx.URL) -> bool:
    scheme, _, name = entry.rpartition("://")
    name = name.partition("/")[0]
    if scheme not in ("", "all", node.scheme):
        return False
    port = node.port or PORTS[node.scheme]
    hosts = node.host, node.netloc.decode(), f"{node.host}:{port}"
    suffix = "." + name.lstrip("*.")
    return name == "*" or any(host == name or f".{host}".endswith(suffix) for host in hosts)


def _ip(host: str) -> ipaddress.IPv4Address | ipaddress.IPv6Address | None:
    try:
        return ipaddress.ip_address(host)
    except ValueError:
        return None
