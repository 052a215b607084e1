"""Parses the URLs of nodes and proxies."""

import re
from typing import NamedTuple
from urllib.parse import quote, unquote, urlsplit

PORTS = {"http": 80, "https": 443, "socks5": 1080, "socks5h": 1080}


class Url(NamedTuple):
    scheme: str
    host: str
    """In lower case and in ASCII. An IPv6 address has no brackets."""
    port: int
    path: str
    """Percent-encoded, without a slash at its end."""
    login: tuple[bytes, bytes] | None

    @property
    def address(self) -> str:
        return f"[{self.host}]:{self.port}" if ":" in self.host else f"{self.host}:{self.port}"

    @property
    def netloc(self) -> str:
        return self.address.removesuffix(f":{PORTS[self.scheme]}")

    def __str__(self) -> str:
        return f"{self.scheme}://{self.netloc}{self.path}"


def parse_url(text: str) -> Url | None:
    """Takes http for a missing scheme. Returns None if the URL is not valid, or has a query or a fragment."""
    try:
        parts = urlsplit(text if "://" in text else f"http://{text}")
        name, port = parts.hostname or "", parts.port
        host = name.encode("idna").decode()
    except ValueError:
        return None
    # Python's IDNA 2003 would turn "ß" into "ss", and so send the token to another host.
    is_host = re.fullmatch(r"[\w.:%-]+", host) and (name.isascii() or host.encode().decode("idna") == name)
    if not is_host or parts.scheme not in PORTS or parts.query or parts.fragment:
        return None
    user, password = (unquote(one or "").encode() for one in (parts.username, parts.password))
    path = quote(parts.path.rstrip("/"), safe="/%:@!$&'()*+,;=")
    login = (user, password) if user or password else None
    return Url(parts.scheme, host, PORTS[parts.scheme] if port is None else port, path, login)
