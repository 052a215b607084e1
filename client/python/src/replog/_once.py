"""Stores an append or a commit once, although its request may be repeated."""

import os
from collections.abc import Awaitable, Callable

from ._cluster import Cluster
from ._errors import OutcomeUnknownError, ReplogError, StreamClosedError, is_from_node, named, says
from ._producers import Producer
from ._request import Request, Stopwatch

_FENCED = "urn:replog:problem:producer-fenced"
_UNEXPECTED_DUPLICATE = (
    "the outcome is unknown: the stream has had this append's number before. Either a proxy has sent the request"
    " twice, or a copy of this process from the same snapshot has used the number"
)

type Send[T] = Callable[[Producer], Awaitable[tuple[T, bool]]]
"""Sends a write with the producer's numbers. Returns its result, and whether the master has had it before."""


class Call:
    """Names one call with `create`, so that the master recognizes its repetition even if the stream is gone."""

    def __init__(self) -> None:
        self._id = os.urandom(16).hex()
        self._began = Stopwatch()

    def members(self, request: Request) -> dict[str, object]:
        """Returns the members that `create` needs in the request's next attempt."""
        if not request.is_in_doubt:
            return {"call": self._id}
        # The cancellation of a producer's sender causes a doubt without a stopwatch.
        doubt = request.doubt if request.doubt and not request.limit else self._began
        return {"call": self._id, "callAgeMs": int(doubt.seconds() * 1000) + 1}


def refuses_call(error: ReplogError) -> bool:
    """Returns whether a node of 0.13.0 has refused the members of a Call."""
    return says(error, 400) and 'has the unknown member "call"' in str(error.problem.get("detail"))


async def store_once[T](
    cluster: Cluster, name: str, request: Request, of_key: str | None, send: Send[T], may_create: bool
) -> T:
    """Sends a write as the producer of a key, or else with the client's next number in this stream."""
    if of_key:
        return (await send(Producer(of_key)))[0]
    producers, may_change_id = cluster.transport.producers, True
    with producers.lend(name, cluster.patience) as producer:
        if may_create and producer.number > 0:  # a new stream takes only the number 0
            producers.begin_epoch(producer)
        while True:
            try:
                result, is_duplicate = await send(producer)
                break
            except ReplogError as error:
                if request.is_in_doubt or not is_from_node(error.problem) or isinstance(error, StreamClosedError):
                    raise
                if error.problem["type"] == _FENCED and may_change_id:  # by another copy of this process
                    may_change_id = False
                    producer.take_new_id()
                elif producer.number > 0 and error.status in (400, 409):
                    producers.begin_epoch(producer)  # the stream may have forgotten the number; other refusals recur
                else:
                    raise
        if is_duplicate and not request.is_in_doubt:
            producer.take_new_id()
            raise named(OutcomeUnknownError, _UNEXPECTED_DUPLICATE, name)
        return result
