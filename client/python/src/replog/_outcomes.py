"""What a failed attempt means. The repository's client-outcomes.json has these rules as cases for all clients."""

import json
import re
import time
from contextlib import suppress
from dataclasses import dataclass, replace
from email.utils import mktime_tz, parsedate_tz
from typing import Any, Protocol

from ._errors import ReplogError, StreamClosedError, UnavailableError, error_of, is_from_node, named, text_of
from ._response import is_framed


class Reply(Protocol):
    """A response, or one result of a shared request."""

    @property
    def status_code(self) -> int: ...

    @property
    def headers(self) -> dict[str, str]: ...

    @property
    def content(self) -> bytes: ...


@dataclass
class Failure:
    error: ReplogError
    was_sent: bool = True
    is_unknown: bool = False  # the node may have carried the request out
    retry_after: float = 0
    is_untrusted: bool = False  # the client has rejected the node's certificate

    def for_stream(self, stream: str | None) -> Failure:
        """Returns one caller's copy of the failure of a shared request."""
        error = named(type(self.error), str(self.error), stream, dict(self.error.problem))
        error.__cause__ = self.error.__cause__
        return replace(self, error=error)


def refusal(sender: str, response: Reply, stream: str | None, is_head: bool) -> Failure:
    """Judges a response whose status is not 2xx. Only a node's own problem says something about a stream."""
    status = response.status_code
    problem = {**_problem(response), "status": status}
    if is_from_node(problem):
        is_unknown = status in (500, 502, 504)
        is_closed = status == 409 and response.headers.get("stream-closed") == "true"
        error = named(StreamClosedError, text_of(problem), stream, problem) if is_closed else error_of(problem, stream)
    else:
        is_unknown = status in (408, 499) or (status >= 500 and status not in (501, 505))
        kind = UnavailableError if is_unknown or status in (421, 429) else ReplogError
        text = f"{sender} has {'refused a HEAD request' if is_head else 'answered, but not as replog'}"
        error = named(kind, f"{text} (HTTP {status})", stream, {"title": text, **problem})
    return Failure(error, True, is_unknown, _seconds(response.headers.get("retry-after", "")))


def unreadable(sender: str, response: Reply, stream: str | None, cause: Exception) -> Failure:
    """Judges a response of 2xx that lacks what a node would send."""
    is_json = "json" in response.headers.get("content-type", "")
    if is_json and not is_framed(response.headers) and isinstance(cause, json.JSONDecodeError | UnicodeDecodeError):
        return Failure(named(UnavailableError, f"the response of {sender} was cut", stream), is_unknown=True)
    text = f"{sender} has answered with HTTP {response.status_code}, but not as replog; does the URL lead to replog?"
    return Failure(named(ReplogError, text, stream), is_unknown=True)


def _problem(response: Reply) -> dict[str, Any]:
    if response.headers.get("content-type", "").lower().startswith("application/problem+json"):
        with suppress(ValueError, RecursionError):  # no node has written it
            if isinstance(problem := json.loads(response.content), dict):
                return problem
    return {}


def _seconds(retry_after: str) -> float:
    if re.fullmatch(r"\d+(\.\d+)?", retry_after):
        return float(retry_after)
    with suppress(ValueError, OverflowError):  # no calendar has this date
        if date := parsedate_tz(retry_after):
            return mktime_tz(date) - time.time()
    return 0
