"""Tells the master what has become of a claimed page."""

import time
from collections.abc import Callable, Mapping
from datetime import timedelta
from typing import Any

from ._cluster import Cluster, no_content, pause_after
from ._errors import LoggedOutError, ReplogError, describe, says
from ._jobs import POSITION_CONFLICTS, milliseconds_of, shortened
from ._outages import log
from ._pages import path_of
from ._places import Done
from ._pools import lease_request
from ._request import Request
from ._writes import position_write

type Pause = Callable[[int], float | timedelta]

_PATIENCE_TO_END = 2  # a lease also ends by itself
_TIME_TO_END = 7
_MISHAPS_TO_STORE = 5  # after these, the job runs again


class Reporter:
    def __init__(
        self,
        cluster: Cluster,
        reader: str,
        claimed: dict[str, Any],
        pause: Pause | None,
        end_of_grace: Callable[[], float],
    ) -> None:
        self._cluster, self._reader, self._claimed = cluster, reader, claimed
        self._pause, self._end_of_grace = pause, end_of_grace

    async def renew(self, **policy: Any) -> None:
        await self._cluster.send(self._request({"action": "renew"}, is_endless=True, **policy), no_content)

    async def release(self) -> None:
        await self._end_lease({"action": "release"})

    async def fail(self, text: str, cause: BaseException | None = None) -> None:
        attempt = self._claimed.get("attempt", 1)
        self.warn(f"attempt {attempt} has failed: {text}", cause)
        await self._end_lease({"action": "fail", "error": shortened(text), **self._pause_after(attempt)})

    def done(self) -> Done:
        claimed = self._claimed
        write = position_write(claimed["name"], self._reader, claimed["from"], claimed["next"])
        return Done(write, self._store)

    async def _store(self, write: bytes) -> None:
        name, start, position = self._claimed["name"], self._claimed["from"], self._claimed["next"]
        request = Request(
            "PUT",
            f"/v1/readers/{path_of(self._reader)}/{path_of(name)}",
            headers={"Content-Type": "text/plain", "If-Match": start},
            body=position.encode(),
            write=write,
            lane=None,
            wraps_token_failure=True,
        )
        await self._insist(request, "the position was not stored", POSITION_CONFLICTS)

    async def wait(self, members: Mapping[str, object]) -> None:
        """Defers or parks the job. If the master refuses that, the job has failed."""
        await self._insist(self._request(members), f"the master has not taken the {members['action']}", (409,))

    def warn(self, text: str, cause: BaseException | None = None) -> None:
        log.warning("%r: %s", self._claimed["name"], text, exc_info=cause)

    async def _insist(self, request: Request, failure: str, conflicts: tuple[int, ...]) -> None:
        """Repeats a request until the grace period is over. With one of the conflicts, the job is somebody else's."""
        request.is_endless = request.outlives_close = True
        request.gives_up = lambda: time.monotonic() > self._end_of_grace() + _PATIENCE_TO_END
        mishaps = 0
        while True:
            try:
                return await self._cluster.send(request, no_content)
            except LoggedOutError:
                raise
            except ReplogError as error:
                text = f"{failure}: {error}"
                if says(error, *conflicts) or request.gives_up() or self._cluster.is_closed:
                    if error.problem.get("offset") != self._claimed["next"]:  # or else an earlier try has stored it
                        self.warn(text)
                    return
                is_mishap = self._cluster.is_mishap(error)
                if is_mishap and (mishaps := mishaps + 1) <= _MISHAPS_TO_STORE:
                    self.warn(f"{text}; the worker will try again")
                elif error.status in (401, 403) and not is_mishap:
                    raise
                else:  # for example, the master has no room for the position
                    return await self.fail(text)
            await self._cluster.transport.pause(pause_after(mishaps))

    async def _end_lease(self, members: Mapping[str, object]) -> None:
        end = time.monotonic() + _TIME_TO_END
        request = self._request(members, patience=_PATIENCE_TO_END, until=end, outlives_close=True)
        try:
            await self._cluster.send(request, no_content)
        except ReplogError as error:
            if not says(error, 409):  # the lease has ended already
                self.warn(f"the master did not get the {members['action']}: {error}")

    def _pause_after(self, attempt: int) -> dict[str, Any]:
        if self._pause is None:
            return {}
        try:
            if (milliseconds := milliseconds_of("its result", self._pause(attempt))) < 0:
                raise ValueError("its result must not be negative")
        except Exception as error:
            self.warn(f"the pause function has failed, so the master chooses the pause: {describe(error)}", error)
            return {}
        return {"pauseMs": milliseconds}

    def _request(self, members: Mapping[str, object], **policy: Any) -> Request:
        members = {**members, "lease": self._claimed["lease"]}
        name = self._claimed["name"]
        return lease_request(self._reader, name, members, lane=None, wraps_token_failure=True, **policy)
