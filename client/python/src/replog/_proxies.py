"""Chooses the proxy of the environment for a node, and connects through it."""

import base64
import ipaddress
import re
import ssl
import urllib.request
from contextlib import suppress
from dataclasses import dataclass

import certifi
import socksio
from socksio import socks5

from ._response import MAX_BYTES, Response
from ._socket import Socket, Tls
from ._urls import Url, parse_url


@dataclass(frozen=True)
class Proxy:
    url: Url
    description: str
    trust: ssl.SSLContext | None  # for a proxy with TLS

    def tunnels_to(self, node: Url) -> bool:
        """Without a tunnel, the proxy reads each request, which must have the whole URL and the login."""
        return node.scheme == "https" or self.url.scheme.startswith("socks")

    def login_line(self) -> str:
        login = self.url.login
        return f"Proxy-Authorization: Basic {base64.b64encode(b':'.join(login)).decode()}\r\n" if login else ""

    async def connect(self, socket: Socket, node: Url) -> Socket | Tls:
        """Returns the layer that carries the node's bytes. Each failure is an OSError."""
        await socket.connect(self.url.host, self.url.port)
        top = await Tls.over(socket, self.trust, self.url.host) if self.trust else socket
        if self.url.scheme.startswith("socks"):
            await self._ask_socks(socket, node)
        elif self.tunnels_to(node):
            await self._ask_for_tunnel(top, node.address)
        return top

    async def _ask_for_tunnel(self, top: Socket | Tls, address: str) -> None:
        await top.write(f"CONNECT {address} HTTP/1.1\r\nHost: {address}\r\n{self.login_line()}\r\n".encode())
        response = Response(has_body=False, max_bytes=MAX_BYTES)
        while not response.is_whole:
            response.feed(await top.read())
        if not 200 <= response.status_code < 300:
            raise ConnectionRefusedError(f"the proxy has refused the tunnel (HTTP {response.status_code})")

    async def _ask_socks(self, socket: Socket, node: Url) -> None:
        """Lets the proxy look the name up."""
        session, login = socks5.SOCKS5Connection(), self.url.login

        async def ask(request: object, member: str, expected: object) -> None:
            session.send(request)
            await socket.write(session.data_to_send())
            if getattr(reply := session.receive_data(await socket.read()), member) != expected:
                raise ConnectionRefusedError(f"the SOCKS proxy has refused: {reply}")

        method = socks5.SOCKS5AuthMethod.USERNAME_PASSWORD if login else socks5.SOCKS5AuthMethod.NO_AUTH_REQUIRED
        command = socks5.SOCKS5CommandRequest.from_address(socks5.SOCKS5Command.CONNECT, (node.host, node.port))
        try:
            await ask(socks5.SOCKS5AuthMethodsRequest([method]), "method", method)
            if login:
                await ask(socks5.SOCKS5UsernamePasswordRequest(*login), "success", True)
            await ask(command, "reply_code", socks5.SOCKS5ReplyCode.SUCCEEDED)
        except socksio.SOCKSError as error:
            raise ConnectionError(f"the proxy does not speak SOCKS5: {error}") from error


def proxy_for(node: Url) -> Proxy | None:
    """Follows HTTP_PROXY, HTTPS_PROXY, ALL_PROXY and NO_PROXY. No proxy can reach this machine's loopback."""
    settings = urllib.request.getproxies()
    kind = node.scheme if settings.get(node.scheme) else "all"
    exceptions = settings.get("no", "").lower().replace(",", " ").split()
    if not settings.get(kind) or _is_loopback(node.host) or any(_matches(entry, node) for entry in exceptions):
        return None
    variable, trust = f"{kind.upper()}_PROXY", None
    if not (url := parse_url(settings[kind])):
        raise ValueError(f"{variable} must be a URL with http, https or socks5; or else add {node.host} to NO_PROXY")
    if url.scheme == "https":  # a company's proxy has an authority of the system
        (trust := ssl.create_default_context()).load_verify_locations(certifi.where())
    return Proxy(url, f"the proxy {url.netloc} of {variable}", trust)


def _is_loopback(host: str) -> bool:
    ip = _ip(host)
    return ip.is_loopback or ip.is_unspecified if ip else f".{host}".rstrip(".").endswith(".localhost")


def _matches(entry: str, node: Url) -> bool:
    scheme, _, name = entry.rpartition("://")
    if scheme not in ("", "all", node.scheme):
        return False
    with suppress(ValueError):  # one of them is no address
        if ipaddress.ip_address(node.host) in ipaddress.ip_network(re.sub(r"^\[|\](?!:)", "", name), strict=False):
            return True
    name = name.partition("/")[0]
    hosts = node.host, node.netloc, node.address
    suffix = "." + name.lstrip("*.")
    return name == "*" or any(host == name or f".{host}".endswith(suffix) for host in hosts)


def _ip(host: str) -> ipaddress.IPv4Address | ipaddress.IPv6Address | None:
    try:
        return ipaddress.ip_address(host)
    except ValueError:
        return None
