"""Changes when a stream expires.

The client never repeats a change that may have succeeded, because that could undo somebody's later one.
"""

from datetime import datetime

from ._cluster import Cluster, no_content, until
from ._errors import OutcomeUnknownError
from ._info import look_up
from ._pages import path_of
from ._request import Request
from ._streams import await_producers, checked_at, seconds_of, turn
from ._times import in_utc
from ._traces import traced


@traced("set_lifetime", stream="name")
async def set_lifetime(
    cluster: Cluster,
    name: str,
    *,
    ttl: float | None = None,
    expires_at: datetime | None = None,
    at: str | None = None,
    deadline: float | None = None,
) -> None:
    """Lets the stream expire after `ttl` without a use, or else at `expires_at`.

    With `at`, raises OffsetMismatchError unless the stream ends at this offset.
    Raises OutcomeUnknownError if the response is lost and the stream has another lifetime.

    The client never repeats such a request, because that could undo somebody's later change.
    `expires_at` is a datetime with a time zone.
    """
    if (ttl is None) == (expires_at is None):
        raise ValueError("set_lifetime needs exactly one of ttl and expires_at; keep ends the expiry")
    await _change(cluster, name, seconds_of(ttl), _as_stored(expires_at), at, deadline)


@traced("keep", stream="name")
async def keep(cluster: Cluster, name: str, *, at: str | None = None, deadline: float | None = None) -> None:
    """Like set_lifetime, but the stream no longer expires."""
    await _change(cluster, name, None, None, at, deadline)


def _as_stored(time: datetime | None) -> datetime | None:
    """A node keeps whole milliseconds."""
    return None if time is None else in_utc("expires_at", time).replace(microsecond=time.microsecond // 1000 * 1000)


async def _change(
    cluster: Cluster, name: str, ttl: int | None, expires_at: datetime | None, at: str | None, deadline: float | None
) -> None:
    headers = {
        "Stream-TTL": None if ttl is None else str(ttl),
        "Stream-Expires-At": None if expires_at is None else expires_at.isoformat(),
        "If-Match": checked_at(at),
    }
    method, path = "DELETE" if ttl is None and expires_at is None else "PUT", f"/v1/lifetimes/{path_of(name)}"
    request = Request(method, path, {}, headers, stream=name, is_write=True, is_repeatable=False, until=until(deadline))
    async with turn(cluster, name, request):
        await await_producers(cluster, name, request.until)
        try:
            await cluster.send(request, no_content)
        except OutcomeUnknownError:
            if not await _has_lifetime(cluster, name, ttl, expires_at, request.until):
                raise


async def _has_lifetime(cluster: Cluster, name: str, ttl: int | None, expires_at: datetime | None, end: float) -> bool:
    try:
        has = await look_up(cluster, name, end)
    except Exception:  # also of the user's token function; the caller learns that the outcome is unknown
        return False
    return (has.ttl, has.expires_at) == (ttl, expires_at)
