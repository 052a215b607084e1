"""What a handler gets, and how it says that its job must wait, or ends with a commit."""

import math
import threading
from collections.abc import Awaitable, Callable, Coroutine
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from typing import Any

from ._commits import Expect, Position, Write, Writes, safe_offsets
from ._errors import JobLostError, OutcomeUnknownError, ReplogError, named
from ._pages import Page
from ._runtime import finish
from ._times import in_utc
from ._traces import traced_write

type Commit = Callable[[Writes, float | None, str | None], Awaitable[list[str]]]
"""Commits writes, and then the job's position, within a deadline. The last argument is a traceparent."""

POSITION_CONFLICTS = 400, 404, 410, 412
"""With these, the master refuses the position of a job that another worker has done, or whose stream is gone."""

_LONGEST_WAIT = timedelta(days=100 * 365)  # as at a node


class Verdict:
    """What a handler has said about its job. The worker acts on it when the handler has ended."""

    def __init__(self, commit: Commit | None = None) -> None:
        self.wait: dict[str, object] | None = None
        """The body of a `defer` or a `park`."""
        self.is_done = False
        """A `finish` has succeeded, or has found the job done."""
        self.conflict: ReplogError | None = None
        """Says that somebody else has done the job."""
        self.is_finishing = False
        self.is_in_doubt = False
        self.is_over = False
        self._commit = commit

    def note(self, wait: dict[str, object]) -> None:
        self._require_open(str(wait["action"]))
        self.wait = wait

    def finish(self, stream: str, writes: Writes, deadline: float | None) -> Coroutine[Any, Any, list[str]]:
        """Notes the call before the coroutine runs, so that a forgotten `await` fails the job."""
        self._require_open("finish")
        if not self._commit:
            raise RuntimeError("job.finish needs a job that a worker has claimed")
        listed = list(writes)
        self.is_finishing = True
        return self._finish(self._commit, listed, deadline, stream)

    @traced_write("finish", stream="stream")
    async def _finish(
        self,
        commit: Commit,
        writes: list[Write | Expect | Position],
        deadline: float | None,
        stream: str,
        traceparent: str | None = None,
    ) -> list[str]:
        try:
            offsets = await commit(writes, deadline, traceparent)
        except ReplogError as error:
            self.is_in_doubt |= isinstance(error, OutcomeUnknownError)
            if not (cause := error.failed.get(len(writes))) or cause.status not in POSITION_CONFLICTS:
                raise
            self.is_done = True
            if self.is_in_doubt:  # the lost commit may be what has moved the position
                return safe_offsets(writes)
            text = "the job is done by another worker, skipped or deleted, so job.finish has stored nothing"
            self.conflict = named(JobLostError, text, stream, cause.problem)
            raise self.conflict from error
        except BaseException as error:
            self.is_in_doubt |= not isinstance(error, Exception)  # a cancellation; other errors precede the request
            raise
        else:
            self.is_done = True
            return offsets[:-1]
        finally:
            self.is_finishing = False

    def _require_open(self, call: str) -> None:
        if self.is_over:
            raise RuntimeError(f"job.{call} comes too late: the handler has ended")
        if self.is_done or self.is_finishing:
            raise RuntimeError(f"job.{call} cannot follow job.finish")
        if self.wait and not call == self.wait["action"] == "defer":
            raise RuntimeError(f"job.{call} cannot follow job.{self.wait['action']}")


@dataclass(frozen=True)
class Job(Page):
    """A page that a worker has claimed."""

    attempt: int
    """One more than the failed attempts at this page."""
    stop: threading.Event
    """Is set when the handler must stop. The asyncio client also cancels the handler."""
    _verdict: Verdict = field(default_factory=Verdict, kw_only=True, repr=False, compare=False)

    def defer(
        self, delay: float | timedelta | None = None, *, until: datetime | None = None, wake_on_append: bool = False
    ) -> None:
        """Lets the job come again after `delay`, or else at `until`, if the handler ends without an error.

        The job holds back its stream meanwhile, and its attempts begin anew. The last `defer` counts. A job ends in one
        way, so `park` and `finish` then raise an error.

        wake_on_append: a further append ends the wait too. The job then has the stream's later appends as well.
        """
        if (delay is None) == (until is None):
            raise ValueError("defer needs exactly one of delay and until")
        time = {"until": _text_of(until)} if delay is None else {"delayMs": max(0, milliseconds_of("delay", delay))}
        self._verdict.note({"action": "defer", **time, "wakeOnAppend": bool(wake_on_append)})

    def park(self, reason: str) -> None:
        """Keeps the job and its stream from all workers until a retry, if the handler ends without an error."""
        if not isinstance(reason, str):
            raise TypeError(f"reason must be a string, not {reason!r}")
        self._verdict.note({"action": "park", "error": shortened(reason)})

    def finish(self, writes: Writes, *, deadline: float | None = None) -> list[str]:
        """Like Client.commit, and stores the job's position in the same commit. So the writes happen exactly once.

        After a refusal, the handler may call it again. Raises JobLostError if somebody else has done the job. If a
        response is lost and the job is then done, the commit may also be another worker's. The call then returns each
        write's own `at`, or else BEGINNING.
        """
        return finish(self._verdict.finish(self.stream, writes, deadline))


class AsyncJob(Job):
    """The job of an AsyncClient."""

    def finish(  # type: ignore[override]  # an async handler may still declare a Job
        self, writes: Writes, *, deadline: float | None = None
    ) -> Coroutine[Any, Any, list[str]]:
        """Like Job.finish. The job fails unless the handler awaits the result."""
        return self._verdict.finish(self.stream, writes, deadline)


def milliseconds_of(name: str, time: object) -> int:
    """Rounds up, so that no job comes early."""
    seconds = time.total_seconds() if isinstance(time, timedelta) else time
    if not isinstance(seconds, int | float) or isinstance(seconds, bool):
        raise TypeError(f"{name} must be a number of seconds or a timedelta, not {time!r}")
    if not -math.inf < seconds <= _LONGEST_WAIT.total_seconds():
        raise ValueError(f"{name} must be a finite time of at most 100 years, not {time}")
    return math.ceil(max(seconds, -1) * 1000)


def shortened(error: str) -> str:
    """Returns what the master keeps of an error's text."""
    return error[:1024].encode(errors="replace").decode()


def _text_of(until: object) -> str:
    time = in_utc("until", until)
    if time > datetime.now(UTC) + _LONGEST_WAIT:
        raise ValueError(f"until must be at most 100 years ahead, not {until}; job.park waits without an end")
    return (time + timedelta(microseconds=999)).isoformat(timespec="milliseconds")
