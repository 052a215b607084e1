"""Shows the pools of workers, and repairs work that is stuck."""

from collections.abc import AsyncIterator, Mapping
from dataclasses import dataclass, replace
from typing import Any, Literal

from ._cluster import Cluster, no_content, until
from ._errors import ReplogError, says
from ._json import UNDECODABLE, decode_pages, to_json
from ._pages import JSON, Page, page_of, path_of
from ._request import Request
from ._response import Response
from ._traces import traced

type _Listed = Literal["failing", "deferred", "parked"]


@dataclass(frozen=True)
class PoolStream:
    """A stream with unfinished appends."""

    name: str
    from_: str
    """The reader's position."""
    lag: int
    """The appends after the position."""
    state: Literal["waiting", "running", "failing", "deferred", "parked", "gone"]
    attempt: int
    error: str | None
    """The cause of the last failure. A new master does not know it."""
    failed_alone: bool
    since: float
    """For how long the stream has waited."""
    retry_in: float | None
    """The rest of a pause or a deferral."""


@dataclass(frozen=True)
class Pool:
    """A reader's backlog under a prefix. `streams`, `appends` and `oldest_wait` leave out deferred and parked jobs."""

    reader: str
    prefix: str
    streams: int
    appends: int
    running: int
    failing: int
    deferred: int
    parked: int
    dropped: int
    """The unfinished appends that an expiry, a deletion, a cap or a cut has taken, since the last takeover."""
    idle_workers: int
    oldest_wait: float
    behind: list[PoolStream]
    """Is empty in the result of `list`."""


@dataclass(frozen=True)
class Skipped:
    offset: str
    """The reader's position now."""
    page: Page | None
    """The skipped append, unless it was gone or cannot be decoded."""


@traced("pools.list")
async def list_pools(cluster: Cluster, *, deadline: float | None = None) -> list[Pool]:
    """Returns the pools from which workers have claimed at the present master."""
    request = Request("GET", "/v1/pools", until=until(deadline))
    return await cluster.send(request, lambda response: [_pool(one) for one in response.json()["pools"]])


@traced("pools.show")
async def show(
    cluster: Cluster, reader: str, prefix: str, *, state: _Listed | None = None, deadline: float | None = None
) -> Pool:
    """Returns a backlog, also if no worker has ever run. `behind` has the most urgent streams, or all in `state`."""
    pages = [page async for page in _pages(cluster, reader, prefix, state, until(deadline))]
    return replace(pages[-1], behind=[stream for page in pages for stream in page.behind])


@traced("pools.retry")
async def retry(
    cluster: Cluster, reader: str, prefix: str, *, deferred: bool = False, deadline: float | None = None
) -> int:
    """Lets all parked and failing jobs under a prefix run now, and returns their number.

    deferred: also ends the waits of deferred jobs, so that a test can skip its timers.
    """
    if not isinstance(deferred, bool):  # "false" would fire every timer
        raise TypeError(f"deferred must be True or False, not {deferred!r}")
    end, retried = until(deadline), set[str]()
    states: list[_Listed] = ["parked", "failing", "deferred"] if deferred else ["parked", "failing"]
    for state in states:
        async for page in _pages(cluster, reader, prefix, state, end):
            for stream in page.behind:
                if stream.name not in retried and await _retry_listed(cluster, reader, stream, deferred, end):
                    retried.add(stream.name)  # it may fail again before the next list
    return len(retried)


@traced("pools.retry_stream", stream="stream")
async def retry_stream(
    cluster: Cluster, reader: str, stream: str, from_: str, *, deadline: float | None = None
) -> None:
    """Lets one job run now, also a deferred one. Raises OffsetMismatchError unless the position is `from_`."""
    members = {"action": "retry", "from": from_}
    await cluster.send(lease_request(reader, stream, members, stream=stream, until=until(deadline)), no_content)


@traced("pools.skip", stream="stream")
async def skip(
    cluster: Cluster, reader: str, stream: str, from_: str, *, force: bool = False, deadline: float | None = None
) -> Skipped:
    """Moves the reader past its next append. Raises OffsetMismatchError unless the position is `from_`.

    force: also skips an append that has not failed or been parked alone, and so may be a good one.
    """
    members = {"action": "skip", "from": from_, "force": force}
    request = lease_request(reader, stream, members, stream=stream, is_write=True, until=until(deadline))
    return await cluster.send(request, _skipped)


@traced("pools.forget")
async def forget(cluster: Cluster, reader: str, prefix: str, *, deadline: float | None = None) -> None:
    """Makes the master stop reporting a pool that has no workers, until its next claim. Appends and positions stay."""
    request = Request("DELETE", f"/v1/pools/{path_of(reader)}", {"prefix": prefix}, until=until(deadline))
    await cluster.send(request, no_content)


def lease_request(reader: str, name: str, members: Mapping[str, object], **policy: Any) -> Request:
    path = f"/v1/leases/{path_of(reader)}/{path_of(name)}"
    return Request("POST", path, {}, {"Content-Type": JSON}, to_json(members), **policy)


async def _retry_listed(cluster: Cluster, reader: str, stream: PoolStream, deferred: bool, end: float) -> bool:
    """Returns False if the job has been done or deleted since the list."""
    members = {"action": "retry", "from": stream.from_, "onlyFailed": not deferred}
    try:
        await cluster.send(lease_request(reader, stream.name, members, stream=stream.name, until=end), no_content)
    except ReplogError as error:
        if not says(error, 404, 410, 412):
            raise
        return False
    return True


async def _pages(cluster: Cluster, reader: str, prefix: str, state: _Listed | None, end: float) -> AsyncIterator[Pool]:
    after = None
    while True:
        query = {"prefix": prefix, "state": state, "after": after}
        pool, after = await cluster.send(Request("GET", f"/v1/pools/{path_of(reader)}", query, until=end), _page)
        yield pool
        if after is None:
            return


def _page(response: Response) -> tuple[Pool, str | None]:
    wire = response.json()
    return _pool(wire), wire.get("next")


def _pool(wire: Mapping[str, Any]) -> Pool:
    return Pool(
        wire["reader"],
        wire["prefix"],
        wire["streams"],
        wire["appends"],
        wire["running"],
        wire["failing"],
        wire["deferred"],
        wire["parked"],
        wire["dropped"],
        wire["idleWorkers"],
        wire["oldestWaitMs"] / 1000,
        [_stream(one) for one in wire.get("behind", [])],
    )


def _stream(wire: Mapping[str, Any]) -> PoolStream:
    failure = wire.get("error"), wire.get("failedAlone", False)
    times = wire["sinceMs"] / 1000, wire["retryInMs"] / 1000 if "retryInMs" in wire else None
    return PoolStream(wire["name"], wire["from"], wire["lag"], wire["state"], wire["attempt"], *failure, *times)


def _skipped(response: Response) -> Skipped:
    wire = decode_pages(response.content, depth=1)
    return Skipped(wire["next"], page_of(wire) if wire["status"] == 200 and not wire.get(UNDECODABLE) else None)
