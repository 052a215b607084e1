"""Sends a request to the nodes: which failure is repeated, at which node, and after which pause."""

import asyncio
import math
import time
import weakref
from collections.abc import Awaitable, Callable, Hashable, Iterable, Sequence
from functools import partial
from typing import cast

from ._connection import NoResponse
from ._credentials import checked_token
from ._errors import (
    ClientClosedError,
    LoggedOutError,
    OutcomeUnknownError,
    ReplogError,
    TokenError,
    UnavailableError,
    clear_frames,
    describe,
    is_from_node,
    named,
    says,
)
from ._gates import Gate
from ._membership import HEADER, Membership
from ._outages import Outages
from ._outcomes import Failure, refusal, unreadable
from ._request import Request, Stopwatch, TimeLimit
from ._response import Response, TooLong
from ._runtime import Alarm, Interrupted
from ._sharing import Pool, Seat
from ._traces import Traceparents
from ._transport import Transport
from ._writes import Result, body_of, results_of

Token = str | Callable[[], str | Awaitable[str]]

EXIT_SECONDS = 20
"""How long the end of a program waits for its producers."""

_LANE_WIDTH = 32
_TIME_AFTER_CLOSE = 2
_TIME_WITHOUT_SHARING = 60
_LEAST_PATIENCE_IN_QUEUE = 1  # so that one lost response does not fail the calls behind it


def limit_after_cancellation() -> float:
    """Lets the present task go on after its cancellation, and returns the end of its time."""
    if task := asyncio.current_task():
        task.uncancel()
    return time.monotonic() + EXIT_SECONDS


def until(deadline: float | None) -> float:
    """Converts the seconds that a call may take to a time of the monotonic clock."""
    if deadline is not None and not (deadline < 1e9 or deadline == math.inf):
        raise ValueError(f"deadline must be the seconds that the call may take, not {deadline}")
    return math.inf if deadline is None else time.monotonic() + deadline


class Cluster:
    """A node that serves a call comes first for the next ones, and a silent node comes last. Threads may share it."""

    def __init__(
        self, transport: Transport, urls: list[str], token: Token | None, patience: float, shares_requests: bool
    ) -> None:
        self.transport = transport
        self.runtime = transport.runtime
        self.patience = patience
        self.traceparents = Traceparents()
        self._urls = urls  # in the order in which the next call tries them
        self._token_source = token if callable(token) else None
        self._token = None if token is None or callable(token) else checked_token(token)
        self._has_reached_node = False
        self._has_been_served = False
        self._outages = Outages()
        self._membership = Membership()
        self._shares_from = dict.fromkeys(urls, -math.inf if shares_requests else math.inf)  # a time for each URL

    @property
    def is_closed(self) -> bool:
        return self.transport.closed_at is not None

    @property
    def node_count(self) -> int:
        return len(self._urls)

    def is_over(self, end: float) -> bool:
        """Returns whether the loop of a follower or a watcher must end."""
        return self.is_closed or time.monotonic() >= end

    def require_open(self, stream: str | None = None) -> None:
        if self.is_closed:
            raise named(ClientClosedError, "the client is closed", stream)

    def forget_token(self) -> bool:
        """Returns whether the next request asks for a new token."""
        if self._token_source:
            self._token = None
        return self._token_source is not None

    def is_mishap(self, error: ReplogError) -> bool:
        """Returns whether a follower or a worker can hope that the error passes: a token's, a proxy's, or a 421."""
        if isinstance(error, TokenError):
            return True
        if error.status == 401:
            return self.forget_token()
        is_final = isinstance(error, LoggedOutError | ClientClosedError) or error.status == 403
        is_misdirected = error.status == 421 or not is_from_node(error.problem)
        return self._has_been_served and is_misdirected and not is_final  # or else the URL is wrong

    async def outlast(
        self, error: ReplogError, on_error: Callable[[ReplogError], object] | None, mishaps: int, end: float
    ) -> None:
        """Gives a mishap to `on_error`, and pauses. Raises any other error, and a mishap without `on_error`."""
        if not on_error or not self.is_mishap(error):
            raise error
        await self.runtime.call(partial(on_error, error))
        await self.transport.pause(min(pause_after(mishaps), end))

    async def persist[T](
        self, request: Request, parse: Callable[[Response], T], on_error: Callable[[ReplogError], object] | None
    ) -> T | None:
        """Sends the request of a watcher or a feed through any outage. Returns None at its deadline, and at `close`."""
        request.lane, request.is_endless, request.wraps_token_failure = None, True, on_error is not None
        mishaps, has_renewed = 0, False
        while True:
            try:
                return await self.send(request, parse)
            except ReplogError as error:
                if self.is_over(request.until):
                    return None
                if not says(error, 403):
                    await self.outlast(error, on_error, mishaps := mishaps + 1, request.until)
                elif has_renewed or not (has_renewed := self.forget_token()):
                    raise

    def queue(self, request: Request, names: Iterable[Hashable], width: int) -> _Queue:
        """Its `async with` waits until, for each name, fewer than `width` earlier requests with that name run."""
        return _Queue(self, request, names, width)

    async def wait_at(self, gate: Gate, alarm: Alarm, request: Request) -> None:
        arrival, patience = time.monotonic(), max(self.patience, _LEAST_PATIENCE_IN_QUEUE)
        while True:
            self._check_time(request)
            since, now = min(request.failing_since, max(arrival, gate.failing_since)), time.monotonic()
            if alarm.has_rung:
                request.failing_since = since
                return
            if now >= since + patience:
                raise named(UnavailableError, "no node has served the calls ahead of this one", request.stream)
            await alarm.wait(min(request.until, min(since, now) + patience))

    async def send[T](self, request: Request, parse: Callable[[Response], T]) -> T:
        """Returns the first response of 2xx, as `parse` reads it.

        If no node has sent the response, `parse` raises LookupError, TypeError or ValueError.
        """
        try:
            if request.limit:
                return await self._repeat_within(request.limit, request, parse)
            return await self._repeat(request, parse)
        except Exception as error:  # also that of the user's token function
            if isinstance(error, ReplogError) and not isinstance(error, LoggedOutError):  # that has the user's frames
                clear_frames(error)
            if not request.is_in_doubt:
                raise
            if isinstance(error, ReplogError):
                raise OutcomeUnknownError(f"the outcome is unknown: {error}", error.problem, request.stream) from error
            raise named(OutcomeUnknownError, f"the outcome is unknown: {describe(error)}", request.stream) from error
        finally:
            request.failing_since = math.inf

    async def attempt_positions(self, writes: Sequence[bytes]) -> list[bool]:
        """Makes one shared attempt, and returns for each position whether it is stored. The others need `send`."""
        if not self._may_share(url := self._urls[0]):
            return [False] * len(writes)
        pool = self._pool(url, None, outlives_close=True)
        seats: list[Seat[Result | Failure]] = [Seat(write, math.inf, self.runtime.alarm()) for write in writes]
        try:
            await pool.ride(*seats)
        finally:
            for seat in seats:
                pool.leave(seat)
        return [isinstance(seat.answer, Result) and seat.answer.status_code == 204 for seat in seats]

    async def _repeat_within[T](self, limit: TimeLimit, request: Request, parse: Callable[[Response], T]) -> T:
        request.until = limit.until
        try:
            return await self._repeat(request, parse)
        except asyncio.CancelledError:
            if limit.until < math.inf:
                raise
        request.until = limit.until = limit_after_cancellation()
        request.is_in_doubt |= request.is_write
        return await self._repeat(request, parse)

    async def _repeat[T](self, request: Request, parse: Callable[[Response], T]) -> T:
        patience = self.patience if request.patience is None else request.patience
        urls = self._urls
        ready = [0.0] * len(urls)  # when each node's Retry-After ends
        node, failures, has_renewed = 0, 0, False
        cause: ReplogError | None = None
        while True:
            self._check_time(request, cause)
            # a repetition in doubt must leave within its patience
            if request.write and not request.doubt and self._may_share(url := urls[node]):
                result = await self._attempt_in_pool(url, request, request.write, parse)
            else:
                result = await self._attempt_in_lane(url := urls[node], request, parse)
            if not isinstance(result, Failure):
                self._put_first(url)
                self._has_reached_node, self._has_been_served = True, True
                self._outages.end()
                return result
            has_renewed = result.error.status == 401 and not has_renewed and self.forget_token()
            if has_renewed:
                continue
            now = time.monotonic()
            began = request.failing_since = min(request.failing_since, now)
            failures += 1
            self._has_reached_node |= result.was_sent
            if request.body_after:
                request.body = request.body_after(request, result.error)
            # a refusal says more than a node's absence
            if result.was_sent or result.is_untrusted or cause is None or not cause.status:
                cause = result.error
            if not result.error.status:  # the deadline or `close` may be why no response has come
                self._check_time(request, cause)
            ready[node] = now + result.retry_after
            node = _next_node(node, ready, now)
            resume = max(ready[node], now + min(0.01 * 2 ** min(failures - 1, 10), 0.5))
            spent = max(now - began, request.doubt.seconds() if request.doubt else 0) + resume - now
            if not (self._is_transient(result, request, failures) and (request.is_endless or spent < patience)):
                if isinstance(result.error, UnavailableError):  # a call without patience would never get past this node
                    self.put_last(url)
                raise cause
            if now - began >= 1:
                self._outages.note(result.error, now)
            if now - began >= 1 and request.takes_turns and cause.status == 503:
                raise cause
            while (now := time.monotonic()) < resume and not request.gives_up():
                self._check_time(request, cause)
                await self.transport.pause(min(resume, now + 0.5, self._until(request)), request.outlives_close)
            if request.gives_up():
                raise cause

    def _put_first(self, url: str) -> None:
        if self._urls[0] != url:
            self._urls = sorted(self._urls, key=lambda other: other != url)

    def put_last(self, url: str) -> None:
        self._urls = sorted(self._urls, key=lambda other: other == url)

    def _until(self, request: Request) -> float:
        closed_at = self.transport.closed_at
        return request.until if closed_at is None else min(request.until, closed_at + _TIME_AFTER_CLOSE)

    def _check_time(self, request: Request, cause: ReplogError | None = None) -> None:
        is_late = time.monotonic() >= self._until(request)
        if is_late or not request.outlives_close:
            self.require_open(request.stream)
        if is_late and cause is not None:
            raise UnavailableError(f"the deadline has passed: {cause}", cause.problem, request.stream) from cause
        if is_late:
            raise named(UnavailableError, "the deadline has passed", request.stream)

    def _is_transient(self, failure: Failure, request: Request, failures: int) -> bool:
        if not failure.was_sent:  # a wrong URL fails at once
            return self._has_reached_node or request.waits_for_first_node or failures < len(self._urls)
        if failure.is_unknown and not request.is_repeatable:
            return False
        if "afterGap" in failure.error.problem:  # the archive has lost these entries
            return False
        if request.tries_after_404 and says(failure.error, 404):
            request.tries_after_404 -= 1
            return True
        if failure.error.status == 421:
            return len(self._urls) > 1
        return isinstance(failure.error, UnavailableError) or (failure.error.status == 500 and request.is_endless)

    def _may_share(self, url: str) -> bool:
        """Without a token, the calls go alone, so that each gets its own error of the token."""
        has_token = self._token is not None or not self._token_source
        return has_token and time.monotonic() >= self._shares_from[url]

    async def _attempt_in_pool[T](
        self, url: str, request: Request, write: bytes, parse: Callable[[Response], T]
    ) -> T | Failure:
        """Sends the attempt in a shared request if it has company, and otherwise alone."""
        pool = self._pool(url, request.lane, request.outlives_close)
        seat: Seat[Result | Failure] = Seat(write, request.until, self.runtime.alarm())
        stopwatch = Stopwatch()
        try:
            await pool.ride(seat)
            if seat.is_unanswered():  # the deadline has passed
                answer: Result | Failure | None = Failure(UnavailableError(self._silence(url)), is_unknown=True)
            elif (answer := seat.answer) is None:
                return await self._attempt_in_lane(url, request, parse)
        finally:
            pool.leave(seat)
            if seat.is_unanswered() and request.lane:
                self.put_last(url)
        if isinstance(answer, Failure):
            result: T | Failure = answer.for_stream(request.stream)
            if not is_from_node(answer.error.problem):  # the route may be the cause: a proxy may have no server for it
                request.write = None
        else:
            result = self._judge(url, request, cast(Response, answer), parse)
        _note_doubt(request, result, stopwatch)
        _note_at_gates(request, result)
        return result

    def _pool(self, url: str, lane: str | None, outlives_close: bool) -> Pool[Result | Failure]:
        return self.transport.pool((url, lane, outlives_close), lambda: self._new_pool(url, lane, outlives_close))

    def _new_pool(self, url: str, lane: str | None, outlives_close: bool) -> Pool[Result | Failure]:
        """The transport keeps the pool. A cycle would keep the sockets of a dropped client open."""
        send = partial(Cluster._send_writes, weakref.proxy(self), url, lane and "shared", outlives_close)
        return Pool(self.runtime, send, _crash)

    async def _send_writes(
        self, url: str, lane: str | None, outlives_close: bool, writes: list[bytes], end: float
    ) -> Sequence[Result | Failure | None]:
        """Returns None for each write if the request has stored nothing, and single requests may fare better."""
        request = Request("POST", "/v1/writes", {}, {"Content-Type": "application/json"}, body_of(writes), until=end)
        request.lane, request.outlives_close, request.wraps_token_failure = lane, outlives_close, True
        try:
            result = await self._attempt_in_lane(url, request, lambda one: results_of(one.content, len(writes)))
        except ReplogError:  # it has not left, and each call meets the cause by itself
            return [None] * len(writes)
        if not isinstance(result, Failure):
            return result
        if isinstance(result.error, UnavailableError) or result.error.status in (401, 500):
            return [result] * len(writes)
        self._shares_from[url] = time.monotonic() + _TIME_WITHOUT_SHARING  # a proxy refuses the route
        if result.is_unknown:  # a proxy may also answer with a page and 200
            return [Failure(UnavailableError(str(result.error)), is_unknown=True)] * len(writes)
        return [None] * len(writes)

    async def _attempt_in_lane[T](
        self, url: str, request: Request, parse: Callable[[Response], T]
    ) -> T | Failure:
        """A call leaves its lane during a pause, so that one stream's trouble holds up no other."""
        if request.lane is None:
            return await self._attempt(url, request, parse)
        async with self.queue(request, (request.lane,), _LANE_WIDTH):
            result = await self._attempt(url, request, parse)
            _note_at_gates(request, result)
            return result

    async def _attempt[T](self, url: str, request: Request, parse: Callable[[Response], T]) -> T | Failure:
        token = self._token or await self._new_token(request)
        if request.is_in_doubt and request.restate:
            request.restate(request)
        headers = {name: value for name, value in request.headers.items() if value is not None}
        if token:
            headers["Authorization"] = f"Bearer {token}"
        if name := self._membership.name_for(url):
            headers[HEADER] = name
        self._check_time(request)
        if request.doubt and request.doubt.seconds() >= self.patience:  # a token or a lane has taken the time
            raise named(UnavailableError, "the patience has ended", request.stream)
        stopwatch = Stopwatch()
        result = await self._exchange(url, request, headers, parse)
        _note_doubt(request, result, stopwatch)
        return result

    async def _exchange[T](
        self, url: str, request: Request, headers: dict[str, str], parse: Callable[[Response], T]
    ) -> T | Failure:
        try:
            response = await self.transport.exchange(url, request, headers, self._until(request))
        except TypeError, ValueError, TooLong:  # the request's own fault
            raise
        except BaseException as error:  # also a cancellation, which is how asyncio's timeouts end a call
            is_cut_short = not isinstance(error, NoResponse) or self.is_closed or time.monotonic() >= request.until
            if request.lane or not is_cut_short:  # a healthy node lets followers and workers wait too
                self.put_last(url)
            if not isinstance(error, NoResponse):
                raise
            clear_frames(error)
            absence = named(UnavailableError, f"{self._silence(url)}: {error}", request.stream)
            return Failure(absence, error.was_sent, error.was_sent, is_untrusted=error.is_untrusted)
        self._membership.note(url, response.headers.get("replog-cluster"))
        return self._judge(url, request, response, parse)

    def _silence(self, url: str) -> str:
        return f"no response from {self.transport.describe(url)}"

    def _judge[T](
        self, url: str, request: Request, response: Response, parse: Callable[[Response], T]
    ) -> T | Failure:
        if not 200 <= response.status_code < 300:
            return refusal(self.transport.describe(url), response, request.stream, request.method == "HEAD")
        try:
            return parse(response)
        except (LookupError, TypeError, ValueError) as error:
            return unreadable(self.transport.describe(url), response, request.stream, error)

    async def _new_token(self, request: Request) -> str | None:
        if not self._token_source:
            return None
        try:
            with self.transport.alarm(request.outlives_close and self.is_closed) as alarm:
                answer = await self.runtime.call_until(self._token_source, alarm, self._until(request))
            token = self._token = checked_token(answer)
        except Interrupted:
            self._check_time(request)
            return await self._new_token(request)  # the request outlives `close`
        except Exception as error:
            # another client's NotFoundError, for example, says nothing about this call
            must_wrap = request.wraps_token_failure or isinstance(error, ReplogError)
            if must_wrap and not isinstance(error, LoggedOutError):
                raise named(TokenError, f"no token: {describe(error)}", request.stream) from error
            raise
        return token


class _Queue:
    """Enters all its gates before it waits, so that no two calls wait for each other."""

    __slots__ = "_cluster", "_entered", "_gates", "_names", "_request", "_width"

    def __init__(self, cluster: Cluster, request: Request, names: Iterable[Hashable], width: int) -> None:
        self._cluster, self._request, self._names, self._width = cluster, request, names, width
        self._gates = cluster.transport.gates
        self._entered: list[Gate] = []

    async def __aenter__(self) -> None:
        try:
            for name in self._names:
                self._gates.enter(self, name, self._width, self._entered)
            for gate in self._entered:
                if alarm := gate.calls[self]:
                    with self._cluster.transport.alarm(alarm=alarm):
                        await self._cluster.wait_at(gate, alarm, self._request)
        except BaseException:
            await self.__aexit__()
            raise
        self._request.gates += self._entered

    async def __aexit__(self, *_: object) -> None:
        for gate in self._entered:
            self._gates.leave(self, gate)
            if gate in self._request.gates:
                self._request.gates.remove(gate)


def pause_after(mishaps: int) -> float:
    """Returns when a follower or a worker tries again."""
    return time.monotonic() + min(0.1 * 2.0 ** min(mishaps - 1, 10), 5)


def no_content(response: Response) -> None:
    if response.status_code != 204:
        raise ValueError("a node answers 204")


def _note_doubt(request: Request, result: object, stopwatch: Stopwatch) -> None:
    if isinstance(result, Failure) and result.is_unknown and request.is_write:
        request.is_in_doubt, request.doubt = True, request.doubt or stopwatch


def _note_at_gates(request: Request, result: object) -> None:
    for gate in request.gates:
        gate.note(is_failing=isinstance(result, Failure) and isinstance(result.error, UnavailableError))


def _crash(cause: BaseException) -> Result | Failure:
    """A cancelled sender has lost its response. Any other exception, such as that of a mock, ends the calls."""
    kind = ReplogError if isinstance(cause, Exception) else UnavailableError
    error = kind(f"a shared request has failed: {describe(cause)}")
    error.__cause__ = cause
    return Failure(error, is_unknown=True)


def _next_node(node: int, ready: list[float], now: float) -> int:
    """Returns the next node in turn among those that are ready first."""
    in_turn = [(node + step) % len(ready) for step in range(1, len(ready) + 1)]
    return min(in_turn, key=lambda other: max(now, ready[other]))
