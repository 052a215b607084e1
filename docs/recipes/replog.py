"""Appends to replog exactly once and follows its log, also over a failover. Python 3.15 or later.

    export REPLOG_URL=http://localhost:8080,http://localhost:8081   # the master and its standbys
    python3 replog.py append MESSAGE...
    python3 replog.py follow [CURSOR]
"""

import contextlib
import http.client
import ipaddress
import json
import os
import sys
import time
import urllib.error
import urllib.parse
import urllib.request
import uuid
from collections.abc import Callable, Iterator
from typing import Any


class Refused(Exception):
    """The request was rejected, and a repetition would not help. The call has stored nothing."""


class Unknown(Refused):
    """The request was rejected, but an earlier attempt may have stored the message."""


class Replog:
    def __init__(self, urls: list[str], token: str | None = None, patience: float = 120) -> None:
        """After `patience` seconds of failures, a call raises TimeoutError."""
        self.urls = [url.strip().rstrip("/") for url in urls]
        self.patience = patience
        self.headers = {"Content-Type": "application/json"}
        if token:
            self.headers["Authorization"] = f"Bearer {token}"

    def append(self, message: str, key: str) -> int:
        """Returns the sequence of the committed message. After TimeoutError or Unknown, the log may have it."""
        body = {"message": message, "key": key, "w": "majority", "j": True, "timeoutMs": 10_000}
        is_late = self._start_patience()
        entry = json.loads(self._send("/messages", "application/json", json.dumps(body).encode()))
        sequence = int(entry["sequence"])
        with contextlib.suppress(Refused):  # the read below decides
            while not entry.get("satisfied") and not is_late():
                self._next_node()
                # a master that has forgotten the key refuses this repetition
                guarded = json.dumps({**body, "expectedSequence": sequence}).encode()
                again = json.loads(self._send("/messages", "application/json", guarded, is_late))
                if again.get("nextSequence", sequence) < sequence:  # the log ends before the message
                    sequence = int(again["nextSequence"])
                elif again.get("sequence") != sequence:
                    break
                entry = again
        if entry.get("satisfied"):
            return sequence
        path = f"/messages?show=entries&concern=majority&from={sequence}&atLeast={sequence}&limit=1&wait=10000"
        unknown = Unknown(f"the message had got the sequence {sequence}, and may be stored")
        try:
            committed = json.loads(self._send(path, "application/x-ndjson", None, is_late))
            if committed["epoch"] == entry.get("epoch"):
                return sequence
            if committed.get("key") != key:  # a new master has removed the message
                return self.append(message, key)
        except Refused as refusal:
            raise unknown from refusal
        raise unknown

    def follow(self, cursor: str | None = None) -> Iterator[dict[str, Any]]:
        """Yields each committed message after the cursor, once and in order, and waits for new ones."""
        while True:
            after = f"&after={cursor}" if cursor else ""
            lines = self._send(f"/messages?concern=majority&limit=100&wait=10000{after}", "application/x-ndjson")
            if not lines:
                # the cursor of an empty list stays ahead of retention
                page = json.loads(self._send(f"/messages?concern=majority&limit=1{after}", "application/json"))
                cursor = cursor if page["messages"] else page["cursor"] or cursor
                self._next_node()  # this one may be cut off from the others
            for line in lines.splitlines():
                record = json.loads(line)
                cursor = record["cursor"]
                yield record

    def _start_patience(self) -> Callable[[], bool]:
        """Returns whether the patience is over. The monotonic clock stands still while the machine sleeps."""
        monotonic, wall = time.monotonic(), time.time()
        return lambda: max(time.monotonic() - monotonic, time.time() - wall) > self.patience

    def _send(
        self, path: str, accept: str, body: bytes | None = None, is_late: Callable[[], bool] | None = None
    ) -> bytes:
        is_late = is_late or self._start_patience()
        refusal = Refused
        while True:
            request = urllib.request.Request(self.urls[0] + path, body, {**self.headers, "Accept": accept})
            is_direct = _needs_no_proxy(urllib.parse.urlsplit(self.urls[0]).hostname or "")
            opener = urllib.request.build_opener(urllib.request.ProxyHandler({} if is_direct else None))
            try:
                with opener.open(request, timeout=15) as response:
                    return bytes(response.read())
            except urllib.error.HTTPError as error:
                text = b""
                with error, contextlib.suppress(OSError, http.client.HTTPException):  # then the status decides
                    text = error.read()
                if error.code in (412, 504) and (b'"sequence":' in text or b'"nextSequence":' in text):
                    return text
                if error.code < 500 and error.code not in (408, 421, 429, 499):
                    raise refusal(f"{error.code} {text.decode(errors='replace')}") from None
                failure = str(error)
            except (OSError, http.client.HTTPException) as error:
                failure = str(error)
            refusal = Unknown if body else Refused
            self._next_node()
            time.sleep(0.5)
            if is_late():
                raise TimeoutError(f"{self.urls[-1]}: {failure}")

    def _next_node(self) -> None:
        self.urls = self.urls[1:] + self.urls[:1]


def _needs_no_proxy(host: str) -> bool:
    """urllib follows NO_PROXY itself, but not its networks, such as 10.0.0.0/8."""
    for entry in urllib.request.getproxies().get("no", "").split(","):
        with contextlib.suppress(ValueError):  # one of them is a name
            if ipaddress.ip_address(host) in ipaddress.ip_network(entry.strip(), strict=False):
                return True
    return host in ("localhost", "127.0.0.1", "::1")


if __name__ == "__main__":
    log = Replog(os.environ.get("REPLOG_URL", "http://localhost:8080").split(","), os.environ.get("REPLOG_TOKEN"))
    if sys.argv[1:2] == ["append"]:
        for text in sys.argv[2:]:
            print(log.append(text, key=str(uuid.uuid4())), flush=True)
    elif sys.argv[1:2] == ["follow"]:
        for entry in log.follow(*sys.argv[2:3]):
            print(entry["cursor"], entry["message"], flush=True)
    else:
        sys.exit(__doc__)
