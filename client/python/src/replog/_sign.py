import math
import time
from collections.abc import Iterable

import jwt

from ._credentials import lines_of


def sign_token(
    secret: str | bytes, read: str | Iterable[str], *, list: str | Iterable[str] | None = None, ttl: float = 300
) -> str:
    """Returns a token with which a user may read some streams. Keep the secret on your server.

    `secret` is one line of the nodes' jwt-secret-file, or the bytes of such a file with one secret. An item of `read`
    that ends in "/" is a prefix, and any other is one exact name. `list` has the prefixes, each ending in "/", whose
    streams the user may list and watch.
    """
    if len(lines := lines_of(secret)) != 1:
        raise ValueError(f"the secret must be one line of the nodes' jwt-secret-file, not {len(lines)} lines")
    rights = {"read": _items(read)} if list is None else {"read": _items(read), "list": _items(list)}
    for prefix in rights.get("list", ()):
        if not isinstance(prefix, str) or not prefix.endswith("/"):
            raise ValueError(f'each item of list must be a prefix that ends in "/": {prefix!r}')
    return jwt.encode({"exp": math.ceil(time.time() + ttl), "replog": rights}, lines[0], algorithm="HS256")


def _items(names: str | Iterable[str]) -> list[str]:
    return [names] if isinstance(names, str) else list(names)
