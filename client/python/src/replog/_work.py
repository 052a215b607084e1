"""One worker of a pool: it claims pages, renews each lease while the handler runs, and reports the results."""

import inspect
import math
import threading
import time
from collections.abc import Callable
from contextvars import ContextVar
from dataclasses import dataclass, replace
from typing import Any, Literal, NamedTuple

import httpx

from ._cluster import Cluster, Request, no_content, pause_after
from ._errors import LoggedOutError, ReplogError, describe, is_from_node
from ._json import UNDECODABLE, decode_pages, to_json
from ._outages import log
from ._pages import JSON, Page, page_of, path_of
from ._places import Ending, Places
from ._ticker import TICK, Ticker
from ._writes import position_write

_CLAIM_WAIT_MS = 2000  # a drain waits for the open claim, so that it can release the page
_MAX_PAGES = 256
_TIME_WITH_SINGLE_PAGES = 60
_PATIENCE_TO_END = 2  # a lease also ends by itself
_TIME_TO_END = 7
_MISHAPS_TO_STORE = 5  # after these, the job runs again
_YIELDS = "the handler is a generator, so a call does not run it; remove its `yield`"

is_in_handler = ContextVar("is_in_handler", default=False)


@dataclass(frozen=True)
class Job(Page):
    """A page that a worker has claimed."""

    attempt: int
    """One more than the failed attempts at this page."""
    stop: threading.Event
    """Is set when the handler must stop. The asyncio client also cancels the handler."""


class Options(NamedTuple):
    lease: float
    limit: int
    time_limit: float | None
    concurrency: int


class Worker:
    def __init__(
        self,
        cluster: Cluster,
        reader: str,
        prefix: str,
        handler: Callable[[Job], object],
        options: Options,
        end_of_grace: Callable[[], float],
    ) -> None:
        if options.time_limit is not None and options.time_limit <= 0:
            raise ValueError(f"time_limit must be above 0, not {options.time_limit}")
        if not isinstance(options.concurrency, int) or isinstance(options.concurrency, bool):
            raise TypeError(f"concurrency must be an integer, not {options.concurrency!r}")
        if options.concurrency < 1:
            raise ValueError(f"concurrency must be at least 1, not {options.concurrency}")
        if inspect.isgeneratorfunction(handler) or inspect.isasyncgenfunction(handler):
            raise TypeError(_YIELDS)
        self.cluster, self.reader, self.prefix, self.handler = cluster, reader, prefix, handler
        self.lease, self.limit, self.time_limit, self._concurrency = options
        self.ticker = Ticker(cluster.transport)
        self.aborted_at = math.inf
        self._end_of_grace = end_of_grace
        self._places = Places(cluster.runtime, self._concurrency, self._abort) if self._concurrency > 1 else None
        self._claims_many_from = -math.inf

    def end_of_grace(self) -> float:
        """Is infinite before a drain."""
        return min(self._end_of_grace(), self.aborted_at)

    def is_draining(self) -> bool:
        has_failed = self._places is not None and self._places.failure is not None
        return has_failed or self.cluster.is_closed or self.end_of_grace() < math.inf

    async def run(self) -> None:
        await (self._places.serve(self._claim_until_drained) if self._places else self._claim_until_drained())

    def _abort(self) -> None:
        self.aborted_at = min(self.aborted_at, time.monotonic())

    async def _claim_until_drained(self) -> None:
        claim = Request(
            "POST",
            f"/v1/claims/{path_of(self.reader)}",
            {"prefix": self.prefix, "lease": round(self.lease * 1000), "limit": self.limit, "wait": _CLAIM_WAIT_MS},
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
            if self._places:
                self._places.start([_Attempt(self, page).run for page in pages])
            elif pages:
                ending = await _Attempt(self, pages[0]).run()
                await ending(0)

    async def _claim(self, claim: Request) -> list[dict[str, Any]]:
        """Claims at most one page for each free place, so that no lease runs out in a queue."""
        free = await self._places.await_free() if self._places else 1
        if self.is_draining():
            return []
        if free > 1 and time.monotonic() >= self._claims_many_from:
            try:
                query = {**claim.query, "pages": min(free, _MAX_PAGES)}
                return await self.cluster.send(replace(claim, query=query), _many_pages)
            except ReplogError as error:
                if not _says(error, 400):  # an older master does not know the parameter
                    raise
                self._claims_many_from = time.monotonic() + _TIME_WITH_SINGLE_PAGES
        return await self.cluster.send(claim, _one_page)


class _Attempt:
    def __init__(self, worker: Worker, claimed: dict[str, Any]) -> None:
        self._worker = worker
        self._cluster = worker.cluster
        self._claimed = claimed
        self._path = f"{path_of(worker.reader)}/{path_of(claimed['name'])}"
        self._stop = threading.Event()
        self._interrupt: Callable[[], object] = lambda: None
        self._stopped_by: Literal["lease", "time limit", "drain"] | None = None
        self._last_tick = time.monotonic()
        self._next_renewal = self._last_tick + worker.lease / 3
        self._end_of_time = self._last_tick + (worker.time_limit or math.inf)
        self._blocked = 0.0  # for how long the renewals could not run, since the last one
        self._cancel_renewal: Callable[[], object] = lambda: None
        self._is_over = False

    async def run(self) -> Ending:
        """Runs the handler, and returns the step that reports its result."""
        if self._worker.is_draining():
            return lambda _: self.end_lease("release")
        if self._claimed["status"] == 404:  # a deleted stream has no lease
            return _nothing
        if self._claimed["status"] != 200:
            return lambda _: self._fail(self._claimed["detail"])
        if cause := self._claimed.get(UNDECODABLE):
            return lambda _: self._fail(cause)
        page = page_of(self._claimed)
        if page.skipped:
            self._warn(f"{page.skipped} appends were gone before a worker got them")
        if not page.values and not page.data:
            return self._store
        try:
            failure = await self._handle(Job(**vars(page), attempt=self._claimed["attempt"], stop=self._stop))
        except BaseException:  # such as KeyboardInterrupt, or the cancellation of the worker
            await self.end_lease("release")
            raise
        if self._stopped_by == "drain":
            return lambda _: self.end_lease("release")
        if self._stopped_by == "time limit":
            return lambda _: self._fail("the time limit has ended the work")
        if self._stopped_by == "lease":
            return _nothing
        if failure is not None:  # an exception can be false, such as an empty list
            return lambda _: self._fail(describe(failure), failure)
        return self._store

    async def end_lease(self, action: str, **members: str) -> None:
        try:
            end = time.monotonic() + _TIME_TO_END
            await self._tell({"action": action, **members}, patience=_PATIENCE_TO_END, until=end, outlives_close=True)
        except ReplogError as error:
            if not _says(error, 409):  # the lease has ended already
                self._warn(f"the master did not get the {action}: {error}")

    async def _handle(self, job: Job) -> Exception | None:
        before = is_in_handler.set(True)
        result, self._interrupt = self._cluster.runtime.begin(lambda: self._worker.handler(job))
        is_in_handler.reset(before)  # the handler's task has a copy
        self._worker.ticker.add(self._watch)
        try:
            if inspect.isgenerator(returned := await result) or inspect.isasyncgen(returned):  # through a wrapper
                raise TypeError(_YIELDS)
        except Exception as error:
            if isinstance(error.__cause__, KeyboardInterrupt):  # the handler has wrapped a signal
                raise error.__cause__ from None
            return error
        finally:
            self._is_over = True
            self._worker.ticker.remove(self._watch)
            self._cancel_renewal()
            self._tick()
            if self._blocked > self._worker.lease and not self._stopped_by:
                self._warn(f"the lease has run out, so another worker may get the page{self._blockage()}")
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
        if now >= self._next_renewal and not self._cluster.is_closed and not self._is_over:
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
        try:
            await self._tell(
                {"action": "renew"}, timeout=max(third, 5), is_endless=True, gives_up=lambda: self._is_over
            )
            self._blocked = 0
        except ReplogError as error:
            if _says(error, 409):
                warning = f"the lease is lost, so another worker may get the page{self._blockage()}"
                return self._stop_handler("lease", warning)
            if not self._is_over and not self._cluster.is_closed:
                self._warn(f"the lease was not renewed: {error}")
        self._next_renewal = time.monotonic() + third

    def _stop_handler(self, reason: Literal["lease", "time limit", "drain"], warning: str) -> None:
        if not self._is_over and not self._stopped_by:
            self._stopped_by = reason
            self._warn(warning)
            self._stop.set()
            self._interrupt()

    async def _store(self, linger: float) -> None:
        start, position = self._claimed["from"], self._claimed["next"]
        request = Request(
            "PUT",
            f"/v1/readers/{self._path}",
            headers={"Content-Type": "text/plain", "If-Match": start},
            body=position.encode(),
            write=position_write(self._claimed["name"], self._worker.reader, start, position),
            linger=linger,
            lane=None,
            is_endless=True,
            wraps_token_failure=True,
            outlives_close=True,
            gives_up=lambda: time.monotonic() > self._worker.end_of_grace() + _PATIENCE_TO_END,
        )
        mishaps = 0
        while True:
            try:
                return await self._cluster.send(request, no_content)
            except LoggedOutError:
                raise
            except ReplogError as error:
                text = f"the position was not stored: {error}"
                if _says(error, 400, 404, 410, 412) or request.gives_up() or self._cluster.is_closed:
                    if error.problem.get("offset") != position:  # or else an earlier try has stored it
                        self._warn(text)
                    return
                is_mishap = self._cluster.is_mishap(error)
                if is_mishap and (mishaps := mishaps + 1) <= _MISHAPS_TO_STORE:
                    self._warn(f"{text}; the worker will try again")
                elif error.status in (401, 403) and not is_mishap:
                    raise
                else:  # for example, the master has no room for the position
                    return await self._fail(text)
            await self._cluster.transport.pause(pause_after(mishaps))

    async def _fail(self, text: str, cause: Exception | None = None) -> None:
        self._warn(f"attempt {self._claimed.get('attempt', 1)} has failed: {text}", cause)
        await self.end_lease("fail", error=text[:1024].encode(errors="replace").decode())

    async def _tell(self, members: dict[str, str], **policy: Any) -> None:
        body = to_json({**members, "lease": self._claimed["lease"]})
        path, headers = f"/v1/leases/{self._path}", {"Content-Type": JSON}
        request = Request("POST", path, {}, headers, body, lane=None, wraps_token_failure=True, **policy)
        await self._cluster.send(request, no_content)

    def _warn(self, text: str, cause: Exception | None = None) -> None:
        log.warning("%r: %s", self._claimed["name"], text, exc_info=cause)


async def _nothing(linger: float) -> None:
    """Ends a job that has no lease."""


def _one_page(response: httpx.Response) -> list[dict[str, Any]]:
    return [] if response.status_code == 204 else [_checked(decode_pages(response.content, depth=1))]


def _many_pages(response: httpx.Response) -> list[dict[str, Any]]:
    return [] if response.status_code == 204 else list(map(_checked, decode_pages(response.content, depth=3)["pages"]))


def _checked(wire: Any) -> dict[str, Any]:
    if not {"name", "status"} <= (page := dict(wire)).keys():
        raise ValueError("a node sends a page")
    return page


def _says(error: ReplogError, *statuses: int) -> bool:
    """Returns whether the master has answered with one of these. A proxy knows nothing of leases and positions."""
    return error.status in statuses and is_from_node(error.problem)
