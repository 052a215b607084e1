import math
import time
from collections.abc import Iterable

import jwt

from ._credentials import lines_of


def sign_token(secret: str | bytes, read: str | Iterable[str], *, ttl: float = 300) -> str:
    """Returns a token with which a user may read some streams. Keep the secret on your server.

    `secret` is one line of the nodes' jwt-secret-file, or the bytes of such a file with one secret. An item of `read`
    that ends in "/" is a prefix, and any other is one exact name.
    """
    if len(lines := lines_of(secret)) != 1:
        raise ValueError(f"the secret must be one line of the nodes' jwt-secret-file, not {len(lines)} lines")
    claims = {"exp": math.ceil(time.time() + ttl), "replog": {"read": [read] if isinstance(read, str) else list(read)}}
    return jwt.encode(claims, lines[0], algorithm="HS256")
