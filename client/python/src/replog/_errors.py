import traceback
from collections.abc import Mapping
from types import MappingProxyType
from typing import Any


class ReplogError(Exception):
    """A call has failed. Unless this is an OutcomeUnknownError, the call has stored nothing."""

    stored: int | None = None
    """In a producer's error, how many of its values are surely stored. These are the first ones."""
    failed: Mapping[int, ReplogError] = MappingProxyType({})
    """In a commit's refusal, the error of each failed write by its index."""

    def __init__(self, text: str, problem: Mapping[str, Any] | None = None, stream: str | None = None) -> None:
        super().__init__(text)
        self.problem: Mapping[str, Any] = problem or {}
        """The node's problem document. It is empty if no node has answered."""
        self.status: int | None = self.problem.get("status")
        self.stream = stream
        """The stream of the call, or the one that a follower cannot read."""


class NotFoundError(ReplogError):
    """404: the stream does not exist."""


class GoneError(ReplogError):
    """410: the data at the offset is gone. problem["resumeOffset"], if present, leads past the loss."""


class OffsetMismatchError(ReplogError):
    """412: the stream does not end at the expected offset, but at problem["offset"]."""


class UnavailableError(ReplogError):
    """No node has served the request in time."""


class OutcomeUnknownError(ReplogError):
    """The cluster may or may not have the write."""


class StreamClosedError(ReplogError):
    """409: the stream is closed. It has forgotten its keys, so an earlier call with the same key may be stored."""


class JobLostError(ReplogError):
    """`job.finish` has found the job done by another worker, skipped or deleted. The worker counts no failure."""


class DecodeError(ReplogError):
    """The stream has a value that Python cannot decode. For a follower, problem["resumeOffset"] leads past it.

    An example is an integer of more than 4300 digits, unless you call sys.set_int_max_str_digits. A follower first
    yields the appends before that value. A worker reports the job as failed.
    """


class TokenError(ReplogError):
    """The token's function or file has failed. `__cause__` is the failure.

    A follower reports this error. Other calls raise the function's own error. But if that error is a ReplogError other
    than LoggedOutError, they raise TokenError in its place.
    """


class LoggedOutError(ReplogError):
    """A token function raises this to say that no token will come. Followers and workers end with it."""

    def __init__(self, text: str = "the user has logged out") -> None:
        super().__init__(text)


class ClientClosedError(ReplogError, RuntimeError):
    """The client was closed before or during the call."""


def error_of(problem: Mapping[str, Any], stream: str | None = None) -> ReplogError:
    """Converts a node's problem, or a page with an error."""
    status = problem["status"]
    kinds = {404: NotFoundError, 410: GoneError, 412: OffsetMismatchError}
    kind = UnavailableError if status in (421, 429, 502, 503, 504) else kinds.get(status, ReplogError)
    return named(kind, text_of(problem), stream, problem)


def text_of(problem: Mapping[str, Any]) -> str:
    return f"{problem.get('detail') or problem.get('title')} (HTTP {problem['status']})"


def named(
    kind: type[ReplogError], text: str, stream: str | None, problem: Mapping[str, Any] | None = None
) -> ReplogError:
    return kind(f"{stream}: {text}" if stream else text, problem, stream)


def is_from_node(problem: Mapping[str, Any]) -> bool:
    return str(problem.get("type")).startswith("urn:replog:problem:")


def says(error: ReplogError, *statuses: int) -> bool:
    """Returns whether the master has answered with one of these. A proxy knows nothing of leases and positions."""
    return error.status in statuses and is_from_node(error.problem)


def clear_frames(error: BaseException) -> None:
    """A frame that has its error in a variable forms a cycle, which keeps the bodies until a garbage collection."""
    traceback.clear_frames(error.__traceback__)


def describe(error: BaseException) -> str:
    try:
        return f"{type(error).__name__}: {error}"
    except Exception as failure:  # for example, it has a number that is too long to print
        return f"{type(error).__name__}, whose text raises {type(failure).__name__}"
