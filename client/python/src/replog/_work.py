"""One worker of a pool: it claims pages, renews each lease while the handler runs, and reports the results."""

import asyncio
import inspect
import math
import threading
import time
from collections.abc import Callable
from contextvars import ContextVar, copy_context
from dataclasses import replace
from functools import partial
from typing import Any, Literal, NamedTuple

from ._callers import is_from_signal_handler
from ._cluster import Cluster, pause_after
from ._commits import Position, Writes, commit
from ._errors import ReplogError, describe, says
from ._jobs import AsyncJob, Job, Verdict
from ._json import UNDECODABLE, ToJson, decode_pages
from ._outages import log
from ._pages import page_of, path_of
from ._places import Ending, Places
from ._reports import Pause, Reporter
from ._request import Request
from ._response import Response
from ._ticker import TICK, Ticker
from ._traces import job_span
from ._turnstile import Turnstile

_CLAIM_WAIT_MS = 2000  # a drain waits for the open claim, so that it can release the page
_MAX_PAGES = 256
_YIELDS = "the handler is a generator, so a call does not run it; remove its `yield`"

is_in_handler = ContextVar("is_in_handler", default=False)


class Options(NamedTuple):
    lease: float
    limit: int
    time_limit: float | None
    concurrency: int
    max_attempts: int | None
    pause: Pause | None


class Worker:
    def __init__(
        self,
        cluster: Cluster,
        reader: str,
        prefix: str,
        handler: Callable[[Any], object],
        options: Options,
        encoder: ToJson,
        end_of_grace: Callable[[], float],
    ) -> None:
        if options.time_limit is not None and options.time_limit <= 0:
            raise ValueError(f"time_limit must be above 0, not {options.time_limit}")
        _require_count("concurrency", options.concurrency)
        if options.max_attempts is not None:
            _require_count("max_attempts", options.max_attempts)
        if options.pause is not None and not callable(options.pause):
            raise TypeError(f"pause must be a function from the attempt to seconds, not {options.pause!r}")
        if inspect.isgeneratorfunction(handler) or inspect.isasyncgenfunction(handler):
            raise TypeError(_YIELDS)
        self.cluster, self.reader, self.prefix, self.handler = cluster, reader, prefix, handler
        self.lease, self.limit, self.time_limit, self._concurrency, self._max_attempts, self.pause = options
        self.encoder = encoder
        self.ticker = Ticker(cluster.transport)
        self.aborted_at = math.inf
        self._end_of_grace = end_of_grace
        self._places = Places(cluster, self._concurrency, self._abort) if self._concurrency > 1 else None
        self.context = copy_context()
        self.context.run(is_in_handler.set, True)
        self.renewals: set[_Attempt] = set()
        self.turnstile = Turnstile(self.ticker, self._is_reporting) if self._places and cluster.runtime.loop() else None

    def end_of_grace(self) -> float:
        """Is infinite before a drain."""
        return min(self._end_of_grace(), self.aborted_at)

    def is_draining(self) -> bool:
        has_failed = self._places is not None and self._places.failure is not None
        return has_failed or self.cluster.is_closed or self.end_of_grace() < math.inf

    async def run(self) -> None:
        await (self._places.serve(self._claim_until_drained) if self._places else self._claim_until_drained())

    def _is_reporting(self) -> bool:
        return bool(self.renewals) or (self._places is not None and self._places.has_endings())

    def _abort(self) -> None:
        self.aborted_at = min(self.aborted_at, time.monotonic())

    async def _claim_until_drained(self) -> None:
        query: dict[str, str | int] = {"prefix": self.prefix, "lease": round(self.lease * 1000), "limit": self.limit}
        claim = Request(
            "POST",
            f"/v1/claims/{path_of(self.reader)}",
            {**query, "wait": _CLAIM_WAIT_MS, "maxAttempts": self._max_attempts},
            timeout=20,
            lane=None,
            is_endless=True,
            waits_for_first_node=True,
            wraps_token_failure=True,
            gives_up=self.is_draining,
        )
        if self.end_of_grace() == math.inf:
            self.cluster.require_open()
        mishaps = 0
        while not self.is_draining():
            try:
                pages = await self._claim(claim)
            except ReplogError as error:
                if self.is_draining():
                    return
                if not self.cluster.is_mishap(error):
                    raise
                log.warning("%r cannot claim work under %r, and will try again: %s", self.reader, self.prefix, error)
                resume = pause_after(mishaps := mishaps + 1)
                while time.monotonic() < resume and not self.is_draining():
                    await self.cluster.transport.pause(time.monotonic() + TICK)
                continue
            mishaps = 0
            if self.turnstile:
                self.turnstile.note_claim()
            if self._places:
                self._places.start([_Attempt(self, page).run for page in pages])
            elif pages:
                ending = await _Attempt(self, pages[0]).run()
                await ending()

    async def _claim(self, claim: Request) -> list[dict[str, Any]]:
        """Claims at most one page for each free place, so that no lease runs out in a queue."""
        free = await self._places.await_free() if self._places else 1
        if self.turnstile:
            await self.turnstile.before_claim(self.lease)
        if self.is_draining():
            return []
        if free > 1:
            query = {**claim.query, "pages": min(free, _MAX_PAGES)}
            return await self.cluster.send(replace(claim, query=query), _many_pages)
        return await self.cluster.send(claim, _one_page)


class _Attempt:
    def __init__(self, worker: Worker, claimed: dict[str, Any]) -> None:
        self._worker = worker
        self._cluster = worker.cluster
        self._claimed = claimed
        self._report = Reporter(worker.cluster, worker.reader, claimed, worker.pause, worker.end_of_grace)
        self._verdict = Verdict(self._commit)
        self._stop = threading.Event()
        self._interrupt: Callable[[], object] = lambda: None
        self._stopped_by: Literal["lease", "time limit", "drain"] | None = None
        self._last_tick = time.monotonic()
        self._next_renewal = self._last_tick + worker.lease / 3
        self._end_of_time = math.inf
        self._blocked = 0.0  # for how long the renewals could not run, since the last one
        self._cancel_renewal: Callable[[], object] = lambda: None
        self._is_over = False
        self._is_reporting_wait = False

    async def run(self) -> Ending:
        """Runs the handler, and returns the step that reports its result."""
        if self._worker.is_draining():
            return self._report.release
        if self._claimed["status"] == 404:  # a deleted stream has no lease
            return _nothing
        if self._claimed["status"] != 200:
            return lambda: self._report.fail(self._claimed["detail"])
        if cause := self._claimed.get(UNDECODABLE):
            return lambda: self._report.fail(cause)
        page = page_of(self._claimed)
        if page.skipped:
            self._report.warn(f"{page.skipped} appends were gone before a worker got them")
        if not page.values and not page.data:
            return self._report.done()
        kind, verdict = AsyncJob if self._cluster.runtime.loop() else Job, self._verdict
        try:
            failure = await self._handle(
                kind(**vars(page), attempt=self._claimed["attempt"], stop=self._stop, _verdict=verdict)
            )
        except BaseException:  # such as KeyboardInterrupt, or the cancellation of the worker
            await self._report.release()
            raise
        return self._ending_after_finish(failure) if verdict.is_done else self._ending(failure)

    def _ending(self, failure: BaseException | None) -> Ending:
        if self._stopped_by == "drain":
            return self._report.release
        if self._stopped_by == "time limit":
            return lambda: self._report.fail("the time limit has ended the work")
        if self._stopped_by == "lease":
            return _nothing
        if failure is not None:  # an exception can be false, such as an empty list
            return lambda: self._report.fail(describe(failure), failure)
        # A position would end the job without its writes. The master ignores the failure of a job that is done.
        if self._verdict.is_finishing:
            return lambda: self._report.fail("the handler has not awaited job.finish")
        if wait := self._verdict.wait:
            return lambda: self._report_wait(wait)
        if self._verdict.is_in_doubt:
            return lambda: self._report.fail("the outcome of job.finish is unknown")
        return self._report.done()

    def _ending_after_finish(self, failure: BaseException | None) -> Ending:
        if conflict := self._verdict.conflict:
            self._report.warn(f"the position was not stored: {conflict}")
        if failure is not None and failure is not conflict:
            self._report.warn(f"the job is done, but its handler has then failed: {describe(failure)}", failure)
        return _nothing

    async def _commit(self, writes: Writes, deadline: float | None, traceparent: str | None) -> list[str]:
        position = Position(self._claimed["name"], self._worker.reader, self._claimed["from"], self._claimed["next"])
        return await commit(self._cluster, writes, self._worker.encoder, deadline, None, position, traceparent)

    async def _report_wait(self, wait: dict[str, object]) -> None:
        """Renews the lease meanwhile, because the master takes a wait only from a lease that runs."""
        self._is_reporting_wait = True
        if self._next_renewal == math.inf:  # the handler's end has cancelled a renewal
            self._next_renewal = 0
        self._worker.ticker.add(self._renew_if_due)
        try:
            await self._report.wait(wait)
        finally:
            self._is_reporting_wait = False
            self._worker.ticker.remove(self._renew_if_due)
            self._cancel_renewal()

    async def _handle(self, job: Job) -> BaseException | None:
        result, self._interrupt = self._cluster.runtime.begin(partial(self._call, job), self._worker.context.copy())
        self._worker.ticker.add(self._watch)
        try:
            failure = await result
        except Exception as error:  # the handler was cancelled
            failure = error
        finally:
            self._is_over = self._verdict.is_over = True
            self._worker.ticker.remove(self._watch)
            self._cancel_renewal()
            self._tick()
            if self._blocked > self._worker.lease and not self._stopped_by and not self._verdict.is_done:
                self._report.warn(f"the lease has run out, so another worker may get the page{self._blockage()}")
        if failure is not None and isinstance(failure.__cause__, KeyboardInterrupt):  # the handler has wrapped a signal
            raise failure.__cause__ from None
        return failure

    async def _call(self, job: Job) -> BaseException | None:
        """Returns what the handler raises. If a task raised SystemExit, the event loop would end."""
        if self._worker.turnstile:
            await self._worker.turnstile.enter()
        self._end_of_time = time.monotonic() + (self._worker.time_limit or math.inf)
        try:
            with job_span(self._worker.reader, self._claimed):
                returned = await self._cluster.runtime.call(partial(self._worker.handler, job))
                if inspect.isgenerator(returned) or inspect.isasyncgen(returned):  # through a wrapper
                    raise TypeError(_YIELDS)
                if self._stopped_by == "time limit" and not self._verdict.is_done:
                    raise TimeoutError  # marks the span
        except Exception as error:
            return error
        except BaseException as error:
            is_cancelled = isinstance(error, asyncio.CancelledError) and self._cluster.runtime.loop()
            is_interrupt = BaseExceptionGroup("", [error]).subgroup(KeyboardInterrupt) is not None
            if is_cancelled or is_interrupt or is_from_signal_handler(error):
                raise
            return error
        return None

    def _watch(self) -> None:
        now = self._tick()
        if now >= self._end_of_time:
            self._stop_handler("time limit", "the handler has reached the time limit")
        if self._cluster.is_closed:
            self._stop_handler("drain", "the client is closed, so the page will run again")
        if now >= self._worker.aborted_at:
            self._stop_handler("drain", "the worker is interrupted, so the page will run again")
        if now >= self._worker.end_of_grace():
            self._stop_handler("drain", "the grace period is over, so the page will run again")
        self._renew_if_due()

    def _needs_lease(self) -> bool:
        return self._is_reporting_wait or not (self._is_over or self._verdict.is_done)

    def _renew_if_due(self) -> None:
        if time.monotonic() >= self._next_renewal and not self._cluster.is_closed and self._needs_lease():
            self._next_renewal = math.inf
            self._cancel_renewal = self._cluster.runtime.spawn("replog-lease", self._renew)

    def _tick(self) -> float:
        now = time.monotonic()
        self._blocked += max(0, now - self._last_tick - 2 * TICK)
        self._last_tick = now
        return now

    def _blockage(self) -> str:
        if self._blocked < self._worker.lease / 3:
            return ""
        what, advice = "the process", "raise `lease`"
        if self._cluster.runtime.loop():
            what, advice = "the event loop", "move blocking code into asyncio.to_thread, or raise `lease`"
        return f": {what} was blocked for {self._blocked:.1f} s, and `lease` is {self._worker.lease:g} s; {advice}"

    async def _renew(self) -> None:
        third = self._worker.lease / 3
        self._worker.renewals.add(self)
        try:
            await self._report.renew(timeout=max(third, 5), gives_up=lambda: not self._needs_lease())
            self._blocked = 0
        except ReplogError as error:
            if not says(error, 409):
                if self._needs_lease() and not self._cluster.is_closed:
                    self._report.warn(f"the lease was not renewed: {error}")
            elif not (self._verdict.is_finishing or self._verdict.is_done):  # job.finish ends the lease too
                warning = f"the lease is lost, so another worker may get the page{self._blockage()}"
                return self._stop_handler("lease", warning)
        finally:
            self._worker.renewals.discard(self)
        self._next_renewal = time.monotonic() + third

    def _stop_handler(self, reason: Literal["lease", "time limit", "drain"], warning: str) -> None:
        if not self._is_over and not self._stopped_by:
            self._stopped_by = reason
            self._report.warn("the handler must stop, but its job is done" if self._verdict.is_done else warning)
            self._stop.set()
            self._interrupt()


def _require_count(option: str, value: object) -> None:
    if not isinstance(value, int) or isinstance(value, bool):
        raise TypeError(f"{option} must be an integer, not {value!r}")
    if value < 1:
        raise ValueError(f"{option} must be at least 1, not {value}")


async def _nothing() -> None:
    """Ends a job that has no lease."""


def _one_page(response: Response) -> list[dict[str, Any]]:
    return [] if response.status_code == 204 else [_checked(decode_pages(response.content, depth=1))]


def _many_pages(response: Response) -> list[dict[str, Any]]:
    return [] if response.status_code == 204 else list(map(_checked, decode_pages(response.content, depth=3)["pages"]))


def _checked(wire: Any) -> dict[str, Any]:
    if not {"name", "status"} <= (page := dict(wire)).keys():
        raise ValueError("a node sends a page")
    return page
